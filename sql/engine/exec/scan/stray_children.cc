#include "sql/engine/exec/scan/stray_children.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/match.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/exec/scan/index_reader.h"

namespace sql {

using runtime::Task;

StrayChildren::StrayChildren(const FamilyJoin& join, txn::RowProgramPtr program,
                             const ExecutionContext* context)
    : parent_(*join.parent),
      program_(std::move(program)),
      context_(*context),
      keys_(*context->catalog, *join.parent->table, *join.child->table) {}

absl::Status StrayChildren::Add(txn::ScannedRow child) {
  if (families_.empty() || !absl::StartsWith(child.key, families_.back().key)) {
    ASSIGN_OR_RETURN(txn::Key key, keys_.Of({child.key, child.value}));
    families_.push_back({.key = std::move(key)});
  }
  families_.back().children.push_back(std::move(child));
  return absl::OkStatus();
}

Task<absl::Status> StrayChildren::FetchParents() {
  constexpr size_t kParentsAtOnce = 16;
  std::vector<txn::Key> keys(std::min(families_.size(), kParentsAtOnce));
  for (size_t i = 0; i < keys.size(); ++i) keys[i] = families_[i].key;
  RowRead read{.keys = std::move(keys),
               .lock = parent_.lock,
               .columns = ColumnsLockedBy(parent_, *parent_.index, context_)};
  CO_ASSIGN_OR_RETURN(txn::ReadResult result, co_await context_.rows->Read(std::move(read)));
  txn::Values& parents = result.values;
  for (size_t i = 0; i < parents.size(); ++i) {
    families_[i].is_fetched = true;
    families_[i].parent = std::move(parents[i]);
  }
  co_return absl::OkStatus();
}

Task<absl::StatusOr<std::vector<txn::ScannedRow>>> StrayChildren::Next() {
  if (!families_.front().is_fetched) CO_RETURN_IF_ERROR(co_await FetchParents());
  Family& family = families_.front();
  const std::unique_ptr<txn::RowProgram::Pass> pass = program_->Begin();
  size_t parent_bytes = FamilyRules::kParentBytesMax;
  if (family.parent) {
    pass->Add(family.key, *family.parent);
    parent_bytes = std::max(parent_bytes, family.parent->size());
  }
  // The wider the parent is, the fewer of its children go into one pass.
  constexpr size_t kCostlyRows = 64;
  const size_t rows_max = pass->is_costly() ? kCostlyRows : kColumnBatchRows;
  const size_t count = std::clamp<size_t>(rows_max * FamilyRules::kParentBytesMax / parent_bytes, 1,
                                          family.children.size());
  for (size_t i = 0; i < count; ++i) pass->Add(family.children[i].key, family.children[i].value);
  std::vector<txn::ScannedRow> output = pass->Finish();
  family.children.erase(family.children.begin(),
                        family.children.begin() + static_cast<ptrdiff_t>(count));
  if (family.children.empty()) families_.pop_front();
  CO_RETURN_IF_ERROR(pass->status());
  CO_RETURN_IF_ERROR(runtime::CheckInterrupt());  // The program may have stopped early.
  co_return output;
}

}  // namespace sql

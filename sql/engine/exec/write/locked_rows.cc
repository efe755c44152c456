#include "sql/engine/exec/write/locked_rows.h"

#include <utility>

#include "runtime/base/status_macros.h"
#include "sql/engine/types/internal_error.h"

namespace sql {

using runtime::Task;

Task<absl::Status> LockedRows::Read(std::vector<txn::Key> keys) {
  const bool has_read_point = statement_ != nullptr && statement_->has_read_point();
  for (size_t i = 0; has_read_point && i < keys.size() && !known_.empty(); ++i) {
    CO_ASSIGN_OR_RETURN(const bool written, statement_->IsWrittenAfterReadPoint(keys[i]));
    if (written) Forget(keys[i]);
  }
  std::erase_if(keys, [&](const txn::Key& key) { return known_.contains(key); });
  if (keys.empty()) co_return absl::OkStatus();
  RowRead read{.keys = keys, .lock = RowLock::kExclusive};
  CO_ASSIGN_OR_RETURN(txn::ReadResult found, co_await rows_->Read(std::move(read)));
  for (size_t i = 0; i < keys.size(); ++i) {
    known_.try_emplace(std::move(keys[i]), std::move(found.values[i]));
  }
  co_return absl::OkStatus();
}

const std::optional<std::string>& LockedRows::At(const txn::Key& key) const {
  const auto found = known_.find(key);
  if (found != known_.end()) return found->second;
  BrokenInvariant("a key was not read before it is written");
  static const std::optional<std::string> kNoRow;
  return kNoRow;
}

void LockedRows::NoteWrite(const txn::Key& key, bool exists) {
  const auto found = known_.find(key);
  if (found == known_.end()) return;
  if (!exists) {
    found->second.reset();
  } else if (!found->second) {
    found->second.emplace();
  }
}

}  // namespace sql

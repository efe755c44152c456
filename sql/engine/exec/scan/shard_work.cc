#include "sql/engine/exec/scan/shard_work.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "runtime/base/status_macros.h"
#include "sql/engine/exec/key_table.h"
#include "sql/engine/exec/scan/column_pack.h"
#include "sql/engine/exec/scan/pass_steps.h"
#include "sql/engine/exec/scan/probe_table.h"
#include "sql/engine/exec/spill/kept_columns.h"
#include "sql/engine/plan/conditions/term_order.h"

namespace sql {
namespace {

// The limits on the memory of all tables. A node with peers may have to send them with each page.
constexpr size_t kSharedTableBytesMax = 8 << 20;
constexpr size_t kSentTableBytesMax = 512 << 10;
// With this limit and kFanOutMax, the groups of one batch seldom overflow the memory of a pass.
constexpr size_t kProbedRowBytesMax = 2 << 10;
constexpr size_t kFanOutMax = 256;

size_t JoinedBytesMax(const ExecutionContext& context) {
  return context.reads_ahead ? kSentTableBytesMax : kSharedTableBytesMax;
}

std::optional<PassStep::Kind> PassKindOf(const HashJoinPlan& join) {
  if (join.kind == JoinKind::kInner) return PassStep::Kind::kInner;
  if (join.kind == JoinKind::kLeft) return PassStep::Kind::kLeft;
  // A pass tests all pairs, whereas these joins stop at a row's first match.
  if (join.condition != nullptr && !IsHarmless(join.condition)) return std::nullopt;
  if (join.kind == JoinKind::kSemi) return PassStep::Kind::kSemi;
  if (join.kind == JoinKind::kAnti) return PassStep::Kind::kAnti;
  return std::nullopt;
}

bool HasWideRow(const ProbeTable& table) {
  const ColumnSpan columns = ColumnSpan(table.rows().columns).first(table.width());
  // A second copy of a row fits unless the first has used up the room.
  return std::ranges::any_of(table.rows().selected, [columns](uint32_t row) {
    return RowsThatFit(columns, {row, row}, kProbedRowBytesMax, nullptr) == 1;
  });
}

}  // namespace

bool ShardWork::AddStepsOf(const ShardWork& above, const ExecutionContext& context) {
  steps.insert(steps.end(), above.steps.begin(), above.steps.end());
  measured.insert(measured.end(), above.measured.begin(), above.measured.end());
  table_bytes += above.table_bytes;
  const auto runs = [](const ExpressionPtr& value) {
    return value == nullptr || RunsByBatch(*value);
  };
  return table_bytes <= JoinedBytesMax(context) && FanOutOf(steps) <= kFanOutMax &&
         std::ranges::all_of(steps, [&runs](const PassStep& step) {
           return runs(step.condition) && std::ranges::all_of(step.values, runs);
         });
}

runtime::Task<absl::StatusOr<bool>> ShardWork::StartWith(FamilyJoin join, Cursor* left,
                                                         Cursor* right) {
  ShardWork parent;
  ShardWork child;
  CO_ASSIGN_OR_RETURN(const bool has_left,
                      co_await left->Delegate(join.parent_is_left ? &parent : &child));
  CO_ASSIGN_OR_RETURN(const bool has_right,
                      co_await right->Delegate(join.parent_is_left ? &child : &parent));
  if (!has_left || !has_right) co_return false;
  *this = std::move(child);
  if (!parent.measured.empty()) measured_parent = parent.measured.front();
  steps.push_back({.kind = PassStep::Kind::kFilter,
                   .condition = join.condition != nullptr
                                    ? join.condition
                                    : MakeConstant(kBooleanType, Datum(true))});
  family = std::move(join);
  co_return true;
}

absl::StatusOr<bool> ShardWork::AddJoin(const HashJoinPlan& join,
                                        std::shared_ptr<const ProbeTable> table,
                                        const ExecutionContext& context) {
  const std::optional<PassStep::Kind> kind = PassKindOf(join);
  // Without right rows, a join does not compute its left keys.
  if (!kind || table == nullptr || table->rows().size > kPackedRowsMax) return false;
  const bool needs_only_keys = join.condition == nullptr && *kind >= PassStep::Kind::kSemi;
  if (needs_only_keys && table->matches_max() > 1) {
    ColumnBatch keys = table->rows();
    keys.selected = table->FirstRows();
    ASSIGN_OR_RETURN(table, ProbeTable::Make(TypesOf(join.left_keys), keys.Compacted()));
  }
  const size_t bytes = table->bytes();
  if (table_bytes + bytes > JoinedBytesMax(context) ||
      FanOutOf(steps) * table->matches_max() > kFanOutMax || HasWideRow(*table)) {
    return false;
  }
  table_bytes += bytes;
  steps.push_back({*kind, join.left_keys, join.condition, std::move(table)});
  return true;
}

}  // namespace sql

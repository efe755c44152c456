#include "sql/exec/scan/shard_work.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "runtime/status_macros.h"
#include "sql/exec/key_table.h"
#include "sql/exec/scan/column_pack.h"
#include "sql/exec/scan/pass_steps.h"
#include "sql/exec/scan/probe_table.h"
#include "sql/expression/batches/batch_expressions.h"
#include "sql/expression/batches/column_builder.h"
#include "sql/plan/optimize/term_order.h"

namespace sql {
namespace {

// The limits on the memory of all tables. A node with peers may have to send them with each page.
constexpr size_t kSharedTableBytesMax = 8 << 20;
constexpr size_t kSentTableBytesMax = 512 << 10;
// With this limit and kFanOutMax, the groups of one batch fit into the memory of a pass.
constexpr size_t kProbedRowBytesMax = 2 << 10;
constexpr size_t kFanOutMax = 256;

std::optional<PassStep::Kind> PassKindOf(const HashJoinPlan& join) {
  if (join.kind == JoinKind::kInner) return PassStep::Kind::kInner;
  if (join.kind == JoinKind::kLeft) return PassStep::Kind::kLeft;
  // A pass tests all pairs, whereas these joins stop at a row's first match.
  if (join.condition != nullptr && !IsHarmless(join.condition)) return std::nullopt;
  if (join.kind == JoinKind::kSemi) return PassStep::Kind::kSemi;
  if (join.kind == JoinKind::kAnti) return PassStep::Kind::kAnti;
  return std::nullopt;
}

// Returns the rows for a ProbeTable, or nullopt if they take more than `bytes_max`.
absl::StatusOr<std::optional<ColumnBatch>> RowsToProbe(const HashJoinPlan& join,
                                                       const RowStore& right, size_t bytes_max,
                                                       const ExecutionContext& context) {
  const size_t width = join.right->output.size();
  std::vector<ColumnBuilder> builders(width + join.right_keys.size());
  RowStore::Reader reader(&right);
  Row key;
  for (size_t i = 0; i < right.size(); ++i) {
    ASSIGN_OR_RETURN(const Row* const row, reader.Get(i));
    RETURN_IF_ERROR(EvaluateAll(join.right_keys, &context, row, &key));
    size_t bytes = 0;
    for (size_t slot = 0; slot < builders.size(); ++slot) {
      builders[slot].Add(slot < width ? (*row)[slot] : key[slot - width]);
      bytes += builders[slot].bytes();
    }
    if (bytes > bytes_max || BytesOf(*row) > kProbedRowBytesMax) return std::nullopt;
  }
  std::vector<ColumnValuesPtr> columns;
  columns.reserve(builders.size());
  for (ColumnBuilder& builder : builders) columns.push_back(ShareColumn(builder.Finish()));
  return ColumnBatch::Of(std::move(columns), right.size());
}

}  // namespace

absl::StatusOr<bool> ShardWork::AddJoin(const HashJoinPlan& join, const RowStore& right,
                                        const ExecutionContext& context) {
  const std::optional<PassStep::Kind> kind = PassKindOf(join);
  const auto repeats = [](const ExpressionPtr& key) { return RunsByBatch(*key); };
  // Without right rows, a join does not compute its left keys.
  if (!kind || right.empty() || right.spilled() || right.size() > kPackedRowsMax ||
      !std::ranges::all_of(join.right_keys, repeats)) {
    return false;
  }
  const size_t bytes_max = context.reads_ahead ? kSentTableBytesMax : kSharedTableBytesMax;
  ASSIGN_OR_RETURN(
      std::optional<ColumnBatch> rows,
      RowsToProbe(join, right, bytes_max - std::min(bytes_max, memory.held()), context));
  if (!rows) return false;
  auto table = std::make_shared<const ProbeTable>(TypesOf(join.left_keys), *std::move(rows));
  if (FanOutOf(steps) * table->matches_max() > kFanOutMax || !memory.Take(table->bytes()).ok())
    return false;
  steps.push_back({*kind, join.left_keys, join.condition, std::move(table)});
  return true;
}

}  // namespace sql

#include "sql/engine/expression/batches/batch_expressions.h"

#include <algorithm>
#include <utility>

#include "sql/engine/expression/batches/batch_node.h"
#include "sql/engine/expression/batches/batch_run.h"
#include "sql/engine/expression/batches/column_builder.h"
#include "sql/engine/expression/evaluator.h"
#include "sql/engine/expression/value_budget.h"
#include "sql/engine/types/internal_error.h"

namespace sql {
namespace {

// Returns no nodes if one of the expressions cannot run by batch.
std::vector<BatchNode> MakeBatchNodes(const std::vector<ExpressionPtr>& expressions) {
  std::vector<BatchNode> nodes;
  nodes.reserve(expressions.size());
  for (const ExpressionPtr& expression : expressions) {
    if (!RunsByBatch(*expression)) return {};
    nodes.push_back(MakeBatchNode(expression));
  }
  return nodes;
}

// Whether `attempt` returns true, and has broken no invariant.
template <typename Attempt>
bool AttemptSucceeds(const Attempt& attempt) {
  return Guarded([&]() -> absl::StatusOr<bool> { return attempt(); }).value_or(false);
}

// Whether the values of some row might together exceed a ValueBudget.
bool MayExceedValueBudget(const std::vector<ColumnValuesPtr>& columns) {
  size_t bytes = 0;
  for (const ColumnValuesPtr& column : columns) {
    size_t largest = ColumnValues::kTextBytesMax;
    if (column->form() == ColumnValues::Form::kDatums) {
      for (size_t row = 0; row < column->size(); ++row)
        largest = std::max(largest, column->datums()[row].bytes());
    }
    bytes += largest;
  }
  return bytes > ValueBudget::kBytesMax;
}

}  // namespace

bool RunsByBatch(const Expression& expression) {
  return !Waits(expression) && VolatilityOf(expression) != Volatility::kVolatile;
}

uint64_t BatchRowsEvaluatedSingly() { return RowLoader::loaded(); }

// --- Filters ---

// As in the row evaluator, only the outermost AND stops at a null term.
BatchFilter::BatchFilter(ExpressionPtr condition)
    : condition_(std::move(condition)), slots_(SlotsReadBy({condition_})) {
  const auto* const all = As<AndExpression>(condition_);
  terms_ = all != nullptr ? MakeBatchNodes(all->terms) : MakeBatchNodes({condition_});
}

BatchFilter::BatchFilter(BatchFilter&& other) noexcept = default;

BatchFilter::~BatchFilter() = default;

absl::Status BatchFilter::Narrow(const Evaluation& in, ColumnBatch* batch) const {
  return NarrowByColumns(in, batch) ? absl::OkStatus() : NarrowByRows(in, batch, nullptr);
}

Selection BatchFilter::NarrowDespiteErrors(const Evaluation& in, ColumnBatch* batch) const {
  Selection failed;
  if (!NarrowByColumns(in, batch)) NarrowByRows(in, batch, &failed).IgnoreError();
  return failed;
}

bool BatchFilter::NarrowByColumns(const Evaluation& in, ColumnBatch* batch) const {
  if (terms_.empty() || !BatchRun::HasColumns(batch->columns, slots_)) return false;
  BatchRun run(&in);
  Selection rows = batch->selected;
  const auto narrow = [&](const BatchNode& term) {
    return run.Narrow(term, {batch->columns, batch->size}, &rows);
  };
  if (!AttemptSucceeds([&] { return std::ranges::all_of(terms_, narrow); })) return false;
  batch->selected = std::move(rows);
  return true;
}

absl::Status BatchFilter::NarrowByRows(const Evaluation& in, ColumnBatch* batch,
                                       Selection* failed) const {
  RowLoader loader(batch->columns, slots_, in);
  for (const uint32_t row : std::exchange(batch->selected, {})) {
    const absl::StatusOr<bool> holds = Holds(*condition_, loader.Load(row));
    if (!holds.ok()) {
      if (failed == nullptr) return holds.status();
      failed->push_back(row);
    }
    if (holds.value_or(true)) batch->selected.push_back(row);
  }
  return absl::OkStatus();
}

// --- Lists of values ---

BatchProjection::BatchProjection(std::vector<ExpressionPtr> expressions)
    : expressions_(std::move(expressions)),
      slots_(SlotsReadBy(expressions_)),
      nodes_(MakeBatchNodes(expressions_)) {}

BatchProjection::BatchProjection(BatchProjection&& other) noexcept = default;

BatchProjection::~BatchProjection() = default;

ComputedColumns BatchProjection::Compute(const Evaluation& in, const ColumnBatch& batch,
                                         RowNumbers rows) const {
  ComputedColumns computed{.rows = rows.size()};
  if (!rows.empty() &&
      AttemptSucceeds([&] { return ComputeByColumns(in, batch, rows, &computed.columns); })) {
    return computed;
  }
  return ComputeByRows(in, batch, rows);
}

bool BatchProjection::ComputeByColumns(const Evaluation& in, const ColumnBatch& batch,
                                       RowNumbers rows,
                                       std::vector<ColumnValuesPtr>* results) const {
  if (nodes_.size() < expressions_.size() || !BatchRun::HasColumns(batch.columns, slots_))
    return false;
  BatchRun::Input input{batch.columns, batch.size};
  std::vector<ColumnValuesPtr> gathered;
  if (rows.size() < batch.size) {
    gathered = BatchRun::Gather(input, slots_, rows);
    input = {gathered, rows.size()};
  }
  BatchRun run(&in);
  results->reserve(nodes_.size());
  for (const BatchNode& node : nodes_) {
    if (results->emplace_back(run.Compute(node, input)) == nullptr) return false;
  }
  return !MayExceedValueBudget(*results);
}

ComputedColumns BatchProjection::ComputeByRows(const Evaluation& in, const ColumnBatch& batch,
                                               RowNumbers rows) const {
  ComputedColumns computed;
  RowLoader loader(batch.columns, slots_, in);
  std::vector<ColumnBuilder> results(expressions_.size());
  for (size_t bytes = 0; computed.rows < rows.size() && bytes <= kBatchValueBytesMax;) {
    RowEvaluator evaluator(&expressions_, loader.Load(rows[computed.rows]));
    const absl::StatusOr<Row> values =
        evaluator.Run() ? evaluator.TakeRow() : InternalError("an expression waits in a batch");
    if (!values.ok()) {
      computed.error = values.status();
      break;
    }
    for (size_t i = 0; i < results.size(); ++i) {
      results[i].Add((*values)[i]);
      bytes += (*values)[i].bytes() - sizeof(Datum);
    }
    ++computed.rows;
  }
  computed.columns.reserve(results.size());
  for (ColumnBuilder& result : results) computed.columns.push_back(ShareColumn(result.Finish()));
  return computed;
}

}  // namespace sql

#include "sql/engine/exec/scan/pass_steps.h"

#include <algorithm>
#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/exec/scan/probe_table.h"

namespace sql {
namespace {

void UniteSlots(const std::vector<size_t>& more, std::vector<size_t>* slots) {
  slots->insert(slots->end(), more.begin(), more.end());
  std::ranges::sort(*slots);
  slots->erase(std::unique(slots->begin(), slots->end()), slots->end());
}

// Passes the values of the selected rows to `use`, with those rows. Large values come in parts.
absl::Status ComputeInParts(const Evaluation& in, const BatchProjection& values,
                            const ColumnBatch& batch,
                            absl::FunctionRef<absl::Status(ComputedColumns, RowNumbers)> use) {
  for (RowNumbers left = batch.selected; !left.empty();) {
    ComputedColumns computed = values.Compute(in, batch, left);
    RETURN_IF_ERROR(computed.error);
    const RowNumbers rows = left.first(computed.rows);
    left.remove_prefix(rows.size());
    RETURN_IF_ERROR(use(std::move(computed), rows));
  }
  return absl::OkStatus();
}

}  // namespace

size_t FanOutOf(absl::Span<const PassStep> steps) {
  size_t rows = 1;
  for (const PassStep& step : steps) rows *= step.is_join() ? step.table->matches_max() : 1;
  return rows;
}

size_t WidthAfter(const PassStep& step, size_t input_width) {
  if (step.kind == PassStep::Kind::kProject) return step.values.size();
  return input_width + (step.gives_both() ? step.table->width() : 0);
}

PassSteps::PassSteps(absl::Span<const PassStep> steps, size_t width, std::vector<size_t> wanted)
    : slots_(std::move(wanted)) {
  std::vector<size_t> input_widths;
  stages_.reserve(steps.size());
  for (const PassStep& step : steps) {
    stages_.push_back({.step = step, .values = BatchProjection(step.values)});
    if (step.condition != nullptr) stages_.back().condition.emplace(step.condition);
    input_widths.push_back(std::exchange(width, WidthAfter(step, width)));
  }
  for (size_t i = stages_.size(); i-- > 0;) {
    Stage& stage = stages_[i];
    if (stage.step.kind == PassStep::Kind::kProject) slots_.clear();
    if (stage.condition) UniteSlots(stage.condition->slots(), &slots_);
    if (stage.step.gives_both()) {
      stage.paired = slots_;
    } else if (stage.condition) {
      stage.paired = stage.condition->slots();
    }
    std::erase_if(slots_, [&](size_t slot) { return slot >= input_widths[i]; });
    UniteSlots(stage.values.slots(), &slots_);
  }
}

absl::Status PassSteps::Push(size_t stage, ColumnBatch batch, const Output& output) const {
  if (batch.selected.empty()) return absl::OkStatus();
  output.counts[stage].rows += batch.selected.size();
  if (stage == stages_.size()) return output.read(batch);
  const Stage& own = stages_[stage];
  if (own.step.is_join()) return Join(stage, std::move(batch), output);
  if (own.step.kind == PassStep::Kind::kFilter) {
    RETURN_IF_ERROR(own.condition->Narrow(output.in, &batch));
    return Push(stage + 1, std::move(batch), output);
  }
  return ComputeInParts(output.in, own.values, batch, [&](ComputedColumns values, RowNumbers rows) {
    return Push(stage + 1, ColumnBatch::Of(std::move(values.columns), rows.size()), output);
  });
}

absl::Status PassSteps::Join(size_t stage, ColumnBatch batch, const Output& output) const {
  const PassStep& step = stages_[stage].step;
  RowFlags matched(step.kind == PassStep::Kind::kInner ? 0 : batch.size);
  Pairs pairs;
  pairs.left.reserve(batch.selected.size());
  pairs.right.reserve(batch.selected.size());
  const auto probe = [&](const ComputedColumns& keys, RowNumbers rows) -> absl::Status {
    const std::vector<uint32_t> numbers = step.table->Find(keys.columns, rows.size());
    for (size_t i = 0; i < rows.size(); ++i) {
      if (numbers[i] == ProbeTable::kAbsent) continue;
      for (const uint32_t right : step.table->RowsOf(numbers[i])) {
        pairs.left.push_back(rows[i]);
        pairs.right.push_back(right);
      }
      if (pairs.left.size() >= kColumnBatchRows)
        RETURN_IF_ERROR(TestPairs(stage, batch, std::exchange(pairs, {}), &matched, output));
    }
    return absl::OkStatus();
  };
  RETURN_IF_ERROR(ComputeInParts(output.in, stages_[stage].values, batch, probe));
  RETURN_IF_ERROR(TestPairs(stage, batch, pairs, &matched, output));
  if (step.kind == PassStep::Kind::kInner) return absl::OkStatus();
  const uint8_t wanted = step.kind == PassStep::Kind::kSemi ? 1 : 0;
  std::erase_if(batch.selected, [&](uint32_t row) { return matched[row] != wanted; });
  if (step.kind == PassStep::Kind::kLeft) {
    batch.columns.resize(batch.columns.size() + step.table->width(),
                         ShareColumn(ColumnValues::OfConstant(Datum(), batch.size)));
  }
  return Push(stage + 1, std::move(batch), output);
}

absl::Status PassSteps::TestPairs(size_t stage, const ColumnBatch& batch, const Pairs& pairs,
                                  RowFlags* matched, const Output& output) const {
  if (pairs.left.empty()) return absl::OkStatus();
  RETURN_IF_ERROR(runtime::CheckInterrupt());
  const Stage& own = stages_[stage];
  const ProbeTable& table = *own.step.table;
  const size_t width = batch.columns.size();
  ColumnBatch both =
      ColumnBatch::Of(std::vector<ColumnValuesPtr>(width + table.width()), pairs.left.size());
  const bool each_row_once = table.matches_max() == 1 && both.size == batch.size;
  for (const size_t slot : own.paired) {
    if (slot >= width) {
      both.columns[slot] = ShareColumn(table.rows().columns[slot - width]->Gather(pairs.right));
    } else {
      const ColumnValuesPtr& column = batch.columns[slot];
      both.columns[slot] = each_row_once ? column : ShareColumn(column->Gather(pairs.left));
    }
  }
  if (own.condition) RETURN_IF_ERROR(own.condition->Narrow(output.in, &both));
  output.counts[stage + 1].removed += both.size - both.selected.size();
  if (!matched->empty()) {
    for (const uint32_t pair : both.selected) (*matched)[pairs.left[pair]] = 1;
  }
  return own.step.gives_both() ? Push(stage + 1, std::move(both), output) : absl::OkStatus();
}

}  // namespace sql

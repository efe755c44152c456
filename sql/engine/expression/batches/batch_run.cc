#include "sql/engine/expression/batches/batch_run.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "runtime/tasks/interrupt.h"
#include "sql/engine/expression/batches/column_builder.h"

namespace sql {
namespace {

constinit thread_local uint64_t loaded_rows = 0;

// Flags the rows whose boolean is `wanted`. A null row gets the flag `for_null`.
RowFlags FlagsOfTruth(const ColumnValues& truths, bool wanted, bool for_null) {
  RowFlags flags(truths.size());
  if (truths.form() == ColumnValues::Form::kBooleans) {
    simd::MatchBooleans(truths.booleans(), truths.nulls(), wanted, for_null, absl::MakeSpan(flags));
    return flags;
  }
  for (size_t row = 0; row < flags.size(); ++row)
    flags[row] = (truths.is_null(row) ? for_null : truths.At(row).boolean() == wanted) ? 1 : 0;
  return flags;
}

// Returns the position of each of `count` rows in `rows`, or kNullRow.
std::vector<uint32_t> PositionsIn(const Selection& rows, size_t count) {
  std::vector<uint32_t> positions(count, ColumnValues::kNullRow);
  for (uint32_t i = 0; i < rows.size(); ++i) positions[rows[i]] = i;
  return positions;
}

// Joins the results that the branches of a CASE or COALESCE give for their rows.
class BranchResults {
 public:
  explicit BranchResults(size_t rows) : rows_(rows) {}

  // A later branch overrides an earlier one.
  void Add(ColumnValuesPtr values, Selection rows) {
    branches_.emplace_back(std::move(values), std::move(rows));
  }
  // Each row must be in a branch.
  ColumnValuesPtr Join() const {
    if (branches_.size() == 1) return branches_.front().first;
    ColumnBuilder all(rows_);
    std::vector<uint32_t> positions(rows_);
    for (const auto& [values, rows] : branches_) {
      auto position = static_cast<uint32_t>(all.size());
      for (const uint32_t row : rows) positions[row] = position++;
      all.AddAll(*values);
    }
    return ShareColumn(all.values().Gather(positions));
  }

 private:
  const size_t rows_;
  std::vector<std::pair<ColumnValuesPtr, Selection>> branches_;
};

}  // namespace

// --- RowLoader ---

RowLoader::RowLoader(ColumnSpan columns, absl::Span<const size_t> slots, const Evaluation& in)
    : columns_(columns), in_(in) {
  in_.row = &row_;
  if (slots.empty() || !BatchRun::HasColumns(columns, slots)) return;
  row_.resize(slots.back() + 1);
  for (const size_t slot : slots) {
    if (columns[slot]->is_constant()) {
      row_[slot] = columns[slot]->At(0);
    } else {
      varying_.push_back(slot);
    }
  }
}

const Evaluation& RowLoader::Load(size_t row) {
  ++loaded_rows;
  for (const size_t slot : varying_) row_[slot] = columns_[slot]->At(row);
  return in_;
}

uint64_t RowLoader::loaded() { return loaded_rows; }

// --- Choosing the rows ---

bool BatchRun::HasColumns(ColumnSpan columns, absl::Span<const size_t> slots) {
  return std::ranges::all_of(
      slots, [&columns](size_t slot) { return slot < columns.size() && columns[slot] != nullptr; });
}

std::vector<ColumnValuesPtr> BatchRun::Gather(Input input, absl::Span<const size_t> slots,
                                              RowNumbers rows) {
  std::vector<ColumnValuesPtr> columns(slots.empty() ? 0 : slots.back() + 1);
  for (const size_t slot : slots) columns[slot] = ShareColumn(input.columns[slot]->Gather(rows));
  return columns;
}

ColumnValuesPtr BatchRun::ComputeFor(const BatchNode& node, Input input, const Selection& rows) {
  if (rows.size() == input.rows) return Compute(node, input);
  return Compute(node, {Gather(input, node.slots, rows), rows.size()});
}

bool BatchRun::Narrow(const BatchNode& condition, Input input, Selection* rows) {
  if (rows->empty()) return true;
  const ColumnValuesPtr truths = ComputeFor(condition, input, *rows);
  if (truths == nullptr) return false;
  KeepFlaggedRows(FlagsOfTruth(*truths, true, /*for_null=*/false), rows);
  return true;
}

ColumnValuesPtr BatchRun::Compute(const BatchNode& node, Input input) {
  using Kind = BatchNode::Kind;
  if (runtime::Interrupted()) return nullptr;
  if (node.slots.size() == 1 && node.kind != Kind::kColumn) {
    const ColumnValues& column = *input.columns[node.slots[0]];
    if (column.dictionary() != nullptr && 2 * column.dictionary()->size() <= input.rows)
      return ComputeForEntries(node, column);
  }
  switch (node.kind) {
    case Kind::kColumn:
      return input.columns[node.slots[0]];
    case Kind::kFixed:
      return ComputeFixed(node, input.rows);
    case Kind::kByRows:
      return ComputeByRows(*node.expression, node.slots, input);
    case Kind::kCall:
      return ComputeCall(node, input);
    case Kind::kSearch:
      return ComputeSearch(node, input);
    case Kind::kAnd:
    case Kind::kOr:
      return ComputeTerms(node, input);
    case Kind::kNot:
    case Kind::kIsNull:
      return ComputeTest(node, input);
    case Kind::kCase:
      return ComputeCase(node, input);
    case Kind::kCoalesce:
      return ComputeCoalesce(node, input);
    case Kind::kLet:
      return ComputeLet(node, input);
  }
  return nullptr;
}

// The node reads only this column. It is computed once for each entry that the rows use.
ColumnValuesPtr BatchRun::ComputeForEntries(const BatchNode& node, const ColumnValues& coded) {
  std::vector<ColumnValuesPtr> columns(node.slots[0] + 1);
  columns.back() = coded.dictionary();
  const size_t entries = coded.dictionary()->size();
  RowFlags is_used(entries);
  uint8_t* const flags = is_used.data();
  for (const uint32_t code : coded.codes()) flags[code] = 1;
  const Selection used = RowsWithFlag(ColumnView(flags), entries, true);
  ColumnValuesPtr values = ComputeFor(node, {columns, entries}, used);
  if (values == nullptr) return nullptr;
  if (used.size() < entries) values = ShareColumn(values->GatherOrNull(PositionsIn(used, entries)));
  const RowNumbers codes = coded.codes();
  return ShareColumn(ColumnValues::OfCodes(std::move(values), {codes.begin(), codes.end()}));
}

// --- The row evaluator's share ---

bool BatchRun::Count(const Datum& value) {
  bytes_ += value.bytes() - sizeof(Datum);
  return bytes_ <= kBatchValueBytesMax;
}

ColumnValuesPtr BatchRun::ComputeFixed(const BatchNode& node, size_t rows) {
  const absl::StatusOr<Datum> value = Evaluate(*node.expression, in_);
  if (!value.ok() || (!IsLeaf(*node.expression) && !Count(*value))) return nullptr;
  return ShareColumn(ColumnValues::OfConstant(*value, rows));
}

ColumnValuesPtr BatchRun::ComputeByRows(const Expression& expression,
                                        absl::Span<const size_t> slots, Input input) {
  RowLoader loader(input.columns, slots, in_);
  ColumnBuilder results(input.rows);
  for (size_t row = 0; row < input.rows; ++row) {
    const absl::StatusOr<Datum> value = Evaluate(expression, loader.Load(row));
    if (!value.ok() || !Count(*value)) return nullptr;
    results.Add(*value);
  }
  return ShareColumn(results.Finish());
}

// --- Calls ---

ColumnValuesPtr BatchRun::ComputeCall(const BatchNode& node, Input input) {
  std::vector<ColumnValuesPtr> arguments;
  arguments.reserve(node.parts.size());
  for (const BatchNode& part : node.parts) {
    if (arguments.emplace_back(Compute(part, input)) == nullptr) return nullptr;
  }
  if (node.loop != nullptr) {
    if (std::optional<ColumnValues> values = RunLoop(node, {arguments, input.rows}))
      return ShareColumn(*std::move(values));
  }
  std::vector<size_t> slots(arguments.size());
  std::iota(slots.begin(), slots.end(), size_t{0});
  return ComputeByRows(*node.expression, slots, {arguments, input.rows});
}

std::optional<ColumnValues> BatchRun::RunLoop(const BatchNode& node, Input arguments) {
  const RowFlags nulls = NullsInAny(arguments.columns);
  if (!nulls.empty() && std::ranges::find(nulls, 0) == nulls.end())
    return ColumnValues::OfConstant(Datum(), arguments.rows);
  std::optional<ColumnValues> values =
      node.loop({*node.function, in_, arguments.columns, arguments.rows});
  if (values) values->SetNulls(nulls);
  if (values || nulls.empty()) return values;
  // The loop may have failed at a null row, for example by dividing by the 0 in its place.
  const Selection rows = RowsWithFlag(ColumnView(nulls.data()), nulls.size(), false);
  values = node.loop({*node.function, in_, GatherColumns(arguments.columns, rows), rows.size()});
  if (!values) return std::nullopt;
  return values->GatherOrNull(PositionsIn(rows, arguments.rows));
}

ColumnValuesPtr BatchRun::ComputeSearch(const BatchNode& node, Input input) {
  std::optional<ValueSet> of_this_batch;
  if (node.set == nullptr) {
    const ColumnValuesPtr array = Compute(node.parts[1], input);
    if (array == nullptr) return nullptr;
    // A table of many values does not pay for one batch. The row evaluator keeps its sorted arrays.
    const Datum values = array->At(0);
    if (values.is_null() || values.array().elements.size() > input.rows)
      return ComputeByRows(*node.expression, node.slots, input);
    of_this_batch.emplace(node.function->arguments[0], values.array().elements);
  }
  const ColumnValuesPtr operand = Compute(node.parts[0], input);
  if (operand == nullptr) return nullptr;
  const ValueSet& set = of_this_batch ? *of_this_batch : *node.set;
  std::optional<ColumnValues> results = set.Search(*operand, node.all);
  return results ? ShareColumn(*std::move(results)) : nullptr;
}

// --- Conditions ---

ColumnValuesPtr BatchRun::ComputeTerms(const BatchNode& node, Input input) {
  const bool neutral = node.kind == BatchNode::Kind::kAnd;
  Selection open = EveryRow(input.rows);  // No term has decided these rows.
  RowFlags has_null_term;
  for (const BatchNode& term : node.parts) {
    if (open.empty()) break;
    const ColumnValuesPtr truths = ComputeFor(term, input, open);
    if (truths == nullptr) return nullptr;
    if (truths->has_nulls()) {
      has_null_term.resize(input.rows);
      const ColumnView<uint8_t> nulls = truths->nulls();
      for (size_t i = 0; i < open.size(); ++i) has_null_term[open[i]] |= nulls[i];
    }
    KeepFlaggedRows(FlagsOfTruth(*truths, neutral, /*for_null=*/true), &open);
  }
  RowFlags results(input.rows, neutral ? 0 : 1);
  uint8_t* const flags = results.data();
  for (const uint32_t row : open) flags[row] = neutral ? 1 : 0;
  ColumnValues values = ColumnValues::OfBooleans(std::move(results));
  if (!has_null_term.empty()) {
    RowFlags nulls(input.rows);
    for (const uint32_t row : open) nulls[row] = has_null_term[row];
    values.SetNulls(nulls);
  }
  return ShareColumn(std::move(values));
}

ColumnValuesPtr BatchRun::ComputeTest(const BatchNode& node, Input input) {
  const ColumnValuesPtr operand = Compute(node.parts[0], input);
  if (operand == nullptr) return nullptr;
  if (node.kind == BatchNode::Kind::kIsNull)
    return ShareColumn(ColumnValues::OfBooleans(operand->NullFlags()));
  ColumnValues values = ColumnValues::OfBooleans(FlagsOfTruth(*operand, false, /*for_null=*/false));
  if (operand->has_nulls()) values.SetNulls(operand->NullFlags());
  return ShareColumn(std::move(values));
}

// --- Choices ---

ColumnValuesPtr BatchRun::ComputeCase(const BatchNode& node, Input input) {
  BranchResults results(input.rows);
  Selection open = EveryRow(input.rows);
  for (auto part = node.parts.begin(); !open.empty(); ++part) {
    Selection chosen = open;
    if (part + 1 == node.parts.end()) {
      open.clear();
    } else {
      const ColumnValuesPtr truths = ComputeFor(*part++, input, open);
      if (truths == nullptr) return nullptr;
      KeepFlaggedRows(FlagsOfTruth(*truths, true, /*for_null=*/false), &chosen);
      KeepFlaggedRows(FlagsOfTruth(*truths, false, /*for_null=*/true), &open);
    }
    if (chosen.empty()) continue;
    ColumnValuesPtr values = ComputeFor(*part, input, chosen);
    if (values == nullptr) return nullptr;
    results.Add(std::move(values), std::move(chosen));
  }
  return results.Join();
}

ColumnValuesPtr BatchRun::ComputeCoalesce(const BatchNode& node, Input input) {
  BranchResults results(input.rows);
  Selection open = EveryRow(input.rows);
  for (const BatchNode& term : node.parts) {
    if (open.empty()) break;
    const ColumnValuesPtr values = ComputeFor(term, input, open);
    if (values == nullptr) return nullptr;
    results.Add(values, open);
    KeepFlaggedRows(values->NullFlags(), &open);
  }
  return results.Join();
}

ColumnValuesPtr BatchRun::ComputeLet(const BatchNode& node, Input input) {
  std::vector<ColumnValuesPtr> columns(node.slots.back() + 2);
  for (const size_t slot : node.slots) columns[slot] = input.columns[slot];
  columns.back() = Compute(node.parts[0], input);
  return columns.back() == nullptr ? nullptr : Compute(node.parts[1], {columns, input.rows});
}

}  // namespace sql

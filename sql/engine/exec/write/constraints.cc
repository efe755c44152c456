#include "sql/engine/exec/write/constraints.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/exec/step.h"
#include "sql/engine/expression/functions/objects/object_text.h"
#include "sql/engine/plan/conditions/partition_tree.h"
#include "sql/engine/rows/column_coding.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/format.h"
#include "sql/engine/types/internal_error.h"

namespace sql {

namespace {

std::string TextOf(const Column& column, const Datum& value, const FormatOptions& format) {
  if (IsPendingCommitTimestamp(column.type, value)) return "pending";
  return value.is_null() ? "null" : ToText(column.type, value, format);
}

bool GenerationWaits(const ComputedColumn& generated) { return Waits(*generated.value); }

}  // namespace

RowConstraints::RowConstraints(const TableRules* rules, const ExecutionContext* context)
    : table_(*rules->table),
      rules_(*rules),
      context_(*context),
      waits_(AnyWaits(rules->checks) || std::ranges::any_of(rules->generated, GenerationWaits) ||
             (rules->bound != nullptr && rules->bound->KeysWait())) {
  for (size_t i = 0; i < table_.columns.size(); ++i) {
    if (table_.columns[i].not_null) not_null_.push_back(i);
  }
}

void RowConstraints::IgnoreColumns(const std::vector<size_t>& columns) {
  ignored_ = columns;
  const auto is_ignored = [this](size_t column) {
    return std::ranges::binary_search(ignored_, column);
  };
  not_null_.erase(std::remove_if(not_null_.begin(), not_null_.end(), is_ignored), not_null_.end());
}

void RowConstraints::AssignOnly(const std::vector<size_t>& assigned) {
  for (const ComputedColumn& generated : rules_.generated) {
    if (VolatilityOf(*generated.value) == Volatility::kImmutable) continue;
    AttributeSet inputs;
    AddAttributes(*generated.value, &inputs);
    inputs.Add(generated.column);
    if (std::ranges::none_of(assigned, [&](size_t column) { return inputs.Has(column); }))
      kept_.Add(generated.column);
  }
}

void RowConstraints::ClearKept(Row* row) const {
  for (const ComputedColumn& generated : rules_.generated) {
    if (kept_.Has(generated.column)) (*row)[generated.column] = Datum();
  }
}

bool RowConstraints::Keeps(const ComputedColumn& generated, const Row& row) const {
  return kept_.Has(generated.column) && !row[generated.column].is_null();
}

absl::Status RowConstraints::GenerateAtOnce(Row* row) const {
  if (waits_) return InternalError("a check that waits was applied at once");
  if (row->size() < table_.columns.size())
    return InternalError("a row has fewer values than its table has columns");
  for (const ComputedColumn& generated : rules_.generated) {
    if (Keeps(generated, *row)) continue;
    ASSIGN_OR_RETURN((*row)[generated.column], Evaluate(*generated.value, On(&context_, row)));
  }
  return absl::OkStatus();
}

absl::Status RowConstraints::Apply(Row* row) const {
  RETURN_IF_ERROR(GenerateAtOnce(row));
  return Guarded([&]() -> absl::Status {
    RETURN_IF_ERROR(CheckNotNull(*row));
    for (size_t i = 0; i < rules_.checks.size(); ++i)
      RETURN_IF_ERROR(Judge(i, Evaluate(*rules_.checks[i], On(&context_, row)), *row));
    return CheckBound(*row);
  });
}

absl::Status RowConstraints::CheckNotNull(const Row& row) const {
  for (const size_t i : not_null_) {
    if (!row[i].is_null()) continue;
    const std::string& column = table_.columns[i].name;
    return SqlError({.sqlstate = sqlstate::kNotNullViolation,
                     .message = absl::StrCat("null value in column \"", column, "\" of relation \"",
                                             table_.name, "\" violates not-null constraint"),
                     .detail = FailingRow(row),
                     .table = table_.name,
                     .column = column,
                     .schema = table_.schema});
  }
  return absl::OkStatus();
}

absl::Status RowConstraints::CheckBound(const Row& row) const {
  return rules_.bound == nullptr ? absl::OkStatus() : JudgeBound(rules_.bound->Holds(row), row);
}

runtime::Task<absl::Status> RowConstraints::AwaitBound(const Row* row) const {
  if (rules_.bound == nullptr) co_return absl::OkStatus();
  const absl::StatusOr<bool> holds = co_await rules_.bound->AwaitHolds(row, context_.session);
  co_return Guarded([&] { return JudgeBound(holds, *row); });
}

absl::Status RowConstraints::JudgeBound(const absl::StatusOr<bool>& holds, const Row& row) const {
  if (holds.value_or(true)) return holds.status();
  return SqlError({.sqlstate = sqlstate::kCheckViolation,
                   .message = absl::StrCat("new row for relation \"", table_.name,
                                           "\" violates partition constraint"),
                   .detail = FailingRow(row),
                   .table = table_.name,
                   .schema = table_.schema});
}

runtime::Task<absl::Status> RowConstraints::Generate(Row* row) const {
  for (const ComputedColumn& generated : rules_.generated) {
    if (Keeps(generated, *row)) continue;
    Evaluator value(*generated.value, On(&context_, row));
    if (!value.Run()) co_await value.Finish();
    CO_ASSIGN_OR_RETURN((*row)[generated.column], value.TakeValue());
  }
  co_return absl::OkStatus();
}

runtime::Task<absl::Status> RowConstraints::Check(const Row* row) const {
  CO_RETURN_IF_ERROR(Guarded([&] { return CheckNotNull(*row); }));
  for (size_t i = 0; i < rules_.checks.size(); ++i) {
    Evaluator check(*rules_.checks[i], On(&context_, row));
    if (!check.Run()) co_await check.Finish();
    CO_RETURN_IF_ERROR(Guarded([&] { return Judge(i, check.TakeValue(), *row); }));
  }
  co_return co_await AwaitBound(row);
}

absl::Status RowConstraints::Judge(size_t check, const absl::StatusOr<Datum>& result,
                                   const Row& row) const {
  if (!result.ok() || result->is_null() || result->boolean()) return result.status();
  const std::string& name = table_.checks[check].name;
  return SqlError({.sqlstate = sqlstate::kCheckViolation,
                   .message = absl::StrCat("new row for relation \"", table_.name,
                                           "\" violates check constraint \"", name, "\""),
                   .detail = FailingRow(row),
                   .table = table_.name,
                   .constraint = name,
                   .schema = table_.schema});
}

std::string RowConstraints::FailingRow(const Row& row) const {
  constexpr size_t kShownBytesMax = 64;
  Row whole = row;
  if (Row stored;
      !ignored_.empty() && row.size() > table_.columns.size() &&
      RowDecoder(&rules_.codecs.front(), ignored_).DecodeValue(row.back().text(), &stored).ok()) {
    for (size_t i = 0; i < ignored_.size(); ++i) whole[ignored_[i]] = std::move(stored[i]);
  }
  std::vector<std::string> values;
  for (size_t i = 0; i < table_.columns.size(); ++i) {
    if (table_.columns[i].hidden) continue;
    std::string value = TextOf(table_.columns[i], whole[i], context_.session->format());
    if (value.size() > kShownBytesMax) {
      // Truncate at a UTF-8 character boundary.
      size_t end = kShownBytesMax;
      while (end > 0 && (static_cast<unsigned char>(value[end]) & 0xC0) == 0x80) --end;
      value = absl::StrCat(value.substr(0, end), "...");
    }
    values.push_back(std::move(value));
  }
  return absl::StrCat("Failing row contains (", absl::StrJoin(values, ", "), ").");
}

absl::Status UniqueViolation(const Catalog& catalog, const Table& table, const Index& index,
                             const Row& key, const FormatOptions& format) {
  std::vector<std::string> names;
  std::vector<std::string> values;
  for (const IndexColumn& part : index.columns) {
    const Column& column = table.columns[part.column];
    names.push_back(IndexColumnLabel(catalog, table, part.column));
    values.push_back(TextOf(column, key[values.size()], format));
  }
  return SqlError({.sqlstate = sqlstate::kUniqueViolation,
                   .message = absl::StrCat("duplicate key value violates unique constraint \"",
                                           index.name, "\""),
                   .detail = absl::StrCat("Key (", absl::StrJoin(names, ", "), ")=(",
                                          absl::StrJoin(values, ", "), ") already exists."),
                   .table = table.name,
                   .constraint = index.name,
                   .schema = table.schema});
}

Row ValuesAt(const Row& row, const std::vector<size_t>& columns) {
  Row values;
  values.reserve(columns.size());
  for (const size_t column : columns) values.push_back(row[column]);
  return values;
}

std::vector<size_t> KeyColumnsOf(const Index& index) {
  std::vector<size_t> columns;
  for (const IndexColumn& key : index.columns) columns.push_back(key.column);
  return columns;
}

}  // namespace sql

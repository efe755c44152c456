#include "sql/services/check/constraint_check.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/exec/write/foreign_key_check.h"
#include "sql/engine/expression/evaluator.h"
#include "sql/engine/expression/function.h"
#include "sql/engine/migration/row_job.h"
#include "sql/engine/plan/bind/table_expression.h"
#include "sql/engine/plan/conditions/partition_tree.h"
#include "sql/engine/plan/definitions/key_libraries.h"
#include "sql/engine/print/names.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/format.h"
#include "sql/engine/types/internal_error.h"
#include "sql/engine/types/type_definition.h"

namespace sql::check {

using runtime::Task;

namespace {

constexpr char kMendRow[] = "Update or delete the row.";

Problem OfColumn(const Column& column, std::string problem, std::string remedy = kMendRow) {
  return {"column " + QuoteIdentifier(column.name), "", std::move(problem), std::move(remedy)};
}

Problem OfConstraint(const std::string& name, std::string problem, std::string remedy = kMendRow) {
  return {"constraint " + QuoteIdentifier(name), "", std::move(problem), std::move(remedy)};
}

}  // namespace

absl::Status ConstraintCheck::Bind(const std::set<std::string>& skipped,
                                   std::vector<Problem>* unchecked) {
  const Catalog& catalog = subject_.catalog();
  ASSIGN_OR_RETURN(bound_, RulesOf(catalog, table_));
  for (size_t i = 0; i < table_.checks.size(); ++i) {
    const Check& check = table_.checks[i];
    if (!check.validated || skipped.contains(check.name)) continue;
    rules_.push_back({Rule::Kind::kNotFalse, bound_->checks[i], 0,
                      OfConstraint(check.name, "a row violates the check constraint")});
  }
  for (const auto& [position, value] : bound_->generated) {
    // The cast to the column's type may have followed the writer's settings, such as its time zone.
    if (VolatilityOf(*value) != Volatility::kImmutable) continue;
    const Column& column = table_.columns[position];
    rules_.push_back({Rule::Kind::kEqualsColumn, value, position,
                      OfColumn(column, "a stored value differs from its generation expression",
                               absl::StrCat("Update the row with SET ",
                                            QuoteIdentifier(column.name), " = DEFAULT."))});
  }
  for (size_t i = 0; i < table_.columns.size(); ++i) RETURN_IF_ERROR(BindDomains(i));
  for (const ForeignKey& key : table_.foreign_keys) {
    if (!key.validated || skipped.contains(key.name)) continue;
    ASSIGN_OR_RETURN(BoundReference reference, BindReference(catalog, table_, key));
    const absl::Status searchable = CheckParentKeysAreCurrent(reference);
    if (searchable.ok()) {
      references_.push_back(std::move(reference));
    } else {
      const ErrorReport why = ReportOf(searchable);
      unchecked->push_back(
          OfConstraint(key.name, "it cannot be checked: " + why.message, why.hint));
    }
  }
  return absl::OkStatus();
}

absl::Status ConstraintCheck::BindDomains(size_t column) {
  const Column& defined = table_.columns[column];
  if (defined.hidden || !HasDomainChecks(defined.type)) return absl::OkStatus();
  ASSIGN_OR_RETURN(ExpressionPtr checked, BindStoredDomains(subject_.catalog(), defined, column));
  rules_.push_back({Rule::Kind::kAnyValue, std::move(checked), column,
                    OfColumn(defined, "a value violates a constraint of its domain")});
  return absl::OkStatus();
}

Task<absl::Status> ConstraintCheck::Test(const std::vector<Row>* rows) {
  for (const Row& row : *rows) {
    for (size_t i = 0; i < table_.columns.size(); ++i) {
      const Column& column = table_.columns[i];
      if (column.not_null && !column.is_index_expression() && row[i].is_null())
        CO_RETURN_IF_ERROR(Report(OfColumn(column, "a null violates NOT NULL"), row));
    }
    if (bound_->bound != nullptr) CO_RETURN_IF_ERROR(co_await TestBound(&row));
    for (const Rule& rule : rules_) {
      // An outer join gives a materialized view nulls of any domain.
      if (table_.view && row[rule.column].is_null()) continue;
      Evaluator evaluator(*rule.expression,
                          {.row = &row, .session = subject_.context.session.get()});
      if (!evaluator.Run()) co_await evaluator.Finish();
      const absl::StatusOr<Datum> value = evaluator.TakeValue();
      if (!value.ok() || !Passes(rule, row, *value))
        CO_RETURN_IF_ERROR(Report(rule.problem, row, value.status()));
    }
  }
  for (const BoundReference& reference : references_)
    CO_RETURN_IF_ERROR(co_await TestReference(&reference, rows));
  co_return absl::OkStatus();
}

bool ConstraintCheck::Passes(const Rule& rule, const Row& row, const Datum& value) const {
  if (rule.kind == Rule::Kind::kAnyValue) return true;
  if (rule.kind == Rule::Kind::kNotFalse) return value.is_null() || value.boolean();
  const Datum& stored = row[rule.column];
  if (value.is_null() || stored.is_null()) return value.is_null() == stored.is_null();
  // Not every type has an equality, but each has a text.
  const Type& type = table_.columns[rule.column].type;
  return ToText(type, value, {}) == ToText(type, stored, {});
}

Task<absl::Status> ConstraintCheck::TestBound(const Row* row) {
  const absl::StatusOr<bool> holds =
      co_await bound_->bound->AwaitHolds(row, subject_.context.session.get());
  if (holds.value_or(false)) co_return absl::OkStatus();
  co_return Report({"partition bound", "", "a row lies outside the bound of its partition",
                    "Delete the row from the partition, and insert it into the partitioned table."},
                   *row, holds.status());
}

Task<absl::Status> ConstraintCheck::TestReference(const BoundReference* reference,
                                                  const std::vector<Row>* rows) {
  const Problem orphan =
      OfConstraint(reference->definition->name, "a row references a row that does not exist",
                   "Insert the referenced row, or update or delete this one.");
  ParentEntries parents(&subject_.catalog(), reference);
  std::vector<const Row*> children;
  std::vector<txn::Key> entries;
  for (const Row& row : *rows) {
    const absl::StatusOr<std::optional<Row>> key =
        Guarded([&] { return ChildKeyOf(*reference, row, subject_.context.session.get()); });
    if (key.ok() && !key->has_value()) continue;
    if (std::optional<txn::Key> entry = key.ok() ? parents.Of(**key) : std::nullopt) {
      children.push_back(&row);
      entries.push_back(*std::move(entry));
    } else {
      CO_RETURN_IF_ERROR(Report(orphan, row, key.status()));
    }
  }
  if (entries.empty()) co_return absl::OkStatus();
  CO_ASSIGN_OR_RETURN(const txn::ReadResult found,
                      co_await subject_.snapshot->LockExistence(std::move(entries)));
  for (size_t i = 0; i < children.size(); ++i) {
    if (!found.locked[i]) CO_RETURN_IF_ERROR(Report(orphan, *children[i]));
  }
  co_return absl::OkStatus();
}

absl::Status ConstraintCheck::Report(Problem problem, const Row& row, const absl::Status& error) {
  if (!error.ok() && !IsCausedByData(error)) return error;
  problem.key = DescribeRow(subject_.catalog(), table_, row);
  if (!error.ok()) {
    const ErrorReport report = ReportOf(error);
    problem.detail = report.message;
    if (!report.sqlstate.starts_with("23")) problem.problem = "its expression fails for a row";
  }
  subject_.problems->Add(&table_, problem);
  return absl::OkStatus();
}

}  // namespace sql::check

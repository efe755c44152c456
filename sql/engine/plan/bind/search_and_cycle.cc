#include "sql/engine/plan/bind/search_and_cycle.h"

#include <algorithm>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/type_definition.h"

namespace sql {
namespace {

// Adds the columns of the clauses to one term.
class TermExtender {
 public:
  TermExtender(Binding* binding, const syntax::CommonTable* table, const WorkingTable* working,
               Query term)
      : binding_(*binding), table_(*table), working_(*working), term_(std::move(term)) {}

  absl::StatusOr<Query> Extend() &&;

 private:
  absl::Status AddSearch(const syntax::SearchClause& search);
  absl::Status AddCycle(const syntax::CycleClause& cycle);
  absl::Status AddPath(std::string_view name, const ExpressionPtr& row);
  // Returns a record of the named columns, after `depth` unless that is null.
  absl::StatusOr<ExpressionPtr> RowOfKeys(const std::vector<std::string>& names, const char* clause,
                                          const ExpressionPtr& depth = nullptr) const;
  // Returns a column of the previous iteration's row, or null in the non-recursive term.
  ExpressionPtr Previous(std::string_view name) const {
    const auto column = std::ranges::find(working_.columns, name, &WorkingTable::Column::name);
    return column == working_.columns.end() ? nullptr : binding_.Ref(column->attribute);
  }

  Binding& binding_;
  const syntax::CommonTable& table_;
  const WorkingTable& working_;
  Query term_;
};

absl::StatusOr<Query> TermExtender::Extend() && {
  // A key may be volatile, so its column and the new ones must share one evaluation.
  logical::Extend computed{.input = std::move(term_.relation), .columns = {}};
  for (Query::Column& column : term_.columns) {
    const Attribute attribute = binding_.Add(column.name, column.value->type);
    computed.columns.push_back({attribute, std::exchange(column.value, binding_.Ref(attribute))});
  }
  term_.relation = logical::Make(std::move(computed));
  if (table_.search != nullptr) RETURN_IF_ERROR(AddSearch(*table_.search));
  if (table_.cycle != nullptr) RETURN_IF_ERROR(AddCycle(*table_.cycle));
  return std::move(term_);
}

absl::StatusOr<ExpressionPtr> TermExtender::RowOfKeys(const std::vector<std::string>& names,
                                                      const char* clause,
                                                      const ExpressionPtr& depth) const {
  std::vector<RecordField> fields;
  std::vector<ExpressionPtr> values;
  if (depth != nullptr) {
    fields.push_back({"*DEPTH*", kBigintType});
    values.push_back(depth);
  }
  for (const std::string& name : names) {
    const auto wrong = [&](const char* state, const char* problem) {
      return SqlError(state, absl::StrCat(clause, " column \"", name, "\" ", problem),
                      table_.position);
    };
    const auto column = std::ranges::find(working_.columns, name, &WorkingTable::Column::name);
    if (column == working_.columns.end())
      return wrong(sqlstate::kSyntaxError, "not in WITH query column list");
    if (std::ranges::count(names, name) > 1)
      return wrong(sqlstate::kDuplicateColumn, "specified more than once");
    fields.push_back({name, column->type});
    values.push_back(term_.columns[column - working_.columns.begin()].value);
  }
  return MakeRecord(AnonymousRecordType(std::move(fields)), std::move(values));
}

absl::Status TermExtender::AddPath(std::string_view name, const ExpressionPtr& row) {
  const ExpressionPtr before = Previous(name);
  ASSIGN_OR_RETURN(ExpressionPtr path, before == nullptr ? binding_.resolver().MakeArray({row}, -1)
                                                         : binding_.resolver().MakeCall(
                                                               "array_append", {before, row}, -1));
  term_.columns.push_back({name, std::move(path)});
  return absl::OkStatus();
}

absl::Status TermExtender::AddSearch(const syntax::SearchClause& search) {
  if (!search.breadth_first) {
    ASSIGN_OR_RETURN(const ExpressionPtr row, RowOfKeys(search.columns, "search"));
    return AddPath(search.sequence, row);
  }
  ExpressionPtr depth = MakeConstant(kBigintType, Datum(int64_t{0}));
  if (const ExpressionPtr before = Previous(search.sequence)) {
    const ExpressionPtr one = MakeConstant(kBigintType, Datum(int64_t{1}));
    ASSIGN_OR_RETURN(depth,
                     binding_.resolver().MakeOperator("+", {MakeFieldAt(before, 0), one}, -1));
  }
  ASSIGN_OR_RETURN(ExpressionPtr row, RowOfKeys(search.columns, "search", depth));
  term_.columns.push_back({search.sequence, std::move(row)});
  return absl::OkStatus();
}

absl::Status TermExtender::AddCycle(const syntax::CycleClause& cycle) {
  Resolver& resolver = binding_.resolver();
  const int position = table_.position;
  const Scope nothing;
  Found found;
  ExpressionBinder binder(&binding_, &nothing, {.name = "CYCLE"}, &found);
  ASSIGN_OR_RETURN(ExpressionPtr in_cycle, binder.Bind(*cycle.in_cycle));
  ASSIGN_OR_RETURN(ExpressionPtr mark, binder.Bind(*cycle.otherwise));
  ASSIGN_OR_RETURN(const Type type, resolver.CommonType({in_cycle, mark}, "CYCLE", position));
  ASSIGN_OR_RETURN(in_cycle, resolver.Cast(in_cycle, type, CastContext::kImplicit, position));
  ASSIGN_OR_RETURN(mark, resolver.Cast(mark, type, CastContext::kImplicit, position));
  ASSIGN_OR_RETURN(const ExpressionPtr row, RowOfKeys(cycle.columns, "cycle"));
  for (size_t i = 0; i < cycle.columns.size(); ++i)
    RETURN_IF_ERROR(CheckComparable(*MakeFieldAt(row, i), "equality"));
  if (const ExpressionPtr path = Previous(cycle.path)) {
    ASSIGN_OR_RETURN(const ExpressionPtr goes_on,
                     resolver.MakeOperator("<>", {Previous(cycle.mark), in_cycle}, position));
    term_.relation = logical::Filter(std::move(term_.relation), {goes_on});
    ASSIGN_OR_RETURN(const ExpressionPtr seen,
                     resolver.MakeArrayComparison("=", /*all=*/false, row, path, position));
    mark = MakeExpression(type, CaseExpression{{{seen, in_cycle}}, mark});
  }
  term_.columns.push_back({cycle.mark, std::move(mark)});
  return AddPath(cycle.path, row);
}

absl::Status CheckNamesOfAddedColumns(const syntax::CommonTable& table,
                                      const WorkingTable& working) {
  std::set<std::string_view> taken;
  for (const WorkingTable::Column& column : working.columns) taken.insert(column.name);
  std::vector<std::string> added;
  if (table.cycle != nullptr) added = {table.cycle->mark, table.cycle->path};
  if (table.search != nullptr) added.push_back(table.search->sequence);
  for (const std::string& name : added) {
    if (taken.insert(name).second) continue;
    return SqlError(sqlstate::kSyntaxError,
                    absl::StrCat("column name \"", name,
                                 "\" of SEARCH or CYCLE is already used in the WITH query"),
                    table.position);
  }
  if (table.column_aliases.size() <= working.columns.size()) return absl::OkStatus();
  return SqlError(sqlstate::kInvalidColumnReference,
                  absl::StrCat("WITH query \"", table.name, "\" has more names than columns"),
                  table.position);
}

bool JoinsTableNamed(const syntax::FromItem& item, const std::string& name) {
  if (const auto* const join = std::get_if<syntax::Join>(&item.node))
    return JoinsTableNamed(*join->left, name) || JoinsTableNamed(*join->right, name);
  const auto* const table = std::get_if<syntax::TableName>(&item.node);
  return table != nullptr && table->name.size() == 1 && table->name[0] == name;
}

}  // namespace

absl::StatusOr<Query> StartSearchAndCycle(Binding* binding, const syntax::CommonTable& table,
                                          Query first, WorkingTable* working) {
  if (table.search == nullptr && table.cycle == nullptr) return first;
  if (table.select->left->left != nullptr || table.select->right->left != nullptr) {
    return SqlError(table.select->left->left != nullptr ? sqlstate::kFeatureNotSupported
                                                        : sqlstate::kSyntaxError,
                    "with a SEARCH or CYCLE clause, each side of the UNION must be a SELECT",
                    table.position);
  }
  RETURN_IF_ERROR(CheckNamesOfAddedColumns(table, *working));
  ASSIGN_OR_RETURN(Query extended,
                   TermExtender(binding, &table, working, std::move(first)).Extend());
  for (size_t i = working->columns.size(); i < extended.columns.size(); ++i) {
    const Query::Column& column = extended.columns[i];
    working->columns.push_back({.name = column.name, .type = column.value->type, .in_star = false});
  }
  return extended;
}

absl::StatusOr<Query> ContinueSearchAndCycle(Binding* binding, const syntax::CommonTable& table,
                                             Query next, const WorkingTable& working) {
  if (table.search == nullptr && table.cycle == nullptr) return next;
  const syntax::Select& term = *table.select->right;
  const bool is_direct =
      std::ranges::count(term.with, table.name, &syntax::CommonTable::name) == 0 &&
      std::ranges::any_of(term.from,
                          [&](const auto& item) { return JoinsTableNamed(*item, table.name); });
  for (const WorkingTable::Column& column : working.columns) {
    if (column.in_star || (is_direct && next.relation->attributes.Has(column.attribute))) continue;
    return NotSupported("SEARCH or CYCLE with a grouped or nested recursive reference",
                        table.position);
  }
  return TermExtender(binding, &table, &working, std::move(next)).Extend();
}

}  // namespace sql

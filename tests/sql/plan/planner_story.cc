#include "tests/sql/plan/planner_story.h"

#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "runtime/base/check.h"
#include "runtime/base/status_macros.h"
#include "sql/assembly/session_builtins.h"
#include "sql/engine/plan/bind/type_name.h"
#include "sql/engine/plan/explain/explain.h"
#include "sql/engine/syntax/parse.h"
#include "sql/engine/types/error.h"

namespace sql {
namespace {

std::string TellError(const absl::Status& status) {
  const ErrorReport report = ReportOf(status);
  std::string told = absl::StrCat("ERROR ", report.sqlstate, ": ", report.message);
  if (report.position >= 0) absl::StrAppend(&told, " (at ", report.position, ")");
  absl::StrAppend(&told, "\n");
  if (!report.detail.empty()) absl::StrAppend(&told, "DETAIL: ", report.detail, "\n");
  if (!report.hint.empty()) absl::StrAppend(&told, "HINT: ", report.hint, "\n");
  return told;
}

std::string TellColumns(const PlannedStatement& planned) {
  std::string told;
  for (const OutputColumn& column : planned.plan->output) {
    absl::StrAppend(&told, column.name, " ", TypeName(column.type));
    if (column.column_number != 0)
      absl::StrAppend(&told, " from ", column.table.value(), ".", column.column_number);
    absl::StrAppend(&told, "\n");
  }
  return told;
}

std::string TellFacts(const PlannedStatement& planned) {
  const std::string parameters = absl::StrJoin(
      planned.parameters, ", ",
      [](std::string* out, const Type& type) { absl::StrAppend(out, TypeName(type)); });
  return absl::StrCat("parameters (", parameters, ")", planned.writes ? ", writes" : "",
                      planned.single_read ? ", single read" : "", "\n");
}

std::vector<IndexColumn> IndexColumns(const Table& table, const std::vector<std::string>& names) {
  std::vector<IndexColumn> columns;
  for (const std::string& name : names) columns.push_back({.column = *table.FindColumn(name)});
  return columns;
}

// Adds the hidden row id that serves as key in a table without a primary key.
void AddRowId(Table* table) {
  table->columns.push_back({.id = ColumnId(static_cast<uint32_t>(table->columns.size() + 1)),
                            .name = "row_id",
                            .type = {TypeId::kUuid},
                            .not_null = true,
                            .hidden = true,
                            .default_value = {"gen_random_uuid()"}});
  table->indexes.insert(table->indexes.begin(),
                        {.id = IndexId(static_cast<uint32_t>(table->indexes.size() + 1)),
                         .name = table->name + "_pkey",
                         .unique = true,
                         .columns = {{.column = table->columns.size() - 1}}});
}

}  // namespace

PlannerStory::PlannerStory() { Renew(); }

void PlannerStory::Renew() {
  catalog_ =
      std::make_shared<const Catalog>(1, ObjectSet(tables_).WithBuiltins(&SessionBuiltins()));
}

std::string PlannerStory::Do(const std::string& line) {
  const absl::StatusOr<std::string> told = Tell(line);
  return told.ok() ? *told : TellError(told.status());
}

absl::StatusOr<std::string> PlannerStory::Tell(const std::string& line) {
  absl::string_view text = line;
  if (absl::ConsumePrefix(&text, "columns ")) {
    ASSIGN_OR_RETURN(const PlannedStatement planned, Plan(std::string(text)));
    return TellColumns(planned);
  }
  if (absl::ConsumePrefix(&text, "facts ")) {
    ASSIGN_OR_RETURN(const PlannedStatement planned, Plan(std::string(text)));
    return TellFacts(planned);
  }
  if (absl::ConsumePrefix(&text, "rows ")) {
    const std::pair<std::string, std::string> words = absl::StrSplit(text, ' ');
    const Table* const table = catalog_->FindTable("", words.first);
    double rows = 0;
    CHECK(table != nullptr && absl::SimpleAtod(words.second, &rows)) << line;
    sizes_.rows[table->id] = rows;
    return std::string();
  }
  ASSIGN_OR_RETURN(const std::vector<syntax::Statement> statements, syntax::Parse(line));
  return Tell(statements[0]);
}

std::string PlannerStory::Take(const syntax::Statement& statement) {
  const absl::StatusOr<std::string> told = Tell(statement);
  return told.ok() ? *told : TellError(told.status());
}

absl::StatusOr<std::string> PlannerStory::Tell(const syntax::Statement& statement) {
  if (const auto* table = syntax::CommandAs<syntax::CreateTable>(statement)) {
    RETURN_IF_ERROR(Create(*table));
    return std::string();
  }
  if (const auto* index = syntax::CommandAs<syntax::CreateIndex>(statement)) {
    RETURN_IF_ERROR(Create(*index));
    return std::string();
  }
  if (!std::holds_alternative<syntax::Select>(statement.node) &&
      !std::holds_alternative<syntax::Insert>(statement.node) &&
      !std::holds_alternative<syntax::Update>(statement.node) &&
      !std::holds_alternative<syntax::Delete>(statement.node))
    return std::string();
  ASSIGN_OR_RETURN(const PlannedStatement planned, PlanStatement(statement, catalog_, {}, &sizes_));
  return absl::StrCat(absl::StrJoin(Explain(planned), "\n"), "\n");
}

absl::StatusOr<PlannedStatement> PlannerStory::Plan(const std::string& text) {
  ASSIGN_OR_RETURN(const std::vector<syntax::Statement> statements, syntax::Parse(text));
  return PlanStatement(statements[0], catalog_, {}, &sizes_);
}

absl::Status PlannerStory::Create(const syntax::CreateTable& create) {
  Table table{{.id = TableId(100 + tables_.size()), .name = create.table.back()}, {}};
  for (const syntax::ColumnDefinition& column : create.columns) {
    const bool serial = column.type.name.back() == "serial";
    ASSIGN_OR_RETURN(const Type type,
                     serial ? kIntegerType : BindType(Catalog(0, {}), column.type));
    table.columns.push_back({.id = ColumnId(static_cast<uint32_t>(table.columns.size() + 1)),
                             .name = column.name,
                             .type = type,
                             .not_null = column.not_null,
                             .default_value = {column.default_text}});
  }
  for (const syntax::Constraint& constraint : create.constraints) {
    if (constraint.kind == syntax::Constraint::Kind::kCheck) {
      table.checks.push_back({.name = constraint.name, .condition = {constraint.check_text}});
      continue;
    }
    const bool primary = constraint.kind == syntax::Constraint::Kind::kPrimaryKey;
    Index index{
        .id = IndexId(static_cast<uint32_t>(table.indexes.size() + 1)),
        .name = absl::StrCat(table.name, "_",
                             primary ? "pkey" : absl::StrJoin(constraint.columns, "_") + "_key"),
        .unique = true,
        .columns = IndexColumns(table, constraint.columns)};
    if (primary) {
      for (const IndexColumn& column : index.columns) table.columns[column.column].not_null = true;
    }
    table.indexes.insert(primary ? table.indexes.begin() : table.indexes.end(), std::move(index));
  }
  const bool keyed =
      std::any_of(create.constraints.begin(), create.constraints.end(), [](const auto& constraint) {
        return constraint.kind == syntax::Constraint::Kind::kPrimaryKey;
      });
  if (!keyed) AddRowId(&table);
  tables_.push_back(std::make_shared<const Table>(std::move(table)));
  Renew();
  return absl::OkStatus();
}

absl::Status PlannerStory::Create(const syntax::CreateIndex& create) {
  for (std::shared_ptr<const Table>& known : tables_) {
    if (known->name != create.table.back()) continue;
    Table table = *known;
    Index index{.id = IndexId(static_cast<uint32_t>(table.indexes.size() + 1)),
                .name = create.name,
                .unique = create.unique,
                .columns = {}};
    for (const syntax::ColumnOrder& column : create.columns) {
      index.columns.push_back(
          {.column = *table.FindColumn(column.column),
           .order = {.descending = column.descending,
                     .nulls_first = column.nulls_first.value_or(column.descending)}});
    }
    for (const std::string& column : create.include)
      index.include.push_back(*table.FindColumn(column));
    table.indexes.push_back(std::move(index));
    known = std::make_shared<const Table>(std::move(table));
  }
  Renew();
  return absl::OkStatus();
}

}  // namespace sql

// Reads one statement per line and runs it on in-memory tables. Prints the rows (with | between
// columns and ~ for null) or ERROR and the SQLSTATE, followed by a line ====.
#include <iostream>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/base/check.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/syntax/parse.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/format.h"
#include "sql/engine/types/internal_error.h"
#include "tests/sql/exec/statement_runner.h"

namespace sql {
namespace {

constexpr SortOrder kDescending = {.descending = true, .nulls_first = true};

// The same tables as TABLES in made_queries.py, with indexes of every kind.
std::vector<Table> Tables() {
  Table a = MakeTable(
      100, "a",
      {MakeColumn("id", kIntegerType), MakeColumn("k", kIntegerType), MakeColumn("v", kIntegerType),
       MakeColumn("s", kTextType), MakeColumn("f", kBooleanType)},
      {0});
  a.indexes.push_back(MakeIndex(2, "a_k_v", false, {1, 2}));
  a.indexes.push_back(MakeIndex(3, "a_s", false, {3}));
  a.indexes.back().columns[0].order = kDescending;
  Table b = MakeTable(101, "b",
                      {MakeColumn("id", kBigintType), MakeColumn("n", kIntegerType),
                       MakeColumn("k", kIntegerType), MakeColumn("s", kTextType)},
                      {0, 1});
  b.indexes.push_back(MakeIndex(2, "b_k", false, {2}));
  b.indexes.back().include = {3};
  Table c = MakeTable(102, "c",
                      {MakeColumn("id", kIntegerType), MakeColumn("k", kIntegerType, true),
                       MakeColumn("d", kIntegerType)},
                      {0});
  c.indexes.push_back(MakeIndex(2, "c_k", false, {1}));
  c.indexes.back().columns[0].order = kDescending;
  c.indexes.push_back(MakeIndex(3, "c_d", true, {2}));
  return {std::move(a), std::move(b), std::move(c)};
}

absl::StatusOr<std::string> Answer(const std::string& line, StatementRunner* runner) {
  ASSIGN_OR_RETURN(const std::vector<syntax::Statement> statements, syntax::Parse(line));
  ASSIGN_OR_RETURN(const PlannedStatement planned,
                   PlanStatement(statements.at(0), runner->tables(), {}));
  ASSIGN_OR_RETURN(const std::vector<Row> rows, runner->Rows(planned, {}));
  std::string answer;
  for (const Row& row : rows) {
    std::vector<std::string> values;
    for (size_t i = 0; i < row.size(); ++i)
      values.push_back(row[i].is_null() ? "~" : ToText(planned.plan->output[i].type, row[i], {}));
    absl::StrAppend(&answer, absl::StrJoin(values, "|"), "\n");
  }
  return answer;
}

}  // namespace
}  // namespace sql

int main() {
  sql::StatementRunner runner(sql::Tables());
  for (std::string line; std::getline(std::cin, line);) {
    const absl::StatusOr<std::string> answer = sql::Answer(line, &runner);
    CHECK_EQ(sql::InternalErrorCount(), 0u) << line << ": " << answer.status();
    if (answer.ok()) {
      std::cout << *answer;
    } else {
      const sql::ErrorReport error = sql::ReportOf(answer.status());
      std::cout << "ERROR " << error.sqlstate << " " << error.message << "\n";
    }
    std::cout << "====" << std::endl;
  }
}

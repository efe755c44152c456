// PlannerStory: runs planner scenarios, which build a catalog and print the plans of statements.
#ifndef TESTS_SQL_PLAN_PLANNER_STORY_H_
#define TESTS_SQL_PLAN_PLANNER_STORY_H_

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/plan/estimates/table_sizes.h"
#include "sql/engine/plan/planner.h"
#include "sql/engine/syntax/trees/schema_statement.h"

namespace sql {

class PlannerStory {
 public:
  PlannerStory();

  // Runs one command and returns its output as complete lines. CREATE TABLE and CREATE INDEX change
  // the catalog. `rows TABLE NUMBER` sets a table's size. `columns QUERY` prints the result
  // columns, and `facts STATEMENT` other properties. Any other statement prints its plan.
  std::string Do(const std::string& line);
  // Like Do(), for a parsed statement. Returns an empty string for statements without a plan.
  std::string Take(const syntax::Statement& statement);

 private:
  absl::StatusOr<std::string> Tell(const std::string& line);
  absl::StatusOr<std::string> Tell(const syntax::Statement& statement);
  absl::Status Create(const syntax::CreateTable& create);
  absl::Status Create(const syntax::CreateIndex& create);
  void Renew();
  absl::StatusOr<PlannedStatement> Plan(const std::string& text);

  struct Sizes final : TableSizes {
    std::optional<double> RowsOf(TableId table) override {
      const auto found = rows.find(table);
      return found == rows.end() ? std::nullopt : std::optional(found->second);
    }
    uint64_t version() override { return 1; }

    std::map<TableId, double> rows;
  };

  Sizes sizes_;
  std::vector<std::shared_ptr<const Table>> tables_;
  std::shared_ptr<const Catalog> catalog_;
};

}  // namespace sql

#endif  // TESTS_SQL_PLAN_PLANNER_STORY_H_

// The planner's entry points, which turn a parsed statement into an executable plan.
#ifndef SQL_ENGINE_PLAN_PLANNER_H_
#define SQL_ENGINE_PLAN_PLANNER_H_

#include <memory>
#include <vector>

#include "absl/status/statusor.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/expression/evaluate.h"
#include "sql/engine/plan/estimates/table_sizes.h"
#include "sql/engine/plan/planned_statement.h"
#include "sql/engine/plan/trees/plan.h"
#include "sql/engine/syntax/trees/statement.h"

namespace sql {

// Plans SELECT, INSERT, UPDATE, DELETE or MERGE, and fails with XX000 for other statements.
// `parameters` holds the types that the client declared, with kUnknown for the rest. `sizes`
// and `run` may be empty. If `run` has parameters, the plan suits only those for which its premises
// hold. Errors carry a SQLSTATE and a position.
absl::StatusOr<PlannedStatement> PlanStatement(const syntax::Statement& statement,
                                               std::shared_ptr<const Catalog> catalog,
                                               std::vector<Type> parameters,
                                               TableSizes* sizes = nullptr,
                                               Isolation isolation = Isolation::kSerializable,
                                               const Evaluation& run = {});

// Plans the tree of a template as the text with these literals would be planned. On success, it
// appends the other parameters of the plan to `literals`. An error may not be that of the text.
absl::StatusOr<PlannedStatement> PlanTemplate(const syntax::Statement& statement,
                                              std::shared_ptr<const Catalog> catalog, Row* literals,
                                              TableSizes* sizes, Isolation isolation,
                                              const SessionFacts* session);

// Like PlanStatement(), but adds PlannedStatement::cursor_keys if the query is updatable.
absl::StatusOr<PlannedStatement> PlanCursor(const syntax::Statement& statement,
                                            std::shared_ptr<const Catalog> catalog,
                                            std::vector<Type> parameters, TableSizes* sizes,
                                            Isolation isolation, const Evaluation& run);

// Plans the INSERT that fills a new table or a materialized view.
absl::StatusOr<PlannedStatement> PlanPopulation(const syntax::Statement& insert,
                                                std::shared_ptr<const Catalog> catalog,
                                                std::vector<Type> parameters, TableSizes* sizes,
                                                Isolation isolation);

// Plans an UPDATE or DELETE that runs once for each range of its table's primary key. Fails with
// 0A000 if that could change a row twice, or if the ranges could affect each other.
absl::StatusOr<PlannedStatement> PlanBatch(const syntax::Statement& statement,
                                           std::shared_ptr<const Catalog> catalog,
                                           TableSizes* sizes, Isolation isolation);

// Plans COPY FROM as an INSERT over a placeholder source, which OpenCopyFrom() replaces. Source
// rows have one value for each of `copy.columns`, or for all columns if that list is empty.
absl::StatusOr<PlannedStatement> PlanCopyFrom(const syntax::Copy& copy,
                                              std::shared_ptr<const Catalog> catalog);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_PLANNER_H_

// StatementRunner: runs plans and statements on in-memory tables and returns the results as text.
//
//   runner.Run("select id, name from people")   "1 ada; 2 null"
//   runner.Run("insert into people ...")        "(2)", which is how many rows it changed
//   ... with an error                           "23505 duplicate key value violates ..."
#ifndef TESTS_SQL_EXEC_STATEMENT_RUNNER_H_
#define TESTS_SQL_EXEC_STATEMENT_RUNNER_H_

#include <cstddef>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "runtime/base/random.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/exec/execute.h"
#include "sql/engine/plan/planner.h"
#include "tests/runtime/inline_executor.h"
#include "tests/sql/exec/memory_rows.h"

namespace sql {

class StatementRunner final : public SessionFacts {
 public:
  // The tables must have distinct ids.
  explicit StatementRunner(std::vector<Table> tables, const Builtins* builtins = nullptr);

  std::string Run(const std::string& statement, Row parameters = {});
  std::string Run(const PlannedStatement& planned, Row parameters = {});
  std::string Run(const PlanPtr& plan);
  // Like Run(), but returns the rows or the error unformatted.
  absl::StatusOr<std::vector<Row>> Rows(const PlannedStatement& planned, Row parameters);
  // Plans one statement and CHECKs that planning succeeds.
  PlannedStatement PlanOf(const std::string& statement) const;
  // Runs a COPY FROM statement with `rows` as its data.
  std::string Copy(const std::string& statement, std::vector<Row> rows);

  MemoryRows& store() { return store_; }
  const std::shared_ptr<const Catalog>& tables() const { return catalog_; }
  // These setters affect later statements.
  void set_memory_max(size_t bytes) { limits_ = {.bytes_max = bytes}; }
  void set_limits(const MemoryLimits& limits) { limits_ = limits; }
  void set_figures(std::vector<StepFigures>* figures) { figures_ = figures; }
  void set_scans_by_column(bool allowed) { scans_by_column_ = allowed; }
  void set_view_rows(std::vector<Row> rows) { view_rows_ = std::move(rows); }

  // --- SessionFacts ---
  const FormatOptions& format() const override { return format_; }
  int64_t transaction_start() const override { return 0; }
  int64_t statement_start() const override { return 0; }
  int64_t clock() const override { return 0; }
  runtime::Random& random() const override { return random_; }
  const std::string& user() const override { return name_; }
  const std::string& database() const override { return name_; }
  int32_t process_id() const override { return 1; }
  int64_t NewRowId() const override { return ++row_id_; }
  std::optional<std::string> Setting(absl::string_view) const override { return std::nullopt; }
  const Catalog& catalog() const override { return *catalog_; }
  runtime::Task<absl::StatusOr<std::vector<Row>>> ReadView(
      const ViewRequest* /*request*/) const override {
    co_return view_rows_;
  }

 private:
  using Opener = std::function<absl::StatusOr<std::unique_ptr<Cursor>>(ExecutionContext* context)>;
  absl::StatusOr<std::vector<Row>> RunCursor(const Opener& opener, Row parameters);
  std::string Shown(const Plan& plan, const absl::StatusOr<std::vector<Row>>& rows) const;

  runtime::InlineExecutor executor_;
  const std::shared_ptr<const Catalog> catalog_;
  const FormatOptions format_;
  const std::string name_ = "ada";
  mutable runtime::Random random_{1};
  mutable int64_t row_id_ = 0;
  MemoryRows store_;
  MemoryLimits limits_ = {.bytes_max = 64 << 20};
  std::vector<StepFigures>* figures_ = nullptr;
  bool scans_by_column_ = true;
  uint64_t rows_changed_ = 0;
  std::vector<Row> view_rows_;  // Every system view has these rows.
};

// These build test schemas. Columns outside the primary key are nullable unless `not_null` is set.
Column MakeColumn(const std::string& name, Type type, bool not_null = false);
Table MakeTable(uint64_t id, const std::string& name, std::vector<Column> columns,
                std::vector<size_t> primary_key);
Index MakeIndex(uint32_t id, const std::string& name, bool unique, std::vector<size_t> columns);

}  // namespace sql

#endif  // TESTS_SQL_EXEC_STATEMENT_RUNNER_H_

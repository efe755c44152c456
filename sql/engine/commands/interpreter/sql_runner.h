// SqlRunner: runs the expressions, statements and cursors of one run of a PL/pgSQL program.
//
// Variables reach a statement as parameters. An expression that neither reads tables nor waits is
// evaluated in place, on the variables themselves. All else goes through RunStatement().
#ifndef SQL_ENGINE_COMMANDS_INTERPRETER_SQL_RUNNER_H_
#define SQL_ENGINE_COMMANDS_INTERPRETER_SQL_RUNNER_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/commands/cursors/portals.h"
#include "sql/engine/commands/interpreter/results.h"
#include "sql/engine/commands/interpreter/variables.h"

namespace sql::plpgsql {

// The cursor of a FOR loop, with the rows that have been fetched ahead.
struct LoopCursor {
  std::string name = {};
  std::vector<OutputColumn> columns = {};
  std::vector<Row> rows = {};
  size_t next = 0;
  bool exhausted = false;
  bool locks_rows = false;
};

class SqlRunner {
 public:
  // All arguments must outlive this object, and the instructions their tasks.
  SqlRunner(const Program* program, Frame* frame, Portals* portals, Variables* variables,
            Results* results)
      : program_(*program),
        frame_(*frame),
        portals_(*portals),
        variables_(*variables),
        results_(*results) {}

  // Returns false, and assigns nothing, if the expression needs a query.
  absl::StatusOr<bool> ComputeInPlace(const Compute& compute);
  runtime::Task<absl::Status> ComputeByQuery(const Compute* compute);
  runtime::Task<absl::Status> Run(const plpgsql::Run* run);
  runtime::Task<absl::Status> Call(const Sql* sql);

  // `loop` receives the name of the cursor. It is null unless the instruction begins a loop.
  runtime::Task<absl::Status> Open(const plpgsql::Open* open, LoopCursor* loop);
  runtime::Task<absl::Status> Fetch(const plpgsql::Fetch* fetch);
  runtime::Task<absl::Status> Close(const plpgsql::Close* close);
  runtime::Task<absl::Status> FetchAhead(LoopCursor* loop, int64_t rows);
  void EndLoop(const LoopCursor& loop) { portals_.ClosePinned(frame_, loop.name); }

  // ROW_COUNT.
  int64_t row_count() const { return row_count_; }
  // The line of context for the statement that is running, or an empty string.
  std::string Context() const;

 private:
  class Collector;
  // The statements of a Source with their parameters.
  struct Prepared {
    std::vector<BoundStatement> statements;
    const Sql* sql;  // Has the text for errors.
  };

  absl::Status Specialize(const Sql& sql);
  BoundStatement Bind(ParsedStatementPtr parsed, const std::vector<Slot>& parameters) const;
  // `dynamic` receives the text of EXECUTE, and must outlive the result.
  runtime::Task<absl::StatusOr<Prepared>> Prepare(const Source* source, Sql* dynamic);
  runtime::Task<absl::Status> Execute(const BoundStatement* statement, const Sql* sql,
                                      Collector* result);
  absl::Status StoreResult(const plpgsql::Run& run, const BoundStatement& statement,
                           Collector* result);
  absl::Status StoreInto(const plpgsql::Run& run, const BoundStatement& statement,
                         Collector* result);
  // Returns the variables that get the output parameters of CALL.
  absl::StatusOr<Targets> OutputsOfCall(const Sql& sql, const BoundStatement& statement) const;
  std::string DescribeParameters(const Source& source) const;
  absl::StatusOr<std::string> CursorName(Slot cursor) const;
  absl::Status SetFound(bool found) { return variables_.Set(program_.found, Datum(found)); }

  const Program& program_;
  Frame& frame_;
  Portals& portals_;
  Variables& variables_;
  Results& results_;
  int64_t row_count_ = 0;
  const Sql* running_ = nullptr;
};

}  // namespace sql::plpgsql

#endif  // SQL_ENGINE_COMMANDS_INTERPRETER_SQL_RUNNER_H_

// SessionCommands: finds the unit for a statement that is not a query, and runs it. It owns the
// session's prepared statements, portals and compiled routines.
//
// Owner:       a Session.
// Concurrency: the session's loop.
#ifndef SQL_ENGINE_COMMANDS_COMMANDS_H_
#define SQL_ENGINE_COMMANDS_COMMANDS_H_

#include <cstdint>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/commands/cursors/portals.h"
#include "sql/engine/commands/cursors/prepared_statements.h"
#include "sql/engine/commands/interpreter/interpreter.h"
#include "sql/engine/frame/command_runner.h"

namespace sql {

class SessionCommands final : public CommandRunner {
 public:
  PreparedStatements& statements() { return statements_; }
  Portals& portals() { return portals_; }

  runtime::Task<absl::Status> Run(Frame* frame, ResultSink* sink) override;
  runtime::Task<absl::StatusOr<StatementDescription>> Describe(Frame* frame) override;
  runtime::Task<absl::StatusOr<Datum>> RunBody(Frame* frame, RoutineCall* call) override;

  CursorRow RowUnderCursor(const Frame& frame, const std::string& name) override {
    const absl::StatusOr<Portal*> cursor = portals_.Find(frame, name);
    return cursor.ok() ? (*cursor)->CurrentRow(name) : CursorRow{name, cursor.status()};
  }

  void BeforeWrite(Frame* frame) override { portals_.HideWrites(frame); }
  runtime::Task<absl::Status> BeforeBlockCommit(Frame* frame) override {
    return portals_.KeepHeldCursors(frame);
  }
  runtime::Task<absl::Status> RunOnCommitActions(Frame* frame) override;
  void AfterBlockCommit() override { portals_.MarkCommitted(); }
  void ClosePortals() override { portals_.CloseUncommitted(); }
  void RollBackTo(uint64_t savepoint) override { portals_.CloseSince(savepoint); }

 private:
  PreparedStatements statements_;
  Portals portals_;
  plpgsql::Interpreter interpreter_{&portals_};
};

}  // namespace sql

#endif  // SQL_ENGINE_COMMANDS_COMMANDS_H_

// Machine: one run of a PL/pgSQL program. It steps through the instructions, and handles errors.
//
// Transaction: the frame has one, or else the session has an open block. Only in the second case
//              can the program commit or roll back.
// Errors:      they get a line of context, and go to the innermost handler that matches. An abort,
//              a cancellation and a fault pass all handlers (IsCatchable()).
// Concurrency: the session's loop, which it shares at each jump.
#ifndef SQL_ENGINE_COMMANDS_INTERPRETER_MACHINE_H_
#define SQL_ENGINE_COMMANDS_INTERPRETER_MACHINE_H_

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/commands/interpreter/loops.h"
#include "sql/engine/commands/interpreter/results.h"
#include "sql/engine/commands/interpreter/sql_runner.h"
#include "sql/engine/commands/interpreter/variables.h"
#include "sql/engine/frame/transact.h"

namespace sql::plpgsql {

class Machine;

// A program with what it was compiled from.
struct Compiled {
  RoutineBody routine;
  std::string name;
  std::string signature;  // How the context of errors names it.
  std::shared_ptr<const Program> program;
  bool may_end_transaction;
};

// What the machines of a session share.
struct MachineSession {
  Portals* portals = nullptr;
  const Machine* innermost = nullptr;
};

class Machine {
 public:
  // The pointers must outlive this object. `result` is the type of the value, or of one row.
  Machine(const Compiled* compiled, Frame* frame, MachineSession* session, const Type& result);
  ~Machine() { session_.innermost = caller_; }
  Machine(const Machine&) = delete;
  Machine& operator=(const Machine&) = delete;

  // The caller gives the parameters their values before Run().
  Variables& variables() { return variables_; }
  runtime::Task<absl::StatusOr<Datum>> Run();

 private:
  // A block whose statements run under a savepoint.
  struct Guard {
    const Begin* block;
    std::unique_ptr<Subtransaction> subtransaction;
  };
  // A block whose handler is running.
  struct Caught {
    absl::Status error;
  };
  struct RowLoop {
    std::unique_ptr<LoopCursor> cursor;
    bool reads_ahead;
  };
  struct Scope {
    std::variant<std::monostate, Guard, Caught, CountingLoop, ArrayLoop, RowLoop> state;
    std::optional<bool> found = {};  // What a loop sets FOUND to when it ends.
  };

  // Runs instructions until the end, an error, or one that has to wait.
  absl::Status RunUntilWait();
  // Each either does its work, or leaves it in `waiting_`.
  absl::Status Execute(const Declare& declare) { return variables_.Declare(declare); }
  absl::Status Execute(const Compute& compute);
  absl::Status Execute(const Jump& jump);
  absl::Status Execute(const plpgsql::Run& run) { return Await(sql_.Run(&run)); }
  absl::Status Execute(const CallProcedure& call) { return Await(sql_.Call(&call.sql)); }
  absl::Status Execute(const Open& open);
  absl::Status Execute(const Fetch& fetch) { return Await(sql_.Fetch(&fetch)); }
  absl::Status Execute(const Close& close) { return Await(sql_.Close(&close)); }
  absl::Status Execute(const Count& count);
  absl::Status Execute(const Traverse& traverse);
  absl::Status Execute(const Next& next);
  absl::Status Execute(const Begin& block);
  absl::Status Execute(const Raise& raise);
  absl::Status Execute(const Reraise& reraise);
  absl::Status Execute(const Fail& fail) { return fail.error; }
  absl::Status Execute(const Diagnose& diagnose);
  absl::Status Execute(const MakeResult&) { return results_.Make(); }
  absl::Status Execute(const AddResult&) { return results_.AddMade(); }
  absl::Status Execute(const EndTransaction& end) { return Await(StartAnew(end)); }
  absl::Status Await(runtime::Task<absl::Status> work);

  absl::StatusOr<bool> NextRow(const Targets& into, RowLoop* loop, bool is_first);
  // Whether the place of its call forbids the program to end the transaction.
  bool IsAtomic() const;
  runtime::Task<absl::Status> StartAnew(EndTransaction end);
  // Leaves the scopes until `count` remain.
  absl::Status Leave(size_t count);
  // Goes on in a handler, or else leaves all scopes and returns the error.
  runtime::Task<absl::Status> Catch(absl::Status error);
  // Returns the index of the innermost scope with a handler for the error, and that handler.
  std::optional<std::pair<size_t, Label>> FindHandler(const absl::Status& error) const;
  // The error of the innermost running handler, or null.
  const absl::Status* CaughtError() const;
  std::string Context() const;
  // The lines of context of the machines that this one runs inside, each after a line break.
  std::string OuterContext() const;

  const Compiled& compiled_;
  const Program& program_;
  Frame& frame_;
  MachineSession& session_;
  const Machine* const caller_;
  Variables variables_;
  Results results_;
  SqlRunner sql_;
  std::vector<Scope> scopes_;
  size_t next_ = 0;
  size_t jumps_ = 0;
  Place place_;  // Where the running instruction comes from.
  std::optional<runtime::Task<absl::Status>> waiting_;
  bool reraises_ = false;  // The error that is passing has its context already.
};

}  // namespace sql::plpgsql

#endif  // SQL_ENGINE_COMMANDS_INTERPRETER_MACHINE_H_

#include "sql/engine/commands/commands.h"

#include <cstdint>
#include <functional>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/done.h"
#include "sql/engine/catalog/objects/standby_errors.h"
#include "sql/engine/commands/copy/copy.h"
#include "sql/engine/commands/cursors/cursor_commands.h"
#include "sql/engine/commands/cursors/prepare_commands.h"
#include "sql/engine/commands/discard.h"
#include "sql/engine/commands/explain.h"
#include "sql/engine/commands/listen_notify.h"
#include "sql/engine/commands/routines/call.h"
#include "sql/engine/commands/routines/sql_routine.h"
#include "sql/engine/commands/schema/maintenance.h"
#include "sql/engine/commands/schema/on_commit.h"
#include "sql/engine/commands/schema/reindex.h"
#include "sql/engine/commands/schema/schema_change.h"
#include "sql/engine/commands/schema/table_lock.h"
#include "sql/engine/commands/set_constraints.h"
#include "sql/engine/commands/set_show.h"
#include "sql/engine/commands/transaction_control.h"
#include "sql/engine/frame/identity.h"
#include "sql/engine/frame/shared/services.h"
#include "sql/engine/frame/transaction/transaction_block.h"
#include "sql/engine/syntax/trees/schema_statement.h"
#include "sql/engine/types/error.h"

namespace sql {

using runtime::Task;

namespace {

// Where a command passes the gate that settles its identity and rights (frame/identity.h).
enum class Gate : uint8_t {
  kBefore,   // It starts with a catalog that has passed.
  kInSteps,  // It works in steps or statements, and each of those passes when it gets its catalog.
  // It works on the session's own state, also without a catalog or after a role was revoked. What
  // it runs beyond that passes as for kInSteps.
  kNone,
};

// How to run and describe one statement, and what must hold before it runs.
struct Command {
  std::function<Task<absl::Status>(Frame*, ResultSink*)> run;
  // Null if the statement takes no parameters and returns no rows.
  std::function<Task<absl::StatusOr<StatementDescription>>(Frame*)> describe = nullptr;

  // Each of these is the command's name in the error message, or empty if the rule does not apply.
  absl::string_view writes = {};            // It fails in a read-only transaction.
  absl::string_view needs_block = {};       // It fails outside blocks and routines.
  absl::string_view refused_in_block = {};  // It fails after BEGIN.
  // It changes the session, and a repetition of the query would change it again.
  absl::string_view refused_in_query = {};
  absl::string_view refused_if_restricted = {};  // See Frame::RestrictToOwnerOf().
  absl::string_view refused_on_standby = {};     // It fails there, although it writes no row.
  // It neither uses nor changes what only the session's node has (TX-FORWARD).
  bool on_any_node = false;
  Gate gate = Gate::kBefore;
};

// Has one overload for each kind of statement, so a kind without a command does not compile.
class CommandTable {
 public:
  CommandTable(PreparedStatements* statements, Portals* portals, plpgsql::Interpreter* interpreter,
               const Frame& frame)
      : statements_(statements),
        portals_(portals),
        interpreter_(interpreter),
        frame_(frame),
        services_(frame.session().database.services()) {}

  Command operator()(const syntax::TransactionControl&) const {
    return {.run = &RunTransactionControl, .gate = Gate::kNone};
  }
  Command operator()(const syntax::Set& set) const {
    return {
        .run = &RunSet, .on_any_node = set.local && set.values.has_value(), .gate = Gate::kNone};
  }
  Command operator()(const syntax::Show&) const {
    return {.run = &RunShow, .describe = &DescribeShow, .gate = Gate::kNone};
  }
  Command operator()(const syntax::Explain& explain) const {
    return {.run = std::bind_front(&RunExplain, statements_),
            .describe = &DescribeExplain,
            .on_any_node = syntax::IsQuery(*explain.statement),
            .gate = Gate::kInSteps};
  }
  Command operator()(const syntax::Do&) const {
    return {.run = std::bind_front(&plpgsql::Interpreter::RunDo, interpreter_),
            .on_any_node = true,
            .gate = Gate::kInSteps};
  }
  Command operator()(const syntax::CallProcedure&) const {
    return {.run = std::bind_front(&RunCall, interpreter_),
            .describe = &DescribeCall,
            .on_any_node = true};
  }
  Command operator()(const syntax::ChannelCommand& command) const {
    using Kind = syntax::ChannelCommand::Kind;
    const char* const name = command.kind == Kind::kListen ? "LISTEN" : "UNLISTEN";
    return {.run = &RunChannelCommand,
            .refused_if_restricted = command.kind == Kind::kNotify ? "" : name,
            .refused_on_standby = command.kind == Kind::kUnlisten ? ""
                                  : command.kind == Kind::kNotify ? "NOTIFY"
                                                                  : name,
            .gate = Gate::kInSteps};
  }
  Command operator()(const syntax::SetConstraints&) const {
    return {.run = &RunSetConstraints, .on_any_node = true, .gate = Gate::kInSteps};
  }
  Command operator()(const syntax::Copy& copy) const {
    return {.run = copy.from ? &RunCopyFrom : &RunCopyTo,
            .gate = copy.from ? Gate::kBefore : Gate::kInSteps};
  }
  Command operator()(const syntax::Discard&) const {
    return {.run = std::bind_front(&RunDiscard, statements_, portals_),
            .refused_in_query = "DISCARD",
            .refused_if_restricted = "DISCARD",
            .gate = Gate::kNone};
  }

  Command operator()(const syntax::SchemaChange& change) const {
    for (const ServiceCommand& command : services_.commands) {
      if (!command.takes(change)) continue;
      const ServiceCommand::ChangeCatalog change_catalog =
          std::bind_front(&RunSchemaChange, portals_);
      return {.run = std::bind_front(command.run, change_catalog), .writes = change.tag};
    }
    return {.run = std::bind_front(&RunSchemaChange, portals_),
            .describe = &DescribeSchemaChange,
            .writes = change.tag,
            .refused_in_block = change.refused_in_block ? change.tag : absl::string_view(),
            .on_any_node = MayGoToCatalog(frame_),
            .gate = Gate::kInSteps};
  }
  Command operator()(const syntax::Maintenance& command) const {
    return {.run = command.reindex ? &RunReindex : &RunMaintenance,
            .refused_in_block = command.refused_in_block,
            .refused_on_standby = command.reindex ? "REINDEX" : ""};
  }
  Command operator()(const syntax::LockTable& lock) const {
    return {.run = &RunLockTable,
            .needs_block = "LOCK TABLE",
            .refused_on_standby =
                lock.mode > syntax::LockTable::Mode::kRowExclusive ? "LOCK TABLE" : "",
            .gate = Gate::kInSteps};
  }

  Command operator()(const syntax::Prepare&) const {
    return {.run = std::bind_front(&RunPrepare, statements_),
            .refused_if_restricted = "PREPARE",
            .gate = Gate::kNone};
  }
  Command operator()(const syntax::Execute&) const {
    return {.run = std::bind_front(&RunExecute, statements_),
            .describe = std::bind_front(&DescribeExecute, statements_),
            .gate = Gate::kInSteps};
  }
  Command operator()(const syntax::Deallocate&) const {
    return {.run = std::bind_front(&RunDeallocate, statements_),
            .refused_if_restricted = "DEALLOCATE",
            .gate = Gate::kNone};
  }
  Command operator()(const syntax::DeclareCursor& declare) const {
    const char* const held = declare.hold ? "DECLARE CURSOR WITH HOLD" : "";
    return {.run = std::bind_front(&RunDeclare, portals_),
            .describe = &DescribeDeclare,
            .needs_block = declare.hold ? "" : "DECLARE CURSOR",
            .refused_in_query = held,
            .refused_if_restricted = held,
            .gate = Gate::kInSteps};
  }
  Command operator()(const syntax::Fetch&) const {
    return {.run = std::bind_front(&RunFetch, portals_),
            .describe = std::bind_front(&DescribeFetch, portals_),
            .gate = Gate::kNone};
  }
  Command operator()(const syntax::CloseCursor&) const {
    return {.run = std::bind_front(&RunClose, portals_),
            .refused_if_restricted = "CLOSE",
            .gate = Gate::kNone};
  }

  // The frame runs queries itself.
  Command operator()(const syntax::Select&) const { return {}; }
  Command operator()(const syntax::Insert&) const { return {}; }
  Command operator()(const syntax::Update&) const { return {}; }
  Command operator()(const syntax::Delete&) const { return {}; }
  Command operator()(const syntax::Merge&) const { return {}; }

 private:
  PreparedStatements* const statements_;
  Portals* const portals_;
  plpgsql::Interpreter* const interpreter_;
  const Frame& frame_;
  const Services& services_;
};

absl::Status CheckNeeds(const Command& command, const Frame& frame) {
  if (!command.on_any_node) RETURN_IF_ERROR(frame.session().StayHome());
  if (!command.refused_if_restricted.empty() && frame.is_restricted())
    return RestrictedViolation(absl::StrCat("execute ", command.refused_if_restricted));
  if (!command.refused_in_query.empty() && frame.transaction() != nullptr) {
    return NotSupported(absl::StrCat(command.refused_in_query, " inside a running query"));
  }
  if (!command.refused_in_block.empty() && frame.block().is_explicit()) {
    return SqlError(
        sqlstate::kActiveTransaction,
        absl::StrCat(command.refused_in_block, " cannot run inside a transaction block"));
  }
  if (!command.needs_block.empty() && frame.transaction() == nullptr) {
    RETURN_IF_ERROR(frame.RequireBlock(command.needs_block));
  }
  if (!command.refused_on_standby.empty() && frame.session().on_standby)
    return RefusedOnStandby(command.refused_on_standby);
  return command.writes.empty() ? absl::OkStatus() : frame.CheckWritable(command.writes);
}

Task<absl::Status> SettleRightsAndRun(Command command, Frame* frame, ResultSink* sink) {
  CO_RETURN_IF_ERROR(co_await SettleRights(frame));
  co_return co_await command.run(frame, sink);
}

}  // namespace

Task<absl::Status> SessionCommands::Run(Frame* frame, ResultSink* sink) {
  Command command = std::visit(CommandTable(&statements_, &portals_, &interpreter_, *frame),
                               frame->statement().statement->node);
  if (absl::Status needs = CheckNeeds(command, *frame); !needs.ok())
    return runtime::Done(std::move(needs));
  return command.gate == Gate::kBefore ? SettleRightsAndRun(std::move(command), frame, sink)
                                       : command.run(frame, sink);
}

Task<absl::StatusOr<StatementDescription>> SessionCommands::Describe(Frame* frame) {
  const syntax::Statement& statement = *frame->statement().statement;
  const Command command =
      std::visit(CommandTable(&statements_, &portals_, &interpreter_, *frame), statement.node);
  StatementDescription description;
  if (command.describe) {
    CO_ASSIGN_OR_RETURN(description, co_await command.describe(frame));
  }
  // The parameters in PREPARE belong to the statement that it prepares.
  if (statement.parameters > 0 && description.parameters.empty() &&
      !std::holds_alternative<syntax::Prepare>(statement.node)) {
    co_return NotSupported("a parameter in a statement of this kind");
  }
  co_return description;
}

Task<absl::StatusOr<Datum>> SessionCommands::RunBody(Frame* frame, RoutineCall* call) {
  const Routine::Language language = call->function->routine->language;
  if (language == Routine::Language::kPlpgsql) return interpreter_.RunBody(frame, call);
  return language == Routine::Language::kSql ? RunSqlRoutine(frame, call)
                                             : RunTransitions(frame, call);
}

Task<absl::Status> SessionCommands::RunOnCommitActions(Frame* frame) {
  return RunOnCommitClauses(frame);
}

}  // namespace sql

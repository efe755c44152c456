#include "sql/engine/commands/interpreter/machine.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/metrics/log.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/commands/interpreter/raise.h"
#include "sql/engine/commands/plpgsql/conditions.h"
#include "sql/engine/coordination/held_locks.h"
#include "sql/engine/frame/identity.h"
#include "sql/engine/frame/settings/exact_time.h"
#include "sql/engine/frame/transaction/transaction_block.h"

namespace sql::plpgsql {

using runtime::Task;

namespace {

// As in PostgreSQL, a loop that ends after a few rows has locked only a few.
constexpr int64_t kFirstRowsAhead = 10;
constexpr int64_t kRowsAhead = 50;
// TX-READ-AHEAD: a loop over an outdated row may never end, so the reads are checked at this jump.
constexpr size_t kConfirmingJump = 10'000;

constexpr char kInvalidTermination[] = "2D000";
constexpr char kNoActiveHandler[] = "0Z002";

}  // namespace

Machine::Machine(const Compiled* compiled, Frame* frame, MachineSession* session,
                 const Type& result)
    : compiled_(*compiled),
      program_(*compiled->program),
      frame_(*frame),
      session_(*session),
      caller_(std::exchange(session->innermost, this)),
      variables_(&program_, frame),
      results_(&program_, &variables_, compiled->routine, result),
      sql_(&program_, frame, session->portals, &variables_, &results_) {}

Task<absl::StatusOr<Datum>> Machine::Run() {
  CO_RETURN_IF_ERROR(variables_.Set(program_.found, Datum(false)));
  while (next_ < program_.instructions.size()) {
    // What the program has waited for may have changed the schema or the rights.
    absl::Status status = co_await SettleRights(&frame_);
    if (status.ok()) status = variables_.UseCatalogOfFrame();
    if (status.ok()) status = RunUntilWait();
    if (waiting_) {
      Task<absl::Status> work = *std::exchange(waiting_, std::nullopt);
      status = co_await std::move(work);
    }
    if (variables_.has_unfinished_assignments()) {
      status.Update(co_await variables_.FinishAssignments());
    }
    if (!status.ok()) CO_RETURN_IF_ERROR(co_await Catch(std::move(status)));
  }
  // Interrupted code may have stopped early without an error.
  CO_RETURN_IF_ERROR(runtime::CheckInterrupt());
  co_return results_.Take();
}

absl::Status Machine::RunUntilWait() {
  while (next_ < program_.instructions.size() && !waiting_ &&
         !variables_.has_unfinished_assignments()) {
    const Instruction& instruction = program_.instructions[next_++];
    place_ = instruction.place;
    RETURN_IF_ERROR(std::visit([this](const auto& operation) { return Execute(operation); },
                               instruction.operation));
  }
  return absl::OkStatus();
}

absl::Status Machine::Await(Task<absl::Status> work) {
  RETURN_IF_ERROR(runtime::CheckInterrupt());
  waiting_.emplace(std::move(work));
  return absl::OkStatus();
}

absl::Status Machine::Execute(const Compute& compute) {
  ASSIGN_OR_RETURN(const bool done, sql_.ComputeInPlace(compute));
  return done ? absl::OkStatus() : Await(sql_.ComputeByQuery(&compute));
}

absl::Status Machine::Execute(const Jump& jump) {
  if (jump.when == Jump::When::kAssertsAreOff) {
    if (IsSettingOn(frame_, "plpgsql.check_asserts", true)) return absl::OkStatus();
  } else if (jump.when != Jump::When::kAlways) {
    const Datum& condition = variables_.value(jump.condition);
    const bool holds = !condition.is_null() && condition.boolean();
    if (holds != (jump.when == Jump::When::kTrue)) return absl::OkStatus();
  }
  next_ = program_.labels[jump.to];
  RETURN_IF_ERROR(Leave(jump.scopes));
  if (++jumps_ == kConfirmingJump && frame_.transaction() != nullptr)
    return Await(frame_.transaction()->PassGate(txn::Effect::kLongWork));
  return runtime::CheckInterrupt();
}

absl::Status Machine::Leave(size_t count) {
  absl::Status status;
  for (; scopes_.size() > count; scopes_.pop_back()) {
    const Scope& scope = scopes_.back();
    if (const auto* const guard = std::get_if<Guard>(&scope.state)) {
      status.Update(guard->subtransaction->Release());
    } else if (const auto* const loop = std::get_if<RowLoop>(&scope.state)) {
      sql_.EndLoop(*loop->cursor);
    }
    if (scope.found) status.Update(variables_.Set(program_.found, Datum(*scope.found)));
  }
  return status;
}

// --- Loops ---

absl::Status Machine::Execute(const Open& open) {
  if (!open.loops) return Await(sql_.Open(&open, /*loop=*/nullptr));
  scopes_.push_back(
      {RowLoop{nullptr, /*reads_ahead=*/variables_.name(open.cursor).empty()}, false});
  std::unique_ptr<LoopCursor>& cursor = std::get<RowLoop>(scopes_.back().state).cursor;
  cursor = std::make_unique<LoopCursor>();
  return Await(sql_.Open(&open, cursor.get()));
}

absl::Status Machine::Execute(const Count& count) {
  ASSIGN_OR_RETURN(const CountingLoop loop, CountingLoop::Begin(count, variables_));
  scopes_.push_back({loop, false});
  return absl::OkStatus();
}

absl::Status Machine::Execute(const Traverse& traverse) {
  ASSIGN_OR_RETURN(ArrayLoop loop, ArrayLoop::Begin(traverse, variables_));
  scopes_.push_back({std::move(loop), false});
  return absl::OkStatus();
}

absl::Status Machine::Execute(const Next& next) {
  Scope& scope = scopes_.back();
  absl::StatusOr<bool> assigned = false;
  if (auto* const counting = std::get_if<CountingLoop>(&scope.state)) {
    assigned = counting->Next(next.into, &variables_);
  } else if (auto* const array = std::get_if<ArrayLoop>(&scope.state)) {
    assigned = array->Next(next.into, &variables_);
  } else {
    assigned = NextRow(next.into, &std::get<RowLoop>(scope.state), scope.found == false);
  }
  if (!assigned.ok() || waiting_) return assigned.status();
  if (*assigned) {
    scope.found = true;
    return absl::OkStatus();
  }
  next_ = program_.labels[next.exit];
  return Leave(scopes_.size() - 1);
}

absl::StatusOr<bool> Machine::NextRow(const Targets& into, RowLoop* loop, bool is_first) {
  LoopCursor& cursor = *loop->cursor;
  if (cursor.next < cursor.rows.size()) {
    RETURN_IF_ERROR(
        variables_.AssignRow(into, std::move(cursor.rows[cursor.next++]), cursor.columns));
    return true;
  }
  if (!cursor.exhausted) {
    --next_;  // The instruction runs again when the rows are there.
    // As in PostgreSQL, rows that were fetched ahead stay even if the loop changes them.
    const bool reads_ahead = loop->reads_ahead && (!cursor.locks_rows || IsAtomic());
    const int64_t rows = !reads_ahead ? 1 : is_first ? kFirstRowsAhead : kRowsAhead;
    RETURN_IF_ERROR(Await(sql_.FetchAhead(&cursor, rows)));
  } else if (is_first) {
    RETURN_IF_ERROR(variables_.AssignRow(into, {}, cursor.columns));
  }
  return false;
}

// --- Errors and messages ---

absl::Status Machine::Execute(const Begin& block) {
  Scope& scope = scopes_.emplace_back();
  if (!block.handlers.empty())
    scope.state = Guard{&block, std::make_unique<Subtransaction>(&frame_)};
  return absl::OkStatus();
}

std::optional<std::pair<size_t, Label>> Machine::FindHandler(const absl::Status& error) const {
  if (!IsCatchable(error, frame_)) return std::nullopt;
  const std::string state = ReportOf(error).sqlstate;
  const auto matches = [&state](const std::string& condition) { return Matches(condition, state); };
  for (size_t i = scopes_.size(); i-- > 0;) {
    const auto* const guard = std::get_if<Guard>(&scopes_[i].state);
    if (guard == nullptr) continue;
    for (const Begin::Handler& handler : guard->block->handlers) {
      if (std::ranges::any_of(handler.conditions, matches)) return std::pair(i, handler.start);
    }
  }
  return std::nullopt;
}

Task<absl::Status> Machine::Catch(absl::Status error) {
  if (!std::exchange(reraises_, false)) error = WithContext(std::move(error), Context());
  // The error may stem from an outdated definition, which calls for a new attempt.
  if (frame_.transaction() != nullptr && FindHandler(error)) {
    error = co_await frame_.transaction()->Reconsider(std::move(error));
  }
  if (FindHandler(error)) {
    absl::Status noted = frame_.session().observer->AfterError(frame_, error);
    if (!noted.ok()) error = std::move(noted);
  }
  const auto handler = FindHandler(error);
  for (Scope& scope : scopes_) {
    // A loop that an error ends does not set FOUND.
    if (!handler || &scope > &scopes_[handler->first]) scope.found.reset();
  }
  // The rollback that follows the error reaches further back than these scopes.
  Leave(handler ? handler->first + 1 : 0).IgnoreError();
  if (!handler) co_return error;
  const Guard guard = std::move(std::get<Guard>(scopes_.back().state));
  scopes_.back().state = Caught{error};
  next_ = program_.labels[handler->second];
  ErrorReport report = ReportOf(error);
  absl::Status status = guard.subtransaction->RollBack();
  status.Update(variables_.Set(guard.block->sqlstate, Datum(std::move(report.sqlstate))));
  status.Update(variables_.Set(guard.block->sqlerrm, Datum(std::move(report.message))));
  if (!status.ok()) Leave(0).IgnoreError();
  co_return status;
}

const absl::Status* Machine::CaughtError() const {
  for (const auto& scope : std::views::reverse(scopes_)) {
    if (const auto* const caught = std::get_if<Caught>(&scope.state)) return &caught->error;
  }
  return nullptr;
}

absl::Status Machine::Execute(const Raise& raise) {
  const bool is_error = raise.report.severity.empty();
  ASSIGN_OR_RETURN(ErrorReport report, RaisedReport(raise, variables_));
  if (is_error) return RaisedError(std::move(report));
  if (report.severity == "LOG") {
    frame_.session().database.world().log().Write(runtime::Severity::kInfo, "sql.raise_log",
                                                  {{"user", frame_.login_user()},
                                                   {"database", frame_.database()},
                                                   {"message", report.message}});
  }
  if (!ReachesClient(report.severity, frame_)) return absl::OkStatus();
  report.context = Context() + OuterContext();
  return SendNotice(frame_, std::move(report));
}

absl::Status Machine::Execute(const Reraise&) {
  const absl::Status* const error = CaughtError();
  reraises_ = error != nullptr;
  if (reraises_) return *error;
  return SqlError(kNoActiveHandler,
                  "RAISE without parameters cannot be used outside an exception handler");
}

absl::Status Machine::Execute(const Diagnose& diagnose) {
  if (diagnose.item == Diagnose::Item::kRowCount) {
    return variables_.Assign(diagnose.target, Datum(sql_.row_count()), kBigintType);
  }
  if (diagnose.item == Diagnose::Item::kContext) {
    return variables_.Assign(diagnose.target, Datum(Context() + OuterContext()), kTextType);
  }
  const absl::Status* const error = CaughtError();
  if (error == nullptr) {
    return SqlError(kNoActiveHandler,
                    "GET STACKED DIAGNOSTICS cannot be used outside an exception handler");
  }
  ErrorReport report = ReportOf(*error);
  report.context += OuterContext();
  return variables_.Assign(diagnose.target, Datum(std::move(report.*diagnose.field)), kTextType);
}

std::string Machine::Context() const {
  std::string text = "PL/pgSQL function " + compiled_.signature;
  if (place_.line > 0) absl::StrAppend(&text, " line ", place_.line);
  if (*place_.activity != '\0') absl::StrAppend(&text, " ", place_.activity);
  return text;
}

std::string Machine::OuterContext() const {
  std::string text;
  for (const Machine* machine = caller_; machine != nullptr; machine = machine->caller_) {
    const std::string statement = machine->sql_.Context();
    absl::StrAppend(&text, statement.empty() ? "" : "\n", statement, "\n", machine->Context());
  }
  return text;
}

// --- Transactions ---

bool Machine::IsAtomic() const {
  const SessionState& session = frame_.session();
  return session.block.is_explicit() || session.request.atomic || !compiled_.may_end_transaction ||
         (caller_ != nullptr && caller_->IsAtomic());
}

Task<absl::Status> Machine::StartAnew(EndTransaction end) {
  SessionState& session = frame_.session();
  TransactionBlock& block = session.block;
  if (frame_.transaction() != nullptr || block.is_explicit() || session.request.atomic ||
      !compiled_.may_end_transaction) {
    co_return SqlError(kInvalidTermination, "invalid transaction termination");
  }
  if (block.has_savepoints()) {
    co_return SqlError(kInvalidTermination,
                       absl::StrCat("cannot ", end.commit ? "commit" : "roll back",
                                    " while a subtransaction is active"));
  }
  const bool read_only = block.read_only();
  const Isolation isolation = block.isolation();
  if (end.commit) {
    CO_RETURN_IF_ERROR(co_await CommitBlock(&frame_));
  } else {
    CO_RETURN_IF_ERROR(co_await session_.portals->KeepPinned(&frame_));
    RollBackBlock(&frame_);
  }
  if (!session.locks.empty()) co_await session.ReleaseLocks();
  session.format.now = ToTimestamptz(session.database.Now());
  session.ApplySettings();
  block.Open(/*is_explicit=*/false,
             end.chain ? session.BlockOptions(read_only, isolation) : session.DefaultOptions());
  co_return absl::OkStatus();
}

}  // namespace sql::plpgsql

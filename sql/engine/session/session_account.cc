#include "sql/engine/session/session_account.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <variant>

#include "absl/cleanup/cleanup.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/done.h"
#include "sql/engine/coordination/held_locks.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/types/error.h"

namespace sql {

using runtime::Priority;
using runtime::Task;

namespace {

// A statement of a lower class is charged this much for what nobody measures: its messages, its
// small reads and its commit.
constexpr runtime::Duration kUnmeasuredWork = std::chrono::microseconds(100);
// A transaction must commit within an hour, so COPY stops resting well before that.
constexpr runtime::Duration kCopyRestsFor = std::chrono::minutes(15);
// A transaction that lasts longer may be waiting for its client.
constexpr runtime::Duration kNewcomerFor = std::chrono::seconds(1);

template <typename... Kinds>
bool IsStatementOf(const syntax::Statement& statement) {
  return (std::holds_alternative<Kinds>(statement.node) || ...);
}

// Transaction control, settings and schema changes never wait, so an operator can always act.
bool StartsWork(const syntax::Statement& statement) {
  return syntax::IsQuery(statement) ||
         IsStatementOf<syntax::Execute, syntax::Copy, syntax::DeclareCursor, syntax::Explain,
                       syntax::Do, syntax::CallProcedure>(statement);
}

runtime::Duration PatienceInQueue(const SettingEffects& effects) {
  if (!effects.queue_timeout) return runtime::Duration::max();
  if (!effects.statement_timeout) return *effects.queue_timeout;
  // A statement that starts just before its timeout would only waste its work.
  return std::min(*effects.queue_timeout, *effects.statement_timeout / 4 * 3);
}

absl::Status NodeOverloaded() {
  return SqlError({.sqlstate = sqlstate::kInsufficientResources,
                   .message = "the node is overloaded, so the transaction was not started",
                   .hint = "Try again later, or on another node. The setting "
                           "isochron.queue_timeout says how long a transaction may wait."});
}

}  // namespace

SessionAccount::SessionAccount(SessionState* session)
    : MemoryUser(Priority::kShort),
      session_(*session),
      loop_part_(session->database.shared().PartOfThisLoop()),
      gate_(*loop_part_.gate) {
  if (!session_.is_guest) loop_part_.accounts.emplace(session_.record.process_id, this);
}

SessionAccount::~SessionAccount() {
  if (!session_.is_guest) loop_part_.accounts.erase(session_.record.process_id);
}

void SessionAccount::BeginTransaction() {
  is_admitted_ = false;
  ForgetWork();
  // A session of a lower class rests for the work that it did under locks. In a pool, the next
  // transaction of an ordinary session has nothing to do with the last one.
  if (given_ == Priority::kShort) ForgetRest();
}

void SessionAccount::Open(runtime::CancelScope* scope) {
  const Account* const job = scope->account();
  serves_job_ = job != nullptr;
  given_ = std::max(session_.settings.effects().priority,
                    serves_job_ ? job->priority() : Priority::kShort);
  set_base(given_);
  scope->set_account(this);
  memory_.Open(scope);
}

Task<absl::Status> SessionAccount::Admit(const ParsedStatement* statement) {
  Task<absl::Status> passing = PassGate(statement);
  return passing.has_succeeded() ? memory_.Admit(statement)
                                 : AdmitAfter(std::move(passing), statement);
}

Task<absl::Status> SessionAccount::AdmitAfter(Task<absl::Status> passing,
                                              const ParsedStatement* statement) {
  CO_RETURN_IF_ERROR(co_await std::move(passing));
  co_return co_await memory_.Admit(statement);
}

Task<absl::Status> SessionAccount::PassGate(const ParsedStatement* statement) {
  if (!StartsWork(statement->statement())) return runtime::Done();
  kind_ = statement->fingerprint().id;
  work_before_ = work();
  set_base(std::max(given_, gate_.Estimate(*kind_)));
  if (std::exchange(is_admitted_, true) || SessionHoldsLocks()) return runtime::Done();
  is_lone_copy_ = IsStatementOf<syntax::Copy>(statement->statement());
  if (given_ == Priority::kShort && gate_.IsOpenTo(priority())) return runtime::Done();
  return IsOperatorAtWork(session_, *statement) ? runtime::Done() : RestAndQueue();
}

Task<absl::Status> SessionAccount::AdmitOwnWork() { return gate_.throttle().Rest(this); }

Task<absl::Status> SessionAccount::RestAndQueue() {
  CO_RETURN_IF_ERROR(co_await gate_.throttle().Rest(this));
  if (serves_job_ || gate_.IsOpenTo(priority())) co_return absl::OkStatus();
  session_.record.wait = AdmissionWait::kQueue;
  const absl::Cleanup shown = [this] { session_.record.wait = AdmissionWait::kNone; };
  runtime::AdmissionQueue::Request request{priority(), session_.record.user,
                                           PatienceInQueue(session_.settings.effects())};
  const absl::Status admitted = co_await gate_.Wait(std::move(request));
  // A block that rolls back to a savepoint must queue again.
  is_admitted_ = admitted.ok();
  if (is_admitted_) {
    newcomer_.Leave();
    newcomer_.counted.emplace(&gate_.throttle(), runtime::Throttle::InCrowd::As::kNewcomer);
    runtime::Executor::Current().StartTimer(newcomer_, runtime::Now() + kNewcomerFor);
  }
  co_return absl::IsResourceExhausted(admitted) ? NodeOverloaded() : admitted;
}

void SessionAccount::Close(bool succeeded) {
  memory_.Close(succeeded);
  is_lone_copy_ = false;
  if (newcomer_.counted && !SessionHoldsLocks()) newcomer_.Leave();
  const std::optional<int64_t> kind = std::exchange(kind_, std::nullopt);
  if (!kind) return;
  // A statement that has failed early says nothing about its kind.
  const runtime::Duration used = work() - work_before_;
  if (succeeded || used >= kShortWorkMax) gate_.NoteWork(*kind, used);
  if (!succeeded) return;
  if (priority() == Priority::kShort) gate_.NoteShortStatement();
  if (given_ != Priority::kShort) gate_.throttle().Charge(this, kUnmeasuredWork, runtime::Now());
}

bool SessionAccount::SessionHoldsLocks() const {
  return session_.record.transaction.has_value() || !session_.locks.empty();
}

bool SessionAccount::HoldsLocks() const {
  // COPY locks the keys of new rows, which others seldom wait for.
  if (is_lone_copy_ && runtime::Now() < session_.request.began + kCopyRestsFor) return false;
  return SessionHoldsLocks();
}

}  // namespace sql

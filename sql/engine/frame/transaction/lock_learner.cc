#include "sql/engine/frame/transaction/lock_learner.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <variant>

#include "runtime/tasks/cancel_scope.h"
#include "runtime/tasks/executor.h"
#include "sql/engine/frame/transaction/sql_transaction.h"

namespace sql {

using runtime::Task;

namespace {

constexpr runtime::Duration kLearnedWaitMax = std::chrono::seconds(3);

absl::Status WaitedInVain() {
  return absl::AbortedError("a read has waited too long for the update lock that it learned");
}

// Cancels a read after a while, unless its results are flowing to the client by then. A block that
// has only read gives way instead.
class PatienceScope final : public runtime::CancelScope, private runtime::Timer {
 public:
  PatienceScope(runtime::CancelScope* parent, runtime::Duration after, const TracedResults* results,
                SqlTransaction* transaction)
      : CancelScope(parent), results_(*results), transaction_(*transaction) {
    runtime::Executor& loop = runtime::Executor::Current();
    loop.StartTimer(*this, loop.Now() + after);
  }
  bool expired() const { return expired_; }

 private:
  void Fire() override {
    expired_ = !results_.seen() && !cancelled();
    if (expired_ && !transaction_.GiveWay(WaitedInVain()))
      Cancel(absl::CancelledError("the wait for an update lock took too long"));
  }

  const TracedResults& results_;
  SqlTransaction& transaction_;
  bool expired_ = false;
};

const Table* TargetTableOf(const Plan& plan) {
  if (const auto* const insert = std::get_if<InsertPlan>(&plan.node)) return insert->table;
  if (const auto* const update = std::get_if<UpdatePlan>(&plan.node)) return update->table;
  if (const auto* const merge = std::get_if<MergePlan>(&plan.node)) return merge->table;
  const auto* const deletion = std::get_if<DeletePlan>(&plan.node);
  return deletion != nullptr ? deletion->table : nullptr;
}

}  // namespace

void LockLearner::NoteTables(const PlannedStatement& plan, LoggedStep* step) {
  // A step that runs several queries counts as its last write, if it has one.
  if (step->writes && !plan.may_write()) return;
  step->writes = plan.may_write();
  // The relations of a write include those that its foreign keys only refer to.
  if (const Table* const target = TargetTableOf(*plan.plan)) {
    step->tables.assign(1, target->id);
  } else {
    step->tables.assign(plan.relations.begin(), plan.relations.end());
  }
}

bool LockLearner::IsCandidate(const LoggedStep& step) const {
  return settings_.effects().learn_locks && !step.read_only && step.step.statement != nullptr &&
         step.step.statement->IsPlainSelect() && !step.writes;
}

StatementKind LockLearner::KindOf(const LoggedStep& step) const {
  return KindOfStatement(step.step.statement->Text(), session_.database);
}

Task<absl::Status> LockLearner::Run(LoggedStep* step, Frame* frame, SqlTransaction* transaction,
                                    ResultSink* sink, const TracedResults* results) {
  step->locked_as.reset();
  const LearnedLocks& learned = node_.learned_locks();
  if (!learned.empty() && !waited_in_vain_ && IsCandidate(*step) &&
      transaction->isolation() == Isolation::kSerializable) {
    if (const StatementKind kind = KindOf(*step); learned.IsLearned(kind)) {
      step->locked_as = kind;
      return RunForUpdate(step, frame, transaction, sink, results);
    }
  }
  return step->step.work(frame, sink);
}

Task<absl::Status> LockLearner::RunForUpdate(LoggedStep* step, Frame* frame,
                                             SqlTransaction* transaction, ResultSink* sink,
                                             const TracedResults* results) {
  // The client's own limits must not expire over a lock that it did not ask for.
  runtime::Duration patience = kLearnedWaitMax;
  const SettingEffects& effects = settings_.effects();
  for (const auto& limit : {effects.lock_timeout, effects.statement_timeout}) {
    if (limit) patience = std::min(patience, *limit / 2);
  }
  PatienceScope scope(co_await runtime::CurrentCancelScope(), patience, results, transaction);
  locked_ = true;
  transaction->reader().ReadForUpdate(true);
  absl::Status status = co_await runtime::Under(&scope, step->step.work(frame, sink));
  transaction->reader().ReadForUpdate(false);
  const bool gave_way = transaction->given_way().has_value();
  if (!scope.expired() || (status.ok() && !gave_way)) co_return status;
  waited_in_vain_ = true;
  node_.learned_locks().Report(KindOf(*step), LearnedLocks::Use::kNotGranted);
  co_return gave_way ? status : WaitedInVain();
}

void LockLearner::Blame(LoggedStep* read) {
  if (!IsCandidate(*read) || waited_in_vain_ || std::exchange(read->blamed, true)) return;
  if (node_.learned_locks().Blame(KindOf(*read))) node_.replay_counters().learned.Add();
}

void LockLearner::BlameConflict(BlockLog* log, const LoggedStep& failed) {
  const auto is_wanted = [&failed](TableId table) {
    return failed.writes && std::ranges::count(failed.tables, table) > 0;
  };
  // The commit takes the locks for all writes that have none yet.
  const bool commits = failed.step.kind == BlockStep::Kind::kCommit;
  log->ForEachRead(&failed, [&](LoggedStep* read, bool written) {
    if (commits ? written : std::ranges::any_of(read->tables, is_wanted)) Blame(read);
  });
}

void LockLearner::BlameChange(BlockLog* log, const LoggedStep& changed, const LoggedStep& failed) {
  log->ForEachRead(&failed, [&](LoggedStep* read, bool written) {
    if (written && read == &changed) Blame(read);
  });
}

void LockLearner::EndBlock(BlockLog* log) {
  waited_in_vain_ = false;
  if (!std::exchange(locked_, false)) return;
  log->ForEachRead(nullptr, [this](const LoggedStep* read, bool written) {
    using Use = LearnedLocks::Use;
    if (!read->locked_as) return;
    node_.learned_locks().Report(*read->locked_as, written ? Use::kWritten : Use::kNotWritten);
  });
}

}  // namespace sql

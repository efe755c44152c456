#include "txn/leader/leader_locks.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/admission/throttle.h"
#include "runtime/base/check.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/event.h"
#include "runtime/tasks/executor.h"
#include "txn/shard/refusal.h"

namespace txn {

using paxos::Ballot;
using runtime::Duration;
using runtime::MonotonicTime;
using runtime::Task;

namespace {

using runtime::Now;

// Most waits end sooner than this, and cost no search for a deadlock.
constexpr Duration kFirstLookAfter = std::chrono::milliseconds(1);
constexpr Duration kLookPauseMax = std::chrono::seconds(1);
// A search may visit every waiter, so a request repeats it less often among many.
constexpr Duration kLookPauseForEachWaiter = std::chrono::microseconds(500);
// A prepared transaction waits for no lock. For this long, a request behind one does not search.
constexpr Duration kCommitWaitTrusted = std::chrono::milliseconds(50);
// How long a request keeps its place between two tries.
constexpr Duration kNextTryWithin = std::chrono::seconds(2);
// A later try does not count in the throttle, because the holder may be idle. Keeping new
// transactions out would then not end the wait (ADMIT-QUEUE).
constexpr Duration kFreshWaitMax = std::chrono::milliseconds(500);

Task<absl::Status> WaitFor(runtime::Event* event) { co_return co_await event->Wait(); }

}  // namespace

struct LeaderLocks::Waiting final : runtime::Timer, std::enable_shared_from_this<Waiting> {
  enum class End : uint8_t { kNot, kGranted, kRefused, kBallotOver };

  Waiting(LeaderLocks* all, const TransactionId& waiter, RequestId id)
      : locks(*all), transaction(waiter), request(id) {}

  void LookAfter(Duration length) {
    Stop();
    pause = std::min(length, kLookPauseMax);
    if (end != End::kNot || !locks.still_waits_) return;
    runtime::Executor::Current().StartTimer(*this, Now() + pause);
  }
  void Fire() override {
    const std::shared_ptr<Waiting> kept = shared_from_this();  // The call may end the wait.
    if (WaitsForRecentCommit()) return LookAfter(4 * pause);
    LookAfter(std::max(4 * pause, kLookPauseForEachWaiter * std::ssize(locks.waiting_)));
    locks.still_waits_(transaction, request);
  }
  bool WaitsForRecentCommit() const {
    if (Now() - since > kCommitWaitTrusted) return false;
    const std::optional<LockConflict> conflict = locks.table().WhyWaits(request, Now());
    return conflict && conflict->other.prepared;
  }
  void Set(End how) {
    Stop();
    end = how;
    ended.Set();
  }

  LeaderLocks& locks;
  const TransactionId transaction;
  const RequestId request;
  const MonotonicTime since = Now();
  WaitTerms terms;
  int tries = 0;                                    // The calls that await it now.
  MonotonicTime kept_until = MonotonicTime::Min();  // How long it waits without any.
  Duration pause{};
  End end = End::kNot;
  runtime::Event ended;
};

LeaderLocks::LeaderLocks(storage::GroupId group, LockTableOptions options, KeyPrinter print_keys,
                         StillWaits still_waits, runtime::World* world)
    : group_(group),
      options_(options),
      print_keys_(std::move(print_keys)),
      still_waits_(std::move(still_waits)),
      world_(world) {}

void LeaderLocks::Begin(Ballot ballot,
                        const std::map<TransactionId, PreparedTable::Entry>& prepared) {
  End();
  ballot_ = ballot;
  table_.emplace(options_);
  for (const auto& [id, entry] : prepared) {
    table_->Restore(id, entry->age, entry->locks, Now());
    std::vector<Lock> locks;
    for (const Write& write : entry->writes) locks.push_back(LockFor(write));
    // Staged parts may delete any key of their ranges, and a merge takes all keys away.
    for (const KeyRange& range : entry->locks) locks.push_back({range, LockMode::kDelete});
    CHECK(TryAcquire(id, entry->age, std::move(locks)));
  }
}

void LeaderLocks::End() {
  ballot_.reset();
  table_.reset();
  victims_.clear();
  for (const auto& [request, waiting] : waiting_) waiting->Set(Waiting::End::kBallotOver);
  waiting_.clear();
}

absl::Status LeaderLocks::BallotOver() const {
  return Refuse(Refusal::Kind::kNotLeader,
                absl::StrCat("group ", group_.value(), " changed its leader"));
}

Task<absl::StatusOr<Duration>> LeaderLocks::Acquire(Ballot ballot, TransactionId id, Age age,
                                                    std::vector<Lock> wants, Duration wait_max,
                                                    std::string* waits_for, OnConflict on_conflict,
                                                    WaitTerms terms) {
  if (ballot_ != ballot) co_return BallotOver();
  CO_ASSIGN_OR_RETURN(const std::shared_ptr<Waiting> waiting,
                      Request(id, age, std::move(wants), on_conflict));
  if (waiting == nullptr) co_return Duration(0);
  if (const auto why = waits_for ? table().WhyWaits(waiting->request, Now()) : std::nullopt) {
    *waits_for = ExplainOther(*why, print_keys_);
  }
  const bool repeated = terms.try_max > Duration(0);
  if (repeated) wait_max = std::min(wait_max, terms.try_max);
  if (terms.groups != waiting->terms.groups) waiting->LookAfter(kFirstLookAfter);
  waiting->terms = std::move(terms);
  waiting->kept_until = MonotonicTime::Min();
  ++waiting->tries;
  std::optional<runtime::Throttle::InCrowd> counted;
  if (world_ != nullptr && id.gateway == world_->node() && Now() - waiting->since < kFreshWaitMax)
    counted.emplace(&runtime::ThrottleOf(&world_->blocking()),
                    runtime::Throttle::InCrowd::As::kLockWait);
  const absl::Status waited = co_await runtime::WithTimeout(wait_max, WaitFor(&waiting->ended));
  --waiting->tries;
  if (waiting->end == Waiting::End::kBallotOver || ballot_ != ballot) co_return BallotOver();
  if (waiting->end == Waiting::End::kRefused) co_return Lost(id);
  if (waiting->end == Waiting::End::kNot) co_return EndTry(waiting.get(), waited, repeated);
  // The transaction may have been wounded or ended between the grant and this task's resumption.
  if (table().HeldBy(id).empty()) co_return Lost(id);
  co_return Now() - waiting->since;
}

absl::StatusOr<std::shared_ptr<LeaderLocks::Waiting>> LeaderLocks::Request(const TransactionId& id,
                                                                           const Age& age,
                                                                           std::vector<Lock> wants,
                                                                           OnConflict on_conflict) {
  if (victims_.contains(id)) return Lost(id);
  if (const std::optional<RequestId> same = table().FindRequest(id, wants)) {
    return waiting_.at(*same);
  }
  DropUntried(id);
  const RequestId request(++last_request_);
  const LockAnswer answer =
      mutable_table().Acquire(request, id, age, std::move(wants), Now(), on_conflict);
  std::shared_ptr<Waiting> waiting;
  if (answer == LockAnswer::kWaits) {
    waiting = waiting_[request] = std::make_shared<Waiting>(this, id, request);
    waiting->LookAfter(kFirstLookAfter);
  }
  PassOnEffects();
  switch (answer) {
    case LockAnswer::kGranted:
    case LockAnswer::kWaits:
      break;
    case LockAnswer::kWounded:
      return Lost(id);
    case LockAnswer::kPrepared:
      return Refuse(Refusal::Kind::kInvalid,
                    absl::StrCat("transaction ", ToText(id), " is already committing"));
    case LockAnswer::kOverloaded:
      return Refuse(Refusal::Kind::kOverloaded,
                    absl::StrCat("the lock table of group ", group_.value(), " is full"));
  }
  return waiting;
}

absl::Status LeaderLocks::EndTry(Waiting* waiting, const absl::Status& waited, bool repeated) {
  const std::optional<LockConflict> conflict = table().WhyWaits(waiting->request, Now());
  CHECK(conflict) << "a request that nobody ended waits";
  const bool timed_out = absl::IsDeadlineExceeded(waited);
  if (timed_out && repeated) waiting->kept_until = Now() + kNextTryWithin;
  if (waiting->tries == 0 && waiting->kept_until < Now()) Cancel(waiting->request);
  if (!timed_out) return waited;
  return ToStatus(
      {.kind = Refusal::Kind::kAborted, .why = Describe(*conflict), .still_waits = repeated});
}

void LeaderLocks::Cancel(RequestId request) {
  const auto waiting = waiting_.extract(request);
  if (!waiting) return;  // An earlier cancellation let it through.
  waiting.mapped()->Set(Waiting::End::kRefused);
  mutable_table().CancelRequest(request, Now());
  PassOnEffects();
}

void LeaderLocks::DropUntried(const TransactionId& id) {
  for (const RequestId request : std::vector(table().RequestsOf(id))) {
    const auto found = waiting_.find(request);
    if (found != waiting_.end() && found->second->tries == 0) Cancel(request);
  }
}

void LeaderLocks::DropAbandoned() {
  std::vector<RequestId> abandoned;
  for (const auto& [request, waiting] : waiting_) {
    if (waiting->tries == 0 && waiting->kept_until < Now()) abandoned.push_back(request);
  }
  for (const RequestId request : abandoned) Cancel(request);
}

void LeaderLocks::Withdraw(const TransactionId& id, uint64_t withdrawals) {
  for (const RequestId request : std::vector(table().RequestsOf(id))) {
    const auto found = waiting_.find(request);
    if (found != waiting_.end() && found->second->terms.IsWithdrawnBy(withdrawals)) Cancel(request);
  }
}

const WaitTerms& LeaderLocks::TermsOf(RequestId request) const {
  return waiting_.at(request)->terms;
}

void LeaderLocks::LookAgainSoon(RequestId request) {
  waiting_.at(request)->LookAfter(kFirstLookAfter);
}

void LeaderLocks::LetPass(RequestId request) {
  mutable_table().LetPass(request, Now());
  PassOnEffects();
}

void LeaderLocks::RefuseVictim(const TransactionId& id, std::string why) {
  victims_[id] =
      ToStatus({.kind = Refusal::Kind::kAborted, .why = std::move(why), .deadlock = true});
  for (const RequestId request : std::vector(table().RequestsOf(id))) Cancel(request);
}

absl::Status LeaderLocks::Lost(const TransactionId& id) const {
  if (const auto victim = victims_.find(id); victim != victims_.end()) return victim->second;
  absl::Status wounded = CheckNotWounded(id);
  if (!wounded.ok()) return wounded;
  return Refuse(Refusal::Kind::kAborted,
                absl::StrCat("transaction ", ToText(id), " ended while it waited for a lock"));
}

bool LeaderLocks::TryAcquire(const TransactionId& id, const Age& age, std::vector<Lock> wants) {
  const bool granted = mutable_table().TryAcquire(id, age, std::move(wants), Now());
  PassOnEffects();
  return granted;
}

absl::Status LeaderLocks::MarkPrepared(const TransactionId& id) {
  DropUntried(id);
  const absl::Status wounded = CheckNotWounded(id);
  if (!wounded.ok() || mutable_table().MarkPrepared(id)) return wounded;
  return Refuse(Refusal::Kind::kInvalid,
                absl::StrCat("transaction ", ToText(id), " waits for a lock, or holds none"));
}

void LeaderLocks::Release(const TransactionId& id) {
  victims_.erase(id);
  mutable_table().Release(id, Now());
  PassOnEffects();
}

absl::Status LeaderLocks::CheckNotWounded(const TransactionId& id) const {
  const LockConflict* const conflict = table().WoundOf(id);
  return conflict == nullptr ? absl::OkStatus() : Aborted(*conflict);
}

absl::Status LeaderLocks::Aborted(const LockConflict& conflict) const {
  return Refuse(Refusal::Kind::kAborted, Describe(conflict));
}

void LeaderLocks::PassOnEffects() {
  const auto end = [this](RequestId request, Waiting::End how) {
    if (const auto waiting = waiting_.extract(request)) waiting.mapped()->Set(how);
  };
  const LockEffects effects = mutable_table().TakeEffects();
  for (const LockEffects::Ended& ended : effects.ended) end(ended.request, Waiting::End::kRefused);
  for (const RequestId request : effects.granted) end(request, Waiting::End::kGranted);
}

}  // namespace txn

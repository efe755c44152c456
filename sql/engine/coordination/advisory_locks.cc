#include "sql/engine/coordination/advisory_locks.h"

#include <algorithm>
#include <atomic>
#include <iterator>
#include <map>
#include <set>
#include <utility>

#include "runtime/base/random.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/run_on.h"
#include "runtime/tasks/sleep.h"
#include "runtime/tasks/when.h"
#include "runtime/world/experiments.h"
#include "runtime/world/network.h"
#include "runtime/world/rpc.h"
#include "runtime/world/world.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/coordination/advisory.pb.h"
#include "sql/engine/coordination/advisory_waiters.h"
#include "sql/engine/coordination/features.h"
#include "sql/engine/liveness/node_lease.h"
#include "sql/engine/types/error.h"
#include "storage/key_encoding.h"
#include "truetime/truetime.h"
#include "txn/gateway/gateway.h"
#include "txn/gateway/snapshots/range_reader.h"

namespace sql {

using isochron::sql::AdvisoryRequests;
using runtime::Duration;
using runtime::Task;
using runtime::Timestamp;

struct AdvisoryLocks::Lease {
  Lease(uint64_t its_id, NodeLiveness* liveness, txn::Gateway* gateway)
      : id(its_id), row(liveness, gateway, kTerms) {}

  static constexpr LeaseTerms kTerms{.length = kLease, .renewal = std::chrono::seconds(2)};

  const uint64_t id;
  size_t tickets = 0;       // Those that may be in a stored queue.
  std::set<uint64_t> live;  // The numbers of the requests that sessions hold or wait for.
  size_t waiting = 0;       // The requests that wait, including those that are not stored yet.
  std::shared_ptr<AdvisoryWaiters> waiters;
  runtime::MonotonicTime wanted_until = runtime::MonotonicTime::Min();  // Even without tickets.
  // Sessions on other loops read `row.until()` and `revoked`.
  NodeLease row;
  std::atomic<bool> revoked = false;
};

namespace {

constexpr Duration kReleaseRetryPause = std::chrono::milliseconds(100);
// Bounds the clean-up that a cancelled statement or a stopping node waits for.
constexpr Duration kCleanUpMax = std::chrono::seconds(2);
// From this round trip on, a node saves trips: it guesses queues, and keeps an idle lease.
constexpr Duration kDistantRoundTrip = std::chrono::milliseconds(10);
constexpr Duration kIdleLeaseMax = std::chrono::minutes(10);
constexpr size_t kWrittenQueuesMax = 256;
// A late release waits this long for a request for the same lock, which then stores it too.
constexpr Duration kReleasePause = kDistantRoundTrip / 2;

constexpr runtime::Method<AdvisoryRequests, AdvisoryRequests> kFindReleased{
    "/isochron.sql.AdvisoryHolders/FindReleased"};
constexpr Duration kFindReleasedTimeout = std::chrono::seconds(1);

storage::Key LeaseKey(uint64_t id) { return SystemKey(SystemRows::kAdvisoryLeases, id); }

Task<absl::Status> WaitFor(runtime::Event* event) { co_return co_await event->Wait(); }

absl::StatusOr<AdvisoryQueue> QueueOf(const std::optional<std::string>& row) {
  return DecodeAdvisoryQueue(row.value_or(""));
}

absl::Status WriteQueue(txn::Transaction* transaction, const AdvisoryKey& key,
                        const AdvisoryQueue& queue) {
  if (queue.empty()) return transaction->Delete(EncodeAdvisoryKey(key));
  return transaction->Put(EncodeAdvisoryKey(key), EncodeAdvisoryQueue(queue));
}

Task<absl::StatusOr<AdvisoryQueue>> LockQueue(txn::Transaction* transaction, AdvisoryKey key,
                                              std::optional<txn::EarlierValues> earlier = {}) {
  txn::ReadQuery query{.keys = {EncodeAdvisoryKey(key)},
                       .lock = txn::LockMode::kExclusive,
                       .earlier = std::move(earlier)};
  CO_ASSIGN_OR_RETURN(const txn::ReadResult read, co_await transaction->Read(std::move(query)));
  co_return QueueOf(read.values.front());
}

// One attempt of AdvisoryLocks::Change(). `stored` receives the queue if it is written.
template <typename Edit>
Task<absl::Status> EditQueue(txn::Transaction* transaction, AdvisoryKey key,
                             std::optional<txn::EarlierValues> earlier, const Edit* edit,
                             std::optional<AdvisoryQueue>* stored) {
  stored->reset();
  CO_ASSIGN_OR_RETURN(AdvisoryQueue queue,
                      co_await LockQueue(transaction, key, std::move(earlier)));
  const absl::StatusOr<bool> changed = co_await (*edit)(transaction, &queue);
  if (!changed.ok()) {
    // The error may follow from a wrong guess.
    if (!transaction->lost()) CO_RETURN_IF_ERROR(co_await transaction->ConfirmReads());
    co_return changed.status();
  }
  if (!*changed) co_return absl::OkStatus();
  co_return WriteQueue(transaction, key, stored->emplace(std::move(queue)));
}

Task<absl::StatusOr<bool>> RemoveRequest(AdvisoryRequest request, txn::Transaction* /*transaction*/,
                                         AdvisoryQueue* queue) {
  std::erase_if(*queue, std::bind_front(&AdvisoryRequest::Is, request));
  co_return true;
}

void EraseRequests(const std::set<std::pair<uint64_t, uint64_t>>& ids, AdvisoryQueue* queue) {
  std::erase_if(*queue, [&ids](const AdvisoryRequest& request) {
    return ids.contains({request.lease, request.number});
  });
}

std::set<uint64_t> LeasesOf(const AdvisoryQueue& queue) {
  std::set<uint64_t> leases;
  for (const AdvisoryRequest& request : queue) leases.insert(request.lease);
  return leases;
}

Task<absl::StatusOr<bool>> HasExpired(txn::Gateway* gateway, const truetime::TrueTime* truetime,
                                      std::optional<std::string> lease) {
  if (!lease) co_return true;
  CO_ASSIGN_OR_RETURN(const LeaseMark mark, DecodeLeaseMark(*lease));
  co_return co_await HasLeaseEnded(gateway, truetime, mark, AdvisoryLocks::Lease::kTerms);
}

void EraseLease(uint64_t lease, AdvisoryQueue* queue) {
  std::erase_if(*queue, [lease](const AdvisoryRequest& request) { return request.lease == lease; });
}

std::vector<storage::Key> LeaseKeys(const std::set<uint64_t>& leases) {
  std::vector<storage::Key> keys;
  keys.reserve(leases.size());
  for (const uint64_t lease : leases) keys.push_back(LeaseKey(lease));
  return keys;
}

// Deletes those of `leases` that have expired, and removes their requests from `queue`.
Task<absl::Status> RevokeExpired(txn::Transaction* transaction, txn::Gateway* gateway,
                                 const truetime::TrueTime* truetime, std::set<uint64_t> leases,
                                 AdvisoryQueue* queue) {
  if (leases.empty()) co_return absl::OkStatus();
  CO_ASSIGN_OR_RETURN(const txn::Values rows,
                      co_await transaction->Get(LeaseKeys(leases), txn::LockMode::kShared));
  size_t next = 0;
  for (const uint64_t lease : leases) {
    CO_ASSIGN_OR_RETURN(const bool expired, co_await HasExpired(gateway, truetime, rows[next++]));
    if (!expired) continue;
    CO_RETURN_IF_ERROR(transaction->Delete(LeaseKey(lease)));
    EraseLease(lease, queue);
  }
  co_return absl::OkStatus();
}

// Like RevokeExpired() for all leases, but changes nothing that is stored.
Task<absl::Status> HideExpired(txn::ReadOnly* reads, txn::Gateway* gateway,
                               const truetime::TrueTime* truetime, AdvisoryQueues* queues) {
  std::set<uint64_t> leases;
  for (const auto& [key, queue] : *queues) leases.merge(LeasesOf(queue));
  if (leases.empty()) co_return absl::OkStatus();
  CO_ASSIGN_OR_RETURN(const txn::Values rows, co_await reads->Get(LeaseKeys(leases)));
  size_t next = 0;
  for (const uint64_t lease : leases) {
    CO_ASSIGN_OR_RETURN(const bool expired, co_await HasExpired(gateway, truetime, rows[next++]));
    if (!expired) continue;
    for (auto& [key, queue] : *queues) EraseLease(lease, &queue);
  }
  co_return absl::OkStatus();
}

// Reads the queues whose keys start with `prefix`. A queue is empty if all its leases have expired.
Task<absl::StatusOr<AdvisoryQueues>> ReadQueues(txn::Gateway* gateway,
                                                const truetime::TrueTime* truetime,
                                                storage::Key prefix) {
  const std::unique_ptr<txn::ReadOnly> reads = gateway->BeginReadOnly(txn::ReadBound::Strong());
  AdvisoryQueues queues;
  txn::RangeReader rows(reads.get(), {.range = storage::PrefixRange(prefix)});
  while (!rows.done()) {
    CO_ASSIGN_OR_RETURN(const std::vector<txn::ScannedRow> page, co_await rows.Next());
    for (const txn::ScannedRow& row : page) {
      CO_ASSIGN_OR_RETURN(const AdvisoryKey key, DecodeAdvisoryKey(row.key));
      CO_ASSIGN_OR_RETURN(queues[key], DecodeAdvisoryQueue(row.value));
    }
  }
  CO_RETURN_IF_ERROR(co_await HideExpired(reads.get(), gateway, truetime, &queues));
  co_return queues;
}

Task<absl::Status> Withdraw(txn::Transaction* transaction,
                            const std::vector<AdvisoryLocks::Ticket>* tickets) {
  for (const AdvisoryLocks::Ticket& ticket : *tickets) {
    CO_ASSIGN_OR_RETURN(AdvisoryQueue queue, co_await LockQueue(transaction, ticket.key));
    std::erase_if(queue, std::bind_front(&AdvisoryRequest::Is, ticket.request));
    CO_RETURN_IF_ERROR(WriteQueue(transaction, ticket.key, queue));
  }
  co_return absl::OkStatus();
}

Task<absl::Status> Purge(txn::Transaction* transaction, txn::Gateway* gateway,
                         const truetime::TrueTime* truetime, AdvisoryKey key) {
  CO_ASSIGN_OR_RETURN(AdvisoryQueue queue, co_await LockQueue(transaction, key));
  CO_RETURN_IF_ERROR(
      co_await RevokeExpired(transaction, gateway, truetime, LeasesOf(queue), &queue));
  co_return WriteQueue(transaction, key, queue);
}

// An expired lease can still be written again as long as no other node has revoked it.
Task<absl::Status> PutLease(AdvisoryLocks::Lease* lease, LeaseMark mark,
                            txn::Transaction* transaction) {
  // The first write needs the lock too. Otherwise a try with an unknown outcome could commit after
  // the next, and shorten the lease or bring it back after its revocation.
  CO_ASSIGN_OR_RETURN(const txn::Values rows,
                      co_await transaction->Get({LeaseKey(lease->id)}, txn::LockMode::kExclusive));
  if (lease->row.written().is_set() && !rows.front()) {
    lease->revoked = true;
    co_return absl::FailedPreconditionError("the lease was revoked");
  }
  co_return transaction->Put(LeaseKey(lease->id), EncodeLeaseMark(mark));
}

}  // namespace

std::optional<Timestamp> AdvisoryLocks::Ticket::HeldUntil() const {
  return lease->revoked ? std::nullopt : std::optional(lease->row.until());
}

AdvisoryLocks::AdvisoryLocks(runtime::World* world, truetime::TrueTime* truetime,
                             txn::Gateway* gateway, NodeLiveness* liveness)
    : world_(*world),
      truetime_(*truetime),
      gateway_(*gateway),
      liveness_(*liveness),
      home_(runtime::Executor::Current()),
      scope_(home_),
      questions_(runtime::Serve<AdvisoryRequests, AdvisoryRequests>(
          &world->network(), kFindReleased, &home_,
          [this](runtime::NodeId, AdvisoryRequests asked) {
            return AnswerReleased(std::move(asked));
          })) {}

Task<void> AdvisoryLocks::Close() {
  *open_ = nullptr;
  questions_ = {};
  co_await scope_.Close();
  if (lease_ == nullptr) co_return;
  (co_await runtime::Shielded(runtime::WithTimeout(kCleanUpMax, EndLease(lease_->id))))
      .IgnoreError();
}

bool AdvisoryLocks::IsFar() const { return world_.network().round_trip() >= kDistantRoundTrip; }

// TX-READ-AHEAD: the commit fails if the queue has changed since the guess.
Task<absl::Status> AdvisoryLocks::Change(AdvisoryKey key, bool guesses, Edit edit) {
  guesses = guesses && IsFar();
  std::optional<AdvisoryQueue> stored;
  const txn::Gateway::Body attempt = [&](txn::Transaction* transaction) {
    std::optional<txn::EarlierValues> earlier;
    if (std::exchange(guesses, false)) {
      transaction->Speculate({.reads_ahead = true});
      // A near replica may not have this node's last write yet.
      const auto own = std::ranges::find(written_, key, &Written::key);
      if (own != written_.end()) earlier = {{EncodeAdvisoryQueue(own->queue)}, own->at};
    }
    return EditQueue(transaction, key, std::move(earlier), &edit, &stored);
  };
  CO_ASSIGN_OR_RETURN(const Timestamp at, co_await gateway_.Run(attempt));
  if (!stored || !IsFar()) co_return absl::OkStatus();
  written_.push_front({key, *std::move(stored), at});
  if (written_.size() > kWrittenQueuesMax) written_.pop_back();
  co_return absl::OkStatus();
}

// --- Acquiring ---

Task<absl::StatusOr<std::optional<AdvisoryLocks::Ticket>>> AdvisoryLocks::Acquire(Wanted wanted) {
  return runtime::RunOn(&home_, AcquireAtHome(wanted));
}

Task<absl::StatusOr<std::optional<AdvisoryLocks::Ticket>>> AdvisoryLocks::AcquireAtHome(
    Wanted wanted) {
  std::vector<Ticket> ended = co_await TakeOverReleases(wanted.key);
  if (lease_ != nullptr && lease_->tickets == 0 && !truetime_.Before(lease_->row.until())) {
    // An idle lease that has expired is not worth reviving.
    std::exchange(lease_, nullptr)->wanted_until = runtime::MonotonicTime::Min();
  }
  if (lease_ == nullptr || lease_->revoked) {
    lease_ = std::make_shared<Lease>(world_.random().Next(), &liveness_, &gateway_);
    lease_->waiters = std::make_shared<AdvisoryWaiters>(
        &world_, &scope_, lease_->id, [this](const std::optional<AdvisoryKey>& key) {
          return key ? ReadQueues(&gateway_, &truetime_, EncodeAdvisoryKey(*key)) : ListAtHome();
        });
    scope_.Spawn(KeepLease(lease_));
    scope_.Spawn(Sweep());
  }
  const bool late = IsFar() && world_.level().Allows(runtime::feature::kLateReleases);
  const Ticket ticket{.key = wanted.key,
                      .request = {.since = truetime_.Now().latest.nanoseconds(),
                                  .lease = lease_->id,
                                  .number = ++requests_made_,
                                  .process_id = wanted.process_id,
                                  .shared = wanted.shared,
                                  .node = world_.node().value(),
                                  .releases_late = late},
                      .lease = lease_};
  ++ticket.lease->tickets;
  ticket.lease->live.insert(ticket.request.number);
  if (IsFar()) lease_->wanted_until = home_.Now() + kIdleLeaseMax;
  if (wanted.wait) ++ticket.lease->waiting;
  const absl::StatusOr<bool> granted = co_await Obtain(&ticket, wanted.wait);
  if (wanted.wait) --ticket.lease->waiting;
  // The commit of a granted request has removed the ended ones under its lease.
  std::erase_if(ended, [&](const Ticket& old) {
    const bool removed = granted.value_or(false) && old.lease == ticket.lease;
    if (removed) --old.lease->tickets;
    return removed;
  });
  if (!ended.empty()) scope_.Spawn(KeepReleasing(std::move(ended)));
  if (granted.ok()) {
    if (*granted) co_return ticket;
    ticket.lease->live.erase(ticket.request.number);
    --ticket.lease->tickets;
    co_return std::nullopt;
  }
  // The request may be queued or even granted. Withdrawing it makes the outcome certain.
  (co_await ReleaseAtHome({ticket})).IgnoreError();
  if (!absl::IsUnknown(granted.status())) co_return granted.status();
  co_return absl::AbortedError("the request for an advisory lock was interrupted");
}

Task<absl::StatusOr<bool>> AdvisoryLocks::Obtain(const Ticket* ticket, bool wait) {
  const absl::Status leased = co_await runtime::WithTimeout(gateway_.options().call_max,
                                                            WaitFor(&ticket->lease->row.written()));
  if (absl::IsDeadlineExceeded(leased)) {
    co_return absl::UnavailableError("the shard that stores advisory locks does not answer");
  }
  CO_RETURN_IF_ERROR(leased);
  bool granted = false;
  const Edit request = std::bind_front(&AdvisoryLocks::Request, this, ticket, wait, &granted);
  for (bool first = true;; first = false) {
    CO_RETURN_IF_ERROR(co_await Change(ticket->key, /*guesses=*/first, request));
    if (granted || !wait) co_return granted;
    CO_RETURN_IF_ERROR(co_await ticket->lease->waiters->WaitForTurn(ticket->key, ticket->request));
  }
}

Task<absl::StatusOr<bool>> AdvisoryLocks::Request(const Ticket* ticket, bool wait, bool* granted,
                                                  txn::Transaction* transaction,
                                                  AdvisoryQueue* edited) {
  const auto is_own = std::bind_front(&AdvisoryRequest::Is, ticket->request);
  AdvisoryQueue& queue = *edited;
  std::erase_if(queue, [ticket](const AdvisoryRequest& other) {
    return other.lease == ticket->lease->id && !ticket->lease->live.contains(other.number);
  });
  if (std::ranges::none_of(queue, is_own)) queue.push_back(ticket->request);
  // Only the leases in the way matter, and this node's own if it may have expired.
  std::set<uint64_t> doubtful = LeasesOf(BlockersOf(ticket->request, queue));
  doubtful.insert(ticket->lease->id);
  if (truetime_.Before(ticket->lease->row.until())) doubtful.erase(ticket->lease->id);
  CO_RETURN_IF_ERROR(
      co_await RevokeExpired(transaction, &gateway_, &truetime_, std::move(doubtful), &queue));
  if (!wait) {
    const RequestIds released = co_await FindReleased(BlockersOf(ticket->request, queue));
    EraseRequests(released, &queue);
  }
  const auto own = std::ranges::find_if(queue, is_own);
  if (own == queue.end())
    co_return absl::UnavailableError("this node's lease for advisory locks has expired");
  *granted = own->granted = BlockersOf(*own, queue).empty();
  co_return *granted || wait;
}

Task<size_t> AdvisoryLocks::CountWaiters() { return runtime::RunOn(&home_, CountWaitersAtHome()); }

Task<size_t> AdvisoryLocks::CountWaitersAtHome() const {
  co_return lease_ != nullptr ? lease_->waiting : 0;
}

// --- Releasing ---

Task<absl::Status> AdvisoryLocks::Release(std::vector<Ticket> tickets) {
  return runtime::RunOn(&home_, ReleaseAtHome(std::move(tickets)));
}

void AdvisoryLocks::ReleaseLater(std::vector<Ticket> tickets) {
  home_.Post([open = open_, released = std::move(tickets)] {
    AdvisoryLocks* const self = *open;
    if (self == nullptr) return;
    for (const Ticket& ticket : released) ticket.lease->live.erase(ticket.request.number);
    self->scope_.Spawn(self->KeepReleasing(released));
  });
}

Task<absl::Status> AdvisoryLocks::ReleaseAtHome(std::vector<Ticket> tickets) {
  for (const Ticket& ticket : tickets) ticket.lease->live.erase(ticket.request.number);
  // The node answers only for its present lease.
  const auto is_late = [this](const Ticket& ticket) {
    return ticket.request.releases_late && ticket.lease == lease_;
  };
  if (std::ranges::all_of(tickets, is_late)) {
    if (given_up_.empty()) scope_.Spawn(ReleaseAfterPause());
    std::ranges::move(tickets, std::back_inserter(given_up_));
    co_return absl::OkStatus();
  }
  const absl::Status released =
      co_await runtime::Shielded(runtime::WithTimeout(kCleanUpMax, TryRelease(&tickets)));
  if (released.ok()) co_return released;
  world_.experiments().Probe("sql.advisory_release_hidden");
  scope_.Spawn(KeepReleasing(std::move(tickets)));
  co_return released;
}

Task<absl::Status> AdvisoryLocks::TryRelease(const std::vector<Ticket>* tickets) {
  const txn::Gateway::Body withdraw = [tickets](txn::Transaction* transaction) {
    return Withdraw(transaction, tickets);
  };
  if (tickets->size() == 1) {
    const Ticket& only = tickets->front();
    CO_RETURN_IF_ERROR(
        co_await Change(only.key, /*guesses=*/true, std::bind_front(RemoveRequest, only.request)));
  } else {
    CO_RETURN_IF_ERROR((co_await gateway_.Run(withdraw)).status());
  }
  for (const Ticket& ticket : *tickets) {
    --ticket.lease->tickets;
    ticket.lease->waiters->NoteRelease(ticket.key);
  }
  co_return absl::OkStatus();
}

Task<void> AdvisoryLocks::KeepReleasing(std::vector<Ticket> tickets) {
  while (!(co_await TryRelease(&tickets)).ok()) {
    if (!(co_await runtime::SleepFor(kReleaseRetryPause)).ok()) co_return;
  }
}

// --- Late releases (AL-LATE) ---

Task<void> AdvisoryLocks::ReleaseAfterPause() {
  if (!(co_await runtime::SleepFor(kReleasePause)).ok() || given_up_.empty()) co_return;
  const std::vector<Ticket> tickets = std::exchange(given_up_, {});
  for (const Ticket& ticket : tickets) releasing_.insert(ticket.key);
  co_await KeepReleasing(tickets);
  for (const Ticket& ticket : tickets) releasing_.erase(releasing_.find(ticket.key));
  released_.Set();
  released_.Reset();
}

Task<std::vector<AdvisoryLocks::Ticket>> AdvisoryLocks::TakeOverReleases(AdvisoryKey key) {
  // A request that overtook the release would fail with its guess, and take longer.
  if (releasing_.contains(key))
    (co_await runtime::WithTimeout(kCleanUpMax, WaitForReleases(key))).IgnoreError();
  const auto is_of_lock = [&key](const Ticket& ticket) { return ticket.key == key; };
  std::vector<Ticket> taken;
  std::ranges::copy_if(given_up_, std::back_inserter(taken), is_of_lock);
  std::erase_if(given_up_, is_of_lock);
  co_return taken;
}

Task<absl::Status> AdvisoryLocks::WaitForReleases(AdvisoryKey key) {
  while (releasing_.contains(key)) CO_RETURN_IF_ERROR(co_await released_.Wait());
  co_return absl::OkStatus();
}

// A request under another lease may be one of an earlier process, whose commit is still under way.
bool AdvisoryLocks::HasEnded(uint64_t lease, uint64_t number) const {
  return lease_ != nullptr && lease_->id == lease && !lease_->live.contains(number);
}

Task<AdvisoryLocks::RequestIds> AdvisoryLocks::FindReleased(AdvisoryQueue requests) {
  RequestIds released;
  std::map<std::pair<uint32_t, uint64_t>, AdvisoryRequests> questions;  // By node and lease.
  for (const AdvisoryRequest& request : requests) {
    if (!request.releases_late) continue;
    if (request.node != world_.node().value()) {
      AdvisoryRequests& asked = questions[{request.node, request.lease}];
      asked.set_lease(request.lease);
      asked.add_numbers(request.number);
    } else if (HasEnded(request.lease, request.number)) {
      released.emplace(request.lease, request.number);
    }
  }
  if (questions.empty()) co_return released;
  std::vector<Task<absl::StatusOr<AdvisoryRequests>>> calls;
  calls.reserve(questions.size());
  for (const auto& [holder, asked] : questions) {
    calls.push_back(runtime::Call(&world_.network(), kFindReleased, runtime::NodeId(holder.first),
                                  asked, kFindReleasedTimeout));
  }
  // A node that does not answer keeps its locks until its lease ends.
  for (const absl::StatusOr<AdvisoryRequests>& reply :
       co_await runtime::WhenAll(std::move(calls))) {
    if (!reply.ok()) {
      world_.experiments().Probe("sql.advisory_release_hidden");
      continue;
    }
    for (const uint64_t number : reply->numbers()) released.emplace(reply->lease(), number);
  }
  co_return released;
}

Task<absl::StatusOr<AdvisoryRequests>> AdvisoryLocks::AnswerReleased(AdvisoryRequests asked) {
  AdvisoryRequests ended;
  ended.set_lease(asked.lease());
  for (const uint64_t number : asked.numbers()) {
    if (HasEnded(asked.lease(), number)) ended.add_numbers(number);
  }
  if (ended.numbers_size() > 0) world_.experiments().Probe("sql.advisory_release_learned");
  co_return ended;
}

// --- Listing ---

Task<absl::StatusOr<AdvisoryQueues>> AdvisoryLocks::List() {
  return runtime::RunOn(&home_, ListAtHome());
}

Task<absl::StatusOr<AdvisoryQueues>> AdvisoryLocks::ListAtHome() {
  CO_ASSIGN_OR_RETURN(
      AdvisoryQueues queues,
      co_await ReadQueues(&gateway_, &truetime_, SystemPrefix(SystemRows::kAdvisoryLocks)));
  AdvisoryQueue all;
  for (const auto& [key, queue] : queues) all.insert(all.end(), queue.begin(), queue.end());
  const RequestIds released = co_await FindReleased(std::move(all));
  for (auto& [key, queue] : queues) EraseRequests(released, &queue);
  co_return queues;
}

// --- The lease ---

Task<void> AdvisoryLocks::KeepLease(std::shared_ptr<Lease> lease) {
  const auto wanted = [this, &lease] {
    const bool saves_a_trip = runtime::Now() < lease->wanted_until && IsFar();
    return (lease->tickets > 0 || saves_a_trip) && !lease->revoked;
  };
  // A request may arrive before this task resumes.
  while (wanted()) {
    if (!(co_await lease->row.KeepWhile(wanted, std::bind_front(PutLease, lease.get()))).ok())
      co_return;
  }
  if (lease->revoked) world_.experiments().Probe("sql.advisory_lease_revoked");
  if (lease_ == lease) lease_ = nullptr;
  lease->row.End((co_await EndLease(lease->id)).ok());
}

Task<absl::Status> AdvisoryLocks::EndLease(uint64_t id) {
  const std::unique_ptr<txn::Transaction> transaction = gateway_.Begin();
  CO_RETURN_IF_ERROR(transaction->Delete(LeaseKey(id)));
  co_return (co_await transaction->Commit()).status();
}

Task<void> AdvisoryLocks::Sweep() {
  const absl::StatusOr<AdvisoryQueues> queues =
      co_await ReadQueues(&gateway_, &truetime_, SystemPrefix(SystemRows::kAdvisoryLocks));
  if (!queues.ok()) co_return;
  for (const auto& lock : *queues) {
    if (!lock.second.empty()) continue;
    const txn::Gateway::Body purge = [&](txn::Transaction* transaction) {
      return Purge(transaction, &gateway_, &truetime_, lock.first);
    };
    if (!(co_await gateway_.Run(purge)).ok()) co_return;
  }
}

}  // namespace sql

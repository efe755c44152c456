#include "txn/gateway/gateway_core.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/check.h"
#include "runtime/base/random.h"
#include "runtime/base/status_macros.h"
#include "runtime/base/threshold.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/done.h"
#include "runtime/tasks/sleep.h"
#include "runtime/tasks/tear_down.h"
#include "txn/calls/no_memory.h"
#include "txn/gateway/read_write/read_write.h"
#include "txn/gateway/session_errors.h"
#include "txn/leader/shard_server.h"
#include "txn/shard/wire.h"

namespace txn {

using runtime::Duration;
using runtime::Executor;
using runtime::Task;
using runtime::Timestamp;
using namespace std::chrono_literals;
using storage::GroupId;

namespace {

// How often per keep-alive interval the gateway checks which keep-alives are due.
constexpr int kLooksPerKeepAlive = 4;

// For a read that its leader has refused for lack of memory. The size of its reply is unknown.
constexpr size_t kRefusedReadBytes = SendWindow::kBytesMax / 4;
constexpr Duration kPauseForMemory = 20ms;
constexpr Duration kWaitForMemoryMax = 30s;

// Each run of a gateway starts at a random 62-bit sequence number, so the chance of reusing an id
// after a restart is negligible.
uint64_t FirstSequence(runtime::World* world) { return world->random().Next() >> 2; }

}  // namespace

GatewayCore::GatewayCore(runtime::World* world, truetime::TrueTime* truetime, ShardMap* map,
                         ShardServer* local, GatewayOptions options)
    : world_(*world),
      truetime_(*truetime),
      map_(*map),
      local_(local),
      options_(options),
      caller_(world, map,
              {.attempt_max = options.attempt_max,
               .backoff_min = options.backoff_min,
               .backoff_max = options.backoff_max}),
      replicas_(world, truetime, map, &caller_, local, options),
      last_sequence_(FirstSequence(world)),
      releases_(Executor::Current()),
      upkeep_(Executor::Current()) {
  upkeep_.Spawn(KeepAlives());
}

Task<void> GatewayCore::Close() {
  co_await runtime::AwaitUnregisteredHandlers();  // They may still have transactions.
  CHECK(open_.empty()) << "transactions outlive their gateway";
  co_await upkeep_.Close();
  co_await releases_.Join();
}

bool GatewayCore::HasLocalReads(const Key& key) const {
  const auto common = std::ranges::upper_bound(common_keys_, key, {}, &KeyRange::end);
  return (common != common_keys_.end() && common->Contains(key)) ||
         (has_local_reads_ && has_local_reads_(key));
}

bool GatewayCore::HasDistantLeader(GroupId group) const {
  const std::optional<runtime::NodeId> leader = caller_.LeaderOf(group);
  return leader && replicas_.IsDistant(*leader);
}

absl::StatusOr<Timestamp> GatewayCore::NowLatest() const {
  const Timestamp latest = truetime_.Now().latest;
  // PX-STALL: the clock is checked after it is read, so the check covers the reading.
  RETURN_IF_ERROR(truetime_.CheckSafe());
  return latest;
}

Task<absl::StatusOr<LockedRows>> GatewayCore::Access(LockedRead* read, MonotonicTime deadline) {
  read->wait_max = deadline - Now();
  if (LeadsHere(read->group) && read->wait_max > Duration(0)) {
    runtime::CancelScope* const cancel = co_await runtime::CurrentCancelScope();
    if (cancel != nullptr && cancel->cancelled()) co_return cancel->reason();
    absl::StatusOr<LockedRows> rows = co_await local_->Access(*read);
    if (rows.ok()) co_return rows;
    if (cancel != nullptr && cancel->cancelled()) co_return cancel->reason();
    // The caller below finds the new leader, or waits until this one serves again.
    if (!MayBeRepeated(Translate(rows.status()).kind)) co_return rows;
  }
  const auto send = [this, read](NodeId node, Duration wait_max, Duration timeout) {
    read->wait_max = wait_max;
    return CallNode(&world_.network(), kAccess, node, wire::Encode(*read), timeout);
  };
  // A leader without memory would spend its time on refusals if a whole crowd kept asking. So a
  // refused read queues in the window, and only a few try again at a time.
  const MonotonicTime begin = Now();
  SendWindow::Share share;
  for (bool has_share = false;; has_share = true) {
    const MonotonicTime end = has_share ? deadline + (Now() - begin) : deadline;
    absl::StatusOr<proto::AccessReply> reply =
        co_await caller_.CallPatientlyWith<proto::AccessReply>(read->group, send, end);
    if (reply.ok()) co_return wire::Decode(read->wanted, &*reply);
    if (!IsNoMemory(reply.status()) || Now() - begin > kWaitForMemoryMax) co_return reply.status();
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(kPauseForMemory));
    if (has_share) continue;
    const NodeId leader = caller_.LeaderOf(read->group).value_or(NodeId());
    CO_RETURN_IF_ERROR(co_await window_.Take(leader, kRefusedReadBytes, &share));
  }
}

bool GatewayCore::TryAccess(const LockedRead& read, LockedRows* rows) {
  return LeadsHere(read.group) && local_->TryAccess(read, rows);
}

void GatewayCore::Recycle(LockedRead&& read) {
  constexpr runtime::Threshold kSpareKeysMax{128, 4};
  if (read.locks.capacity() > kSpareKeysMax || read.wanted.get.capacity() > kSpareKeysMax) return;
  read.locks.clear();
  read.wanted.get.clear();
  spare_locks_ = std::move(read.locks);
  spare_keys_ = std::move(read.wanted.get);
}

Task<absl::StatusOr<proto::CommitReply>> GatewayCore::Commit(CommitCall* call,
                                                             MonotonicTime deadline) {
  const auto send = [this, call](NodeId node, Duration wait_max, Duration timeout) {
    call->wait_max = wait_max;
    if (local_ != nullptr && node == world_.node()) {
      return runtime::WithTimeout(timeout, local_->Commit(*call));
    }
    return CallNode(&world_.network(), kCommit, node, wire::Encode(*call), timeout);
  };
  return caller_.CallWith<proto::CommitReply>(call->group, send, deadline,
                                              GroupCaller::Repeat::kOnce);
}

Task<absl::StatusOr<proto::PrepareReply>> GatewayCore::Prepare(const PrepareCall* call,
                                                               MonotonicTime deadline) {
  const auto send = [this, call](NodeId node, Duration, Duration timeout) {
    if (local_ != nullptr && node == world_.node()) {
      return runtime::WithTimeout(timeout, local_->Prepare(*call));
    }
    return CallNode(&world_.network(), kPrepare, node, wire::Encode(*call), timeout);
  };
  return caller_.CallWith<proto::PrepareReply>(call->group, send, deadline,
                                               GroupCaller::Repeat::kSafe);
}

Task<absl::Status> GatewayCore::AwaitWindow(GroupId group, size_t bytes, SendWindow::Share* share) {
  // This node's own memory holds its sessions back.
  if (LeadsHere(group)) return runtime::Done();
  return window_.Take(caller_.LeaderOf(group).value_or(NodeId()), bytes, share);
}

Task<absl::StatusOr<Outcome>> GatewayCore::Conclude(TransactionId id, GroupId coordinator,
                                                    std::string give_up,
                                                    std::vector<GroupId> participants,
                                                    MonotonicTime deadline) {
  proto::ConcludeRequest request;
  wire::Encode(id, request.mutable_id());
  request.set_give_up(std::move(give_up));
  for (const GroupId participant : participants) request.add_participants(participant.value());
  CO_ASSIGN_OR_RETURN(const proto::ConcludeReply reply,
                      co_await caller_.Call(kConclude, coordinator, std::move(request), deadline));
  co_return wire::Decode(reply.outcome());
}

Task<absl::Status> GatewayCore::Refresh(GroupId group, absl::Status wrong_range,
                                        MonotonicTime deadline) {
  const std::optional<Refusal> refusal = RefusalOf(wrong_range);
  const uint64_t generation = refusal ? refusal->shard.generation : 0;
  const std::optional<ShardLocation> known = map_.FindGroup(group);
  if (generation != 0 && known && generation < known->generation) {
    // The map is right: the replica lags, and has yet to apply a merge (SH-MERGE).
    co_return co_await runtime::SleepUntil(std::min(Now() + options_.backoff_min, deadline));
  }
  co_return co_await runtime::WithDeadline(deadline, map_.Refresh(group, generation));
}

// --- Transactions ---

runtime::Task<absl::Status> GatewayCore::WaitUntilAfter(Timestamp time, MonotonicTime deadline) {
  const absl::Status waited =
      co_await runtime::WithDeadline(deadline, truetime_.WaitUntilAfter(time));
  if (waited.ok()) co_return waited;
  co_return Refuse(Refusal::Kind::kNotNow, waited.message());
}

TransactionId GatewayCore::NewId(absl::Status* refused) {
  TransactionId id{last_begun_, world_.node(), ++last_sequence_};
  if (open_.size() >= options_.transactions_max) {
    *refused = OverloadError(absl::StrCat("node ", world_.node().value(), " has ", open_.size(),
                                          " transactions open, which is its limit"));
    return id;
  }
  const absl::StatusOr<Timestamp> now = NowLatest();
  *refused = now.status();
  if (now.ok()) id.begun = last_begun_ = std::max(*now, last_begun_ + 1ns);
  return id;
}

void GatewayCore::Add(ReadWrite* transaction) { open_.emplace(transaction->id(), transaction); }

// --- In the background ---

void GatewayCore::Release(const TransactionId& id, GroupId group, Timestamp read_at, bool waits) {
  if (Executor::Current().crashing() || releases_.closed()) return;
  // A release may be skipped, because the leader eventually frees a silent transaction's locks.
  if (releases_.size() >= options_.transactions_max) return;
  releases_.Spawn(SendRelease(group, id, read_at, waits));
}

Task<void> GatewayCore::SendRelease(GroupId group, TransactionId id, Timestamp read_at,
                                    bool waits) {
  // A leader without this guard may hand over, and the next one's clock may be behind.
  if (waits && !(co_await WaitUntilAfter(read_at, Now() + options_.attempt_max)).ok()) co_return;
  if (LeadsHere(group) && (co_await local_->Release(group, id, read_at)).ok()) co_return;
  proto::ReleaseRequest request;
  wire::Encode(id, request.mutable_id());
  request.set_committed(read_at.nanoseconds());
  (co_await caller_.Call(kRelease, group, std::move(request), Now() + options_.attempt_max))
      .status()
      .IgnoreError();
}

Task<void> GatewayCore::KeepAlives() {
  while ((co_await runtime::SleepFor(options_.keep_alive_every / kLooksPerKeepAlive)).ok()) {
    const MonotonicTime since = Now() - options_.keep_alive_every;
    for (const auto& [id, transaction] : open_) transaction->KeepAlive(since);
  }
}

void GatewayCore::KeepAlive(const TransactionId& id, GroupId group,
                            proto::KeepAliveRequest request) {
  upkeep_.Spawn(SendKeepAlive(id, group, std::move(request)));
}

Task<void> GatewayCore::SendKeepAlive(TransactionId id, GroupId group,
                                      proto::KeepAliveRequest request) {
  const absl::StatusOr<proto::KeepAliveReply> kept = co_await caller_.Call(
      kKeepAlive, group, std::move(request), Now() + options_.keep_alive_every);
  if (const auto found = open_.find(id); found != open_.end()) {
    found->second->KeptAlive(group, kept);
  }
}

}  // namespace txn

#include "sql/engine/coordination/sequences.h"

#include <algorithm>
#include <atomic>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/event.h"
#include "runtime/tasks/run_on.h"
#include "runtime/tasks/sleep.h"
#include "runtime/tasks/tear_down.h"
#include "runtime/tasks/when.h"
#include "runtime/world/experiments.h"
#include "runtime/world/rpc.h"
#include "runtime/world/world.h"
#include "sql/engine/coordination/features.h"
#include "sql/engine/coordination/sequences.pb.h"
#include "sql/engine/types/error.h"
#include "truetime/truetime.h"
#include "txn/calls/shard_map.h"
#include "txn/gateway/gateway.h"

namespace sql {

using isochron::sql::RecallReply;
using isochron::sql::RecallRequest;
using isochron::sql::ReservationReply;
using isochron::sql::ReservationRequest;
using runtime::Task;
using runtime::Timestamp;

// Values that this node has reserved. Any loop may take one.
class Sequences::Block {
 public:
  struct Reservation {
    SequenceRules rules;
    SequenceRun run = {};
    uint64_t version = 0;  // The version of the counter that the reservation wrote.
    Timestamp until = Timestamp::Min();
  };

  explicit Block(Reservation reservation) : reservation_(std::move(reservation)) {}

  const Reservation& reservation() const { return reservation_; }
  uint64_t taken() const { return std::min<uint64_t>(taken_, run().count); }
  uint64_t left() const { return run().count - taken(); }
  int64_t last_taken() const { return run()[taken() - 1]; }

  std::optional<int64_t> Take() {
    const uint64_t index = taken_++;
    return index < run().count ? std::optional(run()[index]) : std::nullopt;
  }
  // Makes all later calls of Take() fail. Returns the last value taken and the values after it.
  SequenceRun Seal() {
    const uint64_t last = std::min(taken_.exchange(run().count), run().count) - 1;
    return {.first = run()[last], .increment = run().increment, .count = run().count - last};
  }

 private:
  const SequenceRun& run() const { return reservation_.run; }

  const Reservation reservation_;
  // The number of values taken. It starts at 1, because the first value already has its session.
  std::atomic<uint64_t> taken_ = 1;
};

// This node's state for one sequence that is in use.
struct Sequences::Supply {
  // The values drawn from `block` in `period`, at its average rate.
  uint64_t DemandIn(runtime::Duration period) const {
    const runtime::Duration age = std::max(runtime::Now() - received, kLease / 4);
    return (block->taken() - 1) * static_cast<uint64_t>(period.count()) /
           static_cast<uint64_t>(age.count());
  }
  // Quick use gives up the order between nodes.
  bool DrawsQuickly() const {
    constexpr uint64_t kQuickValues = 8;
    return block != nullptr && block->taken() > kQuickValues && DemandIn(kLease) > kQuickValues;
  }
  void Install(const Block::Reservation& reserved) {
    block = std::make_shared<Block>(reserved);
    received = runtime::Now();
  }
  void Release() {
    writing = 0;
    idle.Set();
  }

  std::shared_ptr<Block> block;
  // When the last block became available.
  runtime::MonotonicTime received = runtime::MonotonicTime::Min();
  // Until when a block is kept ready, unless it is used again.
  runtime::MonotonicTime ahead_until = runtime::MonotonicTime::Min();
  bool quick = false;    // The demand was quick when `block` was reserved.
  uint64_t writing = 0;  // The version of the counter that a commit in flight writes, or 0.
  // The end of the lease of a block that the leader is reserving for this node, if there is one.
  std::optional<Timestamp> awaited = {};
  // Acts as a lock: IdleSupply() resets it, and Release() sets it when `block` is up to date.
  runtime::Event idle;
  txn::Callers callers;  // They wait for the holder of that lock (TX-INNER).
};

// One transaction on a counter.
struct Sequences::Update {
  const SequenceRules* rules;
  Supply* supply;  // Null if the update is for another node.
  Edit edit;       // Receives the counter with its new version.
  bool keeps_block = false;
  bool takes_over = false;
  std::optional<uint64_t> for_node = {};
  // The last values handed out from blocks that were given up, by the version that reserved them.
  std::map<uint64_t, int64_t> returned = {};
};

namespace {

constexpr runtime::Method<RecallRequest, RecallReply> kRecall{
    "/isochron.sql.SequenceBlocks/Recall"};
constexpr runtime::Method<ReservationRequest, ReservationReply> kReserve{
    "/isochron.sql.SequenceBlocks/Reserve"};
constexpr runtime::Duration kRecallTimeout = std::chrono::seconds(1);
constexpr runtime::Duration kRecallPause = std::chrono::milliseconds(2);
// Nodes fetch ahead if a round trip between them takes at least this long.
constexpr runtime::Duration kFarRoundTrip = std::chrono::milliseconds(10);
constexpr uint64_t kAheadMin = 32;
constexpr uint64_t kSizeMax = 1 << 16;

bool FetchesAhead(runtime::World* world) {
  return world->level().Allows(runtime::feature::kSequenceRecalls) &&
         world->network().round_trip() >= kFarRoundTrip;
}

// An unsafe clock could choose a distant end, and setval() would wait for it if this node died.
absl::StatusOr<Timestamp> EndOfLease(const truetime::TrueTime& truetime, runtime::Duration length) {
  const Timestamp latest = truetime.Now().latest;
  RETURN_IF_ERROR(truetime.CheckSafe());
  return latest + length;
}

// Aims at blocks that last between an eighth and a half of their lease.
uint64_t NextBlockSize(uint64_t size, runtime::Duration lasted) {
  if (lasted < Sequences::kLease / 8) return std::min(4 * size, kSizeMax);
  return lasted > Sequences::kLease / 2 ? size / 2 : size;
}

absl::StatusOr<SequenceCounter> CounterOf(const SequenceRules& rules,
                                          const std::optional<std::string>& row) {
  if (row) return DecodeCounter(*row);
  return SequenceCounter{.position = {.value = rules.first}};
}

RecallRequest RecallOf(const SequenceRules& rules, uint64_t version,
                       RecallRequest::Purpose purpose) {
  RecallRequest request;
  request.set_key(rules.key);
  request.set_version(version);
  request.set_purpose(purpose);
  return request;
}

Task<absl::Status> InsistOnRecall(runtime::Network* network, runtime::NodeId holder,
                                  RecallRequest request) {
  while (!(co_await runtime::Call(network, kRecall, holder, request, kRecallTimeout)).ok()) {
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(kRecallTimeout / 10));
  }
  co_return absl::OkStatus();
}

// Returns when a node has given up its block, or its lease has ended.
Task<absl::Status> EndBlockOf(runtime::World* world, truetime::TrueTime* truetime, uint64_t node,
                              Timestamp until, RecallRequest request) {
  std::vector<Task<absl::Status>> ways;
  ways.push_back(truetime->WaitUntilAfter(until));
  if (world->level().Allows(runtime::feature::kSequenceRecalls)) {
    const runtime::NodeId holder(static_cast<uint32_t>(node));
    ways.push_back(InsistOnRecall(&world->network(), holder, std::move(request)));
  }
  world->experiments().Probe("sql.wait.sequence_blocks");
  co_return (co_await runtime::WhenAny(std::move(ways))).second;
}

// Returns the node that probably leads the key's shard, if that is in another region.
std::optional<runtime::NodeId> DistantLeaderOf(const txn::Gateway& gateway,
                                               const storage::Key& key) {
  const std::optional<txn::ShardLocation> shard = gateway.map().Find(key);
  if (!shard || shard->nodes.empty()) return std::nullopt;
  const auto is_distant = std::bind_front(&txn::Gateway::IsDistant, &gateway);
  if (const std::optional<runtime::NodeId> leader = gateway.KnownLeader(shard->group))
    return is_distant(*leader) ? leader : std::nullopt;
  if (!std::ranges::all_of(shard->nodes, is_distant)) return std::nullopt;
  return shard->nodes.front();
}

}  // namespace

Sequences::Sequences(runtime::World* world, truetime::TrueTime* truetime, txn::Gateway* gateway)
    : world_(*world),
      node_(world->node().value()),
      truetime_(*truetime),
      gateway_(*gateway),
      home_(runtime::Executor::Current()),
      scope_(home_),
      recalls_(runtime::Serve<RecallRequest, RecallReply>(
          &world->network(), kRecall, &home_,
          [this](runtime::NodeId, RecallRequest request) {
            return AnswerRecall(std::move(request));
          })),
      reservations_(runtime::Serve<ReservationRequest, ReservationReply>(
          &world->network(), kReserve, &home_, std::bind_front(&Sequences::ReserveFor, this))) {}

Task<void> Sequences::Close() {
  reservations_ = {};
  co_await runtime::AwaitUnregisteredHandlers();
  co_await scope_.Close();
  std::vector<Task<absl::Status>> returns;
  for (const auto& [key, supply] : supplies_) {
    if (home_.Now() < supply->ahead_until) returns.push_back(Return(supply));
  }
  co_await runtime::WithTimeout(kLease, runtime::WhenAll(std::move(returns)));
  recalls_ = {};
}

Task<absl::StatusOr<Sequences::Drawn>> Sequences::Next(SequenceRules rules, Drawn last,
                                                       const txn::Gateway* caller) {
  if (const auto value = Take(rules, last, last.block.get()))
    co_return Drawn{*value, std::move(last.block)};
  Ticket ticket = txn::Callers::Capture(caller, co_await runtime::CurrentCancelScope());
  co_return co_await runtime::RunOn(
      &home_, NextAtHome(std::move(rules), std::move(last), std::move(ticket)));
}

Task<absl::Status> Sequences::Set(SequenceRules rules, SequencePosition position,
                                  const txn::Gateway* caller) {
  if (position.value < rules.min || position.value > rules.max) {
    co_return SqlError(
        sqlstate::kNumberOutOfRange,
        absl::StrCat("setval: value ", position.value, " is out of bounds for sequence \"",
                     rules.name, "\" (", rules.min, "..", rules.max, ")"));
  }
  Ticket ticket = txn::Callers::Capture(caller, co_await runtime::CurrentCancelScope());
  co_return co_await runtime::RunOn(&home_,
                                    SetAtHome(std::move(rules), position, std::move(ticket)));
}

Task<absl::StatusOr<SequencePosition>> Sequences::Read(SequenceRules rules) {
  return runtime::RunOn(&home_, ReadAtHome(std::move(rules)));
}

std::optional<int64_t> Sequences::Take(const SequenceRules& rules, const Drawn& last,
                                       Block* block) const {
  if (block == nullptr || block->reservation().rules != rules) return std::nullopt;
  if (!truetime_.Before(block->reservation().until)) return std::nullopt;
  if (last.elsewhere) {
    // The other node's block may be the later one. Only a new reservation is sure to follow it.
    const int64_t taken = block->last_taken();
    if (rules.increment > 0 ? taken < last.value : taken > last.value) return std::nullopt;
  }
  return block->Take();
}

Task<absl::StatusOr<Sequences::Drawn>> Sequences::NextAtHome(SequenceRules rules, Drawn last,
                                                             Ticket ticket) {
  // A block stays in use while it is refilled.
  if (const auto found = supplies_.find(rules.key); found != supplies_.end()) {
    const std::shared_ptr<Block>& block = found->second->block;
    if (const auto value = Take(rules, last, block.get())) co_return Drawn{*value, block};
  }
  CO_ASSIGN_OR_RETURN(const std::shared_ptr<Supply> supply, co_await IdleSupply(&rules, ticket));
  if (const auto value = Take(rules, last, supply->block.get())) {
    supply->Release();
    co_return Drawn{*value, supply->block};
  }
  absl::StatusOr<Drawn> drawn = co_await Reserve(&rules, supply.get());
  supply->Release();
  // An uncertain reservation leaves at most a gap. The client's transaction has not committed.
  if (absl::IsUnknown(drawn.status())) {
    co_return absl::AbortedError(
        absl::StrCat("could not reserve values of sequence \"", rules.name, "\""));
  }
  co_return drawn;
}

Task<absl::StatusOr<Sequences::Drawn>> Sequences::Reserve(const SequenceRules* rules,
                                                          Supply* supply) {
  const bool far = FetchesAhead(&world_);
  const runtime::Duration lasted = home_.Now() - supply->received;
  uint64_t wanted = std::max(static_cast<uint64_t>(rules->cache), far ? kAheadMin : 1);
  if (supply->block != nullptr && supply->block->left() == 0) {
    wanted = std::max(wanted, NextBlockSize(supply->block->reservation().run.count, lasted));
  }
  supply->quick = lasted < kLease / 8 || supply->DrawsQuickly();
  if (far && supply->block == nullptr) {
    const bool received = co_await ReserveAtLeader(rules, supply, wanted);
    if (received) co_return Drawn{supply->block->reservation().run.first, supply->block};
  }
  Block::Reservation reserved{.rules = *rules};
  const Edit reserve = [&](SequenceCounter* counter) -> absl::Status {
    ASSIGN_OR_RETURN(reserved.run, RunAfter(*rules, counter->position, wanted));
    reserved.version = counter->version;
    ASSIGN_OR_RETURN(reserved.until, EndOfLease(truetime_, far ? kAheadLease : kLease));
    counter->position = {.value = reserved.run[reserved.run.count - 1], .called = true};
    if (reserved.run.count > 1) counter->leases.emplace(node_, reserved.until);
    return absl::OkStatus();
  };
  CO_RETURN_IF_ERROR(
      co_await Change({.rules = rules, .supply = supply, .edit = reserve, .takes_over = true}));
  supply->Install(reserved);
  supply->ahead_until = far ? home_.Now() + kAheadFor : runtime::MonotonicTime::Min();
  co_return Drawn{reserved.run.first, supply->block};
}

// After a failure, the leader may still reserve the block. Nobody uses it, so it is only a gap.
Task<bool> Sequences::ReserveAtLeader(const SequenceRules* rules, Supply* supply, uint64_t wanted) {
  const std::optional<runtime::NodeId> leader = DistantLeaderOf(gateway_, rules->key);
  if (!leader || !world_.level().Allows(runtime::feature::kReservationsAtLeader)) co_return false;
  const absl::StatusOr<Timestamp> end = EndOfLease(truetime_, kAheadLease);
  if (!end.ok()) co_return false;
  const Timestamp until = *end;
  ReservationRequest request;
  request.set_key(rules->key);
  request.set_first(rules->first);
  request.set_increment(rules->increment);
  request.set_min(rules->min);
  request.set_max(rules->max);
  request.set_cycle(rules->cycle);
  request.set_wanted(wanted);
  request.set_lease_until(until.nanoseconds());
  // The leader may wait for one recall, for other nodes' reservations, and for its own commit.
  const runtime::Duration timeout = 2 * kRecallTimeout + 4 * world_.network().round_trip();
  supply->awaited = until;
  const absl::StatusOr<ReservationReply> reply =
      co_await runtime::Call(&world_.network(), kReserve, *leader, std::move(request), timeout);
  supply->awaited.reset();
  if (!reply.ok() || !truetime_.Before(until)) co_return false;
  supply->Install(
      {*rules, {reply->first(), rules->increment, reply->count()}, reply->version(), until});
  supply->ahead_until = home_.Now() + kAheadFor;
  world_.experiments().Probe("sql.sequence_reserved_at_leader");
  co_return true;
}

Task<absl::StatusOr<ReservationReply>> Sequences::ReserveFor(runtime::NodeId caller,
                                                             ReservationRequest request) {
  if (request.increment() == 0 || request.wanted() == 0)
    co_return absl::InvalidArgumentError("a reservation has no increment or no values");
  const SequenceRules rules{.key = request.key(),
                            .name = {},
                            .first = request.first(),
                            .increment = request.increment(),
                            .min = request.min(),
                            .max = request.max(),
                            .cycle = request.cycle()};
  const Timestamp until(request.lease_until());
  ReservationReply reply;
  const Edit reserve = [&](SequenceCounter* counter) -> absl::Status {
    ASSIGN_OR_RETURN(const SequenceRun run, RunAfter(rules, counter->position, request.wanted()));
    reply.set_first(run.first);
    reply.set_count(run.count);
    reply.set_version(counter->version);
    counter->position = {.value = run[run.count - 1], .called = true};
    // The caller may have given up on this call, and reserved a block with a later lease.
    Timestamp& lease = counter->leases.try_emplace(caller.value(), until).first->second;
    lease = std::max(lease, until);
    return absl::OkStatus();
  };
  CO_RETURN_IF_ERROR(co_await Change({.rules = &rules,
                                      .supply = nullptr,
                                      .edit = reserve,
                                      .keeps_block = true,
                                      .takes_over = true,
                                      .for_node = caller.value()}));
  co_return reply;
}

Task<absl::Status> Sequences::SetAtHome(SequenceRules rules, SequencePosition position,
                                        Ticket ticket) {
  CO_ASSIGN_OR_RETURN(const std::shared_ptr<Supply> supply, co_await IdleSupply(&rules, ticket));
  SequenceCounter written;
  const Edit set = [&](SequenceCounter* counter) {
    counter->position = position;
    written = *counter;
    return absl::OkStatus();
  };
  const absl::Status changed = co_await Change({&rules, supply.get(), set});
  supply->Release();
  CO_RETURN_IF_ERROR(changed);
  const RecallRequest request = RecallOf(rules, written.version, RecallRequest::END);
  std::vector<Task<absl::Status>> ends;
  ends.reserve(written.leases.size());
  for (const auto& [node, until] : written.leases) {
    ends.push_back(EndBlockOf(&world_, &truetime_, node, until, request));
  }
  for (const absl::Status& ended : co_await runtime::WhenAll(std::move(ends))) {
    CO_RETURN_IF_ERROR(ended);
  }
  co_return absl::OkStatus();
}

Task<absl::StatusOr<SequencePosition>> Sequences::ReadAtHome(SequenceRules rules) {
  CO_ASSIGN_OR_RETURN(const std::shared_ptr<Supply> supply, co_await IdleSupply(&rules));
  // The supply stays taken, because a refill in between would hide the last value.
  const std::unique_ptr<txn::ReadOnly> reads = gateway_.BeginReadOnly({.single = true});
  const absl::StatusOr<txn::Values> rows = co_await reads->Get({rules.key});
  const std::shared_ptr<const Block> block = supply->block;
  supply->Release();
  CO_RETURN_IF_ERROR(rows.status());
  CO_ASSIGN_OR_RETURN(SequenceCounter counter, CounterOf(rules, rows->front()));
  if (block != nullptr && block->reservation().version == counter.version) {
    counter.position.value = block->last_taken();
  } else if (const std::optional<int64_t> last = co_await Recall(
                 &counter, node_, RecallOf(rules, counter.version, RecallRequest::READ))) {
    counter.position = {.value = *last, .called = true};
  }
  co_return counter.position;
}

Task<absl::StatusOr<std::shared_ptr<Sequences::Supply>>> Sequences::IdleSupply(
    const SequenceRules* rules, Ticket ticket) {
  for (std::shared_ptr<Supply> known;;) {
    std::shared_ptr<Supply> supply = supplies_[rules->key];
    if (supply == nullptr) {
      supply = supplies_[rules->key] = std::make_shared<Supply>();
      supply->idle.Set();
      scope_.Spawn(Maintain(rules->key, supply));
    }
    if (std::exchange(known, supply) != supply) supply->callers.Add(ticket);
    if (supply->idle.is_set()) {
      supply->idle.Reset();
      co_return supply;
    }
    CO_RETURN_IF_ERROR(co_await supply->idle.Wait());
  }
}

// --- The counter ---

Task<absl::Status> Sequences::Change(Update update) {
  if (!update.keeps_block && update.supply->block != nullptr) {
    const std::shared_ptr<Block> block = std::exchange(update.supply->block, nullptr);
    update.returned[block->reservation().version] = block->Seal().first;
  }
  runtime::CancelScope scope(co_await runtime::CurrentCancelScope());
  const txn::Callers* const callers = update.supply != nullptr ? &update.supply->callers : nullptr;
  const txn::Enclosure enclosure(&gateway_, &scope, callers);
  const txn::Gateway::Body attempt = std::bind_front(&Sequences::TryChange, this, &update);
  co_return (co_await runtime::Under(&scope, gateway_.Run(attempt))).status();
}

Task<absl::Status> Sequences::TryChange(Update* update, txn::Transaction* transaction) {
  const SequenceRules& rules = *update->rules;
  Supply* const supply = update->supply;
  if (supply != nullptr) supply->writing = 0;
  CO_ASSIGN_OR_RETURN(const txn::Values rows,
                      co_await transaction->Get({rules.key}, txn::LockMode::kExclusive));
  CO_ASSIGN_OR_RETURN(SequenceCounter counter, CounterOf(rules, rows.front()));
  if (update->takes_over && !update->returned.contains(counter.version)) {
    const std::optional<int64_t> last =
        co_await Recall(&counter, update->for_node.value_or(node_),
                        RecallOf(rules, counter.version, RecallRequest::TAKE_OVER));
    if (last) update->returned[counter.version] = *last;
  }
  if (update->returned.contains(counter.version)) {
    counter.position.value = update->returned.at(counter.version);
  }
  ++counter.version;
  std::erase_if(counter.leases, [this, supply](const auto& lease) {
    return (supply != nullptr && lease.first == node_) || truetime_.After(lease.second);
  });
  gateway_.experiments().Probe("sql.wait.sequence_commit");
  CO_RETURN_IF_ERROR(update->edit(&counter));
  if (supply != nullptr) supply->writing = counter.version;
  co_return transaction->Put(rules.key, EncodeCounter(counter));
}

// --- Blocks that are kept ready ---

Task<void> Sequences::Maintain(storage::Key key, std::shared_ptr<Supply> supply) {
  while (true) {
    if (!(co_await runtime::SleepFor(kLease / 4)).ok()) co_return;
    if (!supply->idle.is_set()) continue;
    const runtime::Duration age = home_.Now() - supply->received;
    if (supply->block == nullptr) break;
    const Timestamp until = supply->block->reservation().until;
    // Near nodes seem far while they are busy. They must not go on writing when they are idle.
    if (home_.Now() >= supply->ahead_until || !FetchesAhead(&world_)) {
      if (!truetime_.Before(until)) break;
    } else if (supply->block->left() < std::max(kAheadMin / 2, supply->DemandIn(2 * kLease)) ||
               !truetime_.Before(until - kAheadLease / 2) || (supply->quick && age > kLease)) {
      supply->idle.Reset();
      const absl::Status refilled = co_await Refill(supply.get());
      supply->Release();
      if (absl::IsNotFound(refilled)) break;
    }
  }
  supply->idle.Reset();
  (co_await Return(supply)).IgnoreError();  // A failure only leaves a gap.
  supply->Release();
  supplies_.erase(key);
}

// Fails with NOT_FOUND if the node should keep no block ready any longer.
Task<absl::Status> Sequences::Refill(Supply* supply) {
  const std::shared_ptr<Block> old = supply->block;
  const SequenceRules& rules = old->reservation().rules;
  const bool quick = supply->DrawsQuickly();
  const uint64_t size = std::max({std::min(supply->DemandIn(4 * kLease), 16 * kSizeMax), kAheadMin,
                                  static_cast<uint64_t>(rules.cache)});
  Block::Reservation reserved{.rules = rules};
  bool continues = false;
  const Edit extend = [&](SequenceCounter* counter) -> absl::Status {
    if (counter->version == 1) return absl::NotFoundError("the sequence is gone");
    continues = counter->version == old->reservation().version + 1;
    if (supply->block != old || !counter->position.called || (!continues && !quick)) {
      return absl::NotFoundError("another node has taken over");
    }
    const uint64_t left = continues ? old->left() : 0;
    reserved.run = RunFrom(rules, *counter, size - std::min(size, left));
    if (left + reserved.run.count <= kAheadMin / 2) return absl::NotFoundError("few values remain");
    reserved.version = counter->version;
    ASSIGN_OR_RETURN(reserved.until, EndOfLease(truetime_, kAheadLease));
    counter->position.value = reserved.run[reserved.run.count - 1];
    counter->leases.emplace(node_, reserved.until);
    return absl::OkStatus();
  };
  CO_RETURN_IF_ERROR(
      co_await Change({.rules = &rules, .supply = supply, .edit = extend, .keeps_block = true}));
  if (supply->block != old) co_return absl::OkStatus();
  const SequenceRun rest = old->Seal();
  if (rest.count < old->reservation().run.count) supply->ahead_until = home_.Now() + kAheadFor;
  if (continues) reserved.run = {rest.first, rest.increment, rest.count - 1 + reserved.run.count};
  supply->Install(reserved);
  supply->quick = quick;
  world_.experiments().Probe("sql.sequence_refilled");
  co_return absl::OkStatus();
}

Task<absl::Status> Sequences::Return(std::shared_ptr<Supply> supply) {
  if (supply->block == nullptr || supply->block->left() == 0) co_return absl::OkStatus();
  const Block::Reservation reserved = supply->block->reservation();
  // Another write would keep the holder of a later block from returning its rest.
  const Edit require_last = [&reserved](SequenceCounter* counter) {
    if (counter->version == reserved.version + 1) return absl::OkStatus();
    return absl::NotFoundError("another node has reserved since, or the sequence is gone");
  };
  co_return co_await Change({&reserved.rules, supply.get(), require_last});
}

Task<std::optional<int64_t>> Sequences::Recall(const SequenceCounter* counter, uint64_t owner,
                                               RecallRequest request) {
  std::vector<Task<absl::StatusOr<RecallReply>>> calls;
  for (const auto& [node, until] : counter->leases) {
    // A block that is kept ready is renewed long before its end.
    if (node == owner || until < truetime_.Now().latest + 2 * kLease) continue;
    const runtime::NodeId holder(static_cast<uint32_t>(node));
    request.set_lease_until(until.nanoseconds());
    if (node == node_) {
      calls.push_back(AnswerRecall(request));
    } else {
      calls.push_back(runtime::Call(&world_.network(), kRecall, holder, request, kRecallTimeout));
    }
  }
  for (const absl::StatusOr<RecallReply>& reply : co_await runtime::WhenAll(std::move(calls))) {
    if (reply.ok() && reply->has_last_taken()) co_return reply->last_taken();
  }
  co_return std::nullopt;
}

Task<absl::StatusOr<RecallReply>> Sequences::AnswerRecall(RecallRequest request) {
  RecallReply reply;
  const auto found = supplies_.find(request.key());
  if (found == supplies_.end()) co_return reply;
  const std::shared_ptr<Supply> supply = found->second;
  // The caller may have seen a commit for this node whose reply is still on its way. If it has seen
  // an older lease, it may hold the lock for which the leader's reservation waits.
  const auto lacks_reply = [&] {
    if (!supply->awaited) return supply->writing != 0 && supply->writing <= request.version();
    return request.purpose() == RecallRequest::END ||
           request.lease_until() >= supply->awaited->nanoseconds();
  };
  while (lacks_reply()) CO_RETURN_IF_ERROR(co_await runtime::SleepFor(kRecallPause));
  if (supply->block == nullptr) co_return reply;
  const uint64_t version = supply->block->reservation().version;
  const bool quick = supply->quick || supply->DrawsQuickly();
  if (request.purpose() == RecallRequest::READ) {
    if (version >= request.version() && !quick) reply.set_last_taken(supply->block->last_taken());
  } else if (version <= request.version() && (request.purpose() == RecallRequest::END || !quick)) {
    const int64_t last = std::exchange(supply->block, nullptr)->Seal().first;
    if (version == request.version()) reply.set_last_taken(last);
    world_.experiments().Probe("sql.sequence_recalled");
  }
  co_return reply;
}

}  // namespace sql

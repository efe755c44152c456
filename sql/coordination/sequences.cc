#include "sql/coordination/sequences.h"

#include <algorithm>
#include <atomic>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/event.h"
#include "runtime/experiments.h"
#include "runtime/run_on.h"
#include "runtime/sleep.h"
#include "runtime/status_macros.h"
#include "runtime/world.h"
#include "sql/types/error.h"
#include "truetime/truetime.h"
#include "txn/gateway/gateway.h"

namespace sql {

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
  bool used_up() const { return taken_ >= run().count; }
  int64_t last_taken() const { return Last(taken_); }

  std::optional<int64_t> Take() {
    const uint64_t index = taken_++;
    return index < run().count ? std::optional(run()[index]) : std::nullopt;
  }
  // Makes all later calls of Take() fail, and returns the last value taken.
  int64_t Seal() { return Last(taken_.exchange(run().count)); }

 private:
  const SequenceRun& run() const { return reservation_.run; }
  int64_t Last(uint64_t taken) const { return run()[std::min(taken, run().count) - 1]; }

  const Reservation reservation_;
  std::atomic<uint64_t> taken_ = 1;  // The first value goes to the session that reserved the block.
};

// This node's state for one sequence that is in use.
struct Sequences::Supply {
  std::shared_ptr<Block> block;
  runtime::MonotonicTime received;  // When `block` became available.
  // Acts as a lock: IdleSupply() resets it, and its caller sets it when `block` is up to date.
  runtime::Event idle;
};

namespace {

// Aims at blocks that last between an eighth and a half of their lease.
uint64_t NextBlockSize(uint64_t size, runtime::Duration lasted) {
  constexpr uint64_t kSizeMax = 1 << 16;
  if (lasted < Sequences::kLease / 8) return std::min(4 * size, kSizeMax);
  return lasted > Sequences::kLease / 2 ? size / 2 : size;
}

absl::StatusOr<SequenceCounter> CounterOf(const SequenceRules& rules,
                                          const std::optional<std::string>& row) {
  if (row) return DecodeCounter(*row);
  return SequenceCounter{.position = {.value = rules.first}};
}

Task<absl::Status> EditCounter(txn::Transaction* transaction, const SequenceRules* rules,
                               std::function<absl::Status(SequenceCounter*)> edit) {
  CO_ASSIGN_OR_RETURN(const txn::Values rows,
                      co_await transaction->Get({rules->key}, txn::LockMode::kExclusive));
  CO_ASSIGN_OR_RETURN(SequenceCounter counter, CounterOf(*rules, rows.front()));
  CO_RETURN_IF_ERROR(edit(&counter));
  co_return transaction->Put(rules->key, EncodeCounter(counter));
}

}  // namespace

Sequences::Sequences(runtime::World* world, truetime::TrueTime* truetime, txn::Gateway* gateway)
    : node_(world->node().value()),
      truetime_(*truetime),
      gateway_(*gateway),
      home_(runtime::Executor::Current()),
      scope_(home_) {}

Task<absl::StatusOr<Sequences::Drawn>> Sequences::Next(SequenceRules rules,
                                                       std::shared_ptr<Block> block) {
  if (const auto value = Take(rules, block.get())) co_return Drawn{*value, std::move(block)};
  co_return co_await runtime::RunOn(&home_, NextAtHome(std::move(rules)));
}

Task<absl::Status> Sequences::Set(SequenceRules rules, SequencePosition position) {
  if (position.value < rules.min || position.value > rules.max) {
    co_return SqlError(
        sqlstate::kNumberOutOfRange,
        absl::StrCat("setval: value ", position.value, " is out of bounds for sequence \"",
                     rules.name, "\" (", rules.min, "..", rules.max, ")"));
  }
  co_return co_await runtime::RunOn(&home_, SetAtHome(std::move(rules), position));
}

Task<absl::StatusOr<SequencePosition>> Sequences::Read(SequenceRules rules) {
  return runtime::RunOn(&home_, ReadAtHome(std::move(rules)));
}

std::optional<int64_t> Sequences::Take(const SequenceRules& rules, Block* block) const {
  if (block == nullptr || block->reservation().rules != rules) return std::nullopt;
  if (!truetime_.Before(block->reservation().until)) return std::nullopt;
  return block->Take();
}

Task<absl::StatusOr<Sequences::Drawn>> Sequences::NextAtHome(SequenceRules rules) {
  CO_ASSIGN_OR_RETURN(const std::shared_ptr<Supply> supply, co_await IdleSupply(&rules));
  if (const auto value = Take(rules, supply->block.get())) {
    supply->idle.Set();
    co_return Drawn{*value, supply->block};
  }
  absl::StatusOr<Drawn> drawn = co_await Reserve(&rules, supply.get());
  supply->idle.Set();
  // An uncertain reservation leaves at most a gap. The client's transaction has not committed.
  if (absl::IsUnknown(drawn.status())) {
    co_return absl::AbortedError(
        absl::StrCat("could not reserve values of sequence \"", rules.name, "\""));
  }
  co_return drawn;
}

Task<absl::StatusOr<Sequences::Drawn>> Sequences::Reserve(const SequenceRules* rules,
                                                          Supply* supply) {
  auto wanted = static_cast<uint64_t>(rules->cache);
  if (supply->block != nullptr && supply->block->used_up()) {
    wanted = std::max(wanted, NextBlockSize(supply->block->reservation().run.count,
                                            home_.Now() - supply->received));
  }
  Block::Reservation reserved{.rules = *rules};
  const Edit reserve = [&](SequenceCounter* counter) -> absl::Status {
    ASSIGN_OR_RETURN(reserved.run, RunAfter(*rules, counter->position, wanted));
    reserved.version = counter->version;
    reserved.until = truetime_.Now().latest + kLease;
    counter->position = {.value = reserved.run[reserved.run.count - 1], .called = true};
    if (reserved.run.count > 1) counter->leases.emplace(node_, reserved.until);
    return absl::OkStatus();
  };
  CO_RETURN_IF_ERROR(co_await Change(rules, supply, reserve));
  supply->block = std::make_shared<Block>(reserved);
  supply->received = home_.Now();
  co_return Drawn{reserved.run.first, supply->block};
}

Task<absl::Status> Sequences::SetAtHome(SequenceRules rules, SequencePosition position) {
  CO_ASSIGN_OR_RETURN(const std::shared_ptr<Supply> supply, co_await IdleSupply(&rules));
  std::map<uint64_t, Timestamp> leases;
  const Edit set = [&](SequenceCounter* counter) {
    counter->position = position;
    leases = counter->leases;
    return absl::OkStatus();
  };
  const absl::Status changed = co_await Change(&rules, supply.get(), set);
  supply->idle.Set();
  CO_RETURN_IF_ERROR(changed);
  for (const auto& lease : leases) {
    gateway_.experiments().Probe("sql.wait.sequence_blocks");
    CO_RETURN_IF_ERROR(co_await truetime_.WaitUntilAfter(lease.second));
  }
  co_return absl::OkStatus();
}

Task<absl::StatusOr<SequencePosition>> Sequences::ReadAtHome(SequenceRules rules) {
  CO_ASSIGN_OR_RETURN(const std::shared_ptr<Supply> supply, co_await IdleSupply(&rules));
  const std::shared_ptr<const Block> block = supply->block;
  const int64_t last_taken = block != nullptr ? block->last_taken() : 0;
  supply->idle.Set();
  const std::unique_ptr<txn::ReadOnly> reads = gateway_.BeginReadOnly({.single = true});
  CO_ASSIGN_OR_RETURN(const txn::Values rows, co_await reads->Get({rules.key}));
  CO_ASSIGN_OR_RETURN(SequenceCounter counter, CounterOf(rules, rows.front()));
  if (block != nullptr && block->reservation().version == counter.version) {
    counter.position.value = last_taken;
  }
  co_return counter.position;
}

Task<absl::StatusOr<std::shared_ptr<Sequences::Supply>>> Sequences::IdleSupply(
    const SequenceRules* rules) {
  for (;;) {
    std::shared_ptr<Supply> supply = supplies_[rules->key];
    if (supply == nullptr) {
      supply = supplies_[rules->key] = std::make_shared<Supply>();
      supply->idle.Set();
      scope_.Spawn(Retire(*rules, supply));
    }
    if (supply->idle.is_set()) {
      supply->idle.Reset();
      co_return supply;
    }
    CO_RETURN_IF_ERROR(co_await supply->idle.Wait());
  }
}

Task<absl::Status> Sequences::Change(const SequenceRules* rules, Supply* supply, Edit edit) {
  const std::shared_ptr<Block> block = std::exchange(supply->block, nullptr);
  const int64_t last_taken = block != nullptr ? block->Seal() : 0;
  const Edit give_up_and_edit = [&](SequenceCounter* counter) {
    const bool is_last_block = block != nullptr && block->reservation().version == counter->version;
    if (is_last_block) counter->position.value = last_taken;
    ++counter->version;
    std::erase_if(counter->leases, [this](const auto& lease) {
      return lease.first == node_ || truetime_.After(lease.second);
    });
    gateway_.experiments().Probe("sql.wait.sequence_commit");
    return edit(counter);
  };
  const absl::StatusOr<Timestamp> committed =
      co_await gateway_.Run([&](txn::Transaction* transaction) {
        return EditCounter(transaction, rules, give_up_and_edit);
      });
  co_return committed.status();
}

Task<void> Sequences::Retire(SequenceRules rules, std::shared_ptr<Supply> supply) {
  do {
    if (!(co_await runtime::SleepFor(kLease / 4)).ok()) co_return;
  } while (!supply->idle.is_set() ||
           (supply->block != nullptr && truetime_.Before(supply->block->reservation().until)));
  if (supply->block != nullptr && !supply->block->used_up()) {
    // The row of a dropped sequence must not be written again. A failure only leaves a gap.
    const Edit require_row = [](SequenceCounter* counter) {
      return counter->version > 1 ? absl::OkStatus() : absl::NotFoundError("the sequence is gone");
    };
    supply->idle.Reset();
    (co_await Change(&rules, supply.get(), require_row)).IgnoreError();
    supply->idle.Set();
  }
  supplies_.erase(rules.key);
}

}  // namespace sql

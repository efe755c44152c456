#include "simulation/protocol/frame/drawn_options.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>
#include <vector>

namespace simulation {

using runtime::Duration;
using namespace std::chrono_literals;

namespace {

// With these sizes, a few rows make a file, and a file has several blocks.
storage::RowFileOptions DrawRowFileOptions(runtime::Random* random) {
  return {.block_rows = OneOf<size_t>(random, {2, 16, 2048}),
          .overlap_max = OneOf<size_t>(random, {1, 3, 8}),
          .open_max = OneOf<size_t>(random, {2, 1024}),
          .folds = random->Chance(0.6),
          .cold_after = OneOf<Duration>(random, {200ms, 2s}),
          .erase_period = OneOf<std::optional<Duration>>(random, {1s, std::nullopt}),
          .fold_bytes_min = OneOf<size_t>(random, {1, 300}),
          .fold_bytes = OneOf<size_t>(random, {1 << 10, 32 << 10})};
}

// The limits beyond which a transaction is refused, each with its small value.
auto RefusingLimits(auto& shards, auto& gateway) {
  return std::array{std::pair(&shards.participant.locks.locks_max, size_t{150}),
                    std::pair(&shards.participant.locks.entries_max, size_t{300}),
                    std::pair(&shards.participant.transactions_max, size_t{5}),
                    std::pair(&shards.coordinator.commits_max, size_t{2}),
                    std::pair(&gateway.transactions_max, size_t{3})};
}

}  // namespace

paxos::HostOptions DrawHostOptions(runtime::Random* random) {
  paxos::HostOptions host;
  const Duration lease = OneOf<Duration>(random, {1s, 2s, 3s});
  host.replica.lease = lease;
  host.replica.renew_every = lease / 4;
  host.support_length = lease / 2;
  host.support_every = lease / 6;
  // The checks of liveness allow three leases of this length. Scenario paxos-slow has the slack.
  host.slack_max = {};
  host.replica.stall_max = lease / 4;
  host.replica.tell_after = OneOf<Duration>(random, {0ms, 2ms, 50ms});
  host.replica.candidacy_max = lease / 6;
  host.replica.open_slots_max = OneOf<size_t>(random, {4, 16, 256, 4096});
  host.replica.open_bytes_max = OneOf<size_t>(random, {8 << 10, 64 << 10, 8 << 20});
  host.replica.message_bytes_max = OneOf<size_t>(random, {256, 4 << 10, 512 << 10});
  host.log.segment_bytes = OneOf<size_t>(random, {16 << 10, 64 << 10, 1 << 20});
  host.log.batch_bytes_max = OneOf<size_t>(random, {1 << 10, 16 << 10, 1 << 20});
  host.log.cache_bytes_max = OneOf<size_t>(random, {0, 4 << 10, 1 << 20});
  host.store.write_buffer_bytes = OneOf<size_t>(random, {64 << 10, 256 << 10});
  host.store.block_cache_bytes = 256 << 10;
  host.log_retained_bytes = OneOf<size_t>(random, {0, 2 << 10, 32 << 10, 16 << 20});
  host.collect_period = OneOf<Duration>(random, {300ms, 1s, 10s});
  host.cut_period = OneOf<Duration>(random, {200ms, 1s, 5s});
  host.apply_pause = OneOf<Duration>(random, {0ms, 2ms, 20ms});
  // Few scenarios write enough to make followers lag by themselves.
  if (host.apply_pause != 2ms) host.busy_entries = 1;
  host.read_lasts = 10ms + 5 * host.apply_pause;
  host.checkpoint_pause = OneOf<Duration>(random, {0ms, 20ms, 500ms, 3s});
  host.apply_bytes_max = OneOf<size_t>(random, {1, 1 << 10, 1 << 20});
  host.fetch_bytes_max = OneOf<size_t>(random, {256, 4 << 10, 1 << 20});
  host.snapshot_chunk_bytes_max = OneOf<size_t>(random, {256, 4 << 10, 1 << 20});
  host.call_timeout = OneOf<Duration>(random, {300ms, 1s, 2s});
  host.join_pause = 200ms;
  host.store.files = DrawRowFileOptions(random);
  return host;
}

paxos::Configuration TwoDataCentres() {
  using enum paxos::MemberRole;
  std::vector<paxos::Member> members;
  for (const paxos::MemberRole role : {kFull, kFull, kWitness, kReadOnly}) {
    const auto id = static_cast<uint32_t>(members.size()) + 1;
    members.push_back({paxos::ReplicaId(id), runtime::NodeId(id), role != kReadOnly, role});
  }
  return {std::move(members), paxos::ReplicaId(5)};
}

void DrawGatewayOptions(runtime::Random* random, txn::GatewayOptions* gateway) {
  gateway->call_max = OneOf<Duration>(random, {2s, 5s, 10s});
  gateway->attempt_max = OneOf<Duration>(random, {300ms, 1s, 2s});
  gateway->hedge_after = OneOf<Duration>(random, {1ms, 20ms, 100ms});
  // The drawn parts may be nearly as large as the log's window.
  gateway->parts_per_file = 1;
  gateway->file_bytes_min = OneOf<size_t>(random, {1, 1, 60, gateway->file_bytes_min});
  gateway->files.block_rows = OneOf<size_t>(random, {4, 16, 2048});
}

void DrawShardOptions(runtime::Random* random, txn::ShardServerOptions* shards,
                      txn::GatewayOptions* gateway) {
  shards->participant.silence_max = OneOf<Duration>(random, {1s, 3s, 6s});
  shards->participant.guard_length = OneOf<Duration>(random, {200ms, 1s, 2s});
  shards->participant.inquire_after = OneOf<Duration>(random, {100ms, 500ms, 1s});
  gateway->keep_alive_every = shards->participant.silence_max / 5;
  shards->coordinator.reports_max = OneOf<Duration>(random, {200ms, 1s, 4s});
  shards->participant.outcome_delay_max = OneOf<Duration>(random, {0ms, 1ms, 20ms});
  shards->coordinator.outcomes_per_message = OneOf<size_t>(random, {1, 3, 256});
  shards->coordinator.outcome_messages_max = OneOf<size_t>(random, {1, 2, 8});
  shards->coordinator.resolve_pause = OneOf<Duration>(random, {50ms, 200ms});
  shards->machine.version_retention = OneOf<Duration>(random, {15s, 3600s});
  shards->machine.recent_outcomes_max = OneOf<size_t>(random, {2, 4'000});
  shards->machine.results_max = OneOf<size_t>(random, {10, 1'000});
  shards->machine.row_cache_bytes = 200 * shards->machine.results_max;
  shards->machine.neighbours_max = shards->machine.recent_outcomes_max == 2 ? 0 : 3;
  shards->machine.checks_cache = true;
  shards->calls.attempt_max = OneOf<Duration>(random, {300ms, 2s});
}

void DrawSmallLimits(runtime::Random* random, paxos::HostOptions* host,
                     txn::ShardServerOptions* shards, txn::GatewayOptions* gateway,
                     bool may_refuse) {
  const auto draw = [random](size_t* limit, size_t small) {
    if (random->Chance(0.3)) *limit = small;
  };
  draw(&host->candidacies_max, 2);
  draw(&host->log_idle_bytes, 0);
  host->log_idle_after = OneOf<Duration>(random, {500ms, host->log_idle_after});
  draw(&host->log_witness_bytes_max, 64 << 10);
  draw(&host->snapshots_out_max, 1);
  draw(&host->snapshots_in_max, 1);
  draw(&host->copied_bytes_per_second, 200'000);
  draw(&host->save_bytes_max, 16 << 10);
  draw(&host->joins_max, 1);
  draw(&host->log.queue_bytes_max, 2 << 10);
  draw(&host->store.write_bytes_max, 100);
  draw(&host->store.queue_bytes_max, 4 << 10);
  txn::LockTableOptions& locks = shards->participant.locks;
  draw(&locks.words_max, OneOf<size_t>(random, {1, 3}));
  draw(&locks.wounds_max, 1);
  draw(&locks.passes_max, 1);
  draw(&shards->participant.ended_max, 20);
  draw(&gateway->parts_per_file, gateway->part_bytes <= 400 ? 3 : 1);
  // These refuse work, so few runs have them.
  if (!may_refuse || random->Chance(0.6)) return;
  for (const auto& [limit, small] : RefusingLimits(*shards, *gateway)) draw(limit, small);
}

bool HasRefusingLimits(const txn::ShardServerOptions& shards, const txn::GatewayOptions& gateway) {
  const txn::ShardServerOptions usual_shards;
  const txn::GatewayOptions usual_gateway;
  return !std::ranges::equal(
      RefusingLimits(shards, gateway), RefusingLimits(usual_shards, usual_gateway),
      [](const auto& limit, const auto& usual) { return *limit.first >= *usual.first; });
}

Duration SnapshotMax(const paxos::HostOptions& host, Duration distance) {
  // The approximate size of a group at the end of a run.
  constexpr size_t kSnapshotBytes = 128 << 10;
  return static_cast<int64_t>(kSnapshotBytes / host.snapshot_chunk_bytes_max) * 3 * distance;
}

}  // namespace simulation

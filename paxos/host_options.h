// The settings of a Host and its parts.
#ifndef PAXOS_HOST_OPTIONS_H_
#define PAXOS_HOST_OPTIONS_H_

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "paxos/kernel/options.h"
#include "runtime/base/time.h"
#include "storage/log/log_store.h"
#include "storage/store/store.h"

namespace storage {
class Salvage;
class WorkReserve;
}  // namespace storage

namespace paxos {

// Returns the ranges of a group's state in which its other records prove that no key exists. They
// are ranges of stored keys, in order. Damage inside them costs nothing (PX-LAST-COPY).
using VacantStateFinder = absl::StatusOr<std::vector<storage::KeyRange>> (*)(storage::Salvage*,
                                                                             storage::GroupId);

struct HostOptions {
  // Tells the hosts of one node apart. Several need a network with a runtime::HostTable.
  int number = 0;
  // Called repeatedly while a merge here waits for a group that is on another host.
  std::function<void(storage::GroupId)> needs_group = nullptr;
  // Shared by all groups, except for `self`.
  ReplicaOptions replica;
  std::string log_directory = "log";
  storage::LogStoreOptions log;
  // The directory defaults to "store". The host sets its callbacks itself.
  storage::StoreOptions store;
  // Shared by the hosts of a node. If null, a full disk has no room for any write (PX-DISK-FULL).
  std::shared_ptr<storage::WorkReserve> work_reserve = nullptr;
  // If null, any damage to a group's state makes the state unusable.
  VacantStateFinder find_vacant_state = nullptr;
  // Called with the cause while Host::Open() waits for a file that cannot be read. May be null.
  std::function<void(const absl::Status&)> waits_for_disk = nullptr;

  // How long a support lasts between near and idle nodes, and how often it is renewed (PX-SUPPORT).
  // Failover waits for the support to expire. With a length of 0 it waits for the whole lease.
  Duration support_length = std::chrono::milliseconds(900);
  Duration support_every = std::chrono::milliseconds(200);
  // The most that a node adds to its leases and supports after it has lost some (PX-SLACK).
  Duration slack_max = std::chrono::seconds(6);
  // A host that has saved no entry and had no use for this time *rests*: joint renewals are no
  // longer saved, and safe times stand still (PX-REST). With 0, a host never rests.
  Duration rest_after{0};

  // Timers more than two periods away are rounded to the end of a period, so that the messages of
  // all groups share a batch. 0 selects a thirtieth of the lease.
  Duration tick_period{0};

  // The limit on concurrent elections. Without it, thousands of groups that lose their leader at
  // once would make each other time out.
  size_t candidacies_max = 256;

  // How much applied log each group keeps, so that a briefly absent follower needs no snapshot.
  // Logs are truncated every `cut_period`.
  size_t log_retained_bytes = 16 << 20;
  // A log of over `log_idle_bytes` also loses the entries that all members have had for this time.
  Duration log_idle_after = std::chrono::seconds(15);
  size_t log_idle_bytes = 256 << 10;
  // How much log is kept after a snapshot that is being sent. Without those entries, the receiver
  // would need one snapshot after another under steady writes.
  size_t log_given_bytes_max = 1 << 30;
  // How much log a witness keeps for a full member that lags (PX-WITNESS-LOG). Beyond the size of a
  // shard, copying its rows costs less.
  size_t log_witness_bytes_max = 256 << 20;
  Duration cut_period = std::chrono::seconds(1);
  // The interval of garbage collection. It is short, so that most old versions are deleted before
  // LevelDB compacts them. The pause after a pass is at least `collect_rest` times its duration.
  Duration collect_period = std::chrono::seconds(1);
  int collect_rest = 10;

  // The batching delay for applying entries that no caller is waiting for.
  Duration apply_pause = std::chrono::milliseconds(2);
  // A follower may lag (PX-LAG) while its host saves `busy_entries` in a tenth of a second, unless
  // it was read within `read_lasts`. It then applies once in each `lagging_apply_period`.
  size_t busy_entries = 10;
  Duration read_lasts = std::chrono::milliseconds(250);
  Duration lagging_apply_period = std::chrono::milliseconds(48);
  // The longest delay of a checkpoint (StateMachine::NeedsCheckpoint()). A longer delay means more
  // replay after a crash, but short-lived state is never written. 0 checkpoints every batch.
  Duration checkpoint_pause = std::chrono::milliseconds(500);
  // The size limit of one applied batch.
  size_t apply_bytes_max = 1 << 20;
  // The size limits of a catch-up reply and of a snapshot chunk.
  size_t fetch_bytes_max = 1 << 20;
  size_t snapshot_chunk_bytes_max = 256 << 10;
  Duration call_timeout = std::chrono::seconds(2);
  // The timeout for fetching a snapshot chunk, which needs a large disk read.
  Duration chunk_timeout() const { return 4 * call_timeout; }
  // The delay between catch-up attempts when no member answers.
  Duration catch_up_pause = std::chrono::milliseconds(200);

  // Limits on concurrent outgoing and incoming snapshots. An outgoing snapshot is dropped after
  // `snapshot_idle_max` without a request.
  size_t snapshots_out_max = 4;
  size_t snapshots_in_max = 2;
  // The combined rate limit of incoming snapshots; 0 means no limit.
  size_t copied_bytes_per_second = 60'000'000;
  Duration snapshot_idle_max = std::chrono::seconds(30);

  // PX-VERIFY: the first pass over the store's files begins `verify_after` after the start. The
  // others begin once in each `verify_period`, unless this rate makes them take longer.
  Duration verify_after = std::chrono::minutes(10);
  Duration verify_period = std::chrono::hours(24);
  size_t verified_bytes_per_second = 4'000'000;

  // The limit on bytes waiting for the log. Above it, messages are dropped and senders retransmit.
  size_t save_bytes_max = 32 << 20;
  // The limit on concurrent requests to join groups, and the delay after a refused request.
  size_t joins_max = 16;
  Duration join_pause = std::chrono::milliseconds(500);
  // How long a proposal waits for a lease to be renewed, or for a planned hand-over.
  Duration hand_over_max = std::chrono::seconds(1);
};

}  // namespace paxos

#endif  // PAXOS_HOST_OPTIONS_H_

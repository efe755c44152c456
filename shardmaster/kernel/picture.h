// Picture: the shard master's snapshot of the cluster and of the operators' settings. It is the
// input of Decide() (decide.h).
//
// It is built from the nodes' replies, so it may be stale, and it omits shards without a leader.
// Each order therefore names the state that it was computed from (SH-FENCE).
#ifndef SHARDMASTER_KERNEL_PICTURE_H_
#define SHARDMASTER_KERNEL_PICTURE_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "paxos/kernel/configuration.h"
#include "runtime/base/strong_id.h"
#include "shardmaster/kernel/key_layout.h"
#include "shardmaster/kernel/named_placement.h"
#include "shardmaster/kernel/node_load.h"
#include "shardmaster/kernel/shard_load.h"
#include "shardmaster/kernel/splits/part.h"
#include "storage/ids.h"
#include "storage/key_set.h"

namespace shardmaster {

// The placement rules for the shards of a key range, or the cluster's defaults.
struct Rules {
  // An even count is rounded down, because the extra replica would tolerate no more failures.
  size_t replicas = 3;
  // The zones allowed for replicas. If empty, all are allowed.
  std::vector<std::string> zones = {};
  // The preferred zone for the leader, or empty for no preference.
  std::string leader_zone = {};
  // A range above `bytes_max` is halved. Neighbours that total less than `bytes_min` are merged.
  uint64_t bytes_max = uint64_t{256} << 20;
  uint64_t bytes_min = uint64_t{32} << 20;
  // If set, it alone decides the members and the leader. `replicas` is then its number of votes.
  std::optional<NamedPlacement> placement = {};

  friend bool operator==(const Rules&, const Rules&) = default;
};

struct Picture {
  enum class Standing : uint8_t {
    kAlive,
    kSilent,  // Not answering. The node keeps its replicas but receives no new ones.
    kGone,    // Considered dead. The node's replicas are replaced.
  };
  struct Node {
    runtime::NodeId node;
    std::string zone = {};
    Standing standing = Standing::kAlive;
    // All replicas must move off this node.
    bool drained = false;
    // False if the node did not answer in this round, or has trouble with its clock or disk.
    bool can_lead = true;
    NodeLoad load = {};
    int loops = 1;  // Its event loops for shards.
    std::string region = {};
  };
  struct Rejoin {
    storage::GroupId taker;
    std::string why;
  };
  struct Shard {
    storage::GroupId group;
    storage::KeySet keys = {};
    uint64_t generation = 1;
    paxos::Configuration configuration;
    storage::Slot configured_at = {};
    runtime::NodeId leader;
    ShardLoad load = {};
    // Live nodes that lack their voting replica, because it was lost or never created.
    std::vector<runtime::NodeId> absent = {};
    // Silent nodes whose full voter lags beyond the witnesses' logs. Such a replica is no longer a
    // second copy of the rows, and is replaced without waiting (PX-WITNESS-LOG).
    std::vector<runtime::NodeId> outrun = {};
    // Live nodes whose read-only replica is still receiving its copy of the rows.
    std::vector<runtime::NodeId> filling = {};
    // None of its keys is in use.
    bool unused = false;
    // Its load does not move it: an operator has just done so, or its split is on trial.
    bool held = false;
    // The shard loop of its replicas. If it is `scattered`, some of them have yet to go there.
    int loop = 0;
    bool scattered = false;
    // It has rows of a table that a user has split, or that has shards of its own.
    bool by_hand = false;
    // SplitTrials sets these. The shard has these parts of a split that is on trial. Or its split
    // is being undone, or has been undone lately.
    std::vector<Part> parts = {};
    std::optional<Rejoin> rejoins = {};
    bool stays_whole = false;
  };
  // A key range with its own rules, which therefore gets its own shards.
  struct Place {
    storage::KeyRange range;
    Rules rules;
  };
  // An operator's request to move the replica of `group` from one node to another.
  struct Move {
    storage::GroupId group;
    runtime::NodeId from;
    runtime::NodeId to;
  };

  std::vector<Node> nodes = {};
  // The shards, sorted by their first keys.
  std::vector<Shard> shards = {};
  Rules rules = {};
  // Sorted by range, without overlaps.
  std::vector<Place> places = {};
  std::vector<Move> moves = {};
  // Requested shard boundaries, sorted. Automatic merges never remove them.
  std::vector<storage::Key> cuts = {};
  // Sorted keys at which the master splits the shards.
  std::vector<storage::Key> due_cuts = {};
  // Sorted keys that no shard may span: the start and the end of each range that is kept apart.
  std::vector<storage::Key> edges = {};
  // The sorted ids of the tables that have local reads from the master, and so have edges. Those in
  // the second list must not get them for now (SH-COMMON).
  std::vector<uint64_t> common = {};
  std::vector<uint64_t> not_common = {};
  // Requested cuts among keys that are no longer in use.
  std::vector<storage::Key> obsolete_cuts = {};
  // Where the system's rows end, if the first shard also has tables. Otherwise it is empty.
  storage::Key system_end = {};
  // As in RangeWishes. `used` is sorted, and may be empty if no shard has samples.
  std::vector<storage::KeyRange> used = {};
  KeyLayout layout = {};
  // SplitTrials needs this master to stay, so no load moves the leader of the first shard.
  bool keeps_master = false;

  // Limits for each node (SH-PACE): the copies that it sends at a time, those that it receives,
  // and the leaders that it hands over in a round.
  size_t copies_max = 4;
  size_t leads_max = 16;
  // Whether the cluster's level allows witnesses and read-only replicas.
  bool roles = true;
  // Whether merges are enabled (SH-MERGE).
  bool merges = true;
  // Whether the cluster's level allows a shard to have several ranges (SH-RANGES).
  bool range_sets = false;
  // Whether it allows a split into two sets of ranges (SH-SPLIT).
  bool splits_into_sets = false;
  // The rate (requests per second) of a hot shard. Lower limits for splits and merges are
  // fractions of it.
  double requests_max = 5000;
};

struct RangeOfShard {
  storage::KeyRange range;
  size_t shard;  // An index into Picture::shards.
};
// Returns the ranges of all shards, sorted by their first keys.
std::vector<RangeOfShard> ListRanges(const Picture& picture);

}  // namespace shardmaster

#endif  // SHARDMASTER_KERNEL_PICTURE_H_

// Picture: a cluster as the shard master sees it at one moment, and what people want of it. Decide() makes orders
// of it (decide.h).
//
// It comes from what nodes answered just now, so it may have holes (a shard without a leader is missing) and may
// be out of date: each order names what it was computed from (SH-FENCE).
#ifndef SHARDMASTER_KERNEL_PICTURE_H_
#define SHARDMASTER_KERNEL_PICTURE_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "paxos/kernel/configuration.h"
#include "runtime/strong_id.h"
#include "shardmaster/kernel/shard_load.h"
#include "storage/ids.h"
#include "storage/key_range.h"

namespace shardmaster {

// What is wanted of the shards of a table, or of all.
struct Rules {
  // Odd, or the next odd number below counts: one more replica would not bear more failures.
  size_t replicas = 3;
  // Where they may be; empty: anywhere.
  std::vector<std::string> zones = {};
  // Where the leader is to be, if a replica there can lead; empty: anywhere.
  std::string leader_zone = {};
  // A larger shard is split. Two neighbours that have less than `bytes_min` together become one.
  uint64_t bytes_max = uint64_t{256} << 20;
  uint64_t bytes_min = uint64_t{32} << 20;

  friend bool operator==(const Rules&, const Rules&) = default;
};

struct Picture {
  enum class Standing : uint8_t {
    kAlive,
    kSilent,  // It gets nothing new, and keeps what it has.
    kGone,    // It has been silent for so long that it gets replaced.
  };
  struct Node {
    runtime::NodeId node;
    std::string zone = {};
    Standing standing = Standing::kAlive;
    // It is to have no replicas.
    bool drained = false;
  };
  struct Shard {
    storage::GroupId group;
    storage::KeyRange range = {};
    uint64_t generation = 1;
    paxos::Configuration configuration;
    storage::Slot configured_at = {};
    runtime::NodeId leader;
    ShardLoad load = {};
    // Nodes that live and do not have the replica that votes there: its disk was lost, or it was never made.
    std::vector<runtime::NodeId> absent = {};
    // None of its keys belongs to an existing table or index.
    bool unused = false;
  };
  // Keys with rules of their own, which get shards of their own.
  struct Place {
    storage::KeyRange range;
    Rules rules;
  };
  // Asked for by hand: the replica of `group` on node `from` is to be on `to`.
  struct Move {
    storage::GroupId group;
    runtime::NodeId from;
    runtime::NodeId to;
  };

  std::vector<Node> nodes = {};
  // Ascending by range.
  std::vector<Shard> shards = {};
  Rules rules = {};
  // Ascending; they do not overlap.
  std::vector<Place> places = {};
  std::vector<Move> moves = {};
  // Where people wanted shards to begin, ascending: these are not merged away.
  std::vector<storage::Key> cuts = {};
  // Requested cuts whose table was dropped or truncated.
  std::vector<storage::Key> obsolete_cuts = {};

  // Shards that are copied to a new replica at the same time, and leads that change hands at once.
  size_t copies_max = 4;
  size_t leads_max = 16;
  // Whether neighbours can become one (SH-MERGE).
  bool merges = true;
  // A shard with more requests a second is split if it is a large part of what its node leads, and there are others.
  double requests_max = 5000;
};

}  // namespace shardmaster

#endif  // SHARDMASTER_KERNEL_PICTURE_H_

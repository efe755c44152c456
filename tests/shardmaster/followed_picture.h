// Test helpers that model a cluster by applying the shard master's orders to a picture.
#ifndef TESTS_SHARDMASTER_FOLLOWED_PICTURE_H_
#define TESTS_SHARDMASTER_FOLLOWED_PICTURE_H_

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "shardmaster/kernel/order.h"
#include "shardmaster/kernel/picture.h"

namespace shardmaster {

// An idle node.
Picture::Node On(uint32_t node, std::string zone);

// Builds adjacent shards with pinned boundaries and replicas on `nodes`. The first node leads all.
Picture FoundedBy(std::vector<runtime::NodeId> nodes, uint64_t shards);
// Returns the start key of a shard built by FoundedBy().
storage::Key KeyOf(uint64_t shard);

// Returns samples that read these keys in turns.
std::vector<txn::LoadSample> SamplesOf(const std::vector<storage::Key>& keys);

// Applies one order. Another voter succeeds a removed leader, and a split halves the load.
void Follow(const Order& order, Picture* picture);
// Applies orders until none remain, calling `judge` after each round. Returns its complaint, an
// error if the orders never stop, or "" on success.
std::string FollowToRest(Picture* picture,
                         const std::function<std::string(const Picture&)>& judge = nullptr);
// Like FollowToRest(), but fails the test on an error.
void FollowAll(Picture* picture);

// The total weight of the replicas, and the number of leaders, per node, including empty nodes.
std::map<runtime::NodeId, double> ReplicaWeights(const Picture& picture);
std::map<runtime::NodeId, double> LeadCounts(const Picture& picture);
// Returns the largest weight minus the smallest.
double Spread(const std::map<runtime::NodeId, double>& weights);

}  // namespace shardmaster

#endif  // TESTS_SHARDMASTER_FOLLOWED_PICTURE_H_

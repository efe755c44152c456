// Pictures whose orders are followed: what would become of a cluster that does as the shard master says.
#ifndef TESTS_SHARDMASTER_FOLLOWED_PICTURE_H_
#define TESTS_SHARDMASTER_FOLLOWED_PICTURE_H_

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "shardmaster/kernel/order.h"
#include "shardmaster/kernel/picture.h"

namespace shardmaster {

Picture::Node On(uint32_t node, std::string zone);

// Shards "a", "b", ... next to each other, with replicas on these nodes; the first one leads. People wanted them so.
Picture FoundedBy(std::vector<runtime::NodeId> nodes, uint64_t shards);
// The key that begins a shard of FoundedBy().
storage::Key KeyOf(uint64_t shard);

// What becomes of an order; a leader that is removed is followed by some other voter. Halves have half of the load.
void Follow(const Order& order, Picture* picture);
// Until there are none. What is wrong: with the picture after a round, as `judge` finds it, or that there is no end; empty
// if nothing is.
std::string FollowToRest(Picture* picture,
                         const std::function<std::string(const Picture&)>& judge = nullptr);
// The same where nothing may be wrong.
void FollowAll(Picture* picture);

// By node, with those that have none.
std::map<runtime::NodeId, double> ReplicaWeights(const Picture& picture);
std::map<runtime::NodeId, double> LeadWeights(const Picture& picture);
// Between the most and the least.
double Spread(const std::map<runtime::NodeId, double>& weights);

}  // namespace shardmaster

#endif  // TESTS_SHARDMASTER_FOLLOWED_PICTURE_H_

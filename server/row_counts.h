// RowCounts: estimates the rows in key ranges for the SQL planner.
//
// Any replica can give an estimate. Other nodes are asked only for shards without a local replica.
//
// Place:       one per node, on its loop. The constructor's arguments outlive it.
#ifndef SERVER_ROW_COUNTS_H_
#define SERVER_ROW_COUNTS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cluster/loops/shard_loops.h"
#include "runtime/tasks/task.h"
#include "runtime/world/network.h"
#include "sql/engine/frame/shared/counted_tables.h"
#include "txn/calls/shard_map.h"

namespace isochron::server {
class CountRowsReply;
class CountRowsRequest;
}  // namespace isochron::server

namespace server {

class RowCounts final : public sql::RowCounter {
 public:
  RowCounts(runtime::World* world, const txn::ShardMap* map) : world_(*world), map_(*map) {}

  // Starts serving requests. `loops` must stay open until Close().
  void Start(cluster::ShardLoops* loops);
  void Close();

  // Fails with UNAVAILABLE if a node does not answer. A retry may pick another replica.
  runtime::Task<absl::StatusOr<std::vector<uint64_t>>> Count(
      std::vector<storage::KeyRange> ranges) override;

 private:
  // The request for one node, with the subranges that it should count.
  struct Question;

  absl::StatusOr<std::map<runtime::NodeId, Question>> MakeQuestions(
      const std::vector<storage::KeyRange>& ranges);
  runtime::Task<absl::Status> Ask(runtime::NodeId node, Question question,
                                  std::vector<uint64_t>* rows);
  runtime::Task<absl::StatusOr<isochron::server::CountRowsReply>> Answer(
      isochron::server::CountRowsRequest request);

  runtime::World& world_;
  const txn::ShardMap& map_;
  cluster::ShardLoops* loops_ = nullptr;
  runtime::Network::Registration answering_;
};

}  // namespace server

#endif  // SERVER_ROW_COUNTS_H_

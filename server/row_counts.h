// RowCounts: about how many rows ranges of keys have, for the planner of SQL (sql/session/counted_tables.h).
//
// Any replica can tell. This node's own are asked first, and others for the shards that it has none of.
//
// Place:       one per node, on its loop. All outlive it.
#ifndef SERVER_ROW_COUNTS_H_
#define SERVER_ROW_COUNTS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "paxos/host.h"
#include "runtime/network.h"
#include "runtime/task.h"
#include "sql/session/counted_tables.h"
#include "txn/calls/shard_map.h"

namespace isochron::server {
class CountRowsReply;
class CountRowsRequest;
}  // namespace isochron::server

namespace server {

class RowCounts final : public sql::RowCounter {
 public:
  RowCounts(runtime::World* world, const txn::ShardMap* map) : world_(*world), map_(*map) {}

  // Begins to answer. The host is there until Close().
  void Start(paxos::Host* host);
  void Close();

  // UNAVAILABLE: a node that was asked did not answer. The next time it may be another one.
  runtime::Task<absl::StatusOr<std::vector<uint64_t>>> Count(
      std::vector<storage::KeyRange> ranges) override;

 private:
  // Parts of ranges that one node is asked for.
  struct Question;

  absl::StatusOr<std::map<runtime::NodeId, Question>> MakeQuestions(
      const std::vector<storage::KeyRange>& ranges);
  runtime::Task<absl::Status> Ask(runtime::NodeId node, Question question,
                                  std::vector<uint64_t>* rows);
  runtime::Task<absl::StatusOr<isochron::server::CountRowsReply>> Answer(
      isochron::server::CountRowsRequest request);

  runtime::World& world_;
  const txn::ShardMap& map_;
  paxos::Host* host_ = nullptr;
  runtime::Network::Registration answering_;
};

}  // namespace server

#endif  // SERVER_ROW_COUNTS_H_

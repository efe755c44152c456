// NewShards: founds shards for tables that are to have their own, and tells the shard master where tables want theirs
// (sql/schema/table_shards.h).
//
// Their numbers are taken and their rows written in one transaction. Then all nodes are told, and those that
// are to have replicas make them; who is down does so when it hears of it.
//
// Place:       one per node, on its loop. All outlive it.
#ifndef SHARDMASTER_NEW_SHARDS_H_
#define SHARDMASTER_NEW_SHARDS_H_

#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cluster/founder.h"
#include "cluster/shard_directory.h"
#include "paxos/host.h"
#include "runtime/network.h"
#include "runtime/task.h"
#include "shardmaster/master.h"
#include "sql/schema/table_shards.h"
#include "txn/gateway/gateway.h"

namespace isochron::server {
class FoundReply;
class FoundRequest;
}  // namespace isochron::server

namespace shardmaster {

class NewShards final : public sql::TableShards {
 public:
  NewShards(runtime::World* world, cluster::ShardDirectory* directory, txn::Gateway* gateway,
            ShardMaster* master, cluster::Founder* founder);

  // Begins to answer. The host is there until Close().
  void Start(paxos::Host* host);
  void Close() { answering_ = {}; }

  runtime::Task<absl::Status> Found(std::vector<storage::KeyRange> ranges) override;
  runtime::Task<absl::Status> Place(sql::TableId table, sql::TablePlacement placement) override;

 private:
  // Ends when a majority of each has been made.
  runtime::Task<absl::Status> TellAll(std::vector<cluster::ShardRecord> shards);
  // Whether it has made what it is to have.
  runtime::Task<absl::Status> Tell(runtime::NodeId node, std::vector<cluster::ShardRecord> shards);
  runtime::Task<absl::StatusOr<isochron::server::FoundReply>> Answer(
      isochron::server::FoundRequest request);

  runtime::World& world_;
  cluster::ShardDirectory& directory_;
  txn::Gateway& gateway_;
  ShardMaster& master_;
  cluster::Founder& founder_;
  paxos::Host* host_ = nullptr;
  runtime::Network::Registration answering_;
};

}  // namespace shardmaster

#endif  // SHARDMASTER_NEW_SHARDS_H_

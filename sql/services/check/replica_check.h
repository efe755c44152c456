// ReplicaCheck: reads a range from each replica of its shards, a page at a time, and compares the
// keys and values at one timestamp. A replica that cannot be read is a problem too. Those reads may
// come from a cache, so each replica also verifies the range in its files (PX-VERIFY).
//
// Resuming:    between two steps, the Progress has all that another ReplicaCheck needs to go on.
// Concurrency: the loop of the gateway, and one call at a time.
#ifndef SQL_SERVICES_CHECK_REPLICA_CHECK_H_
#define SQL_SERVICES_CHECK_REPLICA_CHECK_H_

#include <map>
#include <set>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "runtime/world/world.h"
#include "sql/services/check/problems.h"
#include "txn/calls/shard_map.h"
#include "txn/gateway/gateway.h"

namespace sql::check {

class ReplicaCheck {
 public:
  // The arguments outlive this object. The catalog only names keys.
  ReplicaCheck(runtime::World* world, txn::Gateway* gateway, const Catalog* catalog,
               pb::Progress* progress, Problems* problems)
      : world_(*world),
        gateway_(*gateway),
        catalog_(*catalog),
        progress_(*progress),
        problems_(*problems) {}

  // Compares the next page of the keys that start with an id. Returns whether it was the last.
  runtime::Task<absl::StatusOr<bool>> Step(ObjectId id);

 private:
  // What the replicas of one shard have answered.
  struct Answers {
    txn::ShardLocation shard;
    txn::Key end;  // All pages are complete below this key.
    std::map<runtime::NodeId, txn::ScanPage> pages = {};
    std::map<runtime::NodeId, absl::Status> failures = {};
  };

  runtime::Task<absl::StatusOr<Answers>> Ask(const Object* owner, txn::KeyRange range);
  // Reports the damaged files that hold `range` on a node, unless that is done.
  runtime::Task<absl::Status> VerifyFiles(const Object* owner, runtime::NodeId node,
                                          storage::GroupId group, txn::KeyRange range);
  void GiveUp(const Object* owner, const Answers& answers);
  void Compare(const Object* owner, const Answers& answers);

  runtime::World& world_;
  txn::Gateway& gateway_;
  const Catalog& catalog_;
  pb::Progress& progress_;
  Problems& problems_;
  std::set<std::pair<storage::GroupId, runtime::NodeId>> unreadable_;
  std::map<runtime::NodeId, txn::KeyRange> verified_;  // The last range of each node.
};

}  // namespace sql::check

#endif  // SQL_SERVICES_CHECK_REPLICA_CHECK_H_

// Sequences: hands out the values of sequences on one node.
//
// Counter:     one row per sequence, changed in separate transactions. As in PostgreSQL, a rollback
//              returns no values, and nextval() never waits for another session's transaction.
// Blocks:      a node reserves a block of values, which all its sessions share. The first block has
//              one value, so a sequence that is used slowly counts 1, 2, 3 over the whole cluster.
//              Blocks grow with the demand.
// Leases:      a block is valid for kLease. Set() recalls the other nodes' blocks or waits for them
//              to expire, so no node hands out an old value after it returns, even one cut off.
// Ahead:       where a reservation crosses a long distance, a node keeps a block ready and renews
//              it in the background (SQ-AHEAD). Another node that needs a value recalls that block
//              first, so slow use still counts 1, 2, 3.
// Distance:    a node without a block asks the counter's leader in another region to reserve one
//              for it, which takes one trip.
// Order:       a session's values follow each other, even if it draws them on several nodes.
// Gaps:        the unused rest of a block is returned, unless another node has reserved since.
// Concurrency: Close() on the loop that created the object; all else on any loop.
#ifndef SQL_ENGINE_COORDINATION_SEQUENCES_H_
#define SQL_ENGINE_COORDINATION_SEQUENCES_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "runtime/tasks/task_scope.h"
#include "runtime/world/network.h"
#include "sql/engine/coordination/sequence_counter.h"
#include "txn/gateway/read_write/enclosure.h"

namespace isochron::sql {
class RecallReply;
class RecallRequest;
class ReservationReply;
class ReservationRequest;
}  // namespace isochron::sql
namespace runtime {
class World;
}
namespace truetime {
class TrueTime;
}
namespace txn {
class Gateway;
class Transaction;
}  // namespace txn

namespace sql {

class Sequences {
 public:
  static constexpr runtime::Duration kLease = std::chrono::seconds(1);
  // The lease of a block that is kept ready, and for how long after its last use it is renewed.
  static constexpr runtime::Duration kAheadLease = std::chrono::seconds(10);
  static constexpr runtime::Duration kAheadFor = std::chrono::minutes(10);

  class Block;
  // A session keeps the block of its last value. It then draws without leaving its loop.
  struct Drawn {
    int64_t value = 0;
    std::shared_ptr<Block> block = {};
    bool elsewhere = false;  // A forwarded statement has carried the value from another node.
  };

  // The arguments must outlive this object.
  Sequences(runtime::World* world, truetime::TrueTime* truetime, txn::Gateway* gateway);
  // Returns the blocks that are kept ready, if their counters answer soon.
  runtime::Task<void> Close();

  // Implements nextval(). `last` is the session's last result, if it has one. `caller` is the
  // gateway of the caller's loop, if a transaction there may wait for the call (TX-INNER).
  runtime::Task<absl::StatusOr<Drawn>> Next(SequenceRules rules, Drawn last,
                                            const txn::Gateway* caller = nullptr);
  // Implements setval(). Fails with 22003 if the value is out of bounds.
  runtime::Task<absl::Status> Set(SequenceRules rules, SequencePosition position,
                                  const txn::Gateway* caller = nullptr);
  // Returns a position at or after every value handed out. It is exact unless another node holds a
  // block for quick use.
  runtime::Task<absl::StatusOr<SequencePosition>> Read(SequenceRules rules);

 private:
  struct Supply;
  struct Update;
  using Ticket = txn::Callers::Ticket;
  using Edit = std::function<absl::Status(SequenceCounter*)>;

  std::optional<int64_t> Take(const SequenceRules& rules, const Drawn& last, Block* block) const;

  // These run on `home_`.
  runtime::Task<absl::StatusOr<Drawn>> NextAtHome(SequenceRules rules, Drawn last, Ticket ticket);
  runtime::Task<absl::Status> SetAtHome(SequenceRules rules, SequencePosition position,
                                        Ticket ticket);
  runtime::Task<absl::StatusOr<SequencePosition>> ReadAtHome(SequenceRules rules);
  // Waits until this node is not changing the sequence's counter.
  runtime::Task<absl::StatusOr<std::shared_ptr<Supply>>> IdleSupply(const SequenceRules* rules,
                                                                    Ticket ticket = nullptr);
  runtime::Task<absl::StatusOr<Drawn>> Reserve(const SequenceRules* rules, Supply* supply);
  // Gives the supply a block from a distant leader. Returns false if there is none, or it fails.
  runtime::Task<bool> ReserveAtLeader(const SequenceRules* rules, Supply* supply, uint64_t wanted);
  runtime::Task<absl::StatusOr<isochron::sql::ReservationReply>> ReserveFor(
      runtime::NodeId caller, isochron::sql::ReservationRequest request);
  // Changes the counter in one transaction. The caller has taken the update's supply.
  runtime::Task<absl::Status> Change(Update update);
  runtime::Task<absl::Status> TryChange(Update* update, txn::Transaction* transaction);
  // Asks the nodes that keep a block ready, but `owner`, for the last value that was handed out.
  runtime::Task<std::optional<int64_t>> Recall(const SequenceCounter* counter, uint64_t owner,
                                               isochron::sql::RecallRequest request);
  // Keeps a block ready while that pays. Then returns the rest of it, and forgets the supply.
  runtime::Task<void> Maintain(storage::Key key, std::shared_ptr<Supply> supply);
  runtime::Task<absl::Status> Refill(Supply* supply);
  runtime::Task<absl::Status> Return(std::shared_ptr<Supply> supply);
  runtime::Task<absl::StatusOr<isochron::sql::RecallReply>> AnswerRecall(
      isochron::sql::RecallRequest request);

  runtime::World& world_;
  const uint64_t node_;
  truetime::TrueTime& truetime_;
  txn::Gateway& gateway_;
  runtime::Executor& home_;
  std::map<storage::Key, std::shared_ptr<Supply>> supplies_;
  runtime::TaskScope scope_;
  runtime::Network::Registration recalls_;
  runtime::Network::Registration reservations_;
};

}  // namespace sql

#endif  // SQL_ENGINE_COORDINATION_SEQUENCES_H_

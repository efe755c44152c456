// NodeLease: a lease that this node holds in some system row, such as that of a job (LV-RECORD).
//
// The holder writes the lease once, and the node's liveness record then keeps it alive. The holder
// writes it again only while it is not kept(): after the node's incarnation has ended, and always
// below level 3. That write must lock the row, and fail if another node has taken the work away.
//
// Concurrency: the gateway's loop, one write at a time. until() and the destructor on any loop.
#ifndef SQL_ENGINE_LIVENESS_NODE_LEASE_H_
#define SQL_ENGINE_LIVENESS_NODE_LEASE_H_

#include <cstdint>
#include <functional>
#include <memory>

#include "absl/status/status.h"
#include "runtime/base/time.h"
#include "runtime/tasks/event.h"
#include "runtime/tasks/task.h"
#include "sql/engine/liveness/liveness_rows.h"
#include "sql/engine/liveness/node_liveness.h"

namespace sql {

class NodeLease {
 public:
  // Puts the mark into the row. It is called once in each attempt of the transaction.
  using Store = std::function<runtime::Task<absl::Status>(LeaseMark, txn::Transaction*)>;

  NodeLease(NodeLiveness* liveness, txn::Gateway* gateway, LeaseTerms terms);
  ~NodeLease() { End(/*row_is_clear=*/false); }
  NodeLease(const NodeLease&) = delete;
  NodeLease& operator=(const NodeLease&) = delete;

  // Commits `store` with a new mark.
  runtime::Task<absl::Status> Write(Store store);
  // Calls Write() now and at each renewal time, unless the lease is kept(). Returns OK once
  // `wanted` returns false, or the reason of a cancellation.
  runtime::Task<absl::Status> KeepWhile(std::function<bool()> wanted, Store store);
  // Stops the renewals. Pass `row_is_clear` if the lease has certainly been removed from its row.
  // Otherwise the node's incarnation ends, because its liveness record would keep the lease alive.
  void End(bool row_is_clear);

  // Whether the node's record extends the lease, so that the row needs no write.
  bool kept() const;
  // No other node takes the work away at or before this time.
  runtime::Timestamp until() const { return lease_->until(); }
  // Set by the first successful Write().
  runtime::Event& written() { return written_; }

 private:
  LeaseMark NewMark();

  NodeLiveness& liveness_;
  txn::Gateway& gateway_;
  const std::shared_ptr<NodeLiveness::Incarnation> incarnation_;
  const std::shared_ptr<NodeLiveness::Lease> lease_;
  uint64_t named_ = 0;  // The incarnation of the latest mark, even if its write has failed.
  runtime::Event written_;
};

}  // namespace sql

#endif  // SQL_ENGINE_LIVENESS_NODE_LEASE_H_

// Enclosure: tells a gateway which transactions wait for all the work under a cancel scope. Any
// transaction that this work runs is then an *inner* one of those, whatever it is for (TX-INNER).
//
//   const Enclosure enclosure(gateway, &scope, &id_of_the_sessions_transaction);
//   co_await runtime::Under(&scope, RunStatement());  // It may call gateway->Run().
//
// Deadlocks:   the search follows the wait of an outer transaction for an inner one. If the outer
//              one is the victim, it ends with ABORTED, and the inner one can be retried.
// Other loops: a call that moves to another loop takes the result of Callers::Capture() along. The
//              work for which it waits there gets an enclosure of its own.
// Limits:      a patient transaction is a session's own, and never counts as an inner one.
// Concurrency: the gateway's loop.
#ifndef TXN_GATEWAY_READ_WRITE_ENCLOSURE_H_
#define TXN_GATEWAY_READ_WRITE_ENCLOSURE_H_

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "runtime/tasks/cancel_scope.h"
#include "txn/kernel/outer.h"
#include "txn/kernel/transaction_id.h"

namespace txn {

class Gateway;
class GatewayCore;

// An outer transaction of this node. It may be passed to any loop.
struct LocalOuter {
  Outer outer;
  // Ends the transaction with this error. Call it only while the transaction waits for the caller.
  std::function<void(const absl::Status&)> abort;
};
using LocalOuters = std::vector<LocalOuter>;

// The outer transactions of the calls that wait for some shared work, on the loop of that work.
class Callers {
 public:
  using Ticket = std::shared_ptr<const LocalOuters>;

  // Call it on the caller's loop, with its gateway and scope. Returns null without a gateway.
  static Ticket Capture(const Gateway* gateway, const runtime::CancelScope* scope);

  // The call counts until the last copy of its ticket is gone.
  void Add(const Ticket& ticket);
  LocalOuters List() const;

 private:
  std::vector<std::weak_ptr<const LocalOuters>> tickets_;
};

class Enclosure {
 public:
  // The gateway's transaction `*id` waits, whenever there is one. All must outlive this object.
  Enclosure(const Gateway* gateway, const runtime::CancelScope* scope,
            const std::optional<TransactionId>* id);
  // The transactions of `callers` wait, unless that is null.
  Enclosure(const Gateway* gateway, const runtime::CancelScope* scope, const Callers* callers);
  ~Enclosure();
  Enclosure(const Enclosure&) = delete;
  Enclosure& operator=(const Enclosure&) = delete;

  // Returns the transactions that wait for the work under `scope`, which may be null. It visits all
  // enclosures of the gateway.
  static LocalOuters OutersOf(const GatewayCore& core, const runtime::CancelScope* scope);

 private:
  Enclosure(const Gateway* gateway, const runtime::CancelScope* scope,
            std::function<LocalOuters()> list);

  const GatewayCore& core_;
  const runtime::CancelScope& scope_;
  const std::function<LocalOuters()> list_;
  size_t position_;  // In the gateway's list.
};

}  // namespace txn

#endif  // TXN_GATEWAY_READ_WRITE_ENCLOSURE_H_

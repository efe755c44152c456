// Route: decides on which node a statement outside a block runs (TX-FORWARD).
//
// At home:     the statement begins on its session's node. If the first rows that it needs are led
//              in one other region, the attempt ends with ABORTED, and destination() says where to
//              go. It has then sent no request and no result.
//              If it writes, and its node does not know that leader, the attempt ends too, once.
// As a guest:  the statement runs for another node's session. If it needs something of that node,
//              the attempt ends with ABORTED and cannot commit, and declined() is true.
// Concurrency: the session's loop.
#ifndef SQL_ENGINE_FRAME_TRANSACTION_ROUTE_H_
#define SQL_ENGINE_FRAME_TRANSACTION_ROUTE_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/types/span.h"
#include "sql/engine/frame/shared/forwarder.h"
#include "sql/engine/frame/transaction/sql_transaction.h"
#include "sql/engine/frame/transaction/step_inputs.h"

namespace sql {

class Route {
 public:
  struct Destination {
    Forwarder::Leader leader;  // The leader of the first key.
    bool writes = false;       // The statement has a read-write transaction.
    // If set, the leader of this key is not known. The node asks a near replica, and tries again.
    std::optional<txn::Key> unknown = {};
  };

  // For a statement at home, whose frame has this depth.
  Route(const Forwarder* forwarder, int depth) : forwarder_(*forwarder), depth_(depth) {}
  // For a guest. `before_commit` is called when an attempt has all its results. It may decline.
  // `next_attempt` drops those results after an abort, and calls BeginAttempt().
  Route(const Forwarder* forwarder, runtime::NodeId home, std::function<void()> before_commit,
        std::function<void()> next_attempt)
      : forwarder_(*forwarder),
        depth_(1),
        home_(home),
        before_commit_(std::move(before_commit)),
        next_attempt_(std::move(next_attempt)) {}

  int depth() const { return depth_; }
  // All attempts share these, on either node, so that forwarding leaves no gap in a sequence.
  StepInputs::Record& inputs() { return inputs_; }

  // Call this with the keys of each read or write, before it is made.
  absl::Status NoteKeys(const SqlTransaction& transaction, absl::Span<const txn::Key> keys,
                        bool writes);
  // Keeps the statement on the session's node. Fails if this attempt must end for that.
  absl::Status StayHome();
  // `id` is that of the transaction, if it has begun and is no snapshot.
  absl::Status BeforeCommit(std::optional<txn::TransactionId> id);

  // --- At home ---

  const std::optional<Destination>& destination() const { return destination_; }
  // The statement is back without having run, and runs at home now.
  void Return() { destination_.reset(); }
  // The node has asked for the unknown leader, so the next attempt decides.
  void Reopen() {
    Return();
    state_ = State::kOpen;
    has_asked_ = true;
  }

  // --- As a guest ---

  // `delegation` is nullopt for a snapshot.
  void BeginAttempt(std::optional<txn::Delegation> delegation);
  void NextAttempt() const { next_attempt_(); }
  const std::optional<txn::Delegation>& delegation() const { return delegation_; }
  bool declined() const { return state_ == State::kDeclined; }
  // Whether it has used rows that are led in the session's region.
  bool looked_back() const { return looked_back_; }
  // Returns a text such as "from node 1 (us) to node 2 (eu)".
  std::string Describe() const;

 private:
  enum class State : uint8_t { kOpen, kSettled, kDeclined };

  const Forwarder& forwarder_;
  const int depth_;
  State state_ = State::kOpen;
  StepInputs::Record inputs_;
  std::optional<Destination> destination_;
  bool has_asked_ = false;

  const std::optional<runtime::NodeId> home_;  // Set for a guest.
  const std::function<void()> before_commit_;
  const std::function<void()> next_attempt_;
  std::optional<txn::Delegation> delegation_;
  bool looked_back_ = false;
};

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_TRANSACTION_ROUTE_H_

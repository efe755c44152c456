// TransactionId names one attempt of a transaction; Age says how old the transaction is, over all
// of its attempts.
#ifndef TXN_KERNEL_TRANSACTION_ID_H_
#define TXN_KERNEL_TRANSACTION_ID_H_

#include <compare>
#include <cstddef>
#include <cstdint>
#include <ostream>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/base/strong_id.h"
#include "runtime/base/time.h"

namespace txn {

using runtime::NodeId;
using runtime::Timestamp;

// Identifies one attempt; a retry gets a new id. Ids are unique in the cluster because a gateway
// never reuses a sequence number, even after a restart.
struct TransactionId {
  Timestamp begun;  // The start time by the gateway's clock. Safety does not depend on it.
  NodeId gateway;
  uint64_t sequence = 0;

  friend constexpr auto operator<=>(const TransactionId&, const TransactionId&) = default;
  template <typename H>
  friend H AbslHashValue(H state, const TransactionId& id) {
    return H::combine(std::move(state), id.begun.nanoseconds(), id.gateway, id.sequence);
  }
  friend std::ostream& operator<<(std::ostream& out, const TransactionId& id);
};

// Formats an id for users: "1hp9zr4bn6t80-3-1a". The gateway is in decimal; the start time and
// sequence are in Crockford's base 32 (no i, l, o, u). The text is case-insensitive.
std::string ToText(const TransactionId& id);
// Parses the output of ToText(), and accepts o for 0 and i or l for 1. Returns INVALID_ARGUMENT for
// other text.
absl::StatusOr<TransactionId> ParseTransactionId(absl::string_view text);

// The key encoding of an id has a fixed size and preserves order.
inline constexpr size_t kTransactionIdBytes = 20;
void AppendTransactionId(const TransactionId& id, std::string* out);
// Returns DATA_LOSS if the size is wrong.
absl::StatusOr<TransactionId> DecodeTransactionId(absl::string_view bytes);

// A transaction's priority in lock queues and deadlocks; smaller is older. Retries keep the age of
// the first attempt, so a transaction eventually becomes the oldest and wins.
struct Age {
  Timestamp first_begun;
  TransactionId first;

  // Returns the age of the transaction whose first attempt is `first`.
  static constexpr Age Of(const TransactionId& first) { return {first.begun, first}; }

  friend constexpr auto operator<=>(const Age&, const Age&) = default;
  friend std::ostream& operator<<(std::ostream& out, const Age& age) { return out << age.first; }
};

}  // namespace txn

#endif  // TXN_KERNEL_TRANSACTION_ID_H_

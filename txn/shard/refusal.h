// Refusal: a shard's typed error, which tells the caller whether and where to retry.
// Inside a node it travels in an absl::Status, between nodes in a reply (txn/service.proto).
//
//   const std: optional<Refusal> refusal = RefusalOf(status);
//   if (refusal && refusal->kind == Refusal::Kind::kNotLeader) ...
#ifndef TXN_SHARD_REFUSAL_H_
#define TXN_SHARD_REFUSAL_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "runtime/base/strong_id.h"
#include "runtime/base/time.h"
#include "txn/shard/commands.h"

namespace isochron::txn {
class Refusal;
}

namespace txn {

struct Refusal {
  // Every kind except kUnknown guarantees that the request had no effect.
  enum class Kind : uint8_t {
    kNotLeader,   // Ask `leader`, or any other member if it is 0.
    kNotNow,      // Retry at the same node soon.
    kOverloaded,  // A limit was reached. Back off before any retry.
    kWrongRange,  // The caller's map is stale. `shard` has the current keys.
    kAborted,     // The transaction lost its locks here, or can never commit (TX-WHY).
    kNotSafeYet,  // This replica cannot answer yet: it is safe up to `safe_time`.
    kTooOld,      // The requested versions or outcome are no longer kept.
    kInvalid,     // The request violates the protocol, or the only copy is damaged.
    kUnknown,     // The request may have taken effect, or may still do so.
  };
  Kind kind = Kind::kNotNow;
  std::string why = {};  // A sentence for the user.
  runtime::NodeId leader = {};
  ShardDescriptor shard = {};
  runtime::Timestamp safe_time = runtime::Timestamp::Min();
  bool locks_lost = false;   // With kAborted: only a change of leader took the locks (TX-RECLAIM).
  bool installing = false;   // With kNotSafeYet: a large commit is writing these keys (TX-STAGE).
  bool still_waits = false;  // With kAborted: only this try is over. Repeat the lock request.
  bool deadlock = false;     // With kAborted: it is the victim of a deadlock (TX-DEADLOCK).
};

// Wraps a refusal in a status. The codes, in the order of Kind, are FAILED_PRECONDITION,
// UNAVAILABLE, RESOURCE_EXHAUSTED, FAILED_PRECONDITION, ABORTED, UNAVAILABLE, OUT_OF_RANGE,
// INVALID_ARGUMENT and UNKNOWN.
absl::Status ToStatus(const Refusal& refusal);
inline absl::Status Refuse(Refusal::Kind kind, absl::string_view why) {
  return ToStatus({.kind = kind, .why = std::string(why)});
}
// Extracts the refusal, or returns nullopt if the status did not come from ToStatus().
std::optional<Refusal> RefusalOf(const absl::Status& status);

inline bool StillWaits(const absl::Status& status) {
  const std::optional<Refusal> refusal = RefusalOf(status);
  return refusal && refusal->still_waits;
}

// Converts any error to a refusal. Refusals are unchanged, and the errors of paxos/errors.h keep
// their meaning. OUT_OF_RANGE becomes kTooOld. INVALID_ARGUMENT and damage to the data's only copy
// become kInvalid. All others, including cancellation, become kNotNow.
Refusal Translate(const absl::Status& error);

// Convert a refusal to and from its wire form.
void Encode(const Refusal& refusal, isochron::txn::Refusal* out);
Refusal Decode(const isochron::txn::Refusal& in);

}  // namespace txn

#endif  // TXN_SHARD_REFUSAL_H_

// Converts shard refusals to the errors that a session sees. Each code implies one reaction:
//
//   ABORTED             Retry the transaction with this attempt's age (Gateway::Run()).
//   UNAVAILABLE         Retry later. The call had no effect.
//   RESOURCE_EXHAUSTED  Ask for less, or retry later.
//   OUT_OF_RANGE        The versions or outcome are no longer kept. Read at a later timestamp.
//   UNKNOWN             Ask Gateway::Conclude() whether the transaction committed.
//   FAILED_PRECONDITION The transaction has already ended.
//   INTERNAL            Give up: the gateway and the shard disagree about the protocol.
#ifndef TXN_GATEWAY_SESSION_ERRORS_H_
#define TXN_GATEWAY_SESSION_ERRORS_H_

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "txn/kernel/lock.h"

namespace txn {

// Converts a read-write transaction's refusal. Other errors, such as cancellation, pass through.
absl::Status TransactionError(const absl::Status& error);
// Converts the refusal of a snapshot read or of a request for an outcome.
absl::Status ReadError(const absl::Status& error);

// Returns the error for keys that are in no shard of the map.
absl::Status NoShard(const KeyRange& keys);
bool IsWrongRange(const absl::Status& error);

// Returns the ABORTED for the victim of a deadlock, which IsDeadlock() recognises.
absl::Status DeadlockError(absl::string_view why);
bool IsDeadlock(const absl::Status& error);

// Returns the RESOURCE_EXHAUSTED of a node or shard that has no room for now, which IsOverload()
// recognises. The same request may succeed later, unlike one that is too large.
absl::Status OverloadError(absl::string_view why);
bool IsOverload(const absl::Status& error);

}  // namespace txn

#endif  // TXN_GATEWAY_SESSION_ERRORS_H_

// The refusal of a call for which a node has no memory at the moment.
#ifndef TXN_CALLS_NO_MEMORY_H_
#define TXN_CALLS_NO_MEMORY_H_

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "txn/shard/refusal.h"

namespace txn {

// Other nodes know the refusal by this text.
inline constexpr absl::string_view kNoMemory = "a shard's node is out of memory";

// With kNotNow, the caller tries again after a pause. A locking read gets kOverloaded, so that its
// gateway puts it into a queue first.
inline absl::Status NoMemory(Refusal::Kind kind = Refusal::Kind::kNotNow) {
  return Refuse(kind, kNoMemory);
}
inline bool IsNoMemory(const absl::Status& status) { return status.message() == kNoMemory; }

// Chooses the error with which a call that runs out of time explains itself. The last try often
// just times out, and must not hide that the earlier ones were refused for lack of memory.
inline void KeepReason(const absl::Status& error, absl::Status* reason) {
  if (!IsNoMemory(*reason)) *reason = error;
}
// Whether a call has run out of time, and gives lack of memory as its reason.
inline bool EndedWithoutMemory(const absl::Status& error) {
  return absl::EndsWith(error.message(), kNoMemory);
}

}  // namespace txn

#endif  // TXN_CALLS_NO_MEMORY_H_

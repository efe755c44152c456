// The refusal of a call for which a node has no memory at the moment.
#ifndef TXN_CALLS_NO_MEMORY_H_
#define TXN_CALLS_NO_MEMORY_H_

#include "absl/status/status.h"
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

}  // namespace txn

#endif  // TXN_CALLS_NO_MEMORY_H_

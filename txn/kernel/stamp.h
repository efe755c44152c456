// Stamps: how a value comes to hold the timestamp of its own commit (TX-STAMP).
//
// A transaction writes a value that starts with kPendingStamp. Wherever a shard makes a version of
// that write, it replaces these bytes with kStampTag and the commit timestamp. Only the writer
// itself ever reads the pending form. It needs level 2.
#ifndef TXN_KERNEL_STAMP_H_
#define TXN_KERNEL_STAMP_H_

#include <string>

#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "runtime/base/time.h"

namespace txn {

inline constexpr char kStampTag = 3;
// The tag, a timestamp that no commit has, and seven arbitrary bytes.
inline constexpr absl::string_view kPendingStamp(
    "\x03\xff\xff\xff\xff\xff\xff\xff\xff\x00\xc7\x5a\x91\xe4\x2b\xd8", 16);

inline bool HasPendingStamp(absl::string_view value) {
  return absl::StartsWith(value, kPendingStamp);
}

// Returns what a commit at `committed` stores for `value`.
std::string Stamped(absl::string_view value, runtime::Timestamp committed);

}  // namespace txn

#endif  // TXN_KERNEL_STAMP_H_

#include "txn/kernel/stamp.h"

#include <cstdint>

#include "storage/coding.h"

namespace txn {

std::string Stamped(absl::string_view value, runtime::Timestamp committed) {
  if (!HasPendingStamp(value)) return std::string(value);
  std::string stamped(1, kStampTag);
  storage::AppendFixed64(static_cast<uint64_t>(committed.nanoseconds()), &stamped);
  value.remove_prefix(kPendingStamp.size());
  stamped.append(value.data(), value.size());
  return stamped;
}

}  // namespace txn

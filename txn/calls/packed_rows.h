// The rows of a scan as one string, for a reply to another node. A message for each row would cost
// both nodes three more allocations for each row. The string is never stored.
#ifndef TXN_CALLS_PACKED_ROWS_H_
#define TXN_CALLS_PACKED_ROWS_H_

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "storage/store/view.h"

namespace txn::wire {

// Larger pages stay in messages, so that their values can be shelved (value_shelf.h).
inline constexpr size_t kPackedBytesMax = 2 << 20;

// Returns "" if there are no rows, or if they are too large.
std::string PackRows(const std::vector<storage::Row>& rows);
// Returns an error if the bytes are malformed.
absl::StatusOr<std::vector<storage::Row>> UnpackRows(absl::string_view packed);

}  // namespace txn::wire

#endif  // TXN_CALLS_PACKED_ROWS_H_

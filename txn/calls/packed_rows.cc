// The string has the number of rows as a varint. Each row then has its key, its timestamp in eight
// bytes, and its value. A key or value begins with its length as a varint.
#include "txn/calls/packed_rows.h"

#include <algorithm>
#include <cstdint>

#include "runtime/base/status_macros.h"
#include "runtime/base/threshold.h"
#include "storage/coding.h"

namespace txn::wire {
namespace {

constexpr runtime::Threshold kPackedPageBytesMax{kPackedBytesMax, 64};

// The least and the most that a row takes besides its key and value.
constexpr size_t kRowOverheadMin = 10;
constexpr size_t kRowOverheadMax = 16;

}  // namespace

std::string PackRows(const std::vector<storage::Row>& rows) {
  size_t bytes = kRowOverheadMax;
  for (const storage::Row& row : rows) bytes += kRowOverheadMax + row.key.size() + row.value.size();
  std::string packed;
  if (rows.empty() || bytes > kPackedPageBytesMax) return packed;
  packed.reserve(bytes);
  storage::AppendVarint(rows.size(), &packed);
  for (const storage::Row& row : rows) {
    storage::AppendBytes(row.key, &packed);
    storage::AppendFixed64(static_cast<uint64_t>(row.timestamp.nanoseconds()), &packed);
    storage::AppendBytes(row.value, &packed);
  }
  return packed;
}

absl::StatusOr<std::vector<storage::Row>> UnpackRows(absl::string_view packed) {
  storage::Decoder decoder(packed);
  const uint64_t count = decoder.TakeVarint();
  std::vector<storage::Row> rows;
  rows.reserve(std::min<uint64_t>(count, packed.size() / kRowOverheadMin));
  while (rows.size() < count && !decoder.failed()) {
    rows.push_back({.key = std::string(decoder.TakeBytes()),
                    .timestamp = runtime::Timestamp(static_cast<int64_t>(decoder.TakeFixed64())),
                    .value = std::string(decoder.TakeBytes())});
  }
  RETURN_IF_ERROR(decoder.Finish("the rows of a reply"));
  return rows;
}

}  // namespace txn::wire

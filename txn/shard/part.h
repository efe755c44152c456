// A part: some of a large transaction's writes, as they are staged in one log entry (TX-STAGE).
// Format: docs/formats.md, "A shard".

#ifndef TXN_SHARD_PART_H_
#define TXN_SHARD_PART_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/time.h"
#include "storage/store/apply_batch.h"

namespace txn {

// One record of a part. It does not own its bytes.
struct PartRecord {
  enum class Kind : uint8_t {
    kDeletion,
    kRow,
    kRowInPieces,  // A row of `number` pieces. They are in parts with lower numbers.
    kPiece,        // The piece `number` of a row.
  };

  Kind kind = Kind::kRow;
  absl::string_view key;
  absl::string_view value = {};
  uint32_t number = 0;
};

void AppendPartRecord(const PartRecord& record, std::string* part);
// The records point into `part`. Returns DATA_LOSS if it is malformed or empty.
absl::StatusOr<std::vector<PartRecord>> DecodePart(absl::string_view part);
// Writes the records of `part` as versions at `committed`.
absl::Status InstallPart(absl::string_view part, runtime::Timestamp committed,
                         storage::ApplyBatch* batch);

}  // namespace txn

#endif  // TXN_SHARD_PART_H_

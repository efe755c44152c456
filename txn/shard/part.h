// A part: some of a large transaction's writes, as they are staged in one log entry (TX-STAGE).
// It is either a list of records, or one row file (TX-FILE).
// Format: docs/formats.md, "A shard".

#ifndef TXN_SHARD_PART_H_
#define TXN_SHARD_PART_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "runtime/base/time.h"
#include "storage/coding.h"
#include "storage/files/builder_options.h"
#include "storage/files/file_form.h"
#include "storage/key_range.h"
#include "storage/store/apply_batch.h"
#include "txn/kernel/prepared_table.h"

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

// Returns the offset of the key in `*part`.
size_t AppendPartRecord(const PartRecord& record, std::string* part);
// Takes a record that points into the decoder's bytes.
[[gnu::always_inline]] inline PartRecord TakePartRecord(storage::Decoder* decoder) {
  const uint64_t head = decoder->TakeVarint();
  return {.kind = static_cast<PartRecord::Kind>(head % 4),
          .key = decoder->TakeBytes(),
          .value = decoder->TakeBytes(),
          .number = static_cast<uint32_t>(head / 4)};
}
// The records point into `part`. Returns DATA_LOSS if it is malformed or empty.
absl::StatusOr<std::vector<PartRecord>> DecodePart(absl::string_view part);

// Returns the part that is a file of these records, which must be rows in ascending order.
absl::StatusOr<std::string> MakeFilePart(
    absl::string_view records, storage::BuilderOptions options,
    storage::FileFormat format = storage::FileFormat::kWholeBlocks);
// Returns nullopt if the part is a list of records.
std::optional<absl::string_view> FileOfPart(absl::string_view part);
// Calls `visit` with the key and the value of each row of such a file.
absl::Status VisitRowsOfFile(absl::string_view file,
                             absl::FunctionRef<void(absl::string_view, absl::string_view)> visit);

// What a transaction writes after a part.
struct LaterWrites {
  bool in_parts = false;  // Whether another part may have one of its keys.
  absl::Span<const Write> in_prepare = {};
};

// These take both kinds of parts. The first fails unless every replica can install and read the
// part. It reads all rows of a file, and the others read only its index.
absl::Status CheckPart(absl::string_view part);
// Returns the range from the lowest key to the highest, including both.
absl::StatusOr<storage::KeyRange> SpanOfPart(absl::string_view part);
// Makes the rows of `part` versions at `committed`, and returns their size. A file is adopted
// unless `later` overwrites one of its rows, which a store allows only for ordinary versions.
absl::StatusOr<size_t> InstallPart(absl::string_view part, const LaterWrites& later,
                                   runtime::Timestamp committed, storage::ApplyBatch* batch);

}  // namespace txn

#endif  // TXN_SHARD_PART_H_

// ScanSegment: parses a segment and verifies both copies of every batch (PX-CHECKSUM). No I/O.
//
// It distinguishes a torn tail from data loss. A batch is started only after its predecessor is
// synced. So if a valid batch follows an unreadable one, acknowledged data was lost.
#ifndef STORAGE_LOG_LOG_SCAN_H_
#define STORAGE_LOG_LOG_SCAN_H_

#include <cstdint>
#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "storage/log/log_format.h"

namespace storage {

struct ScannedBatch {
  uint64_t sequence = 0;
  SegmentNumber first_segment = 0;
  uint32_t payload_offset = 0;  // The payload's offset in the first copy.
  uint32_t twin_distance = 0;   // The distance to the payload of the second copy.
  absl::string_view payload;    // Points to an intact copy in the scanned bytes.
};

struct SegmentScan {
  SegmentHeader header;
  std::vector<ScannedBatch> batches;
  // The number of corrupt copies of synced data whose other copy is intact.
  int bad_copies = 0;
};

// Decodes either copy of the header from kSegmentHeadBytes bytes, and adds to `bad_copies`.
absl::StatusOr<SegmentHeader> DecodeSegmentHead(absl::string_view bytes, int* bad_copies);

// `end_sequence` is the next segment's first batch; all earlier batches must be present. Omit it
// for the last segment, which may have a torn tail and only one copy of its last batch. `bytes` is
// at most 4 GiB. Fails with DATA_LOSS, or FAILED_PRECONDITION for an unknown format version.
absl::StatusOr<SegmentScan> ScanSegment(absl::string_view bytes,
                                        std::optional<uint64_t> end_sequence);

}  // namespace storage

#endif  // STORAGE_LOG_LOG_SCAN_H_

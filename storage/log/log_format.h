// The encoding of a log segment's header, batches and records; see docs/formats.md, "Log segments".
// All functions are pure. Decoders accept arbitrary bytes, and check every length before using it.
#ifndef STORAGE_LOG_LOG_FORMAT_H_
#define STORAGE_LOG_LOG_FORMAT_H_

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "storage/ids.h"

namespace storage {

constexpr uint32_t kLogFormatVersion = 1;

// The two copies of a header or batch never share a page, so one survives a lost or torn page.
constexpr size_t kLogPageBytes = 4096;

constexpr uint64_t RoundUpToPage(uint64_t offset) {
  return (offset + kLogPageBytes - 1) / kLogPageBytes * kLogPageBytes;
}

// Segments are numbered from 1; 0 is none.
using SegmentNumber = uint32_t;

struct SegmentHeader {
  SegmentNumber segment = 0;
  // The oldest segment that was still needed when this one was made.
  SegmentNumber first_segment = 0;
  // A random value that the segment's batch headers repeat, so that user data cannot imitate them.
  uint64_t salt = 0;
  // The sequence number of the first batch. Batches from this number on in the previous segment are
  // ignored.
  uint64_t first_sequence = 0;

  friend bool operator==(const SegmentHeader&, const SegmentHeader&) = default;
};

constexpr size_t kSegmentHeaderBytes = 64;
// The offsets of the header's second copy (its twin) and of the first batch.
constexpr size_t kSegmentTwinOffset = kLogPageBytes;
constexpr size_t kSegmentHeadBytes = kSegmentTwinOffset + kSegmentHeaderBytes;

// Encodes both copies of the header and the padding between them: kSegmentHeadBytes bytes.
std::string EncodeSegmentHead(const SegmentHeader& header);

// Decodes one copy of kSegmentHeaderBytes. Returns FAILED_PRECONDITION for an intact header of
// another format version, and DATA_LOSS for other invalid input.
absl::StatusOr<SegmentHeader> DecodeSegmentHeader(absl::string_view bytes);

enum class BatchCopy { kFirst, kTwin };

struct BatchHeader {
  BatchCopy copy = BatchCopy::kFirst;
  uint32_t payload_bytes = 0;
  uint32_t payload_crc = 0;
  // The oldest segment that is needed once this batch is durable.
  SegmentNumber first_segment = 0;
  uint64_t salt = 0;
  // Counts from 1, without gaps, across segments.
  uint64_t sequence = 0;

  friend bool operator==(const BatchHeader&, const BatchHeader&) = default;
};

constexpr size_t kBatchHeaderBytes = 36;
// The largest payload that is written or accepted when reading.
constexpr uint32_t kBatchPayloadBytesMax = 64 << 20;

// For a batch at `offset`: the offset of its second copy (its twin), and of the next batch.
constexpr uint64_t BatchTwinOffset(uint64_t offset, uint64_t payload_bytes) {
  return RoundUpToPage(offset + kBatchHeaderBytes + payload_bytes);
}
constexpr uint64_t BatchEndOffset(uint64_t offset, uint64_t payload_bytes) {
  return BatchTwinOffset(offset, payload_bytes) + kBatchHeaderBytes + payload_bytes;
}

std::string EncodeBatchHeader(const BatchHeader& header);

// Decodes the header at the start of `bytes`, or returns DATA_LOSS. Does not check the payload.
absl::StatusOr<BatchHeader> DecodeBatchHeader(absl::string_view bytes);

// The kinds of records in a batch.
enum class RecordKind : uint8_t { kErase = 1, kMeta = 2, kEntry = 3, kTruncate = 4 };

struct LogRecord {
  RecordKind kind = RecordKind::kErase;
  GroupId group = {};
  Slot slot = {};                // The slot of a kEntry or kTruncate record.
  absl::string_view bytes = {};  // For kMeta and kEntry. Points into the payload.

  friend bool operator==(const LogRecord&, const LogRecord&) = default;
};

// An upper bound on a record's encoded size, excluding `bytes`.
constexpr size_t kRecordOverheadMax = 32;
// An entry's bytes are preceded by a checksum, which also covers its group and slot.
constexpr size_t kEntryCrcBytes = 4;
uint32_t EntryCrc(GroupId group, Slot slot, absl::string_view bytes);

void AppendRecord(const LogRecord& record, std::string* payload);

// Walks the records of a payload.
class RecordReader {
 public:
  explicit RecordReader(absl::string_view payload) : rest_(payload) {}

  bool done() const { return rest_.empty(); }
  // Returns the next record, or DATA_LOSS if it is malformed. Requires !done(). Skips the checksums
  // of entries, since the batch's checksum was verified.
  absl::StatusOr<LogRecord> Next();

 private:
  absl::string_view rest_;
};

}  // namespace storage

#endif  // STORAGE_LOG_LOG_FORMAT_H_

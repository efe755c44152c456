#include "txn/gateway/part_cutter.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/status_macros.h"
#include "txn/gateway/lock_ledger.h"
#include "txn/gateway/session_errors.h"
#include "txn/shard/part.h"

namespace txn {

namespace {

constexpr size_t kPartsPerWave = 8;
// Two keys must fit in a Prepare, beside a full buffer of writes.
constexpr size_t kStagedKeyBytesMax = 256 << 10;

}  // namespace

absl::Status PartCutter::ReadWave(WriteReader* reader) {
  using enum PartRecord::Kind;
  const size_t part_bytes = options_.part_bytes;
  while (reader->valid() && pending_.size() < kPartsPerWave * part_bytes) {
    const Key& key = reader->key();
    if (key.size() > kStagedKeyBytesMax) {
      return absl::ResourceExhaustedError(
          absl::StrCat("a key has ", key.size(), " bytes; the limit in a large transaction is ",
                       kStagedKeyBytesMax));
    }
    if (!large_) {
      WriteBuffer::Value value = reader->ReadValue();
      RETURN_IF_ERROR(reader->status());
      if (value && value->size() > part_bytes) {
        large_ = std::move(value);
        pieces_ = 0;
        continue;
      }
      AppendPartRecord(value ? PartRecord{kRow, key, *value} : PartRecord{kDeletion, key},
                       &pending_);
      reader->Next();
    } else if (const size_t at = pieces_ * part_bytes; at < large_->size()) {
      const absl::string_view piece = absl::string_view(*large_).substr(at, part_bytes);
      AppendPartRecord({kPiece, key, piece, pieces_++}, &pending_);
    } else {
      if (!pending_.empty()) break;  // The row follows its pieces in the next wave.
      AppendPartRecord({kRowInPieces, key, {}, pieces_}, &pending_);
      large_.reset();
      reader->Next();
    }
  }
  return reader->status();
}

absl::StatusOr<PartCutter::Wave> PartCutter::NextWave(const ShardMap& map) {
  if (unanswered_.empty()) RETURN_IF_ERROR(CutWave(map));
  Wave wave;
  for (const auto& [number, part] : unanswered_) wave.push_back(&part);
  return wave;
}

absl::Status PartCutter::CutWave(const ShardMap& map) {
  while (pending_.empty()) {
    if (sources_.empty()) return absl::OkStatus();
    RETURN_IF_ERROR(ReadWave(&sources_.front()));
    if (!sources_.front().valid()) sources_.pop_front();
  }
  std::vector<Part> parts;
  ASSIGN_OR_RETURN(const std::vector<PartRecord> records, DecodePart(pending_));
  std::optional<ShardLocation> shard;
  for (const PartRecord& record : records) {
    if (!shard || !shard->range.Contains(record.key) ||
        parts.back().bytes.size() >= options_.part_bytes) {
      Key key(record.key);
      shard = map.Find(key);
      if (!shard) return NoShard(PointRange(key));
      parts.push_back({shard->group, ++last_number_, std::move(key), shard->range.start});
    }
    AppendPartRecord(record, &parts.back().bytes);
  }
  pending_.clear();
  for (Part& part : parts) std::swap(unanswered_[part.number], part);
  return absl::OkStatus();
}

void PartCutter::Acknowledged(uint64_t number) {
  const Part part = std::move(unanswered_.extract(number).mapped());
  const RangeCover empty(options_.lock_bytes_max / kEscalationFactor);
  StagedInGroup& staged =
      staged_.try_emplace(part.group, StagedInGroup{0, empty, empty}).first->second;
  ++staged.parts;
  staged.written.AddWall(part.range_start);
  staged.deleted.AddWall(part.range_start);
  const std::vector<PartRecord> records = *DecodePart(part.bytes);
  for (const PartRecord& record : records) {
    if (record.kind == PartRecord::Kind::kDeletion) staged.deleted.AddKey(record.key);
    staged.written.AddKey(record.key);
  }
}

}  // namespace txn

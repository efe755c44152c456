#include "storage/store/apply_batch.h"

#include <algorithm>

#include "runtime/base/check.h"
#include "runtime/base/status_macros.h"
#include "runtime/base/threshold.h"
#include "storage/coding.h"
#include "storage/store/extents/extent_set.h"
#include "storage/store/extents/file_rows.h"
#include "storage/store/stored_key.h"

namespace storage {
namespace {

// A larger row is stored in pieces, because LevelDB and snapshots handle an entry as a whole.
constexpr runtime::Threshold kWholeRowBytesMax{4 << 20, 24};
constexpr runtime::Threshold kRowPieceBytes{256 << 10, 8};

leveldb::Slice ToSlice(absl::string_view text) { return {text.data(), text.size()}; }

}  // namespace

void ApplyBatch::Put(absl::string_view key, runtime::Timestamp timestamp, absl::string_view value) {
  if (value.size() <= kWholeRowBytesMax)
    return PutVersion(key, timestamp, VersionKind::kRow, value);
  uint32_t pieces = 0;
  for (size_t at = 0; at < value.size(); at += kRowPieceBytes) {
    PutPiece(key, timestamp, pieces++, value.substr(at, kRowPieceBytes));
  }
  PutRowInPieces(key, timestamp, pieces);
}

void ApplyBatch::PutPiece(absl::string_view key, runtime::Timestamp timestamp, uint32_t index,
                          absl::string_view bytes) {
  if (!has_rows_) return;
  std::string value(1, static_cast<char>(VersionKind::kPiece));
  PutStored(PieceKey(DataKey(key, timestamp), index), value.append(bytes.data(), bytes.size()));
}

void ApplyBatch::PutRowInPieces(absl::string_view key, runtime::Timestamp timestamp,
                                uint32_t pieces) {
  std::string count;
  AppendFixed32(pieces, &count);
  PutVersion(key, timestamp, VersionKind::kRowInPieces, count);
}

void ApplyBatch::Delete(absl::string_view key, runtime::Timestamp timestamp) {
  PutVersion(key, timestamp, VersionKind::kDeletion, {});
}

void ApplyBatch::DeleteRange(GroupId group, KeyRange keys, runtime::Timestamp timestamp) {
  if (!has_rows_ || keys.empty()) return;
  EditRanges({RangeEdit::Kind::kDelete, group, std::move(keys), timestamp});
  ++versions_;
  newest_ = std::max(newest_, timestamp);
}

absl::Status ApplyBatch::AdoptFile(std::string bytes, runtime::Timestamp committed) {
  if (!has_rows_) return absl::OkStatus();
  ASSIGN_OR_RETURN(UnplacedFile file, OpenUnplaced(std::move(bytes), committed));
  if (file.reader->blocks().empty()) return absl::OkStatus();
  StoredFile described = DescribeFile(*file.reader, committed);
  if (described.oldest == kNoTimestamp) {
    return absl::InvalidArgumentError("a row of an adopted file has no timestamp");
  }
  versions_ += described.rows;
  newest_ = std::max(newest_, described.newest);
  adopted_ranges_.push_back(std::move(described.keys));
  unplaced_bytes_ += described.bytes;
  unplaced_.push_back(std::move(file));
  return absl::OkStatus();
}

std::vector<UnplacedFile> ApplyBatch::TakeUnplaced() {
  unplaced_bytes_ = 0;
  return std::exchange(unplaced_, {});
}

void ApplyBatch::PutVersion(absl::string_view key, runtime::Timestamp timestamp, VersionKind kind,
                            absl::string_view row) {
  if (!has_rows_) return;
  stored_key_.clear();
  AppendDataKey(key, timestamp, &stored_key_);
  sealed_.assign(1, static_cast<char>(kind));
  sealed_.append(row.data(), row.size());
  Seal(stored_key_, &sealed_);
  changes_->Put(stored_key_, sealed_);
  ++versions_;
  versioned_keys_.Add(key);
  newest_ = std::max(newest_, timestamp);
}

void ApplyBatch::PutStored(absl::string_view stored_key, absl::string_view value) {
  sealed_.assign(value.data(), value.size());
  Seal(stored_key, &sealed_);
  changes_->Put(ToSlice(stored_key), sealed_);
}

void ApplyBatch::PutState(GroupId group, absl::string_view key, absl::string_view value) {
  PutStored(StateKey(group, key), value);
}

void ApplyBatch::DeleteState(GroupId group, absl::string_view key) {
  changes_->Delete(StateKey(group, key));
}

void ApplyBatch::SetApplied(GroupId group, absl::string_view applied) {
  PutStored(AppliedKey(group), applied);
}

void ApplyBatch::SetHorizon(GroupId group, runtime::Timestamp horizon) {
  PutStored(GroupKey(group), EncodeGroupRecord({horizon, std::nullopt}));
}

void ApplyBatch::InheritDeletedRanges(GroupId group, GroupId from, const KeySet& keys) {
  for (const KeyRange& range : keys) {
    EditRanges({.kind = RangeEdit::Kind::kInherit, .group = group, .keys = range, .from = from});
  }
}

void ApplyBatch::Append(const ApplyBatch& other) {
  CHECK_EQ(epoch_, other.epoch_);
  changes_->Append(*other.changes_);
  versions_ += other.versions_;
  versioned_keys_.Append(other.versioned_keys_);
  newest_ = std::max(newest_, other.newest_);
  unplaced_bytes_ += other.unplaced_bytes_;
  const auto append = [](const auto& more, auto* list) {
    list->insert(list->end(), more.begin(), more.end());
  };
  append(other.dead_, &dead_);
  append(other.adopted_ranges_, &adopted_ranges_);
  append(other.unplaced_, &unplaced_);
  append(other.range_edits_, &range_edits_);
  // A later cut would not apply to the files that this batch adds.
  CHECK(other.file_edit_.cuts.empty());
  append(other.file_edit_.added, &file_edit_.added);
}

}  // namespace storage

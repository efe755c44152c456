#include "storage/store/extents/overlapping_rows.h"

#include <leveldb/iterator.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "runtime/base/status_macros.h"
#include "storage/store/extents/file_opener.h"
#include "storage/store/stored_key.h"

namespace storage {
namespace {

// After passing this number of a key's versions one by one, a seek is cheaper.
constexpr int kVersionsBeforeSeek = 8;

absl::string_view StoredKeyAt(const leveldb::Iterator& it) {
  return {it.key().data(), it.key().size()};
}

// If both have a version, the copy in `first` comes first.
std::vector<LooseVersion> MergeVersions(std::vector<LooseVersion> first,
                                        std::vector<LooseVersion> second) {
  if (first.empty()) return second;
  if (second.empty()) return first;
  std::vector<LooseVersion> merged;
  merged.reserve(first.size() + second.size());
  std::merge(std::move_iterator(first.begin()), std::move_iterator(first.end()),
             std::move_iterator(second.begin()), std::move_iterator(second.end()),
             std::back_inserter(merged), [](const LooseVersion& a, const LooseVersion& b) {
               const int order = a.key.compare(b.key);
               return order != 0 ? order < 0 : a.version.timestamp > b.version.timestamp;
             });
  return merged;
}

}  // namespace

absl::StatusOr<bool> OverlappingRows::ReadLevelDb(leveldb::Iterator* it, absl::string_view end) {
  std::string prefix;
  bool is_kept = false;  // Whether the visible version of the key with that prefix has been found.
  int steps = 0;
  while (it->Valid() && StoredKeyAt(*it) < end) {
    ASSIGN_OR_RETURN(const DataKeyParts parts, SplitDataKey(StoredKeyAt(*it)));
    if (IsPiecePrefix(parts.prefix)) {
      it->Seek(StoredPieces(parts.prefix).end);
      continue;
    }
    if (parts.prefix != prefix) {
      if (IsFull()) return false;
      ++examined_;
      prefix.assign(parts.prefix.data(), parts.prefix.size());
      is_kept = false;
      steps = 0;
    }
    if (!is_kept && parts.timestamp <= at_) {
      ASSIGN_OR_RETURN(is_kept, KeepEntry(*it));
      if (!is_kept) return false;
    }
    if (++steps < kVersionsBeforeSeek) {
      it->Next();
    } else {
      it->Seek(is_kept ? PrefixAfter(prefix) : VersionKey(prefix, at_));
    }
  }
  return true;
}

absl::StatusOr<bool> OverlappingRows::KeepEntry(const leveldb::Iterator& it) {
  const absl::string_view stored_key = StoredKeyAt(it);
  const absl::string_view sealed(it.value().data(), it.value().size());
  ASSIGN_OR_RETURN(const DataKeyParts parts, SplitDataKey(stored_key));
  ASSIGN_OR_RETURN(const StoredVersion stored, UnsealVersion(stored_key, sealed));
  const bool is_row = stored.kind == VersionKind::kRow;
  if (!is_row && stored.kind != VersionKind::kDeletion) return false;
  ASSIGN_OR_RETURN(Key key, KeyOfDataPrefix(parts.prefix));
  bytes_ += key.size() + stored.row.size();
  loose_.push_back({std::move(key), {parts.timestamp, std::nullopt}});
  if (is_row) loose_.back().version.value.emplace(stored.row);
  return true;
}

absl::StatusOr<bool> OverlappingRows::Overrides(const RowBlock& block, absl::string_view key,
                                                runtime::Timestamp timestamp) {
  if (timestamp > entry_.newest) return false;
  ASSIGN_OR_RETURN(const RowBlock::Found found, block.LowerBoundFrom(next_, key, &buffer_));
  next_ = found.row;
  if (!found.equal) return false;
  ASSIGN_OR_RETURN(const runtime::Timestamp own, block.ReadTimestamp(next_++));
  return timestamp <= own && own <= at_;
}

absl::StatusOr<bool> OverlappingRows::ReadFile(const RowFile& other, const KeyRange& keys,
                                               const RowBlock& block) {
  const std::vector<BlockEntry>& entries = other.blocks();
  std::vector<LooseVersion> read;
  std::string key_buffer;
  std::string value_buffer;
  next_ = 0;
  for (size_t number = other.FindBlock(keys.start);
       number < entries.size() && entries[number].first_key < keys.end; ++number) {
    ASSIGN_OR_RETURN(const auto rows, other.ReadBlock(number, BlockCaching::kFill));
    ASSIGN_OR_RETURN(const RowSpan span, RowsWithin(*rows, entries[number], keys));
    for (size_t row = span.begin; row < span.end; ++row) {
      ASSIGN_OR_RETURN(const absl::string_view key, rows->ReadKey(row, &key_buffer));
      ASSIGN_OR_RETURN(const runtime::Timestamp timestamp, rows->ReadTimestamp(row));
      ASSIGN_OR_RETURN(const bool is_overridden, Overrides(block, key, timestamp));
      overridden_ += is_overridden ? 1 : 0;
      if (is_overridden) continue;
      if (IsFull()) return false;
      ++examined_;
      if (timestamp > at_) continue;
      ASSIGN_OR_RETURN(const absl::string_view value, rows->ReadValue(row, &value_buffer));
      bytes_ += key.size() + value.size();
      read.push_back({Key(key), {timestamp, std::string(value)}});
    }
  }
  loose_ = MergeVersions(std::move(loose_), std::move(read));
  return true;
}

std::vector<LooseVersion> OverlappingRows::Take() {
  const auto older = std::ranges::unique(loose_, {}, &LooseVersion::key);
  loose_.erase(older.begin(), older.end());
  return std::move(loose_);
}

}  // namespace storage

#include "storage/store/view.h"

#include <leveldb/db.h>
#include <leveldb/iterator.h>

#include <algorithm>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/base/threshold.h"
#include "storage/coding.h"
#include "storage/faults.h"
#include "storage/store/database.h"
#include "storage/store/deleted_ranges.h"
#include "storage/store/extents/file_rows.h"
#include "storage/store/extents/merged_iterator.h"
#include "storage/store/extents/row_files.h"
#include "storage/store/guards/key_order.h"
#include "storage/store/scans/key_walk.h"
#include "storage/store/scans/range_scan.h"
#include "storage/store/scans/tombstone_iterator.h"
#include "storage/store/stored_key.h"

namespace storage {
namespace {

absl::string_view ToView(const leveldb::Slice& slice) { return {slice.data(), slice.size()}; }

absl::Status CheckRow(const View& view, absl::string_view key) {
  return view.damage() == nullptr ? absl::OkStatus() : view.CheckIntact({Key(key), KeyAfter(key)});
}

// The caller must check the iterator's status.
absl::StatusOr<ChangeSearch> WalkToChange(KeyWalk walk, bool only_deletions, size_t* steps) {
  ChangeSearch search;
  while (!search.changed) {
    ASSIGN_OR_RETURN(const bool more, walk.Next());
    if (!more) break;
    if (*steps == 0) {
      ASSIGN_OR_RETURN(search.resume, KeyOfDataPrefix(walk.prefix()));
      break;
    }
    --*steps;
    if (!walk.changed_later()) continue;
    if (only_deletions) {
      ASSIGN_OR_RETURN(const bool deleted, walk.FindLaterDeletion());
      if (!deleted) continue;
    }
    ASSIGN_OR_RETURN(search.changed, KeyOfDataPrefix(walk.prefix()));
  }
  walk.Finish();
  return search;
}

}  // namespace

View::View(std::shared_ptr<Database> database, const leveldb::Snapshot* snapshot, GroupId group)
    : database_(std::move(database)), snapshot_(snapshot), group_(group) {}

View::View(View&& other) noexcept
    : database_(std::move(other.database_)),
      snapshot_(std::exchange(other.snapshot_, nullptr)),
      iterator_(std::move(other.iterator_)),
      extents_(std::move(other.extents_)),
      merged_(std::move(other.merged_)),
      deleted_(std::move(other.deleted_)),
      tombstones_(std::move(other.tombstones_)),
      damage_(std::move(other.damage_)),
      group_(other.group_),
      horizon_(other.horizon_),
      writes_(other.writes_),
      brief_(other.brief_) {}

View& View::operator=(View&& other) noexcept {
  if (this == &other) return *this;
  Release();
  database_ = std::move(other.database_);
  snapshot_ = std::exchange(other.snapshot_, nullptr);
  iterator_ = std::move(other.iterator_);
  extents_ = std::move(other.extents_);
  merged_ = std::move(other.merged_);
  deleted_ = std::move(other.deleted_);
  tombstones_ = std::move(other.tombstones_);
  damage_ = std::move(other.damage_);
  group_ = other.group_;
  horizon_ = other.horizon_;
  writes_ = other.writes_;
  brief_ = other.brief_;
  return *this;
}

View::~View() { Release(); }

void View::Release() {
  tombstones_.reset();
  deleted_.reset();
  merged_.reset();
  extents_.reset();
  iterator_.reset();
  if (snapshot_ != nullptr) database_->leveldb().ReleaseSnapshot(snapshot_);
  snapshot_ = nullptr;
  database_.reset();
}

absl::Status View::CheckHorizon(runtime::Timestamp at) const {
  if (at >= horizon_) return absl::OkStatus();
  return absl::OutOfRangeError(absl::StrCat(
      "a read at ", at.nanoseconds(), "ns is below the horizon of group ", group_.value(), ", ",
      horizon_.nanoseconds(), "ns: versions that it needs may have been collected"));
}

absl::Status View::CheckIntact(const KeyRange& rows) const {
  if (damage_ == nullptr) return absl::OkStatus();
  Damage found = DamageIn(damage_->recorded, StoredData(rows));
  // Most reads lie beside all bad blocks, and need no copy of their list.
  const auto is_hit = [&rows](const BadBlock& block) {
    return (rows.end.empty() || block.keys.start < rows.end) &&
           (block.keys.end.empty() || rows.start < block.keys.end);
  };
  if (std::ranges::any_of(damage_->blocks, is_hit))
    found = DamageIn(damage_->All(), StoredData(rows));
  if (found.empty() || !database_->is_mended()) return CheckRows(found, rows);
  RETURN_IF_ERROR(CheckAllRows(found, damage_->lost.Within(rows)));
  return absl::UnavailableError(absl::StrCat(found.front().file, ": ", kMendingPhrase));
}

const ExtentSet& View::extents() const {
  static const ExtentSet* const kNone = new ExtentSet();
  return extents_ == nullptr ? *kNone : *extents_;
}

const DeletedRanges& View::deleted_ranges() const {
  static const DeletedRanges* const kNone = new DeletedRanges();
  return deleted_ == nullptr ? *kNone : *deleted_;
}

bool View::HasDeletedRange(const KeyRange& range, runtime::Timestamp at) const {
  const auto is_in_force = [at](const DeletedRanges::Entry& one) { return one->times[0] <= at; };
  return deleted_ != nullptr && std::ranges::any_of(deleted_->Overlapping(range), is_in_force);
}

absl::StatusOr<leveldb::Iterator*> View::iterator(Caching caching, runtime::Timestamp at) {
  ASSIGN_OR_RETURN(leveldb::Iterator* const it, stored_iterator(caching, at));
  if (deleted_ == nullptr) return it;
  if (tombstones_ == nullptr) {
    tombstones_ = std::make_unique<TombstoneIterator>(it, merged_.get(), deleted_.get());
  }
  return tombstones_.get();
}

absl::StatusOr<leveldb::Iterator*> View::stored_iterator(Caching caching, runtime::Timestamp at) {
  ASSIGN_OR_RETURN(leveldb::Iterator* const it, leveldb_iterator(caching));
  if (extents_ == nullptr) return it;
  if (merged_ == nullptr) {
    merged_ = std::make_unique<MergedIterator>(
        it, extents_.get(), &database_->row_files().opener(),
        caching == Caching::kFill ? BlockCaching::kFill : BlockCaching::kLeave);
  }
  merged_->LeaveOutReplaced(at);
  return merged_.get();
}

absl::StatusOr<leveldb::Iterator*> View::leveldb_iterator(Caching caching) {
  RETURN_IF_ERROR(database_->Readable());
  if (iterator_ == nullptr) {
    leveldb::ReadOptions options;
    options.verify_checksums = true;
    options.snapshot = snapshot_;
    options.fill_cache = caching == Caching::kFill;
    iterator_.reset(database_->leveldb().NewIterator(options));
  }
  return iterator_.get();
}

absl::Status View::IteratorStatus() {
  absl::Status status = FromLevelDb(iterator_->status());
  if (merged_ != nullptr) status.Update(merged_->file_status());
  if (status.ok()) return status;
  // An iterator never forgets an error, though the disk may have recovered.
  tombstones_.reset();
  merged_.reset();
  iterator_.reset();
  return database_->Judge(std::move(status));
}

absl::StatusOr<std::optional<Version>> View::VersionAt(absl::string_view key,
                                                       runtime::Timestamp at) {
  ASSIGN_OR_RETURN(leveldb::Iterator* const it, leveldb_iterator(Caching::kFill));
  RETURN_IF_ERROR(CheckRow(*this, key));
  const std::string sought = DataKey(key, at);
  it->Seek(sought);
  RETURN_IF_ERROR(IteratorStatus());
  std::optional<Version> newest;
  if (it->Valid() && it->key().size() == sought.size() &&
      absl::StartsWith(ToView(it->key()), SplitDataKey(sought)->prefix)) {
    ASSIGN_OR_RETURN(newest, CurrentVersion(*it, key));
  }
  if (extents_ != nullptr) RETURN_IF_ERROR(FindInFiles(key, at, &newest));
  if (deleted_ == nullptr || !newest || !newest->value) return newest;
  const DeletedRange* const range = deleted_->Find(key);
  const auto deleted = range == nullptr ? std::nullopt : range->FirstBetween(newest->timestamp, at);
  if (deleted) newest = Version{*deleted, std::nullopt};
  return newest;
}

absl::Status View::FindInFiles(absl::string_view key, runtime::Timestamp at,
                               std::optional<Version>* newest) {
  if (*newest && (*newest)->timestamp == at) return absl::OkStatus();
  const runtime::Timestamp oldest =
      *newest ? (*newest)->timestamp + runtime::Duration(1) : runtime::Timestamp::Min();
  ASSIGN_OR_RETURN(std::optional<FileRow> row,
                   database_->Judge(FindNewestInFiles(this, key, {oldest, at})));
  if (row) *newest = Version{row->timestamp, std::move(row->value)};
  return absl::OkStatus();
}

absl::StatusOr<std::optional<Cell>> View::Get(absl::string_view key, runtime::Timestamp at) {
  RETURN_IF_ERROR(CheckHorizon(at));
  RETURN_IF_ERROR(database_->Readable());
  RETURN_IF_ERROR(CheckRow(*this, key));
  DeadStretches& stretches = database_->dead_stretches();
  if (stretches.Covers(DataPrefix(key), {at, writes_.min})) {
    return std::optional<Cell>();
  }
  const uint64_t comparisons = KeyComparisons();
  ASSIGN_OR_RETURN(std::optional<Version> version, VersionAt(key, at));
  if (!version && KeyComparisons() - comparisons > stretches.heavy() * kComparisonsPerWeight) {
    // The seek has passed many tombstones behind the key. A scan records them.
    RETURN_IF_ERROR(Scan({.range = {Key(key), KeyAfter(key)}, .at = at}).status());
  }
  if (!version.has_value() || !version->value.has_value()) return std::optional<Cell>();
  return std::optional<Cell>(Cell{version->timestamp, *std::move(version->value)});
}

absl::StatusOr<std::optional<Version>> View::Newest(absl::string_view key) {
  return VersionAt(key, runtime::Timestamp::Max());
}

absl::StatusOr<std::vector<Version>> View::Versions(absl::string_view key, runtime::Timestamp from,
                                                    size_t count_max) {
  ASSIGN_OR_RETURN(leveldb::Iterator* const it, iterator(Caching::kFill));
  RETURN_IF_ERROR(CheckRow(*this, key));
  const std::string prefix = DataPrefix(key);
  std::vector<Version> versions;
  for (it->Seek(DataKey(key, from)); it->Valid() && versions.size() < count_max; it->Next()) {
    if (!absl::StartsWith(ToView(it->key()), prefix)) break;
    // The value of a file's row is empty if its page could not be read.
    if (it->value().empty()) RETURN_IF_ERROR(IteratorStatus());
    ASSIGN_OR_RETURN(Version version, CurrentVersion(*it, key));
    versions.push_back(std::move(version));
  }
  RETURN_IF_ERROR(IteratorStatus());
  return versions;
}

absl::StatusOr<ScanResult> View::Scan(const ScanRequest& request) {
  constexpr runtime::Threshold kDeadKeysOfBriefScan{256, 1};
  constexpr runtime::Threshold kDeadKeysOfScan{kDeadKeysPerPage, 2};
  std::vector<Row> rows;
  size_t bytes = 0;
  const auto keep = [&](absl::string_view key, runtime::Timestamp at, absl::string_view value) {
    bytes += key.size() + value.size();
    rows.push_back({Key(key), at, std::string(value)});
    return true;
  };
  ASSIGN_OR_RETURN(ScanResult result,
                   VisitRows(this, request, keep, brief_ ? kDeadKeysOfBriefScan : kDeadKeysOfScan));
  if (brief_ && result.rest && rows.size() < request.rows_max && bytes < request.bytes_max) {
    return absl::DeadlineExceededError("the range has too many deleted rows for a brief read");
  }
  for (Row& large : result.rows) rows.push_back(std::move(large));
  result.rows = std::move(rows);
  return result;
}

absl::StatusOr<ChangeSearch> View::FindChange(const KeyRange& range, runtime::Timestamp since,
                                              bool only_deletions, size_t* steps) {
  RETURN_IF_ERROR(CheckHorizon(since));
  RETURN_IF_ERROR(CheckIntact(range));
  // Most searches are short, and a block of a file is too large to be read again for each.
  RETURN_IF_ERROR(leveldb_iterator(Caching::kLeave).status());
  ASSIGN_OR_RETURN(leveldb::Iterator* const it, iterator(Caching::kFill));
  absl::StatusOr<ChangeSearch> search =
      WalkToChange(KeyWalk(this, it, range, since, ScanOrder::kForward), only_deletions, steps);
  RETURN_IF_ERROR(IteratorStatus());
  return database_->Judge(std::move(search));
}

absl::StatusOr<Version> View::CurrentVersion(const leveldb::Iterator& it, absl::string_view key) {
  const absl::string_view stored_key = ToView(it.key());
  ASSIGN_OR_RETURN(const DataKeyParts parts, database_->Judge(SplitDataKey(stored_key)));
  ASSIGN_OR_RETURN(const StoredVersion stored,
                   database_->Judge(UnsealVersion(stored_key, ToView(it.value()))));
  Version version{parts.timestamp, std::nullopt};
  if (stored.kind == VersionKind::kDeletion) return version;
  std::string& row = version.value.emplace(stored.row);
  if (stored.kind == VersionKind::kRowInPieces) {
    RETURN_IF_ERROR(JoinPieces(key, parts.timestamp, &row));
  }
  return version;
}

absl::Status View::JoinPieces(absl::string_view key, runtime::Timestamp timestamp,
                              std::string* row) {
  if (brief_) return absl::DeadlineExceededError("the row is too large for a brief read");
  const uint32_t pieces = ReadFixed32(row->data());
  row->clear();
  for (uint32_t i = 0; i < pieces; ++i) {
    RETURN_IF_ERROR(AppendPiece(key, timestamp, i, row));
    if (i == 0) row->reserve(row->size() * pieces);
  }
  return absl::OkStatus();
}

absl::Status View::AppendPiece(absl::string_view key, runtime::Timestamp timestamp, uint32_t index,
                               std::string* row) {
  ASSIGN_OR_RETURN(const std::optional<std::string> piece,
                   database_->ReadRecord(snapshot_, PieceKey(DataKey(key, timestamp), index)));
  // Only a repair that gave up data leaves a row without one of its pieces.
  if (!piece || piece->empty()) {
    return OnlyCopyDamaged("the store", absl::StrCat("key \"", absl::CHexEscape(key), "\""));
  }
  row->append(*piece, 1);
  return absl::OkStatus();
}

absl::StatusOr<std::optional<std::string>> View::State(absl::string_view key) {
  RETURN_IF_ERROR(database_->Readable());
  return database_->ReadRecord(snapshot_, StateKey(group_, key));
}

absl::StatusOr<std::optional<std::string>> View::Applied() {
  RETURN_IF_ERROR(database_->Readable());
  return database_->ReadRecord(snapshot_, AppliedKey(group_));
}

absl::StatusOr<std::vector<StateEntry>> View::ScanState(const KeyRange& range, size_t count_max) {
  // Most state is scanned once. The staged parts of a load would displace all rows from the cache.
  ASSIGN_OR_RETURN(leveldb::Iterator* const it, leveldb_iterator(Caching::kLeave));
  const KeyRange stored = StoredState(group_, range);
  std::vector<StateEntry> entries;
  for (it->Seek(stored.start); it->Valid() && entries.size() < count_max; it->Next()) {
    const absl::string_view key = ToView(it->key());
    if (!stored.Contains(key)) break;
    ASSIGN_OR_RETURN(const absl::string_view value,
                     database_->Judge(Unseal(key, ToView(it->value()))));
    ASSIGN_OR_RETURN(Key own_key, database_->Judge(KeyOfStateKey(key)));
    entries.push_back({std::move(own_key), std::string(value)});
  }
  RETURN_IF_ERROR(IteratorStatus());
  return entries;
}

}  // namespace storage

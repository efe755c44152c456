#include "storage/store/upkeep/range_survey.h"

#include <leveldb/db.h>
#include <leveldb/iterator.h>

#include <algorithm>
#include <utility>

#include "runtime/base/status_macros.h"
#include "storage/store/database.h"
#include "storage/store/extents/file_rows.h"
#include "storage/store/extents/row_files.h"
#include "storage/store/stored_key.h"
#include "storage/store/upkeep/range_work.h"

namespace storage {

namespace {

constexpr uint64_t kSurveyStepBytes = 2 << 20;
// A block is counted from the index if it has at most this share of the bytes.
constexpr uint64_t kSurveyBlockShare = 64;
// Counting a block costs about as much as walking this number of versions.
constexpr uint64_t kVersionsPerBlock = 32;
// The number of keys that an estimate looks up in files.
constexpr size_t kEstimateLookupsMax = 64;

absl::StatusOr<uint64_t> EstimateFileRows(View* view, const KeyRange& range) {
  const FileOpener& opener = view->database().row_files().opener();
  uint64_t rows = 0;
  for (const std::shared_ptr<const Extent>& extent : view->extents().Overlapping(range)) {
    if (extent->file->form.is_history()) continue;
    ASSIGN_OR_RETURN(const FileShare share, view->database().Judge(opener.Measure(
                                                *extent, range, FileOpener::Precision::kExact)));
    rows += share.rows;
  }
  return rows;
}

}  // namespace

RangeSurvey::RangeSurvey(View view, KeyRange range)
    : view_(std::move(view)),
      position_(StoredData(range).start),
      rest_(std::move(range)),
      done_(rest_.empty()) {
  for (const std::shared_ptr<const Extent>& extent : view_.extents().Overlapping(rest_)) {
    const bool lies_within = extent->is_whole() && rest_.Contains(extent->keys);
    if (lies_within) file_bytes_ += extent->file->row_bytes;
  }
}

void RangeSurvey::MoveTo(View view) { view_ = std::move(view); }

absl::Status RangeSurvey::Step() {
  work_ = 0;
  work_bytes_ = 0;
  while (!done_ && work_ < kEntriesPerStep && work_bytes_ < kSurveyStepBytes) {
    Cover cover = counts_files_ ? view_.extents().CoverAt(rest_) : Cover{rest_, {}};
    bool counted = false;
    if (cover.extents.size() == 1) {
      ASSIGN_OR_RETURN(counted, view_.database().Judge(CountBlock(&cover)));
    }
    if (!counted) RETURN_IF_ERROR(Walk(cover.keys.end, !cover.extents.empty()));
  }
  return absl::OkStatus();
}

void RangeSurvey::MovePast(const Key& end) {
  done_ = end == rest_.end;
  rest_.start = end;
  position_ = DataPrefix(end);
}

absl::Status RangeSurvey::Walk(const Key& end, bool with_files) {
  ASSIGN_OR_RETURN(leveldb::Iterator* const it,
                   with_files ? view_.stored_iterator(View::Caching::kLeave)
                              : view_.leveldb_iterator(View::Caching::kLeave));
  const std::string stored_end = StoredData({"", end}).end;
  for (it->Seek(position_); it->Valid() && it->key().compare(stored_end) < 0; it->Next()) {
    if (work_ >= kEntriesPerStep || work_bytes_ >= kSurveyStepBytes) {
      position_ = it->key().ToString();
      rest_.start = KeyNear(position_);
      return view_.IteratorStatus();
    }
    // The value of a file's row is empty if its page could not be read.
    if (it->value().empty()) RETURN_IF_ERROR(view_.IteratorStatus());
    const uint64_t bytes_before = counts_.total_bytes;
    RETURN_IF_ERROR(view_.database().Judge(
        Count({it->key().data(), it->key().size()}, {it->value().data(), it->value().size()})));
    ++work_;
    work_bytes_ += counts_.total_bytes - bytes_before;
  }
  RETURN_IF_ERROR(view_.IteratorStatus());
  MovePast(end);
  return absl::OkStatus();
}

absl::StatusOr<bool> RangeSurvey::CountBlock(Cover* cover) {
  KeyRange& keys = cover->keys;
  ASSIGN_OR_RETURN(const auto file,
                   view_.database().row_files().opener().Open(*cover->extents.front()->file));
  const std::vector<BlockEntry>& blocks = file->blocks();
  const size_t number = file->FindBlock(keys.start);
  if (number == blocks.size()) return false;
  const BlockEntry& block = blocks[number];
  if (block.row_bytes > file_bytes_ / kSurveyBlockShare) return false;
  if (number + 1 < blocks.size()) keys.end = std::min(keys.end, Key(blocks[number + 1].first_key));
  const KeyRange stored = StoredData(keys);
  if (!LiesWithin(block, keys) || position_ > DataPrefix(keys.start)) return false;
  ASSIGN_OR_RETURN(leveldb::Iterator* const it, view_.leveldb_iterator(View::Caching::kLeave));
  it->Seek(stored.start);
  const auto loose = ReadLooseVersions(it, stored.end, 2 + (block.rows / kVersionsPerBlock));
  RETURN_IF_ERROR(view_.IteratorStatus());
  RETURN_IF_ERROR(loose.status());
  if (!loose->has_value()) return false;
  if (counts_.total_bytes >= next_sample_) TakeSample(keys.start);
  counts_.rows += block.rows;
  counts_.versions += block.rows;
  counts_.live_bytes += block.row_bytes;
  counts_.total_bytes += block.row_bytes;
  if (!(*loose)->empty()) RETURN_IF_ERROR(CountLoose(*file, number, **loose));
  work_ += kVersionsPerBlock + (*loose)->size();
  MovePast(keys.end);
  return true;
}

absl::Status RangeSurvey::CountLoose(const RowFile& file, size_t number,
                                     const std::vector<LooseVersion>& loose) {
  ASSIGN_OR_RETURN(const auto block, file.ReadBlock(number, BlockCaching::kLeave));
  std::string buffer;
  for (size_t i = 0; i < loose.size(); ++i) {
    const auto& [key, version] = loose[i];
    ASSIGN_OR_RETURN(const RowBlock::Found found, block->LowerBound(key));
    runtime::Timestamp own;
    if (found.equal) {
      ASSIGN_OR_RETURN(own, block->ReadTimestamp(found.row));
      if (own == version.timestamp) continue;
    }
    const uint64_t bytes = key.size() + (version.value ? version.value->size() : 0);
    ++counts_.versions;
    counts_.total_bytes += bytes;
    if (i > 0 && loose[i - 1].key == key) continue;
    if (found.equal) {
      if (own > version.timestamp) continue;
      ASSIGN_OR_RETURN(const absl::string_view hidden, block->ReadValue(found.row, &buffer));
      --counts_.rows;
      counts_.live_bytes -= key.size() + hidden.size();
    }
    counts_.rows += version.value ? 1 : 0;
    counts_.live_bytes += version.value ? bytes : 0;
  }
  return absl::OkStatus();
}

absl::Status RangeSurvey::Count(absl::string_view stored_key, absl::string_view sealed) {
  ASSIGN_OR_RETURN(const DataKeyParts parts, SplitDataKey(stored_key));
  ASSIGN_OR_RETURN(const StoredVersion version, UnsealVersion(stored_key, sealed));
  const uint64_t bytes = KeyBytesOfDataPrefix(parts.prefix) + version.row.size();
  if (version.kind == VersionKind::kPiece) {
    if (parts.timestamp == newest_) counts_.live_bytes += bytes;
  } else if (parts.prefix != prefix_) {
    ++keys_;
    newest_ = parts.timestamp;
    prefix_.assign(parts.prefix.data(), parts.prefix.size());
    if (version.kind != VersionKind::kDeletion) {
      ++counts_.rows;
      counts_.live_bytes += bytes;
    }
    if (counts_.total_bytes >= next_sample_) {
      ASSIGN_OR_RETURN(Key key, KeyOfDataPrefix(parts.prefix));
      TakeSample(std::move(key));
    }
  }
  ++counts_.versions;
  counts_.total_bytes += bytes;
  return absl::OkStatus();
}

void RangeSurvey::TakeSample(Key key) {
  samples_.push_back({counts_.total_bytes, std::move(key)});
  if (samples_.size() == kSamplesMax) {
    // Drop every second sample and double the sampling distance.
    for (size_t i = 0; i < kSamplesMax / 2; ++i) samples_[i] = std::move(samples_[2 * i]);
    samples_.resize(kSamplesMax / 2);
    sample_bytes_ = std::max(2 * sample_bytes_, 2 * counts_.total_bytes / kSamplesMax);
  }
  next_sample_ = counts_.total_bytes + sample_bytes_;
}

RangeStatistics RangeSurvey::Result() const {
  RangeStatistics result = counts_;
  uint64_t best = ~uint64_t{0};
  for (size_t i = 1; i < samples_.size(); ++i) {  // The first key has nothing before it.
    const uint64_t twice = 2 * samples_[i].bytes_before;
    const uint64_t off =
        twice > result.total_bytes ? twice - result.total_bytes : result.total_bytes - twice;
    if (off < best) {
      best = off;
      result.middle = samples_[i].key;
    }
  }
  return result;
}

absl::StatusOr<uint64_t> EstimateRows(View view, const KeyRange& range) {
  // LevelDB's size estimate omits recent writes, which are still in the memtable.
  constexpr uint64_t kBytesEnough = 64 << 10;
  constexpr int kStepsMax = 16;
  leveldb::DB& leveldb = view.database().leveldb();
  ASSIGN_OR_RETURN(const uint64_t file_rows, EstimateFileRows(&view, range));
  RangeSurvey survey(std::move(view), range);
  if (file_rows > 0 && file_rows < kEntriesPerStep) {
    RETURN_IF_ERROR(survey.Step());
    if (survey.done()) return survey.counts_.rows;
  }
  RangeSurvey of_leveldb(std::move(survey.view_), range);
  of_leveldb.counts_files_ = false;
  const KeyRange stored = StoredData(range);
  uint64_t bytes[] = {0, 0};
  for (int step = 0; step < kStepsMax && bytes[0] < kBytesEnough; ++step) {
    RETURN_IF_ERROR(of_leveldb.Step());
    if (of_leveldb.done()) break;
    const leveldb::Range asked[] = {{stored.start, of_leveldb.position_},
                                    {stored.start, stored.end}};
    leveldb.GetApproximateSizes(asked, 2, bytes);
  }
  const auto in_all = [&bytes](uint64_t seen) {
    return bytes[0] < kBytesEnough ? seen : seen * std::max(bytes[0], bytes[1]) / bytes[0];
  };
  // A key in LevelDB replaces or deletes the row that a file has of it.
  const std::vector<RangeSurvey::Sample>& samples = of_leveldb.samples_;
  const size_t lookups = file_rows == 0 ? 0 : std::min(samples.size(), kEstimateLookupsMax);
  uint64_t in_files = 0;
  for (size_t i = 0; i < lookups; ++i) {
    bool found = false;
    RETURN_IF_ERROR(of_leveldb.view_.database().Judge(
        VisitFileVersions(&of_leveldb.view_, samples[i * samples.size() / lookups].key,
                          runtime::Timestamp::Min(), runtime::Timestamp::Max(),
                          BlockCaching::kLeave, [&found](runtime::Timestamp) { found = true; })));
    in_files += found ? 1 : 0;
  }
  const uint64_t hidden = lookups == 0 ? 0 : in_all(of_leveldb.keys_) * in_files / lookups;
  const uint64_t rows = file_rows + in_all(of_leveldb.counts_.rows);
  return rows - std::min(rows, hidden);
}

}  // namespace storage

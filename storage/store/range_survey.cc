#include "storage/store/range_survey.h"

#include <leveldb/db.h>
#include <leveldb/iterator.h>

#include <algorithm>
#include <utility>

#include "runtime/status_macros.h"
#include "storage/store/database.h"
#include "storage/store/range_work.h"
#include "storage/store/stored_key.h"

namespace storage {

RangeSurvey::RangeSurvey(View view, KeyRange range)
    : view_(std::move(view)),
      position_(StoredData(range).start),
      end_(StoredData(range).end),
      done_(range.empty()) {}

void RangeSurvey::MoveTo(View view) { view_ = std::move(view); }

absl::Status RangeSurvey::Step() {
  constexpr uint64_t kSurveyStepBytes = 2 << 20;
  if (done_) return absl::OkStatus();
  ASSIGN_OR_RETURN(leveldb::Iterator* const it, view_.iterator(View::Caching::kLeave));
  const uint64_t versions_before = counts_.versions;
  const uint64_t bytes_end = counts_.total_bytes + kSurveyStepBytes;
  for (it->Seek(position_); it->Valid() && it->key().compare(end_) < 0; it->Next()) {
    if (counts_.versions - versions_before == kEntriesPerStep || counts_.total_bytes >= bytes_end) {
      position_ = it->key().ToString();
      return view_.IteratorStatus();
    }
    RETURN_IF_ERROR(view_.database().Judge(
        Count({it->key().data(), it->key().size()}, {it->value().data(), it->value().size()})));
  }
  RETURN_IF_ERROR(view_.IteratorStatus());
  done_ = true;
  return absl::OkStatus();
}

absl::Status RangeSurvey::Count(absl::string_view stored_key, absl::string_view sealed) {
  ASSIGN_OR_RETURN(const DataKeyParts parts, SplitDataKey(stored_key));
  ASSIGN_OR_RETURN(const StoredVersion version, UnsealVersion(stored_key, sealed));
  const uint64_t bytes = KeyBytesOfDataPrefix(parts.prefix) + version.row.size();
  if (version.kind == VersionKind::kPiece) {
    if (parts.timestamp == newest_) counts_.live_bytes += bytes;
  } else if (parts.prefix != prefix_) {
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
  RangeSurvey survey(std::move(view), range);
  const KeyRange stored = StoredData(range);
  for (int step = 0; step < kStepsMax; ++step) {
    RETURN_IF_ERROR(survey.Step());
    if (survey.done()) break;
    const leveldb::Range asked[] = {{stored.start, survey.position_}, {stored.start, stored.end}};
    uint64_t bytes[] = {0, 0};
    leveldb.GetApproximateSizes(asked, 2, bytes);
    if (bytes[0] < kBytesEnough) continue;
    return survey.counts_.rows * std::max(bytes[0], bytes[1]) / bytes[0];
  }
  return survey.counts_.rows;
}

}  // namespace storage

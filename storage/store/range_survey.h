// RangeSurvey: measures a range and finds its middle key, for deciding on a split.
//
//   RangeSurvey survey(*store->NewView(group), range);
//   while (!survey.done()) RETURN_IF_ERROR(survey.Step());
//
// It scans all versions in the range. The counts are exact for its view, and the middle is off by
// at most 1/256 of the bytes. Each step examines a bounded number of versions and blocks on the
// disk, so call it through runtime::RunBlocking. The view pins disk space, so finish or drop the
// survey promptly. One thread at a time.
#ifndef STORAGE_STORE_RANGE_SURVEY_H_
#define STORAGE_STORE_RANGE_SURVEY_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "storage/key_range.h"
#include "storage/store/view.h"

namespace storage {

struct RangeStatistics {
  uint64_t rows = 0;        // Keys whose newest version is not a tombstone.
  uint64_t live_bytes = 0;  // The size of those rows' newest versions, including keys.
  uint64_t versions = 0;
  uint64_t total_bytes = 0;  // The size of all versions, including keys.
  // The key that halves total_bytes; nullopt if there are fewer than two keys.
  std::optional<Key> middle;
};

class RangeSurvey {
 public:
  RangeSurvey(View view, KeyRange range);

  absl::Status Step();
  // Continues on a newer view, which makes the result approximate. An old view keeps LevelDB from
  // dropping what has been deleted since.
  void MoveTo(View view);
  bool done() const { return done_; }
  // Returns the statistics so far. They are complete once done() is true.
  RangeStatistics Result() const;

 private:
  friend absl::StatusOr<uint64_t> EstimateRows(View view, const KeyRange& range);

  // The limit on candidate middle keys, which are sampled at even byte intervals.
  static constexpr size_t kSamplesMax = 1024;
  struct Sample {
    uint64_t bytes_before;
    Key key;
  };

  absl::Status Count(absl::string_view stored_key, absl::string_view sealed);
  void TakeSample(Key key);

  View view_;
  std::string position_;  // The stored key at which the next step starts.
  const std::string end_;
  bool done_ = false;
  RangeStatistics counts_;
  runtime::Timestamp newest_;  // The timestamp of the current key's newest version.
  std::string prefix_;         // The stored prefix of the last key counted.
  std::vector<Sample> samples_;
  uint64_t sample_bytes_ = 1;  // The distance between samples.
  uint64_t next_sample_ = 0;   // The byte count at which to take the next sample.
};

// Estimates the number of rows in a range, within milliseconds. It is exact up to a few thousand
// rows, and otherwise extrapolates from the first rows and LevelDB's size estimate. Blocks on the
// disk.
absl::StatusOr<uint64_t> EstimateRows(View view, const KeyRange& range);

}  // namespace storage

#endif  // STORAGE_STORE_RANGE_SURVEY_H_

// RangeSurvey: measures a range and finds its middle key, for deciding on a split.
//
//   RangeSurvey survey(*store->NewView(group), range);
//   while (!survey.done()) RETURN_IF_ERROR(survey.Step());
//
// It scans all versions in the range, but counts most blocks of row files from their index. The
// counts are exact for its view. The middle is off by at most 1/256 of the bytes, or by 1/64 in
// files. Each step examines a bounded number of versions and blocks on the
// disk, so call it through runtime::RunBlocking. The view pins disk space, so finish or drop the
// survey promptly. One thread at a time.
#ifndef STORAGE_STORE_UPKEEP_RANGE_SURVEY_H_
#define STORAGE_STORE_UPKEEP_RANGE_SURVEY_H_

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

class RowFile;
struct Cover;
struct LooseVersion;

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

  // Counts the versions up to `end`, or until the step has done enough.
  absl::Status Walk(const Key& end, bool with_files);
  // Counts the keys from the position to the next edge of a block. Returns false if a walk must do
  // that instead. In both cases it narrows the cover to those keys.
  absl::StatusOr<bool> CountBlock(Cover* cover);
  // Corrects the counts of a block by the versions that LevelDB has among its keys.
  absl::Status CountLoose(const RowFile& file, size_t number,
                          const std::vector<LooseVersion>& loose);
  void MovePast(const Key& end);
  absl::Status Count(absl::string_view stored_key, absl::string_view sealed);
  void TakeSample(Key key);

  View view_;
  std::string position_;     // The stored key at which the next step starts.
  KeyRange rest_;            // It begins with the key at that position.
  uint64_t file_bytes_ = 0;  // The size of the rows in the files that lie within the range.
  bool counts_files_ = true;
  uint64_t keys_ = 0;
  uint64_t work_ = 0;  // What the current step has examined, in versions.
  uint64_t work_bytes_ = 0;
  bool done_ = false;
  RangeStatistics counts_;
  runtime::Timestamp newest_;  // The timestamp of the current key's newest version.
  std::string prefix_;         // The stored prefix of the last key counted.
  std::vector<Sample> samples_;
  uint64_t sample_bytes_ = 1;  // The distance between samples.
  uint64_t next_sample_ = 0;   // The byte count at which to take the next sample.
};

// Estimates the number of rows in a range, within milliseconds. It is exact up to a few thousand
// rows, and otherwise extrapolates from the first rows, LevelDB's size estimate and the indexes of
// row files. A key that lies in two files counts twice. Blocks on the
// disk.
absl::StatusOr<uint64_t> EstimateRows(View view, const KeyRange& range);

}  // namespace storage

#endif  // STORAGE_STORE_UPKEEP_RANGE_SURVEY_H_

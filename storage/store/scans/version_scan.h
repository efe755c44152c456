// Reads the versions that were written between two timestamps, a page at a time.
//
// Guarantees and concurrency are those of the View.
#ifndef STORAGE_STORE_SCANS_VERSION_SCAN_H_
#define STORAGE_STORE_SCANS_VERSION_SCAN_H_

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/base/time.h"
#include "storage/key_range.h"

namespace storage {

class View;

struct VersionQuery {
  std::vector<KeyRange> ranges;  // Sorted and disjoint. None is empty.
  runtime::Timestamp after;      // Only later versions are returned.
  bool with_previous = false;
  // Limits on a page. The version that reaches `bytes_max` is still returned.
  size_t rows_max = 1000;
  size_t bytes_max = 1 << 20;
  // Later versions of the key at which the first range starts were on earlier pages.
  runtime::Timestamp first_key_through = runtime::Timestamp::Max();
  // A range that was deleted as a whole comes as one KeyVersion, in place of all versions of its
  // keys. That is for a reader to whom those keys are of no more use (TX-DROP).
  bool whole_ranges = false;

  // Returns the query for the keys that also lie in `keys`, which are sorted and disjoint.
  VersionQuery Within(const std::vector<KeyRange>& keys) const;
};

struct KeyVersion {
  Key key;
  runtime::Timestamp timestamp;
  std::optional<std::string> value = {};     // Nullopt is a deletion.
  std::optional<std::string> previous = {};  // The replaced row, if the query asks for it.
  std::optional<Key> end = {};  // If set, all keys from `key` to before this one were deleted.

  size_t bytes() const {
    return key.size() + (value ? value->size() : 0) + (previous ? previous->size() : 0);
  }
  friend bool operator==(const KeyVersion&, const KeyVersion&) = default;
};

struct VersionPage {
  std::vector<KeyVersion> versions = {};  // By key, and then newest first.
  // The query for the next page, or nullopt at the end. It may follow an empty page.
  std::optional<VersionQuery> rest = {};

  size_t bytes() const;
  // Sets `rest` to the part of `query` from `key` on, without the versions on this page.
  void ContinueAt(const VersionQuery& query, const Key& key);
};

// Returns the first page of the versions up to `through`. Fails with OUT_OF_RANGE if `query.after`
// is below the horizon.
absl::StatusOr<VersionPage> ScanVersions(View* view, const VersionQuery& query,
                                         runtime::Timestamp through);

}  // namespace storage

#endif  // STORAGE_STORE_SCANS_VERSION_SCAN_H_

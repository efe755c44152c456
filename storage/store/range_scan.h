// Reads a range in one pass: its rows as of a timestamp, or all its versions.
//
// Guarantees and concurrency are those of the View.
#ifndef STORAGE_STORE_RANGE_SCAN_H_
#define STORAGE_STORE_RANGE_SCAN_H_

#include <cstddef>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/time.h"
#include "storage/key_range.h"
#include "storage/store/view.h"

namespace storage {

// Takes one row, whose bytes are valid only during the call. Returns false to end the scan.
using RowVisitor = absl::FunctionRef<bool(absl::string_view key, runtime::Timestamp timestamp,
                                          absl::string_view value)>;

// Passing this number of keys without a row takes about ten milliseconds.
inline constexpr size_t kDeadKeysPerPage = 16'384;

// Visits the rows up to the request's limits. The scan also ends, perhaps without any row, after
// `dead_keys_max` keys that were deleted or not yet written at its timestamp. Keys that it skips as
// known to be dead do not count (key_walk.h). A row that is stored in pieces ends the scan, and is
// the only row of the result instead. After an error, discard all that the visitor has seen.
absl::StatusOr<ScanResult> VisitRows(View* view, const ScanRequest& request, RowVisitor visit,
                                     size_t dead_keys_max = kDeadKeysPerPage);

// Takes one version of a key. The key's bytes are valid only during the call.
using VersionVisitor = absl::FunctionRef<void(absl::string_view key, Version version)>;

// Visits every stored version in `range`, deletions included: by key, and then newest first.
// Versions below the horizon may be missing. After an error, discard all that the visitor has seen.
absl::Status VisitVersions(View* view, const KeyRange& range, VersionVisitor visit);

}  // namespace storage

#endif  // STORAGE_STORE_RANGE_SCAN_H_

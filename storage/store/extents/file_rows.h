// Finds, places and copies the rows of row files. It is internal to storage/.
//
// All functions block on the disk. The caller passes their errors to Database::Judge().
#ifndef STORAGE_STORE_EXTENTS_FILE_ROWS_H_
#define STORAGE_STORE_EXTENTS_FILE_ROWS_H_

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/base/time.h"
#include "storage/files/row_file.h"
#include "storage/store/apply_batch.h"
#include "storage/store/row_file_options.h"
#include "storage/store/view.h"

namespace storage {

// Returns the newest version of `key` within `span` that lies in a file. It asks the newest file
// first, and none that cannot have a newer version than it has found. It may miss a row of a
// history file, if the store has a newer version within `span`.
absl::StatusOr<std::optional<FileRow>> FindNewestInFiles(View* view, absl::string_view key,
                                                         TimeSpan span);
// Visits the timestamps of the versions of `key` that lie in files, from `oldest` through `newest`,
// in any order.
absl::Status VisitFileVersions(View* view, absl::string_view key, runtime::Timestamp oldest,
                               runtime::Timestamp newest, BlockCaching caching,
                               absl::FunctionRef<void(runtime::Timestamp)> visit);

// A version that lies between the keys of a block, and is stored elsewhere.
struct LooseVersion {
  Key key;
  Version version;
};
// The limit on the size of those that one call reads.
inline constexpr size_t kLooseBytesMax = 1 << 20;
// Reads the versions from the iterator's position to before the stored key `end`. Returns nullopt
// if there are more than `count_max`, or if they are large. The caller checks the iterator.
absl::StatusOr<std::optional<std::vector<LooseVersion>>> ReadLooseVersions(leveldb::Iterator* it,
                                                                           absl::string_view end,
                                                                           size_t count_max);

// Reads the index of a file in memory. Its rows without a timestamp get `adopted`.
absl::StatusOr<UnplacedFile> OpenUnplaced(std::string bytes, runtime::Timestamp adopted);
// Writes the files that a batch adopts, and adds them to its edit. A file that the store has
// already is left out. One that would overlap too many others, or that cannot be made durable,
// becomes ordinary versions.
absl::Status PlaceFiles(Database* database, ApplyBatch* batch);

// Makes a file of the first rows of `file` in `*keys`, whose start it advances past them. It takes
// whole blocks without decoding them, until it has `bytes_max`. Returns "" if there is no row. The
// copy has the format of `file`, so it needs no level that the cluster has not reached. It is a
// history file if `file` is one, unless `keeps_history` is false.
absl::StatusOr<std::string> CopyFileRows(const RowFile& file, const RowFileOptions& options,
                                         size_t bytes_max, KeyRange* keys,
                                         bool keeps_history = true);

}  // namespace storage

#endif  // STORAGE_STORE_EXTENTS_FILE_ROWS_H_

// How a restore gets rows from files: it cuts each span into pieces, and merges the files of a
// piece. Nothing here waits.
#ifndef SQL_SERVICES_BACKUP_PIECES_H_
#define SQL_SERVICES_BACKUP_PIECES_H_

#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "sql/engine/rows/row_codec.h"
#include "sql/services/backup/file_format.h"
#include "storage/key_range.h"

namespace sql::backup {

// Returns at least one piece. The pieces are adjacent, and cover the span. The files that start in
// a piece have about `bytes`.
std::vector<pb::Load> CutIntoPieces(const pb::Span& span, runtime::Timestamp at, size_t bytes);

// Keeps the newest version at or below `at` of each key in a range. Versions may come in any order.
class VersionMerge {
 public:
  VersionMerge(storage::KeyRange range, runtime::Timestamp at, size_t bytes_max)
      : range_(std::move(range)), at_(at), bytes_max_(bytes_max) {}

  void Add(const RowVersion& version);
  // The end of the range moves down whenever the rows exceed `bytes_max`. One key always stays.
  const storage::KeyRange& range() const { return range_; }
  std::vector<StoredRow> TakeRows();

 private:
  struct Newest {
    runtime::Timestamp timestamp;
    bool deleted = false;
    std::string value = {};
  };

  storage::KeyRange range_;
  const runtime::Timestamp at_;
  const size_t bytes_max_;
  size_t bytes_ = 0;
  absl::btree_map<storage::Key, Newest> rows_;
};

}  // namespace sql::backup

#endif  // SQL_SERVICES_BACKUP_PIECES_H_

// RowBlock: up to kBlockRowsMax rows of a row file, sorted by key and stored by column.
//
// Rows are read one by one here. Whole columns are read through the lists of the outline:
//
//   const ColumnOutline* column = block.outline().sections()[0].FindColumn(tag);
//   RETURN_IF_ERROR(column->numbers->ReadAll(block.body(), integers));
//
// Guarantees:  no byte is used before it has matched its checksum. Each read stays within the
//              block, whatever its bytes are, and returns DATA_LOSS for a list that is malformed.
//              Only Verify() proves that the keys ascend, and that the bounds and filter are true.
// Pages:       a read fetches the pages that it needs, so it may wait for the disk, and fail like a
//              read of the file. The block keeps them, and its file, for as long as it lives.
// Concurrency: one thread at a time. Each reader has a RowBlock of its own.
#ifndef STORAGE_FILES_ROW_BLOCK_H_
#define STORAGE_FILES_ROW_BLOCK_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "runtime/base/time.h"
#include "storage/files/block_bytes.h"
#include "storage/files/block_outline.h"

namespace storage {

class RowBlock {
 public:
  struct Place {
    uint16_t section = 0;
    uint16_t position = 0;
  };
  // How the rows of a block are divided among its sections. It is immutable.
  struct Places {
    std::vector<Place> of_rows;
    std::vector<std::vector<uint16_t>> rows_of_sections;

    size_t MemoryBytes() const { return of_rows.size() * (sizeof(Place) + sizeof(uint16_t)); }
  };
  struct Found {
    size_t row = 0;
    bool equal = false;
  };

  // All rows have `timestamp`, unless the outline lists theirs. `places` may be that of an earlier
  // RowBlock of the same block, which saves reading them.
  static absl::StatusOr<std::shared_ptr<const RowBlock>> Open(
      std::shared_ptr<const BlockOutline> outline, BlockBody::Fetch fetch,
      runtime::Timestamp timestamp, std::shared_ptr<const Places> places, ListsOfBlock lists = {});
  // Use Open().
  RowBlock(std::shared_ptr<const BlockOutline> outline, BlockBody::Fetch fetch,
           runtime::Timestamp timestamp, ListsOfBlock lists);

  const BlockOutline& outline() const { return *outline_; }
  const BlockBody& body() const { return body_; }
  size_t rows() const { return outline_->rows(); }

  // It is null if there is only one section.
  const std::shared_ptr<const Places>& places() const { return places_; }
  Place PlaceOf(size_t row) const {
    return places_ ? places_->of_rows[row] : Place{.position = static_cast<uint16_t>(row)};
  }
  size_t RowAt(size_t section, size_t position) const {
    return places_ ? places_->rows_of_sections[section][position] : position;
  }

  absl::StatusOr<runtime::Timestamp> ReadTimestamp(size_t row) const {
    const auto& own = outline_->timestamps();
    int64_t nanoseconds = timestamp_.nanoseconds();
    if (own && !own->At(body_, row, &nanoseconds)) return body_.Error();
    return runtime::Timestamp(nanoseconds);
  }

  // These return bytes of the block, or rebuild them in `*buffer`, which they may enlarge.
  absl::StatusOr<absl::string_view> ReadKey(size_t row, std::string* buffer) const {
    const Place place = PlaceOf(row);
    absl::string_view key;
    if (outline_->sections()[place.section].keys.At(body_, place.position, buffer, &key))
      return key;
    return body_.Error();
  }
  absl::StatusOr<absl::string_view> ReadValue(size_t row, std::string* buffer) const {
    const Place place = PlaceOf(row);
    return ReadFields(outline_->sections()[place.section].columns, place.position, buffer);
  }
  // Rebuilds only the fields that the row at `position` has in some columns of its section.
  absl::StatusOr<absl::string_view> ReadFields(absl::Span<const ColumnOutline> columns,
                                               size_t position, std::string* buffer) const;

  // Finds the first row whose key is at or after `key`. That is rows() if there is none.
  absl::StatusOr<Found> LowerBound(absl::string_view key) const;
  // The same for a key that is after all rows before `from`. It is fast if the row is near that.
  absl::StatusOr<Found> LowerBoundFrom(size_t from, absl::string_view key,
                                       std::string* buffer) const;

  // Reads everything. After that no read of this block fails.
  absl::Status Verify() const;

 private:
  absl::Status PlaceRows();
  absl::StatusOr<Found> Search(size_t low, size_t high, absl::string_view key,
                               std::string* buffer) const;

  const std::shared_ptr<const BlockOutline> outline_;
  const BlockBody body_;
  const runtime::Timestamp timestamp_;
  std::shared_ptr<const Places> places_;
};

}  // namespace storage

#endif  // STORAGE_FILES_ROW_BLOCK_H_

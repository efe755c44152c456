// RowBlock: up to kBlockRowsMax rows of a row file, sorted by key and stored by column.
//
// Rows are read one by one here. Whole columns are read through the lists of the outline:
//
//   const ColumnOutline* column = block.outline().sections()[0].FindColumn(tag);
//   column->numbers->ReadAll(block.body(), integers);
//
// Guarantees:  all bytes have matched their checksums. Each read stays within the block, whatever
//              its bytes are, and returns DATA_LOSS for a list that is malformed. Only Verify()
//              proves that the keys ascend, and that the bounds and the filter are true.
// Concurrency: immutable, and shared between threads.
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
  struct Found {
    size_t row = 0;
    bool equal = false;
  };

  // All rows have `timestamp`, unless the outline lists theirs. Fails with DATA_LOSS.
  static absl::StatusOr<std::shared_ptr<const RowBlock>> Open(
      std::shared_ptr<const BlockOutline> outline, std::string body, runtime::Timestamp timestamp);
  // Use Open().
  RowBlock(std::shared_ptr<const BlockOutline> outline, std::string body,
           runtime::Timestamp timestamp);

  const BlockOutline& outline() const { return *outline_; }
  const std::shared_ptr<const BlockOutline>& shared_outline() const { return outline_; }
  const BlockBody& body() const { return body_; }
  size_t rows() const { return outline_->rows(); }

  Place PlaceOf(size_t row) const {
    return places_.empty() ? Place{.position = static_cast<uint16_t>(row)} : places_[row];
  }
  size_t RowAt(size_t section, size_t position) const {
    return rows_of_sections_.empty() ? position : rows_of_sections_[section][position];
  }

  runtime::Timestamp TimestampOf(size_t row) const {
    const auto& own = outline_->timestamps();
    return own ? runtime::Timestamp(own->At(body_, row)) : timestamp_;
  }
  runtime::Timestamp oldest() const;
  runtime::Timestamp newest() const;

  // These return bytes of the block, or rebuild them in `*buffer`, which they may enlarge.
  absl::StatusOr<absl::string_view> ReadKey(size_t row, std::string* buffer) const {
    const Place place = PlaceOf(row);
    absl::string_view key;
    if (outline_->sections()[place.section].keys.At(body_, place.position, buffer, &key))
      return key;
    return MalformedBlock();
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

  // Reads everything. After that no read of this block fails.
  absl::Status Verify() const;
  // The memory that the block and its outline may come to take.
  size_t MemoryBytes() const;

 private:
  absl::Status PlaceRows();
  absl::Status VerifyLists(const SectionOutline& section) const;

  const std::shared_ptr<const BlockOutline> outline_;
  const BlockBody body_;
  const runtime::Timestamp timestamp_;
  // These are empty if there is only one section.
  std::vector<Place> places_;
  std::vector<std::vector<uint16_t>> rows_of_sections_;
};

}  // namespace storage

#endif  // STORAGE_FILES_ROW_BLOCK_H_

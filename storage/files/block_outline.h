// BlockOutline: the head of a block, parsed. It tells without the body which columns the rows have,
// their forms and bounds, the pattern of the keys, and whether a key may be in the block.
//
// The rows of a block are divided into sections, one for each family of keys (row_cutter.h). A
// row's position is its number within its section. Each list of a section has an element for each
// position.
//
// Guarantees:  the head has matched its checksum, and all its lists lie within the body.
// Concurrency: immutable, and shared between threads.
#ifndef STORAGE_FILES_BLOCK_OUTLINE_H_
#define STORAGE_FILES_BLOCK_OUTLINE_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "storage/files/block_bytes.h"
#include "storage/files/field.h"
#include "storage/files/packed_integers.h"
#include "storage/files/packed_keys.h"
#include "storage/files/packed_strings.h"

namespace storage {

struct ColumnOutline {
  uint32_t tag = 0;
  // The forms that occur. The empty form is among them if a row lacks the column.
  absl::InlinedVector<FieldForm, 2> forms;
  PackedIntegers form_numbers;
  // Present if any form has a number. The rows of other forms repeat the number of a neighbour.
  std::optional<PackedIntegers> numbers;
  // Present if any form has a string. The rows of other forms have an empty one.
  std::optional<PackedStrings> strings;

  // Writes the place in `forms` of each row's form to `out`.
  absl::Status ReadForms(const BlockBody& body, uint16_t* out) const {
    return form_numbers.ReadBelow(forms.size(), body, out);
  }
};

struct SectionOutline {
  size_t rows = 0;
  PackedKeys keys;
  std::vector<ColumnOutline> columns = {};  // Their tags ascend.

  // Returns null if all rows lack the column.
  const ColumnOutline* FindColumn(uint32_t tag) const;
};

class BlockOutline {
 public:
  // Fails with DATA_LOSS.
  static absl::StatusOr<std::shared_ptr<const BlockOutline>> Parse(std::string head);
  // Use Parse().
  explicit BlockOutline(std::string head) : head_(std::move(head)) {}
  BlockOutline(const BlockOutline&) = delete;
  BlockOutline& operator=(const BlockOutline&) = delete;

  size_t rows() const { return rows_; }
  // The size of all keys and values.
  size_t row_bytes() const { return row_bytes_; }
  const std::vector<SectionOutline>& sections() const { return sections_; }
  // Returns false only if no row has a key with this HashForKeyFilter().
  bool MayContain(uint64_t hash) const;

  // The section of each row, and its timestamp unless all rows have the same.
  const PackedIntegers& section_numbers() const { return section_numbers_; }
  const std::optional<PackedIntegers>& timestamps() const { return timestamps_; }
  const BodyLayout& layout() const { return layout_; }

  absl::string_view head() const { return head_; }
  // It is masked, and also covers the checksums of the pages.
  uint32_t head_checksum() const;
  size_t MemoryBytes() const;

 private:
  void Read(HeadReader* head);

  const std::string head_;
  size_t rows_ = 0;
  size_t row_bytes_ = 0;
  absl::string_view filter_;
  PackedIntegers section_numbers_;
  std::optional<PackedIntegers> timestamps_;
  std::vector<SectionOutline> sections_;
  BodyLayout layout_;
};

}  // namespace storage

#endif  // STORAGE_FILES_BLOCK_OUTLINE_H_

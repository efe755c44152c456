// BlockBuilder: collects the rows of one block by column, and encodes it.
//
// Owner:       a RowFileBuilder, which checks the rows and decides when a block ends. One thread.
#ifndef STORAGE_FILES_BLOCK_BUILDER_H_
#define STORAGE_FILES_BLOCK_BUILDER_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/strings/string_view.h"
#include "runtime/base/time.h"
#include "storage/files/block_bytes.h"
#include "storage/files/field.h"
#include "storage/files/row_cutter.h"

namespace storage {

// A block is complete once its weight has reached this. The limits of a reader rest on that.
inline constexpr size_t kBlockWeightMax = 64 << 10;

class BlockBuilder {
 public:
  // `cutter` may be null.
  explicit BlockBuilder(const RowCutter* cutter);
  BlockBuilder(BlockBuilder&&) noexcept;
  BlockBuilder& operator=(BlockBuilder&&) noexcept;
  ~BlockBuilder();

  // Returns false, and adds nothing, if the row needs a section and the block has no room for one.
  // The first `shared_bytes` of the key are those of the key before it.
  bool Add(absl::string_view key, size_t shared_bytes, absl::string_view value,
           runtime::Timestamp timestamp);

  size_t rows() const { return hashes_.size(); }
  size_t row_bytes() const { return row_bytes_; }
  // An estimate of the block's size before compression.
  size_t weight() const { return weight_; }

  // Returns the sealed block, which must have a row, and starts the next one.
  BlockBytes Finish();

 private:
  class Column;
  struct Section;

  // Fills `cuts_` and `fields_`.
  void Cut(absl::string_view value);
  bool TakeFields(absl::string_view value);
  void AddFields(Section* section);

  const RowCutter* cutter_;
  std::vector<Section> sections_;
  // These have an element for each row.
  std::vector<uint64_t> hashes_;
  std::vector<int64_t> timestamps_;
  std::vector<int64_t> section_numbers_;
  size_t row_bytes_ = 0;
  size_t weight_ = 0;
  // These have an element for each field of the row that is being added.
  std::vector<FieldCut> cuts_;
  std::vector<Field> fields_;
};

}  // namespace storage

#endif  // STORAGE_FILES_BLOCK_BUILDER_H_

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
#include "storage/files/file_form.h"
#include "storage/files/row_cutter.h"

namespace storage {

class BlockBuilder {
 public:
  // `cutter` may be null.
  BlockBuilder(const RowCutter* cutter, FileFormat format);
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
  size_t weight() const;
  // Whether the block must end, even if it has fewer than kBlockRowsMax rows.
  bool is_full() const;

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
  FileFormat format_;
  std::vector<Section> sections_;
  // These have an element for each row.
  std::vector<uint64_t> hashes_;
  std::vector<int64_t> timestamps_;
  std::vector<int64_t> section_numbers_;
  size_t row_bytes_ = 0;
  size_t string_bytes_ = 0;  // It includes the bytes in which a key differs from the one before.
  size_t cells_ = 0;         // Each row has one in each column of its section.
  size_t forms_ = 0;
  // These have an element for each field of the row that is being added.
  std::vector<FieldCut> cuts_;
  std::vector<Field> fields_;
};

}  // namespace storage

#endif  // STORAGE_FILES_BLOCK_BUILDER_H_

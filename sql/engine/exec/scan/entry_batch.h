// EntryBatch: collects consecutive entries of an index, and decodes some of their columns into a
// ColumnBatch. The entries are rows of one block of a row file, single rows, or a mixture of both.
//
// Guarantees:  a column has the values that RowDecoder gives, in the order in which the entries
//              were added. Entries of other indexes are left out.
// Owner:       a pass (batch_pass.h), on one thread. All passes of a program share the EntryLayout.
#ifndef SQL_ENGINE_EXEC_SCAN_ENTRY_BATCH_H_
#define SQL_ENGINE_EXEC_SCAN_ENTRY_BATCH_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "sql/engine/expression/batches/column_batch.h"
#include "sql/engine/rows/block_decoder.h"
#include "sql/engine/rows/row_codec.h"
#include "storage/files/row_block.h"

namespace sql {

// The columns that the batches of a scan may have. It is immutable.
struct EntryLayout {
  struct Slot {
    size_t position = 0;  // In Table::columns.
    const Column* column = nullptr;
    bool in_key = false;
    Datum missing = {};  // The value for an entry that does not mention the column.
  };

  // `table` and `index` must outlive the layout. `columns` are as for IndexCodec::Decode().
  EntryLayout(const Table& table, const IndexCodec* index, const std::vector<size_t>& columns);

  const IndexCodec& codec;
  const RowDecoder keys;  // It has no column, and tells the index's entries from others.
  const BlockDecoder blocks;
  std::vector<Slot> slots;
  // It is below kColumnBatchRows if padding or defaults make rows much larger than their entries.
  size_t rows_max = kColumnBatchRows;
};

struct EntryView {
  absl::string_view key;
  absl::string_view value;
};

class EntryBatch {
 public:
  // A batch is full once its single rows have this size.
  static constexpr size_t kSingleBytesMax = 256 << 10;

  explicit EntryBatch(const EntryLayout* layout) : layout_(*layout) {}

  // --- Collecting ---

  // Copies the entry, unless it has kSingleBytesMax. Such an entry must be alone in its batch, and
  // stay valid until Clear().
  void Add(EntryView entry);

  const storage::RowBlock* block() const { return block_.get(); }
  // Makes this the block of AddFromBlock(). The batch must be empty.
  absl::Status Enter(std::shared_ptr<const storage::RowBlock> block);
  // `rows` are ascending numbers in the block. They must fit into room().
  absl::Status AddFromBlock(absl::Span<const uint16_t> rows);

  size_t size() const { return sources_.size(); }
  // The number of entries that may still be added. It is 0 if the batch is full.
  size_t room() const;
  // Forgets the entries. It keeps the block and its decoded columns, for further rows.
  void Clear();

  // --- Decoding ---

  // Returns a batch that selects all entries, and has no column yet.
  ColumnBatch Begin() const;
  // Adds those of the columns that `batch` lacks. Rows that are not selected may be null in them.
  absl::Status Load(absl::Span<const size_t> slots, ColumnBatch* batch);
  // The result lasts until the next call.
  absl::StatusOr<EntryView> EntryAt(size_t row);

 private:
  // A source is a position in `section_`, or else this flag and a position in `singles_`.
  static constexpr uint32_t kSingle = uint32_t{1} << 31;
  struct Single {
    size_t offset = 0;
    size_t key_bytes = 0;
    size_t value_bytes = 0;
  };
  // The selected rows, by their sources.
  struct Wanted {
    std::vector<uint32_t> positions;
    std::vector<uint32_t> singles;
    // For each row of the batch, its place in the two lists joined. Empty if that is its own.
    std::vector<uint32_t> places;
  };

  EntryView SingleAt(size_t number) const;
  Wanted WantedOf(const Selection& selected) const;
  // Returns the column for the whole section, or null if its values are better read one by one.
  absl::StatusOr<ColumnValuesPtr> SectionColumn(size_t slot, size_t wanted_rows);
  absl::StatusOr<ColumnValues> BlockValues(size_t slot, RowNumbers positions);
  // Returns a column for each of `slots`.
  absl::StatusOr<std::vector<ColumnValues>> SingleValues(absl::Span<const size_t> slots,
                                                         RowNumbers singles) const;

  const EntryLayout& layout_;
  std::vector<uint32_t> sources_;
  absl::Status malformed_;  // The error of the first key that cannot be decoded.

  std::vector<Single> singles_;
  std::string bytes_;
  std::optional<EntryView> large_;

  std::shared_ptr<const storage::RowBlock> block_;
  // The section with the index's entries. If several have some, rows are added as single ones.
  const storage::SectionOutline* section_ = nullptr;
  bool has_several_sections_ = false;
  RowFlags own_;  // For each position of the section. Empty if all belong to the index.
  std::vector<ColumnValuesPtr> section_columns_;  // By slot. Null until it is needed.

  // Buffers.
  Row row_;
  std::vector<uint16_t> positions_;
  std::vector<Datum> datums_;
  std::string key_;
  std::string value_;
};

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_SCAN_ENTRY_BATCH_H_

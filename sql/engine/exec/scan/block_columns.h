// Turns a column of a block of a row file into ColumnValues. Strings stay in the block, and keep
// its dictionary.
#ifndef SQL_ENGINE_EXEC_SCAN_BLOCK_COLUMNS_H_
#define SQL_ENGINE_EXEC_SCAN_BLOCK_COLUMNS_H_

#include <cstddef>
#include <memory>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/engine/expression/batches/column_builder.h"
#include "sql/engine/rows/block_decoder.h"

namespace sql {

// Returns a value for each row of the section, or null if only BlockDecoder::ReadDatums() can read
// the column. `position` is that of `column` in its table. `decoder` must outlive the result.
absl::StatusOr<ColumnValuesPtr> ReadBlockColumn(
    const BlockDecoder& decoder, const std::shared_ptr<const storage::RowBlock>& block,
    const storage::SectionOutline& section, size_t position, const Column& column);

// Returns the n of char(n), or 0 for a type that is not padded.
size_t PaddedLengthOf(const Type& type);
// Adds a stored string. A char(n) gets its blanks back.
void AddPaddedText(const Type& type, absl::string_view text, ColumnBuilder* builder);

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_SCAN_BLOCK_COLUMNS_H_

// Serializes the rows of a ColumnBatch by column, for messages between nodes
// (feature::kColumnScans).
// The bytes are never stored.
//
// They have the numbers of rows and columns, and then each column: its form, a bitmap of its nulls
// if it has any, and its other values.
#ifndef SQL_ENGINE_EXEC_SCAN_COLUMN_PACK_H_
#define SQL_ENGINE_EXEC_SCAN_COLUMN_PACK_H_

#include <string>

#include "absl/status/statusor.h"
#include "sql/engine/expression/batches/column_batch.h"
#include "storage/coding.h"

namespace sql {

// A batch with more rows has no encoding.
inline constexpr size_t kPackedRowsMax = 1 << 20;

// Appends the selected rows. No column may be absent.
void AppendColumns(const ColumnBatch& batch, std::string* out);
// The result owns its strings. Fails with DATA_LOSS on malformed input.
absl::StatusOr<ColumnBatch> TakeColumns(storage::Decoder* in);

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_SCAN_COLUMN_PACK_H_

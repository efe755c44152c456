// The xid of its writer, at the end of a row's value. A row has it only if its transaction has seen
// that xmin before the commit. It looks like a dropped column, so readers skip it, and the next
// update leaves it out. It needs level 3.
#ifndef SQL_ENGINE_ROWS_WRITER_TAG_H_
#define SQL_ENGINE_ROWS_WRITER_TAG_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/rows/column_coding.h"
#include "sql/engine/rows/value_format.h"
#include "storage/coding.h"

namespace sql {

inline constexpr uint32_t kWriterTagColumn = INT32_MAX;

// A value that has a tag already keeps it.
inline absl::Status AppendWriterTag(uint32_t xid, std::string* value) {
  ColumnReader reader(*value);
  uint64_t last = 0;
  while (const std::optional<ColumnId> id = reader.Next()) last = id->value();
  if (!reader.status().ok() || last >= kWriterTagColumn) return reader.status();
  storage::AppendVarint(
      (kWriterTagColumn - last) << value_format::kFormBits | value_format::kInteger, value);
  storage::AppendVarint(uint64_t{xid} * 2, value);
  return absl::OkStatus();
}

// Returns null if the value has no tag.
inline absl::StatusOr<Datum> WriterTagOf(absl::string_view value) {
  ColumnReader reader(value);
  while (const std::optional<ColumnId> id = reader.Next()) {
    if (id->value() == kWriterTagColumn) return reader.Take(kBigintType);
  }
  RETURN_IF_ERROR(reader.status());
  return Datum();
}

}  // namespace sql

#endif  // SQL_ENGINE_ROWS_WRITER_TAG_H_

// BlockDecoder: reads the entries of one index from the blocks of row files, by column.
//
//   for each section of the block, unless decoder.ShareOf(section) is kNone:
//     const ColumnShape shape = decoder.ShapeOf(section, column);
//     if (shape.kind == ColumnShape::Kind::kIntegers) decoder.ReadNumbers(block, section, ...);
//
// An index usually has one section of a block to itself. But it may have several, whose rows then
// alternate, and a section may have rows of several indexes.
//
// Guarantees:  a column has the values that RowDecoder gives for the same entries, with the default
//              of the catalog where a row lacks it. The values of other indexes' rows mean nothing.
// Concurrency: immutable. `section` is always one of the block's own, and `column` is a position in
//              Table::columns.
#ifndef SQL_ENGINE_ROWS_BLOCK_DECODER_H_
#define SQL_ENGINE_ROWS_BLOCK_DECODER_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "sql/engine/rows/row_codec.h"
#include "sql/engine/types/datum.h"
#include "storage/files/row_block.h"

namespace sql {

// How a column can be read from one section.
struct ColumnShape {
  enum class Kind : uint8_t {
    kIntegers,  // All types that are held as integers.
    kScaled,    // Numerics: each is its number divided by ten to the power of `scale`.
    kDoubles,   // The numbers are their bits.
    kBooleans,  // The numbers are 0 and 1.
    kStrings,   // The types that are held as text, but no enum. A char(n) lacks its padding.
    kDatums,    // Only ReadDatums() reads it.
  };

  Kind kind = Kind::kDatums;
  int scale = 0;
  bool may_have_nulls = true;
  bool may_have_values = true;
  // No value lies outside these. They say nothing about doubles, strings and Datums.
  int64_t min = INT64_MIN;
  int64_t max = INT64_MAX;
};

class BlockDecoder {
 public:
  // Which rows of a section are entries of the index.
  enum class Share : uint8_t { kNone, kAll, kUnknown };

  // `codec` must outlive the decoder.
  explicit BlockDecoder(const IndexCodec* codec);

  // These two need only the outline of the block, and their time does not depend on its rows.
  Share ShareOf(const storage::SectionOutline& section) const;
  ColumnShape ShapeOf(const storage::SectionOutline& section, size_t column) const;

  // Replaces `positions` with those of the index's entries. It reads keys if the share is unknown.
  absl::Status Select(const storage::RowBlock& block, const storage::SectionOutline& section,
                      std::vector<uint16_t>* positions) const;

  // These write an element for each row of the section to both arrays. A null has 1 in `nulls`, and
  // the value 0 or an empty string. `nulls` may be null if the shape has none. The shape must be of
  // a kind with numbers, or kStrings. The strings live as long as the block and the decoder.
  absl::Status ReadNumbers(const storage::RowBlock& block, const storage::SectionOutline& section,
                           size_t column, int64_t* numbers, uint8_t* nulls) const;
  absl::Status ReadStrings(const storage::RowBlock& block, const storage::SectionOutline& section,
                           size_t column, absl::string_view* strings, uint8_t* nulls) const;
  // Reads a column of any shape. It sets `datums[p]` for each p of `positions`, which must be among
  // those of Select().
  absl::Status ReadDatums(const storage::RowBlock& block, const storage::SectionOutline& section,
                          size_t column, absl::Span<const uint16_t> positions, Datum* datums) const;

 private:
  struct KeyMatch;
  struct Source;

  KeyMatch MatchKeys(const storage::PackedKeys& keys) const;
  // Returns the window of the keys that holds the key column at `position`, if it is an integer.
  std::optional<size_t> FindWindow(const storage::PackedKeys& keys, size_t position) const;
  Source FindSource(const storage::SectionOutline& section, size_t column) const;
  Source SourceInKey(const storage::PackedKeys& keys, size_t position) const;
  // The field that stands for the column in rows that lack it. It is empty for a null.
  storage::Field DefaultOf(size_t column) const;
  absl::Status ReadDatumsOfRows(const storage::RowBlock& block,
                                const storage::SectionOutline& section, size_t column,
                                absl::Span<const uint16_t> positions, Datum* datums) const;

  const IndexCodec& codec_;
  // For each column with a default, a value that has only this column.
  std::vector<std::pair<size_t, std::string>> defaults_;
};

}  // namespace sql

#endif  // SQL_ENGINE_ROWS_BLOCK_DECODER_H_

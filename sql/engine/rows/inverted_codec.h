// InvertedCodec: the entries of an inverted (GIN) index.
//
//   entry:  key [table, index, column, term, key of the row]   value: empty, except for vectors
//
// The entries with one term are its posting list. They are sorted by the keys of their rows. A long
// term is cut, so it may share its list with others. sql/engine/expression/terms says which terms a
// value has. Format: docs/formats.md, "Rows".
#ifndef SQL_ENGINE_ROWS_INVERTED_CODEC_H_
#define SQL_ENGINE_ROWS_INVERTED_CODEC_H_

#include <cstddef>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/engine/catalog/objects/table.h"
#include "storage/key_range.h"

namespace sql {

// One term, or all from `first` up to those that start with `last`.
struct TermRange {
  size_t column = 0;  // A position in Index::columns.
  std::string first;
  std::optional<std::string> last = {};
};

class InvertedCodec {
 public:
  // With `hashed`, all terms have eight bytes and differ between columns. Entries then omit the
  // column, and there are no ranges of terms.
  InvertedCodec(TableId table, IndexId index, bool hashed);

  // Returns what the keys of one posting list start with.
  storage::Key PrefixOf(size_t column, absl::string_view term) const;
  storage::KeyRange RangeOf(const TermRange& terms) const;
  // Fails with DATA_LOSS if the entry's key is malformed.
  absl::StatusOr<storage::Key> RowKeyOf(absl::string_view entry) const;

 private:
  storage::Key index_;
  bool hashed_;
};

}  // namespace sql

#endif  // SQL_ENGINE_ROWS_INVERTED_CODEC_H_

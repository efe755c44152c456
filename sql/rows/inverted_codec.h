// InvertedCodec: the entries of an inverted (GIN) index on jsonb and arrays.
//
//   entry:  key [table, index, term, key of the row]   value: empty
//
// A term is a 64-bit hash of one fact about a value:
//
//   array:  it has this element; it is empty
//   jsonb:  this path of object keys leads to this scalar; it has this top-level key
//
// The operator class jsonb_path_ops omits the top-level keys. A search finds a superset of the
// matching rows, so the caller must test each of them. Format: docs/formats.md, "Rows".
#ifndef SQL_ROWS_INVERTED_CODEC_H_
#define SQL_ROWS_INVERTED_CODEC_H_

#include <cstddef>
#include <optional>
#include <vector>

#include "absl/strings/string_view.h"
#include "sql/catalog/table.h"
#include "sql/types/datum.h"
#include "storage/key_range.h"

namespace sql {

class InvertedCodec {
 public:
  // Both arguments must outlive the codec.
  InvertedCodec(const Table& table, const Index& index) : table_(table), index_(index) {}

  // Returns the sorted, distinct keys of the entries for `row`, which is stored at `row_key`.
  std::vector<storage::Key> KeysOf(const Row& row, absl::string_view row_key) const;

  // The entries with one term are its posting list. They are sorted by the keys of their rows.
  struct Search {
    std::vector<storage::Key> prefixes;  // One for each posting list.
    bool intersect = false;  // A matching row is in all of the lists. Otherwise it is in any.
  };
  // Returns nullopt if the index rules out no row, as for "@> '{}'". `column` is a position in
  // Index::columns, and the operator must belong to its operator class.
  std::optional<Search> SearchFor(size_t column, absl::string_view operator_name,
                                  const Datum& value) const;

 private:
  const Table& table_;
  const Index& index_;
};

}  // namespace sql

#endif  // SQL_ROWS_INVERTED_CODEC_H_

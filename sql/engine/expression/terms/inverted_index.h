// InvertedIndex: the entries that a row has in an inverted index, by the classes of its columns.
#ifndef SQL_ENGINE_EXPRESSION_TERMS_INVERTED_INDEX_H_
#define SQL_ENGINE_EXPRESSION_TERMS_INVERTED_INDEX_H_

#include <cstddef>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "sql/engine/catalog/objects/table.h"
#include "sql/engine/rows/index_classes.h"
#include "sql/engine/rows/inverted_codec.h"

namespace sql {

// The table and the index must outlive it.
class InvertedIndex {
 public:
  InvertedIndex(const Table& table, const Index& index);

  // `column` is a position in Index::columns.
  bool Has(size_t column, TermKind kind) const { return (kinds_[column] & kind) != 0; }
  Type TypeOf(size_t column) const;
  InvertedCodec codec() const;

  // Returns the sorted, distinct keys of the entries for `row`, which is stored at `row_key`.
  // A vector index also sets `*stored` to the value of its entry. Other entries have none.
  // It stops early at an interrupt, so the caller checks for one (runtime/tasks/interrupt.h).
  std::vector<storage::Key> KeysOf(const Row& row, absl::string_view row_key,
                                   std::string* stored) const;

 private:
  const Table& table_;
  const Index& index_;
  std::vector<unsigned> kinds_;  // For each column, a set of TermKind.
};

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_TERMS_INVERTED_INDEX_H_

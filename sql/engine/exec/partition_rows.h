// PartitionRows: converts whole rows between a partitioned table and its leaves.
//
// A row of the table says in its hidden columns where it is stored: in which leaf, and under which
// key. That key also holds the leaf's hidden row id, for which the table has no column. A row of a
// union also carries the values of the columns that only its leaf has.
#ifndef SQL_ENGINE_EXEC_PARTITION_ROWS_H_
#define SQL_ENGINE_EXEC_PARTITION_ROWS_H_

#include <cstddef>
#include <map>

#include "absl/status/statusor.h"
#include "sql/engine/plan/conditions/partition_tree.h"
#include "sql/engine/rows/row_codec.h"

namespace sql {

// Returns the value of a union's hidden column for these values of a row.
Datum PackExtras(const Row& row, const std::vector<size_t>& slots);

class PartitionRows {
 public:
  // Both arguments must outlive this object.
  PartitionRows(const Catalog* catalog, const PartitionTree* tree)
      : catalog_(*catalog), tree_(*tree) {}

  // The definition with which a leaf's rows are stored.
  const PartitionTree::Leaf& LeafAt(size_t leaf) const;
  // Replaces it with a later version that has the same visible columns and outlives this object.
  void Redefine(size_t leaf, const Table* table);
  // The codec of a leaf's primary index.
  const IndexCodec& CodecOf(size_t leaf);

  // Returns the row as its own leaf has it.
  absl::StatusOr<Row> AsStored(const Row& row);
  // Returns the row's values in the columns of a leaf. A row id is left null.
  Row ValuesFor(size_t leaf, const Row& row) const;
  // Copies the visible values of a leaf's row into a row of the table, and records the leaf.
  void TakeValues(size_t leaf, Row stored, Row* row) const;
  // The same, and records the row's key.
  void Take(size_t leaf, Row stored, Row* row);

 private:
  const Catalog& catalog_;
  const PartitionTree& tree_;
  std::map<size_t, IndexCodec> codecs_;
  std::map<size_t, PartitionTree::Leaf> redefined_;
};

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_PARTITION_ROWS_H_

// TableRules: the bound constraints and expressions that every write to a table must obey.
//
// RulesOf() (table_expression.h) builds them once per catalog. They are immutable and point into
// that catalog. Column references are positions in a row of the table.
#ifndef SQL_ENGINE_PLAN_DEFINITIONS_TABLE_RULES_H_
#define SQL_ENGINE_PLAN_DEFINITIONS_TABLE_RULES_H_

#include <cstddef>
#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "sql/engine/catalog/objects/table.h"
#include "sql/engine/plan/attribute.h"
#include "sql/engine/rows/row_codec.h"

namespace sql {

class PartitionConstraint;  // These two are defined in partition_tree.h.
class PartitionTree;
struct Plan;

struct ComputedColumn {
  size_t column = 0;
  ExpressionPtr value;
};

struct IndexRules {
  ExpressionPtr predicate = {};  // Null unless the index is partial.
  std::vector<ComputedColumn> expressions = {};
  AttributeSet inputs = {};  // The columns that `predicate` and `expressions` read.
  // For an exclusion constraint: whether two rows conflict. It reads the values of Index::columns
  // of one row, followed by those of the other.
  ExpressionPtr conflict = {};
};

// A foreign key. A "key" of it has one value for each of its columns, in the parent's types.
struct BoundReference {
  const ForeignKey* definition = nullptr;
  const Table* child = nullptr;
  const Table* parent = nullptr;
  const Index* parent_index = nullptr;
  std::vector<size_t> child_columns = {};
  std::vector<size_t> parent_columns = {};
  // Computes the key from a row of the child. A value that the parent's type lacks becomes null.
  std::vector<ExpressionPtr> child_key = {};
  const PartitionTree* parent_partitions = nullptr;     // Set if the parent is partitioned.
  std::shared_ptr<const IndexCodec> parent_codec = {};  // Set if it is not.
  const Catalog* catalog = nullptr;                     // The one that the pointers lead into.
  // The plans of write/reference_planner.h, each from its first use on.
  mutable std::shared_ptr<const Plan> search = {};
  mutable std::shared_ptr<const Plan> on_delete = {};
  mutable std::shared_ptr<const Plan> on_update = {};
};

struct BoundTrigger {
  const Trigger* definition = nullptr;
  ExpressionPtr condition = {};  // It reads the old row followed by the new one. Null without WHEN.
};

struct TableRules {
  const Table* table = nullptr;
  std::vector<ExpressionPtr> checks = {};      // Parallel to Table::checks.
  std::vector<ComputedColumn> generated = {};  // The stored generated columns.
  std::vector<IndexRules> indexes = {};        // Parallel to Table::indexes.
  std::vector<IndexCodec> codecs = {};         // Likewise.
  std::vector<BoundReference> parents = {};    // The table's own foreign keys.
  std::vector<BoundReference> children = {};   // The foreign keys that reference the table.
  std::vector<BoundTrigger> triggers = {};     // All but the disabled ones.
  Type row_type = {};                          // Set if there are triggers.
  // The events for which the table has an AFTER row trigger, or actions whose order can show.
  unsigned ordered_events = 0;
  // An error if a write would need an index that has keys of another version of ICU.
  absl::Status writable = {};
  std::shared_ptr<const PartitionConstraint> bound = {};  // Set for a partition.
  // Set for a partitioned table. Its rows obey the rules of their leaves, which include these.
  const PartitionTree* partitions = nullptr;
  // A partition key may wait, or one of the checks that only a partition has.
  bool partition_checks_wait = false;

  const IndexRules& Of(const Index& index) const {
    return indexes[static_cast<size_t>(&index - table->indexes.data())];
  }
};

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_DEFINITIONS_TABLE_RULES_H_

// The key of a partitioned table, and the bound of a partition.
//
// A partition is an ordinary table that names its parent. It has the parent's visible columns, but
// may have them in another order. A partitioned table stores no rows. Its indexes are empty, and
// serve as the patterns for those of its partitions, like its checks and foreign keys.
#ifndef SQL_ENGINE_CATALOG_OBJECTS_PARTITION_H_
#define SQL_ENGINE_CATALOG_OBJECTS_PARTITION_H_

#include <cstdint>
#include <string>
#include <vector>

#include "sql/engine/catalog/objects/definition.h"
#include "sql/engine/catalog/objects/object.h"
#include "sql/engine/types/datum.h"
#include "sql/engine/types/type.h"

namespace sql {

struct Partitioning {
  enum class Strategy : uint8_t { kList, kRange, kHash };
  struct Key {
    ColumnId column;  // A key expression is a hidden generated column, like an index expression.
    std::string operator_class = {};  // Empty for the default. All have the same order.
  };

  Strategy strategy = Strategy::kList;
  std::vector<Key> keys = {};
  // Two hidden columns say where a row is stored: its partition's OID, and its key in the store.
  ColumnId table_oid = {};
  ColumnId row_key = {};
  // A union (inheritance.h) has no keys, and a third hidden column. That holds the values of the
  // columns that only the row's own table has.
  ColumnId extras = {};
};

// A position among the keys of a range-partitioned table: just below or just above all keys that
// start with `values`. So (1, MAXVALUE) is the position above (1).
struct PartitionEnd {
  Row values = {};
  bool above = false;
};

struct PartitionBound {
  TableId parent;
  bool is_default = false;
  std::vector<Type> types = {};  // Those of the parent's key.
  // The parent's strategy decides which of these are set.
  Row values = {};  // As written, without duplicates. One may be null.
  PartitionEnd lower = {};
  PartitionEnd upper = {};
  uint32_t modulus = 0;
  uint32_t remainder = 0;
};

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_OBJECTS_PARTITION_H_

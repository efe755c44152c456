// TableLocator: tells in which shards and regions the rows of a RowAccess lie.
//
// The base class stands for rows that all lie in one place, which is near.
//
// Concurrency: that of the RowAccess.
#ifndef SQL_ENGINE_EXEC_TABLE_LOCATOR_H_
#define SQL_ENGINE_EXEC_TABLE_LOCATOR_H_

#include <cstdint>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "sql/engine/catalog/objects/table.h"
#include "txn/kernel/lock.h"

namespace sql {

class TableLocator {
 public:
  constexpr virtual ~TableLocator() = default;

  // Splits the ranges at the known shard boundaries.
  virtual std::vector<txn::KeyRange> CutAtShards(std::vector<txn::KeyRange> ranges) const {
    return ranges;
  }
  // Declares that the statement now relies on a table to which a foreign key leads. Fails with
  // 57P03 if the node's region is cut off from that table (SC-REGION).
  virtual absl::Status Reach(TableId /*table*/) const { return absl::OkStatus(); }
  // Whether one plain read may span these partitions, and would save trips between regions.
  virtual bool AsksAtOnce(const std::vector<const Table*>& /*partitions*/) const { return false; }
  // Whether a read of the table's rows goes to another region. A wrong answer costs only time.
  virtual bool IsDistant(const Table& /*table*/) const { return false; }
  // Returns a new id for a row of a table with slices (row_id_slices.h), in a shard that the
  // transaction writes already. Returns nullopt if an ordinary id must do.
  virtual std::optional<int64_t> NewRowIdNearWrites(const Table& /*table*/) const {
    return std::nullopt;
  }
};

inline constexpr TableLocator kAllTablesNear{};

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_TABLE_LOCATOR_H_

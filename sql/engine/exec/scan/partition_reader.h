// Scans of partitioned tables.
#ifndef SQL_ENGINE_EXEC_SCAN_PARTITION_READER_H_
#define SQL_ENGINE_EXEC_SCAN_PARTITION_READER_H_

#include <cstddef>
#include <optional>

#include "absl/status/statusor.h"
#include "sql/engine/exec/step.h"
#include "sql/engine/plan/optimize/partition_scan.h"
#include "sql/engine/rows/row_codec.h"

namespace sql {

// Turns the rows that the scan of one leaf returns into rows of the whole scan.
class LeafRows {
 public:
  // The arguments must outlive this object.
  LeafRows(const ScanPlan* whole, const LeafScan* leaf, const Catalog* catalog);

  void Convert(Batch* rows) const;

 private:
  const ScanPlan& whole_;
  const LeafScan& leaf_;
  std::optional<IndexCodec> codec_;  // Set if the scan returns the row key.
  bool in_place_ = true;             // The rows only need to be cut.
};

// Reads the partitions that pruning leaves, and merges them if the plan promises an order.
CursorPtr OpenPartitionScan(const ScanPlan& node, ExecutionContext* context);

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_SCAN_PARTITION_READER_H_

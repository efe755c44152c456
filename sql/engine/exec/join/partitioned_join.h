// PartitionedJoin: the rows of a hash join whose right side does not fit in memory (a Grace hash
// join).
//
// Both inputs are partitioned by key, and each partition is joined on its own. One that is still
// too large is divided again. If all its right rows have one hash, that cannot help. They then fill
// several tables, and the partition's left rows meet each of those in turn.
#ifndef SQL_ENGINE_EXEC_JOIN_PARTITIONED_JOIN_H_
#define SQL_ENGINE_EXEC_JOIN_PARTITIONED_JOIN_H_

#include <cstddef>
#include <deque>
#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/exec/join/join_probe.h"
#include "sql/engine/exec/join/join_table.h"
#include "sql/engine/exec/spill/column_store.h"

namespace sql {

class PartitionedJoin {
 public:
  // Both arguments must outlive this object.
  PartitionedJoin(const JoinShape* shape, MemoryBudget* budget);

  // Call these within Guarded(). Right rows have the kept form, and left rows have their keys.
  absl::Status AddRight(const ColumnBatch& rows);
  absl::Status AddLeft(const ColumnBatch& rows);

  // Ends the input, and drops the last table. Returns the next one, or null at the end.
  runtime::Task<absl::StatusOr<JoinTable*>> NextTable();
  // Returns the next left rows for that table, or none at their end.
  absl::StatusOr<LeftRows> NextLeft();

 private:
  struct Part {
    Part(MemoryBudget* budget, int part_level)
        : level(part_level), left(budget), right(budget), memory(budget) {}

    const int level;
    ColumnStore left;
    ColumnStore right;
    size_t right_hash = 0;
    bool has_other_hashes = false;
    // The right rows that no table has had yet.
    PendingColumns unloaded;
    ColumnStore::Reader right_reader{&right};
    RowFlags matched;  // For each left row, if they meet several tables.
    MemoryShare memory;
  };
  // A table, and the reading of its left rows.
  struct Pass {
    std::shared_ptr<Part> part;
    std::unique_ptr<JoinTable> table;
    bool is_last = true;
    ColumnStore::Reader left_reader{&part->left};
  };

  absl::Status Deal(const ColumnBatch& rows, ColumnSpan keys, bool are_right);
  // Moves the parts of `filling_` that can give rows to `waiting_`.
  absl::Status EndDealing();
  // Fills a table for each core, as far as they fit in memory together.
  absl::Status LoadPasses();
  // Adds the part's next right rows to the table. It returns whether none are left.
  static absl::StatusOr<bool> Load(Part* part, JoinTable* table);
  absl::Status Divide(const Part& part);

  const JoinShape& shape_;
  MemoryBudget& budget_;
  const std::vector<BatchOrder> orders_;
  const int bits_;  // Each level of parts uses this many further bits of the hash.
  int level_ = 0;   // The parts in `filling_` have this level. Each is null until it has a row.
  std::vector<std::shared_ptr<Part>> filling_;
  std::vector<Selection> dealt_;
  std::vector<std::shared_ptr<Part>> waiting_;
  std::deque<Pass> passes_;  // The first is the current one.
};

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_JOIN_PARTITIONED_JOIN_H_

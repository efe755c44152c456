// PartitionChanger: the part of a RowChanger that passes the rows of a partitioned table on to the
// RowChangers of its leaves.
//
// All rows are those of the partitioned table. Preparing a new row routes it, and records its leaf
// in its hidden columns (partition_rows.h). An update that gives a row another leaf is written as a
// delete and an insert, and fires their triggers. Only foreign keys to a partitioned table take it
// for an update. As in PostgreSQL, the old leaf computes its generated columns before the move.
#ifndef SQL_ENGINE_EXEC_WRITE_PARTITION_CHANGER_H_
#define SQL_ENGINE_EXEC_WRITE_PARTITION_CHANGER_H_

#include <cstddef>
#include <deque>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/exec/moved_rows.h"
#include "sql/engine/exec/partition_rows.h"
#include "sql/engine/exec/write/row_changer.h"

namespace sql {

class PartitionChanger {
 public:
  // A larger insert gets ordinary row ids, which it can write in order (SH-SLICES).
  static constexpr size_t kRowsNearWritesMax = 16;

  // A new row in the columns of its leaf.
  struct Routed {
    size_t leaf = 0;
    RowChanger* changer = nullptr;
    Row row = {};
    bool stays = false;  // It is an update within one leaf.
  };

  // The arguments are those of RowChanger, and so are the methods of the same names.
  PartitionChanger(const TableRules* rules, const std::vector<size_t>* assigned,
                   ExecutionContext* context);

  const PartitionTree& tree() const { return tree_; }
  PartitionRows& rows() { return rows_; }
  // Opens the leaf at the first call, with the definition that it has then (open_partitions.h).
  absl::StatusOr<RowChanger*> ChangerOf(size_t leaf);

  bool Precede(Trigger::Event event) const;
  runtime::Task<absl::StatusOr<bool>> FireBefore(const Row* before, Row* after);
  // Finds the leaf of a new row, and fires the triggers of an insert into it, or of a move. Returns
  // nullopt if one skips the row.
  runtime::Task<absl::StatusOr<std::optional<Routed>>> Route(const Row* before, Row* after);
  // Whether Route() has removed a moving row from its old leaf. The next Write() must be that
  // row's, even if a trigger has skipped it.
  bool has_removed() const { return has_removed_; }
  absl::Status PrepareAtOnce(Row* after);
  runtime::Task<absl::Status> ReadAhead(const Batch* rows);
  runtime::Task<absl::Status> Write(RowChanger::Changes changes, RowChanger::Pass pass);

 private:
  struct Leaf {
    std::vector<size_t> assigned;
    std::optional<RowChanger> changer;
    bool is_open = false;  // Reading ahead needs a changer, but does not open the leaf.
  };

  // Returns the leaf's changer, which is made for its definition in `catalog` if there is none.
  absl::StatusOr<RowChanger*> Bind(size_t leaf, const Catalog& catalog);
  absl::StatusOr<Routed> FindLeaf(const Row& row);
  // The same if a key may wait.
  runtime::Task<absl::StatusOr<Routed>> AwaitLeaf(const Row* row);
  absl::StatusOr<Routed> InLeaf(size_t leaf, const Row& row);
  // Returns the constraints of the leaf that a moving row leaves, if it has generated columns.
  // Otherwise returns null.
  absl::StatusOr<const RowConstraints*> GeneratingSource(const Row& after, const Routed& routed);
  runtime::Task<absl::Status> Remove(const Row* before, const Row* after);
  // The changes of each leaf, by their run and the leaf's number.
  using Runs = std::map<std::pair<size_t, size_t>, RowChanger::Changes>;
  runtime::Task<absl::Status> WriteRuns(Runs runs, RowChanger::Pass pass);
  // Whether one leaf may take a key across partitions that another one gives up.
  bool MayPassKeys(const Runs& runs);
  // Returns null for a null row.
  absl::StatusOr<const Row*> KeepAsStored(const Row* row, std::deque<Row>* kept);

  const TableRules& rules_;
  const PartitionTree& tree_;
  const std::vector<size_t>* const assigned_;
  ExecutionContext& context_;
  const RowConstraints constraints_;
  PartitionRows rows_;
  MoveMarker marker_;  // For the moves between leaves.
  std::map<size_t, Leaf> leaves_;
  bool has_removed_ = false;
  size_t row_ids_ = 0;  // The number that it has drawn.
};

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_WRITE_PARTITION_CHANGER_H_

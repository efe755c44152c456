// JoinTable: right rows of a hash join in memory. It collects them by column, then indexes them.
// JoinShape: what all tables and probes of one hash join have in common.
#ifndef SQL_ENGINE_EXEC_JOIN_JOIN_TABLE_H_
#define SQL_ENGINE_EXEC_JOIN_JOIN_TABLE_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sql/engine/exec/column_flow.h"
#include "sql/engine/exec/join/hash_join.h"
#include "sql/engine/exec/scan/probe_table.h"
#include "sql/engine/exec/spill/kept_columns.h"

namespace sql {

// It is immutable.
struct JoinShape {
  explicit JoinShape(HashJoinRules from);

  bool keeps_unmatched_left() const {
    return kind == JoinKind::kLeft || kind == JoinKind::kFull || kind == JoinKind::kAnti;
  }
  bool keeps_unmatched_right() const { return kind == JoinKind::kRight || kind == JoinKind::kFull; }
  bool gives_both() const { return kind != JoinKind::kSemi && kind != JoinKind::kAnti; }
  // Whether anything reads a right row beside its key.
  bool needs_right() const { return gives_both() || rules.plan.condition != nullptr; }
  size_t output_width() const { return left_width + (gives_both() ? right_width : 0); }

  // Turns right rows with their keys (KeyColumns) into the *kept form*: it drops the rows that can
  // never appear, and the columns that nothing reads.
  ColumnBatch ToKeep(ColumnBatch keyed) const;
  std::vector<ColumnValuesPtr> KeysOfKept(const ColumnBatch& kept) const {
    return needs_right() ? right_keys.Of(kept) : kept.columns;
  }

  const HashJoinRules rules;
  const JoinKind kind;  // kNullAnti is kAnti here.
  const size_t left_width;
  const size_t right_width;
  const std::vector<Type> key_types;
  const KeyColumns left_keys;
  const KeyColumns right_keys;
  std::optional<BatchFilter> filter;  // The condition, if it can run by batch.
  bool probes_on_any_thread = false;
};

class JoinTable {
 public:
  // Both arguments must outlive the table. As in PostgreSQL, it may use twice work_mem.
  JoinTable(const JoinShape* shape, MemoryBudget* budget)
      : shape_(*shape), kept_(budget, ProbeTable::kRowBytes, 2) {}

  // Adds the first of `rows`, which have the kept form, until it is full. Returns their number.
  absl::StatusOr<size_t> Add(ColumnSpan columns, RowNumbers rows);
  size_t bytes() const { return kept_.bytes(); }
  bool empty() const { return kept_.size() == 0; }

  // One of these two follows the last Add(). Index() may run on any thread.
  ColumnBatch TakeRows() { return kept_.Finish(); }
  absl::Status Index();

  const JoinShape& shape() const { return shape_; }
  // It is null if the table is empty.
  const std::shared_ptr<const ProbeTable>& index() const { return index_; }

  // For RIGHT and FULL joins. Threads may mark rows at once.
  void MarkMatched(uint32_t row) { matched_[row].store(true, std::memory_order_relaxed); }
  // After the last left row, returns the next `count` rows without a match, padded with nulls.
  ColumnBatch TakeUnmatched(size_t count);
  // For HashJoinRules::matches_once. Uses up a row with this key, or returns false if none is left.
  bool UseOneOf(uint32_t first) { return used_[first]++ < index_->RowsOf(first).size(); }

 private:
  absl::Status DropRepeatedKeys();

  const JoinShape& shape_;
  KeptColumns kept_;
  bool drops_repeats_ = !shape_.needs_right() && !shape_.rules.matches_once;
  std::shared_ptr<const ProbeTable> index_;
  std::vector<std::atomic<bool>> matched_;
  uint32_t next_unmatched_ = 0;
  std::vector<size_t> used_;
};

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_JOIN_JOIN_TABLE_H_

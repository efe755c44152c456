// JoinTable: the right rows of a hash join, chained by key, and the probing with left rows.
//
// The keys stay in memory. The rows may spill, so that one frequent key does not exhaust memory.
#ifndef SQL_EXEC_JOIN_JOIN_TABLE_H_
#define SQL_EXEC_JOIN_JOIN_TABLE_H_

#include <cstddef>
#include <vector>

#include "absl/status/status.h"
#include "sql/exec/joined_rows.h"
#include "sql/exec/key_table.h"
#include "sql/exec/pacing.h"
#include "sql/exec/spill/batch_meter.h"
#include "sql/exec/spill/row_store.h"
#include "sql/plan/plan.h"

namespace sql {

struct HashJoinRules {
  HashJoinPlan plan;
  // A null key equals a null key, as in INTERSECT and EXCEPT.
  bool nulls_match = false;
  // A right row matches only one left row, as in INTERSECT ALL and EXCEPT ALL.
  bool matches_once = false;
};

class JoinTable {
 public:
  // Both arguments must outlive the table. It treats kNullAnti as kAnti.
  JoinTable(const HashJoinRules* rules, const ExecutionContext* context);

  absl::Status Add(Row right);
  // Whether the right rows should be partitioned at `level` instead. Rows count double, so that
  // the table is full before they spill: probing a file at random is slow.
  bool IsFull(int level) const { return keys_.IsFull(level, 2 * rows_.bytes()); }
  size_t width() const { return joined_.width(); }
  RowStore& rows() { return rows_; }
  const KeyTable& keys() const { return keys_; }

  // Starts to join a left row. Continue() appends its output until the row is done, the batch is
  // full or the condition waits. In the last case, await Wait() first.
  absl::Status Begin(Row left);
  absl::Status Continue(JoinMeter* meter, Batch* batch);
  bool waits() const { return joined_.waits(); }
  runtime::Task<> Wait() { return joined_.Wait(); }
  bool in_row() const { return in_row_; }
  // After the last left row, appends the next unmatched right rows of a RIGHT or FULL join.
  absl::Status AddUnmatched(JoinMeter* meter, Batch* batch);

 private:
  static constexpr size_t kNone = ~size_t{0};
  struct Chain {
    size_t first = 0;
    size_t last = 0;
  };

  const HashJoinRules& rules_;
  const ExecutionContext& context_;
  JoinedRows joined_;
  KeyTable keys_;
  std::vector<Chain> chains_;  // Indexed by the key's number in `keys_`.
  RowStore rows_;
  RowStore::Reader reader_{&rows_};
  std::vector<size_t> next_;  // For each row, the next row with the same key.
  std::vector<bool> matched_;
  MemoryHold memory_;
  Row key_;
  bool in_row_ = false;
  size_t candidate_ = kNone;
  size_t next_unmatched_ = 0;
};

}  // namespace sql

#endif  // SQL_EXEC_JOIN_JOIN_TABLE_H_

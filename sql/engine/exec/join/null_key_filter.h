// NullKeyFilter: NOT IN rejects a left row if a null makes its comparison with some right row
// unknown. A hash table cannot find such pairs, so this filter drops those left rows before the
// anti join.
//
// Rules: all batches have their keys (KeyColumns). Call it within Guarded().
#ifndef SQL_ENGINE_EXEC_JOIN_NULL_KEY_FILTER_H_
#define SQL_ENGINE_EXEC_JOIN_NULL_KEY_FILTER_H_

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sql/engine/exec/execute.h"
#include "sql/engine/exec/join/join_table.h"
#include "sql/engine/exec/spill/row_store.h"

namespace sql {

class NullKeyFilter {
 public:
  // Both arguments must outlive the filter.
  NullKeyFilter(const JoinShape* shape, const ExecutionContext* context)
      : shape_(*shape),
        context_(*context),
        with_null_(context->memory),
        without_null_(context->memory) {}

  absl::Status AddRight(const ColumnBatch& rows);
  bool empty() const { return with_null_.empty() && without_null_.empty(); }
  absl::Status Narrow(ColumnBatch* left_rows) const;

 private:
  absl::StatusOr<bool> MayMatch(const Row& left, const RowStore& rights) const;
  bool KeysMayBeEqual(const Row& left, const Row& right) const;

  const JoinShape& shape_;
  const ExecutionContext& context_;
  // The right rows, divided by whether their keys contain a null.
  RowStore with_null_;
  RowStore without_null_;
};

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_JOIN_NULL_KEY_FILTER_H_

// PendingStamps: the columns to which a transaction has written its pending commit timestamp.
//
// Its later statements may change and delete those rows, but may not read those columns.
#ifndef SQL_FRAME_TRANSACTION_PENDING_STAMPS_H_
#define SQL_FRAME_TRANSACTION_PENDING_STAMPS_H_

#include <cstddef>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "sql/plan/planned_statement.h"

namespace sql {

class PendingStamps {
 public:
  // Fails with 0A000 if the plan reads such a column. Otherwise adds those that it writes.
  absl::Status Admit(const PlannedStatement& plan, const Catalog& catalog);

  size_t Save() const { return columns_.size(); }
  void RollBackTo(size_t saved) { columns_.resize(saved); }

 private:
  std::vector<std::pair<TableId, ColumnId>> columns_;
};

}  // namespace sql

#endif  // SQL_FRAME_TRANSACTION_PENDING_STAMPS_H_

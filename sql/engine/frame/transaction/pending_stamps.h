// PendingStamps: the columns to which a transaction has written its pending commit timestamp.
//
// Its later statements may change and delete those rows, but may not read those columns.
#ifndef SQL_ENGINE_FRAME_TRANSACTION_PENDING_STAMPS_H_
#define SQL_ENGINE_FRAME_TRANSACTION_PENDING_STAMPS_H_

#include <cstddef>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "sql/engine/exec/transaction_part.h"
#include "sql/engine/plan/planned_statement.h"

namespace sql {

class PendingStamps : public TransactionPart {
 public:
  // Fails with 0A000 if the plan reads such a column. Otherwise adds those that it writes.
  absl::Status Admit(const PlannedStatement& plan, const Catalog& catalog);

  Saved Save() override { return columns_.size(); }
  void RollBackTo(const Saved& saved) override { columns_.resize(Unpack<size_t>(saved)); }

 private:
  std::vector<std::pair<TableId, ColumnId>> columns_;
};

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_TRANSACTION_PENDING_STAMPS_H_

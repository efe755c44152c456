// ChangeSorter: puts row changes into the order of the stream, and groups them into transactions.
//
// Order:  by commit timestamp. The store does not know the order of a transaction's statements, so
//         its changes get one in which a subscriber never sees a duplicate key (CS-ORDER).
// Memory: beyond work_mem, the changes go to a temporary file.
// Owner:  a ChangeReader. It may run beside the loop.
#ifndef SQL_CHANGES_CHANGE_SORTER_H_
#define SQL_CHANGES_CHANGE_SORTER_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "runtime/time.h"
#include "sql/changes/published_tables.h"
#include "sql/exec/spill/row_sorter.h"

namespace sql::changes {

class ChangeSorter {
 public:
  ChangeSorter(const MemoryLimits& limits, const SessionFacts* session);

  // Adds what the publications let pass of a change. `key` is unique within its transaction.
  absl::Status Add(runtime::Timestamp committed, const std::string& key, RowChange change);
  absl::Status Finish();

  // The timestamp of the next transaction, or nullopt at the end.
  std::optional<runtime::Timestamp> next() const;
  // Makes the changes at this timestamp the current ones, and returns their number.
  absl::StatusOr<size_t> Open(runtime::Timestamp committed);
  // Moves a current change out. `tables` are those at its timestamp.
  absl::StatusOr<RowChange> Take(size_t index, const PublishedTables& tables);

 private:
  absl::Status AddUpdate(Row entry, const RowChange& change);
  absl::Status SplitDependentUpdates();
  absl::Status Advance();

  const SessionFacts* const session_;
  MemoryBudget budget_;
  RowSorter changes_;
  RowSorter unique_keys_;  // The unique keys that updates free and take.
  std::optional<Row> ahead_;
  RowStore current_{&budget_};
};

}  // namespace sql::changes

#endif  // SQL_CHANGES_CHANGE_SORTER_H_

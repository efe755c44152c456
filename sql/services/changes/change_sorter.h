// ChangeSorter: puts row changes into the order of the stream, and groups them into transactions.
//
// Order:  by commit timestamp. The store does not know the order of a transaction's statements, so
//         its changes get one in which a subscriber never breaks a constraint (CS-ORDER).
// Memory: beyond work_mem, the changes go to a temporary file.
// Owner:  a ChangeReader. It may run beside the loop.
#ifndef SQL_SERVICES_CHANGES_CHANGE_SORTER_H_
#define SQL_SERVICES_CHANGES_CHANGE_SORTER_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "runtime/base/time.h"
#include "sql/engine/exec/spill/row_sorter.h"
#include "sql/services/changes/published_tables.h"
#include "sql/services/changes/rival_updates.h"

namespace sql::changes {

class ChangeSorter {
 public:
  ChangeSorter(const MemoryLimits& limits, const SessionFacts* session);

  // Adds what the publications let pass of a change. `key` is unique within its transaction.
  absl::Status Add(runtime::Timestamp committed, const std::string& key, RowChange change);
  // The next two methods add an event. A transaction's events come in the order of their names. A
  // passing row becomes an insert and a delete.
  absl::Status AddPassingRow(runtime::Timestamp committed, const std::string& name,
                             const PublishedTable& table, const Row& row);
  absl::Status AddMessage(runtime::Timestamp committed, const std::string& name,
                          LogicalMessage message);
  absl::Status Finish(TablesAtTime tables_at);

  // The timestamp of the next transaction, or nullopt at the end.
  std::optional<runtime::Timestamp> next() const;
  // Makes the changes at this timestamp the current ones, and returns their number.
  absl::StatusOr<size_t> Open(runtime::Timestamp committed);
  // The current changes start with this many messages that are not transactional.
  size_t lone_messages() const { return lone_messages_; }
  // Moves a current change out. `tables` are those at its timestamp, and `earlier` just before it.
  absl::StatusOr<RowChange> Take(size_t index, const PublishedTables& tables,
                                 const PublishedTables& earlier);

 private:
  absl::Status AddUpdate(Row entry, const RowChange& change);
  // Adds the keys of the updates in the tables with passing rows to `passing_keys_`.
  absl::Status AddKeysOfUpdates(TablesAtTime tables_at);
  absl::Status SplitDependentUpdates(RowSorter* keys);
  // Turns an update into a delete before all updates, and an insert after them.
  absl::Status Split(Row entry);
  absl::Status Advance();

  const SessionFacts* const session_;
  MemoryBudget budget_;
  std::unique_ptr<RowSorter> changes_;
  RowSorter unique_keys_;  // The unique keys that updates free and take.
  // The unique keys of the passing rows, and the new keys of the updates in their tables.
  RowSorter passing_keys_;
  // These two are for the constraints that have no such keys.
  RivalUpdates rivals_{&budget_};
  RivalUpdates passing_rivals_{&budget_};
  // These sets have the tables with updates, and the tables with passing rows. In both, 0 stands
  // for all tables that have keys across partitions.
  std::set<TableId> updated_;
  std::set<TableId> passed_;
  std::optional<Row> ahead_;
  RowStore current_{&budget_};
  size_t lone_messages_ = 0;
};

}  // namespace sql::changes

#endif  // SQL_SERVICES_CHANGES_CHANGE_SORTER_H_

// PassingRowCheck: keeps a passing row from stopping a subscriber (CS-EVENT).
//
// A stream sends each row in its table's definition at the commit. A transaction may remove a row
// and then change the table so that the row breaks a type, a constraint or a unique key. Such a row
// becomes a message, which a subscriber ignores and any other consumer can read. If the table has
// left the publications with the commit, its definition and its rows before the commit count.
//
// Guarantee: the choice depends only on the catalog and the rows around the commit (CS-WINDOW).
// Memory:    beyond work_mem, the rows that need a lookup go to a temporary file.
// Owner:     a ChangeReader, for one window. Add() may run beside the loop.
#ifndef SQL_SERVICES_CHANGES_PASSING_ROW_CHECK_H_
#define SQL_SERVICES_CHANGES_PASSING_ROW_CHECK_H_

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "sql/engine/exec/described_row.h"
#include "sql/engine/exec/spill/row_store.h"
#include "sql/engine/exec/stream_events.h"
#include "sql/engine/plan/conditions/partition_tree.h"
#include "sql/engine/plan/definitions/table_rules.h"
#include "sql/services/changes/change_sorter.h"
#include "txn/gateway/gateway.h"

namespace sql::changes {

class PassingRowCheck {
 public:
  // `changes` gets the rows, and the messages if `sends_messages`. The pointers and `tables_at`
  // must outlive this object. No `publications` means all.
  PassingRowCheck(const MemoryLimits& limits, const SessionFacts* session, TablesAtTime tables_at,
                  const std::vector<std::string>* publications, bool sends_messages,
                  ChangeSorter* changes)
      : session_(session),
        tables_at_(tables_at),
        publications_(*publications),
        sends_messages_(sends_messages),
        changes_(*changes),
        budget_(limits) {}

  // `name` is that of the row's event.
  absl::Status Add(runtime::Timestamp committed, const std::string& name, const PassingRow& row);
  absl::Status AddDescribed(runtime::Timestamp committed, const DescribedRow& row);
  // Decides on the rows whose unique keys must be looked up. Call it after the last Add().
  runtime::Task<absl::Status> Finish(txn::Gateway* gateway);

 private:
  // What a table demands of a row, at a commit that has changed the catalog.
  struct Demands {
    std::vector<ComputedColumn> generated = {};
    std::vector<ExpressionPtr> domains = {};  // Each fails for a value that its domain refuses.
    std::vector<ExpressionPtr> checks = {};
    std::optional<PartitionConstraint> bound = {};
    // A row that the subscriber keeps may have the row's value in these unique keys. The commit has
    // built them, or the stream omits its other changes of the table.
    bool rebuilt_primary = false;
    std::vector<const PublishedTable::UniqueIndex*> rebuilt = {};
    bool untestable = false;  // The commit has added a demand that a stream cannot test.
  };

  // Returns the time of the definition with which the commit's rows of the table are sent, or
  // nullopt if the table is published neither before nor after the commit.
  std::optional<runtime::Timestamp> TimeOfDefinition(runtime::Timestamp committed,
                                                     TableId id) const;
  // Adds the row in the form that `table` allows, or leaves the choice to Finish().
  absl::Status AddDefined(runtime::Timestamp committed, const std::string& name,
                          const PublishedTable& table, const std::string& values);
  absl::StatusOr<const Demands*> DemandsOf(runtime::Timestamp committed,
                                           const PublishedTable& table);
  // Returns the row's keys among the rebuilt ones, or nullopt if it breaks another demand.
  absl::StatusOr<std::optional<Row>> KeysToLookUp(const Demands& demands,
                                                  const PublishedTable& table, Row row) const;
  absl::Status AddAsRow(runtime::Timestamp committed, const std::string& name,
                        const PublishedTable& table, const std::string& values);
  absl::Status AddAsMessage(runtime::Timestamp committed, const std::string& name,
                            const PublishedTable& table, const std::string& values);

  const SessionFacts* const session_;
  const TablesAtTime tables_at_;
  const std::vector<std::string>& publications_;
  const bool sends_messages_;
  ChangeSorter& changes_;
  std::map<std::pair<runtime::Timestamp, TableId>, Demands> demands_;
  MemoryBudget budget_;
  RowStore undecided_{&budget_};
};

}  // namespace sql::changes

#endif  // SQL_SERVICES_CHANGES_PASSING_ROW_CHECK_H_

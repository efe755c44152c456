// RivalUpdates: finds the updates of one transaction that a subscriber could not apply in their
// order, for the constraints whose conflicts are not those of equal keys (CS-ORDER).
//
// These are exclusion constraints, and unique indexes that call a routine. An update must give way
// if its old row conflicts with the new row of an earlier one. Where the stream cannot test that,
// it assumes a conflict: for a routine, and after many updates with the same equal columns.
//
// Owner: a ChangeSorter.
#ifndef SQL_SERVICES_CHANGES_RIVAL_UPDATES_H_
#define SQL_SERVICES_CHANGES_RIVAL_UPDATES_H_

#include <cstddef>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "runtime/base/time.h"
#include "sql/engine/exec/spill/row_sorter.h"
#include "sql/services/changes/published_tables.h"

namespace sql::changes {

using TablesAtTime = absl::FunctionRef<const PublishedTables&(runtime::Timestamp)>;

class RivalUpdates {
 public:
  explicit RivalUpdates(MemoryBudget* budget);

  // Returns whether the update changes what such a constraint reads. Those that do must come in the
  // order of their keys. `entry` stands for the update in Finish().
  absl::StatusOr<bool> Add(runtime::Timestamp committed, const std::string& key,
                           const RowChange& update, const Row& entry);
  // A passing row meets the new rows of all updates. These two methods add them, to an object that
  // does not get Add().
  absl::Status AddPassingRow(runtime::Timestamp committed, const PublishedTable& table,
                             const Row& row);
  absl::Status AddBesidePassingRows(runtime::Timestamp committed, const PublishedTable& table,
                                    const Row& row, const Row& entry);

  // Calls `give_way` for each update whose old row must go before all updates.
  absl::Status Finish(TablesAtTime tables_at, absl::FunctionRef<absl::Status(Row)> give_way);

 private:
  // Adds a row's values in one of the table's constraints. A claim with an entry gives way to the
  // earlier ones without.
  absl::Status AddClaim(runtime::Timestamp committed, const std::string& order,
                        const PublishedTable& table, size_t index, const Row& row,
                        const Row* entry);

  RowSorter claims_;
};

}  // namespace sql::changes

#endif  // SQL_SERVICES_CHANGES_RIVAL_UPDATES_H_

// RowChanges: turns the changes of one published table into statements on the local table.
//
// Columns are matched by name. Local columns that the publisher lacks get their defaults, and keep
// their values in an update. A value for a generated column only helps to find a row.
//
// Lifetime:    one attempt of a transaction, because it has the local table's definition.
#ifndef SQL_SERVICES_SUBSCRIPTIONS_APPLY_ROW_CHANGES_H_
#define SQL_SERVICES_SUBSCRIPTIONS_APPLY_ROW_CHANGES_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/frame/frame.h"
#include "sql/services/subscriptions/message_fields.h"
#include "sql/services/subscriptions/offered_tables.h"

namespace sql::subscriptions {

// A published table, as a Relation message of pgoutput describes it.
struct SourceTable {
  TableName name;
  std::vector<std::string> columns = {};
  std::vector<size_t> identity = {};  // The positions of the columns that find a row.
  bool has_full_identity = false;
};

// The values of the source's columns. Nullopt stands for a large one that has not changed.
using Tuple = std::vector<std::optional<Datum>>;

class RowChanges {
 public:
  // `table` is the result of FindTarget().
  RowChanges(std::shared_ptr<const SourceTable> source, const Table& table);

  TableId table() const { return table_; }
  const SourceTable& source() const { return *source_; }
  // Whether the local table has columns that the source lacks, and that are not generated.
  bool has_own_columns() const { return !others_.empty(); }
  // Takes a TupleData of pgoutput, and converts its values to the local types. `key` gets a text
  // that names the row, or "" if UpdateAll() and DeleteAll() cannot find it.
  absl::StatusOr<Tuple> TakeTuple(MessageFields* fields, const FormatOptions& format,
                                  std::string* key) const;

  runtime::Task<absl::Status> Insert(Frame* frame, std::vector<Tuple> rows) const;
  // Update() and Delete() return whether the row was there. Of equal rows they change one. `old`
  // may point to the same tuple as `now`.
  runtime::Task<absl::StatusOr<bool>> Update(Frame* frame, const Tuple* old,
                                             const Tuple* now) const;
  runtime::Task<absl::StatusOr<bool>> Delete(Frame* frame, const Tuple* old) const;
  // These change rows with different keys, and return how many were not there. The updates keep
  // their keys, and all have values for the same columns.
  runtime::Task<absl::StatusOr<int64_t>> UpdateAll(Frame* frame, std::vector<Tuple> rows) const;
  runtime::Task<absl::StatusOr<int64_t>> DeleteAll(Frame* frame, std::vector<Tuple> rows) const;

 private:
  class Statement;
  struct Target {
    std::string name;  // The name is quoted.
    Type type;
    bool always_identity = false;
  };

  // Runs `before`, a list of VALUES with these columns of the rows, and `after`, in as many
  // statements as that takes. Returns the number of rows that have changed.
  runtime::Task<absl::StatusOr<int64_t>> RunWithValues(Frame* frame, std::string before,
                                                       std::vector<Tuple> rows,
                                                       std::vector<size_t> columns,
                                                       std::string after) const;
  // Returns the end of a statement that joins the table `t` with VALUES that begin with the key.
  std::string JoinByKey() const;
  // Returns the condition that finds the row.
  absl::StatusOr<std::string> Locate(const Tuple& old, Statement* statement) const;
  // Updates a row by a delete and an insert, because no UPDATE may set a column GENERATED ALWAYS.
  runtime::Task<absl::StatusOr<bool>> Replace(Frame* frame, const Tuple* old,
                                              const Tuple* now) const;

  const std::shared_ptr<const SourceTable> source_;
  const TableId table_;
  const std::string name_;           // The local table's name is quoted.
  const std::string own_rows_;       // This form of the name leaves out the children.
  std::vector<Target> targets_;      // It has the local column for each of the source's.
  std::vector<size_t> written_;      // The positions of the targets that are not generated.
  std::vector<std::string> others_;  // The local columns that the source lacks, unless generated.
  std::vector<size_t> key_;          // The source's columns by which a row is searched.
  bool key_is_unique_ = false;
  bool changes_sets_ = false;       // UpdateAll() and DeleteAll() serve the table.
  bool key_is_incomplete_ = false;  // The publisher has left generated columns out of its key.
};

}  // namespace sql::subscriptions

#endif  // SQL_SERVICES_SUBSCRIPTIONS_APPLY_ROW_CHANGES_H_

// TableCheck: checks the rows and the indexes of one table, in steps of one page.
//
// The pass over the rows counts the right entries of each index. An index with just that number of
// entries has no others. Otherwise a second pass looks up the row of each entry.
//
// Resuming:    between two steps, the Progress has all that another TableCheck needs to go on.
// Concurrency: the loop of the catalog, and one call at a time.
#ifndef SQL_SERVICES_CHECK_TABLE_CHECK_H_
#define SQL_SERVICES_CHECK_TABLE_CHECK_H_

#include <memory>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/services/check/constraint_check.h"
#include "sql/services/check/index_check.h"

namespace sql::check {

class TableCheck {
 public:
  // Both arguments outlive this object.
  TableCheck(const Subject* subject, pb::Progress* progress);

  // Call it first. What cannot be checked becomes a problem.
  absl::Status Bind();
  bool done() const { return position_.stage() == pb::Position::REPLICAS; }
  runtime::Task<absl::Status> Step();

 private:
  // Reads the next page of an index, and advances or clears the position's key.
  runtime::Task<absl::StatusOr<std::vector<txn::ScannedRow>>> NextPage(const IndexCodec* codec);
  runtime::Task<absl::Status> CheckRows();
  runtime::Task<absl::Status> CheckEntries();
  void BeginNextIndex();

  const Subject& subject_;
  const Table& table_;
  pb::Progress& progress_;
  pb::Position& position_;
  const IndexCodec codec_;
  const TableRows rows_;
  std::optional<ConstraintCheck> constraints_;
  // Parallel to Table::indexes. It has null for the primary index, and for what is not checked.
  std::vector<std::unique_ptr<IndexCheck>> indexes_;
};

}  // namespace sql::check

#endif  // SQL_SERVICES_CHECK_TABLE_CHECK_H_

// StrayChildren: the rows that the passes of a join of interleaved tables have left to the gateway
// (family_pass.h). It fetches their parents, and runs the program on each family.
//
// Bounds:      it holds the strays of one round of pages, and a few parents.
// Concurrency: the statement's loop.
#ifndef SQL_ENGINE_EXEC_SCAN_STRAY_CHILDREN_H_
#define SQL_ENGINE_EXEC_SCAN_STRAY_CHILDREN_H_

#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/exec/execute.h"
#include "sql/engine/exec/scan/family_pass.h"
#include "sql/engine/plan/family_join.h"
#include "txn/calls/row_program.h"

namespace sql {

class StrayChildren {
 public:
  // `program` takes strays. The plan of `join` and `context` must outlive this object.
  StrayChildren(const FamilyJoin& join, txn::RowProgramPtr program,
                const ExecutionContext* context);

  absl::Status Add(txn::ScannedRow child);
  bool empty() const { return families_.empty(); }
  // Returns the program's output for some of the rows. It is never empty.
  runtime::Task<absl::StatusOr<std::vector<txn::ScannedRow>>> Next();

 private:
  struct Family {
    txn::Key key;
    std::deque<txn::ScannedRow> children = {};
    bool is_fetched = false;
    std::optional<std::string> parent = {};
  };

  runtime::Task<absl::Status> FetchParents();

  const ScanPlan& parent_;
  const txn::RowProgramPtr program_;
  const ExecutionContext& context_;
  const ParentKeys keys_;
  std::deque<Family> families_;
};

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_SCAN_STRAY_CHILDREN_H_

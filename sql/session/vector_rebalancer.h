// VectorRebalancer: builds a vector index again when its rows have outgrown its leaves.
//
// Searches report crowded leaves. Once they have read as many needless entries as the index was
// built for, the rebalancer runs an ordinary online REINDEX. So an index that nobody searches is
// left alone, as during a load. If the node fails meanwhile, later searches report again.
//
// Place:       one per Database, on its loop.
// Concurrency: one loop. It builds one index at a time.
#ifndef SQL_SESSION_VECTOR_REBALANCER_H_
#define SQL_SESSION_VECTOR_REBALANCER_H_

#include <map>
#include <utility>

#include "absl/status/status.h"
#include "runtime/event.h"
#include "runtime/task.h"
#include "runtime/task_scope.h"
#include "sql/expression/vectors/vector_index.h"

namespace sql {

class Database;

class VectorRebalancer {
 public:
  explicit VectorRebalancer(Database* database);

  runtime::Task<void> Close() { return scope_.Close(); }

 private:
  void Note(const Crowding& crowding);
  runtime::Task<void> Run();
  runtime::Task<absl::Status> Rebalance(Crowding crowding);

  Database& database_;
  // The last report for each index, with the waste of all its reports.
  std::map<std::pair<TableId, IndexId>, Crowding> reports_;
  runtime::Event due_;
  runtime::TaskScope scope_{runtime::Executor::Current()};
};

}  // namespace sql

#endif  // SQL_SESSION_VECTOR_REBALANCER_H_

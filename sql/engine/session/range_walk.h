// RangeWalk: runs an UPDATE or DELETE over its table range by range, as the body of a job.
//
// Steps:       each is one transaction. It reads ahead to find the end of the next range, runs the
//              statement on that range, and stores the range's end as the job's checkpoint. So the
//              ranges that commit are disjoint and leave no gap (BULK-ONCE).
// Definitions: each step plans the statement anew, with the catalog and the rights of its time.
// Concurrency: the session's loop.
#ifndef SQL_ENGINE_SESSION_RANGE_WALK_H_
#define SQL_ENGINE_SESSION_RANGE_WALK_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/frame/frame.h"
#include "sql/engine/jobs/job_run.h"
#include "sql/engine/plan/estimates/table_sizes.h"
#include "sql/engine/session/session.h"

namespace sql {

// How far a walk has come. It is the job's checkpoint.
struct WalkPosition {
  std::string Encode() const;
  static absl::StatusOr<WalkPosition> Decode(const std::string& bytes);
  JobProgress progress() const;

  // A partitioned table is walked in the order of its partitions' ids. Lower ids are done.
  TableId table = {};
  IndexId index = {};  // Its primary index, if `next` is not empty.
  std::string next = {};
  uint64_t examined = 0;
  uint64_t changed = 0;
  uint64_t skipped = 0;
  std::string first_error = {};  // Why the first row was skipped.
};

class RangeWalk {
 public:
  struct Options {
    // Returns a plan from PlanBatch().
    std::function<absl::StatusOr<PlannedStatement>(const Frame&, TableSizes*)> planner;
    size_t rows = 0;  // The most rows in one range.
    // The statement may be repeated without harm, and need not reach every row. The walk then skips
    // the rows on which it fails, and begins a rewritten table again.
    bool persists = false;
  };

  // The pointers must outlive this object.
  RangeWalk(Session* session, JobRun* run, Options options)
      : session_(*session), run_(*run), options_(std::move(options)), rows_(options_.rows) {}

  // Goes on from the checkpoint, and returns the position at the end of the table.
  runtime::Task<absl::StatusOr<WalkPosition>> Run();

 private:
  runtime::Task<absl::Status> Step(Frame* base);
  runtime::Task<absl::Status> TryStep(Frame* frame, ResultSink* unused);
  // Returns the rest of the table or partition that is next, and moves `reached_` there.
  absl::StatusOr<txn::KeyRange> Enter(const Catalog& catalog, const Table& stored);

  Session& session_;
  JobRun& run_;
  const Options options_;
  WalkPosition committed_;
  WalkPosition reached_;  // By the step that is running.
  size_t rows_;           // The size of the next range.
  absl::Status refusal_;  // Unless it is OK, the next row has failed with it and is skipped.
  bool finished_ = false;
};

}  // namespace sql

#endif  // SQL_ENGINE_SESSION_RANGE_WALK_H_

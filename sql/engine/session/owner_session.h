// OwnerSession: lets a job compute the expressions of a table. They may call any function that the
// owner has chosen, so they run in a session of that role. It cannot write, and ends with the work.
#ifndef SQL_ENGINE_SESSION_OWNER_SESSION_H_
#define SQL_ENGINE_SESSION_OWNER_SESSION_H_

#include <functional>
#include <memory>

#include "absl/status/status.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "sql/engine/frame/frame.h"
#include "sql/engine/jobs/jobs.h"
#include "sql/engine/migration/row_job.h"
#include "sql/engine/session/database.h"

namespace sql {

class OwnerSession {
 public:
  // The queries of functions read the rows of the time `at` with the definitions of `catalog`.
  struct Options {
    Database* database;
    JobId job;
    std::shared_ptr<const Catalog> catalog;
    runtime::Timestamp at;
  };
  using Work = std::function<runtime::Task<absl::Status>(OwnerSession*)>;

  // Call it on the loop of the database.
  static runtime::Task<absl::Status> Run(Options options, const Table* table, Work work);

  // It is valid until the work ends.
  RowJobContext context() const;
  // Call it now and then, because no client takes the notices that functions raise.
  void DropNotices() const { frame_->notices().clear(); }

 private:
  static runtime::Task<absl::Status> RunIn(const Options* options, const Work* work, Frame* base);

  std::shared_ptr<Frame> frame_;
};

}  // namespace sql

#endif  // SQL_ENGINE_SESSION_OWNER_SESSION_H_

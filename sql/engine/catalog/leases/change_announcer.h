// ChangeAnnouncer: a schema change's side of the schema leases (SC-LEASE).
//
// Place:       one per loop, owned by its VersionedCatalog. The world and the clock outlive it.
// Concurrency: one loop; any number of changes at a time.
#ifndef SQL_ENGINE_CATALOG_LEASES_CHANGE_ANNOUNCER_H_
#define SQL_ENGINE_CATALOG_LEASES_CHANGE_ANNOUNCER_H_

#include <cstdint>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "runtime/tasks/task_scope.h"
#include "sql/engine/catalog/records/catalog_rows.h"

namespace runtime {
class World;
}
namespace truetime {
class TrueTime;
}

namespace sql {

struct Announcement {
  uint64_t version = 0;  // The version that the change writes.
  ChangedRecords definitions = {};
  LeaseEnds holders = {};  // As read under the transaction's locks.
  uint64_t id = 0;         // Announce() sets it.
};

class ChangeAnnouncer {
 public:
  ChangeAnnouncer(runtime::World* world, truetime::TrueTime* truetime);

  // Returns when the change may request its commit: each holder has answered, or its lease has
  // ended. It fails only if it is cancelled. Settle() must follow in both cases.
  runtime::Task<absl::Status> Announce(Announcement* change);
  // Tells the holders the outcome, in the background. Any error but UNKNOWN means that the
  // transaction will never commit.
  void Settle(const Announcement& change, const absl::StatusOr<runtime::Timestamp>& outcome);

  runtime::Task<void> Close() { return scope_.Close(); }

 private:
  runtime::World& world_;
  truetime::TrueTime& truetime_;
  runtime::TaskScope scope_;
};

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_LEASES_CHANGE_ANNOUNCER_H_

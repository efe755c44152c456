// Database: the state that all sessions of one loop share.
//
// Place:       one per gateway, on its loop. The gateway and the clock must outlive it, and it must
//              outlive its sessions.
#ifndef SQL_ENGINE_SESSION_DATABASE_H_
#define SQL_ENGINE_SESSION_DATABASE_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "sql/engine/catalog/objects/object.h"
#include "sql/engine/frame/shared/database_options.h"
#include "sql/engine/frame/shared/services.h"
#include "sql/engine/types/datum.h"

namespace runtime {
class World;
}
namespace truetime {
class TrueTime;
}
namespace txn {
class Gateway;
}

namespace sql {

class Catalog;
class LearnedLocksKeeper;
class LoopShared;
class VectorRebalancer;
struct CountedLogin;
struct SessionOptions;

class Database {
 public:
  // `cluster` may be null. All Databases of a node take the same `services`.
  Database(runtime::World* world, truetime::TrueTime* truetime, txn::Gateway* gateway,
           ClusterServices* cluster, Services services, const DatabaseOptions& options);
  ~Database();
  Database(const Database&) = delete;
  Database& operator=(const Database&) = delete;

  // Looks up a role for authentication. Returns nullopt if it does not exist. A password that
  // has expired is left out.
  runtime::Task<absl::StatusOr<std::optional<Role>>> FindRole(std::string name);
  // Carries out DatabaseOptions::enforce_rights. Then checks what enforced rights ask of a login:
  // a role with LOGIN and CONNECT, within the connection limits of the role and the database. It
  // uses `session->defaults`, and passes if that catalog was out of reach.
  runtime::Task<absl::Status> Admit(SessionOptions* session);

  // Cancels the running statement of a session on any loop. False if there is no such session.
  runtime::Task<bool> CancelStatement(int32_t process_id);

  // These three may be called on any loop.
  runtime::Executor* loop() const { return loop_; }
  const DatabaseOptions& options() const;
  const Services& services() const;

  // All sessions must have been destroyed before this call.
  runtime::Task<void> Close();

  // Returns the catalog that is currently in force.
  runtime::Task<absl::StatusOr<std::shared_ptr<const Catalog>>> NewestCatalog();
  // The same, or the catalog that the node keeps while its region is cut off (SC-REGION).
  runtime::Task<absl::StatusOr<std::shared_ptr<const Catalog>>> CatalogForLogin();
  // Like CatalogForLogin(), but returns null if that takes longer than a login should.
  runtime::Task<std::shared_ptr<const Catalog>> CatalogIfInReach();

  LoopShared& core() { return *core_; }

 private:
  runtime::Task<absl::Status> CheckConnectionLimits(const Catalog* catalog, const Role* role,
                                                    SessionOptions* session);

  runtime::Executor* const loop_ = &runtime::Executor::Current();
  const std::unique_ptr<LoopShared> core_;
  std::vector<std::unique_ptr<BackgroundWork>> background_;   // Empty unless it is the primary.
  std::unique_ptr<LearnedLocksKeeper> learned_locks_keeper_;  // Null unless it is the primary.
  std::unique_ptr<VectorRebalancer> rebalancer_;
  std::vector<std::weak_ptr<const CountedLogin>> counted_logins_;
};

}  // namespace sql

#endif  // SQL_ENGINE_SESSION_DATABASE_H_

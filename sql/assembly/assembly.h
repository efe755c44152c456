// Puts the engine's services together. Nodes and tests give the result to each of their Databases.
//
//   Database database(world, truetime, gateway, cluster, AssembleServices({.audit = trail}), {});
#ifndef SQL_ASSEMBLY_ASSEMBLY_H_
#define SQL_ASSEMBLY_ASSEMBLY_H_

#include "sql/engine/frame/shared/services.h"

namespace sql {

class AuditTrail;

namespace backup {
class BackupService;
}
namespace subscriptions {
class ApplyLoops;
}

// The services' objects that a node owns, because they need its files or its cluster. They must
// outlive all sessions and jobs. AssembleServices() only keeps their addresses.
struct NodeParts {
  AuditTrail* audit = nullptr;                       // If it is null, nothing is recorded.
  const backup::BackupService* backups = nullptr;    // BackupFunctions() need it.
  subscriptions::ApplyLoops* apply_loops = nullptr;  // If it is null, followers use one loop.
};

Services AssembleServices(const NodeParts& parts = {});

}  // namespace sql

#endif  // SQL_ASSEMBLY_ASSEMBLY_H_

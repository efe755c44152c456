// KnownPlace: what the cluster's own rows say about a place, and how that compares with the place.
//
// Two stores may have the same bucket and path. The first one that the cluster uses has the name
// from NameOfPlace(), and each further one also has its endpoint in its name. One place may
// also have two addresses. If it has a schedule, it keeps that schedule's name under both.
//
// A directory that is not mounted looks like an empty one. So a schedule leaves a mark in its
// place, and a node that sees neither the mark nor the last backup does not write (BK-PLACE).
#ifndef SQL_SERVICES_BACKUP_KNOWN_PLACE_H_
#define SQL_SERVICES_BACKUP_KNOWN_PLACE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "runtime/world/world.h"
#include "sql/engine/jobs/jobs.h"
#include "sql/services/backup/chain.h"
#include "sql/services/backup/options.h"
#include "sql/services/backup/reach.h"

namespace sql::backup {

struct KnownPlace {
  std::string name;  // Its schedule, its hold and isochron.backups use this name.
  std::string endpoint = {};
  std::vector<pb::Summary> backups = {};  // Oldest first.
  std::optional<pb::BackupRequest> schedule = {};
  bool held = false;  // Whether history is held for its next backup.
};

// The parts of a node that RecognizePlace() uses.
struct PlaceSearch {
  runtime::World* world;
  Jobs* jobs;
  const BackupOptions* options;
  // A schedule ends the one that it replaces, so it must be sure that both have one place.
  bool needs_proof = false;
};
// Returns what the cluster knows of the archive's place. That is the place of a schedule with
// another address if a file that is written through one address shows at the other.
runtime::Task<absl::StatusOr<KnownPlace>> RecognizePlace(PlaceSearch search, Archive* archive);

// Writes the mark of a schedule, and deletes earlier ones if it may. The archive needs its key.
runtime::Task<absl::Status> MarkPlace(Archive* archive, int64_t marked);
// Whether this node sees the same place as the one that made the schedule, if there is one.
runtime::Task<absl::StatusOr<bool>> SeesPlace(Archive* archive, const KnownPlace* known);

// The newest backup of a place whose manifest can be read.
struct Predecessor {
  std::optional<pb::Manifest> manifest = {};
  // Why no increment may follow it: a later backup is lost, or the cluster was recovered since.
  std::string obstacle = {};
  // The time of the newest finished backup, also if its manifest cannot be read.
  runtime::Timestamp end = {};
  bool lacks_known = false;  // The place lacks the folder of a backup that the cluster knows.
};
// Fails if the place belongs to another cluster, because a time must name one state.
runtime::Task<absl::StatusOr<Predecessor>> ReadPredecessor(Archive* archive,
                                                           const KnownPlace* known,
                                                           std::string cluster);
// Fails unless the request has the scope of `last`, by its names or by the objects that they mean.
absl::Status CheckSameScope(const Archive& archive, const pb::Manifest& last,
                            const pb::BackupRequest& request, const Catalog& now);

}  // namespace sql::backup

#endif  // SQL_SERVICES_BACKUP_KNOWN_PLACE_H_

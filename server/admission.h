// Admission: decides, before a node starts, how its peers must authenticate.
//
// A node that listens beyond its own machine needs certificates or a join secret. A node that
// founds a cluster and has neither generates a secret. The data directory keeps the secret, and the
// cluster's edition, which says whether this rule applies (docs/formats.md).
//
// Concurrency: all functions block, on a thread that runs no loop.
#ifndef SERVER_ADMISSION_H_
#define SERVER_ADMISSION_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/world/world.h"

namespace server {

struct RealNodeOptions;

// Clusters of edition 0 accept plain text from any address, and any database name, with warnings.
// Before edition 2, the database name postgres is an alias of isochron.
inline constexpr uint32_t kEdition = 2;

struct Admission {
  uint32_t edition = kEdition;
  std::vector<std::string> join_secrets;
  bool founds = false;  // The directory is new, and there is no cluster to join.
  // This start generated the secret, so it must be shown to the operator.
  bool secret_generated = false;
  bool unprotected = false;  // Other machines can connect as nodes without authenticating.
};

// `host` is the node's advertised host. A joining node blocks here until a member answers. Writes
// to the data directory only on success.
absl::StatusOr<Admission> DecideAdmission(runtime::World* world, const RealNodeOptions& options,
                                          const std::string& host);

// Fails if a node answers at one of the addresses to join, so that there is a cluster already.
absl::Status CheckNothingToJoin(const RealNodeOptions& options);

// Call before the directory gets its identity: without this file it is of edition 0.
absl::Status WriteEdition(runtime::World* world, const std::string& data, uint32_t edition);

}  // namespace server

#endif  // SERVER_ADMISSION_H_

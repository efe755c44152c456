// Connections from a standby to its source, which is the first cluster.
#ifndef SQL_SERVICES_STANDBY_SOURCE_H_
#define SQL_SERVICES_STANDBY_SOURCE_H_

#include <cstddef>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/services/subscriptions/publisher.h"

namespace sql::standby {

// The name of a standby's subscription, in metrics and in the first cluster's views.
inline constexpr char kStandbyName[] = "standby";

// Fills in the database, the user and the application's name, unless `connection` has them.
absl::StatusOr<subscriptions::PublisherAddress> AddressOfSource(LoopShared* database,
                                                                const std::string& connection);

struct Source {
  subscriptions::Publisher::Pointer connection;
  std::string identifier;
  runtime::Timestamp now;  // No commit that the source had acknowledged has a later timestamp.
};
// Connects to the first host that answers, and asks for its cluster's identifier and time. With
// `only_host`, it tries that host alone, and an error keeps its SQLSTATE.
runtime::Task<absl::StatusOr<Source>> ConnectToSource(subscriptions::PublisherAddress address,
                                                      std::optional<size_t> only_host = {});

// Fails with 55000 unless `source` is the cluster with this identifier.
absl::Status CheckSameSource(const Source& source, const std::string& identifier);

}  // namespace sql::standby

#endif  // SQL_SERVICES_STANDBY_SOURCE_H_

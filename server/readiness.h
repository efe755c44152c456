// A node's readiness, which /readyz and a gauge show, and the shards that count for it.
//
// All nodes miss the same shards, so a load balancer may drop the whole cluster because of one. The
// owner of a table must not be able to bring that about.
#ifndef SERVER_READINESS_H_
#define SERVER_READINESS_H_

#include <array>
#include <cstddef>
#include <cstdint>

#include "absl/status/status.h"
#include "cluster/directory/directory.h"
#include "cluster/directory/shard_table.h"
#include "runtime/metrics/metrics.h"
#include "sql/engine/catalog/catalog.h"

namespace server {

enum class Readiness : uint8_t {
  kReady,
  kStarting,
  kClockUnsafe,
  kDiskFull,
  kDiskFailing,
  kDamaged,
  kRowsMissing,
  kNoMajority,
};

// Returns the reason that the failure of a host gives (paxos::Host::status()).
Readiness ReadinessAfter(const absl::Status& failure);

// The gauge isochron_readiness.
class ReadinessGauge {
 public:
  // `metrics` must outlive this object.
  explicit ReadinessGauge(runtime::Metrics* metrics);
  void Show(Readiness readiness);

 private:
  std::array<runtime::Gauge*, static_cast<size_t>(Readiness::kNoMajority) + 1> gauges_ = {};
};

// False for a shard that survives the loss of fewer nodes, zones or regions than the system shard,
// and for one that holds only a temporary or a dropped table. `catalog` may be outdated or empty.
bool CountsForReadiness(const cluster::Directory& known, const sql::Catalog& catalog,
                        const cluster::ShardRecord& shard);

}  // namespace server

#endif  // SERVER_READINESS_H_

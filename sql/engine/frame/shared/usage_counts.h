// UsageCounts: how often tables, indexes and databases were used, for pg_stat_user_tables and its
// kin. Each loop counts for itself, and a reader adds the loops and the nodes up.
//
// Cost:        a statement takes a lookup in a map for each relation that it has used, and no lock.
// Bounds:      Prune() forgets the relations that no longer exist.
// Concurrency: one loop.
#ifndef SQL_ENGINE_FRAME_SHARED_USAGE_COUNTS_H_
#define SQL_ENGINE_FRAME_SHARED_USAGE_COUNTS_H_

#include <compare>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>

#include "runtime/base/time.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/exec/usage_tally.h"
#include "sql/engine/frame/shared/recent_entries.h"

namespace sql {

// The ids of a database and a table, and the OID of an index. The last ones may be 0.
struct UsageKey {
  uint32_t database = 0;
  uint32_t table = 0;
  uint32_t index = 0;

  friend auto operator<=>(const UsageKey&, const UsageKey&) = default;
};

struct UsageRequest {
  enum class Kind : uint8_t {
    kDatabases,  // Reads the totals of all databases.
    kRelations,  // Reads the tables and indexes of `database`, or only of the table `relation`.
    kReset,      // Forgets the counts of `relation`, or all of `database` if that is 0.
  };
  Kind kind = Kind::kDatabases;
  uint32_t database = 0;
  uint32_t relation = 0;
  runtime::Timestamp now = {};
};

struct UsageReport {
  void Add(const UsageReport& more);

  std::map<UsageKey, Usage> counts;
  std::map<uint32_t, runtime::Timestamp> resets;  // The last reset of each database.
};

class UsageCounts {
 public:
  // The rows also count for the database.
  void Add(TableId database, const UsageTally& tally);
  void Count(TableId database, Use use);
  UsageReport Answer(const UsageRequest& request);

  bool IsCrowded() const { return all_.counts.size() >= crowded_at_; }
  // A catalog may be too old to have a new relation. So this forgets only those that the catalog of
  // the previous call lacked too.
  void Prune(const Catalog& catalog);

 private:
  static constexpr size_t kCrowdedMin = 1024;

  Usage& UsageOf(const UsageKey& key);

  UsageReport all_;
  RecentEntries<std::map<UsageKey, Usage>, 127> recent_;
  std::set<UsageKey> missing_;
  size_t crowded_at_ = kCrowdedMin;
};

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_SHARED_USAGE_COUNTS_H_

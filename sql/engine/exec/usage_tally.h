// UsageTally: how one statement has used tables and indexes, for pg_stat_user_tables and its kin.
//
// Cost:        steps add to it once for each page or batch, not for each row.
// Concurrency: one thread at a time, like the plan.
#ifndef SQL_ENGINE_EXEC_USAGE_TALLY_H_
#define SQL_ENGINE_EXEC_USAGE_TALLY_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <utility>

#include "runtime/base/recycled.h"

namespace sql {

struct Index;
struct ScanPlan;
struct Table;

// Nodes send the counts in this order, so new ones go at the end.
enum class Use : uint8_t {
  // An index has these counts, and so has a table for its sequential scans.
  kScans,
  kEntriesRead,
  kRowsFetched,  // The rows to which an index has led.
  // A table has these.
  kInserts,
  kUpdates,
  kDeletes,
  kUpdatesInPlace,  // Updates that change no index entry.
  // A database has these.
  kCommits,
  kRollbacks,
  kSessions,
  kDeadlocks,
};

struct Usage {
  uint64_t& operator[](Use use) { return counts[static_cast<size_t>(use)]; }
  uint64_t operator[](Use use) const { return counts[static_cast<size_t>(use)]; }
  void Add(const Usage& more) {
    for (size_t i = 0; i < counts.size(); ++i) counts[i] += more.counts[i];
  }

  std::array<uint64_t, static_cast<size_t>(Use::kDeadlocks) + 1> counts = {};
};

struct UsageTally {
  // Whether scan programs may report how many entries they have read. That needs level 2.
  bool asks_shards = false;
  // By the OIDs of a table and its index, or 0 for the table itself.
  using Oids = std::pair<uint32_t, uint32_t>;
  std::map<Oids, Usage, std::less<>, runtime::RecyclingAllocator<std::pair<const Oids, Usage>>>
      relations = {};
};

// These add to `tally`, unless it is null. `index` is null for the table itself.
void CountUse(UsageTally* tally, const Table& table, const Index* index, Use use, uint64_t amount);
// Counts for the scan's index, or for its table if the scan is sequential.
void CountScans(UsageTally* tally, const ScanPlan& scan, uint64_t scans);
void CountEntries(UsageTally* tally, const ScanPlan& scan, uint64_t entries);

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_USAGE_TALLY_H_

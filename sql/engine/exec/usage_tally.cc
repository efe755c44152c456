#include "sql/engine/exec/usage_tally.h"

#include "sql/engine/catalog/objects/table.h"
#include "sql/engine/catalog/oids.h"
#include "sql/engine/plan/trees/plan.h"

namespace sql {

namespace {

// Returns the index that the scan counts for, or null if it is a sequential scan.
const Index* CountedIndexOf(const ScanPlan& scan) {
  return scan.spans.empty() && scan.index == &scan.table->primary() ? nullptr : scan.index;
}

}  // namespace

void CountUse(UsageTally* tally, const Table& table, const Index* index, Use use, uint64_t amount) {
  if (tally == nullptr || amount == 0) return;
  tally->relations[{OidOf(table), index != nullptr ? OidOf(table, *index) : 0}][use] += amount;
}

void CountScans(UsageTally* tally, const ScanPlan& scan, uint64_t scans) {
  CountUse(tally, *scan.table, CountedIndexOf(scan), Use::kScans, scans);
}

void CountEntries(UsageTally* tally, const ScanPlan& scan, uint64_t entries) {
  const Index* const index = CountedIndexOf(scan);
  CountUse(tally, *scan.table, index, Use::kEntriesRead, entries);
  // The entries of the primary index are the rows. An inverted index counts the rows that it finds.
  if (index != nullptr && (index == &scan.table->primary() || index->inverted)) {
    CountUse(tally, *scan.table, index, Use::kRowsFetched, entries);
  }
}

}  // namespace sql

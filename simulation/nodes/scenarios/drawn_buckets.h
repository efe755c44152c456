// The buckets that some seeds of the SQL scenarios give to their keys and indexes.
#ifndef SIMULATION_NODES_SCENARIOS_DRAWN_BUCKETS_H_
#define SIMULATION_NODES_SCENARIOS_DRAWN_BUCKETS_H_

#include <string>

#include "absl/strings/str_cat.h"
#include "runtime/simulated/universe.h"

namespace simulation {

// Returns 0 for five seeds of seven. No scenario chooses another variant by that remainder.
inline int DrawnBuckets(const simulated::Universe& universe) {
  const auto remainder = static_cast<int>(universe.seed() % 7);
  return remainder == 2 || remainder == 5 ? remainder : 0;
}

// Returns the WITH clause of a key or an index, or nothing.
inline std::string WithBuckets(const simulated::Universe& universe) {
  const int buckets = DrawnBuckets(universe);
  return buckets == 0 ? "" : absl::StrCat(" WITH (buckets = ", buckets, ")");
}

// Returns a table's WITH clause for `split_at`, or nothing if its key has buckets instead.
inline std::string WithSplitsUnlessBuckets(const simulated::Universe& universe, const char* keys) {
  return DrawnBuckets(universe) > 0 ? "" : absl::StrCat(" WITH (split_at = '", keys, "')");
}

}  // namespace simulation

#endif  // SIMULATION_NODES_SCENARIOS_DRAWN_BUCKETS_H_

// Turns key tests into the spans of one ordered index.
#ifndef SQL_ENGINE_PLAN_OPTIMIZE_INDEX_MATCH_H_
#define SQL_ENGINE_PLAN_OPTIMIZE_INDEX_MATCH_H_

#include <cstddef>
#include <vector>

#include "sql/engine/plan/key_tests.h"
#include "sql/engine/plan/trees/plan.h"

namespace sql {

// Conditions that would produce more spans than this become a filter instead.
inline constexpr size_t kSpansMax = 10'000;

// The part of an index that the conditions select.
struct IndexMatch {
  std::vector<KeySpan> spans = {};
  std::vector<size_t> implied = {};  // Sorted positions of the conditions that the spans imply.
  size_t prefix = 0;                 // The number of leading columns fixed by equality.
  size_t single = 0;                 // The number of leading columns fixed to a single value.
  double points = 1;                 // The estimated number of spans after expanding arrays.
  bool range = false;
  std::vector<KeyTest> tests = {};  // Those that the spans use.
  double selectivity = 1;

  // Whether this reads less than `other`.
  bool IsNarrowerThan(const IndexMatch& other) const {
    return prefix != other.prefix ? prefix > other.prefix : range && !other.range;
  }
};

IndexMatch MatchIndex(const TableColumns& table, const Index& index,
                      const std::vector<KeyTest>& tests);
// Does that for the primary index and a test of its whole keys (whole_keys.h).
IndexMatch MatchWholeKeys(const Table& table, const KeyTest& test);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_OPTIMIZE_INDEX_MATCH_H_

// Makes `x = ANY (array)`, `x <> ALL (array)` and long IN lists cheap when rows share an array.
#ifndef SQL_ENGINE_EXPRESSION_ARRAY_SEARCH_H_
#define SQL_ENGINE_EXPRESSION_ARRAY_SEARCH_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "sql/engine/expression/value_budget.h"
#include "sql/engine/types/datum.h"
#include "sql/engine/types/type.h"

namespace sql {

// The elements of an array in ascending order, for binary search.
class SortedElements {
 public:
  // The length from which binary search beats a linear scan.
  static constexpr size_t kElementsMin = 8;
  static bool PaysFor(const Datum& array) {
    return !array.is_null() && array.array().elements.size() >= kElementsMin;
  }

  // Orders the elements as values of `type`.
  SortedElements(const Type& type, Datum array);

  const Datum& array() const { return array_; }
  // `value` must not be null.
  bool Contains(const Datum& value) const;
  bool has_null() const { return sorted_.size() < array_.array().elements.size(); }

 private:
  const Type type_;
  const Datum array_;
  std::vector<const Datum*> sorted_;  // The elements that are not null.
};

// The arrays that the expressions of one running statement search. Each step of a program
// (program.h) that uses the cache has its own key.
class ArrayCache {
 public:
  // These keep an array that is the same for the whole statement, such as a cast of a parameter.
  // Recall() returns null until then.
  const Datum* Recall(uint64_t key) const;
  absl::Status Remember(uint64_t key, const Datum& array);

  // Counts a search of `array`. Returns its sorted elements once the step has searched this same
  // array so often that sorting costs no more than those searches did, and null before.
  const SortedElements* Search(uint64_t key, const Type& type, const Datum& array);

 private:
  struct Searched {
    Datum array;
    size_t searches = 0;
    std::optional<SortedElements> sorted;
  };

  std::map<uint64_t, Datum> remembered_;
  ValueBudget budget_;
  std::map<uint64_t, Searched> searched_;
};

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_ARRAY_SEARCH_H_

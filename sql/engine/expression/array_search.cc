#include "sql/engine/expression/array_search.h"

#include <algorithm>
#include <bit>
#include <utility>

namespace sql {

SortedElements::SortedElements(const Type& type, Datum array)
    : type_(type), array_(std::move(array)) {
  sorted_.reserve(array_.array().elements.size());
  for (const Datum& element : array_.array().elements) {
    if (!element.is_null()) sorted_.push_back(&element);
  }
  std::sort(sorted_.begin(), sorted_.end(),
            [this](const Datum* a, const Datum* b) { return Compare(type_, *a, *b) < 0; });
}

bool SortedElements::Contains(const Datum& value) const {
  return std::binary_search(
      sorted_.begin(), sorted_.end(), &value,
      [this](const Datum* a, const Datum* b) { return Compare(type_, *a, *b) < 0; });
}

const Datum* ArrayCache::Recall(uint64_t key) const {
  const auto found = remembered_.find(key);
  return found == remembered_.end() ? nullptr : &found->second;
}

absl::Status ArrayCache::Remember(uint64_t key, const Datum& array) {
  if (!budget_.Add(array)) return ValueBudget::Exceeded();
  remembered_.emplace(key, array);
  return absl::OkStatus();
}

const SortedElements* ArrayCache::Search(uint64_t key, const Type& type, const Datum& array) {
  if (!SortedElements::PaysFor(array)) return nullptr;
  Searched& last = searched_[key];
  // The copies of a Datum share one array.
  if (last.array.is_null() || &last.array.array() != &array.array()) {
    last.array = array;
    last.searches = 0;
    last.sorted.reset();
  }
  if (last.sorted) return &*last.sorted;
  if (std::cmp_less(++last.searches, std::bit_width(array.array().elements.size()))) return nullptr;
  return &last.sorted.emplace(type, array);
}

}  // namespace sql

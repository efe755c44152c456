// Numbering: gives each distinct value a small number, which is cheap to store and compare.
#ifndef SIMULATION_EXPLORER_NUMBERING_H_
#define SIMULATION_EXPLORER_NUMBERING_H_

#include <algorithm>
#include <cstdint>
#include <deque>
#include <sstream>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "simulation/explorer/fingerprint.h"

namespace simulation::explorer {

using Number = uint32_t;
using NumberSet = std::vector<Number>;  // Ascending.

// Returns whether the number is new.
inline bool Insert(Number number, NumberSet* set) {
  const auto place = std::ranges::lower_bound(*set, number);
  if (place != set->end() && *place == number) return false;
  set->insert(place, number);
  return true;
}

template <typename T>
class Numbering {
 public:
  // Numbers count from 0. Of the values with one fingerprint, the first is kept.
  Number Of(const T& value, Fingerprint fingerprint) {
    const auto [place, added] = numbers_.try_emplace(fingerprint, size());
    if (added) values_.push_back(value);
    return place->second;
  }
  Number Of(const T& value) { return Of(value, Fingerprinter().Of(value)); }

  // The reference stays valid.
  const T& operator[](Number number) const { return values_[number]; }
  Number size() const { return static_cast<Number>(values_.size()); }

 private:
  absl::flat_hash_map<Fingerprint, Number> numbers_;
  std::deque<T> values_;
};

// Like absl::StrCat(), for the kernels' types, which print to streams.
template <typename... Parts>
std::string Text(const Parts&... parts) {
  std::ostringstream text;
  (text << ... << parts);
  return text.str();
}

}  // namespace simulation::explorer

#endif  // SIMULATION_EXPLORER_NUMBERING_H_

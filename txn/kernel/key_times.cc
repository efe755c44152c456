#include "txn/kernel/key_times.h"

namespace txn {

void KeyTimes::Set(const Key& key, Timestamp time) {
  const auto [at, added] = times_.try_emplace(key, time);
  if (!added) {
    if (at->second == time) return;
    by_time_.erase({at->second, at->first});
    at->second = time;
  }
  by_time_.emplace(time, at->first);
}

bool KeyTimes::Erase(absl::string_view key) {
  const auto at = times_.find(key);
  if (at == times_.end()) return false;
  by_time_.erase({at->second, at->first});
  times_.erase(at);
  return true;
}

void KeyTimes::Clear() {
  by_time_.clear();
  times_.clear();
}

std::optional<Timestamp> KeyTimes::Find(absl::string_view key) const {
  const auto at = times_.find(key);
  if (at == times_.end()) return std::nullopt;
  return at->second;
}

std::optional<Timestamp> KeyTimes::EarliestIn(const KeyRange& range) const {
  if (range.empty()) return std::nullopt;
  std::optional<Timestamp> earliest;
  auto by_time = by_time_.begin();
  for (auto by_key = times_.lower_bound(range.start);
       by_key != times_.end() && range.Contains(by_key->first); ++by_key, ++by_time) {
    // In timestamp order, the first entry inside the range is the range's earliest.
    if (range.Contains(by_time->second)) return by_time->first;
    if (!earliest || by_key->second < *earliest) earliest = by_key->second;
  }
  return earliest;
}

}  // namespace txn

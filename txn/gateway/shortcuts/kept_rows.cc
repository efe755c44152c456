#include "txn/gateway/shortcuts/kept_rows.h"

#include <algorithm>
#include <utility>

#include "runtime/base/threshold.h"

namespace txn {

using storage::GroupId;

namespace {

constexpr runtime::Threshold kKeptBytesMax{64 << 10, 200};

}  // namespace

bool KeptRows::IsGuarded(GroupId group, Lock lock) const {
  const auto locked = state_.reads.locked().find(group);
  return locked != state_.reads.locked().end() &&
         locked->second.through >= state_.core.NowLatest().value_or(kForGood) &&
         state_.reads.Missing(group, {std::move(lock)}).empty();
}

void KeptRows::BeforeLookup(Lookup* lookup) {
  const ReadQuery& query = lookup->query;
  if (rows_.empty() || query.at_conflict != AtConflict::kWait || lookup->mode < LockMode::kShared)
    return;
  for (size_t i = 0; i < query.keys.size(); ++i) {
    const auto found = rows_.find(query.keys[i]);
    if (found == rows_.end() || lookup->done[i]) continue;
    const auto& [key, row] = *found;
    // A near leader is left out only if it would have nothing to do.
    if (!state_.core.HasDistantLeader(row.group) &&
        !IsGuarded(row.group, {PointRange(key), lookup->mode, lookup->columns})) {
      continue;
    }
    if (row.held < lookup->mode) {
      if (!query.may_lock_later) continue;
      state_.Probe("txn.lock_postponed");
      postponed_[row.group][key] = lookup->mode;
    }
    if (!lookup->written[i]) lookup->result.values[i] = row.value;
    lookup->done[i] = true;
  }
}

void KeptRows::Widen(const Lookup& lookup, LookupPart* part, LockedRead* read) const {
  const bool is_partial = lookup.mode == LockMode::kShared && lookup.columns != kAllColumns;
  if (!on_ || !is_partial || !state_.core.HasDistantLeader(part->group)) return;
  part->columns = kAllColumns;
  for (Lock& lock : read->locks) lock.columns = kAllColumns;
}

void KeptRows::AddPostponed(const Lookup& lookup, LockedRead* read) {
  // Only a write waits for the locks of earlier writes. A read with NOWAIT must not.
  if (!lookup.query.may_lock_later || read->locks.empty()) return;
  if (const auto taken = postponed_.extract(read->group)) {
    for (const auto& [key, mode] : taken.mapped()) read->locks.push_back({PointRange(key), mode});
  }
}

void KeptRows::Keep(const Lookup& lookup, const LookupPart& part) {
  if (!on_ || lookup.skips() || !Covers({lookup.mode, part.columns}, {LockMode::kShared})) return;
  const bool saves_a_trip = lookup.mode > LockMode::kShared
                                ? !state_.core.caller().LeadsHere(part.group)
                                : state_.core.HasDistantLeader(part.group);
  if (!saves_a_trip) return;
  for (const size_t i : part.positions) {
    if (lookup.written[i]) continue;
    const Key& key = lookup.query.keys[i];
    const std::optional<std::string>& value = lookup.result.values[i];
    const size_t bytes = sizeof(Row) + key.size() + (value ? value->size() : 0);
    if (const auto known = rows_.find(key); known != rows_.end()) {
      known->second.held = std::max(known->second.held, lookup.mode);
    } else if (bytes_ + bytes <= kKeptBytesMax) {
      bytes_ += bytes;
      rows_.emplace(key, Row{value, part.group, lookup.mode});
    }
  }
}

}  // namespace txn

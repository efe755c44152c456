#include "txn/gateway/shortcuts/foreseen_locks.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "txn/features.h"

namespace txn {

void ForeseenLocks::Set(std::vector<Lock> locks) {
  // A leader of release 0.1.0 cannot mix reads under existence locks with others.
  if (!on_ || !state_.Allows(runtime::feature::kForeseenLocks)) return;
  for (Lock& lock : locks) lock.columns = state_.ColumnsToLock(lock.mode, lock.columns);
  locks_ = std::move(locks);
  existing_.clear();
}

void ForeseenLocks::BeforeLookup(Lookup* lookup) {
  travelling_.clear();
  if (lookup->skips()) return;
  for (size_t i = 0; lookup->mode == LockMode::kExistence && i < lookup->done.size(); ++i) {
    if (lookup->done[i] || !existing_.contains(lookup->query.keys[i])) continue;
    lookup->result.values[i].emplace();
    lookup->done[i] = true;
  }
  if (locks_.empty() || std::ranges::count(lookup->done, false) == 0) return;
  for (Lock& lock : std::exchange(locks_, {})) {
    const std::optional<ShardLocation> shard = state_.core.map().Find(lock.range.start);
    if (!shard) continue;
    travelling_[shard->group].push_back(std::move(lock));
    lookup->PartFor(shard->group);
  }
}

void ForeseenLocks::BeforePart(LockedRead* read) {
  const auto foreseen = travelling_.extract(read->group);
  if (!foreseen) return;
  for (Lock& lock : state_.reads.Missing(read->group, std::move(foreseen.mapped()))) {
    if (lock.mode == LockMode::kExistence) {
      read->wanted.get.push_back(lock.range.start);
      ++read->existence_gets;
    }
    read->locks.push_back(std::move(lock));
  }
}

void ForeseenLocks::AfterPart(const Lookup& lookup, const LookupPart& part, const LockedRead& read,
                              const LockedRows& reply) {
  if (read.existence_gets == 0) return;
  // The lookup's own keys come first.
  const auto own =
      std::ranges::count_if(part.positions, [&](size_t i) { return !lookup.written[i]; });
  for (auto i = static_cast<size_t>(own); i < read.wanted.get.size(); ++i) {
    if (reply.found.cells[i]) existing_.insert(read.wanted.get[i]);
  }
}

}  // namespace txn

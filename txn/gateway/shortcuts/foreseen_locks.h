// ForeseenLocks: locks that a transaction will soon need. They travel with its next locking read,
// so that the reads, locks and checks of a statement share one round trip.
//
// Place:       one per read-write transaction.
// Concurrency: one loop. No method suspends.
#ifndef TXN_GATEWAY_SHORTCUTS_FORESEEN_LOCKS_H_
#define TXN_GATEWAY_SHORTCUTS_FORESEEN_LOCKS_H_

#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "storage/ids.h"
#include "txn/calls/shard_map.h"
#include "txn/kernel/lock.h"

namespace txn {

class ForeseenLocks {
 public:
  using ByGroup = std::map<storage::GroupId, std::vector<Lock>>;

  // Replaces the earlier locks, and what was found under them. Each lock is for one key.
  void Set(std::vector<Lock> locks) {
    locks_ = std::move(locks);
    existing_.clear();
  }
  // Hands the locks out, once.
  ByGroup Take(const ShardMap& map) {
    ByGroup taken;
    for (Lock& lock : std::exchange(locks_, {})) {
      const std::optional<ShardLocation> shard = map.Find(lock.range.start);
      if (shard) taken[shard->group].push_back(std::move(lock));
    }
    return taken;
  }

  // The stored rows that were found under an existence lock.
  void Found(Key key) { existing_.insert(std::move(key)); }
  bool WasFound(const Key& key) const { return existing_.contains(key); }

 private:
  std::vector<Lock> locks_;
  std::set<Key> existing_;
};

}  // namespace txn

#endif  // TXN_GATEWAY_SHORTCUTS_FORESEEN_LOCKS_H_

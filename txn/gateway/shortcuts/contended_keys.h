// ContendedKeys: the keys that have recently changed after a transaction had read them ahead. That
// costs a round trip, so transactions lock these keys at once for a while (TX-READ-AHEAD).
//
// Place:       one per gateway. Several keys share a slot, which costs only time.
// Concurrency: one loop.
#ifndef TXN_GATEWAY_SHORTCUTS_CONTENDED_KEYS_H_
#define TXN_GATEWAY_SHORTCUTS_CONTENDED_KEYS_H_

#include <array>
#include <cstddef>

#include "runtime/base/time.h"
#include "txn/kernel/lock.h"

namespace txn {

class ContendedKeys {
 public:
  void Add(const Key& key, runtime::MonotonicTime now);
  bool Contains(const Key& key, runtime::MonotonicTime now) const;

 private:
  static constexpr size_t kSlots = 1024;
  static size_t SlotOf(const Key& key);

  std::array<runtime::MonotonicTime, kSlots> until_ = {};
};

}  // namespace txn

#endif  // TXN_GATEWAY_SHORTCUTS_CONTENDED_KEYS_H_

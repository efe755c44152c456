// The options and counters of the transaction kernels.
#ifndef TXN_KERNEL_OPTIONS_H_
#define TXN_KERNEL_OPTIONS_H_

#include <cstddef>
#include <cstdint>

namespace txn {

// Switches that disable protocol rules, to show why each is needed (simulation only).
struct Without {
  bool wound_wait = false;  // TX-LOCKS: no request wounds, whatever it asks for.
};

struct LockTableOptions {
  // Limit on the locks held or waited for.
  size_t locks_max = 1'000'000;
  // Limit on segment entries. A lock has one entry in each segment that it covers, so a wide lock
  // that overlaps many others needs many.
  size_t entries_max = 4'000'000;
  // Limit on the lock words, all of which a range must look at. Further keys are slower to lock.
  size_t words_max = 512;
  // Limit on the wounds whose full reason is kept. Beyond it, the oldest reasons are dropped.
  size_t wounds_max = 10'000;
  // How often a transaction is passed in the queue to undo a cycle. After that it keeps its place,
  // and the cycle counts as a deadlock.
  size_t passes_max = 100;
  Without without = {};
};

struct LockCounts {
  uint64_t granted = 0;     // Requests granted, at once or after a wait.
  uint64_t waited = 0;      // Requests that were not granted at once.
  uint64_t wounded = 0;     // Transactions wounded.
  uint64_t cancelled = 0;   // Requests cancelled while waiting.
  uint64_t passed = 0;      // Requests put ahead of the queue to undo a cycle.
  uint64_t overloaded = 0;  // Requests refused because the table was full.
};

}  // namespace txn

#endif  // TXN_KERNEL_OPTIONS_H_

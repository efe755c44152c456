// Invariant checks for a lock table.
#ifndef TESTS_TXN_KERNEL_LOCK_WATCHERS_H_
#define TESTS_TXN_KERNEL_LOCK_WATCHERS_H_

#include <string>
#include <vector>

#include "txn/kernel/lock_table.h"

namespace txn {

// Checks the observable invariants of lock_table.h. Returns the violation, or "". If all requests
// wound, none waits for a younger transaction, and there is no cycle.
std::string CheckLockTable(const LockTable& table, bool all_wound = true);

// Returns a cycle of waiting transactions, with the first repeated at the end, or an empty list.
std::vector<TransactionId> FindCircle(const LockTable& table);

}  // namespace txn

#endif  // TESTS_TXN_KERNEL_LOCK_WATCHERS_H_

// Outer: a transaction whose gateway waits for another, *inner* one to end. No lock table shows
// that wait, so the inner one's requests name it (TX-INNER).
#ifndef TXN_KERNEL_OUTER_H_
#define TXN_KERNEL_OUTER_H_

#include <string>
#include <vector>

#include "storage/ids.h"
#include "txn/kernel/transaction_id.h"

namespace txn {

struct Outer {
  TransactionId id;
  Age age;
  std::vector<storage::GroupId> groups = {};  // Those in which it may have locks.
  std::string owner = {};                     // Its user and statement.
};

}  // namespace txn

#endif  // TXN_KERNEL_OUTER_H_

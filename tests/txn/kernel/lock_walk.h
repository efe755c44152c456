// LockWalk: a seeded random test of LockTable against LockModel. After each step it compares their
// answers and effects, and checks the invariants. Finally it ends all transactions, oldest first,
// and checks that the table is empty. The seed decides whether all requests wound, some or none.
#ifndef TESTS_TXN_KERNEL_LOCK_WALK_H_
#define TESTS_TXN_KERNEL_LOCK_WALK_H_

#include <cstdint>
#include <string>
#include <vector>

#include "runtime/base/random.h"
#include "tests/txn/kernel/lock_model.h"
#include "txn/kernel/lock_table.h"

namespace txn {

class LockWalk {
 public:
  explicit LockWalk(uint64_t seed);

  // Returns the first failure and its step, or "" on success.
  std::string Run(int steps);
  const LockCounts& counts() const { return table_.counts(); }

 private:
  struct Attempt {
    TransactionId id;
    Age age;
  };

  void RestoreSome();
  std::string Step();
  std::string Acquire(const Attempt& attempt);
  std::string Prepare(const Attempt& attempt);
  std::string Release(size_t place);
  std::string Cancel();
  void LetPass();
  // Compares the edges of the wait-for graph that end at the attempt.
  std::string CompareEdges(const Attempt& attempt);
  std::string Ask(const Attempt& attempt);
  std::string EndAll();
  // Compares the table's effects with the model's, and checks the invariants.
  std::string Compare();

  // Starts a new transaction or retries an ended one.
  Attempt Begin();
  std::vector<Lock> SomeLocks();
  Lock SomeLock();
  KeyRange SomeRange();
  LockMode SomeMode();

  runtime::Random random_;
  static constexpr size_t kPassesMax = 2;
  LockTable table_;
  LockModel model_{kPassesMax};
  // Workload parameters drawn from the seed: the contention and the mix of locks.
  int64_t keys_;
  size_t attempts_max_;
  double ranges_;
  double exclusive_;
  double wounding_;  // The share of requests that wound.
  bool by_column_;
  bool all_wound() const { return wounding_ == 1; }
  std::vector<Key> places_;
  std::vector<Attempt> attempts_;
  std::vector<Age> ended_;  // Ended transactions that may be retried.
  uint64_t sequence_ = 0;
  uint64_t requests_ = 0;
  MonotonicTime now_;
};

}  // namespace txn

#endif  // TESTS_TXN_KERNEL_LOCK_WALK_H_

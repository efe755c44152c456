// LockModel: a naive reference model of LockTable, which compares all locks and requests pairwise.
#ifndef TESTS_TXN_KERNEL_LOCK_MODEL_H_
#define TESTS_TXN_KERNEL_LOCK_MODEL_H_

#include <map>
#include <string>
#include <vector>

#include "txn/kernel/lock_table.h"

namespace txn {

class LockModel {
 public:
  struct Attempt {
    Age age;
    bool prepared = false;
    bool wounded = false;
    std::vector<Lock> held;
    size_t passed = 0;
  };
  struct Request {
    RequestId id;
    TransactionId transaction;
    std::vector<Lock> wants;
    bool passes = false;
  };

  explicit LockModel(size_t passes_max) : passes_max_(passes_max) {}

  LockAnswer Acquire(RequestId request, const TransactionId& transaction, const Age& age,
                     const std::vector<Lock>& wants, OnConflict on_conflict);
  void LetPass(RequestId request);
  bool MarkPrepared(const TransactionId& transaction);
  void Release(const TransactionId& transaction);
  bool CancelRequest(RequestId request);
  void Restore(const TransactionId& transaction, const Age& age,
               const std::vector<KeyRange>& exclusive);

  // Checks only the keys in `places`. Locks begin nowhere else, so these represent all keys.
  bool Holds(const TransactionId& transaction, const Lock& lock,
             const std::vector<Key>& places) const;
  bool Older(const TransactionId& a, const TransactionId& b) const;
  // Whether the request waits for a lock that `holder` has.
  bool WaitsFor(const Request& request, const TransactionId& holder) const;
  bool StandsBehind(const Request& request, const Request& ahead) const;
  bool IsPassable(const TransactionId& id) const { return attempts_.at(id).passed < passes_max_; }

  const std::map<TransactionId, Attempt>& attempts() const { return attempts_; }
  const std::vector<Request>& requests() const { return requests_; }
  // Returns the effects since the last call, in this format and order: "wounded 1hp-1-2 for
  // 1hp-1-1", "ended 3", "granted 4".
  std::vector<std::string> TakeEffects();

 private:
  bool HoldsInConflict(const Attempt& attempt, const std::vector<Lock>& wants) const;
  bool CanBeGranted(const Request& request) const;
  void EndRequestsOf(const TransactionId& transaction);
  void GrantAll();
  void ForgetIdle();

  const size_t passes_max_;
  std::map<TransactionId, Attempt> attempts_;
  std::vector<Request> requests_;  // In arrival order.
  std::vector<std::string> wounded_;
  std::vector<std::string> ended_;
  std::vector<std::string> granted_;
};

bool InConflict(const std::vector<Lock>& some, const std::vector<Lock>& others);

}  // namespace txn

#endif  // TESTS_TXN_KERNEL_LOCK_MODEL_H_

// LockMode: the lock modes and their compatibility.
//
//                 another holds
//   wanted        shared   update   exclusive
//   shared         yes      yes        no        for reads
//   update         yes      no         no        for reads that will probably lead to a write
//   exclusive      no       no         no        for writes
//
// An update lock serializes two transactions that read a key in order to write it. With shared
// locks, one of them would abort when both upgrade. Update locks do not block readers. The table is
// symmetric on purpose: if a held update lock excluded new readers, an older reader would wound a
// transaction that has only read.
//
// Two more modes serve foreign keys. An existence lock only keeps a row from being deleted, so its
// one conflict is with a delete lock. A delete lock is the exclusive lock that a deletion needs.
//
// Modes are ordered by strength, and each mode implies the weaker ones.
#ifndef TXN_KERNEL_LOCK_MODE_H_
#define TXN_KERNEL_LOCK_MODE_H_

#include <cstdint>

namespace txn {

enum class LockMode : int8_t {
  kExistence = -1,
  kShared = 0,
  kUpdate = 1,
  kExclusive = 2,
  kDelete = 3
};

// Whether two transactions cannot hold these modes on the same key at once.
constexpr bool Conflicts(LockMode a, LockMode b) {
  if (a == LockMode::kDelete || b == LockMode::kDelete) return true;
  if (a == LockMode::kExistence || b == LockMode::kExistence) return false;
  if (a == LockMode::kExclusive || b == LockMode::kExclusive) return true;
  return a == LockMode::kUpdate && b == LockMode::kUpdate;
}

constexpr const char* LockModeName(LockMode mode) {
  switch (mode) {
    case LockMode::kExistence:
      return "existence";
    case LockMode::kShared:
      return "shared";
    case LockMode::kUpdate:
      return "update";
    case LockMode::kExclusive:
    case LockMode::kDelete:
      return "exclusive";
  }
  return "?";
}

}  // namespace txn

#endif  // TXN_KERNEL_LOCK_MODE_H_

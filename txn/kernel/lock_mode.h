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
//
// A shared lock may name the columns that it reads, and an exclusive lock those that it changes
// (TX-COLUMNS). The two then conflict only if they have a column in common. No other conflict
// depends on columns, so any exclusive lock keeps all other writers out.
#ifndef TXN_KERNEL_LOCK_MODE_H_
#define TXN_KERNEL_LOCK_MODE_H_

#include <compare>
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

// A set of a row's columns, one bit each. The caller assigns the bits, and columns may share one.
using ColumnMask = uint32_t;
inline constexpr ColumnMask kAllColumns = ~ColumnMask{0};
// This bit stands for no column. Every read has it, and so does every write that may add a row.
inline constexpr ColumnMask kRowPresence = 1;

// A lock without its keys.
struct LockStrength {
  LockMode mode = LockMode::kShared;
  ColumnMask columns = kAllColumns;  // Only a shared or an exclusive lock may have fewer.

  // This order serves maps. Covers() says which of two locks is stronger.
  friend constexpr auto operator<=>(const LockStrength&, const LockStrength&) = default;
};

constexpr bool Conflicts(LockStrength a, LockStrength b) {
  const bool by_column = (a.mode == LockMode::kShared && b.mode == LockMode::kExclusive) ||
                         (a.mode == LockMode::kExclusive && b.mode == LockMode::kShared);
  return by_column ? (a.columns & b.columns) != 0 : Conflicts(a.mode, b.mode);
}

// Whether `held` conflicts with all that `wanted` does, and so can stand in for it.
constexpr bool Covers(LockStrength held, LockStrength wanted) {
  if (held.mode != wanted.mode) return held.mode > wanted.mode;
  return (wanted.columns & ~held.columns) == 0;
}

// Returns the weakest strength that covers both.
constexpr LockStrength Combined(LockStrength a, LockStrength b) {
  if (a.mode != b.mode) return a.mode > b.mode ? a : b;
  return {a.mode, a.columns | b.columns};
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

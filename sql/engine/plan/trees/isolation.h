// Isolation: the isolation level of a transaction (TX-LEVELS).
#ifndef SQL_ENGINE_PLAN_TREES_ISOLATION_H_
#define SQL_ENGINE_PLAN_TREES_ISOLATION_H_

#include <cstdint>

namespace sql {

enum class Isolation : uint8_t {
  kSerializable,
  kRepeatableRead,
  kReadCommitted,
  kReadUncommitted,
  // SERIALIZABLE in a transaction that is one snapshot, so that no read locks. Only a request for a
  // plan names it.
  kSerializableSnapshot,
};

// Returns one of the first three levels. The binder and the executor see no other.
constexpr Isolation Served(Isolation named) {
  if (named == Isolation::kSerializableSnapshot) return Isolation::kSerializable;
  return named == Isolation::kReadUncommitted ? Isolation::kReadCommitted : named;
}

// Whether a query without a locking clause locks what it reads.
constexpr bool PlainReadsLock(Isolation isolation) { return isolation == Isolation::kSerializable; }

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_TREES_ISOLATION_H_

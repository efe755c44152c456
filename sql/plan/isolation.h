// Isolation: the isolation level of a transaction (TX-LEVELS).
#ifndef SQL_PLAN_ISOLATION_H_
#define SQL_PLAN_ISOLATION_H_

#include <cstdint>

namespace sql {

enum class Isolation : uint8_t { kSerializable, kRepeatableRead, kReadCommitted, kReadUncommitted };

// READ UNCOMMITTED is served as READ COMMITTED. The planner and the executor never see it.
constexpr Isolation Served(Isolation named) {
  return named == Isolation::kReadUncommitted ? Isolation::kReadCommitted : named;
}

}  // namespace sql

#endif  // SQL_PLAN_ISOLATION_H_

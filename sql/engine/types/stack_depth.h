// CheckStackDepth: ends a statement with 54001 before its recursion overflows the stack.
#ifndef SQL_ENGINE_TYPES_STACK_DEPTH_H_
#define SQL_ENGINE_TYPES_STACK_DEPTH_H_

#include "absl/status/status.h"
#include "runtime/base/stack.h"
#include "sql/engine/types/error.h"

namespace sql {

inline absl::Status StackDepthExceeded() {
  return SqlError(sqlstate::kStatementTooComplex, "stack depth limit exceeded");
}

inline absl::Status CheckStackDepth() {
  return runtime::StackIsDeep() ? StackDepthExceeded() : absl::OkStatus();
}

}  // namespace sql

#endif  // SQL_ENGINE_TYPES_STACK_DEPTH_H_

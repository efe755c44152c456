// The error of a client's work for which the whole node has no memory left (MemoryGauge).
#ifndef SQL_ENGINE_TYPES_MEMORY_ERROR_H_
#define SQL_ENGINE_TYPES_MEMORY_ERROR_H_

#include "absl/status/status.h"
#include "sql/engine/types/error.h"

namespace sql {

inline absl::Status NodeOutOfMemory() {
  return SqlError({.sqlstate = sqlstate::kOutOfMemory,
                   .message = "the node has no memory left for this statement",
                   .hint = "Try again later or on another node, or give the node more memory."});
}

}  // namespace sql

#endif  // SQL_ENGINE_TYPES_MEMORY_ERROR_H_

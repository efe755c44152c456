// The room that a statement needs for the copies of its largest value. A function keeps its
// arguments while it builds its result, and a row is encoded while its values exist.
//
// Concurrency: each thread has its own figure, like the counters of the allocator.
#ifndef SQL_ENGINE_TYPES_LARGE_VALUES_H_
#define SQL_ENGINE_TYPES_LARGE_VALUES_H_

#include <algorithm>
#include <cstddef>

#include "sql/engine/types/value_limit.h"

namespace sql {

// The most that this thread has noted since the last statement began or ended on it.
inline constinit thread_local size_t large_value_room = 0;

// Notes that a value of this size is being made, of which `copies` may exist at once.
inline void NoteValueBytes(size_t bytes, size_t copies) {
  constexpr size_t kLargeBytes = 1 << 20;
  if (bytes < kLargeBytes) return;
  large_value_room = std::max(large_value_room, std::min(bytes * copies, 4 * kValueBytesMax));
}

}  // namespace sql

#endif  // SQL_ENGINE_TYPES_LARGE_VALUES_H_

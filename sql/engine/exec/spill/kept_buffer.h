// The bound on the memory that a step keeps from one run to the next (Cursor::Rewind()).
#ifndef SQL_ENGINE_EXEC_SPILL_KEPT_BUFFER_H_
#define SQL_ENGINE_EXEC_SPILL_KEPT_BUFFER_H_

#include <cstddef>

namespace sql {

// Empties a vector, a string or a flat hash table. It keeps its memory only if that is little.
template <typename Buffer>
void ClearBuffer(Buffer* buffer) {
  constexpr size_t kKeptBytesMax = 512;
  if (buffer->capacity() * sizeof(typename Buffer::value_type) > kKeptBytesMax) {
    Buffer().swap(*buffer);
  } else {
    buffer->clear();
  }
}

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_SPILL_KEPT_BUFFER_H_

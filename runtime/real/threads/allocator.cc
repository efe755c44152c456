#include "runtime/real/threads/allocator.h"

#include <cstddef>

// This is null in a program without jemalloc.
extern "C" [[gnu::weak]] int mallctl(const char* name, void* value, size_t* size, void* new_value,
                                     size_t new_size);

namespace real {

const uint64_t* HeapCounter(const char* name) {
  static constexpr uint64_t kNone = 0;
  const uint64_t* counter = &kNone;
  size_t size = sizeof(counter);
  if (&mallctl != nullptr) mallctl(name, static_cast<void*>(&counter), &size, nullptr, 0);
  return counter;
}

void ReturnFreedMemory() {
  // The number 4096 stands for all arenas.
  if (&mallctl != nullptr) mallctl("arena.4096.purge", nullptr, nullptr, nullptr, 0);
}

void EmptyThreadCache() {
  if (&mallctl != nullptr) mallctl("thread.tcache.flush", nullptr, nullptr, nullptr, 0);
}

}  // namespace real

// What the program asks of jemalloc. In a program without it, such as one with a sanitizer, these
// functions do nothing.
//
// Concurrency: any thread.
#ifndef RUNTIME_REAL_THREADS_ALLOCATOR_H_
#define RUNTIME_REAL_THREADS_ALLOCATOR_H_

#include <cstdint>

namespace real {

// Returns one of jemalloc's counters for this thread, or else one that never changes.
const uint64_t* HeapCounter(const char* name);

// Gives all freed pages back to the kernel now, instead of within ten seconds.
void ReturnFreedMemory();

// Frees the blocks that the calling thread keeps for its next allocations.
void EmptyThreadCache();

}  // namespace real

#endif  // RUNTIME_REAL_THREADS_ALLOCATOR_H_

// The size of threads' stacks, and a check of their depth for recursion that the input controls.
//
// Concurrency: any thread.
#ifndef RUNTIME_BASE_STACK_H_
#define RUNTIME_BASE_STACK_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>

namespace runtime {

// The stacks of a real World, whatever `ulimit -s` says: of its loops, which run statements,
// and of all other threads. Only the pages that a thread touches take memory.
inline constexpr size_t kLoopStackBytes = size_t{64} << 20;
inline constexpr size_t kOtherStackBytes = size_t{8} << 20;

// Whether the caller is over a quarter of a loop's stack below this thread's shallowest caller.
// The rest is for later passes over what the recursion has built, such as its destructors.
inline bool StackIsDeep() {
  static constinit thread_local uintptr_t top = 0;
  const auto here = reinterpret_cast<uintptr_t>(__builtin_frame_address(0));
  top = std::max(top, here);
  return top - here > kLoopStackBytes / 4;
}

}  // namespace runtime

#endif  // RUNTIME_BASE_STACK_H_

#include "tests/sql/exec/work_meter.h"

#include <cstddef>
#include <cstdlib>
#include <new>

namespace {
constinit thread_local uint64_t thread_allocated_bytes = 0;
constinit thread_local uint64_t thread_allocations = 0;
}  // namespace

#if __has_feature(address_sanitizer) || __has_feature(thread_sanitizer)
// A sanitizer has its own operator new, and calls this function for each allocation.
// NOLINTNEXTLINE(bugprone-reserved-identifier)
extern "C" void __sanitizer_malloc_hook(const volatile void* /*memory*/, size_t bytes) {
  thread_allocated_bytes += bytes;
  ++thread_allocations;
}
#else
void* operator new(size_t bytes) {
  thread_allocated_bytes += bytes;
  ++thread_allocations;
  void* const memory = std::malloc(bytes == 0 ? 1 : bytes);
  if (memory == nullptr) std::abort();
  return memory;
}
void operator delete(void* memory) noexcept { std::free(memory); }
void operator delete(void* memory, size_t /*bytes*/) noexcept { std::free(memory); }
#endif

namespace sql {

uint64_t AllocationsOfThread() { return thread_allocations; }

WorkMeter::WorkMeter() : bytes_before_(thread_allocated_bytes) {}

CountedWork WorkMeter::work() const { return {checks_, thread_allocated_bytes - bytes_before_}; }

}  // namespace sql

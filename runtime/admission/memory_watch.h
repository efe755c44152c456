// MemoryWatch: reads the MemoryGauge whenever its thread has allocated some more.
//
// So the pressure keeps up with any burst, and an idle node measures nothing. The bytes since the
// last reading are charged to the work that is running, as a heap profiler would do.
//
// Place:       each thread of a real session loop has one.
// Concurrency: that thread.
#ifndef RUNTIME_ADMISSION_MEMORY_WATCH_H_
#define RUNTIME_ADMISSION_MEMORY_WATCH_H_

#include <cstddef>
#include <cstdint>

#include "runtime/admission/memory_gauge.h"

namespace runtime {

class MemoryWatch {
 public:
  // `allocated` counts the bytes that the calling thread has ever allocated.
  explicit MemoryWatch(const uint64_t* allocated);
  ~MemoryWatch();
  MemoryWatch(const MemoryWatch&) = delete;
  MemoryWatch& operator=(const MemoryWatch&) = delete;

  // Call it at each interrupt check. It may bring work back that has left the loop.
  void Check() {
    if (*allocated_ >= next_reading_) ReadAndCharge();
  }
  // Call it between two items of work.
  void EndItem() {
    if (*allocated_ >= next_reading_) Read();
    if (value_.held()) ForgetValue();
  }

  // Claims the room for a large value that is about to be made, and for one copy, until the item of
  // work ends. Returns false if there is none. It is true on a thread without a watch.
  static bool MakeRoomForValue(size_t bytes);

 private:
  // Returns the bytes since the last reading.
  size_t Read();
  void ReadAndCharge();
  void ForgetValue();

  const uint64_t* const allocated_;
  uint64_t last_reading_;
  uint64_t next_reading_;
  MemoryClaim value_;
  size_t value_bytes_max_ = 0;  // The largest value that needs no new claim.
};

}  // namespace runtime

#endif  // RUNTIME_ADMISSION_MEMORY_WATCH_H_

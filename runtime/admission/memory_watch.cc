#include "runtime/admission/memory_watch.h"

#include <utility>

#include "runtime/admission/memory_user.h"

namespace runtime {
namespace {

constinit thread_local MemoryWatch* thread_memory_watch = nullptr;

// The bytes before a thread's first reading, and between two looks for a gauge.
constexpr size_t kBytesBetweenLooks = 256 << 10;

}  // namespace

MemoryWatch::MemoryWatch(const uint64_t* allocated)
    : allocated_(allocated),
      last_reading_(*allocated),
      next_reading_(last_reading_ + kBytesBetweenLooks) {
  thread_memory_watch = this;
}

MemoryWatch::~MemoryWatch() { thread_memory_watch = nullptr; }

size_t MemoryWatch::Read() {
  MemoryGauge* const gauge = MemoryGauge::Current();
  if (gauge != nullptr) gauge->Read();
  const uint64_t now = *allocated_;
  next_reading_ = now + (gauge != nullptr ? gauge->bytes_between_readings() : kBytesBetweenLooks);
  return now - std::exchange(last_reading_, now);
}

void MemoryWatch::ReadAndCharge() {
  const size_t bytes = Read();
  if (!IsMemoryTight()) return;
  if (MemoryUser* const user = MemoryUser::Current()) user->NoteAllocated(bytes);
}

void MemoryWatch::ForgetValue() {
  value_.Release();
  value_bytes_max_ = 0;
}

bool MemoryWatch::MakeRoomForValue(size_t bytes) {
  MemoryWatch* const watch = thread_memory_watch;
  MemoryGauge* const gauge = MemoryGauge::Current();
  if (watch == nullptr || gauge == nullptr || bytes <= watch->value_bytes_max_) return true;
  const bool granted = watch->value_.Try(gauge, MemoryPurpose::kValue, 2 * bytes);
  // A value that grows asks again after each eighth.
  watch->value_bytes_max_ = granted ? bytes + (bytes / 8) : 0;
  return granted;
}

}  // namespace runtime

#include "txn/leader/memory_checks.h"

#include "runtime/admission/memory_gauge.h"
#include "txn/calls/calls.h"
#include "txn/calls/no_memory.h"
#include "txn/shard/refusal.h"

namespace txn {
namespace {

using runtime::MemoryPressure;

// A thousand sessions with less than these fit between the last mark and the limit.
constexpr size_t kLargeMessageBytes = 16 << 10;
constexpr size_t kManyLocks = 64;

absl::Status CheckMessage(const google::protobuf::MessageLite& message, MemoryPressure too_high) {
  if (runtime::MemoryGauge::Current() == nullptr || message.ByteSizeLong() < kLargeMessageBytes ||
      runtime::ReadMemoryPressure() < too_high) {
    return absl::OkStatus();
  }
  return NoMemory();
}

}  // namespace

absl::Status CheckMemoryForRequest(const google::protobuf::MessageLite& request) {
  return CheckMessage(request, MemoryPressure::kExhausted);
}

// Idle sessions can keep memory exhausted, and the reads of jobs must go on then.
absl::Status CheckMemoryForReply(const google::protobuf::MessageLite& reply) {
  return CheckMessage(reply, MemoryPressure::kCritical);
}

absl::Status CheckMemoryForLocks(const LockTable* table, const Attempt& attempt, size_t wanted) {
  if (table == nullptr || wanted == 0 || runtime::MemoryGauge::Current() == nullptr)
    return absl::OkStatus();
  const size_t held = table->HeldBy(attempt.id).size();
  const bool are_many = held + wanted > kManyLocks;
  // Locks that come one at a time cause a reading after each kManyLocks.
  const bool reads = held / kManyLocks != (held + wanted) / kManyLocks;
  const MemoryPressure pressure =
      reads ? runtime::ReadMemoryPressure() : runtime::LastMemoryPressure();
  // A session can have few locks in each of many shards. Only sessions repeat their tries.
  const bool of_session = attempt.terms.try_max > runtime::Duration(0);
  if ((are_many && pressure >= MemoryPressure::kExhausted) ||
      (of_session && pressure == MemoryPressure::kCritical &&
       runtime::ReadMemoryPressure() == pressure)) {
    return Refuse(Refusal::Kind::kOverloaded, "a shard's leader has no memory left for locks");
  }
  return absl::OkStatus();
}

}  // namespace txn

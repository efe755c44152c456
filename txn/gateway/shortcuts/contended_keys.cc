#include "txn/gateway/shortcuts/contended_keys.h"

#include <chrono>
#include <cstdint>

namespace txn {
namespace {

constexpr runtime::Duration kContendedFor = std::chrono::seconds(10);

}  // namespace

// FNV-1a, because a simulation must give the same slots in every build.
size_t ContendedKeys::SlotOf(const Key& key) {
  uint64_t hash = 0xcbf29ce484222325;
  for (const char byte : key) hash = (hash ^ static_cast<uint8_t>(byte)) * 0x100000001b3;
  return hash % kSlots;
}

void ContendedKeys::Add(const Key& key, runtime::MonotonicTime now) {
  until_[SlotOf(key)] = now + kContendedFor;
}

bool ContendedKeys::Contains(const Key& key, runtime::MonotonicTime now) const {
  return now < until_[SlotOf(key)];
}

}  // namespace txn

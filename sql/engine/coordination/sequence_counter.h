// The stored counter of a sequence, and the arithmetic that advances it. Nothing here waits.
#ifndef SQL_ENGINE_COORDINATION_SEQUENCE_COUNTER_H_
#define SQL_ENGINE_COORDINATION_SEQUENCE_COUNTER_H_

#include <cstdint>
#include <map>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/base/time.h"
#include "storage/key_range.h"

namespace sql {

// The part of a sequence's definition that determines its values.
struct SequenceRules {
  storage::Key key;   // The key of the counter's row.
  std::string name;   // For error messages.
  int64_t first = 1;  // The next value as long as the row does not exist.
  int64_t increment = 1;
  int64_t min = 1;
  int64_t max = INT64_MAX;
  int64_t cache = 1;
  bool cycle = false;

  friend bool operator==(const SequenceRules&, const SequenceRules&) = default;
};

// The columns last_value and is_called of a sequence.
struct SequencePosition {
  int64_t value = 0;
  bool called = false;  // If false, `value` itself is the next value.
};

struct SequenceCounter {
  SequencePosition position;
  uint64_t version = 0;  // Counts the writes of the row.
  // By node id: the time until which that node may hand out the values of its block.
  std::map<uint64_t, runtime::Timestamp> leases = {};
};

std::string EncodeCounter(const SequenceCounter& counter);
absl::StatusOr<SequenceCounter> DecodeCounter(absl::string_view bytes);

// Consecutive values of a sequence. A run never wraps around.
struct SequenceRun {
  int64_t first = 0;
  int64_t increment = 1;
  uint64_t count = 0;

  int64_t operator[](uint64_t index) const {
    return static_cast<int64_t>(static_cast<uint64_t>(first) +
                                index * static_cast<uint64_t>(increment));
  }
};

// Returns between 1 and `wanted` values that follow `position`. Runs shrink towards the end of the
// range, so that one node does not hold the last values. Fails with 2200H if no value is left.
absl::StatusOr<SequenceRun> RunAfter(const SequenceRules& rules, SequencePosition position,
                                     uint64_t wanted);

// Returns the last value of `counter` and up to `wanted` values that follow it without a wrap.
SequenceRun RunFrom(const SequenceRules& rules, const SequenceCounter& counter, uint64_t wanted);

}  // namespace sql

#endif  // SQL_ENGINE_COORDINATION_SEQUENCE_COUNTER_H_

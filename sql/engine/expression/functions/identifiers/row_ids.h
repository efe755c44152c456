// RowIds: generates numbers that are unique across all nodes and over time, for isochron_row_id().
// They identify rows without a primary key and fill serial columns.
//
// Ids ascend on one node, and roughly ascend across nodes. An id is the time in microseconds times
// 4096, plus the node number. Node numbers in a cluster must therefore differ modulo 4096, and a
// node generates at most a million ids per second on average.
#ifndef SQL_ENGINE_EXPRESSION_FUNCTIONS_IDENTIFIERS_ROW_IDS_H_
#define SQL_ENGINE_EXPRESSION_FUNCTIONS_IDENTIFIERS_ROW_IDS_H_

#include <algorithm>
#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "runtime/base/strong_id.h"
#include "sql/engine/catalog/layout/row_id_slices.h"

namespace sql {

class RowIds {
 public:
  explicit RowIds(runtime::NodeId node) : node_(node.value() % kNodes) {}

  // Returns a new row id. `now` is in microseconds since 2000-01-01. Thread-safe.
  int64_t Next(int64_t now) {
    int64_t last = last_.load();
    while (!last_.compare_exchange_weak(last, std::max(now, last + 1))) continue;
    return std::max(now, last + 1) * kNodes + node_;
  }

  // Returns a new negative id in a slice from `first` up to `end` (row_id_slices.h). A slice has
  // about a thousand a second for each node. Returns nullopt if all are used up. Thread-safe.
  std::optional<int64_t> NextInSlices(int64_t now, size_t first, size_t end) {
    constexpr int64_t kTick = kRowIdSlices;  // In microseconds.
    for (size_t slice = first; slice < end; ++slice) {
      int64_t last = last_ticks_[slice].load();
      const int64_t tick = std::max(now / kTick, last + 1);
      if (tick * kTick <= now + kLeadMax && last_ticks_[slice].compare_exchange_strong(last, tick))
        return FirstIdOfSlice(slice) + tick * kNodes + node_;
    }
    return std::nullopt;
  }

  // Whether the drawer of `id` must wait for the clock. A restart takes longer than the lead that
  // this allows, so the node's next process repeats no id.
  static bool IsTooEarly(int64_t id, int64_t now) { return id / kNodes > now + kLeadMax; }

 private:
  static constexpr int64_t kLeadMax = 10'000;  // In microseconds.
  static constexpr int64_t kNodes = 4096;

  const int64_t node_;
  std::atomic<int64_t> last_ = 0;
  std::array<std::atomic<int64_t>, kRowIdSlices> last_ticks_ = {};
};

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_FUNCTIONS_IDENTIFIERS_ROW_IDS_H_

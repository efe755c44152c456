// WindowPlace: what a window function sees. The executor implements it.
#ifndef SQL_ENGINE_EXPRESSION_WINDOW_PLACE_H_
#define SQL_ENGINE_EXPRESSION_WINDOW_PLACE_H_

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>

#include "absl/status/statusor.h"
#include "sql/engine/types/datum.h"

namespace sql {

struct RowRange {
  size_t begin = 0;
  size_t end = 0;  // Not below `begin`.

  size_t size() const { return end - begin; }
  friend bool operator==(const RowRange&, const RowRange&) = default;
};
// The rows of a frame, in order. EXCLUDE leaves the rows before the gap, the current row if it
// stays, and the rows after the gap. Any other frame has only the first part.
using FrameRows = std::array<RowRange, 3>;
inline size_t EndOfFrame(const FrameRows& frame) {
  return std::max(frame.front().end, frame.back().end);
}

// The current row and the bounds around it, as positions in the sorted input.
class WindowPlace {
 public:
  virtual ~WindowPlace() = default;
  // Returns the value of one of the call's arguments on any row of the partition.
  virtual absl::StatusOr<Datum> Argument(size_t index, size_t of_row) const = 0;

  int64_t rank() const { return static_cast<int64_t>(peers_begin - begin) + 1; }
  int64_t number() const { return static_cast<int64_t>(row - begin) + 1; }
  int64_t size() const { return static_cast<int64_t>(end - begin); }

  size_t argument_count = 0;
  size_t begin = 0;  // The partition.
  size_t end = 0;
  size_t row = 0;
  // The current row's peers: the rows with equal sort keys.
  size_t peers_begin = 0;
  size_t peers_end = 0;
  int64_t peer_groups = 0;  // The number of peer groups so far, including the current one.
  FrameRows frame = {};
};

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_WINDOW_PLACE_H_

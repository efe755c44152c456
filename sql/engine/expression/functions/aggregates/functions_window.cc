// The window functions that are not aggregates, such as rank() and lag().
#include <algorithm>

#include "runtime/base/status_macros.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/expression/window_place.h"
#include "sql/engine/types/error.h"

namespace sql {
namespace {

absl::StatusOr<Datum> RowNumber(const WindowPlace& at) { return Datum(at.number()); }
absl::StatusOr<Datum> RowRank(const WindowPlace& at) { return Datum(at.rank()); }
absl::StatusOr<Datum> DenseRank(const WindowPlace& at) { return Datum(at.peer_groups); }

absl::StatusOr<Datum> PercentRank(const WindowPlace& at) {
  const auto others = static_cast<double>(at.size() - 1);
  return Datum(others == 0 ? 0.0 : static_cast<double>(at.rank() - 1) / others);
}

absl::StatusOr<Datum> CumulativeDistribution(const WindowPlace& at) {
  return Datum(static_cast<double>(at.peers_end - at.begin) / static_cast<double>(at.size()));
}

// Returns the first argument on the row at `place` in the frame, or null if there is no such row.
absl::StatusOr<Datum> ValueInFrame(const WindowPlace& at, size_t place) {
  for (const RowRange& part : at.frame) {
    if (place < part.size()) return at.Argument(0, part.begin + place);
    place -= part.size();
  }
  return Datum();
}

absl::StatusOr<Datum> FirstInFrame(const WindowPlace& at) { return ValueInFrame(at, 0); }

absl::StatusOr<Datum> LastInFrame(const WindowPlace& at) {
  size_t rows = 0;
  for (const RowRange& part : at.frame) rows += part.size();
  return rows == 0 ? Datum() : ValueInFrame(at, rows - 1);
}

// Implements lag() and lead(). Returns the default if the offset leaves the partition.
template <int kDirection>
absl::StatusOr<Datum> ValueAtOffset(const WindowPlace& at) {
  int64_t by = 1;
  if (at.argument_count > 1) {
    ASSIGN_OR_RETURN(const Datum offset, at.Argument(1, at.row));
    if (offset.is_null()) return Datum();
    by = offset.integer();
  }
  // Clamping the offset to the partition size prevents overflow and does not change the result.
  const int64_t place =
      at.number() - 1 + kDirection * std::clamp<int64_t>(by, -at.size(), at.size());
  if (place >= 0 && place < at.size()) return at.Argument(0, at.begin + static_cast<size_t>(place));
  return at.argument_count > 2 ? at.Argument(2, at.row) : Datum();
}

absl::StatusOr<Datum> NthValue(const WindowPlace& at) {
  ASSIGN_OR_RETURN(const Datum n, at.Argument(1, at.row));
  if (n.is_null()) return Datum();
  if (n.integer() <= 0) {
    return SqlError("22016", "argument of nth_value must be greater than zero");
  }
  const auto place = static_cast<uint64_t>(n.integer()) - 1;
  return ValueInFrame(at, place);
}

// The first rows % n buckets have one row more than the others.
absl::StatusOr<Datum> NTile(const WindowPlace& at) {
  ASSIGN_OR_RETURN(const Datum n, at.Argument(0, at.begin));
  if (n.is_null()) return Datum();
  if (n.integer() <= 0) return SqlError("22014", "argument of ntile must be greater than zero");
  const int64_t small = at.size() / n.integer();
  const int64_t large_buckets = at.size() % n.integer();
  const int64_t in_large = large_buckets * (small + 1);
  const int64_t place = at.number() - 1;
  if (place < in_large) return Datum(place / (small + 1) + 1);
  return Datum(large_buckets + (place - in_large) / small + 1);
}

constexpr FunctionEntry kWindowFunctions[] = {
    {"row_number() int8", RowNumber},
    {"rank() int8", RowRank},
    {"dense_rank() int8", DenseRank},
    {"percent_rank() float8", PercentRank},
    {"cume_dist() float8", CumulativeDistribution},
    {"ntile(int4) int4", NTile},
    {"lag(anyelement, int4?, anyelement?) anyelement", ValueAtOffset<-1>},
    {"lead(anyelement, int4?, anyelement?) anyelement", ValueAtOffset<1>},
    {"first_value(anyelement) anyelement", FirstInFrame},
    {"last_value(anyelement) anyelement", LastInFrame},
    {"nth_value(anyelement, int4) anyelement", NthValue},
};

}  // namespace

FunctionEntries WindowFunctions() { return kWindowFunctions; }

}  // namespace sql

#include "sql/engine/exec/group/frame_finder.h"

#include <algorithm>
#include <cmath>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/exec/step.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/format.h"
#include "sql/engine/types/numbers/decimal.h"

namespace sql {
namespace {

constexpr char kInvalidFrameSize[] = "22013";

bool IsNanValue(const Datum& value) {
  if (value.kind() == Datum::Kind::kReal) return std::isnan(value.real());
  return value.kind() == Datum::Kind::kDecimal && value.decimal().kind() == Decimal::Kind::kNaN;
}

}  // namespace

FrameFinder::FrameFinder(const WindowCallPlan* call, absl::Span<const SortColumn> keys,
                         const RowStore* rows, const ExecutionContext* context, WindowPlace* place)
    : call_(*call),
      keys_(keys),
      rows_(*rows),
      context_(*context),
      at_(*place),
      ahead_(rows),
      start_{.bound = call->frame.start, .reader = RowStore::Reader(rows)},
      end_{.bound = call->frame.end, .is_end = true, .reader = RowStore::Reader(rows)} {}

absl::Status FrameFinder::Arrive(const Row& current) {
  if (at_.row == at_.end) {
    at_.begin = at_.row;
    ASSIGN_OR_RETURN(
        at_.end, EndOfEqual(current, at_.row, call_.partition_by.size(), rows_.size(), &ahead_));
    at_.peer_groups = 0;
    RETURN_IF_ERROR(Reset(current, &start_));
    RETURN_IF_ERROR(Reset(current, &end_));
  }
  if (at_.row == at_.peers_end) {
    at_.peers_begin = at_.row;
    ASSIGN_OR_RETURN(at_.peers_end, EndOfEqual(current, at_.row, keys_.size(), at_.end, &ahead_));
    ++at_.peer_groups;
  }
  ASSIGN_OR_RETURN(const size_t begin, Locate(current, &start_));
  ASSIGN_OR_RETURN(const size_t end, Locate(current, &end_));
  at_.frame = WithoutExcluded({begin, std::max(begin, end)});
  return absl::OkStatus();
}

absl::Status FrameFinder::Extend(size_t old_size) {
  if (old_size == 0 || at_.end < old_size) return absl::OkStatus();
  const size_t place = old_size - 1;
  ASSIGN_OR_RETURN(const Row* const stored, ahead_.Get(place));
  const Row last = *stored;
  ASSIGN_OR_RETURN(at_.end,
                   EndOfEqual(last, place, call_.partition_by.size(), rows_.size(), &ahead_));
  if (at_.peers_end == old_size) {
    ASSIGN_OR_RETURN(at_.peers_end, EndOfEqual(last, place, keys_.size(), at_.end, &ahead_));
  }
  // The last peer group may go on, so an edge that has passed it goes back into it.
  for (Edge* const edge : {&start_, &end_}) {
    if (call_.frame.unit != Shape::Unit::kGroups || edge->row < old_size) continue;
    edge->row = place;
    --edge->group;
  }
  return absl::OkStatus();
}

absl::Status FrameFinder::Reset(const Row& first, Edge* edge) const {
  if (edge->bound != Shape::Bound::kPreceding && edge->bound != Shape::Bound::kFollowing)
    return absl::OkStatus();
  const bool range = call_.frame.unit == Shape::Unit::kRange;
  edge->operands = edge->is_end ? call_.bounds.size() - (range ? 3 : 1) : 0;
  edge->row = at_.begin;
  edge->group = 1;
  const Expression& written = *call_.bounds[edge->operands];
  ASSIGN_OR_RETURN(const Datum offset, Evaluate(written, On(&context_, &first)));
  const auto must_not_be = [&](const char* what) {
    return absl::StrCat("frame ", edge->is_end ? "ending" : "starting", " offset must not be ",
                        what);
  };
  if (offset.is_null()) return SqlError(sqlstate::kNullNotAllowed, must_not_be("null"));
  if (range) {
    ASSIGN_OR_RETURN(const Datum zero, FromText(written.type, "0", {}));
    if (!IsNanValue(offset) && Compare(written.type, offset, zero) >= 0) return absl::OkStatus();
    return SqlError(kInvalidFrameSize, "invalid preceding or following size in window function");
  }
  if (offset.integer() < 0) return SqlError(kInvalidFrameSize, must_not_be("negative"));
  const int sign = edge->bound == Shape::Bound::kPreceding ? -1 : 1;
  edge->offset = sign * std::min(offset.integer(), INT64_MAX / 2);  // No sum may overflow.
  return absl::OkStatus();
}

absl::StatusOr<size_t> FrameFinder::Locate(const Row& current, Edge* edge) {
  if (edge->bound == Shape::Bound::kUnbounded) return edge->is_end ? at_.end : at_.begin;
  const int past = edge->is_end ? 1 : 0;
  if (call_.frame.unit == Shape::Unit::kRows) {
    const int64_t place = at_.number() - 1 + edge->offset + past;
    return at_.begin + static_cast<size_t>(std::clamp<int64_t>(place, 0, at_.size()));
  }
  if (edge->bound == Shape::Bound::kCurrentRow)
    return edge->is_end ? at_.peers_end : at_.peers_begin;
  if (call_.frame.unit == Shape::Unit::kRange) return LocateByValue(current, edge);
  for (; edge->row < at_.end && edge->group < at_.peer_groups + edge->offset + past;
       ++edge->group) {
    ASSIGN_OR_RETURN(const Row* const stored, edge->reader.Get(edge->row));
    const Row first = *stored;  // The next read may replace the stored row.
    ASSIGN_OR_RETURN(edge->row, EndOfEqual(first, edge->row, keys_.size(), at_.end, &edge->reader));
  }
  return edge->row;
}

absl::StatusOr<size_t> FrameFinder::LocateByValue(const Row& current, Edge* edge) const {
  const Expression& key = *call_.bounds[edge->operands + 1];
  const SortOrder order = call_.order_by[0].order;
  ASSIGN_OR_RETURN(Datum limit,
                   Evaluate(*call_.bounds[edge->operands + 2], On(&context_, &current)));
  if (IsNanValue(limit)) {
    // An infinite offset from the opposite infinity admits every number.
    ASSIGN_OR_RETURN(const Datum own, Evaluate(key, On(&context_, &current)));
    const bool upper = edge->is_end != order.descending;
    if (!IsNanValue(own)) {
      ASSIGN_OR_RETURN(limit, FromText(key.type, upper ? "Infinity" : "-Infinity", {}));
    }
  }
  for (; edge->row < at_.end; ++edge->row) {
    RETURN_IF_ERROR(runtime::CheckInterrupt());
    ASSIGN_OR_RETURN(const Row* const row, edge->reader.Get(edge->row));
    ASSIGN_OR_RETURN(const Datum value, Evaluate(key, On(&context_, row)));
    if (CompareForSort(key.type, order, value, limit) >= (edge->is_end ? 1 : 0)) break;
  }
  return edge->row;
}

FrameRows FrameFinder::WithoutExcluded(RowRange whole) const {
  const Shape::Exclusion exclusion = call_.frame.exclusion;
  if (exclusion == Shape::Exclusion::kNone) return {whole};
  const auto within = [&](size_t begin, size_t end) {
    return RowRange{std::clamp(begin, whole.begin, whole.end),
                    std::clamp(end, whole.begin, whole.end)};
  };
  const RowRange own = within(at_.row, at_.row + 1);
  const RowRange excluded =
      exclusion == Shape::Exclusion::kCurrentRow ? own : within(at_.peers_begin, at_.peers_end);
  return {RowRange{whole.begin, excluded.begin},
          exclusion == Shape::Exclusion::kTies ? own : RowRange(),
          RowRange{excluded.end, whole.end}};
}

absl::StatusOr<size_t> FrameFinder::EndOfEqual(const Row& first, size_t place, size_t keys,
                                               size_t limit, RowStore::Reader* reader) const {
  for (size_t end = place + 1; end < limit && keys > 0; ++end) {
    RETURN_IF_ERROR(runtime::CheckInterrupt());
    ASSIGN_OR_RETURN(const Row* const row, reader->Get(end));
    if (CompareRows(keys_.first(keys), first, *row) != 0) return end;
  }
  return limit;
}

}  // namespace sql

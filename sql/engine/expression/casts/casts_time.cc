// Casts between dates, times, timestamps and intervals.
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "runtime/base/status_macros.h"
#include "sql/engine/expression/batches/function_loop.h"
#include "sql/engine/expression/casts/casts.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/types/time/datetime.h"
#include "sql/engine/types/time/zoned_time.h"

namespace sql {
namespace {

using enum CastContext;

absl::StatusOr<int64_t> DateToTimestamptz(const Evaluation& in, int64_t date) {
  ASSIGN_OR_RETURN(const int64_t midnight, TimestampOfDate(date));
  return FromLocal(midnight, ZoneOf(in));
}

absl::StatusOr<int64_t> TimestampToTimestamptz(const Evaluation& in, int64_t timestamp) {
  return FromLocal(timestamp, ZoneOf(in));
}

int64_t TimestamptzToTimestamp(const Evaluation& in, int64_t timestamptz) {
  return ToLocal(timestamptz, ZoneOf(in));
}

int64_t TimestamptzToDate(const Evaluation& in, int64_t timestamptz) {
  return DateOfTimestamp(ToLocal(timestamptz, ZoneOf(in)));
}

// Infinity has no time of day.
std::optional<int64_t> TimestampToTime(int64_t timestamp) {
  if (IsInfinite(timestamp)) return std::nullopt;
  return TimeOfDayOf(timestamp);
}

std::optional<int64_t> TimestamptzToTime(const Evaluation& in, int64_t timestamptz) {
  return TimestampToTime(ToLocal(timestamptz, ZoneOf(in)));
}

Interval TimeToInterval(int64_t time) { return {.microseconds = time}; }
int64_t IntervalToTime(const Interval& interval) { return TimeOfDayOf(interval.microseconds); }

int64_t TimeToTimetz(const Evaluation& in, int64_t time) {
  const int64_t now = in.session == nullptr ? 0 : in.session->transaction_start();
  const int64_t today = DayOf(ToLocal(now, ZoneOf(in)));
  return ZonedTime{time, ZoneOf(in).OffsetOfLocal(today * kPerDay + time)}.Pack();
}
int64_t TimetzToTime(int64_t timetz) { return ZonedTime::Unpack(timetz).time; }
std::optional<int64_t> TimestamptzToTimetz(const Evaluation& in, int64_t timestamptz) {
  const std::optional<int64_t> time = TimestamptzToTime(in, timestamptz);
  if (!time) return std::nullopt;
  return ZonedTime{*time, ZoneOf(in).OffsetAt(timestamptz)}.Pack();
}

// Reports compare dates with timestamps, such as `date + interval`. If the first and the last date
// convert, so do all between them.
std::optional<ColumnValues> TimestampsOfFiniteDates(const LoopCall& call) {
  const ColumnValues& column = *call.arguments[0];
  if (column.form() != ColumnValues::Form::kIntegers || column.is_constant()) return std::nullopt;
  const int64_t* date = column.integers().data();
  const auto [first, last] = simd::ExtremesOf({date, call.rows});
  const auto converts = [](int64_t one) { return !IsInfinite(one) && TimestampOfDate(one).ok(); };
  if (!converts(first) || !converts(last)) return std::nullopt;
  std::vector<int64_t> timestamps(call.rows);
  for (int64_t& timestamp : timestamps) timestamp = *date++ * kPerDay;
  return ColumnValues::OfIntegers(std::move(timestamps));
}

constexpr CastEntry kTimeCasts[] = {
    {"timestamp(date) timestamp", Wrap<TimestampOfDate>},
    {"timestamptz(date) timestamptz", Wrap<DateToTimestamptz>, kImplicit, kStable},
    {"timestamptz(timestamp) timestamptz", Wrap<TimestampToTimestamptz>, kImplicit, kStable},
    {"timestamp(timestamptz) timestamp", Wrap<TimestamptzToTimestamp>, kAssignment, kStable},
    {"date(timestamp) date", Wrap<DateOfTimestamp>, kAssignment},
    {"date(timestamptz) date", Wrap<TimestamptzToDate>, kAssignment, kStable},
    {"time(timestamp) time", Wrap<TimestampToTime>, kAssignment},
    {"time(timestamptz) time", Wrap<TimestamptzToTime>, kAssignment, kStable},
    {"timetz(time) timetz", Wrap<TimeToTimetz>, kImplicit, kStable},
    {"timetz(timestamptz) timetz", Wrap<TimestamptzToTimetz>, kAssignment, kStable},
    {"time(timetz) time", Wrap<TimetzToTime>, kAssignment},
    {"interval(time) interval", Wrap<TimeToInterval>},
    {"time(interval) time", Wrap<IntervalToTime>, kAssignment},
};

constexpr LoopEntry kTimeCastLoops[] = {
    Looped<TimestampOfDate, TimestampsOfFiniteDates>(),
    Looped<DateOfTimestamp>(),
    Looped<DateToTimestamptz>(),
    Looped<TimestampToTimestamptz>(),
    Looped<TimestamptzToDate>(),
};

}  // namespace

absl::Span<const CastEntry> TimeCasts() { return kTimeCasts; }
LoopEntries TimeCastLoops() { return kTimeCastLoops; }

}  // namespace sql

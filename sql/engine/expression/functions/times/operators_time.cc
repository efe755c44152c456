// Operators of dates, times, timestamps and intervals.
#include <cstdint>

#include "runtime/base/status_macros.h"
#include "sql/engine/expression/batches/function_loop.h"
#include "sql/engine/expression/casts/casts.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/time/datetime.h"
#include "sql/engine/types/time/zoned_time.h"

namespace sql {
namespace {

// --- Dates ---

absl::StatusOr<int64_t> DatePlusDays(int64_t date, int64_t days) { return AddToDate(date, days); }
absl::StatusOr<int64_t> DaysPlusDate(int64_t days, int64_t date) { return AddToDate(date, days); }
absl::StatusOr<int64_t> DateMinusDays(int64_t date, int64_t days) { return AddToDate(date, -days); }
absl::StatusOr<int64_t> DateMinusDate(int64_t a, int64_t b) {
  if (IsInfinite(a) || IsInfinite(b)) {
    return SqlError(sqlstate::kDatetimeOverflow, "cannot subtract infinite dates");
  }
  return a - b;
}
absl::StatusOr<int64_t> DatePlusTime(int64_t date, int64_t time) {
  ASSIGN_OR_RETURN(const int64_t midnight, TimestampOfDate(date));
  return AddToTimestamp(midnight, {.microseconds = time});
}
absl::StatusOr<int64_t> TimePlusDate(int64_t time, int64_t date) {
  return DatePlusTime(date, time);
}
absl::StatusOr<int64_t> DatePlusInterval(int64_t date, const Interval& interval) {
  ASSIGN_OR_RETURN(const int64_t midnight, TimestampOfDate(date));
  return AddToTimestamp(midnight, interval);
}

// --- Timestamps ---

absl::StatusOr<int64_t> TimestampPlus(int64_t timestamp, const Interval& interval) {
  return AddToTimestamp(timestamp, interval);
}
absl::StatusOr<int64_t> TimestamptzPlus(const Evaluation& in, int64_t timestamptz,
                                        const Interval& interval) {
  return AddToTimestamptz(timestamptz, interval, ZoneOf(in));
}

// --- Times ---

int64_t TimePlus(int64_t time, const Interval& interval) { return AddToTime(time, interval); }
int64_t TimeMinus(int64_t time, const Interval& interval) {
  return AddToTime(time, {.microseconds = -(interval.microseconds % kPerDay)});
}
Interval TimeMinusTime(int64_t a, int64_t b) { return {.microseconds = a - b}; }

// Derives subtraction from `kPlus` by negating the interval. IntervalPlus() swaps its operands.
template <auto kPlus>
absl::StatusOr<int64_t> Minus(int64_t moment, const Interval& interval) {
  ASSIGN_OR_RETURN(const Interval opposite, Negate(interval));
  return kPlus(moment, opposite);
}
absl::StatusOr<int64_t> TimestamptzMinus(const Evaluation& in, int64_t timestamptz,
                                         const Interval& interval) {
  ASSIGN_OR_RETURN(const Interval opposite, Negate(interval));
  return TimestamptzPlus(in, timestamptz, opposite);
}
template <auto kPlus>
absl::StatusOr<int64_t> IntervalPlus(const Interval& interval, int64_t moment) {
  return kPlus(moment, interval);
}
absl::StatusOr<int64_t> IntervalPlusTimestamptz(const Evaluation& in, const Interval& interval,
                                                int64_t timestamptz) {
  return TimestamptzPlus(in, timestamptz, interval);
}

// --- Intervals ---

absl::StatusOr<Interval> AddIntervals(const Interval& a, const Interval& b) { return Add(a, b); }
absl::StatusOr<Interval> SubtractIntervals(const Interval& a, const Interval& b) {
  return Subtract(a, b);
}
absl::StatusOr<Interval> NegateInterval(const Interval& interval) { return Negate(interval); }
absl::StatusOr<Interval> MultiplyInterval(const Interval& interval, double factor) {
  return Multiply(interval, factor);
}
absl::StatusOr<Interval> MultiplyByInterval(double factor, const Interval& interval) {
  return Multiply(interval, factor);
}
absl::StatusOr<Interval> DivideInterval(const Interval& interval, double divisor) {
  return Divide(interval, divisor);
}

template <int kSign>
int64_t MoveTimetz(int64_t timetz, const Interval& interval) {
  const auto [time, offset] = ZonedTime::Unpack(timetz);
  return ZonedTime{AddToTime(time, {.microseconds = interval.microseconds % kPerDay * kSign}),
                   offset}
      .Pack();
}
absl::StatusOr<int64_t> DateAtTimetz(int64_t date, int64_t timetz) {
  const auto [time, offset] = ZonedTime::Unpack(timetz);
  ASSIGN_OR_RETURN(const int64_t midnight, TimestampOfDate(date));
  return AddToTimestamp(midnight, {.microseconds = time - offset * kPerSecond});
}
absl::StatusOr<int64_t> TimetzAtDate(int64_t timetz, int64_t date) {
  return DateAtTimetz(date, timetz);
}

constexpr FunctionEntry kTimeOperators[] = {
    {"+(date, int4) date", Wrap<DatePlusDays>},
    {"+(int4, date) date", Wrap<DaysPlusDate>},
    {"-(date, int4) date", Wrap<DateMinusDays>},
    {"-(date, date) int4", Wrap<DateMinusDate>},
    {"+(date, time) timestamp", Wrap<DatePlusTime>},
    {"+(time, date) timestamp", Wrap<TimePlusDate>},
    {"+(date, interval) timestamp", Wrap<DatePlusInterval>},
    {"+(interval, date) timestamp", Wrap<IntervalPlus<DatePlusInterval>>},
    {"-(date, interval) timestamp", Wrap<Minus<DatePlusInterval>>},

    {"+(timestamp, interval) timestamp", Wrap<TimestampPlus>},
    {"+(interval, timestamp) timestamp", Wrap<IntervalPlus<TimestampPlus>>},
    {"-(timestamp, interval) timestamp", Wrap<Minus<TimestampPlus>>},
    {"-(timestamp, timestamp) interval", Wrap<SubtractTimestamps>},
    {"+(timestamptz, interval) timestamptz", Wrap<TimestamptzPlus>, kStable},
    {"+(interval, timestamptz) timestamptz", Wrap<IntervalPlusTimestamptz>, kStable},
    {"-(timestamptz, interval) timestamptz", Wrap<TimestamptzMinus>, kStable},
    {"-(timestamptz, timestamptz) interval", Wrap<SubtractTimestamps>},

    {"+(time, interval) time", Wrap<TimePlus>},
    {"+(interval, time) time", Wrap<IntervalPlus<TimePlus>>},
    {"-(time, interval) time", Wrap<TimeMinus>},
    {"-(time, time) interval", Wrap<TimeMinusTime>},

    {"+(interval, interval) interval", Wrap<AddIntervals>},
    {"-(interval, interval) interval", Wrap<SubtractIntervals>},
    {"-(interval) interval", Wrap<NegateInterval>},
    {"*(interval, float8) interval", Wrap<MultiplyInterval>},
    {"*(float8, interval) interval", Wrap<MultiplyByInterval>},
    {"/(interval, float8) interval", Wrap<DivideInterval>},

    {"+(timetz, interval) timetz", Wrap<MoveTimetz<1>>},
    {"-(timetz, interval) timetz", Wrap<MoveTimetz<-1>>},
    {"+(date, timetz) timestamptz", Wrap<DateAtTimetz>},
    {"+(timetz, date) timestamptz", Wrap<TimetzAtDate>, 0, runtime::Level::k4},
    {"+(interval, timetz) timetz", Wrap<IntervalPlus<MoveTimetz<1>>>, 0, runtime::Level::k4},
};

constexpr LoopEntry kTimeOperatorLoops[] = {
    Looped<DatePlusDays>(),         Looped<DateMinusDays>(),           Looped<DateMinusDate>(),
    Looped<DatePlusInterval>(),     Looped<Minus<DatePlusInterval>>(), Looped<TimestampPlus>(),
    Looped<Minus<TimestampPlus>>(), Looped<TimestamptzPlus>(),         Looped<TimestamptzMinus>(),
};

}  // namespace

FunctionEntries TimeOperators() { return kTimeOperators; }
LoopEntries TimeOperatorLoops() { return kTimeOperatorLoops; }

}  // namespace sql

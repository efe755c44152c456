// The records of dates, times and intervals (type_record.h).
#include <limits>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/strip.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/types/binary_format.h"
#include "sql/engine/types/plain_values.h"
#include "sql/engine/types/time/calendar.h"
#include "sql/engine/types/time/datetime_text.h"
#include "sql/engine/types/time/interval.h"
#include "sql/engine/types/time/interval_style.h"
#include "sql/engine/types/time/time_zone.h"
#include "sql/engine/types/time/zoned_time.h"
#include "sql/engine/types/type_record.h"

namespace sql {
namespace {

absl::StatusOr<Datum> MomentFromText(const Type& type, absl::string_view text,
                                     const FormatOptions& options) {
  return DatumOrError(ParseMoment(type, text, options));
}

// In the SQL standard's style, a leading minus applies to all fields if no other field has a sign.
absl::StatusOr<Interval> IntervalFromText(const Type& type, absl::string_view text,
                                          IntervalStyle style) {
  absl::string_view rest = absl::StripLeadingAsciiWhitespace(text);
  if (style == IntervalStyle::kSqlStandard && absl::ConsumePrefix(&rest, "-") &&
      !absl::StrContains(rest, " -") && !absl::StrContains(rest, '+')) {
    if (const absl::StatusOr<Interval> size = ParseInterval(type, rest); size.ok())
      return Negate(*size);
  }
  return ParseInterval(type, text);
}

void AppendZonedTime(ZonedTime zoned, std::string* out) {
  AppendTime(zoned.time, out);
  out->append(OffsetText(zoned.offset));
}

// A date has 32 bits on the wire. The smallest and largest values are the infinities.
int32_t NarrowDate(int64_t date) {
  if (date == kInfinitePast) return std::numeric_limits<int32_t>::min();
  if (date == kInfiniteFuture) return std::numeric_limits<int32_t>::max();
  return static_cast<int32_t>(date);
}

absl::StatusOr<Datum> ReadDate(const Type& /*type*/, BinaryReader* in) {
  ASSIGN_OR_RETURN(const int32_t date, in->Read<int32_t>());
  if (date == std::numeric_limits<int32_t>::min()) return Datum(kInfinitePast);
  if (date == std::numeric_limits<int32_t>::max()) return Datum(kInfiniteFuture);
  if (!IsDate(date)) return SqlError(sqlstate::kDatetimeOverflow, "date out of range");
  return Datum(int64_t{date});
}

absl::StatusOr<Datum> ReadTimestamp(const Type& /*type*/, BinaryReader* in) {
  ASSIGN_OR_RETURN(const int64_t timestamp, in->Read<int64_t>());
  if (!IsInfinite(timestamp) && !IsTimestamp(timestamp)) {
    return SqlError(sqlstate::kDatetimeOverflow, "timestamp out of range");
  }
  return Datum(timestamp);
}

absl::StatusOr<Datum> ReadTime(const Type& /*type*/, BinaryReader* in) {
  ASSIGN_OR_RETURN(const int64_t time, in->Read<int64_t>());
  if (time < 0 || time > kPerDay) return SqlError(sqlstate::kDatetimeOverflow, "time out of range");
  return Datum(time);
}

absl::StatusOr<Datum> ReadZonedTime(const Type& type, BinaryReader* in) {
  ASSIGN_OR_RETURN(const Datum time, ReadTime(type, in));
  ASSIGN_OR_RETURN(const int32_t west, in->Read<int32_t>());
  if (west < -ZonedTime::kOffsetMax || west > ZonedTime::kOffsetMax) {
    return SqlError(sqlstate::kZoneOverflow, "time zone displacement out of range");
  }
  return Datum(ZonedTime{time.integer(), -west}.Pack());
}

absl::StatusOr<Datum> ReadInterval(const Type& /*type*/, BinaryReader* in) {
  Interval interval;
  ASSIGN_OR_RETURN(interval.microseconds, in->Read<int64_t>());
  ASSIGN_OR_RETURN(interval.days, in->Read<int32_t>());
  ASSIGN_OR_RETURN(interval.months, in->Read<int32_t>());
  return Datum(interval);
}

void SendZonedTime(const Type& /*type*/, const Datum& value, std::string* out) {
  const ZonedTime zoned = ZonedTime::Unpack(value.integer());
  AppendBigEndian(zoned.time, out);
  AppendBigEndian(int32_t{-zoned.offset}, out);
}

void SendInterval(const Type& /*type*/, const Datum& value, std::string* out) {
  AppendBigEndian(value.interval().microseconds, out);
  AppendBigEndian(value.interval().days, out);
  AppendBigEndian(value.interval().months, out);
}

// A month is 30 days long, a day 24 hours.
__int128 LengthOf(const Interval& interval) {
  const int64_t days = int64_t{interval.months} * 30 + interval.days;
  return static_cast<__int128>(days) * kPerDay + interval.microseconds;
}

constexpr TypeRecord kTimeTypeRecords[] = {
    {.id = TypeId::kDate,
     .listing = {"date", 1082, 1182, 1084, 4, 'i', TypeCategory::kDateTime},
     .held_as = Datum::Kind::kInteger,
     .text = {MomentFromText,
              [](auto&, auto& value, auto&, auto* out) { AppendDate(value.integer(), out); }},
     .binary = {ReadDate, [](auto&, auto& value,
                             auto* out) { AppendBigEndian(NarrowDate(value.integer()), out); }},
     .order = kIntegerOrder},
    {.id = TypeId::kTime,
     .listing = {"time", 1083, 1183, 1143, 8, 'd', TypeCategory::kDateTime},
     .display_name = "time without time zone",
     .held_as = Datum::Kind::kInteger,
     .text = {MomentFromText,
              [](auto&, auto& value, auto&, auto* out) { AppendTime(value.integer(), out); }},
     .binary = {ReadTime, SendInteger<int64_t>},
     .order = kIntegerOrder,
     .modifiers = &kTimeModifiers},
    {.id = TypeId::kTimetz,
     .listing = {"timetz", 1266, 1270, 1350, 12, 'd', TypeCategory::kDateTime},
     .display_name = "time with time zone",
     .held_as = Datum::Kind::kInteger,
     .text = {MomentFromText,
              [](auto&, auto& value, auto&, auto* out) {
                AppendZonedTime(ZonedTime::Unpack(value.integer()), out);
              }},
     .binary = {ReadZonedTime, SendZonedTime},
     .order = kIntegerOrder,
     .modifiers = &kTimeModifiers},
    {.id = TypeId::kTimestamp,
     .listing = {"timestamp", 1114, 1115, 1312, 8, 'd', TypeCategory::kDateTime},
     .display_name = "timestamp without time zone",
     .held_as = Datum::Kind::kInteger,
     .text = {MomentFromText,
              [](auto&, auto& value, auto&, auto* out) { AppendTimestamp(value.integer(), out); }},
     .binary = {ReadTimestamp, SendInteger<int64_t>},
     .order = kIntegerOrder,
     .modifiers = &kTimeModifiers},
    {.id = TypeId::kTimestamptz,
     .listing = {"timestamptz", 1184, 1185, 1150, 8, 'd', TypeCategory::kDateTime,
                 /*preferred=*/true},
     .display_name = "timestamp with time zone",
     .held_as = Datum::Kind::kInteger,
     .text = {MomentFromText, [](auto&, auto& value, auto& options,
                                 auto* out) { AppendTimestamptz(value.integer(), options, out); }},
     .binary = {ReadTimestamp, SendInteger<int64_t>},
     .order = kIntegerOrder,
     .modifiers = &kTimeModifiers},
    {.id = TypeId::kInterval,
     .listing = {"interval", 1186, 1187, 1160, 16, 'd', TypeCategory::kTimespan,
                 /*preferred=*/true},
     .held_as = Datum::Kind::kInterval,
     .text = {[](auto& type, auto text, auto& options) {
                return DatumOrError(IntervalFromText(type, text, options.interval_style));
              },
              [](auto&, auto& value, auto& options, auto* out) {
                out->append(StyledIntervalText(value.interval(), options.interval_style));
              }},
     .binary = {ReadInterval, SendInterval},
     .order = {[](auto&, auto& a, auto& b) {
                 return ComparePlain(LengthOf(a.interval()), LengthOf(b.interval()));
               },
               [](auto&, auto& value) {
                 return MixBits(static_cast<uint64_t>(LengthOf(value.interval())));
               },
               KeyForm::kInterval},
     .modifiers = &kIntervalModifiers},
};

}  // namespace

absl::Span<const TypeRecord> TimeTypes() { return kTimeTypeRecords; }

}  // namespace sql

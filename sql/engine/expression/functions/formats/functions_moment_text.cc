// to_char() of timestamps and intervals.
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/expression/casts/casts.h"
#include "sql/engine/expression/functions/formats/moment_format.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/time/datetime.h"
#include "sql/engine/types/value_limit.h"

namespace sql {
namespace {

using enum MomentField;

// The fields of a timestamp or an interval that a template can print.
struct Fields {
  bool is_interval = false;
  CivilDate date;
  int64_t hour = 0;
  int64_t minute = 0, second = 0, microsecond = 0;
  int64_t day_number = 0;  // Days since 2000-01-01.
  int offset = 0;          // Seconds east of UTC.
  std::string zone = {};
};

Fields FieldsOf(int64_t timestamp) {
  const TimeOfDay time = SplitTime(TimeOfDayOf(timestamp));
  return {.date = CivilOf(DayOf(timestamp)),
          .hour = time.hour,
          .minute = time.minute,
          .second = time.second,
          .microsecond = time.microsecond,
          .day_number = DayOf(timestamp)};
}

Fields FieldsOf(const Interval& interval) {
  return {
      .is_interval = true,
      .date = {.year = interval.months / 12, .month = interval.months % 12, .day = interval.days},
      .hour = interval.microseconds / kPerHour,
      .minute = interval.microseconds / kPerMinute % 60,
      .second = interval.microseconds / kPerSecond % 60,
      .microsecond = interval.microseconds % kPerSecond};
}

class Writer {
 public:
  explicit Writer(const Fields& fields) : fields_(fields) {}

  absl::StatusOr<std::string> Write(absl::string_view format) {
    ASSIGN_OR_RETURN(const std::vector<MomentItem> items, ParseMomentFormat(format));
    for (const MomentItem& item : items) {
      RETURN_IF_ERROR(Put(item));
      RETURN_IF_ERROR(CheckValueBytes(out_.size()));
    }
    return std::move(out_);
  }

 private:
  // --- Output helpers ---

  absl::Status PutNumber(const MomentItem& item, int64_t number, int width) {
    return PutDigits(item, number, item.unpadded ? 0 : width);
  }
  // If `source` is negative, widens the field by one character for the sign.
  absl::Status PutSigned(const MomentItem& item, int64_t number, int width, int64_t source) {
    return PutNumber(item, number, width + (source < 0));
  }
  absl::Status PutDigits(const MomentItem& item, int64_t number, int width) {
    absl::StrAppendFormat(&out_, "%0*d", width, number);
    if (item.ordinal != MomentItem::Ordinal::kNone) {
      out_ += OrdinalSuffix(number, item.ordinal == MomentItem::Ordinal::kUpper);
    }
    return absl::OkStatus();
  }
  absl::Status PutText(const MomentItem& item, std::string text, int width = 0) {
    if (item.letters == MomentItem::Letters::kUpper) absl::AsciiStrToUpper(&text);
    if (item.letters == MomentItem::Letters::kLower) absl::AsciiStrToLower(&text);
    absl::StrAppendFormat(&out_, "%-*s", item.unpadded ? 0 : width, text);
    return absl::OkStatus();
  }
  absl::Status PutYear(const MomentItem& item, int64_t year) {
    // There is no year 0: before 1 AD comes 1 BC.
    if (!fields_.is_interval && year <= 0) year = 1 - year;
    if (item.field == kYearWithComma) {
      absl::StrAppend(&out_, year / 1000, ",");
      return PutDigits(item, year % 1000, 3);
    }
    constexpr int64_t kLast[] = {0, 10, 100, 1000};
    return PutSigned(item, item.digits < 4 ? year % kLast[item.digits] : year, item.digits,
                     item.digits > 1 ? year : 0);
  }
  // The months of a negative interval count back from December.
  absl::Status PutRomanMonth(const MomentItem& item) {
    int month = fields_.date.month;
    if (month == 0 && fields_.date.year == 0) return absl::OkStatus();
    if (month == 0) month = fields_.date.year > 0 ? 12 : -12;
    return PutText(item, kRomanMonths[month > 0 ? month - 1 : month + 12], 4);
  }

  int64_t DayOfYear() const {
    if (fields_.is_interval) {
      return (fields_.date.year * 12 + fields_.date.month) * 30 + fields_.date.day;
    }
    return fields_.day_number - DaysOf({.year = fields_.date.year}) + 1;
  }
  int64_t Century() const {
    const int64_t year = fields_.date.year;
    if (fields_.is_interval) return year / 100;
    return year > 0 ? (year - 1) / 100 + 1 : year / 100 - 1;
  }

  absl::Status Put(const MomentItem& item) {
    switch (item.field) {
      case kLiteral:
        out_ += item.text;
        return absl::OkStatus();
      case kExact:
        return absl::OkStatus();
      case kHour24:
        return PutSigned(item, fields_.hour, 2, fields_.hour);
      case kHour12:
        return PutSigned(item, fields_.hour % 12 == 0 ? 12 : fields_.hour % 12, 2, fields_.hour);
      case kMinute:
        return PutSigned(item, fields_.minute, 2, fields_.minute);
      case kSecond:
        return PutSigned(item, fields_.second, 2, fields_.second);
      case kMillisecond:
        return PutDigits(item, fields_.microsecond / 1000, 3);
      case kMicrosecond:
        return PutDigits(item, fields_.microsecond, 6);
      case kFraction: {
        constexpr int64_t kUnits[] = {100000, 10000, 1000, 100, 10, 1};
        return PutDigits(item, fields_.microsecond / kUnits[item.digits - 1], item.digits);
      }
      case kSecondOfDay:
        return PutNumber(item, (fields_.hour * 60 + fields_.minute) * 60 + fields_.second, 0);
      case kAmPm:
        return PutText(item, fields_.hour % 24 >= 12 ? "PM" : "AM");
      case kAmPmDots:
        return PutText(item, fields_.hour % 24 >= 12 ? "P.M." : "A.M.");
      case kYear:
      case kYearWithComma:
        return PutYear(item, fields_.date.year);
      case kMonth:
        return PutSigned(item, fields_.date.month, 2, fields_.date.month);
      case kDay:
        return PutNumber(item, fields_.date.day, 2);
      case kCentury:
        return PutSigned(item, Century(), 2, Century());
      case kRomanMonth:
        return PutRomanMonth(item);
      case kDayOfYear:
        return PutNumber(item, DayOfYear(), 3);
      case kWeekOfYear:
        return PutNumber(item, (DayOfYear() - 1) / 7 + 1, 2);
      case kWeekOfMonth:
        return PutNumber(item, (int64_t{fields_.date.day} - 1) / 7 + 1, 0);
      case kQuarter:
        if (fields_.date.month == 0) return absl::OkStatus();
        return PutNumber(item, (fields_.date.month - 1) / 3 + 1, 0);
      default:
        return PutOfCalendar(item);
    }
  }

  // Writes a calendar field, which is an error for an interval.
  absl::Status PutOfCalendar(const MomentItem& item) {
    if (fields_.is_interval) {
      return SqlError({.sqlstate = sqlstate::kInvalidDatetime,
                       .message = "invalid format specification for an interval value",
                       .hint = "Intervals are not tied to specific calendar dates."});
    }
    const int64_t day = fields_.day_number;
    const char* const day_name = kDayNames[IsoWeekdayOf(day) % 7];
    const char* const month_name = kMonthNames[fields_.date.month - 1];
    switch (item.field) {
      case kDayName:
        return PutText(item, day_name, 9);
      case kDayNameShort:
        return PutText(item, std::string(day_name, 3));
      case kMonthName:
        return PutText(item, month_name, 9);
      case kMonthNameShort:
        return PutText(item, std::string(month_name, 3));
      case kEra:
        return PutText(item, fields_.date.year <= 0 ? "BC" : "AD");
      case kEraDots:
        return PutText(item, fields_.date.year <= 0 ? "B.C." : "A.D.");
      case kJulian:
        return PutNumber(item, day + kJulianDay, 0);
      case kDayOfWeek:
        return PutNumber(item, IsoWeekdayOf(day) % 7 + 1, 0);
      default:
        return PutIsoOrZone(item);
    }
  }

  absl::Status PutIsoOrZone(const MomentItem& item) {
    const IsoWeek week = IsoWeekOf(fields_.day_number);
    const int weekday = IsoWeekdayOf(fields_.day_number);
    const int offset = std::abs(fields_.offset);
    const char sign = fields_.offset < 0 ? '-' : '+';
    switch (item.field) {
      case kIsoYear:
        return PutYear(item, week.year);
      case kIsoWeek:
        return PutNumber(item, week.week, 2);
      case kIsoDayOfWeek:
        return PutNumber(item, weekday, 0);
      case kIsoDayOfYear:
        return PutNumber(item, (week.week - 1) * 7 + weekday, 3);
      case kZone:
        return PutText(item, fields_.zone);
      case kZoneHour:
        absl::StrAppendFormat(&out_, "%c%02d", sign, offset / 3600);
        return absl::OkStatus();
      case kZoneMinute:
        absl::StrAppendFormat(&out_, "%02d", offset / 60 % 60);
        return absl::OkStatus();
      default:  // Only kOffset remains.
        absl::StrAppendFormat(&out_, "%c%0*d", sign, item.unpadded ? 0 : 2, offset / 3600);
        if (offset % 3600 != 0) absl::StrAppendFormat(&out_, ":%02d", offset / 60 % 60);
        return absl::OkStatus();
    }
  }

  const Fields& fields_;
  std::string out_;
};

absl::StatusOr<Datum> Written(const Fields& fields, const std::string& format) {
  if (format.empty()) return Datum();
  ASSIGN_OR_RETURN(std::string text, Writer(fields).Write(format));
  return Datum(std::move(text));
}

absl::StatusOr<Datum> TimestampToChar(int64_t timestamp, const std::string& format) {
  if (IsInfinite(timestamp)) return Datum();
  return Written(FieldsOf(timestamp), format);
}

absl::StatusOr<Datum> TimestamptzToChar(const Evaluation& in, int64_t timestamptz,
                                        const std::string& format) {
  if (IsInfinite(timestamptz)) return Datum();
  const TimeZone& zone = ZoneOf(in);
  Fields fields = FieldsOf(ToLocal(timestamptz, zone));
  fields.offset = zone.OffsetAt(timestamptz);
  fields.zone = zone.AbbreviationAt(timestamptz);
  return Written(fields, format);
}

absl::StatusOr<Datum> IntervalToChar(const Interval& interval, const std::string& format) {
  return Written(FieldsOf(interval), format);
}

absl::StatusOr<Datum> ClockAsText(const Evaluation& in) {
  return TimestamptzToChar(in, in.session->clock(), "Dy Mon DD HH24:MI:SS.US YYYY TZ");
}

constexpr FunctionEntry kMomentTextFunctions[] = {
    {"to_char(timestamp, text) text", Wrap<TimestampToChar>, kStable},
    {"to_char(timestamptz, text) text", Wrap<TimestamptzToChar>, kStable},
    {"to_char(interval, text) text", Wrap<IntervalToChar>, kStable},
    {"timeofday() text", Wrap<ClockAsText>, kVolatile, runtime::Level::k3},
};

}  // namespace

FunctionEntries MomentTextFunctions() { return kMomentTextFunctions; }

}  // namespace sql

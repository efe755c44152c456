#include "sql/engine/types/time/datetime_text.h"

#include "absl/strings/str_cat.h"
#include "sql/engine/types/time/calendar.h"
#include "sql/engine/types/time/datetime.h"
#include "sql/engine/types/time/time_zone.h"

namespace sql {
namespace {

bool AppendInfinite(int64_t moment, std::string* out) {
  if (!IsInfinite(moment)) return false;
  out->append(moment > 0 ? "infinity" : "-infinity");
  return true;
}

void AppendTwo(int value, std::string* out) {
  absl::StrAppend(out, absl::Dec(value, absl::kZeroPad2));
}

// Returns true if the year is BC. The caller then appends "BC" at the very end.
bool AppendDay(int64_t day, std::string* out) {
  const CivilDate date = CivilOf(day);
  absl::StrAppend(out, absl::Dec(date.year > 0 ? date.year : 1 - date.year, absl::kZeroPad4), "-");
  AppendTwo(date.month, out);
  out->push_back('-');
  AppendTwo(date.day, out);
  return date.year <= 0;
}

bool AppendDayAndTime(int64_t timestamp, std::string* out) {
  const bool is_bc = AppendDay(DayOf(timestamp), out);
  out->push_back(' ');
  AppendTime(TimeOfDayOf(timestamp), out);
  return is_bc;
}

}  // namespace

void AppendDate(int64_t date, std::string* out) {
  if (!AppendInfinite(date, out) && AppendDay(date, out)) out->append(" BC");
}

void AppendTime(int64_t time, std::string* out) {
  const TimeOfDay parts = SplitTime(time);
  AppendTwo(parts.hour, out);
  out->push_back(':');
  AppendTwo(parts.minute, out);
  out->push_back(':');
  AppendTwo(parts.second, out);
  if (parts.microsecond == 0) return;
  absl::StrAppend(out, ".", absl::Dec(parts.microsecond, absl::kZeroPad6));
  out->erase(out->find_last_not_of('0') + 1);
}

void AppendTimestamp(int64_t timestamp, std::string* out) {
  if (!AppendInfinite(timestamp, out) && AppendDayAndTime(timestamp, out)) out->append(" BC");
}

void AppendTimestamptz(int64_t timestamptz, const FormatOptions& options, std::string* out) {
  if (AppendInfinite(timestamptz, out)) return;
  const int offset = options.time_zone == nullptr ? 0 : options.time_zone->OffsetAt(timestamptz);
  const bool is_bc = AppendDayAndTime(timestamptz + offset * kPerSecond, out);
  absl::StrAppend(out, OffsetText(offset), is_bc ? " BC" : "");
}

void ToSchemaTimestamp(std::string* text) {
  const size_t blank = text->find(' ');
  if (blank == std::string::npos) return;
  (*text)[blank] = 'T';
  const size_t sign = text->find_first_of("+-", blank);
  if (sign != std::string::npos && text->find(':', sign) == std::string::npos)
    text->insert(sign + 3, ":00");
}

}  // namespace sql

#include "sql/engine/expression/functions/formats/moment_format.h"

#include <algorithm>
#include <cstdlib>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/strip.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/expression/letters.h"
#include "sql/engine/types/value_limit.h"

namespace sql {
namespace {

using enum MomentField;

struct Keyword {
  absl::string_view text;
  MomentField field;
  int digits = 0;
};

// If one keyword is a prefix of another, the longer one comes first.
constexpr Keyword kKeywords[] = {
    {"A.D.", kEraDots},
    {"A.M.", kAmPmDots},
    {"AD", kEra},
    {"AM", kAmPm},
    {"B.C.", kEraDots},
    {"BC", kEra},
    {"CC", kCentury},
    {"DAY", kDayName},
    {"DDD", kDayOfYear},
    {"DD", kDay},
    {"DY", kDayNameShort},
    {"D", kDayOfWeek},
    {"FF1", kFraction, 1},
    {"FF2", kFraction, 2},
    {"FF3", kFraction, 3},
    {"FF4", kFraction, 4},
    {"FF5", kFraction, 5},
    {"FF6", kFraction, 6},
    {"FX", kExact},
    {"HH24", kHour24},
    {"HH12", kHour12},
    {"HH", kHour12},
    {"IDDD", kIsoDayOfYear},
    {"ID", kIsoDayOfWeek},
    {"IW", kIsoWeek},
    {"IYYY", kIsoYear, 4},
    {"IYY", kIsoYear, 3},
    {"IY", kIsoYear, 2},
    {"I", kIsoYear, 1},
    {"J", kJulian},
    {"MI", kMinute},
    {"MM", kMonth},
    {"MONTH", kMonthName},
    {"MON", kMonthNameShort},
    {"MS", kMillisecond},
    {"OF", kOffset},
    {"P.M.", kAmPmDots},
    {"PM", kAmPm},
    {"Q", kQuarter},
    {"RM", kRomanMonth},
    {"SSSSS", kSecondOfDay},
    {"SSSS", kSecondOfDay},
    {"SS", kSecond},
    {"TZH", kZoneHour},
    {"TZM", kZoneMinute},
    {"TZ", kZone},
    {"US", kMicrosecond},
    {"WW", kWeekOfYear},
    {"W", kWeekOfMonth},
    {"Y,YYY", kYearWithComma, 4},
    {"YYYY", kYear, 4},
    {"YYY", kYear, 3},
    {"YY", kYear, 2},
    {"Y", kYear, 1},
};

bool IsName(MomentField field) {
  return field == kDayName || field == kDayNameShort || field == kMonthName ||
         field == kMonthNameShort;
}

// Consumes a field's keyword from `rest`. It must be all upper or all lower case, except that day
// and month names may be capitalized.
bool TakeField(absl::string_view* rest, MomentItem* item) {
  for (const Keyword& keyword : kKeywords) {
    if (!absl::StartsWithIgnoreCase(*rest, keyword.text)) continue;
    const absl::string_view written = rest->substr(0, keyword.text.size());
    if (written == keyword.text) {
      item->letters = MomentItem::Letters::kUpper;
    } else if (written == absl::AsciiStrToLower(written)) {
      item->letters = MomentItem::Letters::kLower;
    } else if (IsName(keyword.field) && written == ToTitle(written)) {
      item->letters = MomentItem::Letters::kCapitalized;
    } else {
      continue;
    }
    item->field = keyword.field;
    item->digits = keyword.digits;
    item->text = std::string(written);
    rest->remove_prefix(written.size());
    return true;
  }
  return false;
}

}  // namespace

std::vector<absl::string_view> TakeTemplateText(absl::string_view* rest) {
  std::vector<absl::string_view> characters;
  const bool quoted = absl::ConsumePrefix(rest, "\"");
  while (!rest->empty() && (quoted ? !absl::ConsumePrefix(rest, "\"") : characters.empty())) {
    // Outside quotes a backslash escapes only a quote.
    if (rest->size() > 1 && (quoted || (*rest)[1] == '"')) absl::ConsumePrefix(rest, "\\");
    characters.push_back(rest->substr(0, CharacterBytes(rest->front())));
    rest->remove_prefix(characters.back().size());
  }
  return characters;
}

absl::StatusOr<std::vector<MomentItem>> ParseMomentFormat(absl::string_view format) {
  RETURN_IF_ERROR(CheckValueBytes(format.size() * sizeof(MomentItem)));
  std::vector<MomentItem> items;
  const auto take = [&](absl::string_view word) { return absl::ConsumePrefix(&format, word); };
  while (!format.empty()) {
    MomentItem item{.unpadded = take("FM") || take("fm")};
    const bool translated = !item.unpadded && (take("TM") || take("tm"));
    if (!TakeField(&format, &item)) {
      const bool quoted = absl::StartsWith(format, "\"");
      for (const absl::string_view character : TakeTemplateText(&format)) {
        items.push_back({.quoted = quoted, .text = std::string(character)});
      }
      continue;
    }
    // The locale is C, so translated names differ only in their padding.
    item.unpadded |= translated && IsName(item.field);
    if (take("TH")) {
      item.ordinal = MomentItem::Ordinal::kUpper;
    } else if (take("th")) {
      item.ordinal = MomentItem::Ordinal::kLower;
    } else {
      take("SP");  // Skip the suffix `SP`, which PostgreSQL also ignores.
    }
    items.push_back(std::move(item));
  }
  return items;
}

std::string OrdinalSuffix(int64_t number, bool upper) {
  const int64_t last = std::abs(number % 10);
  const bool teen = std::abs(number / 10 % 10) == 1;
  const char* const suffix = teen || last == 0 || last > 3 ? "th"
                             : last == 1                   ? "st"
                             : last == 2                   ? "nd"
                                                           : "rd";
  return upper ? absl::AsciiStrToUpper(suffix) : suffix;
}

}  // namespace sql

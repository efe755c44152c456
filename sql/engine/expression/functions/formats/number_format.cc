#include "sql/engine/expression/functions/formats/number_format.h"

#include <algorithm>
#include <initializer_list>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/expression/functions/formats/moment_format.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/value_limit.h"

namespace sql {
namespace {

std::optional<NumberItem> TakeNumberPattern(absl::string_view* rest) {
  using enum NumberItem::Kind;
  static constexpr NumberItem kPatterns[] = {
      {kNine, "9"},  {kZero, "0"},        {kPoint, "."},     {kPoint, "D"},    {kGroup, ","},
      {kGroup, "G"}, {kSignHere, "SG"},   {kNothing, "SP"},  {kSign, "S"},     {kMinus, "MI"},
      {kPlus, "PL"}, {kBrackets, "PR"},   {kOrdinal, "TH"},  {kCurrency, "L"}, {kRoman, "RN"},
      {kShift, "V"}, {kExponent, "EEEE"}, {kUnpadded, "FM"}, {kNothing, "B"},  {kNothing, "C"}};
  for (const NumberItem& pattern : kPatterns) {
    const absl::string_view written = rest->substr(0, pattern.text.size());
    if (written != pattern.text && written != absl::AsciiStrToLower(pattern.text)) continue;
    rest->remove_prefix(written.size());
    return NumberItem{pattern.kind, written};
  }
  return std::nullopt;
}

// Checks that `item` may follow the patterns that `format` has so far.
absl::Status CheckNumberPattern(const NumberFormat& format, const NumberItem& item) {
  using enum NumberItem::Kind;
  const auto any = [&](std::initializer_list<NumberItem::Kind> kinds) {
    return std::ranges::any_of(kinds, [&](NumberItem::Kind kind) { return format.Has(kind); });
  };
  const auto refuse = [](const auto&... words) {
    return SqlError(sqlstate::kSyntaxError, absl::StrCat(words...));
  };
  const NumberItem::Kind kind = item.kind;
  if (format.Has(kExponent)) return refuse("\"EEEE\" must be the last pattern used");
  if ((kind == kNine || kind == kZero) && format.Has(kBrackets)) {
    return refuse("\"", item.text, "\" must be ahead of \"PR\"");
  }
  if (kind == kPoint && format.Has(kPoint)) return refuse("multiple decimal points");
  if ((kind == kPoint && format.Has(kShift)) || (kind == kShift && format.Has(kPoint))) {
    return refuse("cannot use \"V\" and decimal point together");
  }
  if (kind == kSign && format.Has(kSign)) return refuse("cannot use \"S\" twice");
  if (kind == kSign && any({kPlus, kMinus, kSignHere, kBrackets})) {
    return refuse(R"(cannot use "S" and "PL"/"MI"/"SG"/"PR" together)");
  }
  if ((kind == kPlus || kind == kMinus || kind == kSignHere) && format.Has(kSign)) {
    return refuse("cannot use \"S\" and \"", absl::AsciiStrToUpper(item.text), "\" together");
  }
  if (kind == kBrackets && any({kSign, kPlus, kMinus, kSignHere})) {
    return refuse(R"(cannot use "PR" and "S"/"PL"/"MI"/"SG" together)");
  }
  if (kind == kExponent &&
      any({kUnpadded, kSign, kPlus, kMinus, kSignHere, kBrackets, kRoman, kShift})) {
    return refuse("\"EEEE\" is incompatible with other formats");
  }
  return absl::OkStatus();
}

void CountDigit(NumberFormat* format, bool is_zero) {
  using enum NumberItem::Kind;
  if (format->Has(kPoint)) {
    ++format->fraction;
  } else {
    if (is_zero && !format->first_zero) format->first_zero = format->whole - format->shift;
    ++format->whole;
    format->shift += !is_zero && format->Has(kShift);
    format->sign_leads = format->Has(kSign);
  }
  if (is_zero) format->zeros_end = format->whole + format->fraction;
}

}  // namespace

absl::StatusOr<NumberFormat> ParseNumberFormat(absl::string_view text) {
  using enum NumberItem::Kind;
  RETURN_IF_ERROR(CheckValueBytes(text.size() * sizeof(NumberItem)));
  NumberFormat format;
  while (!text.empty()) {
    const std::optional<NumberItem> item = TakeNumberPattern(&text);
    if (!item) {
      for (const absl::string_view character : TakeTemplateText(&text)) {
        format.items.push_back({kLiteral, character});
      }
      continue;
    }
    RETURN_IF_ERROR(CheckNumberPattern(format, *item));
    if (item->kind == kNine || item->kind == kZero) CountDigit(&format, item->kind == kZero);
    format.kinds |= 1u << static_cast<int>(item->kind);
    format.items.push_back(*item);
  }
  format.sign_leads |= format.Has(kSign) && format.shift > 0;
  return format;
}

}  // namespace sql

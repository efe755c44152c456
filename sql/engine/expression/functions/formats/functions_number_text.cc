// to_char() of numbers, and to_number(): '9,999.99', 'S0000', 'FM990.0', 'RN'...
#include <algorithm>
#include <array>
#include <cmath>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/strip.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/expression/functions/formats/moment_format.h"
#include "sql/engine/expression/functions/formats/number_format.h"
#include "sql/engine/expression/functions/numbers/number_functions.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/numbers/decimal.h"
#include "sql/engine/types/text/utf8.h"

namespace sql {
namespace {

constexpr int kRomanWidth = 15;

// Writes a number, already rounded, into the places of a template.
class NumberWriter {
 public:
  NumberWriter(const NumberFormat& format, absl::string_view number)
      : format_(format), negative_(absl::ConsumePrefix(&number, "-")), digits_(number) {
    if (format.Has(kRoman)) return;
    padding_ = format.whole - static_cast<int>(std::min(digits_.find('.'), digits_.size()));
    if (padding_ < 0) {
      digits_ = std::string(format.whole, '#') + "." + std::string(format.fraction, '#');
      padding_ = 0;
    }
    const bool drops_plus =
        !negative_ && format.Has(kUnpadded) && !format.Has(kSign) && !format.Has(kPlus);
    sign_pending_ = !format.Has(kMinus) && !format.Has(kSignHere) && !drops_plus;
    brackets_ = format.Has(kBrackets) && !drops_plus;
    if (format.Has(kUnpadded) && format.Has(kPoint) && absl::StrContains(digits_, '.')) {
      const auto last_zero = static_cast<size_t>(std::max(format.zeros_end - padding_, 0));
      last_shown_ =
          std::max(digits_.find_last_not_of('0'), std::min(last_zero, digits_.size() - 1));
    }
  }

  absl::StatusOr<std::string> Write() {
    if (HasOrdinal() && !absl::ascii_isdigit(digits_.back())) {
      return SqlError(sqlstate::kInvalidText, absl::StrCat("\"", digits_, "\" is not a number"));
    }
    for (const NumberItem& item : format_.items) {
      if (!exhausted_) Put(item);
    }
    return std::move(out_);
  }

 private:
  using enum NumberItem::Kind;

  void PutBlank() {
    if (!format_.Has(kUnpadded)) out_ += ' ';
  }
  void PutOrBlank(bool condition, char c) {
    if (condition) {
      out_ += c;
    } else {
      PutBlank();
    }
  }
  void PutSign() { out_ += negative_ ? '-' : '+'; }

  void Put(const NumberItem& item) {
    const bool upper = absl::ascii_isupper(item.text[0]);
    switch (item.kind) {
      case kNine:
      case kZero:
      case kPoint:
        if (!format_.Has(kRoman)) PutPlace(item.kind == kZero);
        return;
      case kGroup:
        return PutOrBlank(after_digit_, ',');
      case kMinus:
        return PutOrBlank(negative_, '-');
      case kPlus:
        return PutOrBlank(!negative_, '+');
      case kSignHere:
        return PutSign();
      case kCurrency:
        return out_.push_back(' ');
      case kOrdinal:
        return PutOrdinal(upper);
      case kRoman:
        absl::StrAppendFormat(&out_, "%*s", format_.Has(kUnpadded) ? 0 : kRomanWidth,
                              upper ? digits_ : absl::AsciiStrToLower(digits_));
        return;
      case kLiteral:
        return absl::StrAppend(&out_, item.text);
      default:
        return;
    }
  }

  bool HasOrdinal() const {
    return format_.Has(kOrdinal) && !format_.Has(kPoint) && !format_.Has(kRoman) && !negative_ &&
           digits_[0] != '#';
  }
  void PutOrdinal(bool upper) {
    if (!HasOrdinal()) return;
    const int tens = digits_.size() > 1 ? digits_[digits_.size() - 2] - '0' : 0;
    out_ += OrdinalSuffix(tens * 10 + digits_.back() - '0', upper);
  }

  // Writes a digit, the point or padding, with the signs that touch the number.
  void PutPlace(bool forced) {
    const bool is_padding = place_ < padding_;
    const bool is_zero_padding = is_padding && format_.first_zero && place_ >= *format_.first_zero;
    // The zero of 0.5 is left out, unless no other digit is written.
    const bool is_bare_zero =
        !format_.first_zero && next_ == 0 && digits_[0] == '0' && format_.fraction > 0;
    const bool is_blank = (is_padding && !is_zero_padding) ||
                          (is_bare_zero && !(last_shown_ && digits_[*last_shown_] == '.'));
    if (!is_blank && std::exchange(sign_pending_, false)) {
      if (format_.sign_leads) PutSign();
      if (!format_.Has(kSign)) PutOrBlank(negative_, brackets_ ? '<' : '-');
    }
    after_digit_ = false;
    if (is_blank) {
      PutBlank();
    } else if (is_padding || forced || !last_shown_ || next_ <= *last_shown_) {
      exhausted_ = next_ == digits_.size();
      if (exhausted_) return;
      out_ += is_padding ? '0' : digits_[next_];
      after_digit_ = out_.back() != '.' && !is_bare_zero;
    }
    if (!is_padding && next_ < digits_.size()) ++next_;
    if (++place_ != format_.whole + format_.fraction + format_.Has(kPoint)) return;
    if (brackets_) out_ += negative_ ? '>' : ' ';
    if (format_.Has(kSign) && !format_.sign_leads) PutSign();
  }

  const NumberFormat& format_;
  const bool negative_;
  std::string digits_;
  int padding_ = 0;                   // Unused digit positions before the first digit.
  std::optional<size_t> last_shown_;  // With FM, the zeros after this digit are dropped.
  bool brackets_ = false;
  bool sign_pending_ = false;

  int place_ = 0;
  size_t next_ = 0;
  bool after_digit_ = false;
  bool exhausted_ = false;  // The template has more places than the number; the output ends here.
  std::string out_;
};

std::string Roman(double number) {
  constexpr std::array<std::pair<int, const char*>, 13> kLetters = {{{1000, "M"},
                                                                     {900, "CM"},
                                                                     {500, "D"},
                                                                     {400, "CD"},
                                                                     {100, "C"},
                                                                     {90, "XC"},
                                                                     {50, "L"},
                                                                     {40, "XL"},
                                                                     {10, "X"},
                                                                     {9, "IX"},
                                                                     {5, "V"},
                                                                     {4, "IV"},
                                                                     {1, "I"}}};
  if (std::isnan(number) || number < 1 || number > 3999) return std::string(kRomanWidth, '#');
  std::string text;
  int left = static_cast<int>(number);
  for (const auto& [value, letters] : kLetters) {
    for (; left >= value; left -= value) text += letters;
  }
  return text;
}

// Returns the output of the EEEE pattern for NaN and the infinities.
std::string ScientificFiller(const NumberFormat& format) {
  return absl::StrCat(" ", std::string(format.whole, '#'), ".",
                      std::string(format.fraction + 4, '#'));
}

absl::StatusOr<std::string> Scientific(const NumberFormat& format, const Decimal& value) {
  if (!value.is_number()) return ScientificFiller(format);
  std::string digits = value.digits();
  const int exponent = digits.empty() ? 0 : static_cast<int>(digits.size()) - 1 - value.scale();
  digits.resize(format.fraction + 2, '0');
  ASSIGN_OR_RETURN(const Decimal mantissa, Decimal::FromDigits(false, digits, format.fraction + 1));
  return absl::StrFormat("%c%se%+03d", value.sign() < 0 ? '-' : ' ',
                         mantissa.Rounded(format.fraction).ToText(), exponent);
}

absl::StatusOr<std::string> DecimalToChar(const Decimal& value, const std::string& text) {
  ASSIGN_OR_RETURN(const NumberFormat format, ParseNumberFormat(text));
  if (format.Has(NumberItem::Kind::kRoman)) {
    ASSIGN_OR_RETURN(const int64_t whole, value.ToInteger(TypeId::kInteger));
    return NumberWriter(format, Roman(static_cast<double>(whole))).Write();
  }
  if (format.Has(NumberItem::Kind::kExponent)) return Scientific(format, value);
  ASSIGN_OR_RETURN(const Decimal factor, Decimal::FromDigits(false, "1", -format.shift));
  ASSIGN_OR_RETURN(const Decimal shifted, Decimal::Multiply(value, factor));
  return NumberWriter(format, shifted.Rounded(format.fraction).ToText()).Write();
}

// Digits after the point are written only up to the precision of the type.
template <typename Real, int kDigits = std::numeric_limits<Real>::digits10>
absl::StatusOr<std::string> RealToChar(double value, const std::string& text) {
  ASSIGN_OR_RETURN(NumberFormat format, ParseNumberFormat(text));
  if (!std::isfinite(value) && format.Has(NumberItem::Kind::kExponent))
    return ScientificFiller(format);
  if (format.Has(NumberItem::Kind::kRoman)) {
    return NumberWriter(format, Roman(std::nearbyint(value))).Write();
  }
  if (format.Has(NumberItem::Kind::kExponent))
    return absl::StrFormat("% .*e", format.fraction, value);
  value = static_cast<Real>(value) * static_cast<Real>(std::pow(10, format.shift));
  const auto print = [](double number, int fraction) {
    return std::isfinite(number) ? absl::StrFormat("%.*f", fraction, number)
                                 : Decimal::FromDouble(number).ToText();
  };
  const int whole = static_cast<int>(print(std::abs(value), 0).size());
  format.fraction = std::clamp(kDigits - whole, 0, format.fraction);
  return NumberWriter(format, print(value, format.fraction)).Write();
}

absl::StatusOr<std::string> BigintToChar(int64_t value, const std::string& text) {
  return DecimalToChar(Decimal(value), text);
}
// PostgreSQL rounds the mantissa of an integer as that of a double.
absl::StatusOr<std::string> FormatInteger(int64_t value, const std::string& text) {
  ASSIGN_OR_RETURN(const NumberFormat format, ParseNumberFormat(text));
  return format.Has(NumberItem::Kind::kExponent)
             ? RealToChar<double>(static_cast<double>(value), text)
             : BigintToChar(value, text);
}

// --- to_number() ---

// Each item of the template consumes about one character of the text.
class NumberReader {
 public:
  NumberReader(const NumberFormat& format, absl::string_view text) : format_(format), rest_(text) {}

  absl::StatusOr<Decimal> Read() {
    if (format_.Has(kExponent)) return NotSupported("\"EEEE\" in to_number()");
    if (format_.Has(kRoman)) return NotSupported("\"RN\" in to_number()");
    for (const NumberItem& item : format_.items) ReadItem(item.kind);
    ASSIGN_OR_RETURN(Decimal value, Decimal::FromText(sign_ + digits_));
    if (value.sign() != 0 &&
        static_cast<int>(value.digits().size()) - value.scale() > format_.whole) {
      return SqlError(sqlstate::kNumberOutOfRange, "numeric field overflow");
    }
    if (!format_.Has(kShift)) return value;
    ASSIGN_OR_RETURN(const Decimal factor, DecimalPower(Decimal(10), Decimal(-format_.shift)));
    return Decimal::Multiply(value, factor);
  }

 private:
  using enum NumberItem::Kind;

  bool Sees(absl::string_view any) const {
    return !rest_.empty() && absl::StrContains(any, rest_[0]);
  }
  void Skip() { rest_.remove_prefix(OffsetOf(rest_, 1)); }
  void SkipDecoration(int characters) {
    for (; characters > 0 && !Sees("0123456789.,+-"); --characters) Skip();
  }
  bool TakeSign(absl::string_view signs) {
    if (!Sees(signs)) return false;
    sign_ = rest_[0] == '+' ? '+' : '-';
    Skip();
    return true;
  }

  void ReadItem(NumberItem::Kind kind) {
    switch (kind) {
      case kNine:
      case kZero:
      case kPoint:
        return ReadPlace(kind != kPoint);
      case kGroup:
        if (!format_.Has(kUnpadded) && Sees(",")) Skip();
        return;
      case kMinus:
      case kPlus:
      case kSignHere:
        if (!TakeSign(kind == kMinus ? "-" : kind == kPlus ? "+" : "+-")) SkipDecoration(1);
        return;
      case kCurrency:
        return SkipDecoration(1);
      case kOrdinal:
        return SkipDecoration(format_.Has(kPoint) || sign_ == '-' ? 0 : 2);
      case kLiteral:
        return Skip();
      default:
        return;
    }
  }

  void ReadPlace(bool is_digit) {
    if (Sees(" ")) Skip();
    if (sign_ == ' ' && is_digit && !has_digit_) TakeSign(format_.Has(kBrackets) ? "+-<" : "+-");
    if (Sees("0123456789")) {
      if (has_point_ && fraction_ == format_.fraction) return Skip();
      fraction_ += has_point_;
      has_digit_ = true;
    } else if (Sees(".") && format_.Has(kPoint) && !has_point_) {
      has_point_ = true;
    } else {
      const bool has_loose_sign =
          format_.Has(kMinus) || format_.Has(kPlus) || format_.Has(kSignHere);
      if (!(sign_ == ' ' && has_digit_ && has_loose_sign && TakeSign("+-"))) Skip();
      return;
    }
    digits_ += rest_[0];
    Skip();
    if (sign_ == ' ' && has_digit_ && format_.Has(kSign)) TakeSign("+-");
  }

  const NumberFormat& format_;
  absl::string_view rest_;
  char sign_ = ' ';
  std::string digits_;
  int fraction_ = 0;
  bool has_digit_ = false;
  bool has_point_ = false;
};

absl::StatusOr<Datum> ToNumber(const std::string& number, const std::string& text) {
  if (text.empty()) return Datum();
  ASSIGN_OR_RETURN(const NumberFormat format, ParseNumberFormat(text));
  ASSIGN_OR_RETURN(Decimal value, NumberReader(format, number).Read());
  return Datum(std::move(value));
}

constexpr FunctionEntry kNumberTextFunctions[] = {
    {"to_char(int4, text) text", Wrap<FormatInteger>, kStable},
    {"to_char(int8, text) text", Wrap<BigintToChar>, kStable},
    {"to_char(numeric, text) text", Wrap<DecimalToChar>, kStable},
    {"to_char(float4, text) text", Wrap<RealToChar<float>>, kStable},
    {"to_char(float8, text) text", Wrap<RealToChar<double>>, kStable},
    {"to_number(text, text) numeric", Wrap<ToNumber>, kStable},
};

}  // namespace

FunctionEntries NumberTextFunctions() { return kNumberTextFunctions; }

}  // namespace sql

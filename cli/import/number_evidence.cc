#include "cli/import/number_evidence.h"

#include <algorithm>
#include <cstdint>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace cli {

namespace {

bool IsIpAddress(const WrittenNumber& number) {
  if (number.group_mark != "." || !number.fraction.empty() || !number.unit.empty()) return false;
  const std::vector<absl::string_view> groups = absl::StrSplit(number.whole, '.');
  return groups.size() == 4 && std::ranges::all_of(groups, [](absl::string_view group) {
           return group.size() < 3 || group <= "255";
         });
}

// Spreadsheets write a number of twelve or more digits with at most six of them.
bool IsAbbreviated(absl::string_view text, const WrittenNumber& number) {
  return number.exponent.value_or(0) >= 11 && number.whole_digits == 1 &&
         number.fraction.size() <= 5 && absl::StrContains(text, "E+");
}

}  // namespace

void NumberEvidence::Add(size_t line, absl::string_view text, const WrittenNumber& number) {
  using Sign = WrittenNumber::Sign;
  const int digits = number.whole_digits + number.exponent.value_or(0);
  if (values_++ == 0) digits_ = digits;
  lengths_vary_ |= digits != digits_;
  if (int64_t integer = 0; !absl::SimpleAtoi(number.value, &integer)) fits_bigint_ = false;
  minus_ |= number.sign == Sign::kMinus;
  if (number.sign == Sign::kPlus) plus_.Keep(line, text);
  if (number.sign == Sign::kAccounting) accounting_.Keep(line, text);

  const bool padded = number.whole_digits > 1 && number.whole[0] == '0';
  const bool like_12e3 = number.exponent && number.fraction.empty() &&
                         absl::ascii_isdigit(text[text.find_last_of("eE") + 1]);
  if (padded || like_12e3) code_.Keep(line, text);

  if (unit_.empty()) unit_ = std::string(number.unit);
  if (number.unit.empty()) {
    if (number.value.find_first_of("123456789") != std::string::npos) no_unit_.Keep(line, text);
  } else if (number.unit != unit_) {
    other_unit_.Keep(line, text);
  }
  ungrouped_ |= number.group_mark.empty() && number.value != "0";
  if (!number.group_mark.empty()) AddGroups(line, text, number);
  if (IsAbbreviated(text, number)) {
    abbreviated_.Keep(line, text);
  } else if (!number.fraction.empty()) {
    AddFraction(line, text, number);
  }
}

// The items of a list have equal lengths, and so have the codes in a column. A quantity often has
// a first group of fewer than three digits.
void NumberEvidence::AddGroups(size_t line, absl::string_view text, const WrittenNumber& number) {
  if (IsIpAddress(number)) return address_.Keep(line, text);
  const absl::string_view mark = number.group_mark;
  const bool apostrophe = mark == "'" || mark == "\u2019";
  const bool space = !apostrophe && mark != "," && mark != ".";
  (space ? spaced_ : grouped_).Keep(line, text);
  const size_t first = number.whole.find(mark);
  const bool threes = (number.whole.size() - first) % (3 + mark.size()) == 0;
  group_ends_in_zero_ |= number.whole.back() == '0';
  short_first_group_ |= threes && first < 3;
  sure_groups_ |= apostrophe || (!space && absl::EndsWith(number.whole, "000")) ||
                  (threes && first == 1) ||
                  (threes && first == 2 && (mark == "," || number.whole_digits == 5));
}

void NumberEvidence::AddFraction(size_t line, absl::string_view text, const WrittenNumber& number) {
  ++fractions_;
  fraction_.Keep(line, text);
  const absl::string_view minor = number.fraction;
  sure_fraction_ |= (minor.size() > 1 && minor[0] == '0') || !number.group_mark.empty() ||
                    number.exponent.has_value();
  size_t major = 0;
  if (!absl::StrContains(text, '.') || !absl::SimpleAtoi(number.whole, &major)) return;
  if (minor.size() == 2 && minor[1] == '0' && minor[0] != '0') round_minor_.Keep(line, text);
  if (major >= with_round_minor_.size()) return;
  if (minor == "10") with_round_minor_.set(major);
  if (minor.size() == 1) with_short_minor_.set(major);
}

// Programs write all numbers of a column with equal decimals, or all without final zeros. So 1.9
// beside 1.10 is a version or the number of a section.
bool NumberEvidence::AreVersions(const Context& context) const {
  if (!round_minor_ || minus_ || !unit_.empty()) return false;
  return context.named_version ||
         (!sure_fraction_ && (with_round_minor_ & with_short_minor_).any());
}

// These doubts remain even if the column is known to hold numbers.
std::optional<Doubt> NumberEvidence::DoubtOfMeaning() const {
  if (other_unit_) return Doubt{other_unit_, absl::StrCat("is not in ", unit_, " like others")};
  if (unit_ == "%" && no_unit_) return Doubt{no_unit_, "lacks the % of other values"};
  if (address_ && !grouped_ && !has_fractions()) return Doubt{address_, "may be an IP address"};
  if (accounting_ && minus_ && unit_.empty())
    return Doubt{accounting_, "may not be negative, since other values start with a minus"};
  if (abbreviated_ && !lengths_vary_ && !has_fractions() && !minus_) {
    return Doubt{abbreviated_,
                 "is probably a long code whose last digits a spreadsheet has cut off"};
  }
  return std::nullopt;
}

std::optional<Doubt> NumberEvidence::DoubtOfMarks(const Context& context) const {
  if (code_) return Doubt{code_, "may be a code"};
  if (AreVersions(context)) return Doubt{round_minor_, "may be a version"};
  if (!unit_.empty() || minus_) return std::nullopt;
  if (context.comma_is_suspect && !context.mark_given && !sure_fraction_ && has_fractions() &&
      2 * fractions_ <= values_)
    return Doubt{fraction_, "may be a list"};
  if (has_fractions()) return std::nullopt;
  if (plus_) return Doubt{plus_, "may be a telephone number or a code"};
  const bool thousands = sure_groups_ || (short_first_group_ && lengths_vary_);
  if (thousands) return std::nullopt;
  if (spaced_) return Doubt{spaced_, "may be a telephone number or a code"};
  if (grouped_ && !context.mark_given) return Doubt{grouped_, "may be a list or a code"};
  if (accounting_ && !grouped_) return Doubt{accounting_, "may not be a negative number"};
  return std::nullopt;
}

std::optional<Doubt> NumberEvidence::FindDoubt(const Context& context) const {
  std::optional<Doubt> doubt = DoubtOfMeaning();
  return doubt || context.typed ? doubt : DoubtOfMarks(context);
}

}  // namespace cli

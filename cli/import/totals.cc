#include "cli/import/totals.h"

#include <algorithm>
#include <cmath>
#include <string>
#include <utility>

#include "absl/container/flat_hash_set.h"
#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "cli/import/notations.h"

namespace cli {

namespace {

bool IsWordForTotal(absl::string_view word) {
  static const auto* const kWords = new absl::flat_hash_set<absl::string_view>{
      "total",    "totals",   "subtotal",      "subtotals", "sum",         "overall",
      "summe",    "gesamt",   "zwischensumme", "insgesamt", "gesamtsumme", "gesamtergebnis",
      "ergebnis", "zusammen", "somme",         "totaux",    "ensemble",    "totale",
      "totales",  "totaal",   "subtotaal",     "suma",      "soma",        "somma",
      "summa",    "totalt",   "yhteensä",      "razem",     "ogółem",      "celkem",
      "összesen", "toplam",   "Итого",         "итого",     "ИТОГО",       "Всего",
      "всего",    "Σύνολο",   "合計",          "合计",      "小計",        "小计",
      "総計",     "总计",     "합계"};
  return kWords->contains(word);
}

bool IsWordForMean(absl::string_view word) {
  return word == "average" || word == "avg" || word == "mean" || word == "durchschnitt" ||
         word == "mittelwert" || word == "moyenne" || word == "promedio";
}

int SignificantDigits(absl::string_view number) {
  number = number.substr(0, number.find('e'));
  const size_t first = number.find_first_of("123456789");
  if (first == absl::string_view::npos) return 0;
  number = number.substr(first, number.find_last_of("123456789") + 1 - first);
  return static_cast<int>(std::ranges::count_if(number, absl::ascii_isdigit));
}

}  // namespace

TotalFinder::TotalFinder(size_t width) : sums_(width), starts_{sums_}, has_gaps_(width) {}

void TotalFinder::ReadLabel(absl::string_view cell, Candidate* row) {
  constexpr size_t kLabelLengthMax = 80;
  if (cell.size() > kLabelLengthMax) return;
  row->dated |= std::ranges::any_of(cell, absl::ascii_isdigit);
  const std::string label = absl::AsciiStrToLower(cell);
  for (const absl::string_view word :
       absl::StrSplit(label, absl::ByAnyChar(" :-_*()[],./="), absl::SkipEmpty())) {
    const bool for_total = IsWordForTotal(word);
    row->mean_word |= IsWordForMean(word);
    row->total_word |= for_total;
    row->only_total_word |= for_total && word.size() + 1 >= label.size();
  }
}

TotalFinder::Candidate TotalFinder::Examine(const SheetRow& row, absl::string_view text) const {
  Candidate candidate{.line = {row.line, text}};
  candidate.amounts.resize(sums_.size());
  bool lacks_label = false;
  bool at_start = true;
  for (size_t column = 0; column < sums_.size(); ++column) {
    const absl::string_view cell =
        column < row.cells.size() ? absl::StripAsciiWhitespace(row.cells[column].text) : "";
    at_start &= cell.empty();
    lacks_label |= at_start && !has_gaps_[column];
    if (IsNullMarker(cell)) continue;
    auto& amounts = candidate.amounts[column];
    for (size_t mark = 0; mark < amounts.size(); ++mark) {
      const std::optional<WrittenNumber> number = ReadNumber(cell, ".,"[mark]);
      if (double value = 0; number && absl::SimpleAtod(number->value, &value)) {
        const int place = number->exponent.value_or(0) - static_cast<int>(number->fraction.size());
        amounts[mark] = Amount{value, place, SignificantDigits(number->value)};
      }
      if (cell.find_first_of(".,") != absl::string_view::npos) continue;
      amounts[1] = amounts[0];
      break;
    }
    if (amounts[0] || amounts[1]) continue;
    if (candidate.labels++ == 0) candidate.first_label = column;
    ReadLabel(cell, &candidate);
  }
  candidate.unlabelled = lacks_label && candidate.labels == 0;
  return candidate;
}

TotalFinder::Match TotalFinder::Compare(const Candidate& row, const Sums& start) const {
  Match match;
  for (size_t column = 0; column < sums_.size(); ++column) {
    bool equal = false;
    bool different = false;
    for (size_t mark = 0; mark < 2 && !equal; ++mark) {
      const std::optional<Amount>& amount = row.amounts[column][mark];
      if (!amount) continue;
      const Sum& all = sums_[column][mark];
      const Sum& before = start[column][mark];
      const auto terms = static_cast<double>(all.terms - before.terms);
      const bool is_mean = row.mean_word && !row.total_word && terms > 1;
      const double expected = (all.value - before.value) / (is_mean ? terms : 1);
      // A row that calls itself a total may be the sum of the values before they were rounded.
      double slack = is_mean || row.total_word ? std::pow(10.0, amount->last_place) / 2 : 0;
      if (!is_mean) slack = std::min(slack * (terms + 1), std::abs(expected) / 200);
      const double error =
          std::abs(amount->value - expected) - (1e-11 * std::abs(all.value)) - 1e-9;
      different = error > slack;
      // The third row of many tables has the number 3.
      const bool counts =
          amount->value == 3 && terms == 2 && !(row.total_word && row.first_label < column);
      // Zeros prove nothing, unless other values add up to them.
      equal = !different && !counts && all.nonzero > before.nonzero;
      if (!equal) continue;
      match.terms = std::max(match.terms, all.nonzero - before.nonzero);
      match.digits += amount->digits;
    }
    match.equal += equal ? 1 : 0;
    match.different += different ? 1 : 0;
  }
  return match;
}

bool TotalFinder::Confirms(const Candidate& row, const Match& match) const {
  if (match.equal == 0) return false;
  const bool after_total = !findings_.totals.empty() && !last_;
  // "Average" is also a rating, and many a value is near the mean.
  if (row.mean_word && !row.total_word)
    return row.labels == 1 && match.is_exact() && (after_total || match.digits >= 3);
  if (match.terms == 1)
    return match.different == 0 && (row.total_word || !findings_.totals.empty());
  // Other numbers of a total, such as a price or a share, need not be sums.
  return match.equal >= match.different ||
         (row.total_word && match.digits > 2 * static_cast<int>(match.equal)) ||
         (row.only_total_word && row.labels == 1);
}

bool TotalFinder::EndsGroup(const Candidate& row) {
  if (!row.total_word && !row.mean_word && !row.unlabelled) return false;
  for (size_t open = starts_.size(); open > 0; --open) {
    const Match match = Compare(row, starts_[open - 1]);
    if (!Confirms(row, match)) continue;
    findings_.totals.push_back(row.line);
    starts_.resize(open);
    starts_.push_back(sums_);
    return true;
  }
  return false;
}

bool TotalFinder::Add(const SheetRow& row, absl::string_view text) {
  Candidate candidate = Examine(row, text);
  if (EndsGroup(candidate)) {
    last_.reset();
    return true;
  }
  if (last_ && last_match_.is_beyond_chance() && !last_->only_total_word)
    findings_.only_sum.push_back(last_->line);
  if (candidate.only_total_word) findings_.only_word.push_back(candidate.line);
  last_match_ = Compare(candidate, starts_.front());
  if (!last_match_.is_exact() && starts_.size() > 1)
    last_match_ = Compare(candidate, starts_.back());
  for (size_t column = 0; column < sums_.size(); ++column) {
    if (column >= row.cells.size() || row.cells[column].empty()) has_gaps_[column] = true;
    for (size_t mark = 0; mark < 2; ++mark) {
      const std::optional<Amount>& amount = candidate.amounts[column][mark];
      if (!amount) continue;
      Sum& sum = sums_[column][mark];
      sum = {sum.value + amount->value, sum.terms + 1, sum.nonzero + (amount->value != 0 ? 1 : 0)};
    }
  }
  // A subtotal that is wrong must not hide the next one.
  if (candidate.total_word) {
    starts_.resize(1);
    starts_.push_back(sums_);
  }
  if (!first_) {
    first_ = candidate;
    after_first_ = sums_;
  }
  last_ = std::move(candidate);
  return false;
}

TotalFinder::Findings TotalFinder::Finish() {
  if (last_ && last_match_.is_beyond_chance() && !last_->dated && !last_->mean_word) {
    findings_.totals.push_back(last_->line);
  } else if (last_ && last_match_.is_exact() && !last_->mean_word) {
    findings_.only_sum.push_back(last_->line);
  } else if (last_ && last_->total_word && !last_->only_total_word) {
    findings_.only_word.push_back(last_->line);
  }
  // Statistics often begin with the total.
  const Match top = first_ ? Compare(*first_, after_first_) : Match{};
  if (first_ && first_->total_word && top.terms > 1 && Confirms(*first_, top)) {
    findings_.totals.insert(findings_.totals.begin(), first_->line);
    std::erase_if(findings_.only_word,
                  [this](const Line& line) { return line.number == first_->line.number; });
  } else if (top.is_beyond_chance()) {
    findings_.only_sum.insert(findings_.only_sum.begin(), first_->line);
  }
  return std::move(findings_);
}

}  // namespace cli

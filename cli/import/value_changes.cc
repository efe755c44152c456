#include "cli/import/value_changes.h"

#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "cli/import/stored_value.h"
#include "cli/import/text_file.h"

namespace cli {

namespace {

// Returns the characters of `text`, with 'a' for any letter and '9' for any digit. '0' stands for
// a leading zero.
std::bitset<256> CharacterKinds(absl::string_view text) {
  std::bitset<256> kinds;
  for (const unsigned char c : text)
    kinds.set(absl::ascii_isalpha(c) ? 'a' : (absl::ascii_isdigit(c) ? '9' : c));
  kinds.set('0', text.size() > 1 && text[0] == '0' && absl::ascii_isdigit(text[1]));
  return kinds;
}

std::string HowOften(size_t count) {
  return count == 1 ? "." : absl::StrCat(" (", count, " values in all).");
}

}  // namespace

absl::Status ValueChanges::Add(const SheetRow& row) {
  const Cell& cell = row.cells[column_->source];
  if (cell.empty()) return absl::OkStatus();
  std::optional<std::string> value = column_->ValueIn(row);
  if (!value) {
    ++null_words_.try_emplace(cell.text, NullWord{.line = row.line}).first->second.count;
    return absl::OkStatus();
  }
  if (column_->base_type != sql::kTextType) {
    absl::StatusOr<std::string> stored = StoredValue(column_->base_type, *value);
    if (!stored.ok()) {
      return absl::InvalidArgumentError(
          column_->Say({row.line, cell.text}, stored.status().message()));
    }
    value = *std::move(stored);
  }
  if (*value == cell.text) return absl::OkStatus();
  ++changed_;
  // Text loses only the formula around it, whatever its characters are.
  const std::bitset<256> kinds =
      CharacterKinds(column_->notation == Notation::kFormulaText ? "=" : cell.text.c_str());
  if (examples_.empty() || (kinds & ~shown_).any())
    examples_.push_back({{row.line, cell.text}, *std::move(value)});
  shown_ |= kinds;
  return absl::OkStatus();
}

void ValueChanges::Describe(std::vector<ColumnNote>* notes) const {
  for (const Example& example : examples_) {
    std::string becomes = absl::StrCat("becomes ", Excerpt(example.after));
    if (!column_->unit.empty() && absl::StrContains(example.before.text, column_->unit))
      absl::StrAppend(&becomes, ", without the sign ", column_->unit);
    notes->push_back({absl::StrCat(static_cast<int>(column_->notation), column_->unit,
                                   CharacterKinds(example.before.text).to_string(),
                                   CharacterKinds(example.after).to_string()),
                      column_->name,
                      absl::StrCat("In ", column_->Say(example.before, becomes),
                                   HowOften(&example == &examples_.back() ? changed_ : 1))});
  }
  for (const auto& [word, use] : null_words_) {
    notes->push_back(
        {"NULL " + word, column_->name,
         absl::StrCat("In ", column_->Say({use.line, word}, "becomes NULL"), HowOften(use.count))});
  }
}

}  // namespace cli

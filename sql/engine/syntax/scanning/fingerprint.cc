#include "sql/engine/syntax/scanning/fingerprint.h"

#include <algorithm>
#include <optional>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "sql/engine/syntax/scanning/lexeme.h"
#include "sql/engine/syntax/scanning/secret_text.h"

namespace sql::syntax {

namespace {

// FNV-1a. Abseil's hashes differ between processes.
uint64_t HashLexeme(uint64_t hash, std::string_view text, bool folds_case) {
  constexpr uint64_t kPrime = 0x100000001b3;
  for (const char c : text)
    hash = (hash ^ static_cast<uint8_t>(folds_case ? absl::ascii_tolower(c) : c)) * kPrime;
  return hash * kPrime;
}

}  // namespace

Fingerprint FingerprintOf(std::string_view statement, int parameters) {
  using enum Lexeme::Kind;
  Fingerprint result;
  result.text.reserve(std::min(statement.size(), Fingerprint::kTextMax));
  uint64_t hash = 0xcbf29ce484222325;
  Lexeme last{kBlank, {}};
  bool after_blank = false;
  bool is_cut = false;
  ColumnNumbers column_numbers;
  const absl::string_view whole(statement.data(), statement.size());
  std::optional<bool> names_secret;  // Few statements need it.
  while (!statement.empty()) {
    const Lexeme next = FirstLexeme(statement, last);
    statement.remove_prefix(next.text.size());
    if (next.kind == kBlank) {
      after_blank = last.kind != kBlank;
      continue;
    }
    const bool is_key = column_numbers.Pass(last, next);
    bool is_constant = next.kind == kString || (next.kind == kNumber && !is_key);
    // The value of a secret setting may be written as a name.
    if ((next.kind == kWord || next.kind == kQuotedName) &&
        (last.text == "=" || last.IsWord("to"))) {
      if (!names_secret) names_secret = WithoutSecretSettings(whole) != whole;
      is_constant = *names_secret;
    }
    const bool is_value = is_constant || next.kind == kParameter;
    hash = HashLexeme(hash, is_value ? "'" : next.text, next.kind == kWord);
    is_cut |= result.text.size() + (is_constant ? 0 : next.text.size()) >= Fingerprint::kTextMax;
    if (!is_cut) {
      if (after_blank) result.text += ' ';
      if (is_constant) absl::StrAppend(&result.text, "$", ++parameters);
      if (!is_constant) result.text += next.text;
    }
    after_blank = false;
    last = next;
  }
  if (is_cut) result.text += " ...";
  result.id = static_cast<int64_t>(hash);
  return result;
}

}  // namespace sql::syntax

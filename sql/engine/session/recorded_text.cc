#include "sql/engine/session/recorded_text.h"

#include <string_view>
#include <utility>

#include "sql/engine/syntax/scanning/lexeme.h"
#include "sql/engine/syntax/scanning/secret_text.h"
#include "sql/engine/types/text/utf8.h"

namespace sql {
namespace {

constexpr size_t kRecordedStatementBytesMax = 16 << 10;

bool HoldsSecret(const std::string& text) { return syntax::BytesBeforeSecret(text) < text.size(); }

// Leaves one space for each run of blanks and comments. It stops soon after the limit.
std::string WithoutPadding(std::string_view text) {
  std::string kept;
  while (!text.empty() && kept.size() <= kRecordedStatementBytesMax) {
    const syntax::Lexeme lexeme = syntax::FirstLexeme(text, {});
    text.remove_prefix(lexeme.text.size());
    if (lexeme.kind != syntax::Lexeme::Kind::kBlank) {
      kept.append(lexeme.text);
    } else if (!kept.empty() && kept.back() != ' ' && !text.empty()) {
      kept += ' ';
    }
  }
  return text.empty() ? kept : kept + " ...";
}

// Hides all constants from the first secret on, because a routine may pass any of them along. The
// other words stay, so that the SUPERUSER behind a password is recorded.
std::string WithSecretsMasked(const std::string& text) {
  using enum syntax::Lexeme::Kind;
  const size_t harmless = syntax::BytesBeforeSecret(text);
  std::string kept;
  syntax::Lexeme last;
  for (size_t at = 0; at < text.size();) {
    const syntax::Lexeme lexeme = syntax::FirstLexeme(std::string_view(text).substr(at), last);
    const size_t begin = std::exchange(at, at + lexeme.text.size());
    if (at <= harmless || (lexeme.kind != kString && lexeme.kind != kNumber)) {
      kept.append(lexeme.text);
    } else {
      kept += begin < harmless ? text.substr(begin, harmless - begin) + " ..." : "...";
    }
    // SET also takes a name as the value, so the rest of that statement goes.
    if (at > harmless && (lexeme.text == "=" || lexeme.IsWord("to")) && last.kind != kString &&
        HoldsSecret("backup." + std::string(last.text) + "=")) {
      kept += " ...";
      while (at < text.size() && text[at] != ';')
        at += syntax::FirstLexeme(std::string_view(text).substr(at), {}).text.size();
    }
    if (lexeme.kind != kBlank) last = lexeme;
  }
  return kept;
}

}  // namespace

std::string RecordedStatement(std::string text) {
  // A client must not be able to hide its statement behind a comment.
  if (text.size() > kRecordedStatementBytesMax || HoldsSecret(text))
    text = WithSecretsMasked(WithoutPadding(text));
  CutRecordedText(kRecordedStatementBytesMax, &text);
  return text;
}

void CutRecordedText(size_t bytes_max, std::string* text) {
  if (text->size() > bytes_max) {
    while (bytes_max > 0 && ((*text)[bytes_max] & 0xc0) == 0x80) --bytes_max;
    text->replace(bytes_max, std::string::npos, " ...");
  }
  if (CheckText(*text).ok()) return;
  for (char& byte : *text) {
    if (byte == '\0' || (byte & 0x80) != 0) byte = '?';
  }
}

}  // namespace sql

#include "sql/extensions/search/tokenizer.h"

#include <unicode/uchar.h>

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "sql/engine/expression/letters.h"

namespace sql::search {
namespace {

// The token that starts a text. Its size is 0 if there is none.
struct Scanned {
  TokenKind kind = TokenKind::kBlank;
  size_t size = 0;

  explicit operator bool() const { return size > 0; }
};

bool IsAsciiLetter(char32_t c) { return c < 0x80 && absl::ascii_isalpha(c); }
bool IsAsciiDigit(char32_t c) { return c >= '0' && c <= '9'; }
bool IsAsciiAlnum(char32_t c) { return IsAsciiLetter(c) || IsAsciiDigit(c); }
bool IsHexDigit(char32_t c) { return c < 0x80 && absl::ascii_isxdigit(c); }
bool IsWhite(char32_t c) { return IsOfClass(c, CharacterClass::kSpace); }
bool IsAmong(char32_t c, absl::string_view set) {
  return c < 0x80 && absl::StrContains(set, static_cast<char>(c));
}
bool IsLetter(char32_t c) {
  return c < 0x80 ? IsAsciiLetter(c) : IsOfClass(c, CharacterClass::kAlpha);
}
bool IsLetterOrDigit(char32_t c) { return IsLetter(c) || IsAsciiDigit(c); }
// A combining mark continues a word, but does not start one.
bool IsLetterOrMark(char32_t c) {
  return IsLetter(c) || (c >= 0x80 && (U_GET_GC_MASK(static_cast<UChar32>(c)) & U_GC_M_MASK) != 0);
}
bool ContinuesWord(char32_t c) { return IsAsciiDigit(c) || IsLetterOrMark(c); }
bool ContinuesXmlName(char32_t c) { return IsLetterOrDigit(c) || IsAmong(c, ":_.-"); }
bool StartsXmlName(char32_t c) { return IsAsciiLetter(c) || IsAmong(c, ":_"); }
bool StartsFileName(char32_t c) { return IsAsciiAlnum(c) || c == '_'; }
bool ContinuesUrl(char32_t c) { return c > ' ' && c < 0x7F && !IsAmong(c, "\"<>\\^`{|}"); }

// Which characters a word has. A hyphenated word has the greatest class of its parts.
enum WordClass : uint8_t { kAsciiLetters, kAnyLetters, kWithDigits };
constexpr TokenKind kWordKinds[] = {TokenKind::kAsciiWord, TokenKind::kWord, TokenKind::kNumWord};
constexpr TokenKind kHyphenatedKinds[] = {TokenKind::kAsciiHyphenated, TokenKind::kHyphenated,
                                          TokenKind::kNumHyphenated};
constexpr TokenKind kPartKinds[] = {TokenKind::kAsciiPart, TokenKind::kPart, TokenKind::kNumPart};

WordClass ClassOfWord(absl::string_view word) {
  if (std::ranges::any_of(word, absl::ascii_isdigit)) return kWithDigits;
  return std::ranges::all_of(word, absl::ascii_isalpha) ? kAsciiLetters : kAnyLetters;
}

// Recognizes the token at the start of a text. Functions named ...End return the offset after what
// they recognize, or 0 if it is not there.
class Scanner {
 public:
  explicit Scanner(absl::string_view text) : text_(text) {}

  Scanned Scan(bool in_script) const {
    const char32_t first = At(0);
    Scanned found;
    if (first == '<') {
      found = {TokenKind::kTag, TagEnd()};
    } else if (in_script) {
      found = {};
    } else if (IsLetter(first)) {
      found = ScanWord();
    } else if (IsAsciiDigit(first)) {
      found = ScanFromDigit();
    } else if (IsAmong(first, "+-") && IsAsciiDigit(At(1))) {
      found = ScanNumber(1);
      if (found.kind == TokenKind::kVersion) return {TokenKind::kBlank, 1};
    } else if (first == '&') {
      found = {TokenKind::kEntity, EntityEnd()};
    } else if (IsAmong(first, "/~") || (first == '.' && IsAmong(At(1), "./"))) {
      found = {TokenKind::kFile, PathEnd(first == '/' ? 1 : 0)};
    }
    if (found) return found;
    return {TokenKind::kBlank, Skip(CharacterBytes(text_[0]), [in_script](char32_t c) {
              return c != '<' && (in_script || !(IsAmong(c, "-+&/") || IsLetterOrDigit(c)));
            })};
  }

  // A part of a hyphenated word has a letter.
  size_t PartEnd(size_t at) const {
    const size_t digits = Skip(at, IsAsciiDigit);
    const bool has_letter = digits > at ? IsLetterOrMark(At(digits)) : IsLetter(At(at));
    return has_letter ? Skip(digits, ContinuesWord) : 0;
  }
  bool IsHyphenInWord(size_t at) const { return At(at) == '-' && ContinuesWord(At(at + 1)); }
  absl::string_view TagName() const { return text_.substr(1, Skip(2, ContinuesXmlName) - 1); }

 private:
  // Returns 0 at the end of the text.
  char32_t At(size_t at) const { return at < text_.size() ? FirstCharacter(text_.substr(at)) : 0; }
  bool Has(size_t at, absl::string_view word) const {
    return absl::StartsWith(absl::ClippedSubstr(text_, at), word);
  }
  template <typename Test>
  size_t Skip(size_t at, Test test) const {
    while (at < text_.size() && test(At(at))) at += CharacterBytes(text_[at]);
    return std::min(at, text_.size());
  }

  Scanned ScanWord() const {
    if (const Scanned address = ScanAddress()) return address;
    size_t end = Skip(0, ContinuesWord);
    WordClass word = ClassOfWord(text_.substr(0, end));
    if (word == kAsciiLetters && Has(end, "://")) return {TokenKind::kProtocol, end + 3};
    if (word != kAnyLetters) {
      if (const size_t email = EmailEnd(end)) return {TokenKind::kEmail, email};
      size_t file = At(end) == '/' ? PathEnd(end + 1) : 0;
      if (At(end) == '.' && StartsFileName(At(end + 1))) file = PathEnd(end);
      if (file > 0) return {TokenKind::kFile, file};
    }
    const size_t first_end = end;
    for (size_t next = 0; At(end) == '-' && (next = PartEnd(end + 1)) > 0; end = next)
      word = std::max(word, ClassOfWord(text_.substr(end + 1, next - end - 1)));
    return {end == first_end ? kWordKinds[word] : kHyphenatedKinds[word], end};
  }

  Scanned ScanFromDigit() const {
    const size_t digits = Skip(0, IsAsciiDigit);
    if (const size_t end = ExponentEnd(digits)) return {TokenKind::kScientific, end};
    if (IsLetterOrMark(At(digits))) return ScanWord();
    if (const Scanned address = ScanAddress()) return address;
    if (const size_t file = At(digits) == '/' ? PathEnd(digits + 1) : 0)
      return {TokenKind::kFile, file};
    return ScanNumber(0);
  }

  // `start` is 1 after a sign.
  Scanned ScanNumber(size_t start) const {
    size_t end = Skip(start, IsAsciiDigit);
    int points = 0;
    for (; At(end) == '.' && IsAsciiDigit(At(end + 1)); ++points) end = Skip(end + 1, IsAsciiDigit);
    if (points > 1) return {TokenKind::kVersion, end};
    if (const size_t exponent = ExponentEnd(end)) return {TokenKind::kScientific, exponent};
    if (points == 1) return {TokenKind::kFloat, end};
    return {start == 0 ? TokenKind::kUnsigned : TokenKind::kSigned, end};
  }

  size_t ExponentEnd(size_t at) const {
    if (!IsAmong(At(at++), "eE")) return 0;
    if (IsAmong(At(at), "+-")) ++at;
    return IsAsciiDigit(At(at)) ? Skip(at, IsAsciiDigit) : 0;
  }

  // Recognizes a host, a URL or an email address.
  Scanned ScanAddress() const {
    const Labels labels = ScanLabels(0);
    if (const size_t email = labels.end > 0 ? EmailEnd(labels.end) : 0)
      return {TokenKind::kEmail, email};
    if (labels.host_end > 0 && At(labels.host_end) == '/' && ContinuesUrl(At(labels.host_end + 1)))
      return {TokenKind::kUrl, Skip(labels.host_end, ContinuesUrl)};
    return {TokenKind::kHost, labels.host_end};
  }

  // Labels are letters and digits, joined by one of ". - _". A host ends with a dot and a label of
  // at least two letters, and may have a port.
  struct Labels {
    size_t end = 0;
    size_t host_end = 0;
  };
  Labels ScanLabels(size_t at) const {
    Labels labels;
    for (bool after_dot = false; IsAsciiAlnum(At(at)); at = labels.end + 1) {
      labels.end = Skip(at, IsAsciiAlnum);
      if (after_dot && labels.end >= at + 2 && Skip(at, IsAsciiLetter) == labels.end)
        labels.host_end = labels.end;
      if (!IsAmong(At(labels.end), ".-_")) break;
      after_dot = At(labels.end) == '.';
    }
    if (labels.host_end > 0 && At(labels.host_end) == ':' && IsAsciiDigit(At(labels.host_end + 1)))
      labels.host_end = Skip(labels.host_end + 1, IsAsciiDigit);
    return labels;
  }

  size_t EmailEnd(size_t at) const {
    if (At(at++) != '@') return 0;
    const bool is_number = IsAsciiDigit(At(at)) && ExponentEnd(Skip(at, IsAsciiDigit)) > 0;
    return is_number ? 0 : ScanLabels(at).host_end;
  }

  // Each round takes the part of a path up to a slash.
  size_t PathEnd(size_t at) const {
    for (size_t end = 0;; ++at) {
      const size_t start = at;
      if (Has(at, "..")) {
        at += 2;
        if (at == text_.size() || At(at) == '/' || IsWhite(At(at))) end = at;
      } else {
        if (IsAmong(At(at), ".~")) ++at;
        while (StartsFileName(At(at))) {
          end = at = Skip(at, [](char32_t c) { return StartsFileName(c) || c == '-'; });
          if (At(at) == '.' && StartsFileName(At(at + 1))) ++at;
        }
      }
      if (at == start || At(at) != '/') return end;
    }
  }

  size_t EntityEnd() const {
    const bool hex = Has(1, "#x") || Has(1, "#X");
    const size_t start = hex ? 3 : At(1) == '#' ? 2 : 1;
    if (start == 1 && !StartsXmlName(At(1))) return 0;
    const size_t end = Skip(start, hex ? IsHexDigit : start == 2 ? IsAsciiDigit : ContinuesXmlName);
    return end > start && At(end) == ';' ? end + 1 : 0;
  }

  size_t TagEnd() const {
    if (Has(1, "!--")) {
      const size_t close = text_.find("-->", 4);
      return close == text_.npos ? 0 : close + 3;
    }
    if (Has(1, "!D") || Has(1, "!d") || Has(1, "?x")) return AttributesEnd(3);
    if (At(1) == '/' ? !IsAsciiLetter(At(2)) : !StartsXmlName(At(1))) return 0;
    const size_t name_end = 1 + TagName().size();
    if (Has(name_end, "/>")) return name_end + 2;
    return At(name_end) == '>' || IsWhite(At(name_end)) ? AttributesEnd(name_end) : 0;
  }

  size_t AttributesEnd(size_t at) const {
    while (true) {
      at = Skip(at, [](char32_t c) {
        return IsAsciiAlnum(c) || IsAmong(c, "=-_#/:.&?%~") || IsWhite(c);
      });
      if (!IsAmong(At(at), "'\"")) return At(at) == '>' ? at + 1 : 0;
      const char quote = text_[at++];
      while (at < text_.size() && text_[at] != quote) at += text_[at] == '\\' ? 2 : 1;
      ++at;
    }
  }

  const absl::string_view text_;
};

// Returns the number of bytes that the parts take. They include a hyphen before a number.
size_t AddHyphenatedParts(absl::string_view text, std::deque<Token>* parts) {
  const Scanner scanner(text);
  size_t at = 0;
  while (const size_t end = scanner.PartEnd(at)) {
    const absl::string_view part = text.substr(at, end - at);
    parts->push_back({kPartKinds[ClassOfWord(part)], part});
    if (!scanner.IsHyphenInWord(end)) return end;
    parts->push_back({TokenKind::kBlank, text.substr(end, 1)});
    at = end + 1;
  }
  return at;
}

}  // namespace

std::optional<Token> Tokenizer::Next() {
  if (!parts_.empty()) {
    const Token part = parts_.front();
    parts_.pop_front();
    return part;
  }
  if (at_ == text_.size()) return std::nullopt;
  const absl::string_view rest = text_.substr(at_);
  const Scanner scanner(rest);
  Scanned found = scanner.Scan(in_script_);
  const Token token{found.kind, rest.substr(0, found.size)};
  if (std::ranges::count(kHyphenatedKinds, token.kind) > 0) {
    found.size = AddHyphenatedParts(rest, &parts_);
  } else if (token.kind == TokenKind::kUrl) {
    const size_t slash = token.text.find('/');
    parts_ = {{TokenKind::kHost, token.text.substr(0, slash)},
              {TokenKind::kUrlPath, token.text.substr(slash)}};
  } else if (token.kind == TokenKind::kTag) {
    const std::string name = absl::AsciiStrToLower(scanner.TagName());
    if ((name == "script" || name == "style") && token.text[name.size() + 1] != '/')
      in_script_ = true;
    if (name == "/script" || name == "/style") in_script_ = false;
  }
  at_ += found.size;
  return token;
}

}  // namespace sql::search

#include "sql/engine/commands/plpgsql/token_reader.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "sql/engine/syntax/parse.h"
#include "sql/engine/syntax/scanning/tokens.h"
#include "sql/engine/types/error.h"

namespace sql::plpgsql {
namespace {

constexpr absl::string_view kReservedWords[] = {
    "all",  "begin",   "by",     "case", "declare", "else",  "end",  "execute",
    "for",  "foreach", "from",   "if",   "in",      "into",  "loop", "not",
    "null", "or",      "strict", "then", "to",      "using", "when", "while"};

// Cuts a name as the SQL parser does.
std::string TruncatedName(std::string name) {
  size_t length = 63;
  if (name.size() <= length) return name;
  while ((name[length] & 0xc0) == 0x80) --length;
  name.resize(length);
  return name;
}

Token TokenOf(const syntax::SourceToken& scanned, absl::string_view text) {
  using Kind = Token::Kind;
  if (text.size() >= 2 && text.front() == '"') {
    return {Kind::kQuoted,
            TruncatedName(absl::StrReplaceAll(text.substr(1, text.size() - 2), {{"\"\"", "\""}}))};
  }
  if (scanned.kind == PG_QUERY__TOKEN__IDENT ||
      scanned.keyword != PG_QUERY__KEYWORD_KIND__NO_KEYWORD) {
    return {Kind::kWord, TruncatedName(absl::AsciiStrToLower(text))};
  }
  if (scanned.kind == PG_QUERY__TOKEN__PARAM) return {Kind::kParameter, std::string(text)};
  return {scanned.kind == PG_QUERY__TOKEN__SCONST ? Kind::kString : Kind::kSign, std::string(text)};
}

}  // namespace

bool Token::is_name() const {
  if (kind == Kind::kWord) return std::ranges::count(kReservedWords, text) == 0;
  return kind == Kind::kQuoted || kind == Kind::kParameter;
}

TokenReader::TokenReader(const std::string& source) : source_(source) {
  const absl::StatusOr<std::vector<syntax::SourceToken>> scanned = syntax::Tokenize(source);
  status_ = scanned.status();
  const absl::string_view text = source;
  int line = 1;
  size_t counted = 0;
  for (size_t i = 0; scanned.ok() && i < scanned->size(); ++i) {
    const syntax::SourceToken& one = (*scanned)[i];
    line += static_cast<int>(std::ranges::count(text.substr(counted, one.begin - counted), '\n'));
    counted = one.begin;
    Token& token = tokens_.emplace_back(TokenOf(one, text.substr(one.begin, one.end - one.begin)));
    token.begin = one.begin;
    token.end = one.end;
    token.line = line;
  }
  tokens_.push_back({.begin = text.size(), .end = text.size(), .line = line});
}

void TokenReader::Fail(absl::Status error) {
  if (!status_.ok()) return;
  error_line_ = Peek().line;
  status_ = std::move(error);
}

void TokenReader::Reject(absl::string_view message, const Token& at) {
  Fail(SqlError(sqlstate::kSyntaxError, message, static_cast<int>(at.begin)));
}

void TokenReader::RejectNext(absl::string_view message) {
  const Token& next = Peek();
  Reject(at_end() ? absl::StrCat(message, " at end of input")
                  : absl::StrCat(message, " at or near \"", TextOf({&next, 1}), "\""),
         next);
}

const Token& TokenReader::Peek(size_t ahead) const {
  return status_.ok() && next_ + ahead < tokens_.size() ? tokens_[next_ + ahead] : tokens_.back();
}

const Token& TokenReader::Take() {
  const Token& token = Peek();
  if (!at_end()) ++next_;
  return token;
}

bool TokenReader::Sees(Words words, size_t ahead) const {
  return std::ranges::any_of(words, [&](absl::string_view word) { return Peek(ahead).Is(word); });
}

bool TokenReader::Accept(absl::string_view word) {
  if (!Peek().Is(word)) return false;
  Take();
  return true;
}

void TokenReader::Expect(absl::string_view word) {
  if (!Accept(word)) RejectNext();
}

std::string TokenReader::TakeName() {
  if (!Peek().is_name()) RejectNext();
  return Take().text;
}

syntax::Name TokenReader::TakeQualifiedName() {
  syntax::Name name = {TakeName()};
  while (Accept(".")) {
    if (Peek().kind != Token::Kind::kWord && Peek().kind != Token::Kind::kQuoted) RejectNext();
    name.push_back(Take().text);
  }
  return name;
}

std::string TokenReader::TakeString() {
  if (Peek().kind == Token::Kind::kString) {
    const absl::StatusOr<syntax::ExpressionPtr> parsed = syntax::ParseExpression(Peek().text);
    if (const auto* const literal =
            parsed.ok() ? std::get_if<syntax::Literal>(&(*parsed)->node) : nullptr) {
      Take();
      return literal->text;
    }
  }
  RejectNext();
  return "";
}

Tokens TokenReader::TakeUntil(Words ends, absl::string_view what) {
  const size_t first = next_;
  // After a dot, any word is the name of a field.
  for (int open = 0; open > 0 || !Sees(ends) || (next_ > first && tokens_[next_ - 1].Is("."));) {
    if (Sees({"(", "["})) ++open;
    if (Sees({")", "]"})) --open;
    if (open < 0 || (open > 0 && (at_end() || Sees({";"})))) {
      RejectNext("mismatched parentheses");
    } else if (at_end() || Sees({";"})) {
      Reject(absl::StrCat("missing \"", absl::AsciiStrToUpper(*ends.begin()), "\" at end of SQL ",
                          what),
             Peek());
    }
    if (!status_.ok()) return {};
    Take();
  }
  if (next_ == first) RejectNext(absl::StrCat("missing ", what));
  return Since(first);
}

std::string TokenReader::TextOf(Tokens tokens) const {
  if (tokens.empty()) return "";
  return source_.substr(tokens.front().begin, tokens.back().end - tokens.front().begin);
}

Tokens TokenReader::Since(size_t position) const {
  return Tokens(tokens_).subspan(position, next_ - position);
}

}  // namespace sql::plpgsql

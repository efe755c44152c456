#include "sql/extensions/hstore/hstore.h"

#include <ranges>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/format.h"
#include "sql/engine/types/text/utf8.h"

namespace sql {
namespace {

// Reads `key => value, ...`, where a word may be in double quotes and a backslash escapes.
class HstoreReader {
 public:
  explicit HstoreReader(absl::string_view text) : text_(text), rest_(text) {}

  absl::StatusOr<HstorePairs> ReadPairs() {
    HstorePairs pairs;
    while (SkipBlanks()) {
      ASSIGN_OR_RETURN(std::string key, ReadWord('='));
      SkipBlanks();
      if (!absl::ConsumePrefix(&rest_, "=") || !absl::ConsumePrefix(&rest_, ">") || !SkipBlanks())
        return Unexpected();
      const bool quoted = rest_[0] == '"';
      ASSIGN_OR_RETURN(std::string value, ReadWord(','));
      const bool is_null = !quoted && absl::EqualsIgnoreCase(value, "null");
      pairs.emplace_back(std::move(key), is_null ? Datum() : Datum(std::move(value)));
      if (SkipBlanks() && !absl::ConsumePrefix(&rest_, ",")) return Unexpected();
    }
    return pairs;
  }

 private:
  // Returns whether anything is left.
  bool SkipBlanks() {
    rest_ = absl::StripLeadingAsciiWhitespace(rest_);
    return !rest_.empty();
  }

  // A word without quotes ends at a blank, or at `end` after its first character.
  absl::StatusOr<std::string> ReadWord(char end) {
    if (end == '=' && rest_[0] == '=') return Unexpected();
    const bool quoted = absl::ConsumePrefix(&rest_, "\"");
    std::string word;
    for (; !rest_.empty(); rest_.remove_prefix(1)) {
      if (quoted && absl::ConsumePrefix(&rest_, "\"")) return word;
      const bool is_blank = absl::ascii_isspace(static_cast<unsigned char>(rest_[0]));
      if (!quoted && !word.empty() && (is_blank || rest_[0] == end)) return word;
      if (absl::ConsumePrefix(&rest_, "\\") && rest_.empty()) return Unexpected();
      word += rest_[0];
    }
    if (quoted) return Unexpected();
    return word;
  }

  absl::Status Unexpected() const {
    if (rest_.empty()) return SqlError(sqlstate::kSyntaxError, "Unexpected end of string");
    return SqlError(sqlstate::kSyntaxError,
                    absl::StrCat("Syntax error near \"", rest_.substr(0, OffsetOf(rest_, 1)),
                                 "\" at position ", text_.size() - rest_.size()));
  }

  const absl::string_view text_;
  absl::string_view rest_;
};

void AppendHstoreWord(absl::string_view word, std::string* out) {
  out->push_back('"');
  for (const char c : word) {
    if (c == '"' || c == '\\') out->push_back('\\');
    out->push_back(c);
  }
  out->push_back('"');
}

}  // namespace

absl::StatusOr<Datum> MakeHstore(const HstorePairs& pairs) {
  JsonbBuilder object(JsonKind::kObject);
  for (const auto& [key, value] : std::views::reverse(pairs)) {
    object.Add(key, Jsonb(value.is_null() ? JsonbNull() : JsonbString(value.text())));
  }
  ASSIGN_OR_RETURN(std::string bytes, std::move(object).Finish());
  return Datum(std::move(bytes));
}

Datum HstoreValue(Jsonb member) {
  return member.kind() == JsonKind::kNull ? Datum() : Datum(std::string(member.text()));
}

absl::StatusOr<Datum> ParseHstore(absl::string_view text) {
  RETURN_IF_ERROR(CheckText(text));
  ASSIGN_OR_RETURN(const HstorePairs pairs, HstoreReader(text).ReadPairs());
  return MakeHstore(pairs);
}

void AppendHstoreText(Jsonb hstore, std::string* out) {
  for (size_t i = 0; i < hstore.size(); ++i) {
    if (i > 0) out->append(", ");
    AppendHstoreWord(hstore.key(i), out);
    out->append("=>");
    if (hstore.value(i).kind() == JsonKind::kNull) {
      out->append("NULL");
    } else {
      AppendHstoreWord(hstore.value(i).text(), out);
    }
  }
}

absl::StatusOr<Datum> HstoreFromBinary(absl::string_view bytes) {
  const auto take = [&bytes](const Type& type, int64_t length) -> absl::StatusOr<Datum> {
    if (length < 0) return Datum();
    if (length > std::ssize(bytes))
      return SqlError(sqlstate::kProtocolViolation, "insufficient data left in message");
    const auto size = static_cast<size_t>(length);
    return FromBinary(type, std::exchange(bytes, bytes.substr(size)).substr(0, size));
  };
  const auto take_text = [&take]() -> absl::StatusOr<Datum> {
    ASSIGN_OR_RETURN(const Datum length, take(kIntegerType, 4));
    return take(kTextType, length.integer());
  };
  HstorePairs pairs;
  ASSIGN_OR_RETURN(const Datum count, take(kIntegerType, 4));
  while (std::ssize(pairs) < count.integer()) {
    ASSIGN_OR_RETURN(const Datum key, take_text());
    if (key.is_null())
      return SqlError(sqlstate::kNullNotAllowed, "null value not allowed for hstore key");
    ASSIGN_OR_RETURN(Datum value, take_text());
    pairs.emplace_back(key.text(), std::move(value));
  }
  if (count.integer() < 0 || !bytes.empty())
    return SqlError(sqlstate::kInvalidBinary, "incorrect binary data format");
  return MakeHstore(pairs);
}

void AppendHstoreBinary(Jsonb hstore, std::string* out) {
  const auto append = [out](int64_t number, absl::string_view text) {
    AppendBinary(kIntegerType, Datum(number), out);
    absl::StrAppend(out, text);
  };
  append(static_cast<int64_t>(hstore.size()), "");
  for (size_t i = 0; i < hstore.size(); ++i) {
    const Jsonb value = hstore.value(i);
    append(std::ssize(hstore.key(i)), hstore.key(i));
    append(value.kind() == JsonKind::kNull ? -1 : std::ssize(value.text()), value.text());
  }
}

}  // namespace sql

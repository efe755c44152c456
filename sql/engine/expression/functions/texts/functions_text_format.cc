// Functions that assemble and encode strings, such as format(), concat(), quote_literal(), encode()
// and md5().
#include <openssl/evp.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/expression/casts/casts.h"
#include "sql/engine/expression/functions/texts/identifier.h"
#include "sql/engine/expression/functions/texts/name_quoting.h"
#include "sql/engine/expression/letters.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/internal_error.h"
#include "sql/engine/types/numbers/number_text.h"
#include "sql/engine/types/text/bytes_text.h"
#include "sql/engine/types/text/charset.h"
#include "sql/engine/types/text/utf8.h"
#include "sql/engine/types/value_limit.h"
#include "storage/coding.h"

namespace sql {
namespace {

absl::StatusOr<std::string> Concat(Arguments values) {
  std::string result;
  for (size_t i = 0; i < values.size(); ++i) {
    if (!values[i].is_null()) RETURN_IF_ERROR(AppendLimited(&result, {values[i].text()}));
  }
  return result;
}

absl::StatusOr<std::optional<std::string>> ConcatWithSeparator(Arguments values) {
  if (values[0].is_null()) return std::nullopt;
  std::string result;
  bool first = true;
  for (size_t i = 1; i < values.size(); ++i) {
    if (values[i].is_null()) continue;
    const absl::string_view separator = values[0].text();
    RETURN_IF_ERROR(AppendLimited(&result, {first ? "" : separator, values[i].text()}));
    first = false;
  }
  return result;
}

absl::StatusOr<std::string> QuoteIdent(const std::string& name) {
  RETURN_IF_ERROR(CheckValueBytes(name.size() + std::ranges::count(name, '"')));
  return QuoteIdentifier(name);
}
absl::StatusOr<std::string> QuoteText(const std::string& text) {
  RETURN_IF_ERROR(CheckValueBytes(text.size() + std::ranges::count(text, '\'') +
                                  std::ranges::count(text, '\\')));
  return QuoteLiteral(text);
}
absl::StatusOr<std::string> QuoteNullable(const Datum& text) {
  return text.is_null() ? "NULL" : QuoteText(text.text());
}
absl::StatusOr<std::string> QuoteValue(const Function& self, const Evaluation& in,
                                       const Datum& value) {
  return value.is_null() ? "NULL" : QuoteText(TextOf(self.arguments[0], value, in));
}

// --- format() ---

// Writes the arguments of format() into its text: %[position$][-][width]type.
class Formatter {
 public:
  Formatter(absl::string_view rest, const Arguments& values) : rest_(rest), values_(values) {}

  absl::StatusOr<std::string> Run() {
    while (true) {
      const size_t percent = std::min(rest_.find('%'), rest_.size());
      RETURN_IF_ERROR(AppendLimited(&result_, {rest_.substr(0, percent)}));
      rest_.remove_prefix(percent);
      if (rest_.empty()) return std::move(result_);
      rest_.remove_prefix(1);
      if (absl::ConsumePrefix(&rest_, "%")) {
        result_ += '%';
      } else {
        RETURN_IF_ERROR(PutNext());
      }
    }
  }

 private:
  static absl::Status Refuse(absl::string_view message) {
    return SqlError(sqlstate::kInvalidParameter, message);
  }

  absl::StatusOr<std::optional<int64_t>> TakeNumber() {
    const size_t end = std::min(rest_.find_first_not_of("0123456789"), rest_.size());
    if (end == 0) return std::nullopt;
    int32_t number = 0;
    if (!absl::SimpleAtoi(rest_.substr(0, end), &number)) {
      return SqlError(sqlstate::kNumberOutOfRange, "number is out of range");
    }
    rest_.remove_prefix(end);
    return number;
  }

  // Returns the argument at `position`, or the next argument if no position is given.
  absl::StatusOr<const Datum*> Value(std::optional<int64_t> position) {
    const auto index = position ? static_cast<size_t>(*position) : next_;
    if (index >= values_.size()) return Refuse("too few arguments for format()");
    next_ = index + 1;
    return &values_[index];
  }

  // A specifier of format(), with the syntax `%[position$][-][width | *[position$]]type`.
  struct Specifier {
    std::optional<int64_t> position, width, width_position;
    bool left = false;
    bool width_is_argument = false;
    char type = 's';
  };

  absl::StatusOr<Specifier> TakeSpecifier() {
    Specifier specifier;
    ASSIGN_OR_RETURN(specifier.width, TakeNumber());
    if (specifier.width && absl::ConsumePrefix(&rest_, "$"))
      std::swap(specifier.position, specifier.width);
    if (!specifier.width) {
      while (absl::ConsumePrefix(&rest_, "-")) specifier.left = true;
      specifier.width_is_argument = absl::ConsumePrefix(&rest_, "*");
      ASSIGN_OR_RETURN(const std::optional<int64_t> number, TakeNumber());
      (specifier.width_is_argument ? specifier.width_position : specifier.width) = number;
    }
    if (specifier.width_position && !absl::ConsumePrefix(&rest_, "$")) {
      return Refuse("width argument position must be ended by \"$\"");
    }
    if (specifier.position == 0 || specifier.width_position == 0) {
      return Refuse("format specifies argument 0, but arguments are numbered from 1");
    }
    if (rest_.empty()) return Refuse("unterminated format() type specifier");
    specifier.type = rest_[0];
    if (!absl::StrContains("sIL", specifier.type)) {
      return SqlError({.sqlstate = sqlstate::kInvalidParameter,
                       .message = absl::StrCat("unrecognized format() type specifier \"",
                                               rest_.substr(0, CharacterBytes(rest_[0])), "\""),
                       .hint = "For a single \"%\" use \"%%\"."});
    }
    rest_.remove_prefix(1);
    return specifier;
  }

  absl::Status PutNext() {
    ASSIGN_OR_RETURN(const Specifier specifier, TakeSpecifier());
    int64_t width = specifier.width.value_or(0);
    if (specifier.width_is_argument) {
      ASSIGN_OR_RETURN(const Datum* const value, Value(specifier.width_position));
      if (!value->is_null()) {
        ASSIGN_OR_RETURN(width, ParseInteger(kIntegerType, value->text()));
      }
    }
    ASSIGN_OR_RETURN(const std::string text, Text(specifier.type, specifier.position));
    const auto length = static_cast<int64_t>(CharactersOf(text));
    const auto padding = static_cast<size_t>(std::max<int64_t>(std::abs(width) - length, 0));
    RETURN_IF_ERROR(CheckValueBytes(result_.size() + text.size() + padding));
    const bool left = specifier.left || width < 0;
    result_.append(left ? 0 : padding, ' ').append(text).append(left ? padding : 0, ' ');
    return absl::OkStatus();
  }

  absl::StatusOr<std::string> Text(char type, std::optional<int64_t> position) {
    ASSIGN_OR_RETURN(const Datum* const value, Value(position));
    if (type == 'L') return QuoteNullable(*value);
    if (type == 's') return value->is_null() ? std::string() : value->text();
    if (value->is_null()) {
      return SqlError("22004", "null values cannot be formatted as an SQL identifier");
    }
    return QuoteIdent(value->text());
  }

  absl::string_view rest_;
  const Arguments& values_;
  size_t next_ = 1;
  std::string result_;
};

absl::StatusOr<Datum> Format(const Evaluation& in, Arguments values) {
  if (values[0].is_null()) return Datum();
  const NameQuoting quoting(absl::StrContains(values[0].text(), 'I') && QuotesAllNames(in.session));
  ASSIGN_OR_RETURN(std::string text, Formatter(values[0].text(), values).Run());
  return Datum(std::move(text));
}

// --- Bytes as text ---

// Breaks the output into lines of 76 characters, as MIME does.
std::string ToBase64(absl::string_view bytes) {
  constexpr size_t kLine = 76;
  const std::string encoded = absl::Base64Escape(bytes);
  std::string result;
  for (size_t at = 0; at < encoded.size(); at += kLine) {
    absl::StrAppend(&result, at == 0 ? "" : "\n", encoded.substr(at, kLine));
  }
  return result;
}

absl::Status NoSuchEncoding(const std::string& name) {
  return SqlError(sqlstate::kInvalidParameter,
                  absl::StrCat("unrecognized encoding: \"", name, "\""));
}

absl::StatusOr<std::string> Encode(const std::string& bytes, const std::string& encoding) {
  const std::string name = absl::AsciiStrToLower(encoding);
  if (name == "hex") {
    RETURN_IF_ERROR(CheckValueBytes(bytes.size() * 2));
    return absl::BytesToHexString(bytes);
  }
  if (name == "base64") {
    RETURN_IF_ERROR(CheckValueBytes(bytes.size() / 3 * 4));
    return ToBase64(bytes);
  }
  if (name != "escape") return NoSuchEncoding(encoding);
  std::string result;
  for (const char byte : bytes) {
    RETURN_IF_ERROR(CheckValueBytes(result.size()));
    if (byte == '\0' || static_cast<uint8_t>(byte) >= 0x80) {
      absl::StrAppendFormat(&result, "\\%03o", static_cast<uint8_t>(byte));
    } else {
      result.append(byte == '\\' ? 2 : 1, byte);
    }
  }
  return result;
}

absl::StatusOr<std::string> Decode(const std::string& text, const std::string& encoding) {
  const std::string name = absl::AsciiStrToLower(encoding);
  if (name == "escape") return ParseBytea(text);
  if (name != "hex" && name != "base64") return NoSuchEncoding(encoding);
  std::string packed = text;
  std::erase_if(packed, [](char c) { return absl::ascii_isspace(static_cast<unsigned char>(c)); });
  if (name == "hex") return ParseBytea(absl::StrCat("\\x", packed));
  std::string bytes;
  if (packed.size() % 4 != 0 || !absl::Base64Unescape(packed, &bytes)) {
    return SqlError(sqlstate::kInvalidParameter, "invalid base64 end sequence");
  }
  return bytes;
}

absl::StatusOr<std::string> ConvertTo(const std::string& text, const std::string& encoding) {
  ASSIGN_OR_RETURN(const Charset* const charset, Charset::Find(encoding));
  return charset->Encode(text);
}

absl::StatusOr<std::string> ConvertFrom(const std::string& bytes, const std::string& encoding) {
  ASSIGN_OR_RETURN(const Charset* const charset, Charset::Find(encoding));
  ASSIGN_OR_RETURN(std::string text, charset->Decode(bytes));
  RETURN_IF_ERROR(CheckText(text));
  return text;
}

// --- Digests ---

std::string Digest(const EVP_MD* method, absl::string_view bytes) {
  std::string digest(EVP_MAX_MD_SIZE, '\0');
  unsigned size = 0;
  if (EVP_Digest(bytes.data(), bytes.size(), reinterpret_cast<unsigned char*>(digest.data()), &size,
                 method, nullptr) != 1)
    BrokenInvariant("OpenSSL refuses to compute a digest");
  digest.resize(size);
  return digest;
}
std::string Md5(const std::string& bytes) {
  return absl::BytesToHexString(Digest(EVP_md5(), bytes));
}
template <const EVP_MD* (*kMethod)()>
std::string Sha(const std::string& bytes) {
  return Digest(kMethod(), bytes);
}

// The hash in a database with the former results. resolver/corrected_functions.h has PostgreSQL's.
int64_t HashText(const Function& self, const std::string& text, Arguments arguments) {
  const int64_t seed = arguments.size() > 1 ? arguments[1].integer() : 0;
  const auto hash =
      storage::Decoder(Digest(EVP_sha256(), absl::StrCat(seed, " ", text))).TakeFixed64();
  return self.result == kBigintType ? static_cast<int64_t>(hash) : static_cast<int32_t>(hash);
}

constexpr FunctionEntry kTextFormatFunctions[] = {
    {"concat(any...) text", Wrap<Concat>, kStable | kTakesNulls},
    {"concat_ws(text, any...) text", Wrap<ConcatWithSeparator>, kStable | kTakesNulls},
    {"format(text) text", Wrap<Format>, kStable | kTakesNulls},
    {"format(text, any...) text", Wrap<Format>, kStable | kTakesNulls | kSpreadsNull},
    {"quote_ident(text) text", Wrap<QuoteIdent>},
    {"quote_literal(text) text", Wrap<QuoteText>},
    {"quote_literal(V) text", Wrap<QuoteValue>, kStable},
    {"quote_literal(V[]) text", Wrap<QuoteValue>, kStable},
    {"quote_nullable(text) text", Wrap<QuoteNullable>, kTakesNulls},
    {"quote_nullable(V) text", Wrap<QuoteValue>, kStable | kTakesNulls},
    {"quote_nullable(V[]) text", Wrap<QuoteValue>, kStable | kTakesNulls},

    {"encode(bytea, text) text", Wrap<Encode>},
    {"decode(text, text) bytea", Wrap<Decode>},
    {"convert_to(text, name) bytea", Wrap<ConvertTo>},
    {"convert_from(bytea, name) text", Wrap<ConvertFrom>},
    {"hashtext(text) int4", Wrap<HashText>},
    {"hashtextextended(text, int8) int8", Wrap<HashText>},
    {"md5(text) text", Wrap<Md5>},
    {"md5(bytea) text", Wrap<Md5>},
    {"sha224(bytea) bytea", Wrap<Sha<EVP_sha224>>},
    {"sha256(bytea) bytea", Wrap<Sha<EVP_sha256>>},
    {"sha384(bytea) bytea", Wrap<Sha<EVP_sha384>>},
    {"sha512(bytea) bytea", Wrap<Sha<EVP_sha512>>},
};

}  // namespace

FunctionEntries TextFormatFunctions() { return kTextFormatFunctions; }

}  // namespace sql

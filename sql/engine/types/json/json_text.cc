#include "sql/engine/types/json/json_text.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/numbers/decimal.h"
#include "sql/engine/types/text/utf8.h"
#include "sql/engine/types/value_limit.h"

namespace sql {
namespace {

constexpr absl::string_view kEscapedBytes = "\b\f\n\r\t\"\\/", kEscapeLetters = "bfnrt\"\\/";

absl::Status InvalidJson(std::string detail) {
  return SqlError({.sqlstate = sqlstate::kInvalidText,
                   .message = "invalid input syntax for type json",
                   .detail = std::move(detail)});
}

bool NeedsJsonEscape(char c) { return c == '"' || c == '\\' || static_cast<uint8_t>(c) < 0x20; }

bool IsJsonNumber(absl::string_view word) {
  const auto take = [&word](absl::string_view prefix) {
    return absl::ConsumePrefix(&word, prefix);
  };
  const auto take_digits = [&word] {
    const size_t before = word.size();
    while (!word.empty() && absl::ascii_isdigit(word[0])) word.remove_prefix(1);
    return word.size() < before;
  };
  take("-");
  if (!take("0") && !take_digits()) return false;
  if (take(".") && !take_digits()) return false;
  if (take("e") || take("E")) {
    if (!take("+")) take("-");
    if (!take_digits()) return false;
  }
  return word.empty();
}

// Where an output parameter is null, the reader only checks and skips the text.
class JsonReader {
 public:
  explicit JsonReader(absl::string_view text) : rest_(text) { SkipSpace(); }

  absl::Status ReadDocument(std::string* jsonb) {
    RETURN_IF_ERROR(ReadValue(jsonb));
    SkipSpace();
    return rest_.empty() ? absl::OkStatus() : Expected("end of input");
  }

  absl::Status Visit(JsonVisitor visit) {
    std::string key;
    return ReadEntries(&key, [&]() -> absl::Status {
      const absl::string_view from = rest_;
      RETURN_IF_ERROR(ReadValue(nullptr));
      return visit(key, from.substr(0, from.size() - rest_.size()));
    });
  }

  absl::Status ReadString(std::string* text) {
    if (!Take("\"")) return Expected("string");
    if (text != nullptr) text->clear();
    while (!absl::ConsumePrefix(&rest_, "\"")) {
      RETURN_IF_ERROR(runtime::CheckInterrupt());
      constexpr size_t kRunBytesMax = 65536;
      const absl::string_view run = rest_.substr(0, kRunBytesMax);
      const auto plain = static_cast<size_t>(absl::c_find_if(run, NeedsJsonEscape) - run.begin());
      if (text != nullptr) text->append(run.data(), plain);
      rest_.remove_prefix(plain);
      if (plain == 0) RETURN_IF_ERROR(ReadEscape(text));
    }
    return absl::OkStatus();
  }

 private:
  void SkipSpace() {
    while (!rest_.empty() && absl::StrContains(" \t\n\r", rest_[0])) rest_.remove_prefix(1);
  }
  bool Take(absl::string_view token) {
    SkipSpace();
    return absl::ConsumePrefix(&rest_, token);
  }
  // Returns the number or keyword that comes next, or else one byte.
  absl::string_view NextWord() const {
    const auto* const end = absl::c_find_if_not(rest_, [](char c) {
      return absl::ascii_isalnum(c) || !absl::ascii_isascii(c) || absl::StrContains("+-._", c);
    });
    return rest_.substr(0, std::max<size_t>(end - rest_.begin(), 1));
  }
  absl::Status Expected(absl::string_view what) const {
    if (rest_.empty()) return InvalidJson("The input string ended unexpectedly.");
    return InvalidJson(absl::StrCat("Expected ", what, ", but found \"", NextWord(), "\"."));
  }

  absl::Status ReadValue(std::string* jsonb) {
    const JsonKind kind = JsonKindOf(rest_);
    if (kind == JsonKind::kString) {
      RETURN_IF_ERROR(ReadString(jsonb));
      if (jsonb != nullptr) *jsonb = JsonbString(*jsonb);
      return absl::OkStatus();
    }
    if (IsScalar(kind)) return ReadWord(jsonb);
    if (jsonb == nullptr) return ReadEntries(nullptr, [this] { return ReadValue(nullptr); });
    JsonbBuilder builder(kind);
    std::string key, value;
    RETURN_IF_ERROR(ReadEntries(&key, [&]() -> absl::Status {
      RETURN_IF_ERROR(ReadValue(&value));
      if (kind == JsonKind::kObject) {
        builder.Add(key, Jsonb(value));
      } else {
        builder.Add(Jsonb(value));
      }
      return builder.status();
    }));
    ASSIGN_OR_RETURN(*jsonb, std::move(builder).Finish());
    return absl::OkStatus();
  }

  absl::Status ReadEntries(std::string* key, absl::FunctionRef<absl::Status()> read_value) {
    const bool is_object = Take("{");
    if (!is_object && !Take("[")) return Expected("JSON value");
    const absl::string_view close = is_object ? "}" : "]";
    RETURN_IF_ERROR(CheckJsonDepth(++depth_));
    for (bool first = true; !Take(close); first = false) {
      RETURN_IF_ERROR(runtime::CheckInterrupt());
      if (!first && !Take(",")) return Expected(absl::StrCat("\",\" or \"", close, "\""));
      if (is_object) {
        RETURN_IF_ERROR(ReadString(key));
        if (!Take(":")) return Expected("\":\"");
      }
      SkipSpace();
      RETURN_IF_ERROR(read_value());
    }
    --depth_;
    return absl::OkStatus();
  }

  absl::Status ReadWord(std::string* jsonb) {
    const absl::string_view word = NextWord();
    if (word == "null" || word == "true" || word == "false") {
      if (jsonb != nullptr) *jsonb = word == "null" ? JsonbNull() : JsonbBoolean(word == "true");
    } else if (!IsJsonNumber(word)) {
      if (word.empty() || absl::StrContains("]},:", word[0])) return Expected("JSON value");
      return InvalidJson(absl::StrCat("Token \"", word, "\" is invalid."));
    } else if (jsonb != nullptr) {
      ASSIGN_OR_RETURN(const Decimal number, Decimal::FromText(word));
      constexpr size_t kShortBytes = 64;
      *jsonb = JsonbNumber(number);
      // An exponent makes a short text large, so count the digits across all open containers.
      if (jsonb->size() > kShortBytes) RETURN_IF_ERROR(CheckValueBytes(digits_ += jsonb->size()));
    }
    rest_.remove_prefix(word.size());
    return absl::OkStatus();
  }

  absl::Status ReadEscape(std::string* text) {
    if (rest_.empty() || rest_ == "\\") return InvalidJson("The input string ended unexpectedly.");
    if (rest_[0] != '\\') {
      return InvalidJson(absl::StrFormat("Character with value 0x%02x must be escaped.", rest_[0]));
    }
    if (rest_[1] == 'u') return text == nullptr ? ReadCodeUnit().status() : ReadCodePoint(text);
    const size_t index = kEscapeLetters.find(rest_[1]);
    if (index == absl::string_view::npos) {
      return InvalidJson(absl::StrCat("Escape sequence \"", rest_.substr(0, OffsetOf(rest_, 2)),
                                      "\" is invalid."));
    }
    if (text != nullptr) text->push_back(kEscapedBytes[index]);
    rest_.remove_prefix(2);
    return absl::OkStatus();
  }

  absl::StatusOr<uint32_t> ReadCodeUnit() {
    const absl::string_view digits = rest_.substr(2, 4);
    uint32_t unit = 0;
    if (absl::c_count_if(digits, absl::ascii_isxdigit) != 4 ||
        !absl::SimpleHexAtoi(digits, &unit)) {
      return InvalidJson("\"\\u\" must be followed by four hexadecimal digits.");
    }
    rest_.remove_prefix(6);
    return unit;
  }

  absl::Status ReadCodePoint(std::string* text) {
    constexpr uint32_t kHigh = 0xD800, kLow = 0xDC00, kEnd = 0xE000;
    ASSIGN_OR_RETURN(uint32_t code, ReadCodeUnit());
    if (code >= kHigh && code < kLow && absl::StartsWith(rest_, "\\u")) {
      ASSIGN_OR_RETURN(const uint32_t low, ReadCodeUnit());
      if (low >= kLow && low < kEnd) code = 0x10000 + ((code - kHigh) << 10) + (low - kLow);
    }
    if (code >= kHigh && code < kEnd)
      return InvalidJson("Unicode low surrogate must follow a high surrogate.");
    if (code == 0) {
      return SqlError({.sqlstate = sqlstate::kUntranslatableCharacter,
                       .message = "unsupported Unicode escape sequence",
                       .detail = "\\u0000 cannot be converted to text."});
    }
    AppendCharacter(text, code);
    return absl::OkStatus();
  }

  absl::string_view rest_;
  size_t depth_ = 0;
  size_t digits_ = 0;
};

void AppendKeyOf(Jsonb container, size_t index, std::string* out) {
  if (!container.is_object()) return;
  AppendJsonString(container.key(index), out);
  out->append(": ");
}

void AppendJsonb(Jsonb value, std::string* out) {
  switch (value.kind()) {
    case JsonKind::kNull:
      return absl::StrAppend(out, "null");
    case JsonKind::kString:
      return AppendJsonString(value.text(), out);
    case JsonKind::kNumber:
      return absl::StrAppend(out, value.text());
    case JsonKind::kBoolean:
      return absl::StrAppend(out, value.boolean() ? "true" : "false");
    case JsonKind::kArray:
    case JsonKind::kObject:
      break;
  }
  out->push_back(value.is_object() ? '{' : '[');
  for (size_t i = 0; i < value.size(); ++i) {
    if (i > 0) out->append(", ");
    AppendKeyOf(value, i, out);
    AppendJsonb(value.value(i), out);
  }
  out->push_back(value.is_object() ? '}' : ']');
}

absl::Status AppendPretty(Jsonb value, const std::string& new_line, std::string* out) {
  if (value.is_scalar()) return AppendLimited(out, {JsonbText(value)});
  const std::string indented = new_line + "    ";
  out->push_back(value.is_object() ? '{' : '[');
  for (size_t i = 0; i < value.size(); ++i) {
    RETURN_IF_ERROR(AppendLimited(out, {i > 0 ? "," : "", indented}));
    AppendKeyOf(value, i, out);
    RETURN_IF_ERROR(AppendPretty(value.value(i), indented, out));
  }
  return AppendLimited(out, {new_line, value.is_object() ? "}" : "]"});
}

}  // namespace

absl::Status CheckJson(absl::string_view text) { return JsonReader(text).ReadDocument(nullptr); }

absl::StatusOr<std::string> ParseJsonb(absl::string_view text) {
  std::string jsonb;
  RETURN_IF_ERROR(JsonReader(text).ReadDocument(&jsonb));
  return jsonb;
}

JsonKind JsonKindOf(absl::string_view json) {
  json = absl::StripLeadingAsciiWhitespace(json);
  switch (json.empty() ? 'n' : json[0]) {
    case '{':
      return JsonKind::kObject;
    case '[':
      return JsonKind::kArray;
    case '"':
      return JsonKind::kString;
    case 'n':
      return JsonKind::kNull;
    case 't':
    case 'f':
      return JsonKind::kBoolean;
    default:
      return JsonKind::kNumber;
  }
}

absl::StatusOr<std::string> UnquoteJson(absl::string_view json) {
  std::string text;
  RETURN_IF_ERROR(JsonReader(json).ReadString(&text));
  return text;
}

absl::Status VisitJson(absl::string_view json, JsonVisitor visit) {
  return JsonReader(json).Visit(visit);
}

void AppendJsonString(absl::string_view text, std::string* out) {
  out->push_back('"');
  for (const char c : text) {
    if (!NeedsJsonEscape(c)) {
      out->push_back(c);
    } else if (const size_t index = kEscapedBytes.find(c); index != absl::string_view::npos) {
      out->append({'\\', kEscapeLetters[index]});
    } else {
      absl::StrAppend(out, "\\u", absl::Hex(c, absl::kZeroPad4));
    }
  }
  out->push_back('"');
}

std::string JsonbText(Jsonb value) {
  std::string text;
  AppendJsonb(value, &text);
  return text;
}

absl::StatusOr<std::string> PrettyJsonbText(Jsonb value) {
  std::string text;
  RETURN_IF_ERROR(AppendPretty(value, "\n", &text));
  return text;
}

}  // namespace sql

#include "sql/types/array_text.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "runtime/status_macros.h"
#include "sql/types/error.h"
#include "sql/types/value_limit.h"

namespace sql {
namespace {

bool IsSpace(char c) { return absl::ascii_isspace(static_cast<unsigned char>(c)); }

bool NeedsQuotes(absl::string_view text) {
  return text.empty() || absl::EqualsIgnoreCase(text, "NULL") ||
         std::any_of(text.begin(), text.end(),
                     [](char c) { return IsSpace(c) || absl::StrContains("{},\"\\", c); });
}

void AppendQuoted(absl::string_view text, std::string* out) {
  out->push_back('"');
  for (const char c : text) {
    if (c == '"' || c == '\\') out->push_back('\\');
    out->push_back(c);
  }
  out->push_back('"');
}

class ArrayReader {
 public:
  ArrayReader(const Type& element, absl::string_view text, const FormatOptions& options)
      : element_(element),
        options_(options),
        text_(text),
        rest_(absl::StripAsciiWhitespace(text)) {}

  absl::StatusOr<Array> Read() {
    if (absl::StartsWith(rest_, "[")) return NotSupported("an array with given bounds");
    if (!absl::ConsumePrefix(&rest_, "{")) {
      return Malformed("Array value must start with \"{\" or dimension information.");
    }
    ArrayBuilder array;
    SkipSpace();
    if (!absl::ConsumePrefix(&rest_, "}")) {
      for (bool more = true; more;) {
        ASSIGN_OR_RETURN(Datum value, ReadElement());
        RETURN_IF_ERROR(array.Add(std::move(value)));
        SkipSpace();
        if (rest_.empty()) return Malformed("Unexpected end of input.");
        more = rest_[0] == ',';
        if (!more && rest_[0] != '}') return Malformed("Unexpected array element.");
        rest_.remove_prefix(1);
      }
    }
    if (!rest_.empty()) return Malformed("Junk after closing right brace.");
    return array.Finish();
  }

 private:
  absl::Status Malformed(absl::string_view detail) const {
    return SqlError(ErrorReport{.sqlstate = sqlstate::kInvalidText,
                                .message = absl::StrCat("malformed array literal: \"", text_, "\""),
                                .detail = std::string(detail)});
  }

  void SkipSpace() {
    while (!rest_.empty() && IsSpace(rest_[0])) rest_.remove_prefix(1);
  }

  absl::StatusOr<Datum> ReadElement() {
    SkipSpace();
    if (absl::StartsWith(rest_, "{")) return NotSupported("an array of more than one dimension");
    std::string value;
    size_t kept = 0;  // The element's length without unquoted trailing blanks.
    bool in_quotes = false, was_quoted = false;
    for (; !rest_.empty(); rest_.remove_prefix(1)) {
      const char c = rest_[0];
      if (c == '"') {
        // An element cannot be partly quoted.
        if (!in_quotes && (was_quoted || kept > 0)) return Malformed("Unexpected array element.");
        in_quotes = !in_quotes;
        was_quoted = true;
        kept = value.size();
        continue;
      }
      if (!in_quotes && (c == ',' || c == '}')) break;
      if (!in_quotes && c == '{') return Malformed("Unexpected \"{\" character.");
      if (was_quoted && !in_quotes && !IsSpace(c)) return Malformed("Unexpected array element.");
      const bool escaped = c == '\\';
      if (escaped) {
        rest_.remove_prefix(1);
        if (rest_.empty()) return Malformed("Unexpected end of input.");
      }
      value.push_back(rest_[0]);
      if (escaped || in_quotes || !IsSpace(c)) kept = value.size();
    }
    if (rest_.empty()) return Malformed("Unexpected end of input.");
    value.resize(kept);
    if (!was_quoted && value.empty()) {
      return Malformed(absl::StrCat("Unexpected \"", rest_.substr(0, 1), "\" character."));
    }
    if (!was_quoted && absl::EqualsIgnoreCase(value, "NULL")) return Datum();
    return FromText(element_, value, options_);
  }

  const Type& element_;
  const FormatOptions& options_;
  const absl::string_view text_;
  absl::string_view rest_;
};

}  // namespace

void AppendArray(const Type& type, const Array& array, const FormatOptions& options,
                 std::string* out) {
  const Type element{type.id};
  if (IsVector(type)) {
    absl::StrAppend(out,
                    absl::StrJoin(array.elements, " ", [&](std::string* text, const Datum& value) {
                      AppendText(element, value, options, text);
                    }));
    return;
  }
  out->push_back('{');
  bool first = true;
  for (const Datum& value : array.elements) {
    if (!std::exchange(first, false)) out->push_back(',');
    if (value.is_null()) {
      out->append("NULL");
      continue;
    }
    const std::string text = ToText(element, value, options);
    if (NeedsQuotes(text)) {
      AppendQuoted(text, out);
    } else {
      out->append(text);
    }
  }
  out->push_back('}');
}

absl::StatusOr<Array> ParseArray(const Type& type, absl::string_view text,
                                 const FormatOptions& options) {
  const Type element{type.id};
  if (!IsVector(type)) return ArrayReader(element, text, options).Read();
  ArrayBuilder array;
  for (const absl::string_view part : absl::StrSplit(text, ' ', absl::SkipEmpty())) {
    ASSIGN_OR_RETURN(Datum value, FromText(element, part, options));
    RETURN_IF_ERROR(array.Add(std::move(value)));
  }
  return array.Finish();
}

}  // namespace sql

#include "sql/engine/types/containers/array_text.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/types/containers/array_shape.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/type_record.h"
#include "sql/engine/types/value_limit.h"

namespace sql {
namespace {

bool IsSpace(char c) { return absl::ascii_isspace(static_cast<unsigned char>(c)); }

bool NeedsQuotes(absl::string_view text, char delimiter) {
  return text.empty() || absl::EqualsIgnoreCase(text, "NULL") ||
         std::any_of(text.begin(), text.end(), [delimiter](char c) {
           return IsSpace(c) || c == delimiter || absl::StrContains("{}\"\\", c);
         });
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
    ASSIGN_OR_RETURN(const ArrayShape bounds, ReadBounds());
    if (!Take("{")) return Malformed("Array value must start with \"{\" or dimension information.");
    RETURN_IF_ERROR(ReadLevel(0));
    if (!rest_.empty()) return Malformed("Junk after closing right brace.");
    const auto same_length = [](ArrayDimension a, ArrayDimension b) {
      return a.length == b.length;
    };
    if (!bounds.empty() && !absl::c_equal(bounds, shape_, same_length)) {
      return Malformed("Specified array dimensions do not match array contents.");
    }
    return Reshaped(array_.Finish(), bounds.empty() ? shape_ : bounds);
  }

 private:
  static constexpr int32_t kNotSeen = -1;

  bool Take(absl::string_view token) {
    SkipSpace();
    return absl::ConsumePrefix(&rest_, token);
  }

  absl::StatusOr<int32_t> ReadBound() {
    const absl::string_view digits = rest_.substr(0, rest_.find_first_not_of("+-0123456789"));
    int32_t bound = 0;
    if (!absl::SimpleAtoi(digits, &bound)) return Malformed("Missing array dimension value.");
    rest_.remove_prefix(digits.size());
    return bound;
  }

  // Reads an optional prefix such as "[0:1][2]=".
  absl::StatusOr<ArrayShape> ReadBounds() {
    ArrayShape bounds;
    while (Take("[")) {
      int32_t lower = 1;
      ASSIGN_OR_RETURN(int32_t upper, ReadBound());
      if (Take(":")) {
        lower = upper;
        ASSIGN_OR_RETURN(upper, ReadBound());
      }
      if (!Take("]")) return Malformed("Missing \"]\" after array dimensions.");
      if (upper < lower)
        return SqlError(sqlstate::kArraySubscriptError,
                        "upper bound cannot be less than lower bound");
      bounds.push_back({static_cast<int32_t>(int64_t{upper} - lower + 1), lower});
      RETURN_IF_ERROR(CheckDimensionCount(bounds.size()));
    }
    if (!bounds.empty() && !Take("=")) return Malformed("Missing \"=\" after array dimensions.");
    return bounds;
  }

  // Reads from after an opening brace through the matching closing brace.
  absl::Status ReadLevel(size_t level) {
    if (level == shape_.size()) {
      if (has_elements_) return Malformed("Unexpected \"{\" character.");
      shape_.push_back({.length = kNotSeen});
      RETURN_IF_ERROR(CheckDimensionCount(shape_.size()));
    }
    int32_t length = 0;
    for (; !Take("}"); ++length) {
      if (rest_.empty()) return Malformed("Unexpected end of input.");
      if (length > 0 && !Take({&delimiter_, 1})) return Malformed("Unexpected array element.");
      if (Take("{")) {
        RETURN_IF_ERROR(ReadLevel(level + 1));
        continue;
      }
      if (level + 1 < shape_.size()) return Malformed("Unexpected array element.");
      has_elements_ = true;
      ASSIGN_OR_RETURN(Datum value, ReadElement());
      RETURN_IF_ERROR(array_.Add(std::move(value)));
    }
    const int32_t expected = std::exchange(shape_[level].length, length);
    if (expected == kNotSeen || expected == length) return absl::OkStatus();
    return Malformed("Multidimensional arrays must have sub-arrays with matching dimensions.");
  }

  absl::Status Malformed(absl::string_view detail) const {
    return SqlError(ErrorReport{.sqlstate = sqlstate::kInvalidText,
                                .message = absl::StrCat("malformed array literal: \"", text_, "\""),
                                .detail = std::string(detail)});
  }

  void SkipSpace() {
    while (!rest_.empty() && IsSpace(rest_[0])) rest_.remove_prefix(1);
  }

  absl::StatusOr<Datum> ReadElement() {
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
      if (!in_quotes && (c == delimiter_ || c == '}')) break;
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
  const char delimiter_ = RecordOf(element_.id).listing.delimiter;
  const FormatOptions& options_;
  const absl::string_view text_;
  absl::string_view rest_;
  ArrayBuilder array_;
  ArrayShape shape_;
  bool has_elements_ = false;
};

}  // namespace

void AppendArray(const Type& type, const Array& array, const FormatOptions& options,
                 std::string* out) {
  const Type element = ElementTypeOf(type);
  if (IsVector(type)) {
    absl::StrAppend(out,
                    absl::StrJoin(array.elements, " ", [&](std::string* text, const Datum& value) {
                      AppendText(element, value, options, text);
                    }));
    return;
  }
  if (absl::c_any_of(array.shape, [](ArrayDimension dimension) { return dimension.lower != 1; })) {
    absl::StrAppend(out, ShapeText(array.shape), "=");
  }
  const char delimiter = RecordOf(type.id).listing.delimiter;
  const size_t levels = std::max<size_t>(array.shape.size(), 1);
  out->append(levels, '{');
  for (size_t i = 0; i < array.elements.size(); ++i) {
    const Datum& value = array.elements[i];
    const size_t braces = BracketsAt(array.shape, i);
    if (i > 0) out->append(braces, '}').append(1, delimiter).append(braces, '{');
    if (value.is_null()) {
      out->append("NULL");
      continue;
    }
    const std::string text = ToText(element, value, options);
    if (NeedsQuotes(text, delimiter)) {
      AppendQuoted(text, out);
    } else {
      out->append(text);
    }
  }
  out->append(levels, '}');
}

absl::StatusOr<Array> ParseArray(const Type& type, absl::string_view text,
                                 const FormatOptions& options) {
  const Type element = ElementTypeOf(type);
  if (!IsVector(type)) return ArrayReader(element, text, options).Read();
  ArrayBuilder array;
  for (const absl::string_view part : absl::StrSplit(text, ' ', absl::SkipEmpty())) {
    ASSIGN_OR_RETURN(Datum value, FromText(element, part, options));
    RETURN_IF_ERROR(array.Add(std::move(value)));
  }
  return AsVector(array.Finish());
}

}  // namespace sql

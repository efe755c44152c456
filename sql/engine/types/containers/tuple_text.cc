#include "sql/engine/types/containers/tuple_text.h"

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/types/containers/range.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/type_definition.h"
#include "sql/engine/types/value_limit.h"

namespace sql {
namespace {

bool IsDoubled(char c) { return c == '"' || c == '\\'; }

void AppendTuplePart(const Type& type, const Datum& value, const FormatOptions& options,
                     std::string* out, bool in_range = false) {
  if (value.is_null()) return;
  const std::string text = ToText(type, value, options);
  const bool quoted = text.empty() ||
                      text.find_first_of("\"\\(), \t\n\r\v\f") != std::string::npos ||
                      (in_range && text.find_first_of("[]") != std::string::npos);
  if (quoted) out->push_back('"');
  for (const char c : text) out->append(IsDoubled(c) ? 2 : 1, c);
  if (quoted) out->push_back('"');
}

class TupleReader {
 public:
  // An unquoted character of `delimiters` ends a part.
  TupleReader(const char* kind, const char* delimiters, absl::string_view text)
      : kind_(kind),
        delimiters_(delimiters),
        text_(text),
        rest_(absl::StripAsciiWhitespace(text)) {}

  bool Take(absl::string_view token) { return absl::ConsumePrefix(&rest_, token); }
  bool TakeWord(absl::string_view word) {
    return absl::StartsWithIgnoreCase(rest_, word) && Take(rest_.substr(0, word.size()));
  }
  void SkipBlanks() { rest_ = absl::StripLeadingAsciiWhitespace(rest_); }
  bool at_end() const { return rest_.empty(); }

  absl::Status Malformed(const char* detail) const {
    return SqlError({.sqlstate = sqlstate::kInvalidText,
                     .message = absl::StrCat("malformed ", kind_, " literal: \"", text_, "\""),
                     .detail = detail});
  }

  // A part without any characters is null.
  absl::StatusOr<Datum> ReadPart(const Type& type, const FormatOptions& options) {
    if (at_delimiter()) return Datum();
    std::string part;
    for (bool quoted = false; quoted || !at_delimiter();) {
      if (quoted && Take("\"\"")) {
        part.push_back('"');
      } else if (Take("\"")) {
        quoted = !quoted;
      } else {
        Take("\\");
        if (at_end()) return Malformed("Unexpected end of input.");
        part.push_back(rest_[0]);
        rest_.remove_prefix(1);
      }
    }
    ASSIGN_OR_RETURN(Datum value, FromText(type, part, options));
    return ApplyModifier(type, std::move(value), /*cut=*/false);
  }

 private:
  bool at_delimiter() const { return !at_end() && absl::StrContains(delimiters_, rest_[0]); }

  const absl::string_view kind_;
  const absl::string_view delimiters_;
  const absl::string_view text_;
  absl::string_view rest_;
};

// Returns nullopt for the word "empty".
absl::StatusOr<std::optional<RangeBounds>> ReadRangeBounds(const Type& subtype,
                                                           const FormatOptions& options,
                                                           TupleReader* reader) {
  if (reader->TakeWord("empty")) return std::nullopt;
  RangeBounds bounds;
  bounds.lower.inclusive = reader->Take("[");
  if (!bounds.lower.inclusive && !reader->Take("("))
    return reader->Malformed("Missing left parenthesis or bracket.");
  ASSIGN_OR_RETURN(bounds.lower.value, reader->ReadPart(subtype, options));
  if (!reader->Take(",")) return reader->Malformed("Missing comma after lower bound.");
  ASSIGN_OR_RETURN(bounds.upper.value, reader->ReadPart(subtype, options));
  bounds.upper.inclusive = reader->Take("]");
  if (!bounds.upper.inclusive && !reader->Take(")")) return reader->Malformed("Too many commas.");
  return bounds;
}

// Adds an estimate of the quotes and backslashes in the text of a value at nesting `level`.
absl::Status CountQuotes(const Datum& value, int level, size_t* count) {
  constexpr int kHarmlessLevels = 2;
  size_t quotes = 1;
  if (level > kHarmlessLevels && value.kind() == Datum::Kind::kText) {
    quotes += static_cast<size_t>(absl::c_count_if(value.text(), IsDoubled));
  }
  *count += quotes << level;
  RETURN_IF_ERROR(CheckValueBytes(*count));
  const bool is_record = value.kind() == Datum::Kind::kRecord;
  if (!is_record && value.kind() != Datum::Kind::kArray) return absl::OkStatus();
  for (const Datum& part : is_record ? value.record().fields : value.array().elements) {
    RETURN_IF_ERROR(CountQuotes(part, level + 1, count));
  }
  return absl::OkStatus();
}

}  // namespace

void AppendRecordText(const Record& record, const FormatOptions& options, std::string* out) {
  const std::vector<RecordField>& fields = FieldsOf(record.type);
  out->push_back('(');
  for (size_t i = 0; i < fields.size(); ++i) {
    if (i > 0) out->push_back(',');
    AppendTuplePart(fields[i].type, record.fields[i], options, out);
  }
  out->push_back(')');
}

absl::Status CheckRecordInput(const Type& type) {
  if (type.definition) return absl::OkStatus();
  return SqlError(sqlstate::kFeatureNotSupported,
                  "input of anonymous composite types is not implemented");
}

absl::Status CheckRecordNesting(const Datum& record) {
  size_t count = 0;
  return CountQuotes(record, 0, &count);
}

absl::StatusOr<Datum> ParseRecord(const Type& type, absl::string_view text,
                                  const FormatOptions& options) {
  RETURN_IF_ERROR(CheckRecordInput(type));
  TupleReader reader("record", ",)", text);
  if (!reader.Take("(")) return reader.Malformed("Missing left parenthesis.");
  Record record{BaseTypeOf(type), {}};
  for (const RecordField& field : FieldsOf(type)) {
    if (!record.fields.empty() && !reader.Take(",")) return reader.Malformed("Too few columns.");
    ASSIGN_OR_RETURN(record.fields.emplace_back(), reader.ReadPart(field.type, options));
  }
  if (!reader.Take(")")) return reader.Malformed("Too many columns.");
  if (!reader.at_end()) return reader.Malformed("Junk after right parenthesis.");
  return Datum(std::move(record));
}

void AppendRangeText(const Type& type, const Datum& value, const FormatOptions& options,
                     std::string* out) {
  const RangeList list(type, &value);
  const bool multi = IsMultirange(type.id);
  if (!multi && list.empty()) return absl::StrAppend(out, "empty");
  if (multi) out->push_back('{');
  for (size_t i = 0; i < list.size(); ++i) {
    const RangeBound lower = list.lower(i), upper = list.upper(i);
    if (i > 0) out->push_back(',');
    out->push_back(lower.inclusive ? '[' : '(');
    AppendTuplePart(list.rules().subtype(), lower.value, options, out, /*in_range=*/true);
    out->push_back(',');
    AppendTuplePart(list.rules().subtype(), upper.value, options, out, /*in_range=*/true);
    out->push_back(upper.inclusive ? ']' : ')');
  }
  if (multi) out->push_back('}');
}

absl::Status CheckRangeInput(const Type& type) {
  if (type.definition || !NeedsDefinition(type.id)) return absl::OkStatus();
  return SqlError(sqlstate::kFeatureNotSupported,
                  "cannot accept a value of type " + TypeName(type));
}

absl::StatusOr<Datum> ParseRange(const Type& type, absl::string_view text,
                                 const FormatOptions& options) {
  RETURN_IF_ERROR(CheckRangeInput(type));
  const RangeRules rules(type);
  TupleReader reader("range", ",)]", text);
  ASSIGN_OR_RETURN(std::optional<RangeBounds> bounds,
                   ReadRangeBounds(rules.subtype(), options, &reader));
  if (!reader.at_end()) {
    return reader.Malformed(bounds ? "Junk after right parenthesis or bracket."
                                   : "Junk after \"empty\" key word.");
  }
  return bounds ? rules.Make(*std::move(bounds)) : EmptyRange();
}

absl::StatusOr<Datum> ParseMultirange(const Type& type, absl::string_view text,
                                      const FormatOptions& options) {
  RETURN_IF_ERROR(CheckRangeInput(type));
  const RangeRules rules(type);
  TupleReader reader("multirange", ",)]", text);
  if (!reader.Take("{")) return reader.Malformed("Missing left brace.");
  reader.SkipBlanks();
  ArrayBuilder ranges;
  for (bool first = true; !reader.Take("}"); first = false) {
    if (!first && !reader.Take(","))
      return reader.Malformed("Expected comma or end of multirange.");
    reader.SkipBlanks();
    ASSIGN_OR_RETURN(std::optional<RangeBounds> bounds,
                     ReadRangeBounds(rules.subtype(), options, &reader));
    reader.SkipBlanks();
    if (!bounds) continue;
    ASSIGN_OR_RETURN(Datum range, rules.Make(*std::move(bounds)));
    RETURN_IF_ERROR(ranges.Add(std::move(range)));
  }
  if (!reader.at_end()) return reader.Malformed("Junk after closing right brace.");
  return MakeMultirange(type, ranges.Finish().elements);
}

}  // namespace sql

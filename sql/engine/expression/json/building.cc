// Makes JSON from SQL values: to_json(), json_build_object(), json_agg() and their relatives.
//
// All of them write text with PostgreSQL's spacing. The jsonb variants then parse that text.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/expression/casts/casts.h"
#include "sql/engine/expression/functions/aggregates/aggregates.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/types/containers/array_shape.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/json/json_text.h"
#include "sql/engine/types/time/datetime_text.h"
#include "sql/engine/types/type_definition.h"
#include "sql/engine/types/value_limit.h"

namespace sql {
namespace {

absl::Status AppendLimitedString(absl::string_view text, std::string* out) {
  constexpr size_t kPieceBytes = 4096;
  out->push_back('"');
  for (size_t at = 0; at < text.size(); at += kPieceBytes) {
    std::string quoted;
    AppendJsonString(text.substr(at, kPieceBytes), &quoted);
    RETURN_IF_ERROR(AppendLimited(out, {absl::string_view(quoted).substr(1, quoted.size() - 2)}));
  }
  return AppendLimited(out, {"\""});
}

class JsonWriter {
 public:
  JsonWriter(const Evaluation& in, std::string* out) : in_(in), out_(out) {}

  // `separator` stands between the outermost entries.
  absl::Status Write(const Type& type, const Datum& value, const char* separator = ",") {
    if (value.is_null()) return AppendLimited(out_, {"null"});
    if (type.array) return WriteArray({type.id}, value.array(), separator);
    if (type.id == TypeId::kRecord) return WriteRecord(value.record(), separator);
    if (!ExtensionOf(type.id).empty() && HasSpecificCast(type, kJsonType))
      return WriteByCast(*FindCast(type, kJsonType).function, value);
    std::string text = TextOf(type, value, in_);
    // JSON numbers cannot be NaN or infinite, so those values become strings.
    const bool is_number = IsNumber(type.id) && absl::ascii_isdigit(text.back());
    if (is_number || type.id == TypeId::kBoolean || type.id == TypeId::kJson ||
        type.id == TypeId::kJsonb) {
      return AppendLimited(out_, {text});
    }
    if (type.id == TypeId::kTimestamp || type.id == TypeId::kTimestamptz) ToSchemaTimestamp(&text);
    return AppendLimitedString(text, out_);
  }

 private:
  absl::Status WriteByCast(const Function& cast, const Datum& value) {
    const Datum* const argument = &value;
    Datum json;
    RETURN_IF_ERROR(cast.plain()(cast, Arguments({&argument, 1}), in_, &json));
    return AppendLimited(out_, {json.text()});
  }

  absl::Status WriteArray(const Type& element, const Array& array, const char* separator) {
    const size_t levels = std::max<size_t>(array.shape.size(), 1);
    out_->append(levels, '[');
    for (size_t i = 0; i < array.elements.size(); ++i) {
      const size_t brackets = BracketsAt(array.shape, i);
      if (i > 0)
        out_->append(brackets, ']')
            .append(brackets + 1 == levels ? separator : ",")
            .append(brackets, '[');
      RETURN_IF_ERROR(Write(element, array.elements[i]));
    }
    out_->append(levels, ']');
    return absl::OkStatus();
  }

  absl::Status WriteRecord(const Record& record, const char* separator) {
    const std::vector<RecordField>& fields = FieldsOf(record.type);
    out_->push_back('{');
    for (size_t i = 0; i < fields.size(); ++i) {
      if (i > 0) out_->append(separator);
      AppendJsonString(fields[i].name, out_);
      out_->push_back(':');
      RETURN_IF_ERROR(Write(fields[i].type, record.fields[i]));
    }
    return AppendLimited(out_, {"}"});
  }

  const Evaluation& in_;
  std::string* const out_;
};

// An optional second argument asks for line breaks.
absl::StatusOr<std::string> ToJson(const Function& self, const Evaluation& in,
                                   Arguments arguments) {
  const bool pretty = arguments.size() > 1 && arguments[1].boolean();
  std::string json;
  RETURN_IF_ERROR(
      JsonWriter(in, &json).Write(self.arguments[0], arguments[0], pretty ? ",\n " : ","));
  return json;
}

absl::StatusOr<Datum> AsDocument(const Type& type, std::string json) {
  if (type.id == TypeId::kJsonb) {
    ASSIGN_OR_RETURN(json, ParseJsonb(json));
  }
  return Datum(std::move(json));
}

// --- Functions whose arguments have been converted to JSON text ---

absl::StatusOr<Datum> ConvertedArgument(const Function& self, const std::string& json) {
  return AsDocument(self.result, json);
}

absl::string_view OrJsonNull(const Datum& json) {
  return json.is_null() ? "null" : absl::string_view(json.text());
}

absl::Status AppendMember(const std::string& key, const Datum& value, std::string* out) {
  const JsonKind kind = JsonKindOf(key);
  if (!IsScalar(kind))
    return SqlError(sqlstate::kInvalidParameter,
                    "key value must be scalar, not array, composite, or json");
  const char* const quote = kind == JsonKind::kString ? "" : "\"";
  return AppendLimited(out,
                       {quote, absl::StripAsciiWhitespace(key), quote, " : ", OrJsonNull(value)});
}

absl::StatusOr<Datum> BuildObject(const Function& self, Arguments values) {
  if (values.size() % 2 != 0) {
    return SqlError({.sqlstate = sqlstate::kInvalidParameter,
                     .message = "argument list must have even number of elements",
                     .hint = absl::StrCat("The arguments of ", self.name,
                                          "() must consist of alternating keys and values.")});
  }
  std::string object = "{";
  for (size_t i = 0; i < values.size(); i += 2) {
    if (values[i].is_null())
      return SqlError(sqlstate::kInvalidParameter,
                      absl::StrCat("argument ", i + 1, " cannot be null"));
    if (i > 0) object += ", ";
    RETURN_IF_ERROR(AppendMember(values[i].text(), values[i + 1], &object));
  }
  return AsDocument(self.result, std::move(object) + "}");
}

absl::StatusOr<Datum> BuildArray(const Function& self, Arguments values) {
  std::string array = "[";
  for (size_t i = 0; i < values.size(); ++i) {
    RETURN_IF_ERROR(AppendLimited(&array, {i == 0 ? "" : ", ", OrJsonNull(values[i])}));
  }
  return AsDocument(self.result, std::move(array) + "]");
}

// Implements json_agg() and json_object_agg().
class JsonCollector : public Accumulator {
 public:
  explicit JsonCollector(const Function& aggregate) : aggregate_(aggregate) {}

  absl::Status Add(absl::Span<const Datum> values) override {
    // Only the overloads for arrays and records name a type. They put each value on a new line.
    const bool new_line = aggregate_.arguments[0] != kUnknownType && !values.back().is_null();
    if (!entries_.empty()) entries_ += new_line ? ", \n " : ", ";
    if (!is_object()) return AppendLimited(&entries_, {OrJsonNull(values.back())});
    const Datum& key = values[values.size() - 2];
    if (key.is_null()) return SqlError(sqlstate::kInvalidParameter, "field name must not be null");
    return AppendMember(key.text(), values.back(), &entries_);
  }
  absl::StatusOr<Datum> Finish() override {
    if (entries_.empty()) return Datum();
    return AsDocument(aggregate_.result, is_object() ? absl::StrCat("{ ", entries_, " }")
                                                     : absl::StrCat("[", entries_, "]"));
  }
  size_t bytes() const override { return sizeof(*this) + entries_.capacity(); }

 private:
  bool is_object() const { return aggregate_.arguments.size() == 2; }

  const Function& aggregate_;
  std::string entries_;
};

// --- json_object() ---

absl::StatusOr<Datum> ObjectOfArrays(const Function& self, const Evaluation& in, const Array& keys,
                                     const Array& values) {
  if (keys.shape.size() > 1 || values.shape.size() > 1 ||
      keys.elements.size() != values.elements.size()) {
    return SqlError(sqlstate::kArraySubscriptError, "mismatched array dimensions");
  }
  std::string object = "{";
  JsonWriter writer(in, &object);
  for (size_t i = 0; i < keys.elements.size(); ++i) {
    if (keys.elements[i].is_null())
      return SqlError(sqlstate::kNullNotAllowed, "null value not allowed for object key");
    if (i > 0) object += ", ";
    RETURN_IF_ERROR(writer.Write(kTextType, keys.elements[i]));
    object += " : ";
    RETURN_IF_ERROR(writer.Write(kTextType, values.elements[i]));
  }
  return AsDocument(self.result, std::move(object) + "}");
}

absl::StatusOr<Datum> ObjectOfPairs(const Function& self, const Evaluation& in,
                                    const Array& pairs) {
  if (pairs.shape.size() > 2 || (pairs.shape.size() == 2 && pairs.shape[1].length != 2)) {
    return SqlError(sqlstate::kArraySubscriptError, "array must have two columns");
  }
  if (pairs.elements.size() % 2 != 0)
    return SqlError(sqlstate::kArraySubscriptError, "array must have even number of elements");
  Array keys, values;
  for (size_t i = 0; i < pairs.elements.size(); ++i)
    (i % 2 == 0 ? keys : values).elements.push_back(pairs.elements[i]);
  return ObjectOfArrays(self, in, keys, values);
}

constexpr FunctionEntry kJsonBuildingFunctions[] = {
    {"row_to_json(record, bool?) json", Wrap<ToJson>, kStable},
    {"array_to_json(T[], bool?) json", Wrap<ToJson>, kStable},
    {"to_json(any) json", Wrap<ConvertedArgument>, kStable | kTakesJson},
    {"json_build_object() json", Wrap<BuildObject>},
    {"json_build_object(any...) json", Wrap<BuildObject>, kStable | kTakesNulls | kTakesJson},
    {"json_build_array() json", Wrap<BuildArray>},
    {"json_build_array(any...) json", Wrap<BuildArray>, kStable | kTakesNulls | kTakesJson},
    {"json_object(text[]) json", Wrap<ObjectOfPairs>},
    {"json_object(text[], text[]) json", Wrap<ObjectOfArrays>},

    {"to_jsonb(any) jsonb", Wrap<ConvertedArgument>, kStable | kTakesJson},
    {"jsonb_build_object() jsonb", Wrap<BuildObject>},
    {"jsonb_build_object(any...) jsonb", Wrap<BuildObject>, kStable | kTakesNulls | kTakesJson},
    {"jsonb_build_array() jsonb", Wrap<BuildArray>},
    {"jsonb_build_array(any...) jsonb", Wrap<BuildArray>, kStable | kTakesNulls | kTakesJson},
    {"jsonb_object(text[]) jsonb", Wrap<ObjectOfPairs>},
    {"jsonb_object(text[], text[]) jsonb", Wrap<ObjectOfArrays>},
};

constexpr FunctionEntry kJsonAggregates[] = {
    {"json_agg(record) json", Make<JsonCollector>, kCollects | kTakesJson},
    {"json_agg(T[]) json", Make<JsonCollector>, kCollects | kTakesJson},
    {"json_agg(any) json", Make<JsonCollector>, kCollects | kTakesJson},
    {"json_object_agg(any, any) json", Make<JsonCollector>, kCollects | kTakesJson},

    {"jsonb_agg(any) jsonb", Make<JsonCollector>, kCollects | kTakesJson},
    {"jsonb_object_agg(any, any) jsonb", Make<JsonCollector>, kCollects | kTakesJson},
};

}  // namespace

FunctionEntries JsonBuildingFunctions() { return kJsonBuildingFunctions; }
FunctionEntries JsonAggregates() { return kJsonAggregates; }

const Function* JsonFunction(const Type& type) {
  static const std::vector<Function>* const functions = [] {
    auto* const made = new std::vector<Function>;
    for (int id = 0; id <= static_cast<int>(kLastTypeId); ++id) {
      for (const bool array : {false, true}) {
        made->push_back({.name = "to_json",
                         .arguments = {{static_cast<TypeId>(id), array}},
                         .result = kTextType,
                         .body = Wrap<ToJson>,
                         .volatility = Volatility::kStable});
      }
    }
    return made;
  }();
  return &(*functions)[2 * static_cast<size_t>(type.id) + type.array];
}

}  // namespace sql

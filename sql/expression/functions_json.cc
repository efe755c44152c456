// Formats values as JSON: to_json(), json_build_object() and json_build_array(). There is no json
// type, so they return text.
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "runtime/status_macros.h"
#include "sql/expression/casts.h"
#include "sql/expression/registry.h"
#include "sql/expression/wrap.h"
#include "sql/types/error.h"
#include "sql/types/value_limit.h"

namespace sql {
namespace {

absl::Status AppendQuoted(absl::string_view text, std::string* out) {
  constexpr absl::string_view kEscaped = "\b\f\n\r\t\"\\", kLetters = "bfnrt\"\\";
  out->push_back('"');
  for (const char c : text) {
    RETURN_IF_ERROR(CheckValueBytes(out->size()));
    if (const size_t at = kEscaped.find(c); at != absl::string_view::npos) {
      out->push_back('\\');
      out->push_back(kLetters[at]);
    } else if (static_cast<uint8_t>(c) < 0x20) {
      absl::StrAppendFormat(out, "\\u%04x", static_cast<uint8_t>(c));
    } else {
      out->push_back(c);
    }
  }
  return AppendLimited(out, {"\""});
}

// Changes the text of a timestamp to the form of XML Schema: 2020-01-01T00:00:00+00:00.
void ToSchemaTimestamp(std::string* text) {
  const size_t blank = text->find(' ');
  if (blank == std::string::npos) return;
  (*text)[blank] = 'T';
  const size_t sign = text->find_first_of("+-", blank);
  if (sign != std::string::npos && text->find(':', sign) == std::string::npos)
    text->insert(sign + 3, ":00");
}

absl::Status AppendJson(const Type& type, const Datum& value, const Evaluation& in,
                        std::string* out) {
  if (value.is_null()) {
    return AppendLimited(out, {"null"});
  }
  if (type.array) {
    const char* separator = "";
    out->push_back('[');
    for (const Datum& element : value.array().elements) {
      out->append(std::exchange(separator, ","));
      RETURN_IF_ERROR(AppendJson({type.id}, element, in, out));
    }
    return AppendLimited(out, {"]"});
  }
  if (type.id == TypeId::kBoolean) {
    return AppendLimited(out, {value.boolean() ? "true" : "false"});
  }
  std::string text = WriteText(type, value, in);
  // JSON numbers cannot be NaN or infinite, so those values become strings.
  if (IsNumber(type.id) && text != "NaN" && !absl::StrContains(text, "Infinity")) {
    return AppendLimited(out, {text});
  }
  if (type.id == TypeId::kTimestamp || type.id == TypeId::kTimestamptz) ToSchemaTimestamp(&text);
  return AppendQuoted(text, out);
}

absl::StatusOr<std::string> ToJson(const Function& self, const Evaluation& in, const Datum& value) {
  std::string json;
  RETURN_IF_ERROR(AppendJson(self.arguments[0], value, in, &json));
  return json;
}

absl::string_view Value(const Datum& json) {
  return json.is_null() ? "null" : absl::string_view(json.text());
}

absl::StatusOr<std::string> BuildObject(Arguments values) {
  if (values.size() % 2 != 0) {
    return SqlError({.sqlstate = sqlstate::kInvalidParameter,
                     .message = "argument list must have even number of elements",
                     .hint =
                         "The arguments of json_build_object() must consist of alternating keys "
                         "and values."});
  }
  std::string object = "{";
  for (size_t i = 0; i < values.size(); i += 2) {
    if (values[i].is_null()) {
      return SqlError(sqlstate::kInvalidParameter,
                      absl::StrCat("argument ", i + 1, " cannot be null"));
    }
    const std::string& key = values[i].text();
    RETURN_IF_ERROR(AppendLimited(&object, {i == 0 ? "" : ", "}));
    if (absl::StartsWith(key, "\"")) {
      RETURN_IF_ERROR(AppendLimited(&object, {key}));
    } else if (absl::StartsWith(key, "[")) {
      return SqlError(sqlstate::kInvalidParameter,
                      "key value must be scalar, not array, composite, or json");
    } else {
      RETURN_IF_ERROR(AppendQuoted(key, &object));
    }
    RETURN_IF_ERROR(AppendLimited(&object, {" : ", Value(values[i + 1])}));
  }
  return std::move(object) + "}";
}

absl::StatusOr<std::string> BuildArray(Arguments values) {
  std::string array = "[";
  for (size_t i = 0; i < values.size(); ++i) {
    RETURN_IF_ERROR(AppendLimited(&array, {i == 0 ? "" : ", ", Value(values[i])}));
  }
  return std::move(array) + "]";
}

// Implements to_json(), whose argument has already been converted to JSON.
std::string Unchanged(const std::string& json) { return json; }

constexpr FunctionEntry kJsonFunctions[] = {
    {"to_json(any) text", Wrap<Unchanged>, kStable | kTakesJson},
    {"json_build_object(any...) text", Wrap<BuildObject>, kStable | kTakesNulls | kTakesJson},
    {"json_build_array(any...) text", Wrap<BuildArray>, kStable | kTakesNulls | kTakesJson},
};

}  // namespace

FunctionEntries JsonFunctions() { return kJsonFunctions; }

const Function* JsonFunction(const Type& type) {
  using Functions = std::map<std::pair<TypeId, bool>, Function>;
  static const Functions* const functions = [] {
    auto* const made = new Functions;
    for (const TypeId id : ElementTypes()) {
      for (const bool array : {false, true}) {
        made->emplace(std::pair(id, array), Function{.name = "to_json",
                                                     .arguments = {{id, array}},
                                                     .result = kTextType,
                                                     .evaluate = Wrap<ToJson>,
                                                     .volatility = Volatility::kStable});
      }
    }
    return made;
  }();
  return &functions->at({type.id, type.array});
}

}  // namespace sql

// Takes json and jsonb apart: the operators -> and #>, json_each(), json_to_record(), and casts.
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/expression/casts/casts.h"
#include "sql/engine/expression/json/document.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/types/containers/array_shape.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/json/json_text.h"
#include "sql/engine/types/type_definition.h"
#include "sql/engine/types/value_limit.h"

namespace sql {
namespace {

JsonDocument DocumentOf(const Function& self, absl::string_view bytes) {
  const TypeId type = self.arguments[0].id;
  return {type, type == TypeId::kJson ? absl::StripAsciiWhitespace(bytes) : bytes};
}

absl::StatusOr<Datum> AsResult(const Function& self, const JsonDocument::Found& found) {
  RETURN_IF_ERROR(found.status());
  return *found ? (*found)->To(self.result.id) : Datum();
}

absl::Status RequireKind(const Function& self, JsonDocument document, JsonKind kind) {
  if (document.kind() == kind) return absl::OkStatus();
  return SqlError(sqlstate::kInvalidParameter,
                  absl::StrCat("cannot call ", self.name, " on a non-", JsonKindName(kind)));
}

absl::StatusOr<Datum> JsonMember(const Function& self, const std::string& json,
                                 const std::string& key) {
  return AsResult(self, DocumentOf(self, json).Member(key));
}
absl::StatusOr<Datum> JsonElement(const Function& self, const std::string& json, int64_t index) {
  return AsResult(self, DocumentOf(self, json).Element(index));
}
absl::StatusOr<Datum> JsonAtPath(const Function& self, const std::string& json, const Array& path) {
  std::optional<JsonDocument> found = DocumentOf(self, json);
  for (const Datum& step : path.elements) {
    if (!found || step.is_null()) return Datum();
    ASSIGN_OR_RETURN(found, found->Follow(step.text()));
  }
  return AsResult(self, found);
}
absl::StatusOr<Datum> JsonAtSteps(const Function& self, const std::string& json,
                                  Arguments arguments) {
  Array path;
  for (size_t i = 1; i < arguments.size(); ++i) path.elements.push_back(arguments[i]);
  return JsonAtPath(self, json, path);
}

std::string JsonTypeOf(const Function& self, const std::string& json) {
  return JsonKindName(DocumentOf(self, json).kind());
}

absl::StatusOr<int64_t> JsonArrayLength(const Function& self, const std::string& json) {
  const JsonDocument document = DocumentOf(self, json);
  if (document.kind() == JsonKind::kArray) return document.Size();
  return SqlError(sqlstate::kInvalidParameter,
                  absl::StrCat("cannot get array length of a ",
                               IsScalar(document.kind()) ? "scalar" : "non-array"));
}

absl::Status AppendWithoutNulls(JsonDocument document, std::string* out) {
  if (document.kind() == JsonKind::kString) {
    ASSIGN_OR_RETURN(const Datum text, document.To(TypeId::kText));
    AppendJsonString(text.text(), out);
    return CheckValueBytes(out->size());
  }
  if (IsScalar(document.kind())) return AppendLimited(out, {document.Json()});
  const bool is_object = document.kind() == JsonKind::kObject;
  const char* separator = "";
  out->push_back(is_object ? '{' : '[');
  RETURN_IF_ERROR(document.Visit([&](absl::string_view key, JsonDocument value) {
    if (is_object && value.kind() == JsonKind::kNull) return absl::OkStatus();
    out->append(std::exchange(separator, ","));
    if (is_object) {
      AppendJsonString(key, out);
      out->push_back(':');
    }
    return AppendWithoutNulls(value, out);
  }));
  return AppendLimited(out, {is_object ? "}" : "]"});
}
absl::StatusOr<Datum> StripNulls(const Function& self, const std::string& json) {
  std::string stripped;
  RETURN_IF_ERROR(AppendWithoutNulls(DocumentOf(self, json), &stripped));
  return JsonDocument(TypeId::kJson, stripped).To(self.result.id);
}

// --- Sets ---

absl::StatusOr<Array> MapEntries(
    const Function& self, JsonDocument document, JsonKind kind,
    absl::FunctionRef<absl::StatusOr<Datum>(absl::string_view key, JsonDocument value)> convert) {
  RETURN_IF_ERROR(RequireKind(self, document, kind));
  ArrayBuilder rows;
  RETURN_IF_ERROR(document.Visit([&](absl::string_view key, JsonDocument value) -> absl::Status {
    ASSIGN_OR_RETURN(Datum row, convert(key, value));
    return rows.Add(std::move(row));
  }));
  return rows.Finish();
}

absl::StatusOr<Array> JsonElements(const Function& self, const std::string& json) {
  return MapEntries(
      self, DocumentOf(self, json), JsonKind::kArray,
      [&](absl::string_view, JsonDocument value) { return value.To(self.result.id); });
}
absl::StatusOr<Array> JsonKeys(const Function& self, const std::string& json) {
  return MapEntries(self, DocumentOf(self, json), JsonKind::kObject,
                    [](absl::string_view key, JsonDocument) { return Datum(std::string(key)); });
}
absl::StatusOr<Array> JsonMembers(const Function& self, const std::string& json) {
  const Type& type = self.result;
  const auto to_row = [&](absl::string_view key, JsonDocument value) -> absl::StatusOr<Datum> {
    ASSIGN_OR_RETURN(Datum converted, value.To(FieldsOf(type)[1].type.id));
    return Datum(Record{type, {Datum(std::string(key)), std::move(converted)}});
  };
  return MapEntries(self, DocumentOf(self, json), JsonKind::kObject, to_row);
}

// --- Records ---

// Converts JSON to values of SQL types. `base` supplies the fields that an object lacks.
class Populator {
 public:
  Populator(const Function& self, const Evaluation& in) : self_(self), in_(in) {}

  absl::StatusOr<Datum> ToRecord(const Type& type, JsonDocument object, const Datum& base) const {
    if (!type.definition) {
      return SqlError(
          {.sqlstate = sqlstate::kFeatureNotSupported,
           .message = absl::StrCat("could not determine row type for result of ", self_.name),
           .hint = "Call the function in the FROM clause with a column definition list."});
    }
    RETURN_IF_ERROR(RequireKind(self_, object, JsonKind::kObject));
    const std::vector<RecordField>& fields = FieldsOf(type);
    const auto same_type = [](const RecordField& a, const RecordField& b) {
      return SameKind(a.type, b.type);
    };
    if (!base.is_null() && !absl::c_equal(fields, FieldsOf(base.record().type), same_type)) {
      return SqlError(sqlstate::kDatatypeMismatch,
                      "function return row and query-specified return row do not match");
    }
    Row values = base.is_null() ? Row(fields.size()) : base.record().fields;
    for (size_t i = 0; i < fields.size(); ++i) {
      ASSIGN_OR_RETURN(const std::optional<JsonDocument> member, object.Member(fields[i].name));
      if (!member) continue;
      ASSIGN_OR_RETURN(values[i], ToValue(fields[i].type, *member, values[i]));
    }
    return Datum(Record{BaseTypeOf(type), std::move(values)});
  }

 private:
  absl::StatusOr<Datum> ToValue(const Type& type, JsonDocument json, const Datum& base) const {
    if (json.kind() == JsonKind::kNull) return Datum();
    if (SameKind(type, kJsonType) && json.kind() == JsonKind::kString) {
      // PostgreSQL normalizes the escapes of a string here.
      ASSIGN_OR_RETURN(const Datum string, json.To(TypeId::kJsonb));
      return Datum(JsonbText(Jsonb(string.text())));
    }
    if (SameKind(type, kJsonType) || SameKind(type, kJsonbType)) return json.To(type.id);
    if (json.kind() != JsonKind::kString) {
      if (type.array) return ToArray(type, json);
      if (type.id == TypeId::kRecord) return ToRecord(type, json, base);
    }
    ASSIGN_OR_RETURN(const Datum text, json.To(TypeId::kText));
    ASSIGN_OR_RETURN(Datum value, ReadText(type, text.text(), in_));
    return ApplyModifier(type, std::move(value), /*cut=*/false);
  }

  absl::StatusOr<Datum> ToArray(const Type& type, JsonDocument json) const {
    if (json.kind() != JsonKind::kArray)
      return SqlError(sqlstate::kInvalidText, "expected JSON array");
    ASSIGN_OR_RETURN(const std::optional<JsonDocument> first, json.Element(0));
    const bool nested = first && first->kind() == JsonKind::kArray;
    const auto convert = [&](absl::string_view, JsonDocument element) {
      return nested ? ToArray(type, element) : ToValue(ElementTypeOf(type), element, Datum());
    };
    ASSIGN_OR_RETURN(Array array, MapEntries(self_, json, JsonKind::kArray, convert));
    if (!nested) return Datum(std::move(array));
    if (absl::c_all_of(array.elements,
                       [](const Datum& slice) { return slice.array().elements.empty(); }))
      return Datum(Array());
    absl::StatusOr<Datum> stacked(StackArrays(array.elements));
    if (!HasState(stacked.status(), sqlstate::kArraySubscriptError)) return stacked;
    return SqlError(sqlstate::kInvalidText, "malformed JSON array");
  }

  const Function& self_;
  const Evaluation& in_;
};

// The document is the last argument. A base record may precede it.
absl::StatusOr<Datum> Populate(const Function& self, const Evaluation& in, Arguments arguments) {
  const Datum base = arguments.size() > 1 ? arguments[0] : Datum();
  const Datum& json = arguments[arguments.size() - 1];
  if (json.is_null()) return self.returns_set ? Datum() : base;
  const JsonDocument document(self.arguments.back().id, json.text());
  const Type type = ElementTypeOf(arguments.result_type());
  const auto convert = [&](absl::string_view, JsonDocument object) {
    return Populator(self, in).ToRecord(type, object, base);
  };
  if (!self.returns_set) return convert("", document);
  return absl::StatusOr<Datum>(MapEntries(self, document, JsonKind::kArray, convert));
}

// --- Casts ---

absl::StatusOr<Datum> ToOtherJson(const Function& self, const std::string& json) {
  return DocumentOf(self, json).To(self.result.id);
}

absl::StatusOr<Datum> JsonbToScalar(const Function& self, const std::string& bytes) {
  const Jsonb value(bytes);
  const bool is_number = value.kind() == JsonKind::kNumber;
  if (IsNumber(self.result.id) ? !is_number : value.kind() != JsonKind::kBoolean) {
    return SqlError(
        sqlstate::kInvalidParameter,
        absl::StrCat("cannot cast jsonb ", is_number ? "numeric" : JsonKindName(value.kind()),
                     " to type ", TypeName(self.result)));
  }
  if (IsInteger(self.result.id))
    return absl::StatusOr<Datum>(value.number().ToInteger(self.result.id));
  return FromText(self.result, value.text(), {});
}

constexpr FunctionEntry kJsonReadingFunctions[] = {
    {"->(json, text) json", Wrap<JsonMember>},
    {"->(json, int4) json", Wrap<JsonElement>},
    {"->>(json, text) text", Wrap<JsonMember>},
    {"->>(json, int4) text", Wrap<JsonElement>},
    {"#>(json, text[]) json", Wrap<JsonAtPath>},
    {"#>>(json, text[]) text", Wrap<JsonAtPath>},
    {"json_extract_path(json, text...) json", Wrap<JsonAtSteps>},
    {"json_extract_path_text(json, text...) text", Wrap<JsonAtSteps>},
    {"json_typeof(json) text", Wrap<JsonTypeOf>},
    {"json_array_length(json) int4", Wrap<JsonArrayLength>},
    {"json_strip_nulls(json) json", Wrap<StripNulls>},
    {"json_array_elements(json) setof value json", Wrap<JsonElements>},
    {"json_array_elements_text(json) setof value text", Wrap<JsonElements>},
    {"json_object_keys(json) setof text", Wrap<JsonKeys>},
    {"json_each(json) setof key text, value json", Wrap<JsonMembers>},
    {"json_each_text(json) setof key text, value text", Wrap<JsonMembers>},
    {"json_to_record(json) record", Wrap<Populate>, kStable},
    {"json_to_recordset(json) setof record", Wrap<Populate>, kStable},
    {"json_populate_record(record, json) record", Wrap<Populate>,
     kStable | kTakesNulls | kMakesFields},
    {"json_populate_recordset(record, json) setof record", Wrap<Populate>,
     kStable | kTakesNulls | kMakesFields},

    {"->(jsonb, text) jsonb", Wrap<JsonMember>},
    {"->(jsonb, int4) jsonb", Wrap<JsonElement>},
    {"->>(jsonb, text) text", Wrap<JsonMember>},
    {"->>(jsonb, int4) text", Wrap<JsonElement>},
    {"#>(jsonb, text[]) jsonb", Wrap<JsonAtPath>},
    {"#>>(jsonb, text[]) text", Wrap<JsonAtPath>},
    {"jsonb_extract_path(jsonb, text...) jsonb", Wrap<JsonAtSteps>},
    {"jsonb_extract_path_text(jsonb, text...) text", Wrap<JsonAtSteps>},
    {"jsonb_typeof(jsonb) text", Wrap<JsonTypeOf>},
    {"jsonb_array_length(jsonb) int4", Wrap<JsonArrayLength>},
    {"jsonb_strip_nulls(jsonb) jsonb", Wrap<StripNulls>},
    {"jsonb_array_elements(jsonb) setof value jsonb", Wrap<JsonElements>},
    {"jsonb_array_elements_text(jsonb) setof value text", Wrap<JsonElements>},
    {"jsonb_object_keys(jsonb) setof text", Wrap<JsonKeys>},
    {"jsonb_each(jsonb) setof key text, value jsonb", Wrap<JsonMembers>},
    {"jsonb_each_text(jsonb) setof key text, value text", Wrap<JsonMembers>},
    {"jsonb_to_record(jsonb) record", Wrap<Populate>, kStable},
    {"jsonb_to_recordset(jsonb) setof record", Wrap<Populate>, kStable},
    {"jsonb_populate_record(record, jsonb) record", Wrap<Populate>,
     kStable | kTakesNulls | kMakesFields},
    {"jsonb_populate_recordset(record, jsonb) setof record", Wrap<Populate>,
     kStable | kTakesNulls | kMakesFields},
};

constexpr CastEntry kJsonCasts[] = {
    {"jsonb(json) jsonb", Wrap<ToOtherJson>, CastContext::kAssignment},
    {"json(jsonb) json", Wrap<ToOtherJson>, CastContext::kAssignment},
    {"bool(jsonb) bool", Wrap<JsonbToScalar>, CastContext::kExplicit},
    {"int2(jsonb) int2", Wrap<JsonbToScalar>, CastContext::kExplicit},
    {"int4(jsonb) int4", Wrap<JsonbToScalar>, CastContext::kExplicit},
    {"int8(jsonb) int8", Wrap<JsonbToScalar>, CastContext::kExplicit},
    {"float4(jsonb) float4", Wrap<JsonbToScalar>, CastContext::kExplicit},
    {"float8(jsonb) float8", Wrap<JsonbToScalar>, CastContext::kExplicit},
    {"numeric(jsonb) numeric", Wrap<JsonbToScalar>, CastContext::kExplicit},
};

}  // namespace

FunctionEntries JsonReadingFunctions() { return kJsonReadingFunctions; }
absl::Span<const CastEntry> JsonCasts() { return kJsonCasts; }

}  // namespace sql

#include "sql/extensions/hstore/hstore_functions.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/ascii.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/expression/casts/casts.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/expression/terms/term_query.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/types/containers/array_shape.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/json/json_text.h"
#include "sql/engine/types/type_definition.h"
#include "sql/extensions/hstore/extension.h"
#include "sql/extensions/hstore/hstore.h"

namespace sql {
namespace {

// --- Making ---

absl::Status AddHstorePair(const Datum& key, const Datum& value, HstorePairs* pairs) {
  if (key.is_null())
    return SqlError(sqlstate::kNullNotAllowed, "null value not allowed for hstore key");
  pairs->emplace_back(key.text(), value);
  return absl::OkStatus();
}

absl::Status WrongHstoreArray(absl::string_view message) {
  return SqlError(sqlstate::kArraySubscriptError, message);
}

absl::StatusOr<Datum> HstoreOfPair(const Datum& key, const Datum& value) {
  if (key.is_null()) return Datum();
  return MakeHstore({{key.text(), value}});
}

// The array has keys and values in turn, or is a matrix of two columns.
absl::StatusOr<Datum> HstoreOfArray(const Array& array) {
  const ArrayShape shape = ShapeOf(array);
  if (shape.size() > 2) return WrongHstoreArray("wrong number of array subscripts");
  if (shape.size() == 2 && shape[1].length != 2)
    return WrongHstoreArray("array must have two columns");
  if (array.elements.size() % 2 != 0)
    return WrongHstoreArray("array must have even number of elements");
  HstorePairs pairs;
  for (size_t i = 0; i < array.elements.size(); i += 2)
    RETURN_IF_ERROR(AddHstorePair(array.elements[i], array.elements[i + 1], &pairs));
  return MakeHstore(pairs);
}

absl::StatusOr<Datum> HstoreOfArrays(const Datum& keys, const Datum& values) {
  if (keys.is_null()) return Datum();
  const ArrayShape shape = ShapeOf(keys.array());
  const ArrayShape of_values = values.is_null() ? shape : ShapeOf(values.array());
  if (shape.size() > 1 || of_values.size() > 1)
    return WrongHstoreArray("wrong number of array subscripts");
  if (shape != of_values) return WrongHstoreArray("arrays must have same bounds");
  HstorePairs pairs;
  for (const Datum& key : keys.array().elements) {
    const Datum value = values.is_null() ? Datum() : values.array().elements[pairs.size()];
    RETURN_IF_ERROR(AddHstorePair(key, value, &pairs));
  }
  return MakeHstore(pairs);
}

absl::StatusOr<Datum> HstoreOfRecord(const Evaluation& in, const Datum& record) {
  HstorePairs pairs;
  for (const RecordField& field : FieldsOf(record.record().type)) {
    const Datum& value = record.record().fields[pairs.size()];
    pairs.emplace_back(field.name,
                       value.is_null() ? value : Datum(WriteText(field.type, value, in)));
  }
  return MakeHstore(pairs);
}

// --- Reading ---

Datum ValueInHstore(const std::string& hstore, const std::string& key) {
  const std::optional<Jsonb> found = Jsonb(hstore).Find(key);
  return found ? HstoreValue(*found) : Datum();
}

Array ValuesInHstore(const std::string& hstore, const Array& keys) {
  Array values = keys;
  for (Datum& each : values.elements) {
    if (!each.is_null()) each = ValueInHstore(hstore, each.text());
  }
  return values;
}

bool ExistsInHstore(const std::string& hstore, const std::string& key) {
  return Jsonb(hstore).Find(key).has_value();
}

bool IsDefinedInHstore(const std::string& hstore, const std::string& key) {
  return !ValueInHstore(hstore, key).is_null();
}

template <bool kAll>
bool KeysExistInHstore(const std::string& hstore, const Array& keys) {
  for (const Datum& key : keys.elements) {
    if (!key.is_null() && ExistsInHstore(hstore, key.text()) != kAll) return !kAll;
  }
  return kAll;
}

bool HasHstorePair(Jsonb hstore, absl::string_view key, Jsonb value) {
  const std::optional<Jsonb> found = hstore.Find(key);
  return found && found->bytes() == value.bytes();
}

bool HstoreContains(const std::string& whole, const std::string& part) {
  const Jsonb wanted(part);
  for (size_t i = 0; i < wanted.size(); ++i) {
    if (!HasHstorePair(Jsonb(whole), wanted.key(i), wanted.value(i))) return false;
  }
  return true;
}

bool HstoreIsContained(const std::string& part, const std::string& whole) {
  return HstoreContains(whole, part);
}

template <bool kKeys, bool kValues>
Array ListOfHstore(const std::string& bytes) {
  const Jsonb hstore(bytes);
  Array list;
  for (size_t i = 0; i < hstore.size(); ++i) {
    if (kKeys) list.elements.emplace_back(std::string(hstore.key(i)));
    if (kValues) list.elements.push_back(HstoreValue(hstore.value(i)));
  }
  return list;
}

absl::StatusOr<Array> MatrixOfHstore(const std::string& hstore) {
  const auto pairs = static_cast<int32_t>(Jsonb(hstore).size());
  if (pairs == 0) return Array();
  return Reshaped(ListOfHstore<true, true>(hstore), {{.length = pairs}, {.length = 2}});
}

Array RowsOfHstore(const Function& self, const std::string& bytes) {
  const Jsonb hstore(bytes);
  Array rows;
  for (size_t i = 0; i < hstore.size(); ++i) {
    rows.elements.emplace_back(
        Record{self.result, {Datum(std::string(hstore.key(i))), HstoreValue(hstore.value(i))}});
  }
  return rows;
}

// Replaces the fields of a record that the hstore has keys for.
absl::StatusOr<Datum> PopulateFromHstore(const Evaluation& in, const Datum& base,
                                         const Datum& hstore, Arguments call) {
  if (hstore.is_null()) return base;
  const Type type = base.is_null() ? BaseTypeOf(call.result_type()) : base.record().type;
  if (!type.definition)
    return SqlError(sqlstate::kDatatypeMismatch, "first argument must be a rowtype");
  const std::vector<RecordField>& fields = FieldsOf(type);
  Row values = base.is_null() ? Row(fields.size()) : base.record().fields;
  for (size_t i = 0; i < fields.size(); ++i) {
    const std::optional<Jsonb> found = Jsonb(hstore.text()).Find(fields[i].name);
    if (!found) continue;
    values[i] = Datum();
    if (found->kind() == JsonKind::kNull) continue;
    ASSIGN_OR_RETURN(Datum read, ReadText(fields[i].type, found->text(), in));
    ASSIGN_OR_RETURN(values[i], ApplyModifier(fields[i].type, std::move(read), /*cut=*/false));
  }
  return Datum(Record{type, std::move(values)});
}

// --- Changing ---

absl::StatusOr<std::string> FilterHstore(
    const std::string& bytes, absl::FunctionRef<bool(absl::string_view key, Jsonb value)> keep) {
  const Jsonb hstore(bytes);
  JsonbBuilder kept(JsonKind::kObject);
  for (size_t i = 0; i < hstore.size(); ++i) {
    if (keep(hstore.key(i), hstore.value(i))) kept.Add(hstore.key(i), hstore.value(i));
  }
  return std::move(kept).Finish();
}

absl::StatusOr<std::string> HstoreWithoutKey(const std::string& hstore, const std::string& key) {
  return FilterHstore(hstore, [&key](absl::string_view own, Jsonb) { return own != key; });
}

template <bool kKeepListed>
absl::StatusOr<std::string> SelectHstoreKeys(const std::string& hstore, const Array& keys) {
  std::set<absl::string_view> listed;
  for (const Datum& key : keys.elements) {
    if (!key.is_null()) listed.insert(key.text());
  }
  return FilterHstore(hstore, [&listed](absl::string_view key, Jsonb) {
    return listed.contains(key) == kKeepListed;
  });
}

absl::StatusOr<std::string> HstoreWithoutPairs(const std::string& hstore,
                                               const std::string& pairs) {
  return FilterHstore(hstore, [&pairs](absl::string_view key, Jsonb value) {
    return !HasHstorePair(Jsonb(pairs), key, value);
  });
}

absl::StatusOr<std::string> MergeHstores(const std::string& old, const std::string& changes) {
  JsonbBuilder merged(JsonKind::kObject);
  merged.AddAllOf(Jsonb(old));
  merged.AddAllOf(Jsonb(changes));
  return std::move(merged).Finish();
}

// --- JSON ---

absl::StatusOr<Datum> HstoreAsJson(const Function& self, const Datum& hstore) {
  return self.result.id == TypeId::kJsonb ? hstore : Datum(JsonbText(Jsonb(hstore.text())));
}

bool IsJsonNumber(absl::string_view text) {
  const auto is_digit = [](char c) { return absl::ascii_isdigit(static_cast<unsigned char>(c)); };
  return !text.empty() && (text[0] == '-' || is_digit(text[0])) && is_digit(text.back()) &&
         CheckJson(text).ok();
}

// Values that look like numbers become numbers, and t and f become booleans.
absl::StatusOr<std::string> HstoreAsLooseJson(const Function& self, const std::string& bytes) {
  const Jsonb hstore(bytes);
  std::string json = "{";
  for (size_t i = 0; i < hstore.size(); ++i) {
    const absl::string_view text = hstore.value(i).text();
    if (i > 0) json += ", ";
    AppendJsonString(hstore.key(i), &json);
    json += ": ";
    if (text == "t" || text == "f") {
      json += text == "t" ? "true" : "false";
    } else {
      json += IsJsonNumber(text) ? std::string(text) : JsonbText(hstore.value(i));
    }
  }
  json += "}";
  if (self.result.id == TypeId::kJsonb) return ParseJsonb(json);
  return json;
}

constexpr unsigned kPopulates = kStable | kTakesNulls | kMakesFields;

constexpr FunctionEntry kHstoreFunctions[] = {
    {"->(hstore, text) text", Wrap<ValueInHstore>},
    {"->(hstore, text[]) text[]", Wrap<ValuesInHstore>},
    {"||(hstore, hstore) hstore", Wrap<MergeHstores>},
    // An hstore is held as a jsonb object, so it has the same terms in an index.
    {"?(hstore, text) bool", Wrap<ExistsInHstore>, 0, runtime::Level::k1, &kJsonbKeySupport},
    {"?&(hstore, text[]) bool", Wrap<KeysExistInHstore<true>>, 0, runtime::Level::k1,
     &kJsonbAllKeysSupport},
    {"?|(hstore, text[]) bool", Wrap<KeysExistInHstore<false>>, 0, runtime::Level::k1,
     &kJsonbAnyKeySupport},
    {"@>(hstore, hstore) bool", Wrap<HstoreContains>, 0, runtime::Level::k1,
     &kJsonbContainsSupport},
    {"<@(hstore, hstore) bool", Wrap<HstoreIsContained>, 0, runtime::Level::k1,
     &kJsonbContainedSupport},
    {"-(hstore, text) hstore", Wrap<HstoreWithoutKey>},
    {"-(hstore, text[]) hstore", Wrap<SelectHstoreKeys<false>>},
    {"-(hstore, hstore) hstore", Wrap<HstoreWithoutPairs>},
    {"#=(record, hstore) record", Wrap<PopulateFromHstore>, kPopulates},
    {"%%(hstore) text[]", Wrap<ListOfHstore<true, true>>},
    {"%#(hstore) text[]", Wrap<MatrixOfHstore>},
    {"hstore(record) hstore", Wrap<HstoreOfRecord>, kStable | kTakesFields},
    {"hstore(text[]) hstore", Wrap<HstoreOfArray>},
    {"hstore(text[], text[]) hstore", Wrap<HstoreOfArrays>, kTakesNulls},
    {"hstore(text, text) hstore", Wrap<HstoreOfPair>, kTakesNulls},
    {"akeys(hstore) text[]", Wrap<ListOfHstore<true, false>>},
    {"skeys(hstore) setof text", Wrap<ListOfHstore<true, false>>},
    {"avals(hstore) text[]", Wrap<ListOfHstore<false, true>>},
    {"svals(hstore) setof text", Wrap<ListOfHstore<false, true>>},
    {"each(hstore) setof key text, value text", Wrap<RowsOfHstore>},
    {"hstore_to_array(hstore) text[]", Wrap<ListOfHstore<true, true>>},
    {"hstore_to_matrix(hstore) text[]", Wrap<MatrixOfHstore>},
    {"hstore_to_json(hstore) json", Wrap<HstoreAsJson>},
    {"hstore_to_jsonb(hstore) jsonb", Wrap<HstoreAsJson>},
    {"hstore_to_json_loose(hstore) json", Wrap<HstoreAsLooseJson>},
    {"hstore_to_jsonb_loose(hstore) jsonb", Wrap<HstoreAsLooseJson>},
    {"slice(hstore, text[]) hstore", Wrap<SelectHstoreKeys<true>>},
    {"exist(hstore, text) bool", Wrap<ExistsInHstore>},
    {"defined(hstore, text) bool", Wrap<IsDefinedInHstore>},
    {"delete(hstore, text) hstore", Wrap<HstoreWithoutKey>},
    {"delete(hstore, text[]) hstore", Wrap<SelectHstoreKeys<false>>},
    {"delete(hstore, hstore) hstore", Wrap<HstoreWithoutPairs>},
    {"populate_record(record, hstore) record", Wrap<PopulateFromHstore>, kPopulates},
    {"fetchval(hstore, text) text", Wrap<ValueInHstore>},
    {"slice_array(hstore, text[]) text[]", Wrap<ValuesInHstore>},
    {"isexists(hstore, text) bool", Wrap<ExistsInHstore>},
    {"isdefined(hstore, text) bool", Wrap<IsDefinedInHstore>},
    {"exists_all(hstore, text[]) bool", Wrap<KeysExistInHstore<true>>},
    {"exists_any(hstore, text[]) bool", Wrap<KeysExistInHstore<false>>},
    {"hs_concat(hstore, hstore) hstore", Wrap<MergeHstores>},
    {"hs_contains(hstore, hstore) bool", Wrap<HstoreContains>},
    {"hs_contained(hstore, hstore) bool", Wrap<HstoreIsContained>},
};

constexpr CastEntry kHstoreCasts[] = {
    {"hstore(text[]) hstore", Wrap<HstoreOfArray>, CastContext::kExplicit},
    {"json(hstore) json", Wrap<HstoreAsJson>, CastContext::kExplicit},
    {"jsonb(hstore) jsonb", Wrap<HstoreAsJson>, CastContext::kExplicit},
};

}  // namespace

absl::StatusOr<Datum> AssignInHstore(const Datum& hstore, const Datum& key, const Datum& value) {
  if (key.is_null())
    return SqlError(sqlstate::kNullNotAllowed, "hstore subscript in assignment must not be null");
  ASSIGN_OR_RETURN(Datum pair, HstoreOfPair(key, value));
  if (hstore.is_null()) return pair;
  ASSIGN_OR_RETURN(std::string merged, MergeHstores(hstore.text(), pair.text()));
  return Datum(std::move(merged));
}

FunctionEntries HstoreFunctions() { return kHstoreFunctions; }
absl::Span<const CastEntry> HstoreCasts() { return kHstoreCasts; }

}  // namespace sql

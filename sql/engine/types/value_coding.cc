#include "sql/engine/types/value_coding.h"

#include <algorithm>
#include <bit>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/types/numbers/decimal.h"
#include "sql/engine/types/text/collation.h"
#include "sql/engine/types/type_definition.h"

namespace sql {
namespace {

using storage::Decoder;

constexpr uint8_t kIsArray = 1, kHasDefinition = 2, kHasCollation = 4;
// Takes the place of Datum::Kind::kArray for an array whose shape follows its elements.
constexpr uint8_t kShapedArray = 0x80;

absl::Status MalformedValue() { return absl::DataLossError("a serialized value is malformed"); }

void AppendDefinition(const TypeDefinition& definition, std::string* out) {
  out->push_back(static_cast<char>(definition.kind));
  storage::AppendVarint(definition.oid, out);
  storage::AppendVarint(definition.array_oid, out);
  storage::AppendBytes(definition.schema, out);
  storage::AppendBytes(definition.name, out);
  storage::AppendVarint(definition.labels.size(), out);
  for (const EnumLabel& label : definition.labels) {
    storage::AppendBytes(label.name, out);
    storage::AppendBytes(label.key, out);
  }
  storage::AppendVarint(definition.fields.size(), out);
  for (const RecordField& field : definition.fields) {
    storage::AppendBytes(field.name, out);
    AppendType(field.type, out);
    storage::AppendVarint(field.id, out);
  }
  if (definition.kind >= TypeDefinition::Kind::kDomain) AppendType(definition.base, out);
  if (definition.kind != TypeDefinition::Kind::kDomain) return;
  out->push_back(definition.not_null ? 1 : 0);
  storage::AppendBytes(definition.default_text, out);
  storage::AppendVarint(definition.checks.size(), out);
  for (const DomainCheck& check : definition.checks) {
    storage::AppendBytes(check.name, out);
    storage::AppendBytes(check.text, out);
    out->push_back(check.validated ? 1 : 0);
  }
}

TypeDefinition TakeDefinition(Decoder* in) {
  const auto text = [in] { return std::string(in->TakeBytes()); };
  const auto number = [in] { return static_cast<uint32_t>(in->TakeVarint()); };
  TypeDefinition definition{.kind = static_cast<TypeDefinition::Kind>(in->TakeByte()),
                            .oid = number(),
                            .array_oid = number(),
                            .schema = text(),
                            .name = text()};
  for (uint32_t left = number(); left > 0 && !in->failed(); --left) {
    definition.labels.push_back({text(), text()});
  }
  for (uint32_t left = number(); left > 0 && !in->failed(); --left) {
    definition.fields.push_back({text(), TakeType(in), number()});
  }
  if (definition.kind >= TypeDefinition::Kind::kDomain) definition.base = TakeType(in);
  if (definition.kind != TypeDefinition::Kind::kDomain) return definition;
  definition.not_null = in->TakeByte() != 0;
  definition.default_text = text();
  for (uint32_t left = number(); left > 0 && !in->failed(); --left) {
    definition.checks.push_back({text(), text(), in->TakeByte() != 0});
  }
  return definition;
}

void AppendCollation(const CollationSpec& spec, std::string* out) {
  storage::AppendBytes(spec.name, out);
  storage::AppendVarint(spec.oid, out);
  storage::AppendBytes(spec.locale, out);
  out->push_back(spec.icu ? 1 : 0);
  out->push_back(spec.deterministic ? 1 : 0);
  storage::AppendBytes(spec.version, out);
}

CollationPtr TakeCollation(Decoder* in) {
  const auto text = [in] { return std::string(in->TakeBytes()); };
  const CollationSpec spec{text(),
                           static_cast<uint32_t>(in->TakeVarint()),
                           text(),
                           in->TakeByte() != 0,
                           in->TakeByte() != 0,
                           text()};
  return in->failed() ? CollationPtr() : Collation::Of(spec);
}

void AppendDatums(const Row& values, std::string* out) {
  storage::AppendVarint(values.size(), out);
  for (const Datum& value : values) AppendDatum(value, out);
}

absl::StatusOr<Row> TakeDatums(Decoder* in) {
  Row values;
  for (uint64_t left = in->TakeVarint(); left > 0; --left) {
    ASSIGN_OR_RETURN(values.emplace_back(), TakeDatum(in));
  }
  return values;
}

void AppendShapedArray(const Array& array, std::string* out) {
  out->push_back(static_cast<char>(kShapedArray));
  AppendDatums(array.elements, out);
  out->push_back(static_cast<char>(array.shape.size()));
  for (const ArrayDimension& dimension : array.shape) {
    storage::AppendFixed32(static_cast<uint32_t>(dimension.length), out);
    storage::AppendFixed32(static_cast<uint32_t>(dimension.lower), out);
  }
}

absl::StatusOr<Datum> TakeArray(bool shaped, Decoder* in) {
  Array array;
  ASSIGN_OR_RETURN(array.elements, TakeDatums(in));
  if (shaped) array.shape.resize(in->TakeByte());
  for (ArrayDimension& dimension : array.shape) {
    dimension = {static_cast<int32_t>(in->TakeFixed32()), static_cast<int32_t>(in->TakeFixed32())};
  }
  return Datum(std::move(array));
}

}  // namespace

void AppendType(const Type& type, std::string* out) {
  out->push_back(static_cast<char>(type.id));
  out->push_back(static_cast<char>((type.array ? kIsArray : 0) |
                                   (type.definition ? kHasDefinition : 0) |
                                   (type.collation ? kHasCollation : 0)));
  storage::AppendFixed32(static_cast<uint32_t>(type.modifier), out);
  if (type.definition) AppendDefinition(*type.definition, out);
  if (type.collation) AppendCollation(type.collation->spec(), out);
}

Type TakeType(Decoder* in) {
  Type type{std::min(static_cast<TypeId>(in->TakeByte()), kLastTypeId)};
  const uint8_t flags = in->TakeByte();
  type.array = (flags & kIsArray) != 0;
  type.modifier = static_cast<int32_t>(in->TakeFixed32());
  if ((flags & kHasDefinition) != 0) type.definition = DefinitionPtr(TakeDefinition(in));
  if ((flags & kHasCollation) != 0) type.collation = TakeCollation(in);
  return type;
}

void AppendDatum(const Datum& value, std::string* out) {
  if (value.kind() == Datum::Kind::kArray && !value.array().shape.empty()) {
    return AppendShapedArray(value.array(), out);
  }
  out->push_back(static_cast<char>(value.kind()));
  switch (value.kind()) {
    case Datum::Kind::kNull:
      break;
    case Datum::Kind::kBoolean:
      out->push_back(value.boolean() ? 1 : 0);
      break;
    case Datum::Kind::kInteger:
      storage::AppendFixed64(static_cast<uint64_t>(value.integer()), out);
      break;
    case Datum::Kind::kReal:
      storage::AppendFixed64(std::bit_cast<uint64_t>(value.real()), out);
      break;
    case Datum::Kind::kText:
      storage::AppendBytes(value.text(), out);
      break;
    case Datum::Kind::kUuid:
      storage::AppendBytes({reinterpret_cast<const char*>(value.uuid().data()), sizeof(Uuid)}, out);
      break;
    case Datum::Kind::kInterval:
      storage::AppendFixed32(static_cast<uint32_t>(value.interval().months), out);
      storage::AppendFixed32(static_cast<uint32_t>(value.interval().days), out);
      storage::AppendFixed64(static_cast<uint64_t>(value.interval().microseconds), out);
      break;
    case Datum::Kind::kDecimal:
      storage::AppendBytes(value.decimal().ToText(), out);
      break;
    case Datum::Kind::kArray:
      AppendDatums(value.array().elements, out);
      break;
    case Datum::Kind::kRecord:
      AppendType(value.record().type, out);
      AppendDatums(value.record().fields, out);
      break;
  }
}

absl::StatusOr<Datum> TakeDatum(Decoder* in) {
  const uint8_t kind = in->TakeByte();
  if (in->failed()) return MalformedValue();
  if (kind == kShapedArray) return TakeArray(/*shaped=*/true, in);
  switch (static_cast<Datum::Kind>(kind)) {
    case Datum::Kind::kNull:
      return Datum();
    case Datum::Kind::kBoolean:
      return Datum(in->TakeByte() != 0);
    case Datum::Kind::kInteger:
      return Datum(static_cast<int64_t>(in->TakeFixed64()));
    case Datum::Kind::kReal:
      return Datum(std::bit_cast<double>(in->TakeFixed64()));
    case Datum::Kind::kText:
      return Datum(std::string(in->TakeBytes()));
    case Datum::Kind::kUuid: {
      const absl::string_view bytes = in->TakeBytes();
      if (bytes.size() != sizeof(Uuid)) return MalformedValue();
      Uuid uuid;
      std::copy(bytes.begin(), bytes.end(), uuid.begin());
      return Datum(uuid);
    }
    case Datum::Kind::kInterval: {
      Interval interval;
      interval.months = static_cast<int32_t>(in->TakeFixed32());
      interval.days = static_cast<int32_t>(in->TakeFixed32());
      interval.microseconds = static_cast<int64_t>(in->TakeFixed64());
      return Datum(interval);
    }
    case Datum::Kind::kDecimal: {
      absl::StatusOr<Decimal> decimal = Decimal::FromText(in->TakeBytes());
      if (!decimal.ok()) return MalformedValue();
      return Datum(*std::move(decimal));
    }
    case Datum::Kind::kArray:
      return TakeArray(/*shaped=*/false, in);
    case Datum::Kind::kRecord: {
      Type type = TakeType(in);
      ASSIGN_OR_RETURN(Row fields, TakeDatums(in));
      if (fields.size() != FieldsOf(type).size()) return MalformedValue();
      return Datum(Record{std::move(type), std::move(fields)});
    }
  }
  return MalformedValue();
}

bool AreIdentical(const Datum& a, const Datum& b) {
  if (a.kind() != b.kind()) return false;
  if (a.Shares(b)) return true;
  if (a.kind() == Datum::Kind::kInteger) return a.integer() == b.integer();
  if (a.kind() == Datum::Kind::kText) return a.text() == b.text();
  std::string a_bytes;
  std::string b_bytes;
  AppendDatum(a, &a_bytes);
  AppendDatum(b, &b_bytes);
  return a_bytes == b_bytes;
}

}  // namespace sql

// The record of composite types (type_record.h).
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/types/binary_format.h"
#include "sql/engine/types/containers/tuple_text.h"
#include "sql/engine/types/plain_values.h"
#include "sql/engine/types/text/collation.h"
#include "sql/engine/types/type_definition.h"
#include "sql/engine/types/type_record.h"

namespace sql {
namespace {

void AppendRecord(const Record& record, std::string* out) {
  const std::vector<RecordField>& fields = FieldsOf(record.type);
  AppendBigEndian(static_cast<int32_t>(fields.size()), out);
  for (size_t i = 0; i < fields.size(); ++i) {
    AppendBigEndian(OidOf(fields[i].type), out);
    AppendSized(fields[i].type, record.fields[i], out);
  }
}

absl::StatusOr<Datum> ReadRecord(const Type& type, BinaryReader* in) {
  RETURN_IF_ERROR(CheckRecordInput(type));
  ASSIGN_OR_RETURN(const uint32_t count, in->Read<uint32_t>());
  if (count != FieldsOf(type).size()) {
    return SqlError(
        sqlstate::kDatatypeMismatch,
        absl::StrCat("wrong number of columns: ", count, ", expected ", FieldsOf(type).size()));
  }
  Record record{BaseTypeOf(type), {}};
  for (const RecordField& field : FieldsOf(type)) {
    ASSIGN_OR_RETURN(const uint32_t oid, in->Read<uint32_t>());
    // The OIDs of defined types differ between databases, so only built-in types are checked.
    if (oid != OidOf(field.type) && !field.type.definition) {
      return SqlError(
          sqlstate::kDatatypeMismatch,
          absl::StrCat("binary data has type ", oid, " instead of expected ", OidOf(field.type),
                       " in record column ", record.fields.size() + 1));
    }
    ASSIGN_OR_RETURN(Datum value, ReadSized(field.type, in));
    ASSIGN_OR_RETURN(record.fields.emplace_back(),
                     ApplyModifier(field.type, std::move(value), /*cut=*/false));
  }
  return Datum(std::move(record));
}

// Anonymous records can differ in their fields. Fields of unrelated types sort by type.
int CompareRecords(const Record& a, const Record& b, CollationPtr of_database) {
  const auto family = [](const Type& type) {
    const bool is_string = type.id == TypeId::kVarchar || type.id == TypeId::kUnknown;
    return std::pair(type.array, is_string            ? TypeId::kText
                                 : IsInteger(type.id) ? TypeId::kBigint
                                                      : type.id);
  };
  const std::vector<RecordField>& a_fields = FieldsOf(a.type);
  const std::vector<RecordField>& b_fields = FieldsOf(b.type);
  for (size_t i = 0; i < std::min(a.fields.size(), b.fields.size()); ++i) {
    const bool has_null = a.fields[i].is_null() || b.fields[i].is_null();
    const Type& own = a_fields[i].type;
    const Type ordered{.id = own.id, .array = own.array, .collation = of_database};
    const Type& type = !of_database.compares_bytes() && TakesDatabaseOrder(own) ? ordered : own;
    int order = has_null ? 0 : ComparePlain(family(type), family(b_fields[i].type));
    if (order == 0 && !has_null && HasBounds(own.id))
      order = ComparePlain(IdentityOf(own), IdentityOf(b_fields[i].type));
    if (order == 0) order = CompareForSort(type, {}, a.fields[i], b.fields[i]);
    if (order != 0) return order;
  }
  return ComparePlain(a.fields.size(), b.fields.size());
}

size_t HashOfRecord(const Record& record) {
  const std::vector<RecordField>& fields = FieldsOf(record.type);
  size_t hash = fields.size();
  for (size_t i = 0; i < fields.size(); ++i)
    hash = MixBits(hash + Hash(fields[i].type, record.fields[i]));
  return hash;
}

constexpr TypeRecord kContainerTypeRecords[] = {
    {.id = TypeId::kRecord,
     .listing = {"record", 2249, 2287, 2290, -1, 'd', TypeCategory::kComposite},
     .held_as = Datum::Kind::kRecord,
     .text = {ParseRecord, [](auto&, auto& value, auto& options,
                              auto* out) { AppendRecordText(value.record(), options, out); }},
     .binary = {ReadRecord,
                [](auto&, auto& value, auto* out) { AppendRecord(value.record(), out); }},
     .order = {[](auto& type, auto& a, auto& b) {
                 return CompareRecords(a.record(), b.record(), type.collation);
               },
               [](auto&, auto& value) { return HashOfRecord(value.record()); }, KeyForm::kNested}},
};

}  // namespace

absl::Span<const TypeRecord> ContainerTypes() { return kContainerTypeRecords; }

}  // namespace sql

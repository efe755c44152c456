// The functions with which PostgreSQL defines information_schema. Tools copy those definitions.
#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/type_definition.h"
#include "sql/engine/views/catalog_rows.h"
#include "sql/engine/views/type_measures.h"

namespace sql {
namespace {

template <Datum Measures::* kMeasure>
absl::StatusOr<Datum> MeasureOfType(const Function& self, int64_t oid, int64_t modifier) {
  std::optional<Type> type = TypeOfOid(static_cast<uint32_t>(oid));
  if (!type) return Datum();
  type->modifier = static_cast<int32_t>(modifier);
  Datum measure = MeasuresOf(*type).*kMeasure;
  if (self.result == kIntegerType && !measure.is_null() && measure.integer() > INT32_MAX)
    return SqlError(sqlstate::kNumberOutOfRange, "integer out of range");
  return measure;
}

// The rows of system views are anonymous records, so only the call can check their fields.
absl::StatusOr<Datum> FieldOfCatalogRow(const Function& self, const Datum& row, const char* name,
                                        TypeId type) {
  const std::vector<RecordField>& fields = FieldsOf(row.record().type);
  for (size_t i = 0; i < fields.size(); ++i) {
    if (fields[i].name == name && fields[i].type == Type{type}) return row.record().fields[i];
  }
  return SqlError(sqlstate::kUndefinedFunction,
                  absl::StrCat(self.name, "() takes a row of pg_attribute and a row of pg_type"));
}

// Returns the OID or the modifier of a column's type. For a domain, it is that of the base type.
absl::StatusOr<Datum> TypeUnderDomain(const Function& self, const Datum& column,
                                      const Datum& type) {
  ASSIGN_OR_RETURN(const Datum kind, FieldOfCatalogRow(self, type, "typtype", TypeId::kChar));
  const bool wants_oid = self.result.id == TypeId::kOid;
  if (!kind.is_null() && kind.text() == "d")
    return FieldOfCatalogRow(self, type, wants_oid ? "typbasetype" : "typtypmod", self.result.id);
  return FieldOfCatalogRow(self, column, wants_oid ? "atttypid" : "atttypmod", self.result.id);
}

std::optional<int64_t> PositionInIndex(const Evaluation& in, int64_t oid, int64_t number) {
  const CatalogObject object = FindObject(*in.catalog(), static_cast<uint32_t>(oid));
  if (object.index == nullptr) return std::nullopt;
  std::vector<size_t> columns;
  for (const IndexColumn& key : object.index->WrittenColumns()) columns.push_back(key.column);
  for (const size_t column : object.index->WrittenInclude()) columns.push_back(column);
  const Datum numbers = AttributeNumbers(*object.table, columns);
  const Row& all = numbers.array().elements;
  const auto found = std::ranges::find(all, number, &Datum::integer);
  if (found == all.end()) return std::nullopt;
  return found - all.begin() + 1;
}

constexpr FunctionEntry kStandardFunctions[] = {
    {"_pg_char_max_length(oid, int4) int4", Wrap<MeasureOfType<&Measures::characters>>},
    {"_pg_char_octet_length(oid, int4) int4", Wrap<MeasureOfType<&Measures::bytes>>},
    {"_pg_numeric_precision(oid, int4) int4", Wrap<MeasureOfType<&Measures::precision>>},
    {"_pg_numeric_precision_radix(oid, int4) int4", Wrap<MeasureOfType<&Measures::radix>>},
    {"_pg_numeric_scale(oid, int4) int4", Wrap<MeasureOfType<&Measures::scale>>},
    {"_pg_datetime_precision(oid, int4) int4", Wrap<MeasureOfType<&Measures::second_digits>>},
    {"_pg_interval_type(oid, int4) text", Wrap<MeasureOfType<&Measures::interval_fields>>},
    {"_pg_truetypid(record, record) oid", Wrap<TypeUnderDomain>},
    {"_pg_truetypmod(record, record) int4", Wrap<TypeUnderDomain>},
    {"_pg_index_position(oid, int2) int4", Wrap<PositionInIndex>, kStable},
};

}  // namespace

FunctionEntries StandardFunctions() { return kStandardFunctions; }

}  // namespace sql

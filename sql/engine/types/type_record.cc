#include "sql/engine/types/type_record.h"

#include "runtime/base/check.h"
#include "sql/engine/types/extension_registrar.h"
#include "sql/engine/types/plain_values.h"

namespace sql {

TypeRecords GatherTypeRecords() {
  auto families = RecordsOfExtensions<absl::Span<const TypeRecord>>();
  families.insert(families.end(),
                  {NumberTypes(), StringTypes(), TimeTypes(), JsonTypes(), ContainerTypes(),
                   NetworkTypes(), MoneyTypes(), TransactionTypes(), RangeTypes()});
  TypeRecords records = {};
  for (const absl::Span<const TypeRecord> family : families) {
    for (const TypeRecord& record : family) records.at(static_cast<size_t>(record.id)) = &record;
  }
  for (size_t id = 0; id < records.size(); ++id)
    CHECK(records[id] != nullptr) << "type " << id << " has no record";
  return records;
}

int CompareAsIntegers(const Type& /*type*/, const Datum& a, const Datum& b) {
  return ComparePlain(a.integer(), b.integer());
}

size_t HashAsInteger(const Type& /*type*/, const Datum& value) {
  return HashOfInteger(value.integer());
}

int CompareAsBytes(const Type& /*type*/, const Datum& a, const Datum& b) {
  return &a.text() == &b.text() ? 0 : a.text().compare(b.text());
}

size_t HashAsBytes(const Type& /*type*/, const Datum& value) { return HashOfText(value.text()); }

void AppendHeldText(const Type& /*type*/, const Datum& value, const FormatOptions& /*options*/,
                    std::string* out) {
  out->append(value.text());
}

}  // namespace sql

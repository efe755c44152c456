#include "sql/engine/catalog/records/definition_records.h"

namespace sql {

void EncodeUses(const std::vector<Dependency>& uses, DependencyRecords* out) {
  for (const Dependency& use : uses) {
    isochron::sql::Dependency* const record = out->Add();
    record->set_object(use.object.value());
    for (const ColumnId column : use.columns) record->add_columns(column.value());
    record->set_primary_key(use.primary_key);
  }
}

std::vector<Dependency> DecodeUses(const DependencyRecords& in) {
  std::vector<Dependency> uses;
  for (const isochron::sql::Dependency& record : in) {
    Dependency& use = uses.emplace_back(Dependency{.object = ObjectId(record.object())});
    for (const uint32_t column : record.columns()) use.columns.emplace_back(column);
    use.primary_key = record.primary_key();
  }
  return uses;
}

void EncodeResolved(const Definition& definition, isochron::sql::Resolved* out) {
  out->set_tree(definition.tree);
  EncodeUses(definition.uses, out->mutable_uses());
}

Definition DecodeResolved(const isochron::sql::Resolved& in) {
  return {.tree = in.tree(), .uses = DecodeUses(in.uses())};
}

}  // namespace sql

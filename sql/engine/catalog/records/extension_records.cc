#include "sql/engine/catalog/records/extension_records.h"

#include <cstdint>

#include "sql/engine/catalog/records/rights_records.h"

namespace sql {

void EncodeExtension(const ExtensionDefinition& extension, isochron::sql::Table* out) {
  out->set_extension_version(extension.version);
  if (!extension.from_scripts && extension.members.empty()) return;
  isochron::sql::Extension& body = *out->mutable_extension();
  body.set_from_scripts(extension.from_scripts);
  body.set_relocatable(extension.relocatable);
  for (const ObjectId id : extension.required) body.add_required(id.value());
  for (const auto& [id, acls] : extension.members) {
    auto* const member = body.add_members();
    member->set_id(id.value());
    EncodeAcls(acls, member->mutable_initial_acls());
  }
  for (const auto& [table, condition] : extension.dumped) {
    auto* const dumped = body.add_dumped();
    dumped->set_table(table.value());
    dumped->set_condition(condition);
  }
}

void DecodeExtension(const isochron::sql::Table& in, ExtensionDefinition* extension) {
  extension->version = in.extension_version();
  if (!in.has_extension()) return;
  const isochron::sql::Extension& body = in.extension();
  extension->from_scripts = body.from_scripts();
  extension->relocatable = body.relocatable();
  for (const uint64_t id : body.required()) extension->required.emplace_back(id);
  for (const auto& member : body.members())
    extension->members.emplace(member.id(), DecodeAcls(member.initial_acls()));
  for (const auto& dumped : body.dumped())
    extension->dumped.push_back({ObjectId(dumped.table()), dumped.condition()});
}

}  // namespace sql

// pg_describe_object() and pg_identify_object(), which name the objects that pg_depend lists. They
// show only what every role can read in the catalog of its database.
#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/object_kinds.h"
#include "sql/engine/catalog/objects/routine.h"
#include "sql/engine/catalog/objects/text_search.h"
#include "sql/engine/expression/function_library.h"
#include "sql/engine/expression/functions/objects/object_text.h"
#include "sql/engine/expression/operator_lookup.h"
#include "sql/engine/expression/registered.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/rows/index_classes.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/text/collation.h"
#include "sql/engine/views/catalog_rows.h"

namespace sql {
namespace {

// Nullopt stands for an object that does not exist.
using Description = std::optional<std::string>;

bool IsOfOtherDatabase(const Catalog& catalog, uint32_t oid) {
  if (oid < kFirstTableId) return false;
  const Object* object = catalog.Find(ObjectId(oid));
  if (object == nullptr) object = FindObject(catalog, oid).table;
  return object != nullptr && object->database != catalog.scope().database;
}

const char* NounOfRelation(const CatalogObject& relation) {
  const Table& table = *relation.table;
  return relation.index != nullptr ? "index"
         : IsView(table)           ? "view"
         : table.view              ? "materialized view"
         : table.sequence          ? "sequence"
         : table.is_type()         ? "composite type"
                                   : "table";
}

std::string RelationInWords(const Catalog& catalog, const CatalogObject& relation) {
  return absl::StrCat(NounOfRelation(relation), " ", ShownName(catalog, relation));
}

// Returns the position in its table of the column with this pg_attribute.attnum.
std::optional<size_t> PositionOfAttribute(const CatalogObject& relation, int64_t number) {
  if (relation.index == nullptr)
    return relation.table->FindColumn(ColumnId(static_cast<uint32_t>(number)));
  if (number < 1 || number > std::ssize(relation.index->WrittenColumns())) return std::nullopt;
  return relation.index->WrittenColumns()[static_cast<size_t>(number) - 1].column;
}

Description DescribeRelation(const Catalog& catalog, uint32_t oid, int64_t number) {
  const CatalogObject relation = FindObject(catalog, oid);
  if (!IsInPgClass(relation)) return std::nullopt;
  if (number == 0) return RelationInWords(catalog, relation);
  const std::optional<size_t> column = PositionOfAttribute(relation, number);
  if (!column || relation.table->columns[*column].hidden) return std::nullopt;
  return absl::StrCat("column ", relation.table->columns[*column].name, " of ",
                      RelationInWords(catalog, relation));
}

// Describes a constraint, a trigger or the rule of a view.
Description DescribePart(const Catalog& catalog, ObjectClass kind, uint32_t oid) {
  const auto [table, index, check, key, trigger] = FindObject(catalog, oid);
  if (table == nullptr) return std::nullopt;
  const std::string on = table->is_relation() ? " on " + RelationInWords(catalog, {table}) : "";
  if (kind == ObjectClass::kRule)
    return table->view && OidOf(*table) == oid ? "rule _RETURN" + on : Description();
  if (kind == ObjectClass::kTrigger)
    return trigger != nullptr ? "trigger " + trigger->name + on : Description();
  if (index != nullptr && index->constraint) return "constraint " + index->name + on;
  if (trigger != nullptr && trigger->constraint) return "constraint " + trigger->name + on;
  if (check != nullptr) return "constraint " + check->name + on;
  return key != nullptr ? "constraint " + key->name + on : Description();
}

Description DescribeDefault(const Catalog& catalog, uint32_t oid) {
  const auto [table, column] = FindDefault(catalog, oid);
  if (table == nullptr) return std::nullopt;
  return absl::StrCat("default value for column ", column->name, " of ",
                      RelationInWords(catalog, {table}));
}

Description DescribePolicy(const Catalog& catalog, uint32_t oid) {
  for (const Table* const table : catalog.database_objects()) {
    for (const Policy& policy : table->row_security.policies) {
      if (policy.oid == oid)
        return absl::StrCat("policy ", policy.name, " on ", RelationInWords(catalog, {table}));
    }
  }
  return std::nullopt;
}

Description DescribeOperatorClass(uint32_t oid) {
  const auto found = std::ranges::find(IndexClasses(), oid, &IndexClass::oid);
  if (found == IndexClasses().end()) return std::nullopt;
  return absl::StrCat("operator class ", found->name, " for access method ",
                      AccessMethodOf(found->method).name);
}

Description DescribeCollation(const Catalog& catalog, uint32_t oid) {
  const auto built_in = std::ranges::find(BuiltInCollations(), oid, &BuiltInCollation::oid);
  if (built_in != BuiltInCollations().end())
    return "collation " + QuoteIdentifier(built_in->spec.name);
  if (ObjectAs<CollationDefinition>(catalog.Find(ObjectId(oid))) == nullptr) return std::nullopt;
  return "collation " + CollationName(catalog, oid, "");
}

// An object of these classes has the name that its OID type shows. Others have their plain name.
constexpr std::pair<ObjectClass, TypeId> kOidTypesOfClasses[] = {
    {ObjectClass::kType, TypeId::kRegtype},
    {ObjectClass::kFunction, TypeId::kRegprocedure},
    {ObjectClass::kOperator, TypeId::kRegoperator},
    {ObjectClass::kSearchDictionary, TypeId::kRegdictionary},
    {ObjectClass::kSearchConfiguration, TypeId::kRegconfig},
};

Description DescribeNamed(const Catalog& catalog, const char* noun, ObjectClass kind,
                          uint32_t oid) {
  for (const auto& [listing, type] : kOidTypesOfClasses) {
    if (listing != kind) continue;
    const std::string name = WriteRegistered(type, oid, catalog);
    return name != absl::StrCat(oid) ? absl::StrCat(noun, " ", name) : Description();
  }
  if (kind == ObjectClass::kExtension && oid == kIsochronExtension) return "extension isochron";
  const Object* object = catalog.Find(ObjectId(oid));
  for (const Object* const schema : catalog.schemas()) {
    if (object == nullptr && OidOf(*schema) == oid) object = schema;
  }
  if (object == nullptr || ListingOf(*object) != kind) return std::nullopt;
  if (const auto* const cast = object->As<UserCast>()) return DescribeCallingObject(catalog, *cast);
  return absl::StrCat(noun, " ", object->name);
}

absl::StatusOr<Description> DescribeAddress(const Evaluation& in, int64_t listing, int64_t object,
                                            int64_t column) {
  const Catalog& catalog = *in.catalog();
  const auto oid = static_cast<uint32_t>(object);
  const auto is = [listing](ObjectClass kind) { return listing == static_cast<int64_t>(kind); };
  if (oid == 0) return Description();
  if (is(ObjectClass::kRole)) {
    const std::string* const name = NameOfRole(catalog, oid, in.session->user());
    return name != nullptr ? "role " + *name : Description();
  }
  if (is(ObjectClass::kDefault)) return DescribeDefault(catalog, oid);
  if (!is(ObjectClass::kDatabase) && IsOfOtherDatabase(catalog, oid)) return Description();
  if (is(ObjectClass::kRelation)) return DescribeRelation(catalog, oid, column);
  if (is(ObjectClass::kPolicy)) return DescribePolicy(catalog, oid);
  if (is(ObjectClass::kOperatorClass)) return DescribeOperatorClass(oid);
  if (is(ObjectClass::kCollation)) return DescribeCollation(catalog, oid);
  if (is(ObjectClass::kSearchTemplate) &&
      oid == static_cast<uint32_t>(SearchDictionary::Template::kUnaccent))
    return Description("text search template unaccent");
  for (const auto kind : {ObjectClass::kConstraint, ObjectClass::kTrigger, ObjectClass::kRule}) {
    if (is(kind)) return DescribePart(catalog, kind, oid);
  }
  for (const KindRecord& record : KindRecords()) {
    if (is(record.listing) && record.within != KindRecord::Within::kNothing)
      return DescribeNamed(catalog, record.noun, record.listing, oid);
  }
  return NotSupported("pg_describe_object() for the catalog " +
                      WriteRegistered(TypeId::kRegclass, listing, catalog));
}

// The fields of pg_identify_object(). The name is null unless it is unique in its schema.
struct ObjectIdentity {
  std::string type;
  std::string schema = {};
  std::string name = {};
  std::string identity = {};
};

ObjectIdentity IdentityInSchema(std::string type, const std::string& schema,
                                const std::string& name) {
  return {std::move(type), QuoteIdentifier(schema), QuoteIdentifier(name),
          QuoteQualified(schema, name)};
}

// This takes an existing relation, column, constraint or trigger.
ObjectIdentity IdentifyInTable(const Catalog& catalog, ObjectClass kind, uint32_t oid,
                               int64_t column) {
  const auto [table, index, check, key, trigger] = FindObject(catalog, oid);
  if (kind == ObjectClass::kRelation) {
    ObjectIdentity whole = IdentityInSchema(NounOfRelation({table, index}), table->schema,
                                            index != nullptr ? index->name : table->name);
    if (column == 0) return whole;
    const size_t position = *PositionOfAttribute({table, index}, column);
    absl::StrAppend(&whole.type, " column");
    absl::StrAppend(&whole.identity, ".", QuoteIdentifier(table->columns[position].name));
    return whole;
  }
  const std::string& name = index != nullptr   ? index->name
                            : check != nullptr ? check->name
                            : key != nullptr   ? key->name
                                               : trigger->name;
  const std::string identity =
      absl::StrCat(QuoteIdentifier(name), " on ", QuoteQualified(table->schema, table->name));
  if (kind == ObjectClass::kTrigger) return {.type = "trigger", .identity = identity};
  return {table->is_relation() ? "table constraint" : "domain constraint",
          QuoteIdentifier(table->schema), "", identity};
}

ObjectIdentity IdentifyFunction(const Catalog& catalog, uint32_t oid) {
  NameScope without_path = catalog.scope();
  without_path.search_path.clear();
  const std::string text =
      WriteRegistered(TypeId::kRegprocedure, oid, *catalog.WithScope(without_path));
  if (const Routine* const routine = catalog.FindRoutine(ObjectId(oid)))
    return {NounOf(*routine), QuoteIdentifier(routine->schema), "", text};
  const Function& function = *LibraryOf(&catalog).Find(oid);
  const std::string schema(function.schema);
  return {std::holds_alternative<AggregateBody>(function.body) ? "aggregate" : "function", schema,
          "", schema == "pg_catalog" && function.extension.empty() ? "pg_catalog." + text : text};
}

absl::StatusOr<ObjectIdentity> IdentifyExisting(const Catalog& catalog, ObjectClass kind,
                                                uint32_t oid, int64_t column) {
  using enum ObjectClass;
  if (kind == kRelation || kind == kConstraint || kind == kTrigger)
    return IdentifyInTable(catalog, kind, oid, column);
  if (kind == kFunction) return IdentifyFunction(catalog, oid);
  const Object* object = catalog.Find(ObjectId(oid));
  for (const Object* const schema : catalog.schemas()) {
    if (kind == kSchema && OidOf(*schema) == oid) object = schema;
  }
  if (object == nullptr || kind == kOperator || kind == kCast || kind == kRule)
    return NotSupported("pg_identify_object() for this kind of object");
  const char* const noun = kind == kType ? "type" : RecordOf(object->kind).noun;
  if (kind == kType || RecordOf(object->kind).within == KindRecord::Within::kSchema)
    return IdentityInSchema(noun, object->schema, object->name);
  return ObjectIdentity{noun, "", QuoteIdentifier(object->name), QuoteIdentifier(object->name)};
}

absl::StatusOr<Datum> IdentifyAddress(const Function& self, const Evaluation& in, int64_t listing,
                                      int64_t object, int64_t column) {
  ASSIGN_OR_RETURN(const Description words, DescribeAddress(in, listing, object, column));
  if (!words) return Datum(Record{self.result, Row(4)});
  ASSIGN_OR_RETURN(const ObjectIdentity found,
                   IdentifyExisting(*in.catalog(), static_cast<ObjectClass>(listing),
                                    static_cast<uint32_t>(object), column));
  return Datum(Record{
      self.result,
      {Text(found.type), TextOrNull(found.schema), TextOrNull(found.name), Text(found.identity)}});
}

constexpr FunctionEntry kDescriptionFunctions[] = {
    {"pg_describe_object(oid, oid, int4) text", Wrap<DescribeAddress>, kStable | kReadsRoles},
    {"pg_identify_object(classid oid, objid oid, objsubid int4) type text, schema text, name text, "
     "identity text",
     Wrap<IdentifyAddress>, kStable | kReadsRoles, runtime::Level::k4},
};

}  // namespace

FunctionEntries DescriptionFunctions() { return kDescriptionFunctions; }

}  // namespace sql

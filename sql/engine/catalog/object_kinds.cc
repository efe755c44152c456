#include "sql/engine/catalog/object_kinds.h"

#include <algorithm>
#include <cstddef>
#include <string_view>

#include "sql/engine/catalog/records/kind_bodies.h"

namespace sql {
namespace object_kinds {
namespace {

using runtime::Level;
using Kind = Object::Kind;
using Within = KindRecord::Within;

constexpr KindRecord kRecords[] = {
    {Kind::kStored, "table", &kTableBody, ObjectClass::kRelation, NameSpace::kRelation,
     Within::kSchema, AclKind::kTable, kNamesRowType, Level::k1, sqlstate::kUndefinedTable},
    {Kind::kSystemView, "table", &kTableBody, ObjectClass::kRelation, NameSpace::kRelation,
     Within::kSchema, AclKind::kTable, kNamesRowType, Level::k1, sqlstate::kUndefinedTable},
    {Kind::kView, "view", &kTableBody, ObjectClass::kRelation, NameSpace::kRelation,
     Within::kSchema, AclKind::kTable, kNamesRowType, Level::k1, sqlstate::kUndefinedTable},
    {Kind::kSequence, "sequence", &kTableBody, ObjectClass::kRelation, NameSpace::kRelation,
     Within::kSchema, AclKind::kSequence, 0, Level::k1, sqlstate::kUndefinedTable},
    {Kind::kComposite, "type", &kTableBody, ObjectClass::kType, NameSpace::kRelation,
     Within::kSchema, AclKind::kType, kNamesRowType | kShapesValues, Level::k1},
    {Kind::kEnum, "type", &kTableBody, ObjectClass::kType, NameSpace::kType, Within::kSchema,
     AclKind::kType, kShapesValues, Level::k1},
    {Kind::kDomain, "domain", &kTableBody, ObjectClass::kType, NameSpace::kType, Within::kSchema,
     AclKind::kType, kShapesValues, Level::k1},
    {Kind::kSchema, "schema", &kSchemaBody, ObjectClass::kSchema, NameSpace::kSchema,
     Within::kDatabase, AclKind::kSchema, 0, Level::k1, sqlstate::kInvalidSchema},
    {Kind::kExtension, "extension", &kExtensionBody, ObjectClass::kExtension, NameSpace::kExtension,
     Within::kDatabase, std::nullopt, 0, Level::k1},
    {Kind::kDatabase, "database", &kDatabaseBody, ObjectClass::kDatabase, NameSpace::kDatabase,
     Within::kCluster, AclKind::kDatabase, 0, Level::k1, sqlstate::kInvalidDatabase},
    {Kind::kRole, "role", &kRoleBody, ObjectClass::kRole, NameSpace::kRole, Within::kCluster,
     std::nullopt, 0, Level::k1},
    {Kind::kRoutine, "function", &kRoutineBody, ObjectClass::kFunction, NameSpace::kRoutine,
     Within::kSchema, AclKind::kFunction, kShapesValues, Level::k2, sqlstate::kUndefinedFunction},
    {Kind::kCollation, "collation", &kCollationBody, ObjectClass::kCollation, NameSpace::kCollation,
     Within::kSchema, std::nullopt, 0, Level::k2},
    {Kind::kSearchDictionary, "text search dictionary", &kDictionaryBody,
     ObjectClass::kSearchDictionary, NameSpace::kSearchDictionary, Within::kSchema, std::nullopt,
     kShapesValues, Level::k2},
    {Kind::kSearchConfiguration, "text search configuration", &kConfigurationBody,
     ObjectClass::kSearchConfiguration, NameSpace::kSearchConfiguration, Within::kSchema,
     std::nullopt, kShapesValues, Level::k2},
    {Kind::kLargeObject, "large object", &kLargeObjectBody, ObjectClass::kLargeObject,
     NameSpace::kNone, Within::kNothing, AclKind::kLargeObject, 0, Level::k1},
    {Kind::kPublication, "publication", &kPublicationBody, ObjectClass::kPublication,
     NameSpace::kPublication, Within::kDatabase, std::nullopt, 0, Level::k2},
    {Kind::kSubscription, "subscription", &kSubscriptionBody, ObjectClass::kSubscription,
     NameSpace::kSubscription, Within::kDatabase, std::nullopt, 0, Level::k3},
    {Kind::kRange, "type", &kTableBody, ObjectClass::kType, NameSpace::kType, Within::kSchema,
     AclKind::kType, kShapesValues, Level::k3},
    {Kind::kOperator, "operator", &kOperatorBody, ObjectClass::kOperator, NameSpace::kOperator,
     Within::kSchema, std::nullopt, kShapesValues, Level::k3, sqlstate::kUndefinedFunction},
    {Kind::kCast, "cast", &kCastBody, ObjectClass::kCast, NameSpace::kCast, Within::kDatabase,
     std::nullopt, kShapesValues, Level::k3},
};
static_assert(std::ranges::all_of(kRecords, [](const KindRecord& record) {
  return &record == &kRecords[static_cast<size_t>(record.kind)];
}));

}  // namespace
}  // namespace object_kinds

absl::Span<const KindRecord> KindRecords() { return object_kinds::kRecords; }

const KindRecord& RecordOf(Object::Kind kind) { return KindRecords()[static_cast<size_t>(kind)]; }

bool Object::is_relation() const { return RecordOf(kind).names == NameSpace::kRelation; }
bool Object::is_type() const { return RecordOf(kind).listing == ObjectClass::kType; }
bool Table::HasKind(Kind kind) { return RecordOf(kind).body == &kTableBody; }

const char* NounOf(const Object& object) {
  const KindRecord& record = RecordOf(object.kind);
  const char* const exact = record.body->noun != nullptr ? record.body->noun(object) : nullptr;
  return exact != nullptr ? exact : record.noun;
}

std::vector<ObjectId> ObjectsUsedBy(const Object& object) {
  const auto uses = RecordOf(object.kind).body->uses;
  return uses != nullptr ? uses(object) : std::vector<ObjectId>();
}

std::vector<uint32_t> SignatureOf(const Object& object) {
  const auto signature = RecordOf(object.kind).body->signature;
  return signature != nullptr ? signature(object) : std::vector<uint32_t>();
}

ObjectName MainNameOf(const Object& head) {
  const KindRecord& record = RecordOf(head.kind);
  return {record.names, record.within == KindRecord::Within::kCluster ? ObjectId() : head.database,
          record.within == KindRecord::Within::kSchema ? head.schema : std::string_view(),
          head.name};
}

const Object* NamesakeOf(const Catalog& catalog, const Object& object) {
  for (const Object* const other : catalog.objects().FindAll(MainNameOf(object))) {
    if (SignatureOf(*other) == SignatureOf(object)) return other;
  }
  return nullptr;
}

}  // namespace sql

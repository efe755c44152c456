#include "sql/engine/views/catalog_rows.h"

#include "absl/strings/str_cat.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/oids.h"
#include "sql/engine/expression/functions/texts/identifier.h"
#include "sql/engine/views/view_rows.h"

namespace sql {
namespace {

// An OID must be unique only within pg_attrdef. A column has one in its table's block, if its id
// fits. Other defaults are numbered outside all blocks, by their table's rank and their own
// `number` in it. Those OIDs are valid within one version of the catalog.
uint32_t OidOfDefault(const Catalog& catalog, const Table& table, const Column& column,
                      uint32_t number) {
  if (column.id.value() < kOidsPerObject) return OidOfArrayType(table) + column.id.value();
  constexpr size_t kColumnsMax = 1600;
  const size_t rank =
      catalog.objects().CountBefore(ObjectSet::List::TablesOf(table.database), table.id);
  const auto serial = static_cast<uint32_t>(kFirstTableId + rank * kColumnsMax + number);
  return serial / kTableIdsEnd * kIdsPerPart + serial % kTableIdsEnd;
}

}  // namespace

void ForEachDatabase(const SessionFacts& session,
                     const std::function<void(const Object&, const std::string& name)>& visit) {
  const TableId own = session.catalog().scope().database;
  if (own == kTemplateDatabase) visit(*session.catalog().Find(own), session.database());
  for (const Object* const database : session.catalog().databases()) {
    // A session may have reached its database under another name.
    if (database->id == own) {
      visit(*database, session.database());
    } else if (database->name != session.database()) {
      visit(*database, database->name);
    }
  }
}

void ForEachTable(const ViewRows& rows, const std::function<void(const Table&)>& visit) {
  for (const auto* table : rows.ListedSystemViews()) visit(*table);
  for (const auto* table : rows.ListedObjects()) {
    if (table->is_relation()) visit(*table);
  }
}

void ForEachIndex(const ViewRows& rows,
                  const std::function<void(const Table&, const Index&)>& visit) {
  for (const auto* table : rows.ListedObjects()) {
    for (const Index& index : table->indexes) {
      const bool is_internal = &index == &table->primary() && !IsPrimary(*table, index);
      if (!is_internal) visit(*table, index);
    }
  }
}

void ForEachDefault(const SessionFacts& session, const ViewRows& rows,
                    const std::function<void(const Table&, const Column&, uint32_t oid)>& visit) {
  for (const Table* const table : rows.ListedObjects()) {
    uint32_t number = 0;
    for (const Column& column : table->columns) {
      if (table->is_relation() && ShowsDefault(column))
        visit(*table, column, OidOfDefault(session.catalog(), *table, column, number++));
    }
  }
}

std::pair<const Table*, const Column*> FindDefault(const Catalog& catalog, uint32_t oid) {
  for (const Table* const table : catalog.database_objects()) {
    for (uint32_t number = 0; const Column& column : table->columns) {
      if (table->is_relation() && ShowsDefault(column) &&
          OidOfDefault(catalog, *table, column, number++) == oid)
        return {table, &column};
    }
  }
  return {};
}

Datum SchemaOidOf(const SessionFacts& session, const Object& object) {
  const Object* const schema = session.catalog().FindSchema(object.schema);
  return Number(schema != nullptr ? OidOf(*schema) : 0);
}

Datum RoleOidOf(const SessionFacts& session, ObjectId role) {
  if (role == ObjectId()) return Number(0);
  const Catalog& catalog = session.catalog();
  return Number(OidOfRole(catalog, ObjectAs<Role>(catalog.Find(role)), session.user()));
}

const std::string& RoleNameOf(const SessionFacts& session, ObjectId role) {
  const auto oid = static_cast<uint32_t>(RoleOidOf(session, role).integer());
  return *NameOfRole(session.catalog(), oid == 0 ? kOwnerOid : oid, session.user());
}

Datum OwnerOidOf(const SessionFacts& session, const Object& object) {
  return RoleOidOf(session, OwnerOf(session.catalog(), object));
}

Datum OwnerNameOf(const SessionFacts& session, const Object& object) {
  return Text(RoleNameOf(session, OwnerOf(session.catalog(), object)));
}

Datum AclItems(const SessionFacts& session, const Acl& acl) {
  Array items;
  for (const Grant& grant : acl) {
    items.elements.emplace_back(
        AclItemText(grant.grantee == ObjectId() ? "" : RoleNameOf(session, grant.grantee), grant,
                    RoleNameOf(session, grant.grantor)));
  }
  return Datum(std::move(items));
}

Datum PrivilegesOf(const SessionFacts& session, const Securable& securable) {
  const Acl* const stored = StoredAcl(session.catalog(), securable);
  return stored != nullptr ? AclItems(session, *stored) : Datum();
}

Datum PrivilegesOf(const SessionFacts& session, const Object& object) {
  const Catalog& catalog = session.catalog();
  Securable securable = SecurableOf(catalog, object);
  if (object.kind != Object::Kind::kSchema || object.name != "public") {
    return PrivilegesOf(session, securable);
  }
  // Every role may use this schema at first. Without the list, pg_dump would revoke that right.
  if (!catalog.enforces_rights()) securable.granted = privilege::kUsage;
  return AclItems(session, AclOf(catalog, securable));
}

Datum AttributeNumbers(const Table& table, const std::vector<size_t>& columns) {
  std::vector<int64_t> numbers;
  for (const size_t position : columns) {
    const Column& column = table.columns[position];
    numbers.push_back(column.is_index_expression() ? 0 : column.id.value());
  }
  return Numbers(numbers);
}

bool IsPrimary(const Table& table, const Index& index) { return &index == table.FindPrimaryKey(); }

bool IsView(const Table& table) {
  if (table.kind == Table::Kind::kView) return true;
  return table.kind == Table::Kind::kSystemView && OidOf(table) >= kFirstSystemView;
}

}  // namespace sql

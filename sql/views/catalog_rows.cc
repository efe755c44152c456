#include "sql/views/catalog_rows.h"

#include "sql/catalog/catalog.h"
#include "sql/catalog/key_space.h"
#include "sql/catalog/oids.h"
#include "sql/views/view_rows.h"

namespace sql {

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
      const bool is_internal =
          IsPrimary(*table, index) && table->columns[index.columns.front().column].hidden;
      if (!is_internal) visit(*table, index);
    }
  }
}

void ForEachDefault(const SessionFacts& session, const ViewRows& rows, bool numbered,
                    const std::function<void(const Table&, const Column&, uint32_t oid)>& visit) {
  uint32_t oid = kFirstTableId;
  for (const Table* const table :
       numbered ? session.catalog().database_objects() : rows.ListedObjects()) {
    for (const Column& column : table->columns) {
      if (table->is_relation() && ShowsDefault(column)) visit(*table, column, oid++);
    }
  }
}

ObjectClass ListingOf(const Object& object) {
  if (object.is_type()) return ObjectClass::kType;
  if (object.is_relation()) return ObjectClass::kRelation;
  if (object.kind == Table::Kind::kSchema) return ObjectClass::kSchema;
  return object.kind == Table::Kind::kExtension ? ObjectClass::kExtension : ObjectClass::kDatabase;
}

Datum SchemaOidOf(const SessionFacts& session, const Object& object) {
  const Object* const schema = session.catalog().FindSchema(object.schema);
  return Number(schema != nullptr ? OidOf(*schema) : 0);
}

Datum OwnerOidOf(const SessionFacts& session, const Object& object) {
  const RolesAndComments* const stored = session.roles_and_comments();
  const bool known = stored != nullptr && stored->role_oids.contains(object.owner);
  return Number(known ? stored->role_oids.at(object.owner) : kOwnerOid);
}

Datum OwnerNameOf(const SessionFacts& session, const Object& object) {
  return Text(OwnerOidOf(session, object).integer() == kOwnerOid ? session.user() : object.owner);
}

Datum AttributeNumbers(const Table& table, const std::vector<size_t>& columns) {
  std::vector<int64_t> numbers;
  for (const size_t position : columns) {
    const Column& column = table.columns[position];
    numbers.push_back(column.is_index_expression() ? 0 : column.id.value());
  }
  return Numbers(numbers);
}

bool IsPrimary(const Table& table, const Index& index) { return &index == &table.primary(); }

bool IsView(const Table& table) {
  constexpr uint32_t kFirstView = 12'000;
  if (table.kind == Table::Kind::kView) return true;
  return table.kind == Table::Kind::kSystemView && OidOf(table) >= kFirstView;
}

}  // namespace sql

#include "sql/views/catalog_rows.h"

#include "absl/strings/str_cat.h"
#include "sql/catalog/catalog.h"
#include "sql/catalog/key_space.h"
#include "sql/catalog/oids.h"
#include "sql/expression/functions/identifier.h"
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

Datum SchemaOidOf(const SessionFacts& session, const Object& object) {
  const Object* const schema = session.catalog().FindSchema(object.schema);
  return Number(schema != nullptr ? OidOf(*schema) : 0);
}

Datum OwnerOidOf(const SessionFacts& session, const Object& object) {
  return Number(OidOfRole(session.catalog().FindRole(object.owner), session.user()));
}

Datum OwnerNameOf(const SessionFacts& session, const Object& object) {
  const Role* const owner = session.catalog().FindRole(object.owner);
  return Text(owner != nullptr ? owner->name : session.user());
}

Datum PrivilegesOf(const SessionFacts& session, const Object& object) {
  const auto name_of = [&session](ObjectId id) {
    const Role* const role = id == kBuiltInOwner ? nullptr : session.catalog().FindRole({.id = id});
    return QuoteIdentifier(role != nullptr ? role->name : session.user());
  };
  Array items;
  if (object.privileges) {
    for (const Grant& grant : *object.privileges) {
      items.elements.emplace_back(
          absl::StrCat(grant.grantee == ObjectId() ? "" : name_of(grant.grantee), "=", grant.rights,
                       "/", name_of(grant.grantor)));
    }
  } else if (object.kind == Object::Kind::kSchema && object.name == "public") {
    // Every role may use this schema. Without the list, pg_dump would revoke that right.
    const std::string owner = QuoteIdentifier(OwnerNameOf(session, object).text());
    items.elements = {Datum(absl::StrCat(owner, "=UC/", owner)), Datum("=U/" + owner)};
  } else {
    return Datum();
  }
  return Datum(std::move(items));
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

#include "sql/engine/catalog/objects/publication.h"

#include <algorithm>

namespace sql {

std::vector<const Publication*> PublicationsOf(const Catalog& catalog) {
  std::vector<const Publication*> all =
      catalog.objects().Listed<Publication>(ObjectSet::List::OfKind(Object::Kind::kPublication));
  std::erase_if(all, [&](const Object* one) { return one->database != catalog.scope().database; });
  return all;
}

const Publication* FindPublication(const Catalog& catalog, const std::string& name) {
  return ObjectAs<Publication>(
      catalog.objects().Find({NameSpace::kPublication, catalog.scope().database, "", name}));
}

bool IsPublishable(const Table& table) {
  return table.kind == Table::Kind::kStored && !table.view && !table.temporary();
}

const Listing* FindListing(const Publication& publication, const Table& table) {
  const std::vector<Listing>& listings = table.replication.listings;
  const auto found = std::ranges::find(listings, publication.id, &Listing::publication);
  return found == listings.end() ? nullptr : &*found;
}

PublishedAs HowPublished(const Catalog& catalog, const Publication& publication,
                         const Table& table) {
  PublishedAs as;
  if (!IsPublishable(table) || (table.partitioning && !publication.via_root)) return as;
  for (const Table* each = &table; each != nullptr; each = catalog.ParentOf(*each)) {
    if (publication.all_tables || publication.schemas.contains(each->schema) ||
        FindListing(publication, *each) != nullptr) {
      as.table = publication.via_root ? each : &table;
    }
  }
  if (as.table == nullptr) return as;
  const Listing* const listing = publication.schemas.contains(as.table->schema)
                                     ? nullptr
                                     : FindListing(publication, *as.table);
  if (listing != nullptr && !listing->filter.empty()) as.filter = &listing->filter;
  for (size_t i = 0; i < as.table->columns.size(); ++i) {
    const Column& column = as.table->columns[i];
    const bool listed = listing == nullptr || listing->columns.empty() ||
                        std::ranges::count(listing->columns, column.id) > 0;
    if (listed && !column.hidden && !column.generated()) as.columns.push_back(i);
  }
  return as;
}

const Index* ReplicaIdentityIndex(const Table& table) {
  if (table.indexes.empty()) return nullptr;
  if (table.replication.identity == Replication::Identity::kDefault) {
    return table.columns[table.primary().columns.back().column].hidden ? nullptr : &table.primary();
  }
  const auto found = std::ranges::find(table.indexes, true, &Index::replica_identity);
  const bool by_index = table.replication.identity == Replication::Identity::kIndex;
  return by_index && found != table.indexes.end() ? &*found : nullptr;
}

bool NeedsFullIdentity(const PublishedAs& as) {
  const Index* const key = ReplicaIdentityIndex(*as.table);
  return key == nullptr || std::ranges::any_of(key->columns, [&as](const IndexColumn& part) {
           return std::ranges::count(as.columns, part.column) == 0;
         });
}

}  // namespace sql

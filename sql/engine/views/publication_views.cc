// The views and functions from which subscribers, psql and pg_dump learn about publications.
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/objects/publication.h"
#include "sql/engine/expression/functions/objects/object_text.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/types/containers/array_shape.h"
#include "sql/engine/types/error.h"
#include "sql/engine/views/catalog_rows.h"

namespace sql {
namespace {

// Returns the tables under whose names the publication sends rows.
std::vector<PublishedAs> TablesShownBy(const Catalog& catalog, const Publication& publication) {
  std::vector<PublishedAs> shown;
  for (const Table* table : catalog.database_objects()) {
    PublishedAs as = HowPublished(catalog, publication, *table);
    if (as.table == table) shown.push_back(std::move(as));
  }
  return shown;
}

Datum RowFilterText(const SessionFacts& session, const Table& table, const Definition* filter) {
  if (filter == nullptr || filter->empty()) return Datum();
  return Datum(ShownText(DisplayFor(session), &table, *filter));
}

Datum ListedColumns(const Table& table, const Listing* listing) {
  if (listing == nullptr || listing->columns.empty()) return Datum();
  return Datum(AsVector(AttributeNumbers(table, table.PositionsOf(listing->columns)).array()));
}

void FillPublications(const SessionFacts& session, ViewRows* rows) {
  for (const Publication* one : PublicationsOf(session.catalog())) {
    const auto publishes = [one](uint32_t action) { return Datum((one->actions & action) != 0); };
    rows->Add({{"oid", Number(OidOf(*one))},
               {"pubname", Text(one->name)},
               {"pubowner", OwnerOidOf(session, *one)},
               {"puballtables", Datum(one->all_tables)},
               {"pubinsert", publishes(Publication::kInsert)},
               {"pubupdate", publishes(Publication::kUpdate)},
               {"pubdelete", publishes(Publication::kDelete)},
               {"pubtruncate", publishes(Publication::kTruncate)},
               {"pubviaroot", Datum(one->via_root)}});
  }
}

void FillListings(const SessionFacts& session, ViewRows* rows) {
  for (const Table* table : rows->ListedObjects()) {
    for (const Listing& listing : table->replication.listings) {
      rows->Add({{"oid", Number(listing.oid)},
                 {"prpubid", Number(static_cast<uint32_t>(listing.publication.value()))},
                 {"prrelid", Number(OidOf(*table))},
                 {"prqual", RowFilterText(session, *table, &listing.filter)},
                 {"prattrs", ListedColumns(*table, &listing)}});
    }
  }
}

// The OIDs of these rows are valid within one version of the catalog.
void FillPublishedSchemas(const SessionFacts& session, ViewRows* rows) {
  int64_t oid = kFirstTableId;
  for (const Publication* publication : PublicationsOf(session.catalog())) {
    for (const std::string& name : publication->schemas) {
      const Object* const schema = session.catalog().FindSchema(name);
      if (schema == nullptr) continue;
      rows->Add({{"oid", Number(oid++)},
                 {"pnpubid", Number(OidOf(*publication))},
                 {"pnnspid", Number(OidOf(*schema))}});
    }
  }
}

void FillPublishedTables(const SessionFacts& session, ViewRows* rows) {
  for (const Publication* publication : PublicationsOf(session.catalog())) {
    for (const PublishedAs& as : TablesShownBy(session.catalog(), *publication)) {
      Array names;
      for (const size_t i : as.columns) names.elements.emplace_back(as.table->columns[i].name);
      rows->Add({{"pubname", Text(publication->name)},
                 {"schemaname", Text(as.table->schema)},
                 {"tablename", Text(as.table->name)},
                 {"attnames", Datum(std::move(names))},
                 {"rowfilter", RowFilterText(session, *as.table, as.filter)}});
    }
  }
}

absl::StatusOr<Datum> TablesOfPublication(const Function& self, const Evaluation& in,
                                          const std::string& name) {
  const Publication* const publication = FindPublication(*in.catalog(), name);
  if (publication == nullptr) {
    return SqlError(sqlstate::kUndefinedObject, "publication \"" + name + "\" does not exist");
  }
  Array rows;
  for (const PublishedAs& as : TablesShownBy(*in.catalog(), *publication)) {
    const Table& table = *as.table;
    rows.elements.emplace_back(
        Record{self.result,
               {Number(OidOf(table)), ListedColumns(table, FindListing(*publication, table)),
                RowFilterText(*in.session, table, as.filter)}});
  }
  return Datum(std::move(rows));
}

Datum IdentityIndexOf(const Evaluation& in, int64_t oid) {
  const Table* const table = in.catalog()->FindTable(TableId(static_cast<uint64_t>(oid)));
  const Index* const index = table == nullptr ? nullptr : ReplicaIdentityIndex(*table);
  return index == nullptr ? Datum() : Number(OidOf(*table, *index));
}

Datum RelationIsPublishable(const Evaluation& in, int64_t oid) {
  const CatalogObject found = FindObject(*in.catalog(), static_cast<uint32_t>(oid));
  if (found.table == nullptr) return Datum();
  return Datum(found.index == nullptr && IsPublishable(*found.table));
}

constexpr FunctionEntry kPublicationFunctions[] = {
    {"pg_get_publication_tables(text) setof relid oid, attrs int2vector, qual text",
     Wrap<TablesOfPublication>, kStable, runtime::Level::k2},
    {"pg_get_replica_identity_index(regclass) regclass", Wrap<IdentityIndexOf>, kStable,
     runtime::Level::k2},
    {"pg_relation_is_publishable(regclass) bool", Wrap<RelationIsPublishable>, kStable},
};

// clang-format off
constexpr SystemView kPublicationViews[] = {
    {6104, "pg_catalog", "pg_publication",
     "oid oid, pubname name, pubowner oid, puballtables bool, pubinsert bool, pubupdate bool, "
     "pubdelete bool, pubtruncate bool, pubviaroot bool",
     FillPublications, kReadsOwners},
    {6106, "pg_catalog", "pg_publication_rel",
     "oid oid, prpubid oid, prrelid oid, prqual text, prattrs int2vector",
     FillListings},
    {6237, "pg_catalog", "pg_publication_namespace",
     "oid oid, pnpubid oid, pnnspid oid",
     FillPublishedSchemas},
    {12422, "pg_catalog", "pg_publication_tables",
     "pubname name, schemaname name, tablename name, attnames name[], rowfilter text",
     FillPublishedTables, 0, {}, runtime::Level::k2},
};
// clang-format on

}  // namespace

SystemViews PublicationViews() { return kPublicationViews; }
FunctionEntries PublicationFunctions() { return kPublicationFunctions; }

}  // namespace sql

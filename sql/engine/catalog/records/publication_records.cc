#include "sql/engine/catalog/records/publication_records.h"

#include <string>

#include "sql/engine/catalog/records/definition_records.h"

namespace sql {

void EncodePublication(const Publication& publication, isochron::sql::Publication* out) {
  out->set_actions(publication.actions);
  out->set_all_tables(publication.all_tables);
  out->set_via_root(publication.via_root);
  for (const std::string& schema : publication.schemas) out->add_schemas(schema);
}

void DecodePublication(const isochron::sql::Publication& in, Publication* publication) {
  publication->actions = in.actions();
  publication->all_tables = in.all_tables();
  publication->via_root = in.via_root();
  publication->schemas = {in.schemas().begin(), in.schemas().end()};
}

void EncodeReplication(const Table& table, isochron::sql::Table* out) {
  const Replication& replication = table.replication;
  if (replication.identity != Replication::Identity::kDefault) {
    out->set_replica_identity(static_cast<uint32_t>(replication.identity));
    if (const Index* const index = ReplicaIdentityIndex(table)) {
      out->set_replica_index(index->id.value());
    }
  }
  out->set_truncations(replication.truncations);
  out->set_restarted_identity(replication.restarted_identity);
  out->set_truncation_cascaded(replication.cascaded);
  for (const Listing& listing : replication.listings) {
    isochron::sql::Listing& one = *out->add_listings();
    one.set_publication(listing.publication.value());
    one.set_oid(listing.oid);
    for (const ColumnId column : listing.columns) one.add_columns(column.value());
    EncodeResolved(listing.filter, one.mutable_filter());
  }
}

void DecodeReplication(const isochron::sql::Table& in, Table* table) {
  Replication& replication = table->replication;
  if (in.replica_identity() != 0) {
    replication.identity = static_cast<Replication::Identity>(in.replica_identity());
  }
  for (Index& index : table->indexes)
    index.replica_identity = index.id.value() == in.replica_index();
  replication.truncations = in.truncations();
  replication.restarted_identity = in.restarted_identity();
  replication.cascaded = in.truncation_cascaded();
  for (const isochron::sql::Listing& one : in.listings()) {
    Listing& listing = replication.listings.emplace_back();
    listing.publication = ObjectId(one.publication());
    listing.oid = one.oid();
    for (const uint32_t column : one.columns()) listing.columns.emplace_back(column);
    listing.filter = DecodeResolved(one.filter());
  }
}

}  // namespace sql

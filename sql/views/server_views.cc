// The system views of schemas, databases and tablespaces.
#include <optional>
#include <string>

#include "sql/catalog/oids.h"
#include "sql/views/catalog_rows.h"

namespace sql {
namespace {

constexpr int64_t kDefaultTablespace = 1663, kUtf8 = 6;

void FillNamespace(const SessionFacts&, ViewRows* rows) {
  for (const SchemaOid& schema : Schemas()) {
    rows->Add({{"oid", Number(schema.oid)},
               {"nspname", Text(schema.name)},
               {"nspowner", Number(kOwnerOid)}});
  }
}

// A cluster has one database. It is listed under the name that the session connected with.
void FillDatabase(const SessionFacts& session, ViewRows* rows) {
  rows->Add({{"oid", Number(kDatabaseOid)},
             {"datname", Text(session.database())},
             {"datdba", Number(kOwnerOid)},
             {"encoding", Number(kUtf8)},
             {"datlocprovider", Datum("c")},
             {"datallowconn", Datum(true)},
             {"datconnlimit", Number(-1)},
             {"dattablespace", Number(kDefaultTablespace)},
             {"datcollate", Datum("C")},
             {"datctype", Text(session.Setting("lc_ctype").value_or("C"))}});
}

void FillTablespace(const SessionFacts&, ViewRows* rows) {
  rows->Add({{"oid", Number(kDefaultTablespace)},
             {"spcname", Datum("pg_default")},
             {"spcowner", Number(kOwnerOid)}});
}

}  // namespace

absl::Span<const CatalogView> ServerViews() {
  static constexpr CatalogView kViews[] = {
      {"pg_catalog", "pg_namespace", FillNamespace},
      {"pg_catalog", "pg_database", FillDatabase},
      {"pg_catalog", "pg_tablespace", FillTablespace},
  };
  return kViews;
}

}  // namespace sql

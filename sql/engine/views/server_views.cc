// The system views of schemas, databases, tablespaces, extensions and time zones.
#include <optional>
#include <string>

#include "sql/engine/catalog/oids.h"
#include "sql/engine/types/time/zone_list.h"
#include "sql/engine/views/catalog_rows.h"

namespace sql {
namespace {

void FillNamespace(const SessionFacts& session, ViewRows* rows) {
  for (const Object* const schema : session.catalog().schemas()) {
    rows->Add({{"oid", Number(OidOf(*schema))},
               {"nspname", Text(schema->name)},
               {"nspowner", OwnerOidOf(session, *schema)},
               {"nspacl", PrivilegesOf(session, *schema)}});
  }
}

void FillDatabase(const SessionFacts& session, ViewRows* rows) {
  ForEachDatabase(session, [&](const Object& database, const std::string& name) {
    const DatabaseDefinition::Locale& locale = database.As<DatabaseDefinition>()->locale();
    rows->Add({{"oid", Number(OidOf(database))},
               {"datname", Text(name)},
               {"datdba", OwnerOidOf(session, database)},
               {"datacl", PrivilegesOf(session, database)},
               {"datistemplate", Datum(database.id == kTemplateDatabase)},
               {"encoding", Number(kUtf8)},
               {"datlocprovider", Datum(locale.provided_by_icu ? "i" : "c")},
               {"daticulocale", locale.provided_by_icu ? Text(locale.icu) : Datum()},
               {"datallowconn", Datum(true)},
               {"datconnlimit", Number(database.As<DatabaseDefinition>()->connection_limit)},
               {"dattablespace", Number(kDefaultTablespace)},
               {"datcollate", Text(locale.collate)},
               {"datctype", Text(locale.ctype)}});
  });
}

void FillExtension(const SessionFacts& session, ViewRows* rows) {
  rows->Add({{"oid", Number(kIsochronExtension)},
             {"extname", Datum("isochron")},
             {"extowner", Number(kOwnerOid)},
             {"extnamespace", Number(OidOfSchema("pg_catalog"))},
             {"extversion", Datum("1.0")}});
  for (const ExtensionDefinition* object : session.catalog().extensions()) {
    rows->Add({{"oid", Number(OidOf(*object))},
               {"extname", Text(object->name)},
               {"extowner", OwnerOidOf(session, *object)},
               {"extnamespace", SchemaOidOf(session, *object)},
               {"extrelocatable", Datum(object->relocatable && object->name != "plpgsql")},
               {"extversion", Text(object->version)}});
    if (object->dumped.empty()) continue;
    Array tables;
    Array conditions;
    for (const auto& [table, condition] : object->dumped) {
      tables.elements.push_back(Number(static_cast<uint32_t>(table.value())));
      conditions.elements.push_back(Text(condition));
    }
    rows->Amend(
        {{"extconfig", Datum(std::move(tables))}, {"extcondition", Datum(std::move(conditions))}});
  }
}

void AddInitialPrivileges(const SessionFacts& session, const Object& member, const Acls& initial,
                          ViewRows* rows) {
  const Catalog& catalog = session.catalog();
  const auto names_dropped_role = [&catalog](const Grant& grant) {
    return catalog.Find(grant.grantor) == nullptr ||
           (grant.grantee != ObjectId() && catalog.Find(grant.grantee) == nullptr);
  };
  const auto add = [&](const Securable& securable, uint32_t column) {
    if (!initial.contains(securable.key)) return;
    Acl acl = initial.at(securable.key);
    std::erase_if(acl, names_dropped_role);
    rows->Add({{"objoid", Number(OidOf(member))},
               {"classoid", Number(static_cast<int64_t>(ListingOf(member)))},
               {"objsubid", Number(column)},
               {"privtype", Datum("e")},
               {"initprivs", AclItems(session, acl)}});
  };
  add(SecurableOf(catalog, member), 0);
  if (const Table* const table = member.As<Table>()) {
    for (const Column& column : table->columns)
      add(SecurableOf(catalog, *table, column), column.id.value());
  }
}

// pg_dump saves only how the privileges on the members of an extension differ from these.
void FillInitialPrivileges(const SessionFacts& session, ViewRows* rows) {
  for (const ExtensionDefinition* extension : session.catalog().extensions()) {
    for (const auto& [id, initial] : extension->members) {
      if (!initial.empty())
        AddInitialPrivileges(session, *session.catalog().Find(id), initial, rows);
    }
  }
}

void FillTablespace(const SessionFacts&, ViewRows* rows) {
  rows->Add({{"oid", Number(kDefaultTablespace)},
             {"spcname", Datum("pg_default")},
             {"spcowner", Number(kOwnerOid)}});
}

void FillTimeZoneNames(const SessionFacts& session, ViewRows* rows) {
  for (const ListedZone& zone : ListZonesAt(session.transaction_start())) {
    rows->Add(
        {{"name", Text(zone.name)},
         {"abbrev", Text(zone.abbreviation)},
         {"utc_offset", Datum(Interval{.microseconds = zone.seconds_east * int64_t{1'000'000}})},
         {"is_dst", Datum(zone.daylight_saving)}});
  }
}

void FillTimeZoneAbbreviations(const SessionFacts& session, ViewRows* rows) {
  for (const ListedZone& zone : ListAbbreviationsAt(session.transaction_start())) {
    rows->Add(
        {{"abbrev", Text(zone.abbreviation)},
         {"utc_offset", Datum(Interval{.microseconds = zone.seconds_east * int64_t{1'000'000}})},
         {"is_dst", Datum(zone.daylight_saving)}});
  }
}

// clang-format off
constexpr SystemView kServerViews[] = {
    {2615, "pg_catalog", "pg_namespace",
     "oid oid, nspname name, nspowner oid, nspacl text[]",
     FillNamespace, kReadsOwners},
    {1262, "pg_catalog", "pg_database",
     "oid oid, datname name, datdba oid, encoding int4, datlocprovider char, "
     "datistemplate bool, datallowconn bool, datconnlimit int4, datfrozenxid int8, "
     "datminmxid int8, dattablespace oid, datcollate text, datctype text, daticulocale text, "
     "datcollversion text, datacl text[]",
     FillDatabase, kReadsOwners},
    {1213, "pg_catalog", "pg_tablespace",
     "oid oid, spcname name, spcowner oid, spcacl text[], spcoptions text[]",
     FillTablespace},
    {3079, "pg_catalog", "pg_extension",
     "oid oid, extname name, extowner oid, extnamespace oid, extrelocatable bool, "
     "extversion text, extconfig oid[], extcondition text[]",
     FillExtension, kReadsOwners},
    {3394, "pg_catalog", "pg_init_privs",
     "objoid oid, classoid oid, objsubid int4, privtype char, initprivs text[]",
     FillInitialPrivileges},
    {12059, "pg_catalog", "pg_timezone_names",
     "name text, abbrev text, utc_offset interval, is_dst bool",
     FillTimeZoneNames},
    {12550, "pg_catalog", "pg_timezone_abbrevs",
     "abbrev text, utc_offset interval, is_dst bool",
     FillTimeZoneAbbreviations, 0, {}, runtime::Level::k4},
};
// clang-format on

}  // namespace

SystemViews ServerViews() { return kServerViews; }

}  // namespace sql

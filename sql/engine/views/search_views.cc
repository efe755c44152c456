// The catalogs of text search.
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "sql/engine/catalog/objects/text_search.h"
#include "sql/engine/views/catalog_rows.h"

namespace sql {
namespace {

Datum SearchSchemaOid(const Catalog& catalog, const Object& object) {
  return Number(OidOf(*catalog.FindSchema(SchemaOfSearchObject(catalog, object))));
}

Datum OptionsOfDictionary(const SearchDictionary& dictionary) {
  std::vector<std::string> options;
  if (dictionary.form == SearchDictionary::Template::kUnaccent)
    options.emplace_back("rules = 'unaccent'");
  if (!dictionary.language.empty())
    options.push_back(absl::StrCat("language = '", dictionary.language, "'"));
  if (!dictionary.stop_words.empty())
    options.push_back(absl::StrCat("stopwords = '", dictionary.stop_words, "'"));
  if (!dictionary.accept) options.emplace_back("accept = 'false'");
  return options.empty() ? Datum() : Datum(absl::StrJoin(options, ", "));
}

void FillSearchDictionaries(const SessionFacts& session, ViewRows* rows) {
  for (const Object* object : SearchObjects(session.catalog(), Object::Kind::kSearchDictionary)) {
    const SearchDictionary& dictionary = *object->As<SearchDictionary>();
    rows->Add({{"oid", Number(OidOf(dictionary))},
               {"dictname", Text(dictionary.name)},
               {"dictnamespace", SearchSchemaOid(session.catalog(), dictionary)},
               {"dictowner", OwnerOidOf(session, dictionary)},
               {"dicttemplate", Number(static_cast<int64_t>(dictionary.form))},
               {"dictinitoption", OptionsOfDictionary(dictionary)}});
  }
}

void FillSearchConfigurations(const SessionFacts& session, ViewRows* rows) {
  for (const Object* one : SearchObjects(session.catalog(), Object::Kind::kSearchConfiguration)) {
    rows->Add({{"oid", Number(OidOf(*one))},
               {"cfgname", Text(one->name)},
               {"cfgnamespace", SearchSchemaOid(session.catalog(), *one)},
               {"cfgowner", OwnerOidOf(session, *one)},
               {"cfgparser", Number(kDefaultParserOid)}});
  }
}

void FillSearchMappings(const SessionFacts& session, ViewRows* rows) {
  for (const Object* one : SearchObjects(session.catalog(), Object::Kind::kSearchConfiguration)) {
    for (const auto& [token, dictionaries] : one->As<SearchConfiguration>()->mapping) {
      int64_t number = 0;
      for (const uint32_t dictionary : dictionaries) {
        rows->Add({{"mapcfg", Number(OidOf(*one))},
                   {"maptokentype", Number(static_cast<int64_t>(token))},
                   {"mapseqno", Number(++number)},
                   {"mapdict", Number(dictionary)}});
      }
    }
  }
}

void FillSearchParsers(const SessionFacts& /*session*/, ViewRows* rows) {
  rows->Add({{"oid", Number(kDefaultParserOid)},
             {"prsname", Datum("default")},
             {"prsnamespace", Number(OidOfSchema("pg_catalog"))},
             {"prsstart", Number(0)},
             {"prstoken", Number(0)},
             {"prsend", Number(0)},
             {"prsheadline", Number(0)},
             {"prslextype", Number(0)}});
}

void FillSearchTemplates(const SessionFacts& session, ViewRows* rows) {
  const auto add = [&](SearchDictionary::Template form, const char* name, uint32_t schema) {
    rows->Add({{"oid", Number(static_cast<int64_t>(form))},
               {"tmplname", Datum(name)},
               {"tmplnamespace", Number(schema)},
               {"tmplinit", Number(0)},
               {"tmpllexize", Number(0)}});
  };
  add(SearchDictionary::Template::kSimple, "simple", OidOfSchema("pg_catalog"));
  add(SearchDictionary::Template::kSnowball, "snowball", OidOfSchema("pg_catalog"));
  if (const Object* const extension = session.catalog().FindExtension("unaccent")) {
    add(SearchDictionary::Template::kUnaccent, "unaccent",
        OidOf(*session.catalog().FindSchema(extension->schema)));
  }
}

// clang-format off
constexpr SystemView kSearchViews[] = {
    {3600, "pg_catalog", "pg_ts_dict",
     "oid oid, dictname name, dictnamespace oid, dictowner oid, dicttemplate oid, "
     "dictinitoption text",
     FillSearchDictionaries, kReadsOwners},
    {3601, "pg_catalog", "pg_ts_parser",
     "oid oid, prsname name, prsnamespace oid, prsstart regproc, prstoken regproc, "
     "prsend regproc, prsheadline regproc, prslextype regproc",
     FillSearchParsers},
    {3602, "pg_catalog", "pg_ts_config",
     "oid oid, cfgname name, cfgnamespace oid, cfgowner oid, cfgparser oid",
     FillSearchConfigurations, kReadsOwners},
    {3603, "pg_catalog", "pg_ts_config_map",
     "mapcfg oid, maptokentype int4, mapseqno int4, mapdict oid",
     FillSearchMappings},
    {3764, "pg_catalog", "pg_ts_template",
     "oid oid, tmplname name, tmplnamespace oid, tmplinit regproc, tmpllexize regproc",
     FillSearchTemplates},
};
// clang-format on

}  // namespace

SystemViews SearchViews() { return kSearchViews; }

}  // namespace sql

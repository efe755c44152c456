#include "sql/engine/catalog/builtins/former_results.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "sql/engine/catalog/oids.h"

namespace sql {
namespace {

constexpr char kAsciiCtype[] = "C";

bool IsResultsSetting(const StoredSetting& setting) {
  return setting.name == kFormerResultsSetting;
}

DatabaseDefinition::Locale WithUnicodeLetters(DatabaseDefinition::Locale locale) {
  if (locale.ctype == kAsciiCtype) locale.ctype = DatabaseDefinition::Locale().ctype;
  return locale;
}

}  // namespace

DatabaseResults ResultsOf(const DatabaseDefinition& database) {
  if (std::ranges::none_of(database.settings, IsResultsSetting)) return {.former = true};
  return {.ascii_letters = database.locale().ctype == kAsciiCtype};
}

DatabaseResults ResultsOf(const Catalog& catalog) {
  const ObjectId id = catalog.scope().database;
  const DatabaseDefinition* const database =
      catalog.unrecorded().FindDatabase(id == kTemplateDatabase ? kInitialDatabase : id);
  return database != nullptr ? ResultsOf(*database) : DatabaseResults();
}

void SetResults(DatabaseResults results, DatabaseDefinition* database) {
  std::erase_if(database->settings, IsResultsSetting);
  if (!results.former)
    database->settings.push_back({.role = "", .name = kFormerResultsSetting, .value = "off"});
  DatabaseDefinition::Locale locale = WithUnicodeLetters(database->locale());
  if (results.ascii_letters) locale.ctype = kAsciiCtype;
  database->set_locale(std::move(locale));
}

bool HaveSameLocale(const DatabaseDefinition& a, const DatabaseDefinition& b) {
  return WithUnicodeLetters(a.locale()) == WithUnicodeLetters(b.locale());
}

CatalogChanges DatabasesOfNewCluster() {
  const Catalog built_in(0, ObjectSet());
  CatalogChanges records;
  for (const DatabaseDefinition* const database : built_in.databases()) {
    const auto record = std::make_shared<DatabaseDefinition>(*database);
    SetResults({}, record.get());
    // A transaction that has used the database without this record must not commit after it.
    record->revision = 1;
    records[record->id] = record;
  }
  return records;
}

}  // namespace sql

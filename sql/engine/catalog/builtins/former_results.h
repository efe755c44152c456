// Which results a database gets from the few functions that release 0.4.0 has corrected.
//
// Users may have stored those results, also in indexes. So a database keeps the *former results*
// unless its record says otherwise, which needs level 4. The records of new databases say so.
// sql/engine/expression/resolver/corrected_functions.h has the functions.
#ifndef SQL_ENGINE_CATALOG_BUILTINS_FORMER_RESULTS_H_
#define SQL_ENGINE_CATALOG_BUILTINS_FORMER_RESULTS_H_

#include "sql/engine/catalog/catalog.h"

namespace sql {

// Only a database has this setting. Its record stores only the value `off`.
inline constexpr char kFormerResultsSetting[] = "isochron.former_results";

struct DatabaseResults {
  bool former = false;
  bool ascii_letters = false;  // LC_CTYPE is "C". A database with the former results ignores that.

  friend bool operator==(const DatabaseResults&, const DatabaseResults&) = default;
};

DatabaseResults ResultsOf(const DatabaseDefinition& database);
// Those of the scope's database. It records no use, because CatalogUses always compares them.
DatabaseResults ResultsOf(const Catalog& catalog);
void SetResults(DatabaseResults results, DatabaseDefinition* database);

// Whether the locales differ at most in DatabaseResults::ascii_letters.
bool HaveSameLocale(const DatabaseDefinition& a, const DatabaseDefinition& b);

// From level 4, the catalog of version 0 has these records, and the first change stores them.
CatalogChanges DatabasesOfNewCluster();

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_BUILTINS_FORMER_RESULTS_H_

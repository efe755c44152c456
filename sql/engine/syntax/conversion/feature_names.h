// The names under which unsupported statements are refused, as in PostgreSQL's manual.
#ifndef SQL_ENGINE_SYNTAX_CONVERSION_FEATURE_NAMES_H_
#define SQL_ENGINE_SYNTAX_CONVERSION_FEATURE_NAMES_H_

#include <pg_query/pg_query.pb-c.h>

#include <string>

#include "absl/strings/string_view.h"

namespace sql::syntax {

// Derives the name from the first words of a statement: "CREATE MATERIALIZED VIEW".
std::string FeatureOf(absl::string_view text);
// Also names the form, if other forms of the statement are supported: "CREATE TABLE AS".
std::string FeatureOf(const PgQuery__Node& statement, absl::string_view text);
// Names an action of ALTER TABLE, such as "ALTER TABLE ... OWNER TO".
std::string FeatureOf(PgQuery__AlterTableType action);

}  // namespace sql::syntax

#endif  // SQL_ENGINE_SYNTAX_CONVERSION_FEATURE_NAMES_H_

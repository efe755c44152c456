// ts_rewrite(): replaces parts of a tsquery.
#ifndef SQL_EXTENSIONS_SEARCH_REWRITE_H_
#define SQL_EXTENSIONS_SEARCH_REWRITE_H_

#include "absl/status/statusor.h"
#include "sql/engine/types/datum.h"

namespace sql::search {

// Puts `to` in place of each occurrence of `from`, whatever the order of the operands of & and |.
absl::StatusOr<Datum> RewriteQuery(const Datum& value, const Datum& from, const Datum& to);
// Returns the query with the operands of & and | in the order that RewriteQuery() gives them.
absl::StatusOr<Datum> SortQuery(const Datum& value);

}  // namespace sql::search

#endif  // SQL_EXTENSIONS_SEARCH_REWRITE_H_

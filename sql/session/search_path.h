// Parses the setting search_path and uses it to resolve the names of relations.
#ifndef SQL_SESSION_SEARCH_PATH_H_
#define SQL_SESSION_SEARCH_PATH_H_

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/catalog/catalog.h"
#include "sql/syntax/statement.h"

namespace sql {

// Returns the names in a list such as `"$user", public`, or nullopt on a syntax error.
std::optional<std::vector<std::string>> ParseSearchPath(absl::string_view text);

// Returns `catalog` as seen through `path`; the result lives as long as `catalog`. Unknown schemas
// are skipped. So is "$user": roles have no schemas, and the default role isochron must not match
// the system schema of that name.
const std::shared_ptr<const Catalog>& ApplySearchPath(const std::shared_ptr<const Catalog>& catalog,
                                                      const std::vector<std::string>& path);

// Fails with 42P01 if there is no such table or view.
absl::StatusOr<const Table*> ResolveTable(const Catalog& catalog, const syntax::Name& name,
                                          int position);

}  // namespace sql

#endif  // SQL_SESSION_SEARCH_PATH_H_

// The setting search_path: how it is written, and how it resolves the names of relations.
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

// The names in a list such as `"$user", public`. None: the syntax is wrong.
std::optional<std::vector<std::string>> ParseSearchPath(absl::string_view text);

// `catalog`, or a view of it that lives as long as it does. Unknown schemas are skipped, and so is
// "$user": no role has a schema, and the default role must not get the system schema of its name.
const std::shared_ptr<const Catalog>& ApplySearchPath(const std::shared_ptr<const Catalog>& catalog,
                                                      const std::vector<std::string>& path);

// 42P01: there is no such table or view.
absl::StatusOr<const Table*> ResolveTable(const Catalog& catalog, const syntax::Name& name,
                                          int position);

// Schema changes take an unqualified name to be in public. This checks that the search path agrees.
struct DdlTargets {
  // The names that IF EXISTS skips because the search path does not find them.
  std::vector<syntax::Name> skipped = {};
  std::vector<syntax::Name> found = {};
};
absl::StatusOr<DdlTargets> ResolveDdlTargets(const Catalog& catalog,
                                             const syntax::Statement& statement);

}  // namespace sql

#endif  // SQL_SESSION_SEARCH_PATH_H_

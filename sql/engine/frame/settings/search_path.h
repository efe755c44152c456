// Parses the setting search_path and uses it to resolve the names of relations.
#ifndef SQL_ENGINE_FRAME_SETTINGS_SEARCH_PATH_H_
#define SQL_ENGINE_FRAME_SETTINGS_SEARCH_PATH_H_

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/syntax/trees/statement.h"

namespace sql {

// Returns the names in a list such as `"$user", public`, or nullopt on a syntax error.
std::optional<std::vector<std::string>> ParseSearchPath(absl::string_view text);

// The database, the search path and the temporary schema of one session.
class SessionScope {
 public:
  explicit SessionScope(TableId database) : scope_{.database = database, .search_path = {}} {}

  TableId database() const { return scope_.database; }
  // Empty until the session first creates a temporary object.
  const std::string& temporary_schema() const { return scope_.temporary_schema; }
  void set_temporary_schema(std::string name) { scope_.temporary_schema = std::move(name); }
  void set_date_order(DateOrder order) { scope_.date_order = order; }

  // Returns `catalog` as the session sees it, given search_path and the current user. The result
  // lives as long as `catalog`.
  const std::shared_ptr<const Catalog>& Apply(const std::shared_ptr<const Catalog>& catalog,
                                              const std::vector<std::string>& path,
                                              const std::string& user);

 private:
  // The arguments from which `scope_` was made.
  std::vector<std::string> path_;
  std::string user_;
  NameScope scope_;
};

// Fails with 42P01 if there is no such table or view.
absl::StatusOr<const Table*> ResolveTable(const Catalog& catalog, const syntax::Name& name,
                                          int position);

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_SETTINGS_SEARCH_PATH_H_

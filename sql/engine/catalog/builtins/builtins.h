// Builtins: the functions and system views that every catalog has.
//
// Their bodies need floors far above this one. So those floors build the Builtins
// (sql/engine/views/catalog_builtins.h), and the catalog only hands them to the binder.
//
// Lifetime:    the process. They never change, so all loops and nodes share them.
#ifndef SQL_ENGINE_CATALOG_BUILTINS_BUILTINS_H_
#define SQL_ENGINE_CATALOG_BUILTINS_BUILTINS_H_

#include <map>
#include <memory>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "sql/engine/catalog/object_set.h"

namespace sql {

class FunctionLibrary;  // Defined in sql/engine/expression/function_library.h.
struct SystemView;      // Defined in sql/engine/plan/system_view.h.

struct Builtins {
  // Returns null if there is no such view.
  const Table* FindView(std::string_view schema, std::string_view name) const {
    const auto found = views_by_name.find({schema, name});
    return found == views_by_name.end() ? nullptr : found->second;
  }

  const FunctionLibrary* functions = nullptr;            // If null, there are only CoreFunctions().
  std::vector<std::shared_ptr<const Table>> views = {};  // Sorted by id.
  std::map<std::pair<std::string_view, std::string_view>, const Table*> views_by_name = {};
  std::map<TableId, const SystemView*> view_records = {};
  std::set<TableId> newer_views = {};  // See newer_names.h.
  // Resolves the definitions that were loaded as text
  // (sql/engine/plan/definitions/definition_binder.h). May be null.
  absl::Status (*take_over_texts)(const ObjectSet& before, CatalogChanges* loaded) = nullptr;
};

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_BUILTINS_BUILTINS_H_

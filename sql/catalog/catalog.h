// Catalog: the definitions of all tables in force at one time. It is immutable: a schema change
// creates a new Catalog (versioned_catalog.h). A plan may therefore point into the catalog that it
// holds.
#ifndef SQL_CATALOG_CATALOG_H_
#define SQL_CATALOG_CATALOG_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sql/catalog/table.h"

namespace sql {

class Catalog {
 public:
  // `tables` must be sorted by id. Every catalog also contains the system views (system_views.h).
  Catalog(uint64_t version, std::vector<std::shared_ptr<const Table>> tables);

  uint64_t version() const { return version_; }

  // The schemas in which unqualified names are looked up, in order. pg_catalog comes first unless
  // it is listed.
  const std::vector<std::string>& search_path() const { return search_path_; }
  // Returns the same tables with another search path. `path` lists existing schemas, each at most
  // once. The result is cached for the life of this catalog, so all callers must share one loop.
  const std::shared_ptr<const Catalog>& WithSearchPath(const std::vector<std::string>& path) const;

  // Returns null if there is no such table. An empty `schema` means the search path.
  const Table* FindTable(std::string_view schema, std::string_view name) const;
  const Table* FindTable(TableId id) const;
  // Returns the table that owns the named index, or null.
  const Table* FindIndexOwner(std::string_view schema, std::string_view index) const;
  bool HasSchema(std::string_view schema) const;

  // The stored tables, sorted by id. They do not include the system views.
  const std::vector<std::shared_ptr<const Table>>& tables() const { return tables_; }
  const std::vector<std::shared_ptr<const Table>>& system_views() const;

  // A cache for data that the planner derives from the tables (sql/plan/table_expression.h). All
  // its users must share one loop.
  class Kept {
   public:
    virtual ~Kept() = default;
  };
  std::unique_ptr<Kept>& kept() const { return kept_; }

 private:
  using Name = std::pair<std::string, std::string>;  // The schema and the unqualified name.

  const uint64_t version_;
  const std::vector<std::shared_ptr<const Table>> tables_;
  std::map<Name, const Table*> by_name_;
  std::map<Name, const Table*> index_owners_;
  mutable std::unique_ptr<Kept> kept_;
  std::vector<std::string> search_path_ = {"public"};
  mutable std::map<std::vector<std::string>, std::shared_ptr<const Catalog>> by_search_path_;
};

}  // namespace sql

#endif  // SQL_CATALOG_CATALOG_H_

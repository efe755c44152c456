// Catalog: all tables in force at one time. It never changes: a change of the schema makes a new one
// (versioned_catalog.h), so plans may point into it while they hold it.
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
  // `tables` are ascending by id. The system's views (system_views.h) are in every catalog, besides
  // these.
  Catalog(uint64_t version, std::vector<std::shared_ptr<const Table>> tables);

  uint64_t version() const { return version_; }

  // The schemas in which unqualified names are looked up, in order. pg_catalog comes first unless
  // it is listed.
  const std::vector<std::string>& search_path() const { return search_path_; }
  // The same tables with another search path, which lists existing schemas, each at most once.
  // The result is cached for the life of this catalog. On one loop.
  const std::shared_ptr<const Catalog>& WithSearchPath(const std::vector<std::string>& path) const;

  // `schema` empty: by the search path. Null: there is none.
  const Table* FindTable(std::string_view schema, std::string_view name) const;
  const Table* FindTable(TableId id) const;
  // The table that has this index, by the index's name; null if none has.
  const Table* FindIndexOwner(std::string_view schema, std::string_view index) const;
  bool HasSchema(std::string_view schema) const;

  // Stored tables, ascending by id; and the system's views.
  const std::vector<std::shared_ptr<const Table>>& tables() const { return tables_; }
  const std::vector<std::shared_ptr<const Table>>& system_views() const;

  // What planning has made of the tables, kept with them so that it is made once (sql/plan/table_expression.h).
  // On one loop.
  class Kept {
   public:
    virtual ~Kept() = default;
  };
  std::unique_ptr<Kept>& kept() const { return kept_; }

 private:
  using Name = std::pair<std::string, std::string>;  // Schema, and name in it.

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

#include "sql/catalog/catalog.h"

#include <algorithm>

#include "runtime/check.h"
#include "sql/catalog/system_views.h"

namespace sql {
namespace {

const Table* FindById(const std::vector<std::shared_ptr<const Table>>& tables, TableId id) {
  const auto found = std::lower_bound(
      tables.begin(), tables.end(), id,
      [](const std::shared_ptr<const Table>& table, TableId wanted) { return table->id < wanted; });
  return found == tables.end() || (*found)->id != id ? nullptr : found->get();
}

}  // namespace

Catalog::Catalog(uint64_t version, std::vector<std::shared_ptr<const Table>> tables)
    : version_(version), tables_(std::move(tables)) {
  for (const auto& table : tables_) {
    by_name_.emplace(Name(table->schema, table->name), table.get());
    for (const Index& index : table->indexes) {
      index_owners_.emplace(Name(table->schema, index.name), table.get());
    }
    CHECK(table == tables_.front() || FindById(tables_, table->id) == table.get())
        << "tables are ascending by id, not so " << table->id;
  }
}

const std::shared_ptr<const Catalog>& Catalog::WithSearchPath(
    const std::vector<std::string>& path) const {
  std::shared_ptr<const Catalog>& cached = by_search_path_[path];
  if (cached == nullptr) {
    auto copy = std::make_shared<Catalog>(version_, tables_);
    copy->search_path_ = path;
    cached = std::move(copy);
  }
  return cached;
}

const Table* Catalog::FindTable(std::string_view schema, std::string_view name) const {
  if (schema.empty()) {
    if (std::ranges::count(search_path_, "pg_catalog") == 0) {
      if (const Table* const system = FindSystemView("pg_catalog", name)) return system;
    }
    for (const std::string& listed : search_path_) {
      if (const Table* const table = FindTable(listed, name)) return table;
    }
    return nullptr;
  }
  const auto found = by_name_.find(Name(schema, name));
  return found != by_name_.end() ? found->second : FindSystemView(schema, name);
}

const Table* Catalog::FindTable(TableId id) const {
  const Table* const stored = FindById(tables_, id);
  return stored != nullptr ? stored : FindById(system_views(), id);
}

const Table* Catalog::FindIndexOwner(std::string_view schema, std::string_view index) const {
  if (schema.empty() && std::ranges::count(search_path_, "public") == 0) return nullptr;
  const auto found = index_owners_.find(Name(schema.empty() ? "public" : schema, index));
  return found == index_owners_.end() ? nullptr : found->second;
}

bool Catalog::HasSchema(std::string_view schema) const {
  return schema == "public" || schema == "pg_catalog" || schema == "information_schema" ||
         schema == "isochron";
}

const std::vector<std::shared_ptr<const Table>>& Catalog::system_views() const {
  return SystemViewTables();
}

}  // namespace sql

#include "sql/catalog/system_views.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "runtime/check.h"
#include "sql/catalog/system_view_columns.h"

namespace sql {
namespace {

constexpr uint32_t kFirstViewId = 12'000;

Type ParseType(absl::string_view name) {
  if (name == "int2vector") return kInt2VectorType;
  if (name == "oidvector") return kOidVectorType;
  const bool array = absl::ConsumeSuffix(&name, "[]");
  const std::optional<TypeId> id = FindType(name);
  CHECK(id) << "a system's view has a column of type " << name;
  return {.id = *id, .array = array};
}

// Parses a column list such as "oid oid, relacl text[]".
std::vector<Column> ParseColumns(absl::string_view text) {
  std::vector<Column> columns;
  for (absl::string_view definition : absl::StrSplit(text, ", ")) {
    const std::pair<absl::string_view, absl::string_view> parts =
        absl::StrSplit(definition, absl::MaxSplits(' ', 1));
    columns.push_back({.id = ColumnId(static_cast<uint32_t>(columns.size() + 1)),
                       .name = std::string(parts.first),
                       .type = ParseType(parts.second)});
  }
  return columns;
}

std::vector<std::shared_ptr<const Table>> MakeTables() {
  std::vector<std::shared_ptr<const Table>> tables;
  for (const SystemViewColumns& view : kSystemViewColumns) {
    Table table{{.id = TableId(view.id),
                 .schema = std::string(view.schema),
                 .name = std::string(view.name),
                 .kind = Table::Kind::kSystemView},
                {},
                ParseColumns(view.columns)};
    // In PostgreSQL, catalog tables have a tableoid column and views do not.
    if (view.schema == "pg_catalog" && view.id < kFirstViewId) {
      table.columns.push_back({.id = ColumnId(static_cast<uint32_t>(table.columns.size() + 1)),
                               .name = "tableoid",
                               .type = {TypeId::kOid},
                               .hidden = true});
    }
    tables.push_back(std::make_shared<const Table>(std::move(table)));
  }
  std::sort(tables.begin(), tables.end(),
            [](const auto& a, const auto& b) { return a->id < b->id; });
  return tables;
}

}  // namespace

const std::vector<std::shared_ptr<const Table>>& SystemViewTables() {
  static const auto* const tables = new std::vector(MakeTables());
  return *tables;
}

const Table* FindSystemView(std::string_view schema, std::string_view name) {
  using Names = std::map<std::pair<std::string_view, std::string_view>, const Table*>;
  static const Names* const names = [] {
    auto* const made = new Names;
    for (const auto& table : SystemViewTables()) {
      made->emplace(std::pair(std::string_view(table->schema), std::string_view(table->name)),
                    table.get());
    }
    return made;
  }();
  const auto found = names->find(std::pair(schema, name));
  return found == names->end() ? nullptr : found->second;
}

}  // namespace sql

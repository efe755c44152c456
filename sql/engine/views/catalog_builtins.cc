#include "sql/engine/views/catalog_builtins.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "runtime/base/check.h"
#include "sql/engine/catalog/builtins/newer_names.h"
#include "sql/engine/catalog/rights/privileges.h"
#include "sql/engine/expression/function_library.h"
#include "sql/engine/plan/definitions/definition_binder.h"
#include "sql/engine/types/client_address.h"
#include "sql/engine/views/catalog_rows.h"

namespace sql {
namespace {

Type ParseViewColumnType(absl::string_view name) {
  if (name == "int2vector") return kInt2VectorType;
  if (name == "client_inet") return kClientAddressType;
  if (name == "oidvector") return kOidVectorType;
  const bool array = absl::ConsumeSuffix(&name, "[]");
  const std::optional<TypeId> id = FindType(name);
  CHECK(id) << "a system's view has a column of type " << name;
  return {.id = *id, .array = array};
}

// Parses a column list such as "oid oid, relacl text[]".
std::vector<Column> ParseViewColumns(absl::string_view text) {
  std::vector<Column> columns;
  for (absl::string_view definition : absl::StrSplit(text, ", ")) {
    const std::pair<absl::string_view, absl::string_view> parts =
        absl::StrSplit(definition, absl::MaxSplits(' ', 1));
    columns.push_back({.id = ColumnId(static_cast<uint32_t>(columns.size() + 1)),
                       .name = std::string(parts.first),
                       .type = ParseViewColumnType(parts.second)});
  }
  return columns;
}

std::shared_ptr<const Table> DefinitionOfView(const SystemView& view) {
  Table table{{.id = TableId(view.id),
               .schema = std::string(view.schema),
               .name = std::string(view.name),
               .kind = Table::Kind::kSystemView},
              {},
              ParseViewColumns(view.columns)};
  const auto add_hidden = [&table](const char* name, TypeId type) {
    table.columns.push_back({.id = ColumnId(static_cast<uint32_t>(table.columns.size() + 1)),
                             .name = name,
                             .type = {type},
                             .hidden = true});
  };
  // In PostgreSQL, catalog tables have system columns and views do not.
  if (!IsView(table)) {
    add_hidden("tableoid", TypeId::kOid);
    add_hidden("", TypeId::kXid);  // See HasCatalogXmin().
  }
  // SecurableOf() finds the reader of a view that is not for everybody here.
  if (view.schema == "isochron" ? !(view.traits & kForEveryRole)
                                : (view.traits & kForSuperusers) != 0) {
    const ObjectId reader = (view.traits & kForSuperusers) ? kBuiltInOwner : kReadAllStatsRole;
    table.acls[""] = {{reader, kBuiltInOwner, privilege::kSelect}};
  }
  return std::make_shared<const Table>(std::move(table));
}

}  // namespace

Builtins ExtendBuiltins(Builtins base, const std::vector<FunctionTable>& functions,
                        const std::vector<SystemViews>& views) {
  base.functions = new FunctionLibrary(base.functions, functions);
  for (const SystemViews& list : views) {
    for (const SystemView& view : list) {
      const auto [record, added] = base.view_records.emplace(TableId(view.id), &view);
      CHECK(record->second->name == view.name && record->second->columns == view.columns)
          << view.name << " has the id of " << record->second->name;
      record->second = &view;
      if (!added) continue;
      const Table* const table = base.views.emplace_back(DefinitionOfView(view)).get();
      base.views_by_name[{table->schema, table->name}] = table;
      if (IsNewerName(view.since)) base.newer_views.insert(table->id);
    }
  }
  std::ranges::sort(base.views, {}, [](const auto& view) { return view->id; });
  return base;
}

const Builtins& CatalogBuiltins() {
  static const auto* const builtins = new Builtins(ExtendBuiltins(
      {.functions = &CoreFunctions(), .take_over_texts = TakeOverTexts},
      {{"Catalog", UpdatableFunctions()},
       {"Catalog", PublicationFunctions()},
       {.subject = "Catalog", .entries = StandardFunctions(), .since = runtime::Level::k3},
       {.subject = "Catalog", .entries = DescriptionFunctions(), .since = runtime::Level::k3}},
      {RelationViews(), TypeViews(), RoutineViews(), ServerViews(), ConstraintViews(),
       TriggerViews(), PartitionViews(), DependencyViews(), StatisticsViews(), InformationSchema(),
       RoleViews(), PrivilegeViews(), CommentViews(), SearchViews(), PublicationViews(),
       StandardUsageViews(), EmptyViews()}));
  return *builtins;
}

std::vector<Row> ReadCatalogView(const ViewRequest& request, const SessionFacts& session) {
  const SystemView& view = *SystemViewOf(session.catalog(), *request.view);
  if (std::holds_alternative<SystemView::AlwaysEmpty>(view.rows)) return {};
  ViewRows rows(&session.catalog(), &request);
  std::get<SystemView::Fill>(view.rows)(session, &rows);
  return rows.Take();
}

}  // namespace sql

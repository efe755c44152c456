#include "sql/engine/views/updatable.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "sql/engine/expression/functions/objects/object_text.h"
#include "sql/engine/expression/functions/texts/identifier.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/plan/planner.h"
#include "sql/engine/syntax/parse.h"
#include "sql/engine/views/catalog_rows.h"

namespace sql {

// The planner decides which views are simple enough to be updatable.
bool IsUpdatable(const Catalog& catalog, const Table& relation, const Column* column) {
  if (relation.kind != Table::Kind::kView) {
    return relation.kind == Table::Kind::kStored && !relation.is_materialized_view();
  }
  const std::string name = NameWithSchema(relation);
  const auto write =
      syntax::Parse(column == nullptr ? absl::StrCat("DELETE FROM ", name)
                                      : absl::StrCat("UPDATE ", name, " SET ",
                                                     QuoteIdentifier(column->name), " = DEFAULT"));
  if (!write.ok()) return false;
  CatalogChanges without_triggers;
  if (!relation.triggers.empty()) {
    const auto bare = std::make_shared<Table>(relation);
    bare->triggers.clear();
    without_triggers[relation.id] = bare;
  }
  // The answer does not depend on the user's rights. The plan never runs.
  NameScope scope = catalog.scope();
  scope.user.clear();
  const auto unguarded = std::make_shared<const Catalog>(
      *catalog.With(catalog.version(), without_triggers), std::move(scope));
  const absl::StatusOr<PlannedStatement> plan = PlanStatement(write->front(), unguarded, {});
  return plan.ok() && catalog.FindTable(plan->targets.front())->kind == Table::Kind::kStored;
}

namespace {

Datum UpdatableEvents(const Evaluation& in, Arguments arguments) {
  const Catalog& catalog = in.session->catalog();
  constexpr int64_t kUpdate = 4, kInsert = 8, kDelete = 16;
  const Table* const relation =
      catalog.FindTable(TableId(static_cast<uint64_t>(arguments[0].integer())));
  if (relation == nullptr) return Datum(int64_t{0});
  const auto by_trigger = [&](Trigger::Event event, int64_t bit) {
    return arguments[1].boolean() && relation->HasInsteadTrigger(event) ? bit : 0;
  };
  const int64_t triggered = by_trigger(Trigger::kUpdate, kUpdate) |
                            by_trigger(Trigger::kInsert, kInsert) |
                            by_trigger(Trigger::kDelete, kDelete);
  if (!IsUpdatable(catalog, *relation)) return Datum(triggered);
  const auto is_updatable = [&](const Column& column) {
    return IsUpdatable(catalog, *relation, &column);
  };
  return Datum(triggered | kDelete |
               (std::ranges::any_of(relation->columns, is_updatable) ? kUpdate | kInsert : 0));
}

Datum ColumnIsUpdatable(const Evaluation& in, Arguments arguments) {
  const Catalog& catalog = in.session->catalog();
  const Table* const relation =
      catalog.FindTable(TableId(static_cast<uint64_t>(arguments[0].integer())));
  if (relation == nullptr) return Datum(false);
  const auto position =
      relation->FindColumn(ColumnId(static_cast<uint32_t>(arguments[1].integer())));
  const bool triggered = arguments[2].boolean() && relation->HasInsteadTrigger(Trigger::kUpdate) &&
                         relation->HasInsteadTrigger(Trigger::kDelete);
  return Datum(position &&
               (triggered || IsUpdatable(catalog, *relation, &relation->columns[*position])));
}

constexpr FunctionEntry kUpdatableFunctions[] = {
    {"pg_relation_is_updatable(regclass, bool) int4", Wrap<UpdatableEvents>, kStable,
     runtime::Level::k2},
    {"pg_column_is_updatable(regclass, int2, bool) bool", Wrap<ColumnIsUpdatable>, kStable,
     runtime::Level::k2},
};

}  // namespace

FunctionEntries UpdatableFunctions() { return kUpdatableFunctions; }

}  // namespace sql

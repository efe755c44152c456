#include "sql/plan/stored_results.h"

#include <algorithm>
#include <memory>

#include "absl/strings/str_cat.h"
#include "sql/expression/functions/stored_tree.h"
#include "sql/plan/binding.h"
#include "sql/plan/definition_binder.h"

namespace sql {
namespace {

// A definition that does not bind counts too.
bool MayCallCorrectedFunction(const Catalog& catalog, const Definition& definition,
                              const ExpressionPlace& place) {
  const auto is_routine = [&catalog](const Dependency& use) {
    return catalog.FindRoutine(use.object) != nullptr;
  };
  if (std::ranges::any_of(definition.uses, is_routine)) return true;
  const absl::StatusOr<syntax::Tree> tree = OpenExpression(catalog, definition);
  Binding binding(catalog, {});
  return !tree.ok() || !BindDefinition(&binding, *tree, place).ok() ||
         (binding.resolver().traits() & kCorrected) != 0;
}

// Returns an empty text for a definition on which no stored value depends.
std::string DescribeStoredUse(const Table& table, DefinitionKind kind, const std::string& name) {
  if (kind == DefinitionKind::kCheck) return absl::StrCat("constraint \"", name, "\"");
  if (kind == DefinitionKind::kPredicate) return absl::StrCat("index \"", name, "\"");
  if (kind != DefinitionKind::kGeneration) return "";
  const auto column = std::ranges::find(table.columns, name, &Column::name);
  if (!column->hidden) return absl::StrCat("column \"", name, "\"");
  const auto place = static_cast<size_t>(column - table.columns.begin());
  for (const Index& index : table.indexes) {
    if (std::ranges::count(index.columns, place, &IndexColumn::column) > 0)
      return absl::StrCat("index \"", index.name, "\"");
  }
  return "the partition key";
}

}  // namespace

std::vector<std::string> DescribeUsersOfResults(const Catalog& catalog,
                                                const DatabaseDefinition& database,
                                                const std::vector<const Table*>& tables,
                                                DatabaseResults other) {
  // With these results, each call that differs between the two gets a corrected function.
  const auto corrected = std::make_shared<DatabaseDefinition>(database);
  SetResults({.ascii_letters = other.ascii_letters || ResultsOf(database).ascii_letters},
             corrected.get());
  const Catalog scoped(*catalog.With(Catalog::kFirstDraft, {{database.id, corrected}}),
                       {.database = database.id});
  std::vector<std::string> users;
  for (const Table* const table : tables) {
    ForEachDefinition(
        *table, [&](DefinitionKind kind, const std::string& name, const Definition& definition) {
          std::string user = DescribeStoredUse(*table, kind, name);
          if (user.empty()) return;
          absl::StrAppend(&user, " of \"", table->name, "\"");
          if (std::ranges::count(users, user) == 0 &&
              MayCallCorrectedFunction(scoped, definition, PlaceOf(*table, kind, name)))
            users.push_back(user);
        });
  }
  return users;
}

}  // namespace sql

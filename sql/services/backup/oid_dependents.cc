#include "sql/services/backup/oid_dependents.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>
#include <variant>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/objects/routine.h"
#include "sql/engine/expression/functions/objects/stored_tree.h"
#include "sql/engine/expression/registered.h"
#include "sql/engine/syntax/trees/resolved.h"
#include "sql/engine/types/type_definition.h"
#include "sql/services/backup/renumbering.h"

namespace sql::backup {
namespace {

// Counts the constants and columns of a tree that get other values.
class OidCounter final : public syntax::TreeVisitor {
 public:
  // `changed` are columns of `table`, which is null for the tree of a routine.
  OidCounter(const Table* table, const std::set<ColumnId>* changed)
      : table_(table), changed_(*changed) {}

  int count() const { return count_; }

  void Visit(syntax::ExpressionPtr* expression) override {
    if (ChangedType(**expression) != nullptr) ++count_;
    const auto* const call = std::get_if<syntax::FunctionCall>(&(*expression)->node);
    if (call == nullptr || call->routine != 0) return;
    // A function such as to_tsvector() uses the configuration, and not its number.
    for (const syntax::ExpressionPtr& argument : call->arguments) {
      const Type* const type = ChangedType(*argument);
      if (type != nullptr && !type->array && IsSearchName(type->id)) --count_;
    }
  }

 private:
  // Returns null unless the expression is such a constant or column.
  const Type* ChangedType(const syntax::Expression& expression) const {
    if (const auto* const constant = std::get_if<syntax::TypedValue>(&expression.node)) {
      const Type& type = constant->type;
      if (constant->value.is_null() || !HoldsOids(type)) return nullptr;
      const bool is_built_in = !type.array && IsRegistered(type.id) &&
                               std::cmp_less(constant->value.integer(), kFirstTableId);
      return is_built_in ? nullptr : &type;
    }
    const auto* const key = std::get_if<syntax::ColumnKey>(&expression.node);
    if (key == nullptr) return nullptr;
    if (key->column == kTableOidNumber) return &kUnknownType;
    if (table_ == nullptr) return nullptr;
    if (key->column == syntax::ColumnKey::kWholeRow)
      return changed_.empty() ? nullptr : &kUnknownType;
    const Column* const column = FindColumnByNumber(*table_, key->column);
    return column != nullptr && changed_.contains(column->id) ? &column->type : nullptr;
  }

  const Table* const table_;
  const std::set<ColumnId>& changed_;
  int count_ = 0;
};

bool TreeHasOids(const Catalog& catalog, const Object& owner, const Definition& definition,
                 const std::set<ColumnId>& changed) {
  if (definition.empty()) return false;
  if (!definition.resolved()) return !changed.empty();
  absl::StatusOr<syntax::Tree> tree =
      OpenTree(Catalog(catalog, {.database = owner.database}), definition);
  if (!tree.ok()) return true;
  OidCounter counter(owner.As<Table>(), &changed);
  syntax::Walk(&*tree, &counter);
  return counter.count() > 0;
}

}  // namespace

bool MentionsOids(const Catalog& catalog, const Object& object) {
  bool found = false;
  const auto test = [&](const Definition& definition) {
    found = found || TreeHasOids(catalog, object, definition, {});
  };
  if (const Table* const domain = object.As<Table>()) {
    for (const Check& check : domain->checks) test(check.condition);
  }
  const Routine* const routine = object.As<Routine>();
  if (routine == nullptr) return found;
  ForEachDefinitionOfRoutine(*routine, test);
  constexpr std::array kTypeNames = {"regclass",     "regtype", "regproc",     "regoper",
                                     "regnamespace", "regrole", "regcollation"};
  const std::string body = absl::AsciiStrToLower(routine->source);
  return found || std::ranges::any_of(kTypeNames, [&body](const char* name) {
           return absl::StrContains(body, name);
         });
}

OidDependents::OidDependents(const Catalog* catalog, const Table* table, ReachesOids reaches)
    : catalog_(*catalog), table_(*table), reaches_(std::move(reaches)) {
  for (const Column& column : table_.columns) {
    if (HoldsOids(column.type) && (!column.hidden || column.generated()))
      changed_.insert(column.id);
  }
  // An index expression comes after the generated columns that it reads.
  for (const Column& column : table_.columns) {
    if (Affects(column.generation)) changed_.insert(column.id);
  }
}

bool OidDependents::Affects(const Definition& definition) const {
  return TreeHasOids(catalog_, table_, definition, changed_) ||
         std::ranges::any_of(definition.uses, reaches_, &Dependency::object);
}

bool OidDependents::Affects(const Index& index) const {
  const auto is_stale = [&](size_t position) {
    const Column& column = table_.columns[position];
    // The load rewrites neither the terms of an inverted index nor the keys that they lead to.
    return index.inverted ? Changes(column.id) : MustCompute(column);
  };
  return Affects(index.predicate) || std::ranges::any_of(index.include, is_stale) ||
         std::ranges::any_of(index.columns, is_stale, &IndexColumn::column) ||
         std::ranges::any_of(table_.primary().columns, is_stale, &IndexColumn::column);
}

bool OidDependents::AffectsDomainOf(const Column& column) const {
  return HasDomainChecks(column.type) &&
         (Changes(column.id) || reaches_(ObjectId(column.type.definition->oid)));
}

bool OidDependents::MovesRows() const {
  const Partitioning& partitioning = *table_.partitioning;
  return std::ranges::any_of(partitioning.keys, [&](const Partitioning::Key& key) {
    // The values of a list are rewritten just as those of the rows.
    return partitioning.strategy == Partitioning::Strategy::kList
               ? MustCompute(table_.columns[*table_.FindColumn(key.column)])
               : Changes(key.column);
  });
}

}  // namespace sql::backup

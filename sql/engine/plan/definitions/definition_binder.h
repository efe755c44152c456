// Makes and binds definitions: the queries of views, and the expressions of tables and domains.
//
// Resolve...() binds SQL text once and returns what the catalog stores
// (sql/engine/catalog/objects/definition.h).
// Bind...() binds that form for a use. Both run the binder of ordinary statements.
#ifndef SQL_ENGINE_PLAN_DEFINITIONS_DEFINITION_BINDER_H_
#define SQL_ENGINE_PLAN_DEFINITIONS_DEFINITION_BINDER_H_

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/levels/release.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/catalog/oids.h"
#include "sql/engine/expression/evaluate.h"
#include "sql/engine/plan/trees/output_column.h"
#include "sql/engine/syntax/parse.h"
#include "sql/engine/syntax/trees/resolved.h"

namespace sql {

class Binding;

// What the text of a definition is read with.
struct DefinitionSource {
  const Catalog* catalog = nullptr;
  // It decides what literals such as 'today' mean. It is null for a text from a record.
  const SessionFacts* session = nullptr;
  // Finds the relation of a regclass literal, which `catalog` may not have yet.
  std::function<absl::StatusOr<CatalogObject>(const syntax::Name&)> find_relation;
  std::vector<Type> parameters = {};  // Only CREATE TABLE AS and a routine's body have any.
  // Nodes of this level must be able to run the query, so a star leaves out columns that they lack.
  runtime::Level level = runtime::kNewestLevel;
  // Below level 3, functions and views have their former types (FormerTypeOf()) in each query,
  // expression or policy that binds so. Then nodes of release 0.2.0 can run it.
  enum class FormerTypes : uint8_t { kNo, kIfPossible, kOnly };
  FormerTypes former_types = FormerTypes::kNo;
  const Definition* original = nullptr;  // For ResolveExpression(): see Definition::original.
};

struct ResolvedQuery {
  Definition definition;
  std::vector<OutputColumn> columns;
};
absl::StatusOr<ResolvedQuery> ResolveQuery(const DefinitionSource& source, const std::string& text,
                                           const syntax::VariableFinder& finder = nullptr);
// The same for a parsed query, which it resolves in place.
absl::StatusOr<ResolvedQuery> ResolveQuery(const DefinitionSource& source, syntax::Tree* tree);
// Binds a stored query. Returns why a view with it takes no writes, or an empty string.
absl::StatusOr<std::string> CheckQuery(const Catalog& catalog, const Definition& query);

// An expression reads the columns of `table`, which is null for a default. Its result is cast to
// `type`, unless that is kUnknownType.
absl::StatusOr<Definition> ResolveExpression(const DefinitionSource& source,
                                             const std::string& text, const Table* table,
                                             const Type& type);
// Unlike other expressions of a table, a policy's condition may have subqueries.
absl::StatusOr<Definition> ResolvePolicy(const DefinitionSource& source, const std::string& text,
                                         const Table& table);
// Column references become positions in `table`. An empty definition is NULL.
absl::StatusOr<ExpressionPtr> BindTableExpression(const Catalog& catalog,
                                                  const Definition& definition, const Table* table,
                                                  const Type& type);
// Binds a condition of a domain, in which VALUE stands for `value`.
absl::StatusOr<ExpressionPtr> BindDomainCondition(const Catalog& catalog,
                                                  const Definition& condition,
                                                  const ExpressionPtr& value);
// The WHEN clause of a trigger of `table`. Bound, it reads the old row followed by the new one.
struct ResolvedCondition {
  Definition definition;
  std::vector<syntax::ColumnKey> columns;  // What it reads of OLD and NEW.
};
absl::StatusOr<ResolvedCondition> ResolveTriggerCondition(const DefinitionSource& source,
                                                          const std::string& text,
                                                          const Table& table);
absl::StatusOr<ExpressionPtr> BindTriggerCondition(const Catalog& catalog, const Table& table,
                                                   const Trigger& trigger);
// Returns the column's default, or else that of its domain. It is empty if there is neither.
const Definition& DefaultFor(const Catalog& catalog, const Column& column);

// Where a definition stands in its table: the arguments for ResolveExpression().
struct ExpressionPlace {
  const Table* table = nullptr;
  Type type;
  bool old_and_new = false;  // It is the WHEN clause of a trigger.
  bool policy = false;
};
ExpressionPlace PlaceOf(const Table& table, DefinitionKind kind, const std::string& name);
// Binds a query, or an expression in its place, only to check it.
absl::Status BindDefinition(Binding* binding, const syntax::Tree& tree,
                            const ExpressionPlace& place);

// Resolves a text from a record, with the meaning that it has for a node of level 1.
absl::StatusOr<Definition> ResolveRecordedText(const Catalog& catalog, const Table& table,
                                               DefinitionKind kind, const std::string& name,
                                               const std::string& text);
// Gives their trees to the definitions in `loaded` that have only text. `before` has the other
// objects. A text that no longer binds stays as it is, and fails where it is used.
absl::Status TakeOverTexts(const ObjectSet& before, CatalogChanges* loaded);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_DEFINITIONS_DEFINITION_BINDER_H_

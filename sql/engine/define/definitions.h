// The definitions within objects: defaults, generation expressions, checks, index predicates and
// the queries of views. They are resolved once, and refer to everything by id
// (sql/engine/catalog/objects/definition.h).
#ifndef SQL_ENGINE_DEFINE_DEFINITIONS_H_
#define SQL_ENGINE_DEFINE_DEFINITIONS_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sql/engine/define/editor.h"
#include "sql/engine/expression/function.h"
#include "sql/engine/plan/definitions/definition_binder.h"

namespace sql::define {

// What the text in the editor's statement is read with. It must not outlive the editor.
DefinitionSource SourceOf(const Editor& editor);

struct StoredExpression {
  Definition definition;
  ExpressionPtr bound;

  bool immutable() const;
};
// Checks an expression and returns its stored form. `table` is null for a default. With
// kUnknownType, the expression keeps its own type.
absl::StatusOr<StoredExpression> StoreExpression(const Editor& editor, const std::string& text,
                                                 const Table* table, const Type& type);
// Returns an expression of `table` as text, to be resolved for other columns of the same names.
absl::StatusOr<std::string> ExpressionText(const Editor& editor, const Table& table,
                                           const Definition& expression);
// Returns that text as a definition, which keeps the operators and casts of `expression`.
absl::StatusOr<Definition> UnresolvedCopy(const Editor& editor, const Table& table,
                                          const Definition& expression);
// Resolves an expression of `from` for the columns of `to`, which may be the same table. It takes
// other operators and casts only if its own no longer fit.
absl::StatusOr<StoredExpression> StoreCopy(const Editor& editor, const Table& from,
                                           const Definition& expression, const Table& to,
                                           const Type& type);
// Returns the columns of `table` that one of its expressions reads.
std::vector<const Column*> ColumnsIn(const Table& table, const Definition& expression);

// Fails with 0A000 if a changed table or type breaks a definition that depends on it.
absl::Status CheckDependentDefinitions(Editor* editor);
// Chooses the form in which the changed objects and their users record their definitions. Below
// level 2 that is text, which must follow every new name. From level 2, what is still text becomes
// a tree before a change can alter its meaning.
absl::Status RecordDefinitions(Editor* editor);

}  // namespace sql::define

#endif  // SQL_ENGINE_DEFINE_DEFINITIONS_H_

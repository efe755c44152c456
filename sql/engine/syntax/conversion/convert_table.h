// Converts schema changes and the clauses that they share. ToSchemaChange() is the entry point.
#ifndef SQL_ENGINE_SYNTAX_CONVERSION_CONVERT_TABLE_H_
#define SQL_ENGINE_SYNTAX_CONVERSION_CONVERT_TABLE_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "sql/engine/syntax/conversion/convert.h"
#include "sql/engine/syntax/trees/schema_statement.h"

namespace sql::syntax {

// --- Statements ---

absl::StatusOr<CreateTable> ToCreateTable(const PgQuery__CreateStmt& written,
                                          Conversion* conversion);
absl::StatusOr<CreateIndex> ToCreateIndex(const PgQuery__IndexStmt& written,
                                          Conversion* conversion);
absl::StatusOr<Drop> ToDrop(const PgQuery__DropStmt& written, absl::string_view text,
                            Conversion* conversion);
absl::StatusOr<AlterTable> ToAlter(const PgQuery__Node& node, absl::string_view text,
                                   Conversion* conversion);
absl::StatusOr<AlterDefaults> ToAlterDefaults(std::optional<RoleName> role, std::string database,
                                              const PgQuery__VariableSetStmt& written,
                                              Conversion* conversion);
absl::StatusOr<CreateView> ToCreateView(const PgQuery__ViewStmt& written, absl::string_view text,
                                        Conversion* conversion);
absl::StatusOr<CreateTableAs> ToCreateTableAs(const PgQuery__CreateTableAsStmt& written,
                                              absl::string_view text, Conversion* conversion);
absl::StatusOr<CreateTableAs> ToSelectInto(PgQuery__SelectStmt* written, absl::string_view text,
                                           Conversion* conversion);
absl::StatusOr<CreateRange> ToCreateRange(const PgQuery__CreateRangeStmt& written,
                                          Conversion* conversion);
absl::StatusOr<CreateSchema> ToCreateSchema(const PgQuery__CreateSchemaStmt& written,
                                            absl::string_view text, Conversion* conversion);
absl::StatusOr<InstallExtension> ToCreateExtension(const PgQuery__CreateExtensionStmt& written,
                                                   Conversion* conversion);
absl::StatusOr<InstallExtension> ToUpdateExtension(const PgQuery__AlterExtensionStmt& written,
                                                   Conversion* conversion);
absl::StatusOr<ChangeMember> ToChangeMember(const PgQuery__AlterExtensionContentsStmt& written,
                                            Conversion* conversion);
bool IsSubscriptionStatement(const PgQuery__Node& node);
absl::StatusOr<Statement::Node> ToSubscriptionStatement(const PgQuery__Node& node,
                                                        Conversion* conversion);
absl::StatusOr<ChangePublication> ToChangePublication(const PgQuery__Node& node,
                                                      Conversion* conversion);
bool IsTriggerStatement(const PgQuery__Node& node);
absl::StatusOr<Statement::Node> ToTriggerStatement(const PgQuery__Node& node,
                                                   Conversion* conversion);
// Returns nullopt for other actions.
std::optional<AlterTable::SetTriggers> ToSetTriggers(const PgQuery__AlterTableCmd& command);
// GRANT, REVOKE, ALTER DEFAULT PRIVILEGES, the statements on policies, and REASSIGN and DROP OWNED.
bool IsPrivilegeStatement(const PgQuery__Node& node);
absl::StatusOr<uint32_t> ToLargeObject(const PgQuery__Node& number);
absl::StatusOr<Statement::Node> ToPrivilegeStatement(const PgQuery__Node& node,
                                                     Conversion* conversion);

// --- Clauses ---

// Fails with 0A000 and the name of the statement `text` for an unsupported kind.
absl::StatusOr<ObjectKind> ToObjectKind(PgQuery__ObjectType type, absl::string_view text);
// `node` is a string, a list of strings or a type name.
absl::StatusOr<Name> ToObjectName(const PgQuery__Node& node, Conversion* conversion);
RoleName ToRoleName(const PgQuery__RoleSpec* role);
std::vector<RoleName> ToRoleNames(PgNodes roles);
inline bool Cascades(PgQuery__DropBehavior behavior) {
  return behavior == PG_QUERY__DROP_BEHAVIOR__DROP_CASCADE;
}
// Returns a table without columns.
CreateTable ToNewTable(const PgQuery__RangeVar& name, PgQuery__OnCommitAction on_commit,
                       Conversion* conversion);
// Checks that the expression is supported, and returns its text.
absl::StatusOr<std::string> ToExpressionText(PgQuery__Node* node, Conversion* conversion);
absl::StatusOr<SequenceOptions> ToSequenceOptions(PgNodes options, Conversion* conversion);
// Appends the column's constraints to `constraints`.
absl::StatusOr<ColumnDefinition> ToColumnDefinition(const PgQuery__ColumnDef& written,
                                                    std::vector<Constraint>* constraints,
                                                    Conversion* conversion);
absl::StatusOr<ColumnOrder> ToIndexColumn(const PgQuery__IndexElem& written,
                                          Conversion* conversion);
// `column` names the column of a column constraint, and is empty for a table constraint.
absl::StatusOr<Constraint> ToConstraint(const PgQuery__Constraint& written,
                                        const std::string& column, Conversion* conversion);
absl::StatusOr<PartitionValues> ToPartitionValues(const PgQuery__PartitionBoundSpec& written,
                                                  Conversion* conversion);
// Converts the storage parameters of `WITH (name = value, ...)`.
absl::StatusOr<std::vector<StorageParameter>> ToStorage(PgNodes options, Conversion* conversion);

}  // namespace sql::syntax

#endif  // SQL_ENGINE_SYNTAX_CONVERSION_CONVERT_TABLE_H_

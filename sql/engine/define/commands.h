// One function for each statement, and one for each action of ALTER. An action receives the
// editor's copy of an object whose kind allows the action.
#ifndef SQL_ENGINE_DEFINE_COMMANDS_H_
#define SQL_ENGINE_DEFINE_COMMANDS_H_

#include <string>

#include "absl/status/status.h"
#include "sql/engine/define/editor.h"

namespace sql::define {

using syntax::AlterTable;

// --- Statements ---

absl::Status Apply(const syntax::CreateTable& written, Editor* editor);
absl::Status Apply(const syntax::CreateTableAs& written, Editor* editor);
absl::Status Apply(const syntax::CreateIndex& written, Editor* editor);
absl::Status Apply(const syntax::CreateView& written, Editor* editor);
absl::Status Apply(const syntax::CreateSequence& written, Editor* editor);
absl::Status Apply(const syntax::CreateEnum& written, Editor* editor);
absl::Status Apply(const syntax::CreateRange& written, Editor* editor);
absl::Status Apply(const syntax::CreateComposite& written, Editor* editor);
absl::Status Apply(const syntax::CreateDomain& written, Editor* editor);
absl::Status Apply(const syntax::CreateSchema& written, Editor* editor);
absl::Status Apply(const syntax::CreateDatabase& written, Editor* editor);
// It only checks the statement. sql/engine/commands/extensions then runs the steps and the scripts.
absl::Status Apply(const syntax::InstallExtension& written, Editor* editor);
absl::Status Apply(const syntax::ExtensionStep& written, Editor* editor);
absl::Status Apply(const syntax::ChangeMember& written, Editor* editor);
absl::Status Apply(const syntax::CreateCollation& written, Editor* editor);
absl::Status Apply(const syntax::RefreshCollation& written, Editor* editor);
absl::Status Apply(const syntax::Reindex& written, Editor* editor);
absl::Status Apply(const syntax::SearchCommand& written, Editor* editor);
absl::Status Apply(const syntax::AlterTable& written, Editor* editor);
absl::Status Apply(const syntax::AlterDefaults& written, Editor* editor);
absl::Status Apply(const syntax::ChangeRole& written, Editor* editor);
absl::Status Apply(const syntax::RenameRole& written, Editor* editor);
absl::Status Apply(const syntax::DropRole& written, Editor* editor);
absl::Status Apply(const syntax::CreateRoutine& written, Editor* editor);
absl::Status Apply(const syntax::CreateAggregate& written, Editor* editor);
absl::Status Apply(const syntax::AlterRoutine& written, Editor* editor);
absl::Status Apply(const syntax::DropRoutine& written, Editor* editor);
absl::Status Apply(const syntax::CommentOnRoutine& written, Editor* editor);
absl::Status Apply(const syntax::CreateOperator& written, Editor* editor);
absl::Status Apply(const syntax::CreateCast& written, Editor* editor);
absl::Status Apply(const syntax::ChangeOperatorOrCast& written, Editor* editor);
absl::Status Apply(const syntax::PrivilegeStatement& written, Editor* editor);
absl::Status Apply(const syntax::GrantPrivileges& written, Editor* editor);
absl::Status Apply(const syntax::GrantRoles& written, Editor* editor);
absl::Status Apply(const syntax::ChangePolicy& written, Editor* editor);
absl::Status Apply(const syntax::ChangePublication& written, Editor* editor);
absl::Status Apply(const syntax::ChangeSubscription& written, Editor* editor);
absl::Status Apply(const syntax::ChangeOwned& written, Editor* editor);
absl::Status Apply(const syntax::AlterLargeObject& written, Editor* editor);
absl::Status Apply(const syntax::Comment& written, Editor* editor);
absl::Status Apply(const syntax::Drop& written, Editor* editor);
absl::Status Apply(const syntax::CreateTrigger& written, Editor* editor);
absl::Status Apply(const syntax::RenameTrigger& written, Editor* editor);
absl::Status Apply(const syntax::DropTrigger& written, Editor* editor);
absl::Status Apply(const syntax::Truncate& written, Editor* editor);
absl::Status Apply(const syntax::Refresh& written, Editor* editor);

// --- Actions on columns (alter_column.cc) ---

// Decides what the existing rows hold in a new column. A value that is the same for all of them is
// kept in the catalog, so no row is touched.
absl::Status FillNewColumn(Column* column, Table* table, Editor* editor);

absl::Status Apply(const AlterTable::AddColumn& action, Table* table, Editor* editor);
absl::Status Apply(const AlterTable::DropColumn& action, Table* table, Editor* editor);
absl::Status Apply(const AlterTable::SetType& action, Table* table, Editor* editor);
absl::Status Apply(const AlterTable::SetDefault& action, Table* table, Editor* editor);
absl::Status Apply(const AlterTable::SetNotNull& action, Table* table, Editor* editor);
absl::Status Apply(const AlterTable::AddIdentity& action, Table* table, Editor* editor);
absl::Status Apply(const AlterTable::SetIdentity& action, Table* table, Editor* editor);
absl::Status Apply(const AlterTable::DropIdentity& action, Table* table, Editor* editor);
absl::Status Apply(const AlterTable::DropExpression& action, Table* table, Editor* editor);

// --- Actions on constraints (constraints.cc) ---

absl::Status Apply(const AlterTable::AddConstraint& action, Table* table, Editor* editor);
absl::Status Apply(const AlterTable::DropConstraint& action, Table* table, Editor* editor);
absl::Status Apply(const AlterTable::ValidateConstraint& action, Table* table, Editor* editor);
absl::Status Apply(const AlterTable::AlterConstraint& action, Table* table, Editor* editor);

// --- Actions on names and owners (renames.cc) ---

absl::Status Apply(const AlterTable::RenameTable& action, Table* table, Editor* editor);
absl::Status Apply(const AlterTable::RenameColumn& action, Table* table, Editor* editor);
absl::Status Apply(const AlterTable::RenameConstraint& action, Table* table, Editor* editor);
absl::Status Apply(const AlterTable::SetSchema& action, Table* table, Editor* editor);
absl::Status Apply(const AlterTable::SetOwner& action, Table* table, Editor* editor);
// Returns the schema to which SET SCHEMA may move the object.
absl::StatusOr<std::string> TargetSchema(const Editor& editor, const AlterTable::SetSchema& action,
                                         const Object& object);
absl::Status RenameIndex(const std::string& from, const std::string& to, Table* table,
                         Editor* editor);

// --- Actions for one kind of object ---

absl::Status Apply(const AlterTable::SetParent& action, Table* table, Editor* editor);
absl::Status Apply(const AlterTable::AttachPartition& action, Table* table, Editor* editor);
absl::Status Apply(const AlterTable::DetachPartition& action, Table* table, Editor* editor);
absl::Status Apply(const AlterTable::SetStorage& action, Table* table, Editor* editor);
absl::Status Apply(const AlterTable::SetTriggers& action, Table* table, Editor* editor);
absl::Status Apply(const AlterTable::Hint& action, Table* table, Editor* editor);
absl::Status Apply(const AlterTable::SetRowSecurity& action, Table* table, Editor* editor);
absl::Status Apply(const AlterTable::SetReplicaIdentity& action, Table* table, Editor* editor);
absl::Status Apply(const AlterTable::AddLabel& action, Table* table, Editor* editor);
absl::Status Apply(const AlterTable::RenameLabel& action, Table* table, Editor* editor);
absl::Status Apply(const syntax::SequenceOptions& action, Table* table, Editor* editor);

}  // namespace sql::define

#endif  // SQL_ENGINE_DEFINE_COMMANDS_H_

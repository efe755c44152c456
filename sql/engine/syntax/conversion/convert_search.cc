// Converts the statements about the dictionaries and configurations of text search.
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/syntax/conversion/convert.h"
#include "sql/engine/syntax/conversion/convert_table.h"
#include "sql/engine/syntax/trees/schema_statement.h"

namespace sql::syntax {
namespace {

std::vector<Name> ToSearchNames(PgNodes lists) {
  std::vector<Name> names;
  for (const PgQuery__Node* const name : lists)
    names.push_back(ToStrings(List(name->list->n_items, name->list->items)));
  return names;
}

absl::Status AddSearchOptions(PgNodes options, Conversion* conversion, SearchCommand* command) {
  for (const PgQuery__Node* const node : options) {
    const PgQuery__DefElem& option = *node->def_elem;
    Name value;
    if (option.arg != nullptr && option.arg->node_case == PG_QUERY__NODE__NODE_TYPE_NAME) {
      value = ToStrings(List(option.arg->type_name->n_names, option.arg->type_name->names));
    } else if (option.arg != nullptr) {
      ASSIGN_OR_RETURN(value.emplace_back(), OptionValue(option, conversion));
    }
    command->options.push_back({option.defname, std::move(value)});
  }
  return absl::OkStatus();
}

SearchCommand ToMappingCommand(const PgQuery__AlterTSConfigurationStmt& alter) {
  using enum SearchCommand::Action;
  const SearchCommand::Action replacing = alter.override != 0 ? kAlterMapping : kAddMapping;
  return {.action = alter.replace != 0   ? kReplaceDictionary
                    : alter.n_dicts == 0 ? kDropMapping
                                         : replacing,
          .names = {ToStrings(List(alter.n_cfgname, alter.cfgname))},
          .tokens = ToStrings(List(alter.n_tokentype, alter.tokentype)),
          .dictionaries = ToSearchNames(List(alter.n_dicts, alter.dicts)),
          .if_exists = alter.missing_ok != 0};
}

absl::StatusOr<SearchCommand> ToSearchCommand(const PgQuery__Node& node, Conversion* conversion) {
  using enum SearchCommand::Action;
  const auto on = [](SearchCommand::Action action, PgQuery__Node* name, std::string text) {
    return SearchCommand{
        .action = action, .names = ToSearchNames(List(1, &name)), .text = std::move(text)};
  };
  SearchCommand command;
  switch (node.node_case) {
    case PG_QUERY__NODE__NODE_DEFINE_STMT: {
      const PgQuery__DefineStmt& define = *node.define_stmt;
      command.names = {ToStrings(List(define.n_defnames, define.defnames))};
      RETURN_IF_ERROR(
          AddSearchOptions(List(define.n_definition, define.definition), conversion, &command));
      return command;
    }
    case PG_QUERY__NODE__NODE_ALTER_TSDICTIONARY_STMT: {
      const PgQuery__AlterTSDictionaryStmt& alter = *node.alter_tsdictionary_stmt;
      command = {.action = kSetOptions,
                 .names = {ToStrings(List(alter.n_dictname, alter.dictname))}};
      RETURN_IF_ERROR(AddSearchOptions(List(alter.n_options, alter.options), conversion, &command));
      return command;
    }
    case PG_QUERY__NODE__NODE_ALTER_TSCONFIGURATION_STMT:
      return ToMappingCommand(*node.alter_tsconfiguration_stmt);
    case PG_QUERY__NODE__NODE_RENAME_STMT:
      return on(kRename, node.rename_stmt->object, node.rename_stmt->newname);
    case PG_QUERY__NODE__NODE_ALTER_OBJECT_SCHEMA_STMT:
      return on(kSetSchema, node.alter_object_schema_stmt->object,
                node.alter_object_schema_stmt->newschema);
    case PG_QUERY__NODE__NODE_ALTER_OWNER_STMT:
      return on(kSetOwner, node.alter_owner_stmt->object,
                ToRoleName(node.alter_owner_stmt->newowner));
    case PG_QUERY__NODE__NODE_COMMENT_STMT:
      return on(kComment, node.comment_stmt->object, node.comment_stmt->comment);
    default:
      return SearchCommand{
          .action = kDrop,
          .names = ToSearchNames(List(node.drop_stmt->n_objects, node.drop_stmt->objects)),
          .if_exists = node.drop_stmt->missing_ok != 0,
          .cascade = node.drop_stmt->behavior == PG_QUERY__DROP_BEHAVIOR__DROP_CASCADE};
  }
}

}  // namespace

bool ConcernsTextSearch(const PgQuery__Node& node) {
  return ObjectTypeOf(node) == PG_QUERY__OBJECT_TYPE__OBJECT_TSCONFIGURATION ||
         ObjectTypeOf(node) == PG_QUERY__OBJECT_TYPE__OBJECT_TSDICTIONARY;
}

absl::StatusOr<Statement::Node> ToSearchStatement(const PgQuery__Node& node,
                                                  Conversion* conversion) {
  using enum SearchCommand::Action;
  ASSIGN_OR_RETURN(SearchCommand command, ToSearchCommand(node, conversion));
  command.dictionary = ObjectTypeOf(node) == PG_QUERY__OBJECT_TYPE__OBJECT_TSDICTIONARY;
  for (Name& name : command.names) {
    ASSIGN_OR_RETURN(name, ToRelationName(name, conversion));
  }
  const char* const verb = command.action == kCreate ? "CREATE"
                           : command.action == kDrop ? "DROP"
                                                     : "ALTER";
  std::string tag = command.action == kComment
                        ? "COMMENT"
                        : absl::StrCat(verb, " TEXT SEARCH ",
                                       command.dictionary ? "DICTIONARY" : "CONFIGURATION");
  return MakeSchemaChange(std::move(tag), {std::move(command)});
}

}  // namespace sql::syntax

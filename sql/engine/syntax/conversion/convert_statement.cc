#include <map>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/syntax/conversion/convert.h"
#include "sql/engine/syntax/conversion/convert_operator.h"
#include "sql/engine/syntax/conversion/convert_routine.h"
#include "sql/engine/types/error.h"

namespace sql::syntax {
namespace {

using ConvertedStatement = absl::StatusOr<Statement::Node>;

absl::StatusOr<std::unique_ptr<Statement>> ToInner(const PgQuery__Node* node,
                                                   absl::string_view text, Conversion* conversion) {
  ASSIGN_OR_RETURN(Statement::Node inner, ToStatement(node, text, conversion));
  if (const auto* const change = std::get_if<SchemaChange>(&inner)) {
    return NotSupported(absl::StrCat("EXPLAIN or PREPARE of ", change->tag));
  }
  return MakeInner(std::move(inner), text, *conversion);
}

ConvertedStatement ToPrepare(const PgQuery__PrepareStmt& written, absl::string_view text,
                             Conversion* conversion) {
  Prepare prepare{.name = written.name, .types = {}, .statement = {}};
  for (const PgQuery__Node* node : List(written.n_argtypes, written.argtypes)) {
    ASSIGN_OR_RETURN(prepare.types.emplace_back(), ToTypeName(*node->type_name, conversion));
  }
  ASSIGN_OR_RETURN(prepare.statement, ToInner(written.query, text, conversion));
  return prepare;
}

absl::StatusOr<Explain::Format> ToExplainFormat(const PgQuery__DefElem& option,
                                                Conversion* conversion) {
  ASSIGN_OR_RETURN(std::string name, OptionValue(option, conversion));
  absl::AsciiStrToLower(&name);
  if (name == "text") return Explain::Format::kText;
  if (name == "json") return Explain::Format::kJson;
  const int position = conversion->At(option.location);
  if (name == "xml" || name == "yaml")
    return NotSupported("EXPLAIN in the format " + absl::AsciiStrToUpper(name), position);
  return SqlError(sqlstate::kInvalidParameter,
                  absl::StrCat("unrecognized value for EXPLAIN option \"format\": \"", name, "\""),
                  position);
}

ConvertedStatement ToExplain(const PgQuery__ExplainStmt& written, absl::string_view text,
                             Conversion* conversion) {
  Explain explain;
  // These three ask for figures that our plans do not have, so they add no lines.
  bool buffers = false, wal = false, settings = false;
  bool timing_written = false;
  const std::map<absl::string_view, bool*> flags = {{"analyze", &explain.analyze},
                                                    {"verbose", &explain.verbose},
                                                    {"costs", &explain.costs},
                                                    {"timing", &explain.timing},
                                                    {"summary", &explain.summary},
                                                    {"buffers", &buffers},
                                                    {"wal", &wal},
                                                    {"settings", &settings}};
  for (const PgQuery__Node* node : List(written.n_options, written.options)) {
    const PgQuery__DefElem& option = *node->def_elem;
    const absl::string_view name = option.defname;
    timing_written |= name == "timing";
    if (const auto flag = flags.find(name); flag != flags.end()) {
      ASSIGN_OR_RETURN(*flag->second, BooleanOption(option, conversion));
    } else if (name == "format") {
      ASSIGN_OR_RETURN(explain.format, ToExplainFormat(option, conversion));
    } else {
      return SqlError(sqlstate::kSyntaxError,
                      absl::StrCat("unrecognized EXPLAIN option \"", name, "\""),
                      conversion->At(option.location));
    }
  }
  if (!explain.analyze && (wal || (timing_written && explain.timing))) {
    return SqlError(sqlstate::kInvalidParameter,
                    absl::StrCat("EXPLAIN option ", wal ? "WAL" : "TIMING", " requires ANALYZE"));
  }
  ASSIGN_OR_RETURN(explain.statement, ToInner(written.query, text, conversion));
  return explain;
}

ConvertedStatement ToExecute(const PgQuery__ExecuteStmt& written, absl::string_view text,
                             Conversion* conversion) {
  Execute execute{.name = written.name, .arguments = {}};
  ASSIGN_OR_RETURN(Expressions arguments,
                   ToExpressions(List(written.n_params, written.params), conversion));
  if (arguments.empty()) return execute;
  Select select;
  for (ExpressionPtr& argument : arguments) select.items.push_back({std::move(argument)});
  execute.arguments = MakeInner(std::move(select), text, *conversion);
  return execute;
}

}  // namespace

absl::StatusOr<Statement::Node> ToStatement(const PgQuery__Node* node, absl::string_view text,
                                            Conversion* conversion) {
  switch (node->node_case) {
    case PG_QUERY__NODE__NODE_SELECT_STMT: {
      if (LeftmostSelect(node->select_stmt)->into_clause != nullptr) {
        return ToSchemaChange(*node, text, conversion);
      }
      ASSIGN_OR_RETURN(std::unique_ptr<Select> select, ToSelect(*node->select_stmt, conversion));
      return std::move(*select);
    }
    case PG_QUERY__NODE__NODE_INSERT_STMT:
      return ToInsert(*node->insert_stmt, conversion);
    case PG_QUERY__NODE__NODE_UPDATE_STMT:
      return ToUpdate(*node->update_stmt, conversion);
    case PG_QUERY__NODE__NODE_DELETE_STMT:
      return ToDelete(*node->delete_stmt, conversion);
    case PG_QUERY__NODE__NODE_MERGE_STMT:
      return ToMerge(*node->merge_stmt, conversion);
    case PG_QUERY__NODE__NODE_COPY_STMT:
      return ToCopy(*node->copy_stmt, text, conversion);
    case PG_QUERY__NODE__NODE_TRANSACTION_STMT:
      return ToTransactionControl(*node->transaction_stmt, conversion);
    case PG_QUERY__NODE__NODE_VARIABLE_SET_STMT:
      return ToSet(*node->variable_set_stmt, conversion);
    case PG_QUERY__NODE__NODE_VARIABLE_SHOW_STMT:
      return Show{absl::AsciiStrToLower(node->variable_show_stmt->name)};
    case PG_QUERY__NODE__NODE_PREPARE_STMT:
      return ToPrepare(*node->prepare_stmt, text, conversion);
    case PG_QUERY__NODE__NODE_EXECUTE_STMT:
      return ToExecute(*node->execute_stmt, text, conversion);
    case PG_QUERY__NODE__NODE_DEALLOCATE_STMT:
      return Deallocate{node->deallocate_stmt->name};
    case PG_QUERY__NODE__NODE_DECLARE_CURSOR_STMT:
      return ToDeclareCursor(*node->declare_cursor_stmt, text, conversion);
    case PG_QUERY__NODE__NODE_FETCH_STMT:
      return ToFetch(*node->fetch_stmt);
    case PG_QUERY__NODE__NODE_CLOSE_PORTAL_STMT:
      return CloseCursor{node->close_portal_stmt->portalname};
    case PG_QUERY__NODE__NODE_CALL_STMT: {
      ASSIGN_OR_RETURN(ExpressionPtr call, ToFunctionCall(*node->call_stmt->funccall, conversion));
      return CallProcedure{std::move(call)};
    }
    case PG_QUERY__NODE__NODE_EXPLAIN_STMT:
      return ToExplain(*node->explain_stmt, text, conversion);
    default:
      if (ConcernsOperatorOrCast(*node)) return ToOperatorStatement(*node, conversion);
      return ConcernsRoutines(*node) ? ToRoutineStatement(*node, text, conversion)
                                     : ToSchemaChange(*node, text, conversion);
  }
}

std::unique_ptr<Statement> MakeInner(Statement::Node node, absl::string_view text,
                                     const Conversion& conversion) {
  auto statement = std::make_unique<Statement>(std::move(node));
  statement->text = std::string(text);
  statement->parameters = conversion.parameters();
  statement->current_of = conversion.current_of;
  return statement;
}

std::vector<std::string> ToStrings(PgNodes nodes) {
  std::vector<std::string> result;
  result.reserve(nodes.size());
  for (const PgQuery__Node* node : nodes) {
    if (node->node_case == PG_QUERY__NODE__NODE_STRING) result.emplace_back(node->string->sval);
  }
  return result;
}

Name ToName(const PgQuery__RangeVar& table, Conversion* conversion) {
  Name name;
  if (*table.catalogname != '\0') name.emplace_back(table.catalogname);
  if (*table.schemaname != '\0') name.emplace_back(table.schemaname);
  name.emplace_back(table.relname);
  if (name.size() == 3) conversion->names_with_database.push_back(name);
  return name;
}

absl::StatusOr<Name> ToRelationName(Name parts, Conversion* conversion) {
  if (parts.size() > 3) {
    return SqlError(sqlstate::kSyntaxError,
                    absl::StrCat("improper relation name (too many dotted names): ",
                                 absl::StrJoin(parts, ".")));
  }
  if (parts.size() == 3) conversion->names_with_database.push_back(parts);
  return parts;
}

absl::StatusOr<bool> BooleanOption(const PgQuery__DefElem& option, Conversion* conversion) {
  ASSIGN_OR_RETURN(std::string value, OptionValue(option, conversion));
  absl::AsciiStrToLower(&value);
  if (value == "true" || value == "on" || value == "1") return true;
  if (value == "false" || value == "off" || value == "0") return false;
  return SqlError(sqlstate::kSyntaxError,
                  absl::StrCat(option.defname, " requires a Boolean value"));
}

absl::Status CheckTablespace(absl::string_view name, int position) {
  if (name.empty() || name == "pg_default") return absl::OkStatus();
  return NotSupported("a tablespace other than pg_default", position);
}

absl::Status CheckTableMethod(absl::string_view name, int position) {
  if (name.empty() || name == "heap") return absl::OkStatus();
  return NotSupported("an access method for tables other than heap", position);
}

absl::Status RefuseRepeatedOptions(PgNodes options, Conversion* conversion) {
  std::set<absl::string_view> seen;
  for (const PgQuery__Node* node : options) {
    if (seen.insert(node->def_elem->defname).second) continue;
    return SqlError(sqlstate::kSyntaxError, "conflicting or redundant options",
                    conversion->At(node->def_elem->location));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::string> OptionValue(const PgQuery__DefElem& option, Conversion* conversion) {
  if (option.arg == nullptr) return "true";
  switch (option.arg->node_case) {
    case PG_QUERY__NODE__NODE_STRING:
      return std::string(option.arg->string->sval);
    case PG_QUERY__NODE__NODE_INTEGER:
      return absl::StrCat(option.arg->integer->ival);
    case PG_QUERY__NODE__NODE_FLOAT:
      return std::string(option.arg->float_->fval);
    case PG_QUERY__NODE__NODE_BOOLEAN:
      return option.arg->boolean->boolval ? "true" : "false";
    case PG_QUERY__NODE__NODE_TYPE_NAME:
      return ToStrings(List(option.arg->type_name->n_names, option.arg->type_name->names)).back();
    case PG_QUERY__NODE__NODE_A_CONST: {
      const PgQuery__AConst& constant = *option.arg->a_const;
      if (constant.val_case == PG_QUERY__A__CONST__VAL_SVAL)
        return std::string(constant.sval->sval);
      if (constant.val_case == PG_QUERY__A__CONST__VAL_IVAL)
        return absl::StrCat(constant.ival->ival);
      break;
    }
    default:
      break;
  }
  return NotSupported(absl::StrCat("the option ", option.defname, " with several values"),
                      conversion->At(option.location));
}

}  // namespace sql::syntax

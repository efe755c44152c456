#include "sql/engine/syntax/conversion/convert_routine.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/syntax/conversion/convert_table.h"
#include "sql/engine/syntax/scanning/tokens.h"
#include "sql/engine/types/error.h"

namespace sql::syntax {
namespace {

absl::Status BadRoutine(absl::string_view message, int position = -1) {
  return SqlError(sqlstate::kInvalidFunctionDefinition, message, position);
}

// SETOF is left to the caller.
absl::StatusOr<RoutineType> ToRoutineType(PgQuery__TypeName written, Conversion* conversion) {
  const bool of_column = std::exchange(written.pct_type, 0) != 0;
  written.setof = 0;
  ASSIGN_OR_RETURN(TypeName type, ToTypeName(written, conversion));
  return RoutineType{std::move(type), of_column};
}

absl::StatusOr<std::vector<RoutineParameter>> ToRoutineParameters(PgNodes nodes,
                                                                  Conversion* conversion) {
  constexpr char kModes[] = "iobvt";  // In the order of the library's enum, which starts at 1.
  std::vector<RoutineParameter> parameters;
  for (const PgQuery__Node* node : nodes) {
    const PgQuery__FunctionParameter& written = *node->function_parameter;
    if (written.arg_type->setof) return BadRoutine("functions cannot accept set arguments");
    RoutineParameter& parameter = parameters.emplace_back();
    parameter.name = written.name;
    if (written.mode != PG_QUERY__FUNCTION_PARAMETER_MODE__FUNC_PARAM_DEFAULT)
      parameter.mode = kModes[written.mode - 1];
    ASSIGN_OR_RETURN(parameter.type, ToRoutineType(*written.arg_type, conversion));
    ASSIGN_OR_RETURN(parameter.default_text, ToExpressionText(written.defexpr, conversion));
  }
  return parameters;
}

absl::StatusOr<float> PositiveOption(const PgQuery__DefElem& option, Conversion* conversion) {
  ASSIGN_OR_RETURN(const std::string text, OptionValue(option, conversion));
  float value = 0;
  if (absl::SimpleAtof(text, &value) && value > 0) return value;
  return SqlError(sqlstate::kInvalidParameter,
                  absl::AsciiStrToUpper(option.defname) + " must be positive");
}

absl::Status ReadRoutineOption(const PgQuery__DefElem& option, Conversion* conversion,
                               RoutineOptions* options) {
  const absl::string_view name = option.defname;
  if (name == "set") {
    ASSIGN_OR_RETURN(AlterDefaults set,
                     ToAlterDefaults(std::nullopt, "", *option.arg->variable_set_stmt, conversion));
    options->settings.push_back({std::move(set.setting), std::move(set.values), set.from_current});
  } else if (name == "cost" || name == "rows") {
    std::optional<float>& figure = name == "cost" ? options->cost : options->rows;
    ASSIGN_OR_RETURN(figure, PositiveOption(option, conversion));
  } else if (name == "volatility") {
    options->volatility = option.arg->string->sval[0];
  } else if (name == "parallel") {
    ASSIGN_OR_RETURN(const std::string value, OptionValue(option, conversion));
    if (value != "safe" && value != "restricted" && value != "unsafe") {
      return SqlError(sqlstate::kSyntaxError,
                      "parameter \"parallel\" must be SAFE, RESTRICTED, or UNSAFE");
    }
    options->parallel = value[0];
  } else if (name == "strict" || name == "security" || name == "leakproof") {
    std::optional<bool>& flag = name == "strict"     ? options->strict
                                : name == "security" ? options->security_definer
                                                     : options->leakproof;
    ASSIGN_OR_RETURN(flag, BooleanOption(option, conversion));
  } else if (name != "as" && name != "language") {
    return NotSupported(absl::AsciiStrToUpper(name) + " in the definition of a routine",
                        conversion->At(option.location));
  }
  return absl::OkStatus();
}

absl::StatusOr<RoutineOptions> ToRoutineOptions(RoutineKind kind, PgNodes nodes,
                                                Conversion* conversion) {
  std::vector<PgQuery__Node*> single;
  for (PgQuery__Node* node : nodes) {
    const absl::string_view name = node->def_elem->defname;
    if (name == "set") continue;
    single.push_back(node);
    if (kind == RoutineKind::kProcedure && name != "security" && name != "as" &&
        name != "language") {
      return BadRoutine("invalid attribute in procedure definition",
                        conversion->At(node->def_elem->location));
    }
  }
  RETURN_IF_ERROR(RefuseRepeatedOptions(single, conversion));
  RoutineOptions options;
  for (const PgQuery__Node* node : nodes)
    RETURN_IF_ERROR(ReadRoutineOption(*node->def_elem, conversion, &options));
  return options;
}

// Cuts the statements of BEGIN ATOMIC ... END, or the lone RETURN, out of the text of CREATE.
absl::StatusOr<std::vector<BodyStatement>> CutOutBody(absl::string_view text, bool atomic) {
  ASSIGN_OR_RETURN(const std::vector<SourceToken> tokens, Tokenize(std::string(text)));
  size_t next =
      std::ranges::find(tokens, PG_QUERY__TOKEN__ASCII_40, &SourceToken::kind) - tokens.begin();
  const PgQuery__Token opening = atomic ? PG_QUERY__TOKEN__ATOMIC : PG_QUERY__TOKEN__RETURN;
  for (int depth = 0; next < tokens.size() && (depth > 0 || tokens[next].kind != opening); ++next) {
    if (tokens[next].kind == PG_QUERY__TOKEN__ASCII_40) ++depth;
    if (tokens[next].kind == PG_QUERY__TOKEN__ASCII_41) --depth;
  }
  std::vector<BodyStatement> statements;
  const size_t end = atomic ? tokens.size() - 1 : tokens.size();
  for (size_t first = atomic ? next + 1 : next; first < end; first = next + 1) {
    next = first;
    while (next < end && tokens[next].kind != PG_QUERY__TOKEN__ASCII_59) ++next;
    if (first == next) continue;
    const bool returns = tokens[first].kind == PG_QUERY__TOKEN__RETURN;
    const size_t begin = tokens[first].begin;
    statements.push_back({std::string(text.substr(begin, tokens[next - 1].end - begin)), returns,
                          static_cast<int>(begin)});
    if (returns) statements.back().text.replace(0, tokens[first].end - begin, "SELECT");
  }
  return statements;
}

absl::StatusOr<SchemaCommand> ToCreateRoutine(RoutineKind kind,
                                              const PgQuery__CreateFunctionStmt& written,
                                              absl::string_view text, Conversion* conversion) {
  CreateRoutine create{.kind = kind, .name = {}, .replace = written.replace != 0};
  ASSIGN_OR_RETURN(
      create.name,
      ToRelationName(ToStrings(List(written.n_funcname, written.funcname)), conversion));
  ASSIGN_OR_RETURN(create.parameters,
                   ToRoutineParameters(List(written.n_parameters, written.parameters), conversion));
  if (written.return_type != nullptr) {
    ASSIGN_OR_RETURN(create.result, ToRoutineType(*written.return_type, conversion));
    create.returns_set = written.return_type->setof != 0;
  }
  const PgNodes options = List(written.n_options, written.options);
  ASSIGN_OR_RETURN(create.options, ToRoutineOptions(kind, options, conversion));
  size_t sources = 0;
  for (const PgQuery__Node* node : options) {
    const PgQuery__DefElem& option = *node->def_elem;
    if (absl::string_view(option.defname) == "language") create.language = option.arg->string->sval;
    if (absl::string_view(option.defname) != "as") continue;
    sources = option.arg->list->n_items;
    create.source = option.arg->list->items[0]->string->sval;
    if (sources > 1) create.link_symbol = option.arg->list->items[1]->string->sval;
  }
  if (written.sql_body != nullptr) {
    create.atomic = written.sql_body->node_case == PG_QUERY__NODE__NODE_LIST;
    ASSIGN_OR_RETURN(create.statements, CutOutBody(text, create.atomic));
    if (create.language.empty()) create.language = "sql";
  }
  if (create.language.empty()) return BadRoutine("no language specified");
  if (!create.source && !create.statements) return BadRoutine("no function body specified");
  if (create.source && create.statements) return BadRoutine("duplicate function body specified");
  if (create.statements && create.language != "sql")
    return BadRoutine("inline SQL function body only valid for language SQL");
  if (sources > 1 && (create.language == "sql" || create.language == "plpgsql")) {
    return BadRoutine(
        absl::StrCat("only one AS item needed for language \"", create.language, "\""));
  }
  return SchemaCommand{std::move(create)};
}

// The grammar reads the name of a function or a type in a definition as a type, or as a string.
absl::StatusOr<RoutineType> DefinedName(const PgQuery__DefElem& option, Conversion* conversion) {
  if (option.arg != nullptr && option.arg->node_case == PG_QUERY__NODE__NODE_TYPE_NAME)
    return ToRoutineType(*option.arg->type_name, conversion);
  ASSIGN_OR_RETURN(std::string name, OptionValue(option, conversion));
  return RoutineType{{.name = {std::move(name)}}};
}

absl::Status ReadAggregateOption(const PgQuery__DefElem& option, Conversion* conversion,
                                 CreateAggregate* create) {
  // These let PostgreSQL compute the same result in other ways, which Isochron does not use.
  constexpr absl::string_view kHints[] = {"sspace",       "combinefunc",      "serialfunc",
                                          "deserialfunc", "msspace",          "finalfunc_modify",
                                          "sortop",       "mfinalfunc_modify"};
  constexpr absl::string_view kOfMovingMode[] = {"msfunc",     "minvfunc",         "mstype",
                                                 "mfinalfunc", "mfinalfunc_extra", "minitcond"};
  std::string name = absl::AsciiStrToLower(option.defname);
  if (std::ranges::count(kHints, name) > 0) return absl::OkStatus();
  if (name == "parallel") return ReadRoutineOption(option, conversion, &create->options);
  AggregateMode* mode = &create->plain;
  if (std::ranges::count(kOfMovingMode, name) > 0) {
    if (create->moving == nullptr) create->moving = std::make_shared<MovingMode>();
    mode = create->moving.get();
    if (name != "minvfunc") name.erase(0, 1);
  }
  if (name == "finalfunc_extra") {
    ASSIGN_OR_RETURN(mode->final_extra, BooleanOption(option, conversion));
    return absl::OkStatus();
  }
  if (name == "initcond" || name == "initcond1") {
    ASSIGN_OR_RETURN(mode->initial_state, OptionValue(option, conversion));
    return absl::OkStatus();
  }
  ASSIGN_OR_RETURN(RoutineType value, DefinedName(option, conversion));
  if (name == "sfunc" || name == "sfunc1") {
    mode->transition = std::move(value.type.name);
  } else if (name == "minvfunc") {
    create->moving->inverse = std::move(value.type.name);
  } else if (name == "finalfunc") {
    mode->final = std::move(value.type.name);
  } else if (name == "stype" || name == "stype1") {
    mode->state = std::move(value);
  } else if (name != "basetype") {
    return NotSupported(absl::StrCat("the aggregate attribute \"", name, "\""));
  } else if (absl::AsciiStrToLower(value.type.name.back()) != "any") {
    create->parameters.push_back({.name = "", .mode = std::nullopt, .type = std::move(value)});
  }
  return absl::OkStatus();
}

absl::StatusOr<SchemaCommand> ToCreateAggregate(const PgQuery__DefineStmt& written,
                                                Conversion* conversion) {
  CreateAggregate create{.name = {}, .replace = written.replace != 0};
  ASSIGN_OR_RETURN(
      create.name,
      ToRelationName(ToStrings(List(written.n_defnames, written.defnames)), conversion));
  // The arguments are a list, or nothing for (*), and then the number of the direct ones, or -1.
  if (written.n_args == 2 && written.args[1]->integer->ival >= 0)
    return NotSupported("creating an ordered-set aggregate");
  if (written.n_args == 2 && written.args[0]->node_case == PG_QUERY__NODE__NODE_LIST) {
    const PgQuery__List& list = *written.args[0]->list;
    ASSIGN_OR_RETURN(create.parameters,
                     ToRoutineParameters(List(list.n_items, list.items), conversion));
  }
  for (const PgQuery__Node* node : List(written.n_definition, written.definition))
    RETURN_IF_ERROR(ReadAggregateOption(*node->def_elem, conversion, &create));
  if (!create.plain.state) return BadRoutine("aggregate stype must be specified");
  if (create.plain.transition.empty()) return BadRoutine("aggregate sfunc must be specified");
  return SchemaCommand{std::move(create)};
}

absl::StatusOr<SchemaCommand> ToAlterRoutine(RoutineKind kind, const PgQuery__Node& node,
                                             Conversion* conversion) {
  AlterRoutine alter;
  const PgQuery__ObjectWithArgs* routine = nullptr;
  if (node.node_case == PG_QUERY__NODE__NODE_RENAME_STMT) {
    routine = node.rename_stmt->object->object_with_args;
    alter.name = node.rename_stmt->newname;
  } else if (node.node_case == PG_QUERY__NODE__NODE_ALTER_OBJECT_SCHEMA_STMT) {
    routine = node.alter_object_schema_stmt->object->object_with_args;
    alter.schema = node.alter_object_schema_stmt->newschema;
  } else if (node.node_case == PG_QUERY__NODE__NODE_ALTER_OWNER_STMT) {
    routine = node.alter_owner_stmt->object->object_with_args;
    alter.owner = ToRoleName(node.alter_owner_stmt->newowner);
  } else {
    const PgQuery__AlterFunctionStmt& written = *node.alter_function_stmt;
    routine = written.func;
    ASSIGN_OR_RETURN(alter.options,
                     ToRoutineOptions(kind, List(written.n_actions, written.actions), conversion));
  }
  ASSIGN_OR_RETURN(alter.routine, ToRoutineName(kind, *routine, conversion));
  return SchemaCommand{std::move(alter)};
}

absl::StatusOr<SchemaCommand> ToDropRoutine(RoutineKind kind, const PgQuery__DropStmt& written,
                                            Conversion* conversion) {
  DropRoutine drop{{}, written.missing_ok != 0, Cascades(written.behavior)};
  for (const PgQuery__Node* node : List(written.n_objects, written.objects)) {
    ASSIGN_OR_RETURN(drop.routines.emplace_back(),
                     ToRoutineName(kind, *node->object_with_args, conversion));
  }
  return SchemaCommand{std::move(drop)};
}

}  // namespace

bool ConcernsRoutines(const PgQuery__Node& statement) {
  return ToRoutineKind(ObjectTypeOf(statement)).has_value();
}

absl::StatusOr<Statement::Node> ToRoutineStatement(const PgQuery__Node& statement,
                                                   absl::string_view text, Conversion* conversion) {
  const RoutineKind kind = ToRoutineKind(ObjectTypeOf(statement)).value_or(RoutineKind::kRoutine);
  const auto tagged =
      [kind](const char* verb,
             absl::StatusOr<SchemaCommand> command) -> absl::StatusOr<Statement::Node> {
    RETURN_IF_ERROR(command.status());
    return MakeSchemaChange(verb + absl::AsciiStrToUpper(NameOf(kind)), *std::move(command));
  };
  switch (statement.node_case) {
    case PG_QUERY__NODE__NODE_CREATE_FUNCTION_STMT:
      return tagged("CREATE ",
                    ToCreateRoutine(kind, *statement.create_function_stmt, text, conversion));
    case PG_QUERY__NODE__NODE_DEFINE_STMT:
      return tagged("CREATE ", ToCreateAggregate(*statement.define_stmt, conversion));
    case PG_QUERY__NODE__NODE_DROP_STMT:
      return tagged("DROP ", ToDropRoutine(kind, *statement.drop_stmt, conversion));
    case PG_QUERY__NODE__NODE_COMMENT_STMT: {
      const PgQuery__CommentStmt& written = *statement.comment_stmt;
      ASSIGN_OR_RETURN(RoutineName routine,
                       ToRoutineName(kind, *written.object->object_with_args, conversion));
      return MakeSchemaChange("COMMENT", {CommentOnRoutine{std::move(routine), written.comment}});
    }
    default:
      return tagged("ALTER ", ToAlterRoutine(kind, statement, conversion));
  }
}

std::optional<RoutineKind> ToRoutineKind(PgQuery__ObjectType type) {
  switch (type) {
    case PG_QUERY__OBJECT_TYPE__OBJECT_FUNCTION:
      return RoutineKind::kFunction;
    case PG_QUERY__OBJECT_TYPE__OBJECT_PROCEDURE:
      return RoutineKind::kProcedure;
    case PG_QUERY__OBJECT_TYPE__OBJECT_AGGREGATE:
      return RoutineKind::kAggregate;
    case PG_QUERY__OBJECT_TYPE__OBJECT_ROUTINE:
      return RoutineKind::kRoutine;
    default:
      return std::nullopt;
  }
}

absl::StatusOr<RoutineName> ToRoutineName(RoutineKind kind, const PgQuery__ObjectWithArgs& written,
                                          Conversion* conversion) {
  RoutineName routine{.kind = kind, .name = {}};
  ASSIGN_OR_RETURN(routine.name,
                   ToRelationName(ToStrings(List(written.n_objname, written.objname)), conversion));
  if (written.args_unspecified) return routine;
  ASSIGN_OR_RETURN(
      routine.parameters,
      ToRoutineParameters(List(written.n_objfuncargs, written.objfuncargs), conversion));
  return routine;
}

const char* NameOf(RoutineKind kind) {
  static constexpr const char* kNames[] = {"function", "procedure", "aggregate", "routine"};
  return kNames[static_cast<size_t>(kind)];
}

}  // namespace sql::syntax

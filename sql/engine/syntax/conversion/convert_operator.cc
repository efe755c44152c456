#include "sql/engine/syntax/conversion/convert_operator.h"

#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/syntax/conversion/convert_routine.h"
#include "sql/engine/syntax/conversion/convert_table.h"
#include "sql/engine/syntax/trees/schema_statement.h"
#include "sql/engine/types/error.h"

namespace sql::syntax {
namespace {

// The grammar reads the value of an option as a type, an operator or a string.
absl::StatusOr<Name> NameInOperatorOption(const PgQuery__DefElem& option, Conversion* conversion) {
  if (option.arg == nullptr)
    return SqlError(sqlstate::kSyntaxError, absl::StrCat(option.defname, " requires a parameter"));
  const auto form = option.arg->node_case;
  if (form == PG_QUERY__NODE__NODE_TYPE_NAME || form == PG_QUERY__NODE__NODE_LIST ||
      form == PG_QUERY__NODE__NODE_STRING)
    return ToObjectName(*option.arg, conversion);
  return SqlError(sqlstate::kSyntaxError,
                  absl::StrCat("argument of ", option.defname, " must be a name"));
}

absl::StatusOr<TypeName> TypeInOperatorOption(const PgQuery__DefElem& option,
                                              Conversion* conversion) {
  if (option.arg == nullptr || option.arg->node_case != PG_QUERY__NODE__NODE_TYPE_NAME) {
    ASSIGN_OR_RETURN(Name name, NameInOperatorOption(option, conversion));
    return TypeName{std::move(name)};
  }
  if (option.arg->type_name->setof) {
    return SqlError(sqlstate::kInvalidFunctionDefinition,
                    "SETOF type not allowed for operator argument");
  }
  return ToTypeName(*option.arg->type_name, conversion);
}

// Returns the member for an option whose value is a name, or null.
Name* NamedOptionOf(absl::string_view option, CreateOperator* create) {
  if (option == "function" || option == "procedure") return &create->function;
  if (option == "commutator") return &create->commutator;
  if (option == "negator") return &create->negator;
  if (option == "restrict") return &create->selectivity.restriction.emplace();
  return option == "join" ? &create->selectivity.join.emplace() : nullptr;
}

absl::StatusOr<CreateOperator> ToCreateOperator(const PgQuery__DefineStmt& written,
                                                Conversion* conversion) {
  CreateOperator create;
  ASSIGN_OR_RETURN(
      create.signature.name,
      ToRelationName(ToStrings(List(written.n_defnames, written.defnames)), conversion));
  std::optional<TypeName> left;
  std::optional<TypeName> right;
  for (const PgQuery__Node* const node : List(written.n_definition, written.definition)) {
    const PgQuery__DefElem& option = *node->def_elem;
    const std::string name = option.defname;
    if (Name* const value = NamedOptionOf(name, &create)) {
      ASSIGN_OR_RETURN(*value, NameInOperatorOption(option, conversion));
    } else if (name == "leftarg" || name == "rightarg") {
      std::optional<TypeName>& side = name == "leftarg" ? left : right;
      ASSIGN_OR_RETURN(side, TypeInOperatorOption(option, conversion));
    } else if (name == "hashes" || name == "merges") {
      bool& flag = name == "hashes" ? create.hashes : create.merges;
      ASSIGN_OR_RETURN(flag, BooleanOption(option, conversion));
    } else if (name == "sort1" || name == "sort2" || name == "ltcmp" || name == "gtcmp") {
      create.merges = true;  // These are old spellings of MERGES.
    } else {
      create.unknown_options.push_back(name);
    }
  }
  if (create.function.empty() || !right) {
    const char* const missing = create.function.empty() ? "function"
                                : left                  ? "right argument type"
                                                        : "argument types";
    return SqlError({.sqlstate = sqlstate::kInvalidFunctionDefinition,
                     .message = absl::StrCat("operator ", missing, " must be specified"),
                     .detail = left && !right ? "Postfix operators are not supported." : ""});
  }
  if (left) create.signature.types.push_back({*std::move(left)});
  create.signature.types.push_back({*std::move(right)});
  return create;
}

absl::StatusOr<CreateCast> ToCreateCast(const PgQuery__CreateCastStmt& written,
                                        Conversion* conversion) {
  CreateCast create{.in_out = written.inout != 0};
  for (const PgQuery__TypeName* const type : {written.sourcetype, written.targettype}) {
    ASSIGN_OR_RETURN(create.signature.types.emplace_back().type, ToTypeName(*type, conversion));
  }
  if (written.func != nullptr) {
    ASSIGN_OR_RETURN(create.function,
                     ToRoutineName(RoutineKind::kFunction, *written.func, conversion));
  }
  if (written.context == PG_QUERY__COERCION_CONTEXT__COERCION_IMPLICIT) create.context = 'i';
  if (written.context == PG_QUERY__COERCION_CONTEXT__COERCION_ASSIGNMENT) create.context = 'a';
  return create;
}

// NONE is an empty node among `types`.
absl::StatusOr<OperatorOrCast> WithOperandTypes(Name name, PgNodes types, Conversion* conversion) {
  if (types.back()->node_case != PG_QUERY__NODE__NODE_TYPE_NAME)
    return SqlError(sqlstate::kSyntaxError, "postfix operators are not supported");
  OperatorOrCast object;
  ASSIGN_OR_RETURN(object.name, ToRelationName(std::move(name), conversion));
  for (const PgQuery__Node* const type : types) {
    if (type->node_case != PG_QUERY__NODE__NODE_TYPE_NAME) continue;
    ASSIGN_OR_RETURN(object.types.emplace_back().type, ToTypeName(*type->type_name, conversion));
  }
  return object;
}

absl::StatusOr<OperatorOrCast> ToOperatorWithTypes(const PgQuery__ObjectWithArgs& written,
                                                   Conversion* conversion) {
  return WithOperandTypes(ToStrings(List(written.n_objname, written.objname)),
                          List(written.n_objargs, written.objargs), conversion);
}

absl::StatusOr<ChangeOperatorOrCast> ToSetSelectivity(const PgQuery__AlterOperatorStmt& written,
                                                      Conversion* conversion) {
  ChangeOperatorOrCast change{ChangeOperatorOrCast::Action::kSetSelectivity};
  ASSIGN_OR_RETURN(change.objects.emplace_back(),
                   ToOperatorWithTypes(*written.opername, conversion));
  CreateOperator options;
  for (const PgQuery__Node* const node : List(written.n_options, written.options)) {
    const std::string name = node->def_elem->defname;
    Name* const value = NamedOptionOf(name, &options);
    if (name != "restrict" && name != "join") {
      const bool known = value != nullptr || name == "leftarg" || name == "rightarg" ||
                         name == "hashes" || name == "merges";
      return SqlError(sqlstate::kSyntaxError,
                      absl::StrCat("operator attribute \"", name, "\" ",
                                   known ? "cannot be changed" : "not recognized"));
    }
    if (node->def_elem->arg == nullptr) continue;
    ASSIGN_OR_RETURN(*value, NameInOperatorOption(*node->def_elem, conversion));
  }
  change.selectivity = std::move(options.selectivity);
  return change;
}

absl::StatusOr<ChangeOperatorOrCast> ToOperatorChange(const PgQuery__Node& node,
                                                      Conversion* conversion) {
  using enum ChangeOperatorOrCast::Action;
  ChangeOperatorOrCast change;
  PgNodes objects;
  switch (node.node_case) {
    case PG_QUERY__NODE__NODE_ALTER_OPERATOR_STMT:
      return ToSetSelectivity(*node.alter_operator_stmt, conversion);
    case PG_QUERY__NODE__NODE_ALTER_OBJECT_SCHEMA_STMT:
      change = {kSetSchema, node.alter_object_schema_stmt->newschema};
      objects = List(1, &node.alter_object_schema_stmt->object);
      break;
    case PG_QUERY__NODE__NODE_ALTER_OWNER_STMT:
      change = {kSetOwner, ToRoleName(node.alter_owner_stmt->newowner)};
      objects = List(1, &node.alter_owner_stmt->object);
      break;
    case PG_QUERY__NODE__NODE_COMMENT_STMT:
      change = {kComment, node.comment_stmt->comment};
      objects = List(1, &node.comment_stmt->object);
      break;
    default:
      change.if_exists = node.drop_stmt->missing_ok != 0;
      change.cascade = Cascades(node.drop_stmt->behavior);
      objects = List(node.drop_stmt->n_objects, node.drop_stmt->objects);
  }
  for (const PgQuery__Node* const object : objects) {
    ASSIGN_OR_RETURN(change.objects.emplace_back(), ToOperatorOrCast(*object, conversion));
  }
  return change;
}

}  // namespace

bool IsOperatorOrCast(PgQuery__ObjectType type) {
  return type == PG_QUERY__OBJECT_TYPE__OBJECT_OPERATOR ||
         type == PG_QUERY__OBJECT_TYPE__OBJECT_CAST;
}

bool ConcernsOperatorOrCast(const PgQuery__Node& statement) {
  return IsOperatorOrCast(ObjectTypeOf(statement));
}

absl::StatusOr<Statement::Node> ToOperatorStatement(const PgQuery__Node& statement,
                                                    Conversion* conversion) {
  if (statement.node_case == PG_QUERY__NODE__NODE_DEFINE_STMT) {
    ASSIGN_OR_RETURN(CreateOperator create, ToCreateOperator(*statement.define_stmt, conversion));
    return MakeSchemaChange("CREATE OPERATOR", {std::move(create)});
  }
  if (statement.node_case == PG_QUERY__NODE__NODE_CREATE_CAST_STMT) {
    ASSIGN_OR_RETURN(CreateCast create, ToCreateCast(*statement.create_cast_stmt, conversion));
    return MakeSchemaChange("CREATE CAST", {std::move(create)});
  }
  ASSIGN_OR_RETURN(ChangeOperatorOrCast change, ToOperatorChange(statement, conversion));
  const char* tag = "ALTER OPERATOR";
  if (change.action == ChangeOperatorOrCast::Action::kComment) tag = "COMMENT";
  if (change.action == ChangeOperatorOrCast::Action::kDrop)
    tag = change.objects.front().is_cast() ? "DROP CAST" : "DROP OPERATOR";
  return MakeSchemaChange(tag, {std::move(change)});
}

absl::StatusOr<OperatorOrCast> ToOperatorOrCast(const PgQuery__Node& object,
                                                Conversion* conversion) {
  if (object.node_case != PG_QUERY__NODE__NODE_LIST)
    return ToOperatorWithTypes(*object.object_with_args, conversion);
  return WithOperandTypes({}, List(object.list->n_items, object.list->items), conversion);
}

}  // namespace sql::syntax

#include "sql/engine/syntax/conversion/convert_table.h"

#include <algorithm>
#include <map>
#include <set>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/syntax/scanning/pg_tree.h"
#include "sql/engine/types/error.h"

namespace sql::syntax {
namespace {

absl::StatusOr<SequenceOptions::Number> ToSequenceNumber(const PgQuery__DefElem& option,
                                                         Conversion* conversion) {
  if (option.arg == nullptr) return SequenceOptions::Number();
  ASSIGN_OR_RETURN(const std::string text, OptionValue(option, conversion));
  int64_t value = 0;
  if (absl::SimpleAtoi(text, &value)) return SequenceOptions::Number{value};
  if (text.find_first_of(".eE") != std::string::npos) {
    return SqlError(sqlstate::kInvalidText,
                    absl::StrCat("invalid input syntax for type bigint: \"", text, "\""));
  }
  return SqlError(sqlstate::kNumberOutOfRange,
                  absl::StrCat("value \"", text, "\" is out of range for type bigint"));
}

// In a column definition, DEFERRABLE and INITIALLY are separate items after their constraint.
absl::Status ReadDeferrability(const PgQuery__Constraint& written, Constraint* preceding,
                               int position) {
  if (preceding == nullptr || preceding->kind == Constraint::Kind::kCheck) {
    return SqlError(sqlstate::kSyntaxError, "misplaced DEFERRABLE clause", position);
  }
  Deferrability& timing = preceding->timing;
  timing.initially_deferred |= written.contype == PG_QUERY__CONSTR_TYPE__CONSTR_ATTR_DEFERRED;
  timing.deferrable = true;
  return absl::OkStatus();
}

Constraint::Action ToReferentialAction(char code) {
  switch (code) {
    case 'r':
      return Constraint::Action::kRestrict;
    case 'c':
      return Constraint::Action::kCascade;
    case 'n':
      return Constraint::Action::kSetNull;
    case 'd':
      return Constraint::Action::kSetDefault;
    default:
      return Constraint::Action::kNoAction;
  }
}

absl::Status CheckColumnConflicts(PgNodes constraints, const ColumnDefinition& column) {
  const auto count = [constraints](PgQuery__ConstrType type) {
    return std::count_if(constraints.begin(), constraints.end(), [type](const PgQuery__Node* node) {
      return node->constraint->contype == type;
    });
  };
  const auto refuse = [&column](absl::string_view problem) {
    return SqlError(sqlstate::kSyntaxError,
                    absl::StrCat(problem, " for column \"", column.name, "\""), column.position);
  };
  if (count(PG_QUERY__CONSTR_TYPE__CONSTR_DEFAULT) > 1) {
    return refuse("multiple default values specified");
  }
  if (count(PG_QUERY__CONSTR_TYPE__CONSTR_IDENTITY) > 1) {
    return refuse("multiple identity specifications");
  }
  if (count(PG_QUERY__CONSTR_TYPE__CONSTR_GENERATED) > 1) {
    return refuse("multiple generation clauses specified");
  }
  if (!column.generated_text.empty() && (column.identity || !column.default_text.empty())) {
    return refuse(absl::StrCat("both ", column.identity ? "identity" : "default",
                               " and generation expression specified"));
  }
  if (count(PG_QUERY__CONSTR_TYPE__CONSTR_NULL) > 0 && (column.not_null || column.identity)) {
    return refuse("conflicting NULL/NOT NULL declarations");
  }
  return absl::OkStatus();
}

absl::Status ReadColumnOptions(const PgQuery__ColumnDef& written, ColumnDefinition* column) {
  if (written.n_fdwoptions > 0) return NotSupported("OPTIONS for a column", column->position);
  if (const PgQuery__CollateClause* const clause = written.coll_clause) {
    column->collation = ToStrings(List(clause->n_collname, clause->collname));
  }
  const absl::string_view method = written.compression;
  column->compressed = !method.empty() && method != "default";
  if (!column->compressed || method == "pglz" || method == "lz4") return absl::OkStatus();
  return SqlError(sqlstate::kInvalidParameter,
                  absl::StrCat("invalid compression method \"", method, "\""));
}

absl::Status ReadExclusion(const PgQuery__Constraint& written, Constraint* constraint,
                           Conversion* conversion) {
  constraint->kind = Constraint::Kind::kExclusion;
  constraint->method = written.access_method;
  ASSIGN_OR_RETURN(constraint->check_text, ToExpressionText(written.where_clause, conversion));
  for (const PgQuery__Node* node : List(written.n_exclusions, written.exclusions)) {
    // Each is a pair of an index column and the name of an operator.
    PgQuery__Node* const* const pair = node->list->items;
    ASSIGN_OR_RETURN(ColumnOrder column, ToIndexColumn(*pair[0]->index_elem, conversion));
    column.exclusion_operator =
        ToStrings(List(pair[1]->list->n_items, pair[1]->list->items)).back();
    constraint->exclusions.push_back(std::move(column));
  }
  return absl::OkStatus();
}

absl::Status ReadForeignKey(const PgQuery__Constraint& written, const std::string& column,
                            Constraint* constraint, Conversion* conversion) {
  constraint->kind = Constraint::Kind::kForeignKey;
  if (column.empty()) constraint->columns = ToStrings(List(written.n_fk_attrs, written.fk_attrs));
  constraint->referenced_table = ToName(*written.pktable, conversion);
  constraint->referenced_columns = ToStrings(List(written.n_pk_attrs, written.pk_attrs));
  constraint->match_full = *written.fk_matchtype == 'f';
  constraint->on_update = ToReferentialAction(*written.fk_upd_action);
  constraint->on_delete = ToReferentialAction(*written.fk_del_action);
  constraint->on_delete_columns =
      ToStrings(List(written.n_fk_del_set_cols, written.fk_del_set_cols));
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::string> ToExpressionText(PgQuery__Node* node, Conversion* conversion) {
  if (node == nullptr) return std::string();
  RETURN_IF_ERROR(ToExpression(node, conversion).status());
  return TextOf(node);
}

absl::StatusOr<SequenceOptions> ToSequenceOptions(PgNodes options, Conversion* conversion) {
  RETURN_IF_ERROR(RefuseRepeatedOptions(options, conversion));
  SequenceOptions result;
  const std::map<absl::string_view, std::optional<SequenceOptions::Number>*> numbers = {
      {"start", &result.start},  {"restart", &result.restart}, {"increment", &result.increment},
      {"minvalue", &result.min}, {"maxvalue", &result.max},    {"cache", &result.cache}};
  for (const PgQuery__Node* node : options) {
    const PgQuery__DefElem& option = *node->def_elem;
    const absl::string_view name = option.defname;
    if (const auto number = numbers.find(name); number != numbers.end()) {
      ASSIGN_OR_RETURN(*number->second, ToSequenceNumber(option, conversion));
    } else if (name == "as") {
      ASSIGN_OR_RETURN(result.type, ToTypeName(*option.arg->type_name, conversion));
    } else if (name == "cycle") {
      ASSIGN_OR_RETURN(result.cycle, BooleanOption(option, conversion));
    } else if (name == "owned_by") {
      result.owned_by = ToStrings(List(option.arg->list->n_items, option.arg->list->items));
    } else if (name == "sequence_name") {
      ASSIGN_OR_RETURN(result.name, ToObjectName(*option.arg, conversion));
    }
  }
  return result;
}

absl::StatusOr<ColumnOrder> ToIndexColumn(const PgQuery__IndexElem& written,
                                          Conversion* conversion) {
  ColumnOrder column{.column = written.name,
                     .descending = written.ordering == PG_QUERY__SORT_BY_DIR__SORTBY_DESC,
                     .nulls_first = NullsFirst(written.nulls_ordering),
                     .collation = ToStrings(List(written.n_collation, written.collation)),
                     .operator_class = ToStrings(List(written.n_opclass, written.opclass))};
  ASSIGN_OR_RETURN(column.class_options,
                   ToStorage(List(written.n_opclassopts, written.opclassopts), conversion));
  ASSIGN_OR_RETURN(column.expression_text, ToExpressionText(written.expr, conversion));
  return column;
}

absl::StatusOr<Constraint> ToConstraint(const PgQuery__Constraint& written,
                                        const std::string& column, Conversion* conversion) {
  Constraint constraint{.name = written.conname,
                        .include = ToStrings(List(written.n_including, written.including)),
                        .using_index = written.indexname,
                        .timing = {written.deferrable != 0, written.initdeferred != 0},
                        .not_valid = written.skip_validation != 0,
                        .nulls_not_distinct = written.nulls_not_distinct != 0,
                        .position = conversion->At(written.location)};
  if (!column.empty()) constraint.columns = {column};
  RETURN_IF_ERROR(CheckTablespace(written.indexspace, constraint.position));
  ASSIGN_OR_RETURN(constraint.storage,
                   ToStorage(List(written.n_options, written.options), conversion));
  switch (written.contype) {
    case PG_QUERY__CONSTR_TYPE__CONSTR_CHECK: {
      constraint.kind = Constraint::Kind::kCheck;
      constraint.columns.clear();
      constraint.no_inherit = written.is_no_inherit != 0;
      ASSIGN_OR_RETURN(constraint.check, ToExpression(written.raw_expr, conversion));
      ASSIGN_OR_RETURN(constraint.check_text, TextOf(written.raw_expr));
      return constraint;
    }
    case PG_QUERY__CONSTR_TYPE__CONSTR_PRIMARY:
    case PG_QUERY__CONSTR_TYPE__CONSTR_UNIQUE:
      constraint.kind = written.contype == PG_QUERY__CONSTR_TYPE__CONSTR_PRIMARY
                            ? Constraint::Kind::kPrimaryKey
                            : Constraint::Kind::kUnique;
      if (column.empty()) constraint.columns = ToStrings(List(written.n_keys, written.keys));
      return constraint;
    case PG_QUERY__CONSTR_TYPE__CONSTR_FOREIGN:
      RETURN_IF_ERROR(ReadForeignKey(written, column, &constraint, conversion));
      return constraint;
    case PG_QUERY__CONSTR_TYPE__CONSTR_EXCLUSION:
      RETURN_IF_ERROR(ReadExclusion(written, &constraint, conversion));
      return constraint;
    default:
      return NotSupported("this constraint", constraint.position);
  }
}

absl::StatusOr<ColumnDefinition> ToColumnDefinition(const PgQuery__ColumnDef& written,
                                                    std::vector<Constraint>* constraints,
                                                    Conversion* conversion) {
  ColumnDefinition column{
      .name = written.colname, .type = {}, .position = conversion->At(written.location)};
  if (written.type_name != nullptr) {  // The columns of PARTITION OF have none.
    ASSIGN_OR_RETURN(column.type, ToTypeName(*written.type_name, conversion));
  }
  RETURN_IF_ERROR(ReadColumnOptions(written, &column));
  Constraint* preceding = nullptr;
  for (const PgQuery__Node* node : List(written.n_constraints, written.constraints)) {
    const PgQuery__Constraint& constraint = *node->constraint;
    switch (constraint.contype) {
      case PG_QUERY__CONSTR_TYPE__CONSTR_NULL:
      case PG_QUERY__CONSTR_TYPE__CONSTR_ATTR_NOT_DEFERRABLE:
      case PG_QUERY__CONSTR_TYPE__CONSTR_ATTR_IMMEDIATE:
        break;
      case PG_QUERY__CONSTR_TYPE__CONSTR_NOTNULL:
        column.not_null = true;
        break;
      case PG_QUERY__CONSTR_TYPE__CONSTR_IDENTITY: {
        column.identity = true;
        column.generated_always = *constraint.generated_when == 'a';
        ASSIGN_OR_RETURN(
            column.sequence,
            ToSequenceOptions(List(constraint.n_options, constraint.options), conversion));
        break;
      }
      case PG_QUERY__CONSTR_TYPE__CONSTR_GENERATED: {
        ASSIGN_OR_RETURN(column.generated_text, ToExpressionText(constraint.raw_expr, conversion));
        break;
      }
      case PG_QUERY__CONSTR_TYPE__CONSTR_ATTR_DEFERRABLE:
      case PG_QUERY__CONSTR_TYPE__CONSTR_ATTR_DEFERRED:
        RETURN_IF_ERROR(
            ReadDeferrability(constraint, preceding, conversion->At(constraint.location)));
        break;
      case PG_QUERY__CONSTR_TYPE__CONSTR_DEFAULT: {
        RETURN_IF_ERROR(ToExpression(constraint.raw_expr, conversion).status());
        ASSIGN_OR_RETURN(column.default_text, TextOf(constraint.raw_expr));
        break;
      }
      default: {
        ASSIGN_OR_RETURN(Constraint converted, ToConstraint(constraint, column.name, conversion));
        preceding = &constraints->emplace_back(std::move(converted));
      }
    }
  }
  RETURN_IF_ERROR(CheckColumnConflicts(List(written.n_constraints, written.constraints), column));
  return column;
}

absl::StatusOr<std::vector<StorageParameter>> ToStorage(PgNodes options, Conversion* conversion) {
  std::vector<StorageParameter> result;
  std::set<std::string> seen;
  for (const PgQuery__Node* node : options) {
    const PgQuery__DefElem& option = *node->def_elem;
    StorageParameter& parameter = result.emplace_back();
    parameter.name = absl::AsciiStrToLower(option.defname);
    if (*option.defnamespace != '\0') {
      parameter.name = absl::StrCat(option.defnamespace, ".", parameter.name);
    }
    parameter.position = conversion->At(option.location);
    if (!seen.insert(parameter.name).second) {
      return SqlError(sqlstate::kInvalidParameter,
                      absl::StrCat("parameter \"", parameter.name, "\" specified more than once"),
                      parameter.position);
    }
    ASSIGN_OR_RETURN(parameter.value, OptionValue(option, conversion));
  }
  return result;
}

}  // namespace sql::syntax

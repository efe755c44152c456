#include "sql/syntax/convert_table.h"

#include <algorithm>
#include <set>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "runtime/status_macros.h"
#include "sql/syntax/pg_tree.h"
#include "sql/types/error.h"

namespace sql::syntax {
namespace {

// An identity column has no sequence, so a sequence option may only repeat its default.
struct SequenceOption {
  absl::string_view name;
  absl::string_view keyword;
  absl::string_view default_value = {};
};
constexpr SequenceOption kSequenceOptions[] = {
    {"start", "START WITH", "1"},
    {"increment", "INCREMENT BY", "1"},
    {"minvalue", "MINVALUE", "1"},
    {"maxvalue", "MAXVALUE", "9223372036854775807"},
    {"cycle", "CYCLE", "false"},
    {"restart", "RESTART", "1"},
    {"sequence_name", "SEQUENCE NAME"},
    {"owned_by", "OWNED BY"},
    {"as", "AS"},
};

absl::Status CheckIdentityOptions(PgNodes options, Conversion* conversion) {
  RETURN_IF_ERROR(RefuseRepeatedOptions(options, conversion));
  for (const PgQuery__Node* node : options) {
    const PgQuery__DefElem& option = *node->def_elem;
    if (option.arg == nullptr) continue;  // NO MINVALUE and NO MAXVALUE have no argument.
    const absl::StatusOr<std::string> value = OptionValue(option, conversion);
    if (absl::string_view(option.defname) == "cache" && value.ok() &&
        (*value == "0" || value->starts_with('-'))) {
      return SqlError(sqlstate::kInvalidParameter,
                      absl::StrCat("CACHE (", *value, ") must be greater than zero"));
    }
    for (const SequenceOption& known : kSequenceOptions) {
      if (known.name != option.defname || (value.ok() && *value == known.default_value)) continue;
      return NotSupported(absl::StrCat(known.keyword, " for an identity column"),
                          conversion->At(option.location));
    }
  }
  return absl::OkStatus();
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
  if (count(PG_QUERY__CONSTR_TYPE__CONSTR_NULL) > 0 && (column.not_null || column.identity)) {
    return refuse("conflicting NULL/NOT NULL declarations");
  }
  return absl::OkStatus();
}

absl::Status ReadColumnOptions(const PgQuery__ColumnDef& written, ColumnDefinition* column,
                               Conversion* conversion) {
  if (written.n_fdwoptions > 0) return NotSupported("OPTIONS for a column", column->position);
  if (const PgQuery__CollateClause* const clause = written.coll_clause) {
    RETURN_IF_ERROR(CheckCollation(List(clause->n_collname, clause->collname),
                                   conversion->At(clause->location)));
    column->collated = true;
  }
  const absl::string_view method = written.compression;
  column->compressed = !method.empty() && method != "default";
  if (!column->compressed || method == "pglz" || method == "lz4") return absl::OkStatus();
  return SqlError(sqlstate::kInvalidParameter,
                  absl::StrCat("invalid compression method \"", method, "\""));
}

absl::Status RefuseOptions(const PgQuery__Constraint& written, int position) {
  if (written.deferrable || written.initdeferred) return NotSupported("DEFERRABLE", position);
  if (written.skip_validation) return NotSupported("NOT VALID", position);
  if (written.nulls_not_distinct) return NotSupported("NULLS NOT DISTINCT", position);
  if (written.n_including > 0) return NotSupported("INCLUDE of a constraint", position);
  if (*written.indexname != '\0') return NotSupported("USING INDEX", position);
  if (*written.indexspace != '\0') return NotSupported("USING INDEX TABLESPACE", position);
  const auto acts = [](absl::string_view action) {
    return !action.empty() && action != "a" && action != "r";
  };
  if (acts(written.fk_upd_action) || acts(written.fk_del_action)) {
    return NotSupported("an action of a foreign key", position);
  }
  return absl::OkStatus();
}

absl::Status ReadForeignKey(const PgQuery__Constraint& written, const std::string& column,
                            Constraint* constraint, Conversion* conversion) {
  constraint->kind = Constraint::Kind::kForeignKey;
  if (column.empty()) constraint->columns = ToStrings(List(written.n_fk_attrs, written.fk_attrs));
  constraint->referenced_table = ToName(*written.pktable, conversion);
  constraint->referenced_columns = ToStrings(List(written.n_pk_attrs, written.pk_attrs));
  return absl::OkStatus();
}

}  // namespace

absl::Status CheckCollation(PgNodes name, int position) {
  const std::string last = ToStrings(name).back();
  if (last == "C" || last == "POSIX" || last == "default" || last == "ucs_basic") {
    return absl::OkStatus();
  }
  return NotSupported("a collation other than \"C\"", position);
}

absl::StatusOr<Constraint> ToConstraint(const PgQuery__Constraint& written,
                                        const std::string& column, Conversion* conversion) {
  Constraint constraint{.name = written.conname, .position = conversion->At(written.location)};
  if (!column.empty()) constraint.columns = {column};
  RETURN_IF_ERROR(RefuseOptions(written, constraint.position));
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
    case PG_QUERY__CONSTR_TYPE__CONSTR_GENERATED:
      return NotSupported("a generated column", constraint.position);
    case PG_QUERY__CONSTR_TYPE__CONSTR_EXCLUSION:
      return NotSupported("EXCLUDE", constraint.position);
    default:
      return NotSupported("this constraint", constraint.position);
  }
}

absl::StatusOr<ColumnDefinition> ToColumnDefinition(const PgQuery__ColumnDef& written,
                                                    std::vector<Constraint>* constraints,
                                                    Conversion* conversion) {
  ColumnDefinition column{
      .name = written.colname, .type = {}, .position = conversion->At(written.location)};
  ASSIGN_OR_RETURN(column.type, ToTypeName(*written.type_name, conversion));
  RETURN_IF_ERROR(ReadColumnOptions(written, &column, conversion));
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
      case PG_QUERY__CONSTR_TYPE__CONSTR_IDENTITY:
        column.identity = true;
        column.generated_always = *constraint.generated_when == 'a';
        RETURN_IF_ERROR(
            CheckIdentityOptions(List(constraint.n_options, constraint.options), conversion));
        break;
      case PG_QUERY__CONSTR_TYPE__CONSTR_ATTR_DEFERRABLE:
      case PG_QUERY__CONSTR_TYPE__CONSTR_ATTR_DEFERRED:
        return NotSupported("DEFERRABLE", conversion->At(constraint.location));
      case PG_QUERY__CONSTR_TYPE__CONSTR_DEFAULT: {
        ASSIGN_OR_RETURN(column.default_value, ToExpression(constraint.raw_expr, conversion));
        ASSIGN_OR_RETURN(column.default_text, TextOf(constraint.raw_expr));
        break;
      }
      default: {
        ASSIGN_OR_RETURN(Constraint converted, ToConstraint(constraint, column.name, conversion));
        constraints->push_back(std::move(converted));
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

// Statements about transactions, settings and cursors.
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/syntax/conversion/convert.h"
#include "sql/engine/syntax/conversion/convert_table.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/format.h"
#include "sql/engine/types/modifier.h"

namespace sql::syntax {
namespace {

// PostgreSQL's CURSOR_OPT_... flags.
constexpr int32_t kCursorBinary = 0x1;
constexpr int32_t kCursorScroll = 0x2;
constexpr int32_t kCursorNoScroll = 0x4;
constexpr int32_t kCursorHold = 0x20;

// Reads the transaction modes of BEGIN and SET TRANSACTION.
template <typename Statement>
absl::Status ReadModes(PgNodes options, Statement* statement, Conversion* conversion) {
  for (const PgQuery__Node* node : options) {
    const PgQuery__DefElem& option = *node->def_elem;
    const absl::string_view name = option.defname;
    ASSIGN_OR_RETURN(std::string value, OptionValue(option, conversion));
    if (name == "transaction_isolation") statement->isolation = std::move(value);
    if (name == "transaction_read_only") statement->read_only = value != "0" && value != "false";
    if (name == "transaction_deferrable") statement->deferrable = value != "0" && value != "false";
  }
  return absl::OkStatus();
}

// SET TIME ZONE INTERVAL '+02:00' HOUR TO MINUTE gives "INTERVAL '02:00:00'".
absl::StatusOr<std::string> IntervalSetting(const PgQuery__TypeCast& cast, Conversion* conversion) {
  ASSIGN_OR_RETURN(const TypeName written, ToTypeName(*cast.type_name, conversion));
  Type type{TypeId::kInterval};
  ASSIGN_OR_RETURN(type.modifier, MakeModifier(type.id, written.modifiers));
  ASSIGN_OR_RETURN(const Datum value, FromText(type, cast.arg->a_const->sval->sval, {}));
  ASSIGN_OR_RETURN(const Datum fitted, ApplyModifier(type, value, /*cut=*/true));
  return absl::StrCat("INTERVAL '", ToText(type, fitted, {}), "'");
}

// Returns a value of SET as text: a word, a string, a number, or an interval for the time zone.
absl::StatusOr<std::string> SettingValue(const PgQuery__Node& node, Conversion* conversion) {
  if (node.node_case == PG_QUERY__NODE__NODE_TYPE_CAST &&
      node.type_cast->arg->node_case == PG_QUERY__NODE__NODE_A_CONST) {
    return IntervalSetting(*node.type_cast, conversion);
  }
  if (node.node_case == PG_QUERY__NODE__NODE_A_CONST) {
    const PgQuery__AConst& constant = *node.a_const;
    switch (constant.val_case) {
      case PG_QUERY__A__CONST__VAL_IVAL:
        return absl::StrCat(constant.ival->ival);
      case PG_QUERY__A__CONST__VAL_FVAL:
        return std::string(constant.fval->fval);
      case PG_QUERY__A__CONST__VAL_SVAL:
        return std::string(constant.sval->sval);
      default:
        break;
    }
  }
  return NotSupported("SET with a parameter");
}

}  // namespace

absl::StatusOr<TransactionControl> ToTransactionControl(const PgQuery__TransactionStmt& written,
                                                        Conversion* conversion) {
  using Kind = TransactionControl::Kind;
  TransactionControl control{.savepoint = written.savepoint_name, .chain = written.chain != 0};
  switch (written.kind) {
    case PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_START:
      control.start = true;
      [[fallthrough]];
    case PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_BEGIN:
      control.kind = Kind::kBegin;
      break;
    case PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_COMMIT:
      control.kind = Kind::kCommit;
      break;
    case PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_ROLLBACK:
      control.kind = Kind::kRollback;
      break;
    case PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_SAVEPOINT:
      control.kind = Kind::kSavepoint;
      break;
    case PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_RELEASE:
      control.kind = Kind::kRelease;
      break;
    case PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_ROLLBACK_TO:
      control.kind = Kind::kRollbackTo;
      break;
    case PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_COMMIT_PREPARED:
      return NotSupported("COMMIT PREPARED", 0);
    case PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_ROLLBACK_PREPARED:
      return NotSupported("ROLLBACK PREPARED", 0);
    default:
      return NotSupported("PREPARE TRANSACTION", 0);
  }
  RETURN_IF_ERROR(ReadModes(List(written.n_options, written.options), &control, conversion));
  return control;
}

absl::StatusOr<Set> ToSet(const PgQuery__VariableSetStmt& written, Conversion* conversion) {
  Set set{.name = absl::AsciiStrToLower(written.name), .local = written.is_local != 0};
  const PgNodes arguments = List(written.n_args, written.args);
  switch (written.kind) {
    case PG_QUERY__VARIABLE_SET_KIND__VAR_SET_VALUE:
      set.values.emplace();
      for (const PgQuery__Node* node : arguments) {
        ASSIGN_OR_RETURN(set.values->emplace_back(), SettingValue(*node, conversion));
      }
      return set;
    case PG_QUERY__VARIABLE_SET_KIND__VAR_SET_DEFAULT:
      return set;
    case PG_QUERY__VARIABLE_SET_KIND__VAR_RESET:
    case PG_QUERY__VARIABLE_SET_KIND__VAR_RESET_ALL:
      set.reset = true;
      return set;
    case PG_QUERY__VARIABLE_SET_KIND__VAR_SET_MULTI:
      if (set.name == "transaction snapshot") {
        ASSIGN_OR_RETURN(set.values.emplace().emplace_back(),
                         SettingValue(*arguments[0], conversion));
        return set;
      }
      RETURN_IF_ERROR(ReadModes(arguments, &set, conversion));
      return set;
    default:
      return NotSupported("SET ... FROM CURRENT", 0);
  }
}

absl::StatusOr<AlterDefaults> ToAlterDefaults(std::optional<RoleName> role, std::string database,
                                              const PgQuery__VariableSetStmt& written,
                                              Conversion* conversion) {
  AlterDefaults alter{.role = std::move(role),
                      .database = std::move(database),
                      .setting = absl::AsciiStrToLower(written.name),
                      .from_current = written.kind == PG_QUERY__VARIABLE_SET_KIND__VAR_SET_CURRENT};
  if (alter.from_current) return alter;
  ASSIGN_OR_RETURN(Set set, ToSet(written, conversion));
  alter.values = std::move(set.values);
  return alter;
}

absl::StatusOr<DeclareCursor> ToDeclareCursor(const PgQuery__DeclareCursorStmt& written,
                                              absl::string_view text, Conversion* conversion) {
  if ((written.options & kCursorBinary) != 0) return NotSupported("a BINARY cursor", 0);
  if ((written.options & kCursorScroll) != 0 && (written.options & kCursorNoScroll) != 0) {
    return SqlError("42P11", "cannot specify both SCROLL and NO SCROLL");
  }
  DeclareCursor declare{.name = written.portalname,
                        .query = {},
                        .hold = (written.options & kCursorHold) != 0,
                        .scroll = (written.options & kCursorScroll) != 0};
  ASSIGN_OR_RETURN(std::unique_ptr<Select> select, ToSelect(written.query, "DECLARE", conversion));
  declare.query = MakeInner(std::move(*select), text, *conversion);
  return declare;
}

absl::StatusOr<Fetch> ToFetch(const PgQuery__FetchStmt& written) {
  Fetch fetch{.cursor = written.portalname, .count = written.how_many, .move = written.ismove != 0};
  switch (written.direction) {
    case PG_QUERY__FETCH_DIRECTION__FETCH_BACKWARD:
      fetch.count = -fetch.count;
      break;
    case PG_QUERY__FETCH_DIRECTION__FETCH_ABSOLUTE:
      fetch.kind = Fetch::Kind::kAbsolute;
      break;
    case PG_QUERY__FETCH_DIRECTION__FETCH_RELATIVE:
      fetch.kind = Fetch::Kind::kRelative;
      break;
    default:
      break;
  }
  return fetch;
}

}  // namespace sql::syntax

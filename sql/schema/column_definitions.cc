// Builds the definitions of columns, defaults and checks (definitions.h).
#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "runtime/status_macros.h"
#include "sql/expression/evaluate.h"
#include "sql/expression/function.h"
#include "sql/expression/identifier.h"
#include "sql/plan/planner.h"
#include "sql/plan/type_name.h"
#include "sql/schema/definitions.h"
#include "sql/schema/relation_names.h"
#include "sql/schema/storage_hints.h"
#include "sql/types/error.h"

namespace sql {
namespace {

constexpr size_t kColumnsMax = 1600;

// Replaces an error's position in a stored expression's text with a position in the statement.
absl::Status Placed(int position, const absl::Status& error) {
  ErrorReport report = ReportOf(error);
  report.position = position;
  return SqlError(std::move(report));
}

// Recognizes serial, bigserial and similar names. They are shorthand for a column with a default.
bool IsSerial(const syntax::TypeName& type) {
  static constexpr absl::string_view kNames[] = {"serial",  "serial4",     "bigserial",
                                                 "serial8", "smallserial", "serial2"};
  return type.name.size() == 1 && std::count(std::begin(kNames), std::end(kNames), type.name[0]);
}

// Gives the column a default that generates cluster-wide unique numbers without coordination. These
// numbers need 64 bits.
absl::Status MakeSerial(const syntax::ColumnDefinition& written, const Table& table, Column* column,
                        Notices* notices) {
  if (!column->default_text.empty()) {
    return SqlError(sqlstate::kSyntaxError,
                    absl::StrCat("multiple default values specified for column \"", column->name,
                                 "\" of table \"", table.name, "\""),
                    written.position);
  }
  const std::string& type = written.type.name.back();
  if (written.identity &&
      (written.type.array || !IsInteger(FindType(type).value_or(TypeId::kUnknown)))) {
    return SqlError(sqlstate::kInvalidParameter,
                    "identity column type must be smallint, integer, or bigint", written.position);
  }
  if (written.type.array) return NotSupported("an array of serial", written.type.position);
  if (!written.type.modifiers.empty()) {
    return SqlError(sqlstate::kSyntaxError,
                    absl::StrCat("type modifier is not allowed for type \"", type, "\""),
                    written.type.position);
  }
  if (written.identity) {
    column->identity =
        written.generated_always ? Column::Identity::kAlways : Column::Identity::kByDefault;
  }
  if (type != "bigserial" && type != "serial8" && FindType(type) != TypeId::kBigint) {
    AddNotice(notices,
              absl::StrCat("column \"", column->name,
                           "\" is of type bigint: its values are unique, but not consecutive"));
  }
  column->type = kBigintType;
  column->not_null = true;
  column->default_text = kRowIdDefault;
  return absl::OkStatus();
}

absl::Status CheckColumnType(const Column& column, int position) {
  switch (column.type.id) {
    case TypeId::kUnknown:
    case TypeId::kRecord:
    case TypeId::kVoid:
      return SqlError(
          sqlstate::kInvalidTableDefinition,
          absl::StrCat("column \"", column.name, "\" has pseudo-type ", TypeName(column.type)),
          position);
    default:
      return absl::OkStatus();
  }
}

// Collects each column reference as its position in the text and the column's index.
void FindColumnRefs(const ExpressionPtr& expression, std::vector<std::pair<int, size_t>>* refs) {
  if (const ColumnRef* const ref = As<ColumnRef>(expression)) {
    refs->emplace_back(expression->position, ref->slot);
  }
  for (const ExpressionPtr& part : PartsOf(*expression)) FindColumnRefs(part, refs);
}

// Returns the end of the possibly qualified name (public."T".a) that starts at `begin`.
size_t EndOfName(const std::string& text, size_t begin) {
  size_t end = begin;
  for (;; ++end) {
    if (text[end] == '"') {
      do {
        end = text.find('"', end + 1) + 1;
      } while (text[end] == '"');
    } else {
      while (end < text.size() &&
             (absl::ascii_isalnum(static_cast<unsigned char>(text[end])) || text[end] == '_' ||
              text[end] == '$' || (text[end] & 0x80) != 0)) {
        ++end;
      }
    }
    if (end >= text.size() || text[end] != '.') return end;
  }
}

bool IsVolatile(const ExpressionPtr& expression) {
  const Call* const call = As<Call>(expression);
  if (call != nullptr && call->function->volatility == Volatility::kVolatile) return true;
  const std::vector<ExpressionPtr> parts = PartsOf(*expression);
  return std::any_of(parts.begin(), parts.end(), IsVolatile);
}

}  // namespace

absl::Status AddColumn(const syntax::ColumnDefinition& written, Table* table, Notices* notices) {
  if (table->FindColumn(written.name)) {
    return SqlError(sqlstate::kDuplicateColumn,
                    absl::StrCat("column \"", written.name, "\" specified more than once"),
                    written.position);
  }
  if (table->columns.size() >= kColumnsMax) {
    return SqlError(sqlstate::kLimitExceeded,
                    absl::StrCat("tables can have at most ", kColumnsMax, " columns"),
                    written.position);
  }
  Column column{.id = table->next_column,
                .name = written.name,
                .type = {},
                .not_null = written.not_null,
                .default_text = written.default_text};
  if (written.identity || IsSerial(written.type)) {
    RETURN_IF_ERROR(MakeSerial(written, *table, &column, notices));
  } else {
    ASSIGN_OR_RETURN(column.type, BindType(written.type));
  }
  RETURN_IF_ERROR(CheckColumnType(column, written.type.position));
  if (written.collated) RETURN_IF_ERROR(CheckCollatable(column.type));
  if (written.compressed && LengthOf(column.type) > 0) {
    return SqlError(
        sqlstate::kFeatureNotSupported,
        absl::StrCat("column data type ", TypeName(column.type), " does not support compression"));
  }
  if (!column.default_text.empty()) {
    RETURN_IF_ERROR(CheckDefault(column.default_text, column.type, written.position));
  }
  table->next_column = ColumnId(column.id.value() + 1);
  table->columns.push_back(std::move(column));
  return absl::OkStatus();
}

absl::Status CheckDefault(const std::string& text, const Type& type, int position) {
  const absl::Status bound = BindTableExpression(text, nullptr, type).status();
  return bound.ok() ? bound : Placed(position, bound);
}

absl::Status AddRowIdColumn(Table* table) {
  if (table->FindColumn(kRowIdColumn)) {
    return SqlError(sqlstate::kDuplicateColumn,
                    absl::StrCat("column name \"", kRowIdColumn,
                                 "\" is reserved in a table without a primary key"));
  }
  table->columns.push_back({.id = table->next_column,
                            .name = kRowIdColumn,
                            .type = kBigintType,
                            .not_null = true,
                            .hidden = true,
                            .default_text = kRowIdDefault});
  table->next_column = ColumnId(table->next_column.value() + 1);
  return absl::OkStatus();
}

absl::StatusOr<Datum> ValueForOldRows(const Column& column, const SessionFacts& session,
                                      int position) {
  if (column.default_text.empty()) return Datum();
  ASSIGN_OR_RETURN(const ExpressionPtr value,
                   BindTableExpression(column.default_text, nullptr, column.type));
  if (IsVolatile(value)) {
    return NotSupported("adding a column with a volatile default", position);
  }
  absl::StatusOr<Datum> evaluated = Evaluate(*value, {.session = &session});
  if (!evaluated.ok()) return Placed(position, evaluated.status());
  return evaluated;
}

absl::StatusOr<std::vector<size_t>> ColumnsOf(const std::string& check, const Table& table) {
  ASSIGN_OR_RETURN(const ExpressionPtr bound, BindTableExpression(check, &table, kBooleanType));
  std::vector<std::pair<int, size_t>> refs;
  FindColumnRefs(bound, &refs);
  std::vector<size_t> columns;
  for (const auto& [position, column] : refs) columns.push_back(column);
  std::sort(columns.begin(), columns.end());
  columns.erase(std::unique(columns.begin(), columns.end()), columns.end());
  return columns;
}

absl::StatusOr<std::string> RenameColumns(const std::string& text, const Table& before,
                                          const Table& after) {
  ASSIGN_OR_RETURN(const ExpressionPtr bound, BindTableExpression(text, &before, kBooleanType));
  std::vector<std::pair<int, size_t>> refs;
  FindColumnRefs(bound, &refs);
  std::sort(refs.begin(), refs.end());
  refs.erase(std::unique(refs.begin(), refs.end()), refs.end());
  std::string renamed;
  size_t done = 0;
  for (const auto& [position, column] : refs) {
    const auto begin = static_cast<size_t>(position);
    absl::StrAppend(&renamed, text.substr(done, begin - done),
                    QuoteIdentifier(after.columns[column].name));
    done = EndOfName(text, begin);
  }
  renamed += text.substr(done);
  // Constant folding may have hidden column references, so check that the new text still binds.
  if (!BindTableExpression(renamed, &after, kBooleanType).ok()) {
    return NotSupported(absl::StrCat("renaming a column of CHECK (", text, ")"));
  }
  return renamed;
}

absl::StatusOr<Check> DefineCheck(const syntax::Constraint& written, const Table& table) {
  const absl::StatusOr<std::string> text = RenameColumns(written.check_text, table, table);
  if (!text.ok()) return Placed(written.position, text.status());
  const auto is_taken = [&table](const std::string& name) {
    return table.FindIndex(name) != nullptr ||
           std::any_of(table.checks.begin(), table.checks.end(),
                       [&name](const Check& check) { return check.name == name; });
  };
  if (!written.name.empty()) {
    if (is_taken(written.name)) {
      return SqlError(sqlstate::kDuplicateObject,
                      absl::StrCat("constraint \"", written.name, "\" for relation \"", table.name,
                                   "\" already exists"),
                      written.position);
    }
    return Check{written.name, *text, written.no_inherit};
  }
  ASSIGN_OR_RETURN(const std::vector<size_t> columns, ColumnsOf(*text, table));
  std::vector<std::string> names;
  if (columns.size() == 1) names.push_back(table.columns[columns[0]].name);
  return Check{MakeName(table.name, names, "check", is_taken), *text, written.no_inherit};
}

}  // namespace sql

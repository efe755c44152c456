#include "sql/engine/syntax/parse.h"

#include <iterator>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/syntax/conversion/convert.h"
#include "sql/engine/syntax/conversion/literal_rows.h"
#include "sql/engine/syntax/scanning/pg_tree.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/text/utf8.h"

namespace sql::syntax {
namespace {

constexpr int kParametersMax = 65535;

absl::Status CheckSource(absl::string_view text) {
  if (text.size() > kTextMax) {
    return SqlError({.sqlstate = sqlstate::kLimitExceeded,
                     .message = absl::StrCat("the statement is too long: ", text.size(),
                                             " bytes; the limit is ", kTextMax),
                     .hint = "Load many rows with COPY, or with several statements."});
  }
  return sql::CheckText(text);
}

// Skips blanks and comments. In libpg_query, a statement starts right after the previous semicolon.
size_t SkipBlanks(absl::string_view text, size_t position) {
  while (position < text.size()) {
    const absl::string_view rest = text.substr(position);
    if (absl::ascii_isspace(static_cast<unsigned char>(rest[0]))) {
      ++position;
    } else if (rest.substr(0, 2) == "--") {
      const size_t line = rest.find_first_of("\r\n");
      position = line == absl::string_view::npos ? text.size() : position + line;
    } else if (rest.substr(0, 2) == "/*") {
      size_t end = 2;
      for (int open = 1; open > 0 && end < rest.size();) {
        const absl::string_view sign = rest.substr(end, 2);
        if (sign == "/*") ++open;
        if (sign == "*/") --open;
        end += sign == "/*" || sign == "*/" ? 2 : 1;
      }
      position += end;
    } else {
      break;
    }
  }
  return position;
}

absl::StatusOr<Statement> ToStatement(const PgQuery__RawStmt& raw, absl::string_view text,
                                      const VariableFinder& finder, const LiteralEditor& editor) {
  const size_t start = SkipBlanks(text, raw.stmt_location);
  const size_t end = raw.stmt_len == 0 ? text.size() : raw.stmt_location + raw.stmt_len;
  const absl::string_view own = absl::StripTrailingAsciiWhitespace(text.substr(start, end - start));
  Conversion conversion(static_cast<int>(start), own.size());
  conversion.find_variable = finder;
  conversion.edit_literal = editor;
  ASSIGN_OR_RETURN(Statement::Node node, ToStatement(raw.stmt, own, &conversion));
  return Statement{.node = std::move(node),
                   .text = std::string(own),
                   .position = static_cast<int>(start),
                   .parameters = conversion.parameters(),
                   .names_with_database = std::move(conversion.names_with_database),
                   .current_of = std::move(conversion.current_of)};
}

// The grammar reads `shown`, which is `text` or has blanks in place of a part of it.
absl::StatusOr<std::vector<Statement>> ParseAs(absl::string_view text, const std::string& shown,
                                               const VariableFinder& finder,
                                               const LiteralEditor& editor = nullptr) {
  RETURN_IF_ERROR(CheckNesting(shown));
  ASSIGN_OR_RETURN(const PgTree tree, PgTree::Parse(shown));
  std::vector<Statement> statements;
  statements.reserve(tree.statements().size());
  for (const PgQuery__RawStmt* raw : tree.statements()) {
    ASSIGN_OR_RETURN(Statement statement, ToStatement(*raw, text, finder, editor));
    statements.push_back(std::move(statement));
  }
  return statements;
}

// Returns nullopt if the grammar must read the whole text, as it must for any error.
std::optional<std::vector<Statement>> ParseWithLiteralRows(absl::string_view text,
                                                           const VariableFinder& finder) {
  LiteralRows literals = ReadLiteralRows(text);
  if (literals.rows.size() < 2) return std::nullopt;
  std::string shown(text);
  shown.replace(literals.start, literals.end - literals.start, literals.end - literals.start, ' ');
  absl::StatusOr<std::vector<Statement>> statements = ParseAs(text, shown, finder);
  if (!statements.ok()) return std::nullopt;
  auto* const insert = std::get_if<Insert>(&statements->front().node);
  if (insert == nullptr || insert->source == nullptr) return std::nullopt;
  std::vector<Expressions>& rows = insert->source->values;
  if (rows.empty() || rows.front().front()->position != literals.rows.front().front()->position) {
    return std::nullopt;
  }
  rows.insert(rows.begin() + 1, std::make_move_iterator(literals.rows.begin() + 1),
              std::make_move_iterator(literals.rows.end()));
  return *std::move(statements);
}

}  // namespace

absl::Status Conversion::CountExpression() {
  if (++nodes_ <= nodes_max_) return absl::OkStatus();
  return SqlError(sqlstate::kStatementTooComplex,
                  "the statement has too many nested BETWEEN expressions");
}

absl::Status Conversion::SeeParameter(int32_t number, int position) {
  if (number < 1 || number > kParametersMax) {
    return SqlError(sqlstate::kUndefinedParameter, absl::StrCat("there is no parameter $", number),
                    position);
  }
  parameters_ = std::max(parameters_, static_cast<int>(number));
  return absl::OkStatus();
}

absl::StatusOr<std::vector<Statement>> Parse(absl::string_view text) {
  return Parse(text, nullptr);
}

absl::StatusOr<std::vector<Statement>> Parse(absl::string_view text, const VariableFinder& finder) {
  RETURN_IF_ERROR(CheckSource(text));
  if (auto statements = ParseWithLiteralRows(text, finder)) return *std::move(statements);
  return ParseAs(text, std::string(text), finder);
}

absl::StatusOr<std::vector<Statement>> ParseAndEditLiterals(absl::string_view text,
                                                            const LiteralEditor& editor) {
  RETURN_IF_ERROR(CheckSource(text));
  return ParseAs(text, std::string(text), /*finder=*/nullptr, editor);
}

absl::StatusOr<ExpressionPtr> ParseExpression(absl::string_view text) {
  constexpr absl::string_view kSelect = "SELECT ";
  const std::string query = absl::StrCat(kSelect, text);
  RETURN_IF_ERROR(CheckSource(query));
  RETURN_IF_ERROR(CheckNesting(query));
  ASSIGN_OR_RETURN(const PgTree tree, PgTree::Parse(query));
  if (tree.statements().size() == 1) {
    const PgQuery__SelectStmt* const select = tree.statements()[0]->stmt->select_stmt;
    if (select->n_target_list == 1) {
      Conversion conversion(kSelect.size(), text.size());
      return ToExpression(select->target_list[0]->res_target->val, &conversion);
    }
  }
  return SqlError(sqlstate::kSyntaxError, "expected a single expression", 0);
}

}  // namespace sql::syntax

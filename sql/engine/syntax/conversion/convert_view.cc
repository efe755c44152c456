// Converts the statements that contain a defining query: CREATE VIEW, CREATE MATERIALIZED VIEW,
// CREATE TABLE AS and SELECT INTO. The query is cut out of the statement's text.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/syntax/conversion/convert_table.h"
#include "sql/engine/syntax/scanning/tokens.h"
#include "sql/engine/types/error.h"

namespace sql::syntax {
namespace {

using SourceTokens = absl::Span<const SourceToken>;

// Whether tokens[i] is this reserved word. After AS or a dot, any word is a name.
bool IsKeyword(SourceTokens tokens, size_t i, PgQuery__Token keyword) {
  if (tokens[i].kind != keyword) return false;
  return i == 0 || (tokens[i - 1].kind != PG_QUERY__TOKEN__AS &&
                    tokens[i - 1].kind != PG_QUERY__TOKEN__ASCII_46);
}

size_t FindKeyword(SourceTokens tokens, PgQuery__Token keyword) {
  size_t i = 0;
  while (i < tokens.size() && !IsKeyword(tokens, i, keyword)) ++i;
  return i;
}

// Returns the text of the tokens. `TABLE t` is spelled out, so that its columns can be listed.
QueryText SourceOf(SourceTokens tokens, absl::string_view text) {
  size_t done = tokens.front().begin;
  QueryText query{.text = "", .position = static_cast<int>(done)};
  for (size_t i = 0; i < tokens.size(); ++i) {
    if (!IsKeyword(tokens, i, PG_QUERY__TOKEN__TABLE)) continue;
    absl::StrAppend(&query.text, text.substr(done, tokens[i].begin - done), "SELECT * FROM");
    done = tokens[i].end;
  }
  absl::StrAppend(&query.text, text.substr(done, tokens.back().end - done));
  return query;
}

// Returns the query between AS and a final WITH [NO] DATA or WITH [LOCAL] CHECK OPTION.
QueryText QueryAfterAs(SourceTokens tokens, absl::string_view text) {
  tokens.remove_prefix(FindKeyword(tokens, PG_QUERY__TOKEN__AS) + 1);
  const PgQuery__Token last = tokens.back().kind;
  if (last == PG_QUERY__TOKEN__DATA_P || last == PG_QUERY__TOKEN__OPTION) {
    const size_t longest = last == PG_QUERY__TOKEN__OPTION ? 4 : 3;
    for (const size_t length : {longest - 1, longest}) {
      if (length < tokens.size() &&
          IsKeyword(tokens, tokens.size() - length, PG_QUERY__TOKEN__WITH)) {
        return SourceOf(tokens.first(tokens.size() - length), text);
      }
    }
  }
  return SourceOf(tokens, text);
}

// Returns the index of the last token of a relation's name.
size_t LastTokenOf(const Name& name, int position, SourceTokens tokens) {
  const auto* const first =
      std::ranges::lower_bound(tokens, static_cast<size_t>(position), {}, &SourceToken::begin);
  return std::min(first - tokens.begin() + 2 * (name.size() - 1), tokens.size() - 1);
}

absl::StatusOr<CreateTableAs> ToQueryTarget(const PgQuery__IntoClause& into,
                                            Conversion* conversion) {
  RETURN_IF_ERROR(CheckTablespace(into.table_space_name));
  RETURN_IF_ERROR(CheckTableMethod(into.access_method));
  CreateTableAs create{.table = ToNewTable(*into.rel, into.on_commit, conversion),
                       .column_names = ToStrings(List(into.n_col_names, into.col_names)),
                       .query = {},
                       .with_data = into.skip_data == 0};
  ASSIGN_OR_RETURN(create.table.storage, ToStorage(List(into.n_options, into.options), conversion));
  return create;
}

}  // namespace

PgQuery__SelectStmt* LeftmostSelect(PgQuery__SelectStmt* select) {
  while (select->larg != nullptr) select = select->larg;
  return select;
}

absl::StatusOr<CreateView> ToCreateView(const PgQuery__ViewStmt& written, absl::string_view text,
                                        Conversion* conversion) {
  if (*written.view->relpersistence == 'u') {
    return SqlError(sqlstate::kSyntaxError,
                    "views cannot be unlogged because they do not have storage");
  }
  RETURN_IF_ERROR(ToSelect(written.query, "a view", conversion).status());
  ASSIGN_OR_RETURN(const std::vector<SourceToken> all, Tokenize(std::string(text)));
  const SourceTokens tokens = all;
  CreateView create{.view = ToName(*written.view, conversion),
                    .column_names = ToStrings(List(written.n_aliases, written.aliases)),
                    .query = QueryAfterAs(tokens, text),
                    .replace = written.replace != 0,
                    .temporary = *written.view->relpersistence == 't'};
  if (tokens[FindKeyword(tokens, PG_QUERY__TOKEN__VIEW) - 1].kind == PG_QUERY__TOKEN__RECURSIVE) {
    const SourceTokens rest =
        tokens.subspan(LastTokenOf(create.view, conversion->At(written.view->location), tokens));
    const SourceTokens heading = rest.first(FindKeyword(rest, PG_QUERY__TOKEN__ASCII_41) + 1);
    create.query = {absl::StrCat("WITH RECURSIVE ", SourceOf(heading, text).text, " AS (",
                                 create.query.text, ") SELECT * FROM ",
                                 SourceOf(heading.first(1), text).text)};
  }
  ASSIGN_OR_RETURN(create.options, ToStorage(List(written.n_options, written.options), conversion));
  if (written.with_check_option > PG_QUERY__VIEW_CHECK_OPTION__NO_CHECK_OPTION) {
    const bool local = written.with_check_option == PG_QUERY__VIEW_CHECK_OPTION__LOCAL_CHECK_OPTION;
    create.options.push_back({"check_option", local ? "local" : "cascaded"});
  }
  return create;
}

absl::StatusOr<CreateTableAs> ToCreateTableAs(const PgQuery__CreateTableAsStmt& written,
                                              absl::string_view text, Conversion* conversion) {
  RETURN_IF_ERROR(ToSelect(written.query, "CREATE TABLE AS", conversion).status());
  ASSIGN_OR_RETURN(CreateTableAs create, ToQueryTarget(*written.into, conversion));
  ASSIGN_OR_RETURN(const std::vector<SourceToken> tokens, Tokenize(std::string(text)));
  create.query = QueryAfterAs(tokens, text);
  create.table.if_not_exists = written.if_not_exists != 0;
  create.materialized_view = written.objtype == PG_QUERY__OBJECT_TYPE__OBJECT_MATVIEW;
  if (!create.materialized_view) create.query.variables = conversion->variables;
  return create;
}

absl::StatusOr<CreateTableAs> ToSelectInto(PgQuery__SelectStmt* written, absl::string_view text,
                                           Conversion* conversion) {
  const PgQuery__IntoClause* const into =
      std::exchange(LeftmostSelect(written)->into_clause, nullptr);
  RETURN_IF_ERROR(ToSelect(*written, conversion).status());
  ASSIGN_OR_RETURN(CreateTableAs create, ToQueryTarget(*into, conversion));
  ASSIGN_OR_RETURN(const std::vector<SourceToken> tokens, Tokenize(std::string(text)));
  const size_t last = LastTokenOf(create.table.table, create.table.position, tokens);
  size_t first = last;
  while (!IsKeyword(tokens, first, PG_QUERY__TOKEN__INTO)) --first;
  // Blanks replace the clause, so that the positions of errors stay right.
  const size_t length = tokens[last].end - tokens[first].begin;
  create.query = {std::string(text.substr(0, tokens.back().end)), 0};
  create.query.text.replace(tokens[first].begin, length, length, ' ');
  return create;
}

}  // namespace sql::syntax

// Converts CREATE SCHEMA. Its embedded statements stay texts, because the name of the schema may
// depend on the user who runs them.
#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "runtime/base/status_macros.h"
#include "sql/engine/syntax/conversion/convert_table.h"
#include "sql/engine/syntax/scanning/tokens.h"
#include "sql/engine/types/error.h"

namespace sql::syntax {
namespace {

// Returns the offset of each embedded statement, and then the end of the text.
absl::StatusOr<std::vector<size_t>> BoundsOfSchemaElements(absl::string_view text) {
  // After these tokens, CREATE and GRANT are names, or belong to a GRANT.
  constexpr PgQuery__Token kContinued[] = {PG_QUERY__TOKEN__AS, PG_QUERY__TOKEN__ASCII_44,
                                           PG_QUERY__TOKEN__ASCII_46, PG_QUERY__TOKEN__GRANT,
                                           PG_QUERY__TOKEN__WITH};
  ASSIGN_OR_RETURN(const std::vector<SourceToken> tokens, Tokenize(std::string(text)));
  std::vector<size_t> bounds;
  for (size_t i = 1; i < tokens.size(); ++i) {
    if ((tokens[i].kind == PG_QUERY__TOKEN__CREATE || tokens[i].kind == PG_QUERY__TOKEN__GRANT) &&
        std::ranges::count(kContinued, tokens[i - 1].kind) == 0)
      bounds.push_back(tokens[i].begin);
  }
  bounds.push_back(text.size());
  return bounds;
}

// PostgreSQL runs the statements kind by kind. Returns the kind's turn, and the relation if any.
std::pair<int, const PgQuery__RangeVar*> TurnAndRelationOf(const PgQuery__Node& element) {
  switch (element.node_case) {
    case PG_QUERY__NODE__NODE_CREATE_SEQ_STMT:
      return {0, element.create_seq_stmt->sequence};
    case PG_QUERY__NODE__NODE_CREATE_STMT:
      return {1, element.create_stmt->relation};
    case PG_QUERY__NODE__NODE_VIEW_STMT:
      return {2, element.view_stmt->view};
    case PG_QUERY__NODE__NODE_INDEX_STMT:
      return {3, element.index_stmt->relation};
    case PG_QUERY__NODE__NODE_CREATE_TRIG_STMT:
      return {4, element.create_trig_stmt->relation};
    default:
      return {5, nullptr};
  }
}

}  // namespace

absl::StatusOr<CreateSchema> ToCreateSchema(const PgQuery__CreateSchemaStmt& written,
                                            absl::string_view text, Conversion* conversion) {
  CreateSchema create{written.schemaname, ToRoleName(written.authrole), written.if_not_exists != 0};
  if (written.n_schema_elts == 0) return create;
  ASSIGN_OR_RETURN(const std::vector<size_t> bounds, BoundsOfSchemaElements(text));
  const auto unclear = [] { return NotSupported("a reserved word as a name in CREATE SCHEMA"); };
  if (bounds.size() != written.n_schema_elts + 1) return unclear();
  std::multimap<int, CreateSchema::Element> by_turn;
  for (size_t i = 0; i < written.n_schema_elts; ++i) {
    CreateSchema::Element element{std::string(text.substr(bounds[i], bounds[i + 1] - bounds[i]))};
    const auto [turn, relation] = TurnAndRelationOf(*written.schema_elts[i]);
    if (relation != nullptr) {
      element.name_at = static_cast<size_t>(conversion->At(relation->location)) - bounds[i];
      element.schema = relation->schemaname;
      if (*element.name_at >= element.text.size()) return unclear();
    }
    by_turn.emplace(turn, std::move(element));
  }
  for (auto& [turn, element] : by_turn) create.elements.push_back(std::move(element));
  return create;
}

}  // namespace sql::syntax

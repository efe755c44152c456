// The functions that read and combine values of tsquery.
#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "runtime/base/status_macros.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/expression/wrap.h"
#include "sql/extensions/search/extension.h"
#include "sql/extensions/search/rewrite.h"
#include "sql/extensions/search/tsquery.h"

namespace sql::search {
namespace {

// An empty query is left out.
absl::StatusOr<Datum> JoinQueries(ItemKind kind, int64_t distance, Arguments operands) {
  RETURN_IF_ERROR(CheckDistance(distance));
  QueryBuilder builder;
  for (size_t i = 0; i < std::min<size_t>(operands.size(), 2); ++i) {
    const Query query = ReadTsquery(operands[i]);
    if (!query.empty()) builder.Push(query, query.root());
  }
  if (builder.operands() == (kind == ItemKind::kNot ? 1 : 2))
    builder.Apply(kind, static_cast<int>(distance));
  return builder.Finish();
}

template <ItemKind kKind>
absl::StatusOr<Datum> ApplyOperator(Arguments arguments) {
  return JoinQueries(kKind, arguments.size() > 2 ? arguments[2].integer() : 1, arguments);
}

int64_t CountItems(const Datum& query) { return std::ssize(ReadTsquery(query).items); }

std::set<std::string> LexemeSetOf(const Datum& query) {
  std::set<std::string> lexemes;
  for (QueryItem& item : ReadTsquery(query).items) {
    if (item.kind == ItemKind::kLexeme) lexemes.insert(std::move(item.lexeme));
  }
  return lexemes;
}
bool QueryContains(const Datum& outer, const Datum& inner) {
  return std::ranges::includes(LexemeSetOf(outer), LexemeSetOf(inner));
}
bool QueryIsContained(const Datum& inner, const Datum& outer) {
  return QueryContains(outer, inner);
}

// Returns the part of a query that an index can search for, or "T" if there is none.
absl::StatusOr<std::string> SearchableText(const Datum& value) {
  const Query query = ReadTsquery(value);
  if (query.empty()) return "";
  std::vector<bool> searchable;
  for (size_t at = 0; at < query.items.size(); ++at) {
    const ItemKind kind = query[at].kind;
    if (kind == ItemKind::kLexeme || kind == ItemKind::kNot) {
      searchable.push_back(kind == ItemKind::kLexeme);
    } else {
      const bool left = searchable[query.Left(at)], right = searchable[Query::Right(at)];
      searchable.push_back(kind == ItemKind::kOr ? left && right : left || right);
    }
  }
  if (!searchable.back()) return "T";
  for (size_t at = query.items.size(); at-- > 0;) {
    for (size_t below = searchable[at] ? 0 : query[at].size - 1; below > 0; --below)
      searchable[--at] = false;
  }
  QueryBuilder builder;
  for (size_t at = 0; at < query.items.size(); ++at) {
    if (!searchable[at]) continue;
    if (query[at].kind == ItemKind::kLexeme) {
      builder.Push(query[at]);
    } else if (searchable[query.Left(at)] && searchable[Query::Right(at)]) {
      builder.Apply(query[at].kind, query[at].distance);
    }
  }
  ASSIGN_OR_RETURN(const Datum kept, builder.Finish());
  return ToText({TypeId::kTsquery}, kept, {});
}

constexpr FunctionEntry kQueryFunctions[] = {
    {"&&(tsquery, tsquery) tsquery", Wrap<ApplyOperator<ItemKind::kAnd>>},
    {"||(tsquery, tsquery) tsquery", Wrap<ApplyOperator<ItemKind::kOr>>},
    {"<->(tsquery, tsquery) tsquery", Wrap<ApplyOperator<ItemKind::kPhrase>>},
    {"!!(tsquery) tsquery", Wrap<ApplyOperator<ItemKind::kNot>>},
    {"tsquery_and(tsquery, tsquery) tsquery", Wrap<ApplyOperator<ItemKind::kAnd>>},
    {"tsquery_or(tsquery, tsquery) tsquery", Wrap<ApplyOperator<ItemKind::kOr>>},
    {"tsquery_not(tsquery) tsquery", Wrap<ApplyOperator<ItemKind::kNot>>},
    {"tsquery_phrase(tsquery, tsquery, int4?) tsquery", Wrap<ApplyOperator<ItemKind::kPhrase>>},
    {"@>(tsquery, tsquery) bool", Wrap<QueryContains>},
    {"<@(tsquery, tsquery) bool", Wrap<QueryIsContained>},
    {"numnode(tsquery) int4", Wrap<CountItems>},
    {"querytree(tsquery) text", Wrap<SearchableText>},
    {"ts_rewrite(tsquery, tsquery, tsquery) tsquery", Wrap<RewriteQuery>},
};

}  // namespace
}  // namespace sql::search

sql::FunctionEntries sql::TsqueryFunctions() { return search::kQueryFunctions; }

#include "sql/syntax/stored_text.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "runtime/status_macros.h"
#include "sql/syntax/convert.h"
#include "sql/syntax/pg_tree.h"
#include "sql/syntax/tokens.h"
#include "sql/syntax/tree_walk.h"

namespace sql::syntax {
namespace {

class NameFinder {
 public:
  // The tree's locations are `offset` bytes greater than the positions in `text`.
  NameFinder(const std::string& text, std::vector<SourceToken> tokens, int offset)
      : text_(text), tokens_(std::move(tokens)), offset_(offset) {}

  // Visits children first, so that a parent can refine what they found.
  void Walk(ProtobufCMessage* message) {
    for (ProtobufCMessage* child : ChildrenOf(message)) Walk(child);
    if (const PgQuery__Node* const node = AsNode(message)) Visit(*node);
    if (message->descriptor == &pg_query__type_name__descriptor) {
      VisitType(MemberAt<PgQuery__TypeName>(message, 0));
    }
  }

  std::vector<NameInText> Take() {
    std::vector<NameInText> names;
    for (auto& [location, name] : found_) names.push_back(std::move(name));
    return names;
  }

 private:
  using Kind = NameInText::Kind;

  // Returns null for a name that the grammar supplied, which is not in the text.
  NameInText* Add(Kind kind, Name name, int location) {
    if (location < offset_) return nullptr;
    const auto begin = static_cast<size_t>(location - offset_);
    const auto first = std::ranges::lower_bound(tokens_, begin, {}, &SourceToken::begin);
    const auto count = static_cast<ptrdiff_t>(2 * name.size() - 1);
    if (tokens_.end() - first < count) return nullptr;
    const SourceToken& last = first[count - 1];
    return &(found_[location] = {kind, std::move(name), begin, last.begin, last.end});
  }

  NameInText* FoundAt(int location) {
    const auto found = found_.find(location);
    return found == found_.end() ? nullptr : &found->second;
  }

  void VisitType(const PgQuery__TypeName& type) {
    Name name = ToStrings(List(type.n_names, type.names));
    if (name.front() != "pg_catalog") Add(Kind::kType, std::move(name), type.location);
  }

  void VisitRelation(const PgQuery__RangeVar& relation) {
    Conversion unused(0, 0);
    NameInText* const name = Add(Kind::kRelation, ToName(relation, &unused), relation.location);
    if (name == nullptr) return;
    name->bare = relation.alias == nullptr;
    if (!name->bare) name->column_aliases = relation.alias->n_colnames;
  }

  void VisitColumn(const PgQuery__ColumnRef& column) {
    Name name = ToStrings(List(column.n_fields, column.fields));
    const bool star = name.size() < column.n_fields;
    if (star) name.emplace_back("*");
    Add(star ? Kind::kStar : Kind::kColumn, std::move(name), column.location);
  }

  void MarkRegclass(const PgQuery__Node& node, bool bare) {
    if (node.node_case != PG_QUERY__NODE__NODE_A_CONST) return;
    NameInText* const literal = FoundAt(node.a_const->location);
    if (literal == nullptr || text_[literal->begin] != '\'') return;
    const std::string inner = text_.substr(literal->begin + 1, literal->end - literal->begin - 2);
    const absl::StatusOr<std::vector<SourceToken>> parts = Tokenize(inner);
    if (!parts.ok() || parts->size() % 2 == 0 || parts->front().kind == PG_QUERY__TOKEN__ICONST)
      return;
    Name name;
    for (size_t i = 0; i < parts->size(); i += 2) {
      const SourceToken& token = (*parts)[i];
      if (i > 0 && (*parts)[i - 1].kind != PG_QUERY__TOKEN__ASCII_46) return;
      const std::string part = inner.substr(token.begin, token.end - token.begin);
      name.push_back(part.starts_with('"') ? absl::StrReplaceAll(part.substr(1, part.size() - 2),
                                                                 {{"\"\"", "\""}, {"''", "'"}})
                                           : absl::AsciiStrToLower(part));
    }
    literal->kind = Kind::kRegclass;
    literal->name = std::move(name);
    literal->last = literal->begin + 1 + parts->back().begin;
    literal->bare = bare;
  }

  void Visit(const PgQuery__Node& node) {
    switch (node.node_case) {
      case PG_QUERY__NODE__NODE_RANGE_VAR:
        return VisitRelation(*node.range_var);
      case PG_QUERY__NODE__NODE_COLUMN_REF:
        return VisitColumn(*node.column_ref);
      case PG_QUERY__NODE__NODE_A_CONST:
        if (node.a_const->val_case != PG_QUERY__A__CONST__VAL_SVAL) return;
        Add(Kind::kString, {node.a_const->sval->sval}, node.a_const->location);
        return;
      case PG_QUERY__NODE__NODE_TYPE_CAST: {
        const PgQuery__TypeName& type = *node.type_cast->type_name;
        if (ToStrings(List(type.n_names, type.names)).back() != "regclass") return;
        return MarkRegclass(*node.type_cast->arg, /*bare=*/false);
      }
      case PG_QUERY__NODE__NODE_FUNC_CALL: {
        const PgQuery__FuncCall& call = *node.func_call;
        const std::string name = ToStrings(List(call.n_funcname, call.funcname)).back();
        if (call.n_args == 0 || (name != "nextval" && name != "currval" && name != "setval"))
          return;
        return MarkRegclass(*call.args[0], /*bare=*/true);
      }
      case PG_QUERY__NODE__NODE_RES_TARGET: {
        const PgQuery__ResTarget& item = *node.res_target;
        if (*item.name != '\0' || item.val->node_case != PG_QUERY__NODE__NODE_COLUMN_REF) return;
        if (NameInText* const column = FoundAt(item.location)) column->bare = true;
        return;
      }
      default:
        return;
    }
  }

  const std::string& text_;
  const std::vector<SourceToken> tokens_;
  const int offset_;
  std::map<int, NameInText> found_;
};

bool StartsQuery(const std::vector<SourceToken>& tokens) {
  for (size_t i = 0; i + 1 < tokens.size(); ++i) {
    const PgQuery__Token kind = tokens[i].kind;
    if (kind == PG_QUERY__TOKEN__ASCII_40) continue;
    return kind == PG_QUERY__TOKEN__SELECT || kind == PG_QUERY__TOKEN__WITH ||
           (kind == PG_QUERY__TOKEN__VALUES && tokens[i + 1].kind == PG_QUERY__TOKEN__ASCII_40);
  }
  return !tokens.empty() && tokens.back().kind == PG_QUERY__TOKEN__SELECT;
}

// Returns the last token of the select item that starts at `begin`.
SourceToken LastOfItem(const std::vector<SourceToken>& tokens, size_t begin) {
  static constexpr PgQuery__Token kEnds[] = {
      PG_QUERY__TOKEN__ASCII_44, PG_QUERY__TOKEN__ASCII_41, PG_QUERY__TOKEN__FROM,
      PG_QUERY__TOKEN__WHERE,    PG_QUERY__TOKEN__GROUP_P,  PG_QUERY__TOKEN__HAVING,
      PG_QUERY__TOKEN__WINDOW,   PG_QUERY__TOKEN__UNION,    PG_QUERY__TOKEN__INTERSECT,
      PG_QUERY__TOKEN__EXCEPT,   PG_QUERY__TOKEN__ORDER,    PG_QUERY__TOKEN__LIMIT,
      PG_QUERY__TOKEN__OFFSET,   PG_QUERY__TOKEN__FETCH,    PG_QUERY__TOKEN__FOR};
  // The token after one of these belongs to the item, as in IS DISTINCT FROM.
  static constexpr PgQuery__Token kContinued[] = {PG_QUERY__TOKEN__AS, PG_QUERY__TOKEN__ASCII_46,
                                                  PG_QUERY__TOKEN__DISTINCT,
                                                  PG_QUERY__TOKEN__WITHIN};
  auto token = std::ranges::lower_bound(tokens, begin, {}, &SourceToken::begin);
  for (int depth = 0; token + 1 != tokens.end(); ++token) {
    const PgQuery__Token kind = token->kind;
    if (kind == PG_QUERY__TOKEN__ASCII_40 || kind == PG_QUERY__TOKEN__ASCII_91) ++depth;
    if (kind == PG_QUERY__TOKEN__ASCII_41 || kind == PG_QUERY__TOKEN__ASCII_93) --depth;
    if (depth > 0 || std::ranges::count(kContinued, kind) > 0) continue;
    if (std::ranges::count(kEnds, token[1].kind) > 0) break;
  }
  return *token;
}

bool IsStarItem(const PgQuery__Node* item) {
  const PgQuery__Node& value = *item->res_target->val;
  PgNodes parts;
  if (value.node_case == PG_QUERY__NODE__NODE_COLUMN_REF) {
    parts = List(value.column_ref->n_fields, value.column_ref->fields);
  } else if (value.node_case == PG_QUERY__NODE__NODE_A_INDIRECTION) {
    parts = List(value.a_indirection->n_indirection, value.a_indirection->indirection);
  }
  return !parts.empty() && parts.back()->node_case == PG_QUERY__NODE__NODE_A_STAR;
}

}  // namespace

absl::StatusOr<std::vector<NameInText>> FindNames(const std::string& text) {
  if (text.empty()) return std::vector<NameInText>();
  ASSIGN_OR_RETURN(std::vector<SourceToken> tokens, Tokenize(text));
  const std::string prefix = StartsQuery(tokens) ? "" : "SELECT ";
  ASSIGN_OR_RETURN(const PgTree tree, PgTree::Parse(prefix + text));
  NameFinder finder(text, std::move(tokens), static_cast<int>(prefix.size()));
  for (PgQuery__RawStmt* statement : tree.statements()) finder.Walk(&statement->base);
  return finder.Take();
}

absl::StatusOr<std::string> ReplaceNames(const std::string& text, NameReplacer replace) {
  ASSIGN_OR_RETURN(const std::vector<NameInText> names, FindNames(text));
  std::string result;
  size_t done = 0;
  for (const NameInText& name : names) {
    const std::optional<std::string> replacement = replace(name);
    if (!replacement) continue;
    result.append(text, done, name.begin - done);
    // `SELECT*FROM"t"` needs no blanks, but its replacement does.
    if (!result.empty() && absl::ascii_isalnum(result.back())) result += ' ';
    result += *replacement;
    done = name.end;
    if (absl::ascii_isalnum(text[done])) result += ' ';
  }
  return result.append(text, done);
}

std::optional<std::string> SetOutputAliases(const std::string& query,
                                            const std::map<size_t, std::string>& aliases) {
  const absl::StatusOr<PgTree> tree = PgTree::Parse(query);
  const absl::StatusOr<std::vector<SourceToken>> tokens = Tokenize(query);
  if (!tree.ok() || !tokens.ok()) return std::nullopt;
  const PgQuery__SelectStmt& select = *LeftmostSelect(tree->statements()[0]->stmt->select_stmt);
  const PgNodes items = List(select.n_target_list, select.target_list);
  if (items.empty() || std::ranges::any_of(items, IsStarItem)) return std::nullopt;
  std::string result;
  size_t done = 0;
  for (const auto& [position, alias] : aliases) {
    const PgQuery__ResTarget& item = *items[position]->res_target;
    const SourceToken last = LastOfItem(*tokens, item.location);
    const bool aliased = *item.name != '\0';
    result.append(query, done, (aliased ? last.begin : last.end) - done);
    absl::StrAppend(&result, aliased ? "" : " AS ", alias);
    done = last.end;
  }
  return result.append(query, done);
}

std::string ShortenNames(const std::string& text, NameIsVisible visible) {
  if (text.find('.') == std::string::npos) return text;
  const auto shorten = [&](const NameInText& found) -> std::optional<std::string> {
    if (!found.names_object() || found.name.size() != 2 ||
        !visible(found.kind == NameInText::Kind::kType, found.name[0], found.name[1]))
      return std::nullopt;
    return absl::StrCat(found.kind == NameInText::Kind::kRegclass ? "'" : "",
                        text.substr(found.last, found.end - found.last));
  };
  return ReplaceNames(text, shorten).value_or(text);
}

}  // namespace sql::syntax

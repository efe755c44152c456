#include "sql/engine/syntax/scanning/pg_tree.h"

#include <pg_query.h>

#include <algorithm>
#include <cstdint>
#include <deque>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/match.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/syntax/scanning/tree_walk.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/text/utf8.h"

namespace sql::syntax {
namespace {

// The library counts characters from 1 and uses 0 for no position. We count bytes from 0.
int BytePosition(absl::string_view text, int character) {
  return character <= 0 ? -1 : static_cast<int>(OffsetOf(text, character - 1));
}

absl::Status ErrorOf(const PgQueryError& error, absl::string_view text) {
  const absl::string_view message = error.message;
  // The library does not say which SQLSTATE the server would have given.
  const bool lacking = absl::StrContains(message, "not yet implemented") ||
                       absl::StrContains(message, "not implemented") ||
                       absl::StrContains(message, "not supported");
  return SqlError(lacking ? sqlstate::kFeatureNotSupported : sqlstate::kSyntaxError, message,
                  BytePosition(text, error.cursorpos));
}

}  // namespace

void* Arena::Allocate(size_t bytes) {
  constexpr size_t kBlock = 8 << 10;
  constexpr size_t kAlignment = alignof(std::max_align_t);
  bytes = (bytes + kAlignment - 1) / kAlignment * kAlignment;
  if (bytes > left_) {
    const size_t size = std::max(bytes, kBlock << std::min<size_t>(blocks_.size(), 7));
    blocks_.push_back(std::make_unique_for_overwrite<char[]>(size));
    next_ = blocks_.back().get();
    left_ = size;
  }
  void* const result = next_;
  next_ += bytes;
  left_ -= bytes;
  return result;
}

absl::StatusOr<PgTree> PgTree::Parse(const std::string& text) {
  const PgQueryProtobufParseResult result = pg_query_parse_protobuf(text.c_str());
  const absl::Cleanup free = [&result] { pg_query_free_protobuf_parse_result(result); };
  if (result.error != nullptr) return ErrorOf(*result.error, text);
  PgTree tree;
  tree.root_ = pg_query__parse_result__unpack(
      tree.arena_->allocator(), result.parse_tree.len,
      reinterpret_cast<const uint8_t*>(result.parse_tree.data));  // NOLINT: its own bytes.
  if (tree.root_ == nullptr) {
    return SqlError(sqlstate::kInternalError, "the parser's tree cannot be read");
  }
  return tree;
}

namespace {

absl::StatusOr<std::string> Deparse(PgQuery__Node* expression) {
  // Print the statement "SELECT expression", then remove the first word.
  PgQuery__ResTarget target = PG_QUERY__RES_TARGET__INIT;
  target.val = expression;
  PgQuery__Node target_node = PG_QUERY__NODE__INIT;
  target_node.node_case = PG_QUERY__NODE__NODE_RES_TARGET;
  target_node.res_target = &target;
  PgQuery__Node* targets[] = {&target_node};
  PgQuery__SelectStmt select = PG_QUERY__SELECT_STMT__INIT;
  select.n_target_list = 1;
  select.target_list = targets;
  select.limit_option = PG_QUERY__LIMIT_OPTION__LIMIT_OPTION_DEFAULT;
  select.op = PG_QUERY__SET_OPERATION__SETOP_NONE;
  PgQuery__Node select_node = PG_QUERY__NODE__INIT;
  select_node.node_case = PG_QUERY__NODE__NODE_SELECT_STMT;
  select_node.select_stmt = &select;
  PgQuery__RawStmt statement = PG_QUERY__RAW_STMT__INIT;
  statement.stmt = &select_node;
  PgQuery__RawStmt* statements[] = {&statement};
  PgQuery__ParseResult root = PG_QUERY__PARSE_RESULT__INIT;
  root.version = PG_VERSION_NUM;
  root.n_stmts = 1;
  root.stmts = statements;

  std::string bytes(pg_query__parse_result__get_packed_size(&root), '\0');
  pg_query__parse_result__pack(&root,
                               reinterpret_cast<uint8_t*>(bytes.data()));  // NOLINT: its own bytes.
  const PgQueryDeparseResult result =
      pg_query_deparse_protobuf({.len = bytes.size(), .data = bytes.data()});
  const absl::Cleanup free = [&result] { pg_query_free_deparse_result(result); };
  if (result.error != nullptr) return SqlError(sqlstate::kInternalError, result.error->message);
  constexpr absl::string_view kSelect = "SELECT ";
  return std::string(result.query).substr(kSelect.size());
}

bool SameShape(ProtobufCMessage* a, ProtobufCMessage* b) {
  return a->descriptor == b->descriptor &&
         std::ranges::equal(ChildrenOf(a), ChildrenOf(b), SameShape);
}

bool MayNeedParentheses(const PgQuery__Node& node) {
  switch (node.node_case) {
    case PG_QUERY__NODE__NODE_A_EXPR:
    case PG_QUERY__NODE__NODE_BOOL_EXPR:
    case PG_QUERY__NODE__NODE_NULL_TEST:
    case PG_QUERY__NODE__NODE_BOOLEAN_TEST:
    case PG_QUERY__NODE__NODE_COLLATE_CLAUSE:
    case PG_QUERY__NODE__NODE_A_ARRAY_EXPR:
    case PG_QUERY__NODE__NODE_CASE_EXPR:
    case PG_QUERY__NODE__NODE_COALESCE_EXPR:
      return true;
    case PG_QUERY__NODE__NODE_FUNC_CALL:  // Such as AT TIME ZONE.
      return node.func_call->funcformat == PG_QUERY__COERCION_FORM__COERCE_SQL_SYNTAX;
    default:
      return false;
  }
}

// While it lives, a node is replaced by a row with that one element, which prints as "(node)".
class Parenthesized {
 public:
  explicit Parenthesized(PgQuery__Node* node) : node_(node), original_(*node) {
    row_.n_args = 1;
    row_.args = &element_;
    row_.row_format = PG_QUERY__COERCION_FORM__COERCE_IMPLICIT_CAST;
    node->node_case = PG_QUERY__NODE__NODE_ROW_EXPR;
    node->row_expr = &row_;
  }
  ~Parenthesized() { *node_ = original_; }
  Parenthesized(const Parenthesized&) = delete;
  Parenthesized& operator=(const Parenthesized&) = delete;

 private:
  PgQuery__Node* const node_;
  PgQuery__Node original_;
  PgQuery__Node* element_ = &original_;
  PgQuery__RowExpr row_ = PG_QUERY__ROW_EXPR__INIT;
};

void ParenthesizeOperands(ProtobufCMessage* message, std::deque<Parenthesized>* operands) {
  for (ProtobufCMessage* child : ChildrenOf(message)) {
    ParenthesizeOperands(child, operands);
    PgQuery__Node* const node = AsNode(child);
    if (node != nullptr && MayNeedParentheses(*node)) operands->emplace_back(node);
  }
}

}  // namespace

// The library omits some parentheses that matter, as in `(a OR b) IS NULL`.
absl::StatusOr<std::string> TextOf(PgQuery__Node* expression) {
  ASSIGN_OR_RETURN(std::string text, Deparse(expression));
  if (const absl::StatusOr<PgTree> tree = PgTree::Parse("SELECT " + text); tree.ok()) {
    const PgQuery__SelectStmt& select = *tree->statements()[0]->stmt->select_stmt;
    if (SameShape(&select.target_list[0]->res_target->val->base, &expression->base)) return text;
  }
  std::deque<Parenthesized> operands;
  ParenthesizeOperands(&expression->base, &operands);
  return Deparse(expression);
}

}  // namespace sql::syntax

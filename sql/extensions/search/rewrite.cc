#include "sql/extensions/search/rewrite.h"

#include <algorithm>
#include <compare>
#include <iterator>
#include <optional>
#include <utility>
#include <vector>

#include "sql/engine/types/error.h"
#include "sql/extensions/search/tsquery.h"

namespace sql::search {
namespace {

// A query in which & and | may have many operands, and have them in a canonical order. Operands are
// listed from right to left.
struct QueryTree {
  QueryItem item;
  std::vector<QueryTree> operands = {};
  bool substituted = false;

  bool commutes() const { return item.kind == ItemKind::kAnd || item.kind == ItemKind::kOr; }
};

// The order is that of PostgreSQL, because it shows in the result.
std::strong_ordering CompareTrees(const QueryTree& a, const QueryTree& b) {
  if (a.item.kind != b.item.kind) return b.item.kind <=> a.item.kind;
  if (a.item.kind == ItemKind::kLexeme) {
    const auto sum = [](const QueryTree& tree) {
      return static_cast<int32_t>(ChecksumOf(tree.item.lexeme));
    };
    return sum(a) != sum(b) ? sum(b) <=> sum(a) : a.item.lexeme <=> b.item.lexeme;
  }
  if (a.operands.size() != b.operands.size()) return b.operands.size() <=> a.operands.size();
  for (size_t i = 0; i < a.operands.size(); ++i) {
    if (const auto order = CompareTrees(a.operands[i], b.operands[i]); order != 0) return order;
  }
  return b.item.distance <=> a.item.distance;
}
bool TreeIsBefore(const QueryTree& a, const QueryTree& b) { return CompareTrees(a, b) < 0; }

void AddTreeOperand(const Query& query, size_t at, bool canonical, QueryTree* parent);

QueryTree TreeOf(const Query& query, size_t at, bool canonical) {
  QueryTree tree{query[at]};
  if (tree.item.kind != ItemKind::kLexeme)
    AddTreeOperand(query, Query::Right(at), canonical, &tree);
  if (tree.item.kind > ItemKind::kNot) AddTreeOperand(query, query.Left(at), canonical, &tree);
  if (canonical && tree.commutes()) std::ranges::sort(tree.operands, TreeIsBefore);
  return tree;
}

void AddTreeOperand(const Query& query, size_t at, bool canonical, QueryTree* parent) {
  if (canonical && parent->commutes() && query[at].kind == parent->item.kind) {
    AddTreeOperand(query, Query::Right(at), canonical, parent);
    AddTreeOperand(query, query.Left(at), canonical, parent);
  } else {
    parent->operands.push_back(TreeOf(query, at, canonical));
  }
}

void SortOperands(QueryTree* tree) {
  for (QueryTree& operand : tree->operands) SortOperands(&operand);
  if (tree->commutes()) std::ranges::sort(tree->operands, TreeIsBefore);
}

class QueryRewriter {
 public:
  QueryRewriter(const Query& target, const Query& substitute)
      : target_(TreeOf(target, target.root(), true)), size_(substitute.items.size()) {
    if (substitute.empty()) return;
    substitute_ = TreeOf(substitute, substitute.root(), false);
    substitute_->substituted = true;
  }

  // Returns nullopt if nothing is left of the tree.
  std::optional<QueryTree> Rewrite(QueryTree tree) {
    if (tree.substituted || too_large()) return tree;
    if (CompareTrees(tree, target_) == 0) return Substitute();
    if (tree.commutes() && tree.item.kind == target_.item.kind) ReplaceSomeOperands(&tree);
    if (tree.item.kind == ItemKind::kLexeme) return tree;
    for (QueryTree& operand : std::exchange(tree.operands, {})) {
      if (auto kept = Rewrite(std::move(operand))) tree.operands.push_back(*std::move(kept));
    }
    if (tree.operands.empty()) return std::nullopt;
    if (tree.operands.size() > 1 || tree.item.kind == ItemKind::kNot) return tree;
    return std::move(tree.operands.front());
  }
  bool too_large() const { return added_ > kQueryItemsMax; }

 private:
  std::optional<QueryTree> Substitute() {
    added_ += size_;
    return substitute_;
  }

  // Finds a & b in a & b & c.
  void ReplaceSomeOperands(QueryTree* tree) {
    if (!std::ranges::includes(tree->operands, target_.operands, TreeIsBefore)) return;
    std::vector<QueryTree> rest;
    std::ranges::set_difference(tree->operands, target_.operands, std::back_inserter(rest),
                                TreeIsBefore);
    if (std::optional<QueryTree> substitute = Substitute()) rest.push_back(*std::move(substitute));
    tree->operands = std::move(rest);
    SortOperands(tree);
  }

  const QueryTree target_;
  const size_t size_;  // The number of items in the substitute.
  std::optional<QueryTree> substitute_;
  size_t added_ = 0;
};

// PostgreSQL joins the first two operands, and then the others from the last one on.
void PushTree(const QueryTree& tree, QueryBuilder* builder) {
  if (tree.item.kind == ItemKind::kLexeme) return builder->Push(tree.item);
  const size_t count = tree.operands.size();
  for (size_t i = 2; i < count; ++i) PushTree(tree.operands[i], builder);
  if (count > 1) PushTree(tree.operands[1], builder);
  PushTree(tree.operands[0], builder);
  for (size_t i = 1; i < std::max<size_t>(count, 2); ++i)
    builder->Apply(tree.item.kind, tree.item.distance);
}

}  // namespace

absl::StatusOr<Datum> RewriteQuery(const Datum& value, const Datum& from, const Datum& to) {
  const Query query = ReadTsquery(value), target = ReadTsquery(from);
  if (query.empty() || target.empty()) return value;
  QueryRewriter rewriter(target, ReadTsquery(to));
  const std::optional<QueryTree> tree = rewriter.Rewrite(TreeOf(query, query.root(), true));
  if (rewriter.too_large()) return SqlError(sqlstate::kLimitExceeded, "tsquery is too large");
  QueryBuilder builder;
  if (tree) PushTree(*tree, &builder);
  return builder.Finish();
}

absl::StatusOr<Datum> SortQuery(const Datum& value) {
  const Query query = ReadTsquery(value);
  if (query.empty()) return value;
  QueryBuilder builder;
  PushTree(TreeOf(query, query.root(), true), &builder);
  return builder.Finish();
}

}  // namespace sql::search

#include "sql/engine/expression/batches/batch_node.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "sql/engine/expression/evaluate.h"
#include "sql/engine/expression/shared_operands.h"

namespace sql {
namespace {

// Fills in the node of an expression that reads a column. A node that it leaves alone runs by rows.
class BatchNodeMaker {
 public:
  static BatchNode Make(const ExpressionPtr& expression, int depth) {
    BatchNode node{.expression = expression, .slots = SlotsReadBy({expression})};
    if (node.slots.empty()) {
      node.kind = Kind::kFixed;
    } else if (depth < kDepthMax || IsLeaf(*expression)) {
      std::visit(BatchNodeMaker(&node, depth), expression->node);
    }
    return node;
  }

  void operator()(const ColumnRef& /*column*/) { node_.kind = Kind::kColumn; }
  void operator()(const AndExpression& /*terms*/) { SetParts(Kind::kAnd); }
  void operator()(const OrExpression& /*terms*/) { SetParts(Kind::kOr); }
  void operator()(const NotExpression& /*term*/) { SetParts(Kind::kNot); }
  void operator()(const IsNullExpression& /*test*/) { SetParts(Kind::kIsNull); }
  void operator()(const CaseExpression& /*choice*/) { SetParts(Kind::kCase); }
  void operator()(const CoalesceExpression& /*terms*/) { SetParts(Kind::kCoalesce); }
  template <typename Other>
  void operator()(const Other& /*other*/) {}

  void operator()(const Call& call) {
    SetParts(Kind::kCall);
    node_.function = call.function;
    node_.loop = FindLoop(*call.function);
    const auto gains_nothing = [](const BatchNode& part) {
      return part.kind == Kind::kByRows || part.kind == Kind::kColumn ||
             (part.kind == Kind::kFixed && IsLeaf(*part.expression));
    };
    if (node_.loop == nullptr && std::ranges::all_of(node_.parts, gains_nothing)) {
      node_.kind = Kind::kByRows;
      node_.parts.clear();
      return;
    }
    std::vector<ExpressionPtr> arguments;
    arguments.reserve(call.arguments.size());
    for (const ExpressionPtr& argument : call.arguments)
      arguments.push_back(MakeColumnRef(argument->type, arguments.size(), ""));
    node_.expression = WithParts(*node_.expression, std::move(arguments));
  }

  void operator()(const ArrayComparisonExpression& search) {
    if (SlotsReadBy({search.array}).empty())
      SetSearch(search.function, search.all, search.operand, search.array);
  }

  void operator()(const InExpression& in) {
    if (SlotsReadBy(in.values).empty()) {
      const Type type = ArrayTypeOf(in.equal->arguments[1]);
      return SetSearch(in.equal, false, in.operand,
                       MakeExpression(type, ArrayExpression{in.values}));
    }
    // The row evaluator must not get these comparisons: it accepts more dates in them than in IN.
    if (in.equal->comparison == Comparison::kNone || depth_ + 2 >= kDepthMax) return;
    LetExpression let{.id = NewExpressionId(), .operand = in.operand};
    const ExpressionPtr operand = MakeExpression(in.operand->type, OperandRef{let.id});
    OrExpression any;
    for (const ExpressionPtr& value : in.values)
      any.terms.push_back(MakeExpression(kBooleanType, Call{in.equal, {operand, value}}));
    let.body = MakeExpression(kBooleanType, std::move(any));
    (*this)(let);
  }

  void operator()(const LetExpression& let) {
    // A copy of an expression may stand inside the original, and has the same ids.
    const auto reuses_id = [&let](const Expression& part) {
      const auto* const inner = std::get_if<LetExpression>(&part.node);
      return inner != nullptr && inner->id == let.id;
    };
    if (let.for_each_element || AnyPart(*let.body, reuses_id)) return;
    const ExpressionPtr column = MakeColumnRef(let.operand->type, node_.slots.back() + 1, "");
    SetParts(Kind::kLet,
             {let.operand, WithOperandCopied({.id = let.id, .operand = column, .body = let.body})});
  }

 private:
  using Kind = BatchNode::Kind;

  // Nodes run recursively, and the row evaluator does not. So it takes all that lies deeper.
  static constexpr int kDepthMax = 48;

  BatchNodeMaker(BatchNode* node, int depth) : node_(*node), depth_(depth) {}

  void SetParts(Kind kind) { SetParts(kind, PartsOf(*node_.expression)); }
  void SetParts(Kind kind, const std::vector<ExpressionPtr>& parts) {
    node_.kind = kind;
    node_.parts.reserve(parts.size());
    for (const ExpressionPtr& part : parts) node_.parts.push_back(Make(part, depth_ + 1));
  }

  void SetSearch(const Function* function, bool all, const ExpressionPtr& operand,
                 const ExpressionPtr& array) {
    const Type& type = function->arguments[0];
    const Comparison searches = all ? Comparison::kNotEqual : Comparison::kEqual;
    if (function->comparison != searches || !ValueSet::Suits(type)) return;
    SetParts(Kind::kSearch, {operand, array});
    node_.function = function;
    node_.all = all;
    const auto is_computed = [](const Expression& part) {
      return !std::holds_alternative<Constant>(part.node) &&
             !std::holds_alternative<ArrayExpression>(part.node);
    };
    if (AnyPart(*array, is_computed)) return;
    const absl::StatusOr<Datum> values = Evaluate(*array, {});
    if (values.ok() && !values->is_null())
      node_.set = std::make_unique<ValueSet>(type, values->array().elements);
  }

  BatchNode& node_;
  const int depth_;
};

}  // namespace

BatchNode MakeBatchNode(const ExpressionPtr& expression) {
  return BatchNodeMaker::Make(expression, 0);
}

std::vector<size_t> SlotsReadBy(absl::Span<const ExpressionPtr> expressions) {
  std::vector<size_t> slots;
  const auto note = [&slots](const Expression& part) {
    if (const auto* column = std::get_if<ColumnRef>(&part.node)) slots.push_back(column->slot);
    return false;
  };
  for (const ExpressionPtr& expression : expressions) AnyPart(*expression, note);
  std::sort(slots.begin(), slots.end());
  slots.erase(std::unique(slots.begin(), slots.end()), slots.end());
  return slots;
}

}  // namespace sql

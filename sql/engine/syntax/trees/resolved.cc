#include "sql/engine/syntax/trees/resolved.h"

#include <optional>
#include <tuple>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "runtime/base/status_macros.h"
#include "sql/engine/types/stack_depth.h"
#include "storage/coding.h"

namespace sql::syntax {
namespace {

// The stored members of each kind of node. The order is the format: add members only at the end.
// Their initial values are part of the format too, and so are the numbers of their options.
auto Members(Tree& n) { return std::tie(n.expression, n.query, n.change); }
auto Members(ResolvedChange& n) {
  return std::tie(n.kind, n.clauses, n.assigned, n.values, n.columns, n.source, n.overriding,
                  n.conflict, n.key_columns, n.key_expressions, n.key_predicate, n.constraint);
}
auto Members(TypeName& n) { return std::tie(n.resolved); }
auto Members(Literal& n) { return std::tie(n.kind, n.text); }
auto Members(ColumnName& n) { return std::tie(n.name); }
auto Members(ColumnKey& n) { return std::tie(n.range, n.column); }
auto Members(Star& n) { return std::tie(n.table); }
auto Members(Parameter& n) { return std::tie(n.number); }
auto Members(OrderBy& n) { return std::tie(n.expression, n.descending, n.nulls_first); }
auto Members(WindowFrame& n) { return std::tie(n.unit, n.start, n.end, n.exclusion); }
auto Members(WindowDefinition::Spelling& n) {
  return std::tie(n.name, n.base, n.own_order, n.frame, n.between);
}
auto Members(WindowDefinition& n) {
  return std::tie(n.partition_by, n.order_by, n.frame, n.start_offset, n.end_offset, n.spelling);
}
auto Members(FunctionCall& n) {
  return std::tie(n.name, n.arguments, n.star, n.distinct, n.order_by, n.filter, n.over,
                  n.argument_names, n.sql_syntax, n.variadic, n.routine, n.within_group);
}
auto Members(Operator& n) { return std::tie(n.name, n.left, n.right, n.operators.ids); }
auto Members(ArrayComparison& n) {
  return std::tie(n.operator_name, n.all, n.left, n.array, n.operators.ids);
}
auto Members(And& n) { return std::tie(n.terms); }
auto Members(Or& n) { return std::tie(n.terms); }
auto Members(Not& n) { return std::tie(n.term); }
auto Members(IsTest& n) { return std::tie(n.kind, n.negated, n.operand); }
auto Members(DistinctFrom& n) { return std::tie(n.negated, n.left, n.right, n.operators.ids); }
auto Members(InList& n) { return std::tie(n.negated, n.operand, n.values, n.operators.ids); }
auto Members(Case::When& n) { return std::tie(n.condition, n.result); }
auto Members(Case& n) { return std::tie(n.operand, n.whens, n.otherwise, n.operators.ids); }
auto Members(Between& n) {
  return std::tie(n.operand, n.low, n.high, n.symmetric, n.operators.ids);
}
auto Members(Special& n) { return std::tie(n.kind, n.arguments, n.operators.ids); }
auto Members(CurrentValue& n) { return std::tie(n.name, n.precision); }
auto Members(Cast& n) { return std::tie(n.operand, n.type, n.implicit); }
auto Members(Collate& n) { return std::tie(n.operand, n.collation, n.id); }
auto Members(Subquery& n) {
  return std::tie(n.kind, n.left, n.operator_name, n.select, n.operators.ids);
}
auto Members(ArrayOf& n) { return std::tie(n.elements); }
auto Members(RowOf& n) { return std::tie(n.elements, n.field_ids); }
auto Members(Subscript& n) { return std::tie(n.array, n.index, n.lower, n.slice, n.continues); }
auto Members(Field& n) { return std::tie(n.row, n.name, n.id); }
auto Members(DefaultValue&) { return std::tie(); }
auto Members(TableName& n) { return std::tie(n.name, n.alias, n.column_aliases, n.id, n.only); }
auto Members(SubqueryTable& n) { return std::tie(n.select, n.lateral, n.alias, n.column_aliases); }
auto Members(FunctionTable& n) {
  return std::tie(n.call, n.lateral, n.with_ordinality, n.alias, n.column_aliases, n.column_types,
                  n.rows_from);
}
auto Members(Join& n) {
  return std::tie(n.kind, n.left, n.right, n.on, n.using_columns, n.natural, n.alias,
                  n.column_aliases, n.left_keys, n.right_keys, n.operators.ids);
}
auto Members(RangeColumn& n) { return std::tie(n.key, n.name); }
auto Members(SampleClause& n) { return std::tie(n.method, n.percent, n.seed); }
auto Members(FromItem& n) { return std::tie(n.node, n.range, n.columns, n.sample); }
auto Members(SelectItem& n) { return std::tie(n.expression, n.alias); }
auto Members(SearchClause& n) { return std::tie(n.columns, n.breadth_first, n.sequence); }
auto Members(CycleClause& n) {
  return std::tie(n.columns, n.mark, n.path, n.in_cycle, n.otherwise);
}
auto Members(CommonTable& n) {
  return std::tie(n.name, n.column_aliases, n.select, n.recursive, n.materialized,
                  n.not_materialized, n.refers_to_itself, n.used_twice, n.search, n.cycle);
}
auto Members(GroupingElement& n) { return std::tie(n.kind, n.keys, n.parts); }
auto Members(Select& n) {
  return std::tie(n.with, n.operation, n.all, n.left, n.right, n.values, n.items, n.distinct,
                  n.distinct_on, n.from, n.where, n.group_by, n.having, n.order_by, n.limit,
                  n.offset, n.locking, n.lock_wait, n.locked_names, n.grouping, n.distinct_sets,
                  n.with_ties);
}

template <typename... T>
constexpr size_t kMembersOf = (std::tuple_size_v<decltype(Members(std::declval<T&>()))> + ...);
// An earlier release cannot read a tree that uses a new member, kind or option. Give that its
// level in sql/engine/plan/definitions/definition_level.cc, and then raise the count here.
static_assert(
    kMembersOf<Tree, ResolvedChange, TypeName, Literal, ColumnName, ColumnKey, Star, Parameter,
               OrderBy, WindowFrame, WindowDefinition::Spelling, WindowDefinition, FunctionCall,
               Operator, ArrayComparison, And, Or, Not, IsTest, DistinctFrom, InList, Case::When,
               Case, Between, Special, CurrentValue, Cast, Collate, Subquery, ArrayOf, RowOf,
               Subscript, Field, DefaultValue, TableName, SubqueryTable, FunctionTable, Join,
               RangeColumn, FromItem, SelectItem, CommonTable, GroupingElement, Select,
               SampleClause, SearchClause, CycleClause> == 195);
static_assert(std::variant_size_v<Expression::Node> == 27);
static_assert(std::variant_size_v<decltype(FromItem::node)> == 4);

template <typename T>
concept HasMembers = requires(T& node) { Members(node); };
template <typename T>
concept IsScalar = std::is_integral_v<T> || std::is_enum_v<T>;

class TreeWalker {
 public:
  explicit TreeWalker(TreeVisitor* visitor) : visitor_(*visitor) {}

  void operator()(ExpressionPtr& expression) {
    if (expression == nullptr) return;
    std::visit(*this, expression->node);
    visitor_.Visit(&expression);
  }
  template <typename T>
  void operator()(std::unique_ptr<T>& node) {
    if (node != nullptr) (*this)(*node);
  }
  template <typename T>
  void operator()(std::vector<T>& nodes) {
    for (T& node : nodes) (*this)(node);
  }
  template <typename... T>
  void operator()(std::variant<T...>& node) {
    std::visit(*this, node);
  }
  template <typename T>
  void operator()(T& node) {
    if constexpr (HasMembers<T>)
      std::apply([&](auto&... members) { ((*this)(members), ...); }, Members(node));
    if constexpr (requires { node.operators; }) visitor_.VisitOperators(&node.operators);
    if constexpr (requires { visitor_.Visit(&node); }) visitor_.Visit(&node);
  }

 private:
  TreeVisitor& visitor_;
};

// Whether a member still has the value that it has in a new node.
struct IsInitial {
  template <typename T>
  bool operator()(T& value, T& initial) const {
    if constexpr (HasMembers<T>) {
      return MembersToStore(value, initial) == 0;
    } else {
      return value == initial;
    }
  }
  template <typename T>
  bool operator()(std::vector<T>& nodes, std::vector<T>& initial) const {
    return nodes.empty() && initial.empty();
  }
  template <typename T>
  bool operator()(std::optional<T>& value, std::optional<T>& initial) const {
    return !value.has_value() && !initial.has_value();
  }
  template <typename... T>
  bool operator()(std::variant<T...>& /*node*/, std::variant<T...>& /*initial*/) const {
    return false;
  }

  // The number of the node's members, without those at the end that have their initial values.
  template <HasMembers T>
  static size_t MembersToStore(T& node, T& initial) {
    return [&]<size_t... kIndex>(std::index_sequence<kIndex...> /*members*/) {
      size_t count = 0;
      ((count = IsInitial{}(std::get<kIndex>(Members(node)), std::get<kIndex>(Members(initial)))
                    ? count
                    : kIndex + 1),
       ...);
      return count;
    }(std::make_index_sequence<kMembersOf<T>>{});
  }
};

// It takes nodes as Members() does, but changes none.
class TreeWriter {
 public:
  TreeWriter(const LeafCoding* leaves, std::string* out) : leaves_(*leaves), out_(out) {}

  void operator()(std::string& text) { storage::AppendBytes(text, out_); }
  void operator()(Type& type) { storage::AppendBytes(leaves_.Encode(type), out_); }
  void operator()(TypedValue& node) {
    (*this)(node.type);
    storage::AppendBytes(leaves_.Encode(node.type, node.value), out_);
  }
  void operator()(Expression& expression) {
    (*this)(expression.node);
    (*this)(expression.type);
  }
  template <IsScalar T>
  void operator()(T& number) {
    storage::AppendVarint(static_cast<uint64_t>(number), out_);
  }
  template <typename T>
  void operator()(std::unique_ptr<T>& node) {
    storage::AppendVarint(node == nullptr ? 0 : 1, out_);
    if (node != nullptr) (*this)(*node);
  }
  template <typename T>
  void operator()(std::optional<T>& value) {
    storage::AppendVarint(value.has_value() ? 1 : 0, out_);
    if (value.has_value()) (*this)(*value);
  }
  template <typename T>
  void operator()(std::vector<T>& nodes) {
    storage::AppendVarint(nodes.size(), out_);
    for (T& node : nodes) (*this)(node);
  }
  template <typename... T>
  void operator()(std::variant<T...>& node) {
    storage::AppendVarint(node.index(), out_);
    std::visit(*this, node);
  }
  // An earlier release can read the node as long as the members that it lacks are unused.
  template <HasMembers T>
  void operator()(T& node) {
    T initial{};
    const size_t count = IsInitial::MembersToStore(node, initial);
    storage::AppendVarint(count, out_);
    [[maybe_unused]] size_t index = 0;
    std::apply([&](auto&... members) { ((index++ < count ? (*this)(members) : void()), ...); },
               Members(node));
  }

 private:
  const LeafCoding& leaves_;
  std::string* out_;
};

class TreeReader {
 public:
  TreeReader(const LeafCoding* leaves, absl::string_view bytes) : leaves_(*leaves), in_(bytes) {}

  absl::Status Finish() const { return status_.ok() ? in_.Finish("a definition") : status_; }

  void Read(std::string& text) { text = std::string(in_.TakeBytes()); }
  void Read(Type& type) { Keep(leaves_.DecodeType(in_.TakeBytes()), &type); }
  void Read(TypedValue& node) {
    Read(node.type);
    Keep(leaves_.DecodeValue(node.type, in_.TakeBytes()), &node.value);
  }
  void Read(ExpressionPtr& expression) {
    if (TakeCount(1) == 0) return;
    expression = std::make_unique<Expression>(DefaultValue(), -1);
    Read(expression->node);
    // Nothing depends on the type of a result, so it may have been dropped.
    expression->type = leaves_.DecodeType(in_.TakeBytes()).value_or(kUnknownType);
  }
  template <IsScalar T>
  void Read(T& number) {
    number = static_cast<T>(in_.TakeVarint());
  }
  template <typename T>
  void Read(std::unique_ptr<T>& node) {
    if (TakeCount(1) > 0) Read(*(node = std::make_unique<T>()));
  }
  template <typename T>
  void Read(std::optional<T>& value) {
    if (TakeCount(1) > 0) Read(value.emplace());
  }
  template <typename T>
  void Read(std::vector<T>& nodes) {
    nodes.resize(TakeCount(in_.rest().size()));
    for (T& node : nodes) Read(node);
  }
  template <typename... T>
  void Read(std::variant<T...>& node) {
    const uint64_t wanted = TakeCount(sizeof...(T) - 1);
    uint64_t index = 0;
    ((index++ == wanted ? Read(node.template emplace<T>()) : void()), ...);
  }
  // Members that were not written keep their initial values.
  template <HasMembers T>
  void Read(T& node) {
    status_.Update(CheckStackDepth());
    [[maybe_unused]] const uint64_t count = TakeCount(kMembersOf<T>);
    [[maybe_unused]] uint64_t index = 0;
    std::apply([&](auto&... members) { ((index++ < count ? Read(members) : void()), ...); },
               Members(node));
  }

 private:
  // Returns 0 after any error, which ends the recursion.
  uint64_t TakeCount(uint64_t most) {
    const uint64_t count = in_.TakeVarint();
    if (count > most) status_.Update(absl::DataLossError("a definition is corrupt"));
    return status_.ok() ? count : 0;
  }
  template <typename T>
  void Keep(absl::StatusOr<T> decoded, T* place) {
    status_.Update(decoded.status());
    if (decoded.ok()) *place = *std::move(decoded);
  }

  const LeafCoding& leaves_;
  storage::Decoder in_;
  absl::Status status_;
};

struct StoredMarker final : TreeVisitor {
  void Visit(ExpressionPtr* expression) override { (*expression)->stored_uses = uses; }
  void Visit(Select* query) override { query->stored_uses = uses; }
  void VisitOperators(OperatorIds* operators) override { operators->fixed = true; }

  StoredUses uses;
};

// Returns null unless the node applies an operator that its text cannot qualify with a schema.
OperatorIds* ImpliedOperatorsOf(Expression::Node* node) {
  if (auto* const distinct = std::get_if<DistinctFrom>(node)) return &distinct->operators;
  if (auto* const choice = std::get_if<Case>(node)) return &choice->operators;
  if (auto* const between = std::get_if<Between>(node)) return &between->operators;
  auto* const special = std::get_if<Special>(node);
  return special != nullptr ? &special->operators : nullptr;
}

struct ImpliedOperators final : TreeVisitor {
  void Visit(ExpressionPtr* expression) override {
    if (const OperatorIds* const found = ImpliedOperatorsOf(&(*expression)->node))
      ids.insert(ids.end(), found->ids.begin(), found->ids.end());
  }

  std::vector<uint64_t> ids;
};

struct CopyMarker final : TreeVisitor {
  void Visit(ExpressionPtr* expression) override {
    (*expression)->stored_uses = uses;
    if (OperatorIds* const found = ImpliedOperatorsOf(&(*expression)->node))
      found->candidates = implied;
  }
  void VisitOperators(OperatorIds* operators) override { operators->candidates = uses; }

  StoredUses uses;
  StoredUses implied;
};

}  // namespace

void Walk(Tree* tree, TreeVisitor* visitor) { TreeWalker{visitor}(*tree); }

void MarkAsStored(Tree* tree, std::vector<uint64_t> uses) {
  StoredMarker marker;
  marker.uses = std::make_shared<const std::vector<uint64_t>>(std::move(uses));
  Walk(tree, &marker);
}

void MarkAsCopy(Tree* copy, Tree* original) {
  ImpliedOperators implied;
  Walk(original, &implied);
  CopyMarker marker;
  marker.uses = original->expression->stored_uses;
  marker.implied = std::make_shared<const std::vector<uint64_t>>(std::move(implied.ids));
  Walk(copy, &marker);
}

std::string EncodeTree(Tree* tree, const LeafCoding& leaves) {
  std::string bytes;
  TreeWriter{&leaves, &bytes}(*tree);
  return bytes;
}

absl::StatusOr<Tree> DecodeTree(absl::string_view bytes, const LeafCoding& leaves) {
  Tree tree;
  TreeReader reader(&leaves, bytes);
  reader.Read(tree);
  RETURN_IF_ERROR(reader.Finish());
  return tree;
}

}  // namespace sql::syntax

#include "sql/engine/plan/bind/column_name.h"

#include "sql/engine/syntax/trees/statement.h"

namespace sql {
namespace {

// A candidate name. An enclosing cast overrides a weak name, such as a literal's, but not the name
// of a column.
struct Naming {
  std::string_view name = {};
  bool weak = false;
};

Naming NameOf(const syntax::Expression& expression);

struct Namer {
  Naming operator()(const syntax::ColumnName& node) const { return {node.name.back()}; }
  Naming operator()(const syntax::FunctionCall& node) const { return {node.name.back()}; }
  Naming operator()(const syntax::CurrentValue& node) const { return {node.name}; }
  Naming operator()(const syntax::Collate& node) const { return NameOf(*node.operand); }
  Naming operator()(const syntax::Subscript& node) const { return NameOf(*node.array); }
  Naming operator()(const syntax::Field& node) const { return {node.name}; }
  Naming operator()(const syntax::ArrayOf&) const { return {"array"}; }
  Naming operator()(const syntax::RowOf&) const { return {"row"}; }
  Naming operator()(const syntax::Cast& node) const {
    const Naming inside = NameOf(*node.operand);
    const bool stays = (!inside.name.empty() && !inside.weak) || node.type.name.empty();
    return stays ? inside : Naming{node.type.name.back(), true};
  }
  Naming operator()(const syntax::Case& node) const {
    const Naming inside = node.otherwise == nullptr ? Naming{} : NameOf(*node.otherwise);
    return inside.name.empty() || inside.weak ? Naming{"case", true} : inside;
  }
  Naming operator()(const syntax::Special& node) const {
    switch (node.kind) {
      case syntax::Special::Kind::kCoalesce:
        return {"coalesce"};
      case syntax::Special::Kind::kGreatest:
        return {"greatest"};
      case syntax::Special::Kind::kLeast:
        return {"least"};
      case syntax::Special::Kind::kGrouping:
        return {"grouping"};
      case syntax::Special::Kind::kNullIf:
        break;
    }
    return {"nullif"};
  }
  Naming operator()(const syntax::Subquery& node) const {
    if (node.kind == syntax::Subquery::Kind::kExists) return {"exists"};
    if (node.kind == syntax::Subquery::Kind::kArray) return {"array"};
    if (node.kind != syntax::Subquery::Kind::kScalar) return {};
    const syntax::Select* select = node.select.get();
    while (select->left != nullptr) select = select->left.get();
    if (!select->values.empty()) return {"column1"};
    if (select->items.empty()) return {};
    const syntax::SelectItem& item = select->items.front();
    return item.alias.empty() ? NameOf(*item.expression) : Naming{item.alias};
  }
  template <typename Other>
  Naming operator()(const Other&) const {
    return {};
  }
};

Naming NameOf(const syntax::Expression& expression) { return std::visit(Namer{}, expression.node); }

}  // namespace

std::string_view ColumnNameOf(const syntax::Expression& expression) {
  const std::string_view name = NameOf(expression).name;
  return name.empty() ? "?column?" : name;
}

}  // namespace sql

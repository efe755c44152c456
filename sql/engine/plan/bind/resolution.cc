#include "sql/engine/plan/bind/resolution.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/objects/routine.h"
#include "sql/engine/expression/evaluate.h"
#include "sql/engine/expression/functions/objects/object_lookup.h"
#include "sql/engine/expression/functions/objects/stored_tree.h"
#include "sql/engine/expression/functions/texts/identifier.h"
#include "sql/engine/expression/resolver/former_types.h"
#include "sql/engine/plan/bind/cast_call.h"
#include "sql/engine/plan/bind/column_name.h"
#include "sql/engine/plan/bind/expression_binder.h"
#include "sql/engine/plan/bind/row_identity.h"
#include "sql/engine/plan/bind/type_name.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/text/collation.h"
#include "sql/engine/types/type_definition.h"

namespace sql {
namespace {

struct NodeNumbering final : syntax::TreeVisitor {
  void Visit(syntax::ExpressionPtr* expression) override { (*expression)->serial = ++values; }
  void Visit(syntax::FromItem* item) override { item->range = ++ranges; }

  uint32_t values = 0;
  uint32_t ranges = 0;
};

syntax::ExpressionPtr TypedNode(syntax::Expression::Node node, const Type& type) {
  auto expression = std::make_unique<syntax::Expression>(std::move(node), -1);
  expression->type = type;
  return expression;
}

syntax::ExpressionPtr CastNode(syntax::ExpressionPtr operand, const Type& type, bool implicit) {
  if (auto* const row = std::get_if<syntax::RowOf>(&operand->node)) {
    for (const RecordField& field : FieldsOf(type)) row->field_ids.push_back(field.id);
  }
  return TypedNode(syntax::Cast{std::move(operand), {.name = {}, .resolved = type}, implicit},
                   type);
}

// Spells out how a client's address stands for a text, because a cast would add the mask.
syntax::ExpressionPtr HostNode(syntax::ExpressionPtr address) {
  syntax::FunctionCall call{.name = {"pg_catalog", "host"}, .arguments = {}};
  call.arguments.push_back(std::move(address));
  return TypedNode(std::move(call), kTextType);
}

// Takes back a conversion that belongs to the parent's result, and would change what the
// expression means to its other readers.
void RemoveImplicitCast(syntax::ExpressionPtr* expression) {
  auto* const cast = *expression ? std::get_if<syntax::Cast>(&(*expression)->node) : nullptr;
  if (cast == nullptr || !cast->implicit) return;
  // The type that XMLSERIALIZE names is such a cast too, but it is part of the expression.
  const auto* const call = std::get_if<syntax::FunctionCall>(&cast->operand->node);
  if (call != nullptr && call->sql_syntax && call->name.back() == "xmlserialize") return;
  *expression = std::exchange(cast->operand, nullptr);
}

// The id of an operator, or else its name and the types of its operands, select it in any schema.
void RemoveOperatorSchema(syntax::Expression::Node* node) {
  std::string* name = nullptr;
  if (auto* const plain = std::get_if<syntax::Operator>(node)) name = &plain->name;
  if (auto* const any = std::get_if<syntax::ArrayComparison>(node)) name = &any->operator_name;
  if (auto* const subquery = std::get_if<syntax::Subquery>(node)) name = &subquery->operator_name;
  if (name != nullptr) name->erase(0, name->rfind('.') + 1);
}

// Whether a cast can name the type.
bool HasName(const Type& type) {
  if (NeedsDefinition(type.id)) return IdentityOf(type) != 0;
  return type.id != TypeId::kUnknown;
}

// Returns the type as which a literal is read before it is converted to `target`. The modifier of
// an interval stays, because it gives the unit of a bare number.
Type LiteralTypeFor(const Type& target) {
  Type type = PlainTypeOf(target);
  if (type.id == TypeId::kInterval || IsVector(target)) type.modifier = target.modifier;
  return type;
}

size_t PositionOfOutput(const syntax::Select& query, const std::string& name) {
  if (query.left != nullptr) return PositionOfOutput(*query.left, name);
  size_t position = 1;
  if (query.values.empty())
    return position +
           (std::ranges::find(query.items, name, &syntax::SelectItem::alias) - query.items.begin());
  while (position < query.values[0].size() && absl::StrCat("column", position) != name) ++position;
  return position;
}

}  // namespace

class Resolution::Rewriter final : public syntax::TreeVisitor {
 public:
  Rewriter(Resolution* notes, const DefinitionSource* source, Binding* binding)
      : notes_(*notes), source_(*source), binding_(*binding) {}

  const absl::Status& status() const { return status_; }

  void Visit(syntax::ExpressionPtr* expression) override;
  void Visit(syntax::FromItem* item) override;
  void Visit(syntax::Select* query) override;
  void VisitOperators(syntax::OperatorIds* operators) override {
    for (const auto& [node, ids] : notes_.operators_) {
      if (node == operators) operators->ids = ids;
    }
  }
  void Visit(syntax::TypeName* type) override {
    const absl::StatusOr<Type> bound = BindType(binding_.catalog(), *type);
    status_.Update(bound.status());
    type->resolved = WithCollation(bound.value_or(kUnknownType), {});
  }

 private:
  absl::StatusOr<syntax::ExpressionPtr> TypeLiteral(const syntax::Expression& literal,
                                                    const ValueNote& note);
  absl::StatusOr<Datum> ReadRegclass(const std::string& text);
  absl::Status ResolveCall(syntax::FunctionCall* call);
  void ResolveVariable(syntax::Expression* expression) const;
  void ResolveParts(syntax::Expression* expression);
  // Replaces an IN list by its comparisons, if an item has one of its own.
  absl::Status SplitList(syntax::Expression::Node* node);
  // Replaces a node that stands for a call, and returns whether it has.
  bool ResolveAsCall(syntax::Expression::Node* node);
  // Appends the values that a star stands for, or else the item itself.
  void Expand(syntax::SelectItem item, std::vector<syntax::SelectItem>* items);

  Resolution& notes_;
  const DefinitionSource& source_;
  Binding& binding_;
  absl::Status status_;
};

// The relation may be one that the same statement creates.
absl::StatusOr<Datum> Resolution::Rewriter::ReadRegclass(const std::string& text) {
  ASSIGN_OR_RETURN(const syntax::Name name, SplitIdentifiers(text));
  ASSIGN_OR_RETURN(const CatalogObject found, source_.find_relation(name));
  if (found.table->kind != Table::Kind::kSystemView) notes_.uses_.push_back({found.table->id});
  return Datum(int64_t{found.index ? OidOf(*found.table, *found.index) : OidOf(*found.table)});
}

absl::StatusOr<syntax::ExpressionPtr> Resolution::Rewriter::TypeLiteral(
    const syntax::Expression& literal, const ValueNote& note) {
  const Scope nothing;
  Found found;
  ASSIGN_OR_RETURN(const ExpressionPtr written,
                   ExpressionBinder(&binding_, &nothing, {.name = ""}, &found).Bind(literal));
  const Datum& text = As<Constant>(written)->value;
  if (written->type != kUnknownType || !note.cast || note.casts_differ || !HasName(*note.cast))
    return TypedNode(syntax::TypedValue{written->type, text}, written->type);

  const Type type = LiteralTypeFor(*note.cast);
  if (type.id == TypeId::kRegrole && !text.is_null())  // PostgreSQL refuses it too.
    return NotSupported("a constant of the type regrole in a definition", literal.position);
  ASSIGN_OR_RETURN(ExpressionPtr read,
                   binding_.resolver().Cast(written, type, note.context, literal.position));
  read = Fold(read);
  absl::StatusOr<Datum> value;
  if (const Constant* const constant = As<Constant>(read)) {
    value = constant->value;
  } else if (type == Type{TypeId::kRegclass}) {
    value = ReadRegclass(text.text());
  }
  if (!value.ok() && source_.session == nullptr) {
    // In the text of an earlier release, each session reads such a literal in its own way. The
    // resolver has already put its dates in ISO order.
    const std::vector<ExpressionPtr> parts = PartsOf(*read);
    const Constant* const iso = parts.size() == 1 ? As<Constant>(parts[0]) : nullptr;
    const syntax::TypedValue late{kTextType, iso != nullptr ? iso->value : text};
    return CastNode(TypedNode(late, kTextType), type, /*implicit=*/false);
  }
  if (!value.ok()) value = Evaluate(*read, {.session = source_.session});
  if (!value.ok()) return At(literal.position, value.status());
  return TypedNode(syntax::TypedValue{type, *std::move(value)}, type);
}

absl::Status Resolution::Rewriter::ResolveCall(syntax::FunctionCall* call) {
  // These arguments must stay alike to the keys of ORDER BY.
  if (call->distinct && !call->order_by.empty()) {
    for (syntax::ExpressionPtr& argument : call->arguments) RemoveImplicitCast(&argument);
  }
  if (call->over != nullptr) {
    for (syntax::OrderBy& key : call->over->order_by) RemoveImplicitCast(&key.expression);
  }
  for (const auto& [node, routine] : notes_.routines_) {
    if (node != call) continue;
    call->routine = routine->id.value();
    call->name = {routine->schema, routine->name};
    return absl::OkStatus();
  }
  if (call->name.front() == "information_schema") return absl::OkStatus();
  ASSIGN_OR_RETURN(const Overloads found, binding_.resolver().FindFunctions(call->name, -1));
  // A call of a type's name has no function.
  if (!found.functions.empty())
    call->name = {std::string(found.functions[0]->schema), call->name.back()};
  return absl::OkStatus();
}

// The name of a parameter becomes $n, or a field of it. A star that is expanded has no type.
void Resolution::Rewriter::ResolveVariable(syntax::Expression* expression) const {
  const auto* const name = std::get_if<syntax::ColumnName>(&expression->node);
  const auto* const star = std::get_if<syntax::Star>(&expression->node);
  const syntax::VariableUse* const use = name ? &name->variable : star ? &star->variable : nullptr;
  if (std::ranges::count(notes_.variables_, use) == 0) return;
  const syntax::Parameter parameter{use->parameter};
  if (name != nullptr ? name->name.size() == use->parts : expression->type != kUnknownType) {
    expression->node = parameter;
    return;
  }
  std::string field_name = name != nullptr ? name->name.back() : "";
  auto& field = expression->node.emplace<syntax::Field>();
  field.row = TypedNode(parameter, source_.parameters[parameter.number - 1]);
  field.name = std::move(field_name);
}

bool Resolution::Rewriter::ResolveAsCall(syntax::Expression::Node* node) {
  auto* const field = std::get_if<syntax::Field>(node);
  const std::shared_ptr<syntax::FunctionCall> call =
      field != nullptr ? notes_.CallFor(field)
                       : notes_.CallFor(std::get_if<syntax::ColumnName>(node));
  if (call == nullptr) return false;
  if (field != nullptr) {
    call->arguments.push_back(std::move(field->row));
  } else {
    Visit(call->arguments.data());
  }
  status_.Update(ResolveCall(call.get()));
  *node = std::move(*call);
  return true;
}

absl::Status Resolution::Rewriter::SplitList(syntax::Expression::Node* node) {
  // Each comparison gets a copy of the operand, so nested lists could grow exponentially.
  constexpr size_t kCopiedBytesMax = size_t{4} << 20;
  auto& list = std::get<syntax::InList>(*node);
  const auto is_united = [this](const syntax::ExpressionPtr& value) {
    return !notes_.values_[value->serial].own_comparison;
  };
  if (std::ranges::all_of(list.values, is_united)) return absl::OkStatus();
  syntax::Tree written{.expression = std::move(list.operand)};
  const Definition operand = StoreTree(binding_.catalog(), &written, nullptr);
  if (operand.tree.size() * list.values.size() > kCopiedBytesMax)
    return SqlError(sqlstate::kStatementTooComplex, "an IN list of mixed types is too complex");
  syntax::InList united{.negated = list.negated, .operand = {}, .values = {}};
  syntax::Expressions terms;
  for (syntax::ExpressionPtr& value : list.values) {
    if (is_united(value)) {
      united.values.push_back(std::move(value));
      continue;
    }
    ASSIGN_OR_RETURN(syntax::Tree copy, OpenTree(binding_.catalog(), operand));
    terms.push_back(TypedNode(
        syntax::Operator{list.negated ? "<>" : "=", std::move(copy.expression), std::move(value)},
        kBooleanType));
  }
  if (!united.values.empty()) {
    united.operand = std::move(written.expression);
    terms.insert(terms.begin(), TypedNode(std::move(united), kBooleanType));
  }
  if (terms.size() == 1) {
    *node = std::move(terms.front()->node);
  } else if (list.negated) {
    *node = syntax::And{std::move(terms)};
  } else {
    *node = syntax::Or{std::move(terms)};
  }
  return absl::OkStatus();
}

void Resolution::Rewriter::ResolveParts(syntax::Expression* expression) {
  syntax::Expression::Node& node = expression->node;
  if (ResolveAsCall(&node)) return;
  RemoveOperatorSchema(&node);
  if (auto* const call = std::get_if<syntax::FunctionCall>(&node);
      std::erase(notes_.fields_, call) > 0) {
    node = syntax::Field{std::move(call->arguments[0]), call->name.back()};
  }
  if (auto* const call = std::get_if<syntax::FunctionCall>(&node)) {
    if (const std::optional<Type> type = TypeCalledBy(&binding_, *call)) {
      node = syntax::Cast{std::move(call->arguments[0]), {.name = {}, .resolved = *type}};
    } else {
      status_.Update(ResolveCall(call));
    }
  } else if (auto* const field = std::get_if<syntax::Field>(&node)) {
    const std::vector<RecordField>& fields = FieldsOf(field->row->type);
    const auto found = std::ranges::find(fields, field->name, &RecordField::name);
    if (found != fields.end() && HasName(field->row->type)) field->id = found->id;
  } else if (auto* const row = std::get_if<syntax::RowOf>(&node)) {
    std::vector<syntax::SelectItem> fields;
    for (syntax::ExpressionPtr& element : std::exchange(row->elements, {}))
      Expand({std::move(element)}, &fields);
    for (syntax::SelectItem& each : fields) row->elements.push_back(std::move(each.expression));
  } else if (auto* const collate = std::get_if<syntax::Collate>(&node)) {
    const absl::StatusOr<CollationPtr> found =
        RequireCollation(collate->collation, binding_.catalog());
    if (found.ok()) collate->id = (*found)->spec().oid;
  } else if (std::holds_alternative<syntax::InList>(node)) {
    if (status_.ok()) status_.Update(SplitList(&node));
  } else if (auto* const choice = std::get_if<syntax::Case>(&node)) {
    RemoveImplicitCast(&choice->operand);
  } else if (auto* const special = std::get_if<syntax::Special>(&node)) {
    if (special->kind == syntax::Special::Kind::kNullIf &&
        !SameKind(special->arguments[0]->type, expression->type))
      RemoveImplicitCast(special->arguments.data());
  }
}

void Resolution::Rewriter::Visit(syntax::ExpressionPtr* expression) {
  const uint32_t serial = (*expression)->serial;
  const ValueNote& note = notes_.values_[serial];
  (*expression)->type = note.type.value_or(kUnknownType);
  ResolveVariable(expression->get());
  ResolveParts(expression->get());
  if (!note.type || !status_.ok()) return;

  if (note.key) {
    (*expression)->node = *note.key;
  } else if (std::holds_alternative<syntax::Literal>((*expression)->node)) {
    absl::StatusOr<syntax::ExpressionPtr> typed = TypeLiteral(**expression, note);
    status_.Update(typed.status());
    if (typed.ok()) *expression = *std::move(typed);
  } else if (auto* const cast = std::get_if<syntax::Cast>(&(*expression)->node)) {
    // The operand has usually been given this conversion already.
    if (cast->operand->type == cast->type.resolved)
      *expression = std::exchange(cast->operand, nullptr);
  }
  if (note.cast && !note.casts_differ && HasName(*note.cast)) {
    const bool implicit = note.context != CastContext::kExplicit;
    if (IsAddressAsText((*expression)->type, *note.cast, note.context))
      *expression = HostNode(std::move(*expression));
    Type type = (*expression)->type;
    if (implicit) type.modifier = note.cast->modifier;
    // A function of any record sees the domain of its argument.
    const bool needless = implicit && type.id == TypeId::kRecord && SameKind(type, *note.cast) &&
                          !IsDomain(*note.cast);
    if (type != *note.cast && !needless)
      *expression = CastNode(std::move(*expression), *note.cast, implicit);
  }
  (*expression)->serial = serial;
}

void Resolution::Rewriter::Expand(syntax::SelectItem item, std::vector<syntax::SelectItem>* items) {
  const ValueNote& note = notes_.values_[item.expression->serial];
  auto* const all = std::get_if<syntax::Field>(&item.expression->node);
  if (note.star) {
    for (const auto& [column, type] : *note.star) {
      syntax::SelectItem& added = items->emplace_back();
      added.expression = TypedNode(column.key, type);
      added.alias = column.name;
    }
  } else if (all != nullptr && all->name.empty()) {
    const Type type = all->row->type;
    syntax::Tree row{.expression = std::move(all->row)};
    const Definition stored = StoreTree(binding_.catalog(), &row, nullptr);
    for (const RecordField& field : FieldsOf(type)) {
      absl::StatusOr<syntax::Tree> copy = OpenTree(binding_.catalog(), stored);
      if (!copy.ok()) return status_.Update(copy.status());
      syntax::Field one{std::move(copy->expression), field.name, HasName(type) ? field.id : 0};
      syntax::SelectItem& added = items->emplace_back();
      added.expression = TypedNode(std::move(one), field.type);
      added.alias = field.name;
    }
  } else {
    if (item.alias.empty()) item.alias = note.name;
    items->push_back(std::move(item));
  }
}

void Resolution::Rewriter::Visit(syntax::FromItem* item) {
  RangeNote& note = notes_.ranges_[item->range];
  item->columns = std::move(note.columns);
  if (auto* const table = std::get_if<syntax::TableName>(&item->node); table && note.relation) {
    table->id = note.relation->id.value();
    table->name = {note.relation->schema, note.relation->name};
    item->columns.resize(std::exchange(table->column_aliases, {}).size());
  } else if (auto* const join = std::get_if<syntax::Join>(&item->node)) {
    join->natural = false;
    join->column_aliases.clear();
    join->using_columns.clear();
    RangeNote& input = notes_.ranges_[join->left->range];
    for (syntax::RangeColumn& column : input.left_keys) {
      join->using_columns.push_back(std::move(column.name));
      join->left_keys.push_back(column.key);
    }
    join->right_keys = std::move(input.right_keys);
  }
}

void Resolution::Rewriter::Visit(syntax::Select* query) {
  // The binder skips an unused WITH query of a recursive query.
  std::erase_if(query->with,
                [this](const auto& with) { return !notes_.used_.contains(with.position); });
  for (syntax::SelectItem& item : std::exchange(query->items, {})) {
    const uint32_t serial = item.expression->serial;
    RemoveImplicitCast(&item.expression);
    item.expression->serial = serial;
    Expand(std::move(item), &query->items);
  }
  // The binder has not bound the keys that name an output.
  const auto number = [query](syntax::ExpressionPtr& key) {
    const auto* const name = std::get_if<syntax::ColumnName>(&key->node);
    if (name == nullptr) return;
    key->node = syntax::Literal{syntax::Literal::Kind::kInteger,
                                absl::StrCat(PositionOfOutput(*query, name->name.back()))};
  };
  for (syntax::OrderBy& key : query->order_by) number(key.expression);
  std::ranges::for_each(query->group_by, number);
  std::ranges::for_each(query->distinct_on, number);
}

Resolution::Resolution(syntax::Tree* tree, const DefinitionSource& source)
    : tree_(*tree),
      level_(source.level),
      has_former_types_(source.former_types == DefinitionSource::FormerTypes::kOnly) {
  // A text of an earlier release is older than all operators and casts of users.
  if (source.catalog != nullptr && source.session == nullptr) syntax::MarkAsStored(tree, {});
  NodeNumbering numbering;
  // The subqueries of a policy must not hide the columns of its table.
  if (tree->expression != nullptr) numbering.ranges = syntax::kOwnRange;
  syntax::Walk(tree, &numbering);
  values_.resize(numbering.values + 1);
  ranges_.resize(numbering.ranges + 1);
}

ExpressionPtr Resolution::NoteValue(const syntax::Expression& node, const Scope& scope,
                                    const ExpressionPtr& value) {
  ValueNote& note = values_[node.serial];
  note.type = WithCollation(value->type, {});  // Binding the tree derives it again.
  note.name = ColumnNameOf(node);
  const auto* const name = std::get_if<syntax::ColumnName>(&node.node);
  const auto* const star = std::get_if<syntax::Star>(&node.node);
  if (name != nullptr && std::ranges::count(variables_, &name->variable) == 0 && !CallFor(name)) {
    const absl::StatusOr<const Scope::Column*> column = scope.Find(name->name, -1);
    if (column.ok()) {
      note.key = (*column)->key;
    } else if (name->name.size() == 1 && scope.FindRange(name->name) != nullptr) {
      note.key = {scope.FindRange(name->name)->range};
    } else {
      note.key = {RangeOfSystemColumn(scope, name->name)->range, kTableOidNumber};
    }
  } else if (star != nullptr && std::ranges::count(variables_, &star->variable) == 0) {
    note.key = {scope.FindRange(star->table)->range};
  }
  auto marked = std::make_shared<Expression>(*value);
  marked->origin = node.serial;
  return marked;
}

std::shared_ptr<syntax::FunctionCall> Resolution::CallFor(const void* written) const {
  for (const auto& [node, call] : calls_) {
    if (node == written) return call;
  }
  return nullptr;
}

std::shared_ptr<syntax::FunctionCall> Resolution::NoteCall(
    const void* written, std::shared_ptr<syntax::FunctionCall> call) {
  if (std::shared_ptr<syntax::FunctionCall> known = CallFor(written)) return known;
  for (const syntax::ExpressionPtr& argument : call->arguments) {
    argument->serial = static_cast<uint32_t>(values_.size());
    values_.emplace_back();
  }
  return calls_.emplace_back(written, std::move(call)).second;
}

void Resolution::NoteCast(const Expression& operand, const Type& to, CastContext context) {
  if (operand.origin == 0) return;
  ValueNote& note = values_[operand.origin];
  const Type type = WithCollation(to, {});
  note.casts_differ |= note.cast.has_value() && *note.cast != type;
  if (!std::exchange(note.cast, type)) note.context = context;
}

void Resolution::NoteOperator(const syntax::OperatorIds& operators, size_t place,
                              const UserOperator& own) {
  auto known =
      std::ranges::find_if(operators_, [&](const auto& one) { return one.first == &operators; });
  if (known == operators_.end()) known = operators_.insert(known, {&operators, {}});
  std::vector<uint64_t>& ids = known->second;
  ids.resize(std::max(ids.size(), place + 1));
  ids[place] = own.id.value();
  NoteCalling(own);
}

void Resolution::NoteCalling(const CallingObject& object) {
  uses_.push_back({object.id});
  if (object.function.routine != ObjectId()) uses_.push_back({object.function.routine});
}

void Resolution::NoteStar(const syntax::Expression& star, const Binding& binding,
                          const std::vector<Scope::Column>& columns) {
  std::vector<ExpandedColumn>& expanded = values_[star.serial].star.emplace();
  for (const Scope::Column& column : columns) {
    const Type& type = binding.Info(column.attribute).type;
    expanded.push_back(
        {{column.key, std::string(column.name)},
         has_former_types_ || binding.reads_old_text() ? FormerTypeOf(type).value_or(type) : type});
  }
}

void Resolution::NoteRange(const syntax::FromItem& item, const Scope& scope) {
  RangeNote& note = ranges_[item.range];
  note.relation = scope.tables().front().relation;
  note.columns.clear();
  // A recursive term can name the columns of SEARCH and CYCLE, which its stars leave out.
  const bool all = scope.tables().size() == 1 && scope.tables().front().working_table;
  for (const Scope::Column& column : scope.columns()) {
    if (column.in_star || all) note.columns.push_back({column.key, std::string(column.name)});
  }
}

void Resolution::NoteJoinColumn(const syntax::FromItem& input, size_t place,
                                const Scope::Column& left, const Scope::Column& right) {
  RangeNote& note = ranges_[input.range];
  if (place < note.left_keys.size()) return;
  note.left_keys.push_back({left.key, std::string(left.name)});
  note.right_keys.push_back(right.key);
}

absl::StatusOr<Definition> Resolution::Apply(const DefinitionSource& source, const Table* table,
                                             Binding* binding) {
  Rewriter rewriter(this, &source, binding);
  syntax::Walk(&tree_, &rewriter);
  RETURN_IF_ERROR(rewriter.status());
  // Each use converts the result to the type that its column has then. A ROW(...) needs its cast to
  // follow the fields of the type.
  if (tree_.expression != nullptr && tree_.expression->type.id != TypeId::kRecord)
    RemoveImplicitCast(&tree_.expression);
  return StoreTree(binding->catalog(), &tree_, table, uses_);
}

}  // namespace sql

#include "sql/engine/plan/binding.h"

#include <algorithm>
#include <functional>
#include <string>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/expression/functions/objects/stored_tree.h"
#include "sql/engine/expression/literals.h"
#include "sql/engine/plan/bind/operator_binder.h"
#include "sql/engine/plan/bind/resolution.h"
#include "sql/engine/plan/bind/table_expression.h"
#include "sql/engine/plan/conditions/partition_tree.h"
#include "sql/engine/plan/estimates/estimates.h"
#include "sql/engine/plan/rewrites.h"
#include "sql/engine/plan/system_view.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/internal_error.h"

namespace sql {

Binding::Binding(const Catalog& catalog, std::vector<Type> parameter_types, TableSizes* sizes,
                 Isolation isolation, const Evaluation& run)
    : catalog_(catalog),
      estimator_(std::make_unique<Estimator>(sizes, run)),
      isolation_(Served(isolation)),
      parameters_{std::move(parameter_types)},
      user_casts_(&catalog, std::bind_front(BindUserCast, this)),
      resolver_(&parameters_, &catalog) {
  resolver_.set_user_casts(&user_casts_);
  RewriteSet disabled = DisabledRewrites(run.session);
  if (sizes != nullptr && !sizes->AllowsSecondaryIndexes())
    disabled.Add(PlanRewrite::kSecondaryIndexes);
  estimator_->set_disabled(disabled);
  estimator_->set_takes_locks(
      [this, isolation] { return PlainReadsLock(isolation) || locks_rows_ || !targets_.empty(); });
  resolver_.set_check_binder(
      [this](uint32_t domain, const std::string& check, const ExpressionPtr& value) {
        return Use(BindDomainCheck(catalog_, domain, check, value));
      });
}

absl::StatusOr<ExpressionPtr> Binding::BindPlaceholder(const syntax::Literal& placeholder,
                                                       int position) {
  size_t number = 0;
  if (literals_ == nullptr || !absl::SimpleAtoi(placeholder.text, &number) ||
      number >= literals_->values().size()) {
    return InternalError("a template is planned without its literals");
  }
  return literals_->Bind(number, position);
}

absl::StatusOr<ExpressionPtr> Binding::Use(absl::StatusOr<ExpressionPtr> bound) {
  if (!bound.ok() || *bound == nullptr) return bound;
  resolver_.AddTraits(TraitsOf(**bound));
  AnyPart(**bound, [this](const Expression& part) {
    if (const auto* const call = std::get_if<Call>(&part.node)) resolver_.AddCalled(call->function);
    return false;
  });
  return bound;
}

absl::StatusOr<const Table*> Binding::WithDescendants(const Table& table) {
  // A definition finds the descendants anew at each use.
  if (table.kind != Table::Kind::kStored || table.partitioning || is_resolving()) return &table;
  const Table& united = UnionOf(catalog_, table);
  if (!united.is_union()) return &table;
  ASSIGN_OR_RETURN(const PartitionTree* const tree, PartitionTreeOf(catalog_, united));
  for (const PartitionTree::Leaf& leaf : tree->leaves()) relations_.insert(leaf.table->id);
  return &united;
}

Attribute Binding::AddTable(const Table& table) {
  if (table.kind != Table::Kind::kSystemView) relations_.insert(table.id);
  if (const SystemView* const view = SystemViewOf(catalog_, table))
    resolver_.AddTraits(view->traits);
  const Attribute first = attributes_.size();
  // Reserving the exact size for each further table would copy all attributes each time.
  if (first == 0) attributes_.reserve(table.columns.size());
  for (size_t i = 0; i < table.columns.size(); ++i) {
    const Column& column = table.columns[i];
    attributes_.push_back({.name = column.name, .type = column.type, .table = &table, .column = i});
  }
  return first;
}

std::string_view Binding::AddRange(std::string_view name) {
  const auto [first, is_new] = ranges_.emplace(name, 0);
  if (is_new) return first->first;
  while (true) {
    const auto [numbered, is_free] =
        ranges_.emplace(absl::StrCat(first->first, "_", ++first->second), 0);
    if (is_free) return numbered->first;
  }
}

Attribute Binding::AddTableAsRange(const Table& table, std::string_view alias) {
  const Attribute first = AddTable(table);
  const std::string_view range = AddRange(alias.empty() ? table.name : alias);
  for (size_t i = 0; i < table.columns.size(); ++i) SetRange(first + i, range);
  return first;
}

void Binding::MarkAsInFunction(Attribute first) {
  for (Attribute attribute = first; attribute < attributes_.size(); ++attribute)
    attributes_[attribute].in_function = true;
}

TableColumns Binding::ColumnsOf(const Table& table, Attribute first, bool only) const {
  TableColumns columns{.table = &table, .first = first};
  if (std::ranges::any_of(table.indexes, &Index::partial) ||
      std::ranges::any_of(table.columns, &Column::is_index_expression)) {
    columns.rules = RulesOf(catalog_, table).value_or(nullptr);
  }
  if (table.partitioning && !only) {
    columns.partitions = PartitionTreeOf(catalog_, table).value_or(nullptr);
    if (columns.partitions == nullptr && !runtime::Interrupted())
      BrokenInvariant("the key of a partitioned table does not bind");
  }
  estimator_->AddTable(&columns);
  return columns;
}

absl::Status Binding::CountQuery() {
  constexpr size_t kQueriesMax = 20'000;
  if (++queries_ <= kQueriesMax) return runtime::CheckInterrupt();
  return SqlError({.sqlstate = sqlstate::kStatementTooComplex,
                   .message = "statement too complex",
                   .detail = "It expands to more than 20000 queries."});
}

ExpressionPtr Binding::Ref(Attribute attribute, int position) const {
  const AttributeInfo& info = attributes_[attribute];
  if (info.definition != nullptr) return info.definition;
  return MakeExpression(
      info.type, ColumnRef{attribute, std::string(info.name), std::string(info.range)}, position);
}

absl::StatusOr<const syntax::Select*> Binding::OpenView(const Table& view) {
  ASSIGN_OR_RETURN(syntax::Tree tree, OpenQuery(catalog_, view.view->query));
  if (!view.view->query.resolved()) ReadsOldText();
  relations_.insert(view.id);
  return views_.emplace_back(std::move(tree)).query.get();
}

const syntax::Select* Binding::KeepQuery(std::unique_ptr<syntax::Select> query) {
  return views_.emplace_back(syntax::Tree{.query = std::move(query)}).query.get();
}

absl::StatusOr<const syntax::Expression*> Binding::OpenCondition(const Definition& condition) {
  ASSIGN_OR_RETURN(syntax::Tree tree, OpenExpression(catalog_, condition));
  return views_.emplace_back(std::move(tree)).expression.get();
}

void Binding::set_resolution(Resolution* resolution) {
  resolution_ = resolution;
  resolver_.set_cast_observer(resolution == nullptr
                                  ? Resolver::CastObserver()
                                  : std::bind_front(&Resolution::NoteCast, resolution));
}

}  // namespace sql

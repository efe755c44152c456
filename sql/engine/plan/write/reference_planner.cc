#include "sql/engine/plan/write/reference_planner.h"

#include <memory>
#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/plan/bind/table_expression.h"
#include "sql/engine/plan/optimize/physical_planner.h"
#include "sql/engine/types/internal_error.h"

namespace sql {

namespace {

class ReferencePlanner {
 public:
  ReferencePlanner(const Catalog& catalog, const BoundReference& reference)
      : reference_(reference),
        child_(*reference.child),
        binding_(catalog, {}),
        first_(binding_.AddTable(child_)) {
    AddKeyColumns();
  }

  absl::StatusOr<PlanPtr> Search() { return Join(RowLock::kShared, keys_, keys_); }

  absl::StatusOr<PlanPtr> Act(bool on_update) {
    const ForeignKey& key = *reference_.definition;
    const ForeignKey::Action action = on_update ? key.on_update : key.on_delete;
    if (on_update) AddKeyColumns();
    const Layout primary_key = child_.IdentifyingColumns();
    Layout layout = RowLayout(child_, first_);
    layout.insert(layout.end(), keys_.begin(), keys_.end());
    ASSIGN_OR_RETURN(const PlanPtr rows, Join(RowLock::kExclusive, primary_key, layout));
    ASSIGN_OR_RETURN(const TableRules* const rules, RulesOf(binding_.catalog(), child_));
    if (action == ForeignKey::Action::kCascade && !on_update) {
      return planner_.MakeStep(DeletePlan{.table = &child_, .rules = rules, .input = rows}, {}, 1)
          .plan;
    }
    UpdatePlan update{.table = &child_, .rules = rules, .input = rows};
    update.columns = on_update || key.on_delete_columns.empty()
                         ? reference_.child_columns
                         : child_.PositionsOf(key.on_delete_columns);
    for (size_t i = 0; i < update.columns.size(); ++i) {
      ASSIGN_OR_RETURN(const ExpressionPtr value, NewValue(action, i, update.columns[i]));
      update.values.push_back(planner_.Lower(value, layout));
    }
    return planner_.MakeStep(std::move(update), {}, 1).plan;
  }

  size_t variables() const { return binding_.variables(); }

 private:
  void AddKeyColumns() {
    for (const ExpressionPtr& part : reference_.child_key)
      keys_.push_back(binding_.Add("key", part->type));
  }

  absl::StatusOr<ExpressionPtr> NewValue(ForeignKey::Action action, size_t part, size_t column) {
    if (action == ForeignKey::Action::kSetDefault)
      return DefaultOf(binding_.catalog(), child_, column);
    const ExpressionPtr value = action == ForeignKey::Action::kCascade
                                    ? binding_.Ref(keys_[keys_.size() / 2 + part])
                                    : MakeConstant(kUnknownType, Datum());
    return CastForColumn(&binding_, child_.columns[column], value, -1);
  }

  // Returns one joined row for each value of `distinct`. The rows start with `output`.
  absl::StatusOr<PlanPtr> Join(RowLock lock, const Layout& distinct, const Layout& output) {
    logical::Join join;
    // An estimate of one key makes any index win over a scan, which would lock the whole child.
    join.inputs.push_back(logical::Make(logical::WorkingTable{.columns = keys_, .rows = 1}));
    join.inputs.push_back(logical::Make(logical::Scan{binding_.ColumnsOf(child_, first_), lock}));
    for (size_t i = 0; i < reference_.child_key.size(); ++i) {
      ASSIGN_OR_RETURN(join.conditions.emplace_back(),
                       binding_.resolver().MakeOperator(
                           "=", {reference_.child_key[i], binding_.Ref(keys_[i])}, -1));
    }
    logical::Distinct once{.input = logical::Make(std::move(join)), .keys = {}};
    for (const Attribute attribute : distinct) once.keys.push_back(binding_.Ref(attribute));
    const Step step = planner_.BuildWith(*logical::Make(std::move(once)), output, {});
    RETURN_IF_ERROR(planner_.status());
    return step.plan;
  }

  const BoundReference& reference_;
  const Table& child_;
  Binding binding_;
  PhysicalPlanner planner_{&binding_};
  const Attribute first_;  // 0, so the child's attributes equal the positions of its columns.
  Layout keys_;
};

// Returns the plan in `kept`, a field of `reference`. `make` gets a planner if there is none yet.
template <typename Make>
absl::StatusOr<ReferencePlanPtr> KeptReferencePlan(const Catalog& catalog,
                                                   const BoundReference& reference, PlanPtr* kept,
                                                   const Make& make) {
  // A plan points into its catalog, so the reference keeps only those of its own.
  const bool is_own = &catalog.unrecorded() == reference.catalog;
  if (is_own && *kept != nullptr) return std::static_pointer_cast<const ReferencePlan>(*kept);
  const auto make_plan = [&]() -> absl::StatusOr<ReferencePlanPtr> {
    ReferencePlanner planner(catalog.unrecorded(), reference);
    ASSIGN_OR_RETURN(const PlanPtr root, make(planner));
    return std::make_shared<const ReferencePlan>(ReferencePlan{*root, planner.variables()});
  };
  ASSIGN_OR_RETURN(ReferencePlanPtr plan, Guarded(make_plan));
  // An interrupted planner may have stopped early.
  RETURN_IF_ERROR(runtime::CheckInterrupt());
  if (is_own) *kept = plan;
  return plan;
}

}  // namespace

absl::StatusOr<ReferencePlanPtr> PlanChildSearch(const Catalog& catalog,
                                                 const BoundReference& reference) {
  return KeptReferencePlan(catalog, reference, &reference.search,
                           [](ReferencePlanner& planner) { return planner.Search(); });
}

absl::StatusOr<ReferencePlanPtr> PlanReferentialAction(const Catalog& catalog,
                                                       const BoundReference& reference,
                                                       bool on_update) {
  return KeptReferencePlan(
      catalog, reference, on_update ? &reference.on_update : &reference.on_delete,
      [on_update](ReferencePlanner& planner) { return planner.Act(on_update); });
}

}  // namespace sql

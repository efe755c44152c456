#include "sql/engine/plan/bind/access.h"

#include <algorithm>
#include <iterator>
#include <string>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/snapshot_rights.h"
#include "sql/engine/plan/bind/query_binder.h"
#include "sql/engine/types/error.h"

namespace sql {
namespace {

Rights RightsOfActor(Binding* binding) {
  const Catalog& catalog = binding->catalog();
  const Table* const view = binding->access().view;
  return view != nullptr ? Rights(catalog, OwnerOf(catalog, *view)) : Rights(catalog);
}

// A row must pass one of the permissive conditions and all of the restrictive ones.
struct PolicyConditions {
  std::vector<const Definition*> permissive;
  std::vector<std::pair<const Policy*, const Definition*>> restrictive;
};

// With `of_new_row`, WITH CHECK takes the place of USING where there is one.
PolicyConditions ConditionsAmong(const Rights::Policies& policies, PrivilegeSet command,
                                 bool of_new_row) {
  const auto is_mine = [&policies](ObjectId role) {
    return role == ObjectId() || std::ranges::count(policies.roles, role) > 0;
  };
  PolicyConditions found;
  for (const Policy& policy : policies.security->policies) {
    const Definition& condition =
        of_new_row && !policy.check.empty() ? policy.check : policy.visible;
    if ((policy.command != 0 && policy.command != command) || condition.empty() ||
        std::ranges::none_of(policy.roles, is_mine)) {
      continue;
    }
    if (policy.permissive) {
      found.permissive.push_back(&condition);
    } else {
      found.restrictive.emplace_back(&policy, &condition);
    }
  }
  return found;
}

bool IsSameCondition(const Definition* one, const Definition* other) {
  return one == other || (one->resolved() && one->tree == other->tree);
}

// A row must pass each of the results.
std::vector<PolicyConditions> ConditionsFor(Binding* binding, const Table& table,
                                            PrivilegeSet command, bool of_new_row) {
  std::vector<PolicyConditions> lists;
  const auto condition_of = &std::pair<const Policy*, const Definition*>::second;
  for (const Rights::Policies& policies : RightsOfActor(binding).PoliciesOn(table)) {
    PolicyConditions list = ConditionsAmong(policies, command, of_new_row);
    // Most reads of the past find the same policies then and now.
    if (lists.empty() ||
        !std::ranges::equal(list.permissive, lists[0].permissive, IsSameCondition) ||
        !std::ranges::equal(list.restrictive, lists[0].restrictive, IsSameCondition, condition_of,
                            condition_of)) {
      lists.push_back(std::move(list));
    }
  }
  return lists;
}

// Today's policy may use a function, a table or a column that a snapshot does not have yet.
absl::Status CheckFitsSnapshot(const Catalog& catalog, const Table& table,
                               const Definition& condition) {
  const auto exists = [&catalog](const Dependency& use) {
    const Object* const object = catalog.Find(use.object);
    const Table* const relation = ObjectAs<Table>(object);
    if (relation == nullptr || relation->kind == Object::Kind::kSystemView)
      return object != nullptr;
    return std::ranges::all_of(use.columns, [relation](ColumnId column) {
      return relation->FindColumn(column).has_value();
    });
  };
  if (catalog.snapshot_rights() == nullptr || std::ranges::all_of(condition.uses, exists))
    return absl::OkStatus();
  return SqlError(
      {.sqlstate = sqlstate::kInsufficientPrivilege,
       .message = absl::StrCat("permission denied for table ", table.name),
       .detail = "Its policy uses something that is newer than the statement's snapshot."});
}

// Binds the conditions of one table's policies on one of its rows.
class PolicyBinder {
 public:
  PolicyBinder(Binding* binding, const Table* table, Attribute first)
      : binding_(*binding), table_(*table) {
    AddTableTo(&scope_, {.name = {table->name}}, *table, first, -1).IgnoreError();
    scope_.SetRange(syntax::kOwnRange);
  }

  // Returns false for an empty list.
  absl::StatusOr<ExpressionPtr> AnyOf(const std::vector<const Definition*>& conditions) {
    OrExpression any;
    for (const Definition* condition : conditions) {
      ASSIGN_OR_RETURN(const syntax::Expression* const written, Enter(*condition));
      const absl::Cleanup leave = [this] { binding_.access().open_policies.pop_back(); };
      Found found{.reach = Found::Reach::kSometimes};
      ASSIGN_OR_RETURN(
          any.terms.emplace_back(),
          ExpressionBinder(&binding_, &scope_, kPolicyClause, &found).BindCondition(*written));
    }
    if (any.terms.empty()) return MakeConstant(kBooleanType, Datum(false));
    return any.terms.size() == 1 ? any.terms[0] : MakeExpression(kBooleanType, std::move(any));
  }

  // Unlike AnyOf(), this lets a subquery become a join.
  absl::StatusOr<logical::RelationPtr> Keep(const Definition& condition,
                                            logical::RelationPtr rows) {
    ASSIGN_OR_RETURN(const syntax::Expression* const written, Enter(condition));
    const absl::Cleanup leave = [this] { binding_.access().open_policies.pop_back(); };
    return BindWhere(&binding_, scope_, *written, kPolicyClause, std::move(rows));
  }

 private:
  absl::StatusOr<const syntax::Expression*> Enter(const Definition& condition) {
    std::vector<const Definition*>& open = binding_.access().open_policies;
    if (std::ranges::count(open, &condition) > 0) {
      return SqlError(
          sqlstate::kInvalidObjectDefinition,
          absl::StrCat("infinite recursion detected in policy for relation \"", table_.name, "\""));
    }
    RETURN_IF_ERROR(CheckFitsSnapshot(binding_.catalog(), table_, condition));
    ASSIGN_OR_RETURN(const syntax::Expression* const written, binding_.OpenCondition(condition));
    open.push_back(&condition);
    return written;
  }

  Binding& binding_;
  const Table& table_;
  Scope scope_;
};

}  // namespace

Need NeedOn(Binding* binding, const Table& relation, PrivilegeSet privilege) {
  const Table* const view = binding->access().view;
  return {.object = relation.id,
          .privilege = privilege,
          .view = view != nullptr ? view->id : ObjectId(),
          .columns = std::vector<uint8_t>(relation.columns.size())};
}

absl::Status UseSchemaOf(Binding* binding, const syntax::Name& name, int position) {
  const bool written = binding->access().of_statement || binding->is_resolving();
  if (name.size() < 2 || !written || !binding->open_views().empty() ||
      !binding->access().open_policies.empty())
    return absl::OkStatus();
  const Object* const schema = binding->catalog().FindSchema(name[name.size() - 2]);
  if (schema == nullptr || schema->name == "pg_catalog") return absl::OkStatus();
  binding->access().needs.push_back({schema->id, privilege::kUsage});
  const absl::Status usable = Rights(binding->catalog()).Require(*schema, privilege::kUsage);
  return usable.ok() ? usable : At(position, usable);
}

bool HasPoliciesInForce(Binding* binding, const Table& table) {
  const SnapshotRights* const snapshot = binding->catalog().snapshot_rights();
  const Table* const old = snapshot != nullptr ? snapshot->then->FindTable(table.id) : nullptr;
  const bool enabled = table.row_security.enabled || (old != nullptr && old->row_security.enabled);
  if (!enabled || binding->is_resolving()) return false;
  binding->access().for_one_user = true;
  binding->catalog().objects();  // Any change of the catalog may be one of a membership.
  return RightsOfActor(binding).IsSubjectToPolicies(table);
}

absl::StatusOr<logical::RelationPtr> KeepVisibleRows(Binding* binding, const Table& table,
                                                     Attribute first, PrivilegeSet commands,
                                                     logical::RelationPtr rows) {
  PolicyBinder binder(binding, &table, first);
  std::vector<const Definition*> kept;  // A policy for ALL applies once.
  std::vector<PolicyConditions> lists;
  for (const PrivilegeName& command : NamesOfPrivileges(commands)) {
    std::ranges::move(ConditionsFor(binding, table, command.bit, /*of_new_row=*/false),
                      std::back_inserter(lists));
  }
  for (const PolicyConditions& conditions : lists) {
    std::vector<const Definition*> all;
    all.reserve(conditions.restrictive.size() + 1);
    for (const auto& [policy, condition] : conditions.restrictive) all.push_back(condition);
    if (conditions.permissive.size() == 1) {
      all.push_back(conditions.permissive[0]);
    } else {
      ASSIGN_OR_RETURN(ExpressionPtr any, binder.AnyOf(conditions.permissive));
      rows = logical::Filter(std::move(rows), {std::move(any)});
    }
    for (const Definition* condition : all) {
      if (std::ranges::count(kept, condition) > 0) continue;
      kept.push_back(condition);
      ASSIGN_OR_RETURN(rows, binder.Keep(*condition, std::move(rows)));
    }
  }
  return rows;
}

logical::RelationPtr Barrier(logical::RelationPtr rows) {
  return logical::Make(logical::Limit{
      .input = std::move(rows), .count = nullptr, .offset = nullptr, .barrier = true});
}

absl::StatusOr<std::vector<PolicyCheck>> BindPolicyChecks(Binding* binding, const Table& table,
                                                          Attribute first, CheckedRow row,
                                                          bool reads) {
  PolicyBinder binder(binding, &table, first);
  const bool exists = row >= CheckedRow::kConflicting;
  const auto violation = [&](const Policy* policy) {
    return absl::StrCat(row > CheckedRow::kConflicting ? "target" : "new",
                        " row violates row-level security policy",
                        policy != nullptr ? absl::StrCat(" \"", policy->name, "\"") : "",
                        exists ? " (USING expression)" : "", " for table \"", table.name, "\"");
  };
  const PrivilegeSet command = row == CheckedRow::kInserted       ? privilege::kInsert
                               : row == CheckedRow::kMergeDeletes ? privilege::kDelete
                                                                  : privilege::kUpdate;
  std::vector<PolicyConditions> lists = ConditionsFor(binding, table, command, !exists);
  if (reads) {
    std::ranges::move(ConditionsFor(binding, table, privilege::kSelect, /*of_new_row=*/false),
                      std::back_inserter(lists));
  }
  std::vector<PolicyCheck> checks;
  for (const PolicyConditions& conditions : lists) {
    ASSIGN_OR_RETURN(ExpressionPtr any, binder.AnyOf(conditions.permissive));
    checks.push_back({std::move(any), violation(nullptr)});
    for (const auto& [policy, condition] : conditions.restrictive) {
      ASSIGN_OR_RETURN(ExpressionPtr one, binder.AnyOf({condition}));
      checks.push_back({std::move(one), violation(policy)});
    }
  }
  return checks;
}

}  // namespace sql

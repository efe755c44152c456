#include "sql/engine/exec/write/pending_checks.h"

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/oids.h"
#include "sql/engine/exec/write/constraints.h"
#include "sql/engine/exec/write/exclusion_check.h"
#include "sql/engine/plan/bind/table_expression.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/internal_error.h"

namespace sql {

using runtime::Task;

namespace {

constexpr size_t kDeferredBytesMax = size_t{256} << 20;

size_t BytesOfTrigger(const PendingChecks::DeferredTrigger& trigger) {
  return sizeof(trigger) + trigger.old_row.bytes() + trigger.new_row.bytes();
}

size_t BytesOfKeys(const Batch& keys) {
  size_t bytes = 0;
  for (const Row& key : keys) bytes += BytesOf(key);
  return bytes;
}

const ForeignKey* FindForeignKey(const Table& table, const std::string& name) {
  const auto found = std::ranges::find(table.foreign_keys, name, &ForeignKey::name);
  return found == table.foreign_keys.end() ? nullptr : &*found;
}

// Returns nullopt if the table has no constraint of this name.
std::optional<Deferral> DeferralOf(const Table& table, const std::string& name) {
  if (const ForeignKey* const key = FindForeignKey(table, name)) return key->deferral;
  const Index* const index = table.FindIndex(name);
  if (index != nullptr && index->constraint) return index->deferral;
  if (std::ranges::count(table.checks, name, &Check::name) > 0) return Deferral::kNotDeferrable;
  const Trigger* const trigger = table.FindTrigger(name);
  if (trigger != nullptr && trigger->constraint) return trigger->deferral;
  return std::nullopt;
}

// Returns the tables that have a constraint of this name, from the first schema that has one.
absl::StatusOr<std::vector<const Table*>> FindOwners(const Catalog& catalog,
                                                     const syntax::Name& name) {
  std::vector<std::string> path = catalog.lookup_path();
  if (name.size() > 1) {
    const std::string& written = name[name.size() - 2];
    const Object* const schema = catalog.FindSchema(written);
    if (schema == nullptr) {
      return SqlError(sqlstate::kInvalidSchema,
                      absl::StrCat("schema \"", written, "\" does not exist"));
    }
    path = {schema->name};
  }
  for (const std::string& schema : path) {
    std::vector<const Table*> owners;
    for (const auto* table : catalog.database_objects()) {
      if (table->schema == schema && DeferralOf(*table, name.back())) owners.push_back(table);
    }
    if (!owners.empty()) return owners;
  }
  return SqlError(sqlstate::kUndefinedObject,
                  absl::StrCat("constraint \"", name.back(), "\" does not exist"));
}

// Appends a constraint and the copies that partitions have of it.
void AddWithCopies(const Catalog& catalog, const Table& table, const std::string& name,
                   std::vector<PendingChecks::Constraint>* all) {
  all->emplace_back(table.id, name);
  for (const Table* partition : catalog.PartitionsOf(table)) {
    for (const ForeignKey& key : partition->foreign_keys) {
      if (key.parent == name) AddWithCopies(catalog, *partition, key.name, all);
    }
    for (const Index& index : partition->indexes) {
      if (index.parent == name) AddWithCopies(catalog, *partition, index.name, all);
    }
    const Trigger* const trigger = partition->FindTrigger(name);
    if (trigger != nullptr && trigger->inherited) AddWithCopies(catalog, *partition, name, all);
  }
}

Task<absl::Status> CheckAgain(CheckContext context, PendingChecks::Constraint constraint,
                              ChangedSide side, Batch keys) {
  const Table* const table = context.catalog->FindTable(constraint.first);
  if (const ForeignKey* const key = FindForeignKey(*table, constraint.second)) {
    CO_ASSIGN_OR_RETURN(const BoundReference reference,
                        BindReference(*context.catalog, *table, *key));
    co_return co_await CheckReferences(context, &reference, side, std::move(keys));
  }
  const Index* const index = table->FindIndex(constraint.second);
  if (index == nullptr) co_return InternalError("a deferred constraint has no index");
  CO_ASSIGN_OR_RETURN(const Batch duplicated,
                      co_await KeysInConflict(context, table, index, std::move(keys)));
  if (duplicated.empty()) co_return absl::OkStatus();
  co_return ConflictViolation(*context.catalog, *table, *index, duplicated.front(),
                              *context.format);
}

}  // namespace

void PendingChecks::RollBackTo(const Saved& saved) { state_ = Unpack<Mark>(saved); }

bool PendingChecks::IsDeferred(const Constraint& constraint, Deferral declared) const {
  if (declared == Deferral::kNotDeferrable) return false;
  const auto named = state_.deferred.find(constraint);
  if (named != state_.deferred.end()) return named->second;
  return state_.all_deferred.value_or(declared == Deferral::kInitiallyDeferred);
}

absl::Status PendingChecks::Add(Violations violations) {
  state_.bytes += BytesOfKeys(violations.keys);
  if (state_.bytes > kDeferredBytesMax) {
    return SqlError({.sqlstate = sqlstate::kLimitExceeded,
                     .message = "the keys that violate deferred constraints exceed 256 MB",
                     .hint = "Write the referenced rows first."});
  }
  violated_tables_.insert({violations.constraint.first, violations.parent});
  state_.violations.push_back(std::make_shared<const Violations>(std::move(violations)));
  return absl::OkStatus();
}

absl::Status PendingChecks::Add(DeferredTrigger trigger) {
  if (refuses_triggers_) {
    return SqlError(sqlstate::kInsufficientPrivilege,
                    "cannot fire deferred trigger within security-restricted operation");
  }
  state_.trigger_bytes += BytesOfTrigger(trigger);
  if (state_.trigger_bytes > kDeferredBytesMax) {
    return SqlError({.sqlstate = sqlstate::kLimitExceeded,
                     .message = "the rows that wait for deferred triggers exceed 256 MB",
                     .hint = "Fire them earlier with SET CONSTRAINTS ... IMMEDIATE."});
  }
  if (state_.triggers == nullptr)
    state_.triggers = std::make_shared<std::vector<DeferredTrigger>>();
  state_.triggers->resize(state_.trigger_count++);
  state_.triggers->push_back(std::move(trigger));
  return absl::OkStatus();
}

std::vector<PendingChecks::DeferredTrigger> PendingChecks::TakeTriggers(const Catalog& catalog,
                                                                        bool all) {
  const auto waiting =
      std::exchange(state_.triggers, std::make_shared<std::vector<DeferredTrigger>>());
  const size_t count = std::exchange(state_.trigger_count, 0);
  state_.trigger_bytes = 0;
  std::vector<DeferredTrigger> due;
  for (size_t i = 0; i < count; ++i) {
    const DeferredTrigger& each = (*waiting)[i];
    const Trigger* const trigger = FindObject(catalog, each.trigger).trigger;
    if (trigger == nullptr) continue;  // The transaction has dropped it.
    if (all || !IsDeferred({each.table, trigger->name}, trigger->deferral)) {
      due.push_back(each);
      continue;
    }
    state_.triggers->push_back(each);
    ++state_.trigger_count;
    state_.trigger_bytes += BytesOfTrigger(each);
  }
  return due;
}

bool PendingChecks::HasEventsOf(TableId table) const {
  for (size_t i = 0; i < state_.trigger_count; ++i) {
    if ((*state_.triggers)[i].table == table) return true;
  }
  return std::ranges::any_of(state_.violations, [&](const auto& violations) {
    const bool of_child = violations->side == ChangedSide::kChild;
    return (of_child ? violations->constraint.first : violations->parent) == table;
  });
}

bool PendingChecks::Concerns(TableId table) const {
  return HasEventsOf(table) || std::ranges::any_of(state_.violations, [&](const auto& violations) {
           return violations->constraint.first == table || violations->parent == table;
         });
}

absl::Status PendingChecks::Set(const Catalog& catalog, const syntax::SetConstraints& statement) {
  if (statement.names.empty()) {
    state_.all_deferred = statement.deferred;
    state_.deferred.clear();
  }
  for (const syntax::Name& name : statement.names) {
    ASSIGN_OR_RETURN(const std::vector<const Table*> owners, FindOwners(catalog, name));
    for (const Table* const table : owners) {
      if (statement.deferred && DeferralOf(*table, name.back()) == Deferral::kNotDeferrable) {
        return SqlError(sqlstate::kWrongObjectType,
                        absl::StrCat("constraint \"", name.back(), "\" is not deferrable"));
      }
      std::vector<Constraint> named;
      AddWithCopies(catalog, *table, name.back(), &named);
      for (const Constraint& constraint : named) state_.deferred[constraint] = statement.deferred;
    }
  }
  return absl::OkStatus();
}

Task<absl::Status> PendingChecks::Run(CheckContext context, bool all) {
  std::map<std::pair<Constraint, ChangedSide>, Batch> due;
  std::vector<std::shared_ptr<const Violations>> later;
  size_t later_bytes = 0;
  for (const auto& violations : state_.violations) {
    const Constraint& constraint = violations->constraint;
    const Table* const table = context.catalog->FindTable(constraint.first);
    const std::optional<Deferral> declared =
        table != nullptr ? DeferralOf(*table, constraint.second) : std::nullopt;
    if (!declared) continue;  // The transaction has dropped the constraint.
    if (all || !IsDeferred(constraint, *declared)) {
      Batch& keys = due[{constraint, violations->side}];
      keys.insert(keys.end(), violations->keys.begin(), violations->keys.end());
    } else {
      later.push_back(violations);
      later_bytes += BytesOfKeys(violations->keys);
    }
  }
  for (auto& [check, keys] : due) {
    absl::Status status = co_await CheckAgain(context, check.first, check.second, std::move(keys));
    if (status.ok()) continue;
    ErrorReport report = ReportOf(status);
    if (!hides_values_ || !report.sqlstate.starts_with("23")) co_return status;
    report.detail.clear();
    co_return SqlError(std::move(report));
  }
  state_.violations = std::move(later);
  state_.bytes = later_bytes;
  co_return absl::OkStatus();
}

}  // namespace sql

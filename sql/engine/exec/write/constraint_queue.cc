#include "sql/engine/exec/write/constraint_queue.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/exec/kept_rows.h"
#include "sql/engine/exec/open_partitions.h"
#include "sql/engine/exec/step.h"
#include "sql/engine/exec/trigger_call.h"
#include "sql/engine/exec/write/constraints.h"
#include "sql/engine/exec/write/exclusion_check.h"
#include "sql/engine/exec/write/pending_checks.h"
#include "sql/engine/plan/bind/table_expression.h"
#include "sql/engine/plan/write/reference_planner.h"
#include "sql/engine/rows/row_codec.h"
#include "sql/engine/types/value_coding.h"

namespace sql {

using runtime::Task;

namespace {

// Whether the change is an update that leaves the columns as they were.
bool Keeps(const Table& table, const std::vector<size_t>& columns, const Row* before,
           const Row* after) {
  return before != nullptr && after != nullptr && std::ranges::all_of(columns, [&](size_t i) {
           // A referenced column may tell apart spellings that are equal in this one.
           const Type& type = table.columns[i].type;
           if (IgnoresCase(type.id) || type.collation)
             return AreIdentical((*before)[i], (*after)[i]);
           return CompareForSort(type, {}, (*before)[i], (*after)[i]) == 0;
         });
}

// Like Keeps(), but tells apart equal values that are written differently, such as 1.5 and 1.50.
bool KeepsExactly(const std::vector<size_t>& columns, const Row& before, const Row* after) {
  return after != nullptr && std::ranges::all_of(columns, [&](size_t i) {
           return AreIdentical(before[i], (*after)[i]);
         });
}

std::string EncodedPrimaryKey(const Table& table, const Row& row) {
  std::string key;
  for (const size_t column : table.IdentifyingColumns()) AppendDatum(row[column], &key);
  return key;
}

// Whether `reference` is the foreign key of `original`, or the copy that a partition has of it.
bool IsCopyOf(const Catalog& catalog, const BoundReference& reference,
              const BoundReference& original) {
  const Table* table = reference.child;
  const ForeignKey* key = reference.definition;
  while (key != original.definition && !key->parent.empty()) {
    table = catalog.unrecorded().ParentOf(*table);
    if (table == nullptr) return false;
    const auto copied = std::ranges::find(table->foreign_keys, key->parent, &ForeignKey::name);
    if (copied == table->foreign_keys.end()) return false;
    key = &*copied;
  }
  return key == original.definition;
}

absl::StatusOr<ReferencePlanPtr> PlanActionOnLoop(const Catalog& catalog,
                                                  const BoundReference& reference, bool on_update) {
  const runtime::OnLoop on_loop;
  return PlanReferentialAction(catalog, reference, on_update);
}

// The partitions of a foreign key's tables may have changed since the statement was planned. If so,
// this moves the key to the present catalog. Returns the catalog that the key belongs to.
absl::StatusOr<const Catalog*> UsePresentPartitions(const ExecutionContext& context,
                                                    const BoundReference** reference,
                                                    BoundReference* storage) {
  if (*reference == nullptr || !HasSchemaChanged(context)) return context.catalog;
  const BoundReference& planned = **reference;
  const runtime::OnLoop on_loop;
  const Catalog& catalog = context.partitions->KeepPresentCatalog();
  const Table* const child = catalog.FindTable(planned.child->id);
  const Table* const parent = catalog.FindTable(planned.parent->id);
  if (child == nullptr || parent == nullptr) return context.catalog;
  const auto key =
      std::ranges::find(child->foreign_keys, planned.definition->name, &ForeignKey::name);
  if (key == child->foreign_keys.end()) return context.catalog;
  ASSIGN_OR_RETURN(*storage, BindReference(catalog, *child, *key, parent));
  *reference = storage;
  return &catalog;
}

}  // namespace

absl::Status ConstraintQueue::AddToSet(const Subject& subject, Row key) {
  const bool is_action = subject.kind <= Kind::kUpdateAction;
  WorkList& list = is_action ? actions_ : checks_;
  const size_t source = is_action ? source_ : 0;
  for (auto work = list.rbegin(); work != list.rend() && work->source == source; ++work) {
    // The partitions of a referenced table share one action, so that keys may shift between them.
    const Subject& other = work->subject;
    const bool same = is_action ? other.kind == subject.kind &&
                                      other.reference->definition == subject.reference->definition
                                : other == subject;
    if (same) return work->keys->Add(std::move(key));
  }
  if (is_action && !acted_) {
    for (Work& check : std::exchange(checks_, {})) {
      const bool is_early =
          check.subject.kind == Kind::kNewChild &&
          IsCopyOf(*context_.catalog, *check.subject.reference, *subject.reference);
      (is_early ? early_checks_ : checks_).push_back(std::move(check));
    }
  }
  // Deletes go first, because an update may have taken the key of a deleted row.
  const auto place = std::ranges::find_if(list, [&](const Work& other) {
    return other.source == source && subject.kind == Kind::kDeleteAction &&
           other.subject.kind == Kind::kUpdateAction;
  });
  return list.insert(place, {subject, std::make_unique<RowStore>(context_.memory), source})
      ->keys->Add(std::move(key));
}

absl::Status ConstraintQueue::AddToList(const Subject& subject, Row values) {
  size_t end = subjects_.size();
  while (end > 0 && subjects_[end - 1] != subject) --end;
  if (end == 0) {
    subjects_.push_back(subject);
    end = subjects_.size();
  }
  values.emplace_back(static_cast<int64_t>(end - 1));
  if (list_ == nullptr) list_ = std::make_unique<RowStore>(context_.memory);
  return list_->Add(std::move(values));
}

absl::Status ConstraintQueue::AddTrigger(ChangeSet* changes, const Trigger* trigger, Row values) {
  return AddToList({.kind = Kind::kTrigger, .changes = changes, .trigger = trigger},
                   std::move(values));
}

ChangeSet& ConstraintQueue::ChangesOf(const TableRules& rules, Trigger::Event event) {
  for (size_t i = change_sets_.size(); i-- > 0;) {
    ChangeSet& set = *change_sets_[i];
    if (set.rules->table->id != rules.table->id || set.event != event) continue;
    if (set.closed) break;
    return set;
  }
  return *change_sets_.emplace_back(std::make_unique<ChangeSet>(ChangeSet{&rules, event}));
}

absl::Status ConstraintQueue::Note(const TableRules& rules, const Row* before, const Row* after,
                                   const Row* moved_to) {
  keeps_order_ |= (rules.ordered_events & EventOf(before, after)) != 0;
  const Table& table = *rules.table;
  // The update has changed no key (TableWriter::needs_old_rows()).
  if (before == after) return NoteMove(table, before, after);
  const bool ignores_keys = context_.session->ignores_foreign_keys();
  for (const BoundReference& reference : rules.children) {
    const bool follows = moved_to != nullptr && reference.definition->referenced_table != table.id;
    const Row* const changed = follows ? moved_to : after;
    if (!ignores_keys && before != nullptr &&
        !KeepsExactly(reference.parent_columns, *before, changed))
      RETURN_IF_ERROR(NoteParent(reference, *before, changed));
  }
  if (after == nullptr) return absl::OkStatus();
  RETURN_IF_ERROR(NoteMove(table, before, after));
  for (const BoundReference& reference : rules.parents) {
    if (ignores_keys || Keeps(table, reference.child_columns, before, after)) continue;
    absl::StatusOr<std::optional<Row>> found = ChildKeyOf(reference, *after, context_.session);
    // Even an error may follow from the parent's definition.
    if (!found.ok() || found->has_value())
      RETURN_IF_ERROR(context_.rows->locator().Reach(reference.parent->id));
    ASSIGN_OR_RETURN(std::optional<Row> key, std::move(found));
    if (key && parents_.size() < kForeseenLocksMax) parents_.emplace_back(&reference, *key);
    if (key) RETURN_IF_ERROR(Add({Kind::kNewChild, &reference}, *std::move(key)));
  }
  for (const Index& index : table.indexes) {
    if (!index.deferrable() || index.excludes()) continue;
    const std::vector<size_t> columns = KeyColumnsOf(index);
    Row key = ValuesAt(*after, columns);
    if (Keeps(table, columns, before, after)) continue;
    if (!index.nulls_not_distinct && std::ranges::any_of(key, &Datum::is_null)) continue;
    RETURN_IF_ERROR(Add({.kind = Kind::kUnique, .table = &table, .index = &index}, std::move(key)));
  }
  return absl::OkStatus();
}

std::vector<txn::Lock> ConstraintQueue::TakeParentLocks(size_t room) {
  std::vector<txn::Lock> locks;
  locks.reserve(parents_.size() + room);
  for (auto& [reference, key] : std::exchange(parents_, {})) {
    if (std::optional<txn::Key> entry = ParentEntries(context_.catalog, reference).Of(key))
      locks.push_back({txn::PointRange(*std::move(entry)), txn::LockMode::kExistence});
  }
  return locks;
}

absl::Status ConstraintQueue::NoteParent(const BoundReference& reference, const Row& before,
                                         const Row* after) {
  using Action = ForeignKey::Action;
  Row key = ValuesAt(before, reference.parent_columns);
  if (std::ranges::any_of(key, &Datum::is_null)) return absl::OkStatus();
  RETURN_IF_ERROR(context_.rows->locator().Reach(reference.child->id));
  const Action action =
      after != nullptr ? reference.definition->on_update : reference.definition->on_delete;
  if (action == Action::kRestrict) return Add({Kind::kRestrict, &reference}, std::move(key));
  if (action == Action::kNoAction) return Add({Kind::kNoAction, &reference}, std::move(key));
  if (after != nullptr) {
    for (const size_t column : reference.parent_columns) key.push_back((*after)[column]);
  }
  const Kind kind = after != nullptr ? Kind::kUpdateAction : Kind::kDeleteAction;
  RETURN_IF_ERROR(Add({kind, &reference}, std::move(key)));
  if (action != Action::kSetDefault) return absl::OkStatus();
  // The default may be the very key that is going away.
  return Add({Kind::kAfterDefault, &reference}, ValuesAt(before, reference.parent_columns));
}

absl::Status ConstraintQueue::NoteMove(const Table& table, const Row* before, const Row* after) {
  if (running_ >= round_.size() || before == nullptr || after == nullptr) return absl::OkStatus();
  const BoundReference& running = *round_[running_].subject.reference;
  const Table& child = *running.child;
  if (child.id != table.id) return absl::OkStatus();
  for (size_t i = running_ + 1; i < round_.size(); ++i) {
    Work& later = round_[i];
    const BoundReference& reference = *later.subject.reference;
    if (reference.child->id != child.id) continue;
    if (!later.moved.empty() && later.moved.contains(EncodedPrimaryKey(child, *before))) {
      later.moved_from.push_back(EncodedPrimaryKey(child, *before));
    } else if (reference.definition == running.definition ||
               Keeps(child, reference.child_columns, before, after)) {
      continue;
    }
    const std::string& key = later.moved_to.emplace_back(EncodedPrimaryKey(child, *after));
    RETURN_IF_ERROR(memory_.Take(2 * sizeof(std::string) + key.size()));
  }
  return absl::OkStatus();
}

bool ConstraintQueue::Skips(const Row& child) const {
  if (running_ >= round_.size()) return false;
  const Work& work = round_[running_];
  return !work.moved.empty() &&
         work.moved.contains(EncodedPrimaryKey(*work.subject.reference->child, child));
}

Task<absl::Status> ConstraintQueue::Finish() {
  for (Work& work : early_checks_) CO_RETURN_IF_ERROR(co_await Check(&work));
  while (!actions_.empty()) {
    round_ = std::exchange(actions_, {});
    for (running_ = 0; running_ < round_.size(); ++running_) {
      CO_RETURN_IF_ERROR(co_await Act(&round_[running_]));
      FinishAction();
    }
    memory_.GiveAll();
  }
  if (list_ != nullptr) CO_RETURN_IF_ERROR(co_await RunList());
  for (Work& work : checks_) CO_RETURN_IF_ERROR(co_await Check(&work));
  co_return absl::OkStatus();
}

Task<absl::Status> ConstraintQueue::RunList() {
  keeps_order_ = true;
  for (size_t next = 0; next < list_->size();) {
    const size_t first = std::exchange(next, list_->size());
    CO_RETURN_IF_ERROR(co_await RunRoundOfList(first));
  }
  co_return absl::OkStatus();
}

absl::StatusOr<std::vector<bool>> ConstraintQueue::DeferTriggers(size_t first) {
  PendingChecks* const pending = context_.links.pending_checks;
  std::vector<bool> deferred;
  deferred.reserve(subjects_.size());
  for (const Subject& subject : subjects_) {
    deferred.push_back(
        pending != nullptr && subject.kind == Kind::kTrigger &&
        pending->IsDeferred({subject.changes->rules->table->id, subject.trigger->name},
                            subject.trigger->deferral));
  }
  if (pending == nullptr || std::ranges::count(deferred, true) == 0) return deferred;
  RowStore::Reader reader(list_.get());
  for (size_t i = first; i < list_->size(); ++i) {
    ASSIGN_OR_RETURN(const Row* const entry, reader.Get(i));
    const auto position = static_cast<size_t>(entry->back().integer());
    if (!deferred[position]) continue;
    const Subject& subject = subjects_[position];
    const TriggerCall call =
        QueuedCall(*subject.changes, subject.trigger, Row(entry->begin(), entry->end() - 1));
    RETURN_IF_ERROR(
        pending->Add({call.table->id, call.trigger->oid, call.event, call.old_row, call.new_row}));
  }
  return deferred;
}

Task<absl::Status> ConstraintQueue::RunRoundOfList(size_t first) {
  CO_ASSIGN_OR_RETURN(const std::vector<bool> deferred, DeferTriggers(first));
  const size_t end = list_->size();
  for (size_t next = first; next < end; ++next) {
    CO_ASSIGN_OR_RETURN(Row values, list_->Take(next));
    const auto position = static_cast<size_t>(values.back().integer());
    if (deferred[position]) continue;
    const Subject subject = subjects_[position];
    values.pop_back();
    if (subject.kind > Kind::kUpdateAction && subject.kind != Kind::kTrigger) {
      CO_RETURN_IF_ERROR(AddToSet(subject, std::move(values)));
      continue;
    }
    for (Work& work : checks_) CO_RETURN_IF_ERROR(co_await Check(&work));
    checks_.clear();
    if (subject.kind == Kind::kTrigger) {
      CO_RETURN_IF_ERROR(co_await FireQueuedTrigger(subject.changes, subject.trigger,
                                                    std::move(values), &context_));
      continue;
    }
    const Work action{subject, std::make_unique<RowStore>(context_.memory)};
    CO_RETURN_IF_ERROR(action.keys->Add(std::move(values)));
    CO_RETURN_IF_ERROR(co_await Act(&action));
  }
  co_return absl::OkStatus();
}

void ConstraintQueue::FinishAction() {
  round_[running_] = {};
  for (size_t i = running_ + 1; i < round_.size(); ++i) {
    Work& later = round_[i];
    for (const std::string& key : std::exchange(later.moved_from, {})) later.moved.erase(key);
    for (std::string& key : std::exchange(later.moved_to, {})) later.moved.insert(std::move(key));
  }
  if (std::ranges::any_of(actions_, [&](const Work& work) {
        return work.source == source_ && work.subject.kind == Kind::kUpdateAction;
      }))
    ++source_;
}

Task<absl::Status> ConstraintQueue::Act(const Work* work) {
  acted_ = true;
  const BoundReference* reference = work->subject.reference;
  BoundReference rebound;
  CO_ASSIGN_OR_RETURN(const Catalog* const catalog,
                      UsePresentPartitions(context_, &reference, &rebound));
  CO_ASSIGN_OR_RETURN(
      const ReferencePlanPtr plan,
      PlanActionOnLoop(*catalog, *reference, work->subject.kind == Kind::kUpdateAction));
  // An action is like a new statement: it sees all writes so far, but not those of its triggers.
  if (statement_links_.read_point != nullptr) statement_links_.read_point->DropReadPoint();
  ExecutionContext run{.rows = statement_rows_,
                       .session = context_.session,
                       .variables = Row(plan->variables),
                       .catalog = catalog,
                       .memory = context_.memory,
                       .writes = context_.rows,
                       .links = statement_links_,
                       .constraints = this,
                       .is_referential_action = true,
                       .partitions = context_.partitions};
  run.working_tables.push_back(work->keys.get());
  KeptRows kept;
  run.kept = &kept;
  const CursorPtr action = OpenPlan(*plan, &run);
  CO_RETURN_IF_ERROR(context_.session->BeginAction(*work->subject.reference->child));
  const absl::Status status = (co_await action->Next()).status();
  context_.session->EndAction();
  co_return status;
}

Task<absl::Status> ConstraintQueue::Check(Work* work) {
  Subject subject = work->subject;
  BoundReference rebound;
  CO_ASSIGN_OR_RETURN(const Catalog* catalog,
                      UsePresentPartitions(context_, &subject.reference, &rebound));
  // A routine of the statement may have given a key across partitions another peer.
  if (subject.kind == Kind::kUnique && subject.table->partition && HasSchemaChanged(context_))
    catalog = &context_.partitions->KeepPresentCatalog();
  const CheckContext context{.rows = context_.rows,
                             .catalog = catalog,
                             .format = &context_.session->format(),
                             .session = context_.session,
                             .memory = context_.memory,
                             .links = context_.links};
  // A new child still has the key that was noted, unless a later write has changed it.
  const bool rewritten = acted_ || keeps_order_ || context_.has_several_writers;
  const bool searches = subject.kind == Kind::kNewChild ? rewritten : subject.kind != Kind::kUnique;
  std::optional<Row> refused_child;
  const auto violated = [&](Batch keys) {
    Row first = keys.front();
    absl::Status refusal = Violated(subject, std::move(keys));
    if (!refusal.ok() && subject.kind == Kind::kNewChild) refused_child = std::move(first);
    return refusal;
  };
  absl::Status status;
  RowStore orphans(context_.memory);
  for (size_t next = 0; next < work->keys->size() && status.ok();) {
    CO_ASSIGN_OR_RETURN(Batch keys, work->keys->TakeBatch(&next));
    if (subject.kind == Kind::kUnique) {
      CO_ASSIGN_OR_RETURN(
          keys, co_await KeysInConflict(context, subject.table, subject.index, std::move(keys)));
    } else if (subject.kind != Kind::kRestrict) {
      CO_ASSIGN_OR_RETURN(keys,
                          co_await KeysWithoutParent(context, subject.reference, std::move(keys)));
    }
    if (searches) {
      for (Row& key : keys) CO_RETURN_IF_ERROR(orphans.Add(std::move(key)));
    } else if (!keys.empty()) {
      status = violated(std::move(keys));
    }
  }
  if (!orphans.empty())
    status = co_await FindChildren(context, subject.reference, &orphans, violated);
  if (refused_child)
    CO_RETURN_IF_ERROR(co_await CheckParentNotRemoved(context, subject.reference, *refused_child));
  co_return status;
}

absl::Status ConstraintQueue::Violated(const Subject& subject, Batch keys) {
  PendingChecks* const pending = context_.links.pending_checks;
  const FormatOptions& format = context_.session->format();
  if (subject.kind == Kind::kUnique) {
    const PendingChecks::Constraint constraint{subject.table->id, subject.index->name};
    if (pending == nullptr || !pending->IsDeferred(constraint, subject.index->deferral))
      return ConflictViolation(context_.session->catalog(), *subject.table, *subject.index,
                               keys.front(), format);
    return pending->Add({.constraint = constraint, .keys = std::move(keys)});
  }
  const BoundReference& reference = *subject.reference;
  const PendingChecks::Constraint constraint{reference.child->id, reference.definition->name};
  const ChangedSide side =
      subject.kind == Kind::kNewChild ? ChangedSide::kChild : ChangedSide::kParent;
  if (pending == nullptr || subject.kind == Kind::kRestrict ||
      subject.kind == Kind::kAfterDefault ||
      !pending->IsDeferred(constraint, reference.definition->deferral))
    return ReferenceViolation(reference, side, keys.front(), format);
  return pending->Add({constraint, reference.parent->id, side, std::move(keys)});
}

}  // namespace sql

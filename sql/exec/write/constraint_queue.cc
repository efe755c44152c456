#include "sql/exec/write/constraint_queue.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "runtime/interrupt.h"
#include "runtime/status_macros.h"
#include "sql/exec/step.h"
#include "sql/exec/write/constraints.h"
#include "sql/exec/write/pending_checks.h"
#include "sql/plan/write/reference_planner.h"
#include "sql/rows/row_codec.h"

namespace sql {

using runtime::Task;

namespace {

// Whether the change is an update that leaves the columns as they were.
bool Keeps(const Table& table, const std::vector<size_t>& columns, const Row* before,
           const Row* after) {
  return before != nullptr && after != nullptr && std::ranges::all_of(columns, [&](size_t i) {
           return CompareForSort(table.columns[i].type, {}, (*before)[i], (*after)[i]) == 0;
         });
}

absl::StatusOr<PlanPtr> PlanActionOnLoop(const Catalog& catalog, const BoundReference& reference,
                                         bool on_update) {
  const runtime::OnLoop on_loop;
  return PlanReferentialAction(catalog, reference, on_update);
}

}  // namespace

absl::Status ConstraintQueue::Add(const Subject& subject, Row key) {
  std::vector<Work>& list = subject.kind <= Kind::kUpdateAction ? actions_ : checks_;
  auto work = std::ranges::find(list, subject, &Work::subject);
  if (work == list.end())
    work = list.insert(work, Work{subject, std::make_unique<RowStore>(context_.memory)});
  return work->keys->Add(std::move(key));
}

absl::Status ConstraintQueue::Note(const TableRules& rules, const Row* before, const Row* after) {
  const Table& table = *rules.table;
  const bool ignores_keys = context_.session->ignores_foreign_keys();
  for (const BoundReference& reference : rules.children) {
    if (!ignores_keys && before != nullptr &&
        !Keeps(table, reference.parent_columns, before, after))
      RETURN_IF_ERROR(NoteParent(reference, *before, after));
  }
  if (after == nullptr) return absl::OkStatus();
  for (const BoundReference& reference : rules.parents) {
    if (ignores_keys || Keeps(table, reference.child_columns, before, after)) continue;
    ASSIGN_OR_RETURN(std::optional<Row> key, ChildKeyOf(reference, *after, context_.session));
    if (key && parents_.size() < kForeseenLocksMax) parents_.emplace_back(&reference, *key);
    if (key) RETURN_IF_ERROR(Add({Kind::kNewChild, &reference}, *std::move(key)));
  }
  for (const Index& index : table.indexes) {
    if (!index.deferrable()) continue;
    const std::vector<size_t> columns = KeyColumnsOf(index);
    Row key = ValuesAt(*after, columns);
    if (Keeps(table, columns, before, after) || std::ranges::any_of(key, &Datum::is_null)) continue;
    RETURN_IF_ERROR(Add({.kind = Kind::kUnique, .table = &table, .index = &index}, std::move(key)));
  }
  return absl::OkStatus();
}

std::vector<txn::Lock> ConstraintQueue::TakeParentLocks() {
  std::vector<txn::Lock> locks;
  for (auto& [reference, key] : std::exchange(parents_, {})) {
    const IndexCodec codec(*context_.catalog, *reference->parent, *reference->parent_index);
    locks.push_back(
        {txn::PointRange(ParentEntryOf(codec, *reference, key)), txn::LockMode::kExistence});
  }
  return locks;
}

absl::Status ConstraintQueue::NoteParent(const BoundReference& reference, const Row& before,
                                         const Row* after) {
  using Action = ForeignKey::Action;
  Row key = ValuesAt(before, reference.parent_columns);
  if (std::ranges::any_of(key, &Datum::is_null)) return absl::OkStatus();
  const Action action =
      after != nullptr ? reference.definition->on_update : reference.definition->on_delete;
  if (action == Action::kRestrict) return Add({Kind::kRestrict, &reference}, std::move(key));
  if (action == Action::kNoAction) return Add({Kind::kNoAction, &reference}, std::move(key));
  // The default may be the very key that is going away.
  if (action == Action::kSetDefault) RETURN_IF_ERROR(Add({Kind::kNoAction, &reference}, key));
  if (after == nullptr) return Add({Kind::kDeleteAction, &reference}, std::move(key));
  for (const size_t column : reference.parent_columns) key.push_back((*after)[column]);
  return Add({Kind::kUpdateAction, &reference}, std::move(key));
}

Task<absl::Status> ConstraintQueue::Finish() {
  while (!actions_.empty()) {
    std::vector<Work> round = std::exchange(actions_, {});
    for (Work& work : round) CO_RETURN_IF_ERROR(co_await Act(std::move(work)));
  }
  for (Work& work : checks_) CO_RETURN_IF_ERROR(co_await Check(&work));
  co_return absl::OkStatus();
}

Task<absl::Status> ConstraintQueue::Act(Work work) {
  acted_ = true;
  CO_ASSIGN_OR_RETURN(const PlanPtr plan,
                      PlanActionOnLoop(*context_.catalog, *work.subject.reference,
                                       work.subject.kind == Kind::kUpdateAction));
  ExecutionContext run{.rows = context_.rows,
                       .views = context_.views,
                       .session = context_.session,
                       .catalog = context_.catalog,
                       .memory = context_.memory,
                       .writes = context_.rows,
                       .constraints = this,
                       .is_referential_action = true};
  run.working_tables.push_back(work.keys.get());
  const CursorPtr action = OpenPlan(*plan, &run);
  co_return (co_await action->Next()).status();
}

Task<absl::Status> ConstraintQueue::Check(Work* work) {
  const Subject& subject = work->subject;
  const CheckContext context{.rows = context_.rows,
                             .catalog = context_.catalog,
                             .format = &context_.session->format(),
                             .session = context_.session,
                             .memory = context_.memory};
  // A new child still has the key that was noted, unless a later write has changed it.
  const bool rewritten = acted_ || context_.held_writes != nullptr;
  const bool searches = subject.kind == Kind::kNewChild ? rewritten : subject.kind != Kind::kUnique;
  RowStore orphans(context_.memory);
  for (size_t next = 0; next < work->keys->size();) {
    CO_ASSIGN_OR_RETURN(Batch keys, work->keys->TakeBatch(&next));
    if (subject.kind == Kind::kUnique) {
      CO_ASSIGN_OR_RETURN(
          keys, co_await DuplicatedKeys(context, subject.table, subject.index, std::move(keys)));
    } else if (subject.kind != Kind::kRestrict) {
      CO_ASSIGN_OR_RETURN(keys,
                          co_await KeysWithoutParent(context, subject.reference, std::move(keys)));
    }
    if (searches) {
      for (Row& key : keys) CO_RETURN_IF_ERROR(orphans.Add(std::move(key)));
    } else if (!keys.empty()) {
      CO_RETURN_IF_ERROR(Violated(subject, std::move(keys)));
    }
  }
  const KeySink violated = [&](Batch keys) { return Violated(subject, std::move(keys)); };
  co_return co_await FindChildren(context, subject.reference, &orphans, violated);
}

absl::Status ConstraintQueue::Violated(const Subject& subject, Batch keys) {
  PendingChecks* const pending = context_.rows->pending_checks();
  const FormatOptions& format = context_.session->format();
  if (subject.kind == Kind::kUnique) {
    const PendingChecks::Constraint constraint{subject.table->id, subject.index->name};
    if (pending == nullptr || !pending->IsDeferred(constraint, subject.index->deferral))
      return UniqueViolation(*subject.table, *subject.index, keys.front(), format);
    return pending->Add({.constraint = constraint, .keys = std::move(keys)});
  }
  const BoundReference& reference = *subject.reference;
  const PendingChecks::Constraint constraint{reference.child->id, reference.definition->name};
  const ChangedSide side =
      subject.kind == Kind::kNewChild ? ChangedSide::kChild : ChangedSide::kParent;
  if (pending == nullptr || subject.kind == Kind::kRestrict ||
      !pending->IsDeferred(constraint, reference.definition->deferral))
    return ReferenceViolation(reference, side, keys.front(), format);
  return pending->Add({constraint, reference.parent->id, side, std::move(keys)});
}

}  // namespace sql

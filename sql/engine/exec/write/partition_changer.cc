#include "sql/engine/exec/write/partition_changer.h"

#include <algorithm>
#include <deque>
#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/catalog/layout/across_partitions.h"
#include "sql/engine/catalog/layout/row_id_slices.h"
#include "sql/engine/exec/open_partitions.h"
#include "sql/engine/exec/write/constraint_queue.h"
#include "sql/engine/plan/bind/table_expression.h"
#include "sql/engine/types/internal_error.h"

namespace sql {

using runtime::Task;

PartitionChanger::PartitionChanger(const TableRules* rules, const std::vector<size_t>* assigned,
                                   ExecutionContext* context)
    : rules_(*rules),
      tree_(*rules->partitions),
      assigned_(assigned),
      context_(*context),
      constraints_(rules, context),
      rows_(context->catalog, rules->partitions),
      marker_(context->writes, context->links.marks) {}

absl::StatusOr<RowChanger*> PartitionChanger::ChangerOf(size_t leaf) {
  Leaf& entry = leaves_[leaf];
  const Catalog* catalog = context_.catalog;
  OpenPartitions* const open = context_.partitions;
  const TableId id = tree_.leaves()[leaf].table->id;
  if (HasSchemaChanged(context_)) {
    const Table& known = *rows_.LeafAt(leaf).table;
    ASSIGN_OR_RETURN(const bool is_same, open->HasKeptLayout(known, tree_.table().id));
    if (!is_same && entry.is_open) return PartitionChanged(known);
    if (!entry.is_open) {
      const Catalog& newest = open->KeepPresentCatalog();
      const Table* const present = newest.FindTable(id);
      const bool has_triggers = !known.triggers.empty() || !present->triggers.empty();
      if (!is_same || (has_triggers && present != &known)) {
        catalog = &newest;
        rows_.Redefine(leaf, present);
        entry.changer.reset();
        entry.assigned.clear();
      }
    }
  }
  if (!std::exchange(entry.is_open, true) && open != nullptr) open->Add(id);
  return Bind(leaf, *catalog);
}

absl::StatusOr<RowChanger*> PartitionChanger::Bind(size_t leaf, const Catalog& catalog) {
  Leaf& entry = leaves_[leaf];
  if (entry.changer) return &*entry.changer;
  const auto& [table, columns] = rows_.LeafAt(leaf);
  const runtime::OnLoop on_loop;
  ASSIGN_OR_RETURN(const TableRules* const rules, RulesOf(catalog.unrecorded(), *table));
  RETURN_IF_ERROR(rules->writable);
  for (size_t i = 0; assigned_ != nullptr && i < assigned_->size(); ++i)
    entry.assigned.push_back(columns[(*assigned_)[i]]);
  return &entry.changer.emplace(rules, assigned_ != nullptr ? &entry.assigned : nullptr, &context_);
}

bool PartitionChanger::Precede(Trigger::Event event) const {
  const bool may_move = event == Trigger::kUpdate && !tree_.table().is_union();
  const unsigned events = may_move ? ~unsigned{Trigger::kTruncate} : unsigned{event};
  // A redefined leaf may have triggers, or checks that wait, of which the plan knows nothing.
  return (tree_.preceded_events() & events) != 0 || HasSchemaChanged(context_);
}

Task<absl::StatusOr<bool>> PartitionChanger::FireBefore(const Row* before, Row* after) {
  // The triggers of an insert are those of the leaf that Route() finds.
  if (before == nullptr || !Precede(EventOf(before, after))) co_return true;
  const size_t leaf = tree_.SourceOf(*before);
  CO_ASSIGN_OR_RETURN(RowChanger* const changer, ChangerOf(leaf));
  CO_ASSIGN_OR_RETURN(const Row old, rows_.AsStored(*before));
  if (after == nullptr) co_return co_await changer->FireBefore(&old, nullptr);
  Row stored = rows_.ValuesFor(leaf, *after);
  CO_ASSIGN_OR_RETURN(const bool kept, co_await changer->FireBefore(&old, &stored));
  rows_.TakeValues(leaf, std::move(stored), after);
  co_return kept;
}

absl::StatusOr<PartitionChanger::Routed> PartitionChanger::FindLeaf(const Row& row) {
  RETURN_IF_ERROR(constraints_.CheckBound(row));
  ASSIGN_OR_RETURN(const size_t leaf, tree_.Route(row, *context_.session));
  return InLeaf(leaf, row);
}

Task<absl::StatusOr<PartitionChanger::Routed>> PartitionChanger::AwaitLeaf(const Row* row) {
  CO_RETURN_IF_ERROR(co_await constraints_.AwaitBound(row));
  CO_ASSIGN_OR_RETURN(const size_t leaf, co_await tree_.AwaitRoute(row, context_.session));
  co_return Guarded([&] { return InLeaf(leaf, *row); });
}

absl::StatusOr<PartitionChanger::Routed> PartitionChanger::InLeaf(size_t leaf, const Row& row) {
  Routed routed{.leaf = leaf};
  ASSIGN_OR_RETURN(routed.changer, ChangerOf(routed.leaf));
  routed.stays = !row[tree_.table_oid_column()].is_null() && tree_.SourceOf(row) == routed.leaf;
  if (routed.stays) {
    ASSIGN_OR_RETURN(routed.row, rows_.AsStored(row));
    return routed;
  }
  routed.row = rows_.ValuesFor(routed.leaf, row);
  const Table& table = *rows_.LeafAt(routed.leaf).table;
  const size_t first_key = table.primary().columns.front().column;
  if (!table.columns[first_key].hidden) return routed;
  std::optional<int64_t> id;
  if (++row_ids_ <= kRowsNearWritesMax && HasSlices(table))
    id = context_.rows->locator().NewRowIdNearWrites(table);
  routed.row[first_key] = Datum(id ? *id : context_.session->NewRowId());
  return routed;
}

absl::StatusOr<const RowConstraints*> PartitionChanger::GeneratingSource(const Row& after,
                                                                         const Routed& routed) {
  if (routed.stays || after[tree_.table_oid_column()].is_null()) return nullptr;
  ASSIGN_OR_RETURN(const RowChanger* const source, ChangerOf(tree_.SourceOf(after)));
  return source->rules().generated.empty() ? nullptr : &source->constraints();
}

absl::Status PartitionChanger::PrepareAtOnce(Row* after) {
  return Guarded([&]() -> absl::Status {
    ASSIGN_OR_RETURN(Routed routed, FindLeaf(*after));
    ASSIGN_OR_RETURN(const RowConstraints* const source, GeneratingSource(*after, routed));
    if (source != nullptr) {
      Row left = rows_.ValuesFor(tree_.SourceOf(*after), *after);
      RETURN_IF_ERROR(source->GenerateAtOnce(&left));
      rows_.TakeValues(tree_.SourceOf(*after), std::move(left), after);
      ASSIGN_OR_RETURN(routed, FindLeaf(*after));
    }
    if (!routed.stays) routed.changer->constraints().ClearKept(&routed.row);
    RETURN_IF_ERROR(routed.changer->PrepareAtOnce(&routed.row));
    rows_.Take(routed.leaf, std::move(routed.row), after);
    return absl::OkStatus();
  });
}

Task<absl::StatusOr<std::optional<PartitionChanger::Routed>>> PartitionChanger::Route(
    const Row* before, Row* after) {
  CO_ASSIGN_OR_RETURN(Routed routed, co_await AwaitLeaf(after));
  CO_ASSIGN_OR_RETURN(const RowConstraints* const source, GeneratingSource(*after, routed));
  if (source != nullptr) {
    Row left = rows_.ValuesFor(tree_.SourceOf(*after), *after);
    CO_RETURN_IF_ERROR(co_await source->Generate(&left));
    rows_.TakeValues(tree_.SourceOf(*after), std::move(left), after);
    CO_ASSIGN_OR_RETURN(routed, co_await AwaitLeaf(after));
  }
  if (routed.stays) co_return routed;
  if (before != nullptr) {
    CO_ASSIGN_OR_RETURN(const bool deleted, co_await FireBefore(before, nullptr));
    if (!deleted) co_return std::nullopt;
    // The triggers and checks of the new leaf must not see the row in the old one.
    if (routed.changer->goes_row_by_row(Trigger::kInsert))
      CO_RETURN_IF_ERROR(co_await Remove(before, after));
  }
  CO_ASSIGN_OR_RETURN(const bool kept, co_await routed.changer->FireBefore(nullptr, &routed.row));
  if (kept) co_return routed;
  co_return std::nullopt;
}

Task<absl::Status> PartitionChanger::Remove(const Row* before, const Row* after) {
  const size_t leaf = tree_.SourceOf(*before);
  CO_ASSIGN_OR_RETURN(RowChanger* const changer, ChangerOf(leaf));
  CO_ASSIGN_OR_RETURN(const Row old, rows_.AsStored(*before));
  CO_RETURN_IF_ERROR(changer->CheckUnchanged(old, Trigger::kDelete));
  const Row moved = rows_.ValuesFor(leaf, *after);
  RowChanger::Changes removal = {{.before = &old, .moved_to = &moved}};
  has_removed_ = true;
  marker_.BeginWrite(/*removes=*/true, /*adds=*/false);
  co_return co_await changer->Write(std::move(removal), RowChanger::Pass::kRemovals);
}

Task<absl::Status> PartitionChanger::ReadAhead(const Batch* rows) {
  if (rules_.partition_checks_wait && tree_.KeysWait()) co_return absl::OkStatus();
  std::map<size_t, Batch> by_leaf;
  for (const Row& row : *rows) {
    // A row without a leaf fails when it is its turn.
    const std::optional<size_t> leaf = tree_.Find(row).value_or(std::nullopt);
    if (leaf) by_leaf[*leaf].push_back(rows_.ValuesFor(*leaf, row));
  }
  for (const auto& group : by_leaf) {
    CO_ASSIGN_OR_RETURN(RowChanger* const changer, Bind(group.first, *context_.catalog));
    CO_RETURN_IF_ERROR(co_await changer->ReadAhead(&group.second));
  }
  co_return absl::OkStatus();
}

absl::StatusOr<const Row*> PartitionChanger::KeepAsStored(const Row* row, std::deque<Row>* kept) {
  if (row == nullptr) return row;
  RETURN_IF_ERROR(Guarded([&]() -> absl::Status {
    ASSIGN_OR_RETURN(kept->emplace_back(), rows_.AsStored(*row));
    return absl::OkStatus();
  }));
  return &kept->back();
}

bool PartitionChanger::MayPassKeys(const Runs& runs) {
  const auto removes = [](const RowChanger::Change& change) { return change.before != nullptr; };
  return runs.size() > 1 && std::ranges::any_of(runs, [&](const auto& run) {
           const Table& leaf = *rows_.LeafAt(run.first.second).table;
           return std::ranges::any_of(run.second, removes) &&
                  std::ranges::any_of(leaf.indexes, [&](const Index& index) {
                    return index.unique && !KeysAbove(*context_.catalog, leaf, index).empty();
                  });
         });
}

Task<absl::Status> PartitionChanger::WriteRuns(Runs runs, RowChanger::Pass pass) {
  for (auto& run : runs) {
    CO_ASSIGN_OR_RETURN(RowChanger* const changer, ChangerOf(run.first.second));
    CO_RETURN_IF_ERROR(co_await changer->Write(std::move(run.second), pass));
  }
  co_return absl::OkStatus();
}

Task<absl::Status> PartitionChanger::Write(RowChanger::Changes changes, RowChanger::Pass pass) {
  if (std::exchange(has_removed_, false)) pass = RowChanger::Pass::kAdditions;
  const bool adds = pass != RowChanger::Pass::kRemovals;
  marker_.BeginWrite(pass != RowChanger::Pass::kAdditions, adds);
  struct Move {
    txn::Key from;
    TableId table;
    txn::Key to;
  };
  std::vector<Move> moves;
  std::deque<Row> stored;
  // Each write to a leaf costs a read, and only triggers can tell the order. So without them, all
  // changes belong to run 0.
  Runs by_run_and_leaf;
  const auto add = [&](size_t leaf, const RowChanger::Change& change) {
    size_t run = 0;
    if (tree_.triggered_events() != 0 && !by_run_and_leaf.empty()) {
      const auto [last_run, last_leaf] = by_run_and_leaf.rbegin()->first;
      run = last_leaf == leaf ? last_run : last_run + 1;
    }
    by_run_and_leaf[{run, leaf}].push_back(change);
  };
  for (const RowChanger::Change& change : changes) {
    CO_ASSIGN_OR_RETURN(const Row* const before, KeepAsStored(change.before, &stored));
    CO_ASSIGN_OR_RETURN(const Row* const after, KeepAsStored(change.after, &stored));
    const size_t source = tree_.SourceOf(before != nullptr ? *change.before : *change.after);
    const size_t target = after != nullptr ? tree_.SourceOf(*change.after) : source;
    if (source == target) {
      add(source, {before, after});
    } else {
      const Row& moved = stored.emplace_back(rows_.ValuesFor(source, *change.after));
      add(source, {.before = before, .moved_to = &moved});
      add(target, {.after = after});
      if (adds) {
        moves.push_back({rows_.CodecOf(source).KeyOf(*before), tree_.leaves()[target].table->id,
                         rows_.CodecOf(target).KeyOf(*after)});
      }
    }
    if (adds)
      CO_RETURN_IF_ERROR(
          context_.constraints->NoteMove(*rules_.table, change.before, change.after));
  }
  if (pass == RowChanger::Pass::kBoth && MayPassKeys(by_run_and_leaf)) {
    CO_RETURN_IF_ERROR(co_await WriteRuns(by_run_and_leaf, RowChanger::Pass::kRemovals));
    pass = RowChanger::Pass::kAdditions;
  }
  CO_RETURN_IF_ERROR(co_await WriteRuns(std::move(by_run_and_leaf), pass));
  for (const Move& move : moves)
    CO_RETURN_IF_ERROR(marker_.NoteMove(move.from, move.table, move.to));
  co_return absl::OkStatus();
}

}  // namespace sql

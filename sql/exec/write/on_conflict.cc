#include "sql/exec/write/on_conflict.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/status_macros.h"
#include "sql/exec/step.h"
#include "sql/exec/write/partition_changer.h"
#include "sql/types/error.h"
#include "sql/types/internal_error.h"

namespace sql {

using runtime::Task;

namespace {

absl::Status WrittenTwice() {
  return SqlError({.sqlstate = sqlstate::kCardinalityViolation,
                   .message = "ON CONFLICT DO UPDATE command cannot affect row a second time",
                   .hint =
                       "Ensure that no rows proposed for insertion within the same command have "
                       "duplicate constrained values."});
}

bool IsColumn(const ExpressionPtr& expression, size_t slot) {
  const auto* const column = As<ColumnRef>(expression);
  return column != nullptr && column->slot == slot;
}

}  // namespace

struct OnConflict::Leaf {
  InsertPlan plan;
  std::optional<OnConflict> clause = {};
};

OnConflict::OnConflict(const InsertPlan* plan, RowChanger* changer, ExecutionContext* context)
    : table_(*plan->table),
      rules_(*plan->rules),
      conflict_(*plan->conflict),
      changer_(*changer),
      context_(*context),
      writer_(changer->writer()),
      memory_(context),
      keeps_order_(!plan->returning.empty()),
      marks_updates_(plan->marks_updates) {}

OnConflict::~OnConflict() = default;

bool OnConflict::ExcludesRows() const {
  return conflict_.index != nullptr ? conflict_.index->excludes()
                                    : std::ranges::any_of(table_.indexes, &Index::excludes);
}

// Assigning a column's own value, or the same column of `excluded`, changes nothing.
bool OnConflict::MovesArbiter() const {
  if (!updates()) return false;
  const std::vector<size_t> keys = KeyColumnsOf(*conflict_.index);
  AttributeSet inputs = rules_.Of(*conflict_.index).inputs;
  for (const ComputedColumn& generated : rules_.generated) {
    if (inputs.Has(generated.column) || std::ranges::count(keys, generated.column) > 0)
      AddAttributes(*generated.value, &inputs);
  }
  return std::ranges::any_of(conflict_.columns, [&](size_t column) {
    if (IsColumn(conflict_.update[column], column)) return false;
    return inputs.Has(column) ||
           (std::ranges::count(keys, column) > 0 &&
            !IsColumn(conflict_.update[column], column + table_.columns.size()));
  });
}

absl::StatusOr<OnConflict*> OnConflict::ForLeaf(size_t leaf) {
  if (const auto known = leaves_.find(leaf); known != leaves_.end()) return &*known->second->clause;
  const PartitionTree& tree = changer_.partitions()->tree();
  const auto& [table, columns] = tree.leaves()[leaf];
  ASSIGN_OR_RETURN(RowChanger* const changer, changer_.partitions()->ChangerOf(leaf));
  InsertPlan::Conflict conflict = conflict_;
  if (conflict.index != nullptr) {
    conflict.index = tree.IndexOf(*conflict_.index, leaf);
    if (conflict.index == nullptr)
      return SqlError(sqlstate::kInvalidColumnReference, "a partition lacks the arbiter index");
  }
  conflict.update.assign(updates() ? table->columns.size() : 0, nullptr);
  for (size_t& column : conflict.columns) {
    conflict.update[columns[column]] = tree.OnLeaf(conflict_.update[column], leaf, /*rows=*/2);
    column = columns[column];
  }
  conflict.condition = tree.OnLeaf(conflict.condition, leaf, /*rows=*/2);
  for (ViewCondition& view : conflict.views)
    view.condition = tree.OnLeaf(view.condition, leaf, /*rows=*/2);
  Leaf& added = *(leaves_[leaf] = std::make_unique<Leaf>());
  added.plan = {.table = table,
                .rules = &changer->rules(),
                .conflict = std::move(conflict),
                .marks_updates = marks_updates_};
  OnConflict& clause = added.clause.emplace(&added.plan, changer, &context_);
  clause.root_ = &changer_;
  clause.leaf_ = leaf;
  return &clause;
}

Task<absl::Status> OnConflict::WriteToLeaves(std::vector<Row>* rows) {
  PartitionChanger& partitions = *changer_.partitions();
  const auto leaf_of = [&partitions](const Row& row) { return partitions.tree().SourceOf(row); };
  if (!keeps_order_ && partitions.tree().triggered_events() == 0) {
    std::multimap<size_t, Row> by_leaf;
    for (Row& row : std::exchange(*rows, {})) by_leaf.emplace(leaf_of(row), std::move(row));
    for (auto& [leaf, row] : by_leaf) rows->push_back(std::move(row));
  } else if (!std::ranges::is_sorted(*rows, {}, leaf_of) &&
             (updates() || context_.rows->isolation() == Isolation::kSerializable)) {
    CO_RETURN_IF_ERROR(co_await partitions.ReadAhead(rows));
  }
  const Batch proposed = std::exchange(*rows, {});
  for (size_t next = 0; next < proposed.size();) {
    const size_t leaf = leaf_of(proposed[next]);
    CO_ASSIGN_OR_RETURN(OnConflict* const clause, ForLeaf(leaf));
    const size_t end = clause->GoesRowByRow() ? next + 1 : proposed.size();
    Batch run;
    for (; next < end && leaf_of(proposed[next]) == leaf; ++next) {
      CO_ASSIGN_OR_RETURN(run.emplace_back(), partitions.rows().AsStored(proposed[next]));
    }
    CO_RETURN_IF_ERROR(co_await clause->WriteToTable(&run));
    for (Row& row : run) {
      Row& returned = rows->emplace_back(table_.columns.size());
      if (marks_updates_) {
        returned.push_back(row.back());
        row.pop_back();
      }
      partitions.rows().Take(leaf, std::move(row), &returned);
    }
  }
  co_return absl::OkStatus();
}

absl::Status OnConflict::Capture(const std::vector<TableWriter::Change>& changes) const {
  const PartitionRows& rows = root_->partitions()->rows();
  Row before(root_->rules().table->columns.size());
  Row after = before;
  for (const TableWriter::Change& change : changes) {
    if (change.before != nullptr) rows.TakeValues(leaf_, *change.before, &before);
    rows.TakeValues(leaf_, *change.after, &after);
    RETURN_IF_ERROR(root_->triggers()->Capture(change.before ? &before : nullptr, &after));
  }
  return absl::OkStatus();
}

Task<absl::Status> OnConflict::WriteToTable(std::vector<Row>* rows) {
  const Isolation isolation = context_.rows->isolation();
  if (writer_.index_waits()) CO_RETURN_IF_ERROR(co_await writer_.LearnProposed(rows));
  if (!rows->empty() && ExcludesRows()) {
    CO_ASSIGN_OR_RETURN(const bool excluded,
                        co_await writer_.IsExcluded(&rows->front(), conflict_.index));
    if (excluded) rows->clear();
  }
  // DO NOTHING locks no row that the snapshot has.
  if (isolation != Isolation::kSerializable && !updates()) {
    CO_RETURN_IF_ERROR(co_await writer_.DropVisibleConflicts(rows, conflict_.index));
  }
  CO_RETURN_IF_ERROR(co_await writer_.ReadConflicts(rows));
  CO_ASSIGN_OR_RETURN(Decision decision, Guarded([&] { return Decide(std::move(*rows)); }));
  rows->clear();
  if (isolation == Isolation::kRepeatableRead) {
    CO_RETURN_IF_ERROR(
        co_await context_.rows->LockUnchanged(std::move(decision.conflicts), RowLock::kExclusive));
  }
  std::vector<Row> existing;
  if (!decision.refused.empty()) {
    CO_ASSIGN_OR_RETURN(existing, co_await writer_.ReadRows(decision.refused_by));
  }
  std::vector<const Row*> replaced;  // The old version of each written row; null for an insert.
  size_t inserts = 0;
  size_t updates = 0;
  for (const bool is_insert : decision.is_insert) {
    if (is_insert) {
      rows->push_back(std::move(decision.inserted[inserts++]));
      replaced.push_back(nullptr);
      continue;
    }
    const size_t i = updates++;
    CO_RETURN_IF_ERROR(CheckUnwritten(decision.refused_by[i]));
    CO_ASSIGN_OR_RETURN(std::optional<Row> updated,
                        co_await Updated(&existing[i], std::move(decision.refused[i])));
    if (!updated) continue;
    // A later row of this batch finds the row under its old key, and later batches under the new.
    CO_RETURN_IF_ERROR(NoteWritten(decision.refused_by[i]));
    if (writer_.moves_unique_keys()) CO_RETURN_IF_ERROR(NoteWritten(writer_.KeyOf(*updated)));
    rows->push_back(*std::move(updated));
    replaced.push_back(&existing[i]);
  }
  std::vector<TableWriter::Change> changes;
  for (size_t i = 0; i < rows->size(); ++i) changes.push_back({replaced[i], &(*rows)[i]});
  if (root_ != nullptr && root_->triggers() != nullptr) CO_RETURN_IF_ERROR(Capture(changes));
  CO_RETURN_IF_ERROR(co_await changer_.Write(std::move(changes)));
  for (size_t i = 0; marks_updates_ && i < rows->size(); ++i)
    (*rows)[i].emplace_back(int64_t{replaced[i] != nullptr ? 1 : 0});
  co_return absl::OkStatus();
}

absl::StatusOr<OnConflict::Decision> OnConflict::Decide(std::vector<Row> rows) {
  Decision decision;
  absl::flat_hash_set<txn::Key> claimed;  // Unique keys taken by this batch's inserts.
  for (Row& row : rows) {
    ASSIGN_OR_RETURN(std::optional<txn::Key> there, writer_.ConflictOf(row, conflict_.index));
    if (there) decision.conflicts.push_back(*there);
    if (there && !updates()) continue;
    if (there) {
      decision.refused.push_back(std::move(row));
      decision.refused_by.push_back(*std::move(there));
      decision.is_insert.push_back(false);
      continue;
    }
    if (rows.size() > 1) {
      ASSIGN_OR_RETURN(std::vector<txn::Key> keys, writer_.UniqueKeys(row, conflict_.index));
      const bool again = std::any_of(keys.begin(), keys.end(),
                                     [&](const txn::Key& key) { return claimed.contains(key); });
      if (again && updates()) return WrittenTwice();
      if (again) continue;
      for (txn::Key& key : keys) claimed.insert(std::move(key));
    }
    if (updates()) RETURN_IF_ERROR(NoteWritten(writer_.KeyOf(row)));
    decision.inserted.push_back(std::move(row));
    decision.is_insert.push_back(true);
  }
  return decision;
}

Task<absl::StatusOr<std::optional<Row>>> OnConflict::Updated(const Row* existing, Row refused) {
  Row both = *existing;
  std::move(refused.begin(), refused.end(), std::back_inserter(both));
  if (changer_.has_policies()) CO_RETURN_IF_ERROR(co_await changer_.CheckConflicting(existing));
  for (const auto& [view, condition] : conflict_.views) {
    Evaluator shown(*condition, On(&context_, &both), Evaluator::Use::kFilter);
    if (!shown.Run()) co_await shown.Finish();
    CO_ASSIGN_OR_RETURN(const bool is_shown, shown.TakeIsTrue());
    if (is_shown) continue;
    co_return SqlError(
        sqlstate::kNotInPrerequisiteState,
        absl::StrCat("conflicting row is not visible through view \"", view->name, "\""));
  }
  if (conflict_.condition != nullptr) {
    Evaluator condition(*conflict_.condition, On(&context_, &both), Evaluator::Use::kFilter);
    if (!condition.Run()) co_await condition.Finish();
    CO_ASSIGN_OR_RETURN(const bool holds, condition.TakeIsTrue());
    if (!holds) co_return std::nullopt;
  }
  Row updated = *existing;
  for (const size_t i : conflict_.columns) {
    Evaluator value(*conflict_.update[i], On(&context_, &both));
    if (!value.Run()) co_await value.Finish();
    CO_ASSIGN_OR_RETURN(updated[i], value.TakeValue());
  }
  if (root_ != nullptr && !rules_.bound->Holds(updated).value_or(true)) {
    co_return SqlError(
        {.sqlstate = sqlstate::kFeatureNotSupported,
         .message = "invalid ON UPDATE specification",
         .detail =
             "The result tuple would appear in a different partition than the original tuple."});
  }
  if (changer_.waits(Trigger::kUpdate)) {
    CO_ASSIGN_OR_RETURN(const bool kept, co_await changer_.Prepare(existing, &updated));
    if (!kept) co_return std::nullopt;
  } else {
    CO_RETURN_IF_ERROR(changer_.PrepareAtOnce(&updated));
  }
  CO_RETURN_IF_ERROR(changer_.CheckUnchanged(*existing, Trigger::kUpdate));
  co_return updated;
}

absl::Status OnConflict::NoteWritten(const txn::Key& key) {
  return written_.insert(key).second ? memory_.Take(sizeof(txn::Key) + key.size())
                                     : absl::OkStatus();
}

absl::Status OnConflict::CheckUnwritten(const txn::Key& key) const {
  if (written_.contains(key)) return WrittenTwice();
  if (!context_.rows->has_read_point()) return absl::OkStatus();
  ASSIGN_OR_RETURN(const bool written, context_.rows->IsWrittenAfterReadPoint(key));
  return written ? WrittenTwice() : absl::OkStatus();
}

}  // namespace sql

#include "sql/engine/exec/write/on_conflict.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <utility>

#include "runtime/base/status_macros.h"
#include "sql/engine/exec/spill/kept_buffer.h"
#include "sql/engine/exec/step.h"
#include "sql/engine/exec/write/partition_changer.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/internal_error.h"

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

// Whether an exclusion constraint is among the arbiters. A null `arbiter` stands for all indexes.
bool ArbiterExcludes(const Table& table, const Index* arbiter) {
  return arbiter != nullptr ? arbiter->excludes()
                            : std::ranges::any_of(table.indexes, &Index::excludes);
}

}  // namespace

OnConflict::OnConflict(const InsertPlan* plan, RowChanger* changer, ExecutionContext* context)
    : table_(*plan->table),
      rules_(*plan->rules),
      conflict_(*plan->conflict),
      changer_(*changer),
      context_(*context),
      memory_(context),
      marks_updates_(plan->marks_updates) {}

void OnConflict::Rewind() {
  ClearBuffer(&written_);
  memory_.GiveAll();
  batch_size_ = 0;
}

bool OnConflict::MustGoRowByRow() const {
  if (ArbiterExcludes(table_, conflict_.index) || MovesArbiter()) return true;
  if (rules_.partitions == nullptr) return false;
  if (updates()) {
    // A column of the arbiter may be generated in one partition only.
    return std::ranges::any_of(rules_.partitions->with_own_rules(), [this](const Table* partition) {
      return std::ranges::any_of(conflict_.index->columns, [&](const IndexColumn& key) {
        const Column& column = table_.columns[key.column];
        const std::optional<size_t> own = partition->FindColumn(column.name);
        return !column.generated() && own && partition->columns[*own].generated();
      });
    });
  }
  return conflict_.index == nullptr &&
         std::ranges::any_of(rules_.partitions->leaves(), [](const PartitionTree::Leaf& leaf) {
           return ArbiterExcludes(*leaf.table, nullptr);
         });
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

Task<absl::StatusOr<OnConflict::Findings>> OnConflict::SearchLeaves(const Batch* rows) {
  PartitionChanger& partitions = *changer_.partitions();
  const PartitionTree& tree = partitions.tree();
  std::map<size_t, std::vector<size_t>> positions_by_leaf;
  for (size_t i = 0; i < rows->size(); ++i)
    positions_by_leaf[tree.SourceOf((*rows)[i])].push_back(i);
  // For the order of the triggers, a leaf may get several writes. They share one read.
  if (positions_by_leaf.size() > 1 && tree.triggered_events() != 0 &&
      (updates() || context_.rows->isolation() == Isolation::kSerializable)) {
    CO_RETURN_IF_ERROR(co_await partitions.ReadAhead(rows));
  }
  Findings findings(rows->size());
  for (const auto& group : positions_by_leaf) {
    const size_t leaf = group.first;
    const Index* arbiter =
        conflict_.index != nullptr ? tree.IndexOf(*conflict_.index, leaf) : nullptr;
    if (const Table& table = *partitions.rows().LeafAt(leaf).table;
        arbiter != nullptr && &table != tree.leaves()[leaf].table) {
      const auto found = std::ranges::find(table.indexes, arbiter->parent, &Index::parent);
      arbiter = found != table.indexes.end() ? &*found : nullptr;
    }
    if (conflict_.index != nullptr && arbiter == nullptr)
      co_return SqlError(sqlstate::kInvalidColumnReference, "a partition lacks the arbiter index");
    Batch stored;
    for (const size_t position : group.second) {
      CO_ASSIGN_OR_RETURN(stored.emplace_back(), partitions.rows().AsStored((*rows)[position]));
    }
    CO_ASSIGN_OR_RETURN(RowChanger* const changer, partitions.ChangerOf(leaf));
    CO_ASSIGN_OR_RETURN(Findings found, co_await Search(changer, arbiter, &stored));
    for (size_t i = 0; i < found.size(); ++i) {
      Finding& finding = findings[group.second[i]] = std::move(found[i]);
      if (finding.existing.empty()) continue;
      Row existing = std::exchange(finding.existing, Row(table_.columns.size()));
      partitions.rows().Take(leaf, std::move(existing), &finding.existing);
    }
  }
  CO_RETURN_IF_ERROR(co_await ReadFromOtherLeaves(&findings));
  co_return findings;
}

Task<absl::Status> OnConflict::ReadFromOtherLeaves(Findings* findings) {
  PartitionChanger& partitions = *changer_.partitions();
  std::map<size_t, std::vector<Finding*>> by_leaf;
  for (Finding& finding : *findings) {
    if (finding.leaf) by_leaf[*finding.leaf].push_back(&finding);
  }
  for (const auto& group : by_leaf) {
    std::vector<txn::Key> keys;
    keys.reserve(group.second.size());
    for (const Finding* const finding : group.second) keys.push_back(finding->key);
    CO_ASSIGN_OR_RETURN(RowChanger* const changer, partitions.ChangerOf(group.first));
    CO_ASSIGN_OR_RETURN(Batch rows, co_await changer->writer().ReadRows(std::move(keys)));
    for (size_t i = 0; i < rows.size(); ++i) {
      Row& existing = group.second[i]->existing = Row(table_.columns.size());
      partitions.rows().Take(group.first, std::move(rows[i]), &existing);
    }
  }
  co_return absl::OkStatus();
}

std::optional<size_t> OnConflict::LeafNumberOf(const Table& table) const {
  for (size_t i = 0; rules_.partitions != nullptr && i < rules_.partitions->leaves().size(); ++i) {
    if (rules_.partitions->leaves()[i].table->id == table.id) return i;
  }
  return std::nullopt;
}

Task<absl::StatusOr<OnConflict::Findings>> OnConflict::Search(RowChanger* changer,
                                                              const Index* arbiter,
                                                              const Batch* rows) {
  TableWriter& writer = changer->writer();
  Findings findings(rows->size());
  if (writer.index_waits()) CO_RETURN_IF_ERROR(co_await writer.LearnProposed(rows));
  if (ArbiterExcludes(*changer->rules().table, arbiter)) {
    CO_ASSIGN_OR_RETURN(findings[0].conflicts, co_await writer.IsExcluded(rows->data(), arbiter));
    if (findings[0].conflicts) co_return findings;
  }
  // DO NOTHING locks no row that the snapshot has. But an index that the transaction has built may
  // not fit the snapshot of REPEATABLE READ (TX-ALTERED).
  const Isolation isolation = context_.rows->isolation();
  const bool may_not_fit = isolation == Isolation::kRepeatableRead && context_.catalog->is_draft();
  if (isolation != Isolation::kSerializable && !may_not_fit && !updates()) {
    CO_ASSIGN_OR_RETURN(const std::vector<bool> visible,
                        co_await writer.FindVisibleConflicts(rows, arbiter));
    for (size_t i = 0; i < visible.size(); ++i) findings[i].conflicts = visible[i];
  }
  CO_RETURN_IF_ERROR(co_await SearchWithLocks(changer, arbiter, rows, &findings));
  co_return findings;
}

Task<absl::Status> OnConflict::SearchWithLocks(RowChanger* changer, const Index* arbiter,
                                               const Batch* rows, Findings* findings) const {
  TableWriter* const writer = &changer->writer();
  std::vector<const Row*> open;
  for (size_t i = 0; i < rows->size(); ++i) {
    if (!(*findings)[i].conflicts) open.push_back(&(*rows)[i]);
  }
  CO_RETURN_IF_ERROR(co_await writer->ReadConflicts(open, arbiter));
  std::vector<txn::Key> keys;
  std::vector<Finding*> conflicting;
  CO_RETURN_IF_ERROR(Guarded([&]() -> absl::Status {
    for (const Row* const row : open) {
      Finding& finding = (*findings)[static_cast<size_t>(row - rows->data())];
      ASSIGN_OR_RETURN(std::optional<TableWriter::Conflict> conflict,
                       writer->ConflictOf(*row, arbiter));
      if (conflict && updates() && conflict->table != changer->rules().table) {
        finding.leaf = LeafNumberOf(*conflict->table);
        // The statement cannot update a row outside its table. The insert then fails with 23505.
        if (!finding.leaf) conflict.reset();
      }
      finding.conflicts = conflict.has_value();
      if (conflict) {
        keys.push_back(finding.key = std::move(conflict->key));
        if (!finding.leaf) conflicting.push_back(&finding);
      } else if (batch_size_ > 1) {
        ASSIGN_OR_RETURN(finding.claims, writer->UniqueKeys(*row, arbiter));
      }
    }
    return absl::OkStatus();
  }));
  if (context_.rows->isolation() == Isolation::kRepeatableRead)
    CO_RETURN_IF_ERROR((co_await context_.rows->LockUnchanged(keys, RowLock::kExclusive)).status());
  if (!updates() || conflicting.empty()) co_return absl::OkStatus();
  keys.clear();
  for (const Finding* const finding : conflicting) keys.push_back(finding->key);
  CO_ASSIGN_OR_RETURN(Batch existing, co_await writer->ReadRows(std::move(keys)));
  for (size_t i = 0; i < existing.size(); ++i) conflicting[i]->existing = std::move(existing[i]);
  co_return absl::OkStatus();
}

Task<absl::Status> OnConflict::Write(Batch* rows) {
  Batch proposed = std::exchange(*rows, {});
  batch_size_ = proposed.size();
  auto search = changer_.partitions() != nullptr ? SearchLeaves(&proposed)
                                                 : Search(&changer_, conflict_.index, &proposed);
  CO_ASSIGN_OR_RETURN(const Findings findings, co_await std::move(search));
  std::vector<const Row*> replaced;       // The old version of each row; null for an insert.
  absl::flat_hash_set<txn::Key> claimed;  // The unique keys that this batch's inserts take.
  const auto is_claimed = [&claimed](const txn::Key& key) { return claimed.contains(key); };
  for (size_t i = 0; i < proposed.size(); ++i) {
    const Finding& finding = findings[i];
    if (!finding.conflicts && std::ranges::none_of(finding.claims, is_claimed)) {
      claimed.insert(finding.claims.begin(), finding.claims.end());
      if (updates()) CO_RETURN_IF_ERROR(NoteWritten(changer_.KeyOf(proposed[i])));
      rows->push_back(std::move(proposed[i]));
      replaced.push_back(nullptr);
      continue;
    }
    if (!updates()) continue;
    CO_RETURN_IF_ERROR(finding.conflicts ? CheckUnwritten(finding.key) : WrittenTwice());
    CO_ASSIGN_OR_RETURN(std::optional<Row> updated,
                        co_await Updated(&finding.existing, std::move(proposed[i])));
    if (!updated) continue;
    // A later row of this batch finds the row under its old key, and later batches under the new.
    CO_RETURN_IF_ERROR(NoteWritten(finding.key));
    if (changer_.moves_unique_keys()) CO_RETURN_IF_ERROR(NoteWritten(changer_.KeyOf(*updated)));
    rows->push_back(*std::move(updated));
    replaced.push_back(&finding.existing);
  }
  RowChanger::Changes changes;
  changes.reserve(rows->size());
  for (size_t i = 0; i < rows->size(); ++i) changes.push_back({replaced[i], &(*rows)[i]});
  CO_RETURN_IF_ERROR(co_await changer_.Write(std::move(changes)));
  for (size_t i = 0; marks_updates_ && i < rows->size(); ++i)
    (*rows)[i].emplace_back(int64_t{replaced[i] != nullptr ? 1 : 0});
  co_return absl::OkStatus();
}

Task<absl::StatusOr<std::optional<Row>>> OnConflict::Updated(const Row* existing, Row refused) {
  Row both = *existing;
  std::move(refused.begin(), refused.end(), std::back_inserter(both));
  if (changer_.has_policies()) CO_RETURN_IF_ERROR(co_await changer_.CheckConflicting(existing));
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
  const bool waits = changer_.waits(Trigger::kUpdate);
  if (waits) {
    CO_ASSIGN_OR_RETURN(const bool kept, co_await changer_.FireBefore(existing, &updated));
    if (!kept) co_return std::nullopt;
  }
  CO_ASSIGN_OR_RETURN(const bool stays, co_await changer_.StaysInPartition(&updated));
  if (!stays) {
    co_return SqlError(
        {.sqlstate = sqlstate::kFeatureNotSupported,
         .message = "invalid ON UPDATE specification",
         .detail =
             "The result tuple would appear in a different partition than the original tuple."});
  }
  if (waits) {
    CO_RETURN_IF_ERROR((co_await changer_.Check(existing, &updated)).status());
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
  if (!context_.links.has_read_point()) return absl::OkStatus();
  ASSIGN_OR_RETURN(const bool written, context_.links.IsWrittenAfterReadPoint(key));
  return written ? WrittenTwice() : absl::OkStatus();
}

}  // namespace sql

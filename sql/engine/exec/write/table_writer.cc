#include "sql/engine/exec/write/table_writer.h"

#include <algorithm>
#include <utility>

#include "runtime/base/status_macros.h"
#include "sql/engine/exec/open_partitions.h"
#include "sql/engine/exec/usage_tally.h"
#include "sql/engine/exec/vector_upkeep.h"
#include "sql/engine/exec/write/constraint_queue.h"
#include "sql/engine/exec/write/constraints.h"
#include "sql/engine/exec/write/exclusion_check.h"
#include "sql/engine/expression/terms/inverted_index.h"
#include "sql/engine/plan/write/batch_rules.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/internal_error.h"

namespace sql {

using runtime::Task;

TableWriter::TableWriter(const TableRules* rules, const std::vector<size_t>* assigned,
                         ExecutionContext* context)
    : table_(*rules->table),
      rules_(*rules),
      context_(*context),
      marker_(context->writes, context->links.marks) {
  std::vector<size_t> changing = assigned != nullptr ? *assigned : std::vector<size_t>();
  for (const ComputedColumn& generated : rules->generated) changing.push_back(generated.column);
  changing_ = MaskOfColumns(table_, changing);
  needs_old_rows_ = std::ranges::any_of(rules->parents, [&](const BoundReference& reference) {
    return std::ranges::find_first_of(changing, reference.child_columns) != changing.end();
  });
  parts_.reserve(table_.indexes.size());
  for (const Index& index : table_.indexes) {
    Part& part = parts_.emplace_back(Part{.index = &index,
                                          .codec = rules->codecs[parts_.size()],
                                          .rows = IndexRows(rules->Of(index), context->session),
                                          .primary = &index == &table_.primary()});
    part.touched = assigned == nullptr || IsTouched(part, changing);
    needs_old_rows_ = needs_old_rows_ || part.touched;
    index_waits_ |= part.rows.waits();
    moves_unique_keys_ |= part.touched && (index.unique || part.primary);
  }
  BeginRun();
}

void TableWriter::BeginRun() {
  locked_.BeginRun(context_.writes, context_.links.read_point);
  marker_ = MoveMarker(context_.writes, context_.links.marks);
  for (Part& part : parts_) part.rows.BeginRun(context_.session);
}

void TableWriter::Rewind() {
  run_ = {};
  locked_.Rewind();
  for (Part& part : parts_) {
    part.rows.Rewind();
    part.run = {};
  }
}

// Whether the index depends on an assigned column. In the primary index, only key columns count.
bool TableWriter::IsTouched(const Part& part, const std::vector<size_t>& assigned) const {
  return std::any_of(assigned.begin(), assigned.end(), [&](size_t column) {
    if (!part.primary) return part.codec.Covers({column}) || part.rows.Reads(column);
    return std::any_of(part.index->columns.begin(), part.index->columns.end(),
                       [&](const IndexColumn& key) { return key.column == column; });
  });
}

bool TableWriter::Needs(size_t column) const {
  return std::ranges::any_of(parts_, [&](const Part& part) {
    return (part.primary || part.touched) && IsTouched(part, {column});
  });
}

// Whether uniqueness applies to `row`. By default, keys that contain a null never conflict.
bool TableWriter::IsUniqueIn(const Part& part, const Row& row) {
  if (part.primary || (part.index->unique && part.index->nulls_not_distinct)) return true;
  return part.index->unique &&
         std::none_of(part.index->columns.begin(), part.index->columns.end(),
                      [&](const IndexColumn& column) { return row[column.column].is_null(); });
}

absl::StatusOr<const PeerIndexes*> TableWriter::PeersOf(const Part& part) const {
  if (!table_.partition || part.primary) return nullptr;
  // A routine of the statement may have added a partition.
  const Catalog* const catalog =
      HasSchemaChanged(context_) ? &context_.partitions->KeepPresentCatalog() : context_.catalog;
  if (part.run.catalog_of_peers != catalog) {
    ASSIGN_OR_RETURN(part.run.peers,
                     PeerIndexes::ForWrites(*catalog, table_.id, part.index->id, context_.rows));
    part.run.catalog_of_peers = catalog;
  }
  return part.run.peers->peers().empty() ? nullptr : &*part.run.peers;
}

absl::Status TableWriter::AddPeerKeys(const Part& part, const Row& row,
                                      std::vector<txn::Key>* keys) const {
  ASSIGN_OR_RETURN(const PeerIndexes* const peers, PeersOf(part));
  if (peers != nullptr) peers->AddEntryKeys(ValuesAt(row, KeyColumnsOf(*part.index)), keys);
  return absl::OkStatus();
}

bool TableWriter::MovesRow(const Change& change) const {
  return change.before == nullptr || change.moved_to != nullptr ||
         (change.after != nullptr && KeyOf(*change.before) != KeyOf(*change.after));
}

absl::StatusOr<StoredRow> TableWriter::Encode(const Part& part, const Row& row) const {
  if (!part.primary || copied_.empty() || row.size() <= table_.columns.size())
    return part.codec.Encode(row);
  return part.codec.Rewrite(row, copied_, row.back().text());
}

absl::Status TableWriter::AddEntry(const Part& part, const Change& change, Entries* entries) const {
  Entry entry = {.part = &part, .change = &change};
  if (change.before != nullptr && change.after != nullptr && !part.touched) {
    if (!part.primary) return absl::OkStatus();
    ASSIGN_OR_RETURN(entry.added, Encode(part, *change.after));
    entry.columns = changing_;
    entries->push_back(std::move(entry));
    return absl::OkStatus();
  }
  // An updated row may enter or leave a partial index.
  Row before_place;
  Row after_place;
  ASSIGN_OR_RETURN(const Row* const before, part.rows.Completed(change.before, &before_place));
  ASSIGN_OR_RETURN(const Row* const after, part.rows.Completed(change.after, &after_place));
  if (part.index->inverted) {
    AddInvertedEntries(part, change, {before, after}, entries);
    return absl::OkStatus();
  }
  if (after != nullptr) {
    ASSIGN_OR_RETURN(entry.added, Encode(part, *after));
    entry.is_checked = IsUniqueIn(part, *after);
  }
  if (before != nullptr) entry.removed = part.codec.KeyOf(*before);
  if (before != nullptr && after != nullptr && *entry.removed == entry.added->key) {
    if (!part.primary && part.codec.Encode(*before).value == entry.added->value)
      return absl::OkStatus();
    entry.removed.reset();
    entry.is_checked = false;
  }
  if (after != nullptr && entry.is_checked)
    RETURN_IF_ERROR(AddPeerKeys(part, *after, &entry.in_peers));
  entries->push_back(std::move(entry));
  return absl::OkStatus();
}

void TableWriter::AddInvertedEntries(const Part& part, const Change& change, const Change& rows,
                                     Entries* entries) const {
  const InvertedIndex codec(table_, *part.index);
  const auto keys_of = [&](const Row* row, std::string* value) {
    return row != nullptr ? codec.KeysOf(*row, KeyOf(*row), value) : std::vector<txn::Key>();
  };
  std::string old_value;
  std::string new_value;
  const std::vector<txn::Key> before = keys_of(rows.before, &old_value);
  const std::vector<txn::Key> after = keys_of(rows.after, &new_value);
  for (const txn::Key& key : before) {
    if (new_value == old_value && std::ranges::binary_search(after, key)) continue;
    entries->push_back({.part = &part, .change = &change, .removed = key});
  }
  for (const txn::Key& key : after) {
    if (new_value == old_value && std::ranges::binary_search(before, key)) continue;
    entries->push_back({.part = &part, .change = &change, .added = StoredRow{key, new_value}});
  }
}

Task<absl::Status> TableWriter::LocateVectors(Entries* entries, Pass pass) const {
  for (const Part& part : parts_) {
    if (!part.index->of_vectors()) continue;
    const VectorIndex index(table_, *part.index);
    VectorUpkeep::Changes changes;
    std::vector<txn::Key*> removed;
    const Change* any_change = nullptr;
    for (Entry& entry : *entries) {
      if (entry.part != &part) continue;
      any_change = entry.change;
      if (entry.removed && pass != Pass::kAdditions) removed.push_back(&*entry.removed);
      if (entry.added && !entry.added->value.empty()) ++changes[index.LeafOfKey(entry.added->key)];
    }
    CO_ASSIGN_OR_RETURN(std::vector<txn::Key> addresses,
                        co_await FollowAddresses(context_.writes, &index, removed));
    for (const txn::Key* key : removed) {
      if (const size_t leaf = index.LeafOfKey(*key); leaf >= GrownLeaves::kFirstNumber)
        ++changes[leaf];
    }
    for (txn::Key& key : addresses)
      entries->push_back({.part = &part, .change = any_change, .removed = std::move(key)});
    ReportLeaves(*context_.session, index, changes);
  }
  co_return absl::OkStatus();
}

Task<absl::Status> TableWriter::LearnChanges(const Changes* changes) {
  for (Part& part : parts_) {
    if (!part.rows.waits()) continue;
    std::vector<const Row*> rows;
    for (const Change& change : *changes) {
      if (change.before == nullptr || change.after == nullptr || part.touched)
        rows.insert(rows.end(), {change.before, change.after});
    }
    CO_RETURN_IF_ERROR(co_await part.rows.Learn(IndexRows::kToWrite, std::move(rows)));
  }
  co_return absl::OkStatus();
}

Task<absl::Status> TableWriter::LearnProposed(const std::vector<Row>* proposed) {
  std::vector<const Row*> rows;
  for (const Row& row : *proposed) rows.push_back(&row);
  for (Part& part : parts_) {
    if (!part.rows.waits() || !(part.index->unique || part.index->excludes())) continue;
    CO_RETURN_IF_ERROR(co_await part.rows.Learn(IndexRows::kToFindConflicts, rows));
  }
  co_return absl::OkStatus();
}

Task<absl::Status> TableWriter::Write(Changes changes, Pass pass, bool notes) {
  CO_RETURN_IF_ERROR(rules_.writable);
  if (index_waits_) CO_RETURN_IF_ERROR(co_await LearnChanges(&changes));
  for (size_t i = 0; table_.partition && HasSchemaChanged(context_) && i < changes.size(); ++i) {
    if (changes[i].after == nullptr) continue;
    CO_RETURN_IF_ERROR(co_await context_.partitions->CheckPresentBound(&table_, changes[i].after));
  }
  PackedParts packed;
  if (pass == Pass::kBoth && IsLoad(changes))
    CO_RETURN_IF_ERROR(co_await PackParts(&changes, &packed));
  size_t count = changes.size() * parts_.size();
  for (const Packed& part : packed) count -= part.empty() ? 0 : changes.size();
  Entries entries;
  entries.reserve(count);
  const auto add_entries = [&]() -> absl::Status {
    for (const Change& change : changes) {
      if (context_.batch && MovesRow(change)) return BatchMovesRow();
      for (size_t i = 0; i < parts_.size(); ++i) {
        if (packed.empty() || packed[i].empty())
          RETURN_IF_ERROR(AddEntry(parts_[i], change, &entries));
      }
      if (notes)
        RETURN_IF_ERROR(
            context_.constraints->Note(rules_, change.before, change.after, change.moved_to));
    }
    return absl::OkStatus();
  };
  CO_RETURN_IF_ERROR(Guarded(add_entries));
  if (std::ranges::any_of(table_.indexes, &Index::of_vectors))
    CO_RETURN_IF_ERROR(co_await LocateVectors(&entries, pass));
  std::vector<txn::Key> unchanged;
  if (context_.rows->isolation() != Isolation::kSerializable) {
    CO_RETURN_IF_ERROR(co_await LockChanges(&entries, pass, &unchanged));
  }
  if (changes.size() > 1 && pass == Pass::kBoth) {
    for (Part& part : parts_) CO_RETURN_IF_ERROR(co_await CheckAsRange(&part, &entries));
  }
  if (std::vector<txn::Key> keys = KeepToPass(pass, &entries); !keys.empty()) {
    ForeseeLocks(entries);
    CO_RETURN_IF_ERROR(co_await locked_.Read(std::move(keys)));
  }
  CO_RETURN_IF_ERROR(Guarded([&] { return Check(entries); }));
  // A duplicate key is reported as such, however new it is.
  if (!unchanged.empty()) {
    CO_RETURN_IF_ERROR(
        (co_await context_.rows->LockUnchanged(std::move(unchanged), RowLock::kExclusive))
            .status());
  }
  if (!parts_.empty() && parts_.front().touched)  // A view has no parts.
    marker_.BeginWrite(pass != Pass::kAdditions, pass != Pass::kRemovals);
  CO_RETURN_IF_ERROR(NotePassage(entries));
  // The writes below make the cached reads stale.
  if (!run_.reads_ahead) locked_.Forget();
  for (Entry& entry : entries) {
    if (run_.reads_ahead && entry.added) locked_.Forget(entry.added->key);
    if (run_.reads_ahead && entry.removed) locked_.Forget(*entry.removed);
    if (entry.removed) CO_RETURN_IF_ERROR(context_.writes->Delete(*std::move(entry.removed)));
  }
  for (Entry& entry : entries) {
    if (!entry.added) continue;
    CO_RETURN_IF_ERROR(MarkArrival(entry));
    if (const Index& index = *entry.part->index; index.excludes())
      CO_RETURN_IF_ERROR(context_.constraints->NoteEntry(table_, index, AsEntryRow(*entry.added)));
    auto& [key, value] = *entry.added;
    CO_RETURN_IF_ERROR(context_.writes->Write({std::move(key), std::move(value), entry.columns}));
  }
  if (!packed.empty()) CO_RETURN_IF_ERROR(WritePacked(packed, changes.size()));
  if (pass != Pass::kRemovals) CountChanges(changes);
  co_return absl::OkStatus();
}

absl::Status TableWriter::NotePassage(const Entries& entries) const {
  const auto inserts = [](const Entry& entry) {
    return entry.added && entry.change->before == nullptr;
  };
  const auto deletes = [](const Entry& entry) {
    return entry.part->primary && entry.removed && entry.change->after == nullptr &&
           entry.change->moved_to == nullptr;
  };
  const WriteListener& listener = *context_.links.listener;
  if (std::ranges::any_of(entries, deletes) && listener.RecordsPassingRows(table_)) {
    for (const Entry& entry : entries) {
      if (entry.removed && deletes(entry))
        RETURN_IF_ERROR(listener.RecordIfWritten(table_, *entry.removed));
    }
  }
  if (std::ranges::any_of(entries, inserts)) listener.NoteInsertion(table_.id);
  return absl::OkStatus();
}

std::vector<txn::Key> TableWriter::KeepToPass(Pass pass, Entries* entries) {
  std::vector<txn::Key> keys;
  for (Entry& entry : *entries) {
    if (pass == Pass::kAdditions) entry.removed.reset();
    if (pass == Pass::kRemovals) {
      entry.added.reset();
      entry.is_checked = false;
      entry.in_peers.clear();
    }
    if (entry.is_checked) keys.push_back(entry.added->key);
    for (const txn::Key& key : entry.in_peers) {
      locked_.Forget(key);  // The writer of that partition may have changed it since.
      keys.push_back(key);
    }
  }
  return keys;
}

void TableWriter::CountChanges(const Changes& changes) const {
  if (parts_.empty()) return;  // A view stores nothing.
  const auto inserts = static_cast<uint64_t>(std::ranges::count(changes, nullptr, &Change::before));
  const auto deletes = static_cast<uint64_t>(std::ranges::count(changes, nullptr, &Change::after));
  const uint64_t updates = changes.size() - inserts - deletes;
  CountUse(context_.links.usage, table_, nullptr, Use::kInserts, inserts);
  CountUse(context_.links.usage, table_, nullptr, Use::kDeletes, deletes);
  CountUse(context_.links.usage, table_, nullptr, Use::kUpdates, updates);
  if (std::ranges::none_of(parts_, &Part::touched)) {
    CountUse(context_.links.usage, table_, nullptr, Use::kUpdatesInPlace, updates);
  }
}

absl::Status TableWriter::MarkArrival(const Entry& entry) {
  const Row* const before = entry.change->before;
  if (!entry.part->primary || (before != nullptr && !entry.part->touched)) return absl::OkStatus();
  const txn::Key& key = entry.added->key;
  if (before == nullptr) return marker_.NoteNewKey(key);
  const txn::Key old = KeyOf(*before);
  if (old == key) return absl::OkStatus();
  RETURN_IF_ERROR(marker_.NoteNewKey(key));
  return marker_.NoteMove(old, table_.id, key);
}

Task<absl::Status> TableWriter::ReadAhead(const std::vector<Row>* rows) {
  run_.reads_ahead = true;
  locked_.Forget();
  const auto add_keys = [this](const Row& row, bool with_peers, std::vector<txn::Key>* keys) {
    for (const Part& part : parts_) {
      // A trigger may yet mend a row that has no valid key.
      const auto is_null = [&row](const IndexColumn& key) { return row[key.column].is_null(); };
      if (part.primary && std::ranges::any_of(part.index->columns, is_null)) break;
      const size_t valid = keys->size();
      if (!Guarded([&] { return AddUniqueKeys(part, row, keys); }).ok()) keys->resize(valid);
      if (!with_peers) keys->resize(std::min(keys->size(), valid + 1));
    }
  };
  // A row that conflicts at home may never need the other regions, which may be out of reach.
  std::vector<std::vector<txn::Key>> at_home(rows->size());
  if (Guarded([&] { return SearchesHomeFirst(); }).value_or(false)) {
    std::vector<txn::Key> own;
    for (size_t i = 0; i < rows->size(); ++i) {
      add_keys((*rows)[i], /*with_peers=*/false, &at_home[i]);
      own.insert(own.end(), at_home[i].begin(), at_home[i].end());
    }
    CO_RETURN_IF_ERROR(co_await locked_.Read(std::move(own)));
  }
  const auto is_taken = [this](const txn::Key& key) { return locked_.At(key).has_value(); };
  std::vector<txn::Key> keys;
  for (size_t i = 0; i < rows->size(); ++i) {
    if (std::ranges::none_of(at_home[i], is_taken))
      add_keys((*rows)[i], /*with_peers=*/true, &keys);
  }
  co_return co_await locked_.Read(std::move(keys));
}

// With the removed entries locked, the constraint checks of other transactions wait for this one's
// outcome, as they do in PostgreSQL.
Task<absl::Status> TableWriter::LockChanges(const Entries* entries, Pass pass,
                                            std::vector<txn::Key>* unchanged) const {
  const bool repeatable = context_.rows->isolation() == Isolation::kRepeatableRead;
  const bool action = context_.is_referential_action;
  std::vector<txn::Key> removed;
  for (const Entry& entry : *entries) {
    if (repeatable && entry.is_checked && pass != Pass::kRemovals) {
      unchanged->push_back(entry.added->key);
      unchanged->insert(unchanged->end(), entry.in_peers.begin(), entry.in_peers.end());
    }
    if (pass == Pass::kAdditions || entry.part->index->inverted) continue;
    if (repeatable && action && entry.part->primary && entry.change->before != nullptr)
      unchanged->push_back(KeyOf(*entry.change->before));
    const bool locked_by_delete = entry.part->primary && entry.change->after == nullptr &&
                                  entry.change->moved_to == nullptr && !action;
    if (entry.removed && !locked_by_delete) removed.push_back(*entry.removed);
  }
  if (removed.empty()) co_return absl::OkStatus();
  co_return (co_await context_.rows->Get(std::move(removed), RowLock::kDelete)).status();
}

void TableWriter::ForeseeLocks(const Entries& entries) const {
  if (entries.size() > kForeseenLocksMax) return;
  std::vector<txn::Lock> locks = context_.constraints->TakeParentLocks(entries.size() - 1);
  for (const Entry& entry : entries) {
    if (entry.removed) locks.push_back({txn::PointRange(*entry.removed), txn::LockMode::kDelete});
    if (!entry.added || entry.is_checked) continue;
    locks.push_back({txn::PointRange(entry.added->key), txn::LockMode::kExclusive, entry.columns});
  }
  if (!locks.empty()) context_.links.listener->Foresee(std::move(locks));
}

absl::Status TableWriter::Check(const Entries& entries) {
  for (const Entry& entry : entries) {
    if (entry.removed) locked_.NoteWrite(*entry.removed, false);
  }
  const auto is_taken = [this](const txn::Key& key) { return locked_.At(key).has_value(); };
  for (const Entry& entry : entries) {
    if ((entry.is_checked && is_taken(entry.added->key)) ||
        std::ranges::any_of(entry.in_peers, is_taken)) {
      const Index& index = *entry.part->index;
      Row row = *entry.change->after;
      RETURN_IF_ERROR(entry.part->rows.Complete(&row).status());
      return UniqueViolation(context_.session->catalog(), table_, index,
                             ValuesAt(row, KeyColumnsOf(index)), context_.session->format());
    }
    if (entry.is_checked) locked_.NoteWrite(entry.added->key, true);
  }
  return absl::OkStatus();
}

}  // namespace sql

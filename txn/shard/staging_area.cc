#include "txn/shard/staging_area.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "runtime/base/status_macros.h"
#include "txn/shard/part.h"
#include "txn/shard/shard_records.h"
#include "txn/shard/wire.h"

namespace txn {

absl::Status StagingArea::Restore(storage::View* view) {
  *this = {};
  ASSIGN_OR_RETURN(const std::vector<storage::StateEntry> entries,
                   view->ScanState(StagedKeys(), std::numeric_limits<size_t>::max()));
  for (const storage::StateEntry& entry : entries) {
    ASSIGN_OR_RETURN(const TransactionId id, IdOfKey(entry.key));
    ASSIGN_OR_RETURN(const auto record, wire::Parse<wire::proto::StagedRecord>(entry.value));
    summaries_[id] = {record.parts(), record.next(), record.last_key()};
    summaries_[id].overwritten.insert(record.overwritten().begin(), record.overwritten().end());
  }
  return absl::OkStatus();
}

absl::Status StagingArea::Add(const TransactionId& id, uint64_t number, std::string part,
                              Key last_key, storage::View* view) {
  Key key = PartKey(id, number);
  ASSIGN_OR_RETURN(const std::optional<std::string> stored, view->State(key));
  if (stored || added_.contains(key)) return absl::OkStatus();
  added_.emplace(std::move(key), std::move(part));
  Summary& summary = summaries_[id];
  ++summary.parts;
  if (last_key > summary.last_key) summary.last_key = std::move(last_key);
  changed_.insert(id);
  return absl::OkStatus();
}

void StagingArea::NoteOverwrites(const TransactionId& id, const std::vector<uint64_t>& numbers) {
  if (numbers.empty()) return;
  summaries_.at(id).overwritten.insert(numbers.begin(), numbers.end());
  changed_.insert(id);
}

bool StagingArea::IsLastTakenOverwritten(const TransactionId& id) const {
  const Summary& summary = summaries_.at(id);
  return summary.overwritten.contains(summary.next - 1);
}

absl::StatusOr<std::optional<std::string>> StagingArea::Take(const TransactionId& id,
                                                             storage::View* view) {
  changed_.insert(id);
  Summary& summary = summaries_[id];
  ASSIGN_OR_RETURN(std::optional<storage::StateEntry> part, FindFrom(id, summary.next, view));
  if (!part) {
    summaries_.erase(id);
    return std::nullopt;
  }
  const uint64_t first = std::exchange(summary.next, NumberOfPartKey(part->key) + 1);
  emptied_.push_back({PartKey(id, first), PartKey(id, summary.next)});
  taken_.push_back(std::move(part->key));
  return std::move(part->value);
}

absl::StatusOr<std::optional<storage::StateEntry>> StagingArea::FindFrom(
    const TransactionId& id, uint64_t number, storage::View* view) const {
  const KeyRange keys{PartKey(id, number), PartKey(id, std::numeric_limits<uint64_t>::max())};
  ASSIGN_OR_RETURN(std::vector<storage::StateEntry> stored, view->ScanState(keys, 1));
  const auto added = added_.lower_bound(keys.start);
  if (added != added_.end() && added->first < (stored.empty() ? keys.end : stored[0].key)) {
    return storage::StateEntry{added->first, added->second};
  }
  if (stored.empty()) return std::nullopt;
  return std::move(stored[0]);
}

void StagingArea::Checkpoint(GroupId group, storage::ApplyBatch* batch) const {
  if (!added_.empty()) batch->PutState(group, kPartsFenceKey, "");
  for (const auto& [key, part] : added_) batch->PutState(group, key, part);
  for (const Key& key : taken_) batch->DeleteState(group, key);
  for (const KeyRange& keys : emptied_) batch->MarkDead(storage::StoredState(group, keys));
  for (const TransactionId& id : changed_) {
    const auto summary = summaries_.find(id);
    if (summary == summaries_.end()) {
      batch->DeleteState(group, StagedKey(id));
      continue;
    }
    wire::proto::StagedRecord record;
    record.set_parts(summary->second.parts);
    record.set_next(summary->second.next);
    record.set_last_key(summary->second.last_key);
    for (const uint64_t number : summary->second.overwritten) record.add_overwritten(number);
    batch->PutState(group, StagedKey(id), record.SerializeAsString());
  }
}

void StagingArea::Written() {
  changed_.clear();
  added_.clear();
  taken_.clear();
  emptied_.clear();
}

uint64_t StagingArea::PartsOf(const TransactionId& id) const {
  const auto summary = summaries_.find(id);
  return summary == summaries_.end() ? 0 : summary->second.parts;
}

absl::StatusOr<std::vector<Write>> StagingArea::ReadWrites(const TransactionId& id,
                                                           Timestamp committed,
                                                           storage::View* view) const {
  std::vector<Write> writes;
  std::map<std::pair<Key, uint32_t>, std::string> pieces;
  for (uint64_t next = 0;;) {
    ASSIGN_OR_RETURN(const std::optional<storage::StateEntry> part, FindFrom(id, next, view));
    if (!part) return writes;
    next = NumberOfPartKey(part->key) + 1;
    if (const std::optional<absl::string_view> file = FileOfPart(part->value)) {
      RETURN_IF_ERROR(VisitRowsOfFile(*file, [&](absl::string_view key, absl::string_view value) {
        writes.push_back({Key(key), std::string(value)});
      }));
      continue;
    }
    ASSIGN_OR_RETURN(const std::vector<PartRecord> records, DecodePart(part->value));
    for (const PartRecord& record : records) {
      if (record.kind == PartRecord::Kind::kPiece) {
        pieces[{Key(record.key), record.number}] = std::string(record.value);
        continue;
      }
      Write& write = writes.emplace_back(Write{Key(record.key), std::nullopt});
      if (record.kind == PartRecord::Kind::kDeletion) continue;
      std::string& row = write.value.emplace(record.value);
      for (uint32_t i = 0; i < record.number; ++i) {
        if (const auto staged = pieces.extract({write.key, i})) {
          row += staged.mapped();
        } else {
          RETURN_IF_ERROR(view->AppendPiece(write.key, committed, i, &row));
        }
      }
    }
  }
}

}  // namespace txn

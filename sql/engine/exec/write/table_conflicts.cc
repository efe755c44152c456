// The part of TableWriter that finds the rows with which ON CONFLICT has to deal.
#include <algorithm>
#include <numeric>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "runtime/base/status_macros.h"
#include "sql/engine/exec/write/exclusion_check.h"
#include "sql/engine/exec/write/table_writer.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/internal_error.h"

namespace sql {

using runtime::Task;

absl::StatusOr<bool> TableWriter::SearchesHomeFirst() const {
  const auto is_distant = [this](const PeerIndexes::Peer& peer) {
    return context_.rows->locator().IsDistant(*peer.table);
  };
  for (const Part& part : parts_) {
    ASSIGN_OR_RETURN(const PeerIndexes* const peers, PeersOf(part));
    if (peers != nullptr && std::ranges::any_of(peers->peers(), is_distant))
      return !context_.rows->locator().IsDistant(table_);
  }
  return false;
}

Task<absl::StatusOr<std::vector<bool>>> TableWriter::FindVisibleConflicts(
    const std::vector<Row>* rows, const Index* index) const {
  CO_ASSIGN_OR_RETURN(const bool home_first, Guarded([&] { return SearchesHomeFirst(); }));
  std::vector<bool> conflicts(rows->size());
  for (const bool only_home : {true, false}) {
    if (only_home && !home_first) continue;
    std::vector<txn::Key> keys;
    std::vector<size_t> owners;  // The position of each key's row.
    for (size_t i = 0; i < rows->size(); ++i) {
      if (conflicts[i]) continue;
      const auto list = [&] {
        return only_home ? OwnUniqueKeys((*rows)[i], index) : UniqueKeys((*rows)[i], index);
      };
      CO_ASSIGN_OR_RETURN(std::vector<txn::Key> listed, Guarded(list));
      for (txn::Key& key : listed) keys.push_back(std::move(key));
      owners.resize(keys.size(), i);
    }
    if (keys.empty()) break;
    CO_ASSIGN_OR_RETURN(const txn::Values values,
                        co_await context_.writes->Get(std::move(keys), RowLock::kPlain));
    for (size_t i = 0; i < values.size(); ++i) {
      if (values[i].has_value()) conflicts[owners[i]] = true;
    }
  }
  co_return conflicts;
}

Task<absl::StatusOr<bool>> TableWriter::IsExcluded(const Row* row, const Index* index) const {
  for (const Part& part : parts_) {
    if (!part.index->excludes() || (index != nullptr && part.index != index)) continue;
    Batch entry;
    CO_RETURN_IF_ERROR(Guarded([&]() -> absl::Status {
      Row place;
      ASSIGN_OR_RETURN(const Row* const indexed, part.rows.Completed(row, &place));
      if (indexed != nullptr) entry.push_back(AsEntryRow(part.codec.Encode(*indexed)));
      return absl::OkStatus();
    }));
    const CheckContext check{.rows = context_.writes, .catalog = context_.catalog};
    CO_ASSIGN_OR_RETURN(const Batch conflict,
                        co_await ExcludedEntries(check, &table_, part.index, std::move(entry),
                                                 EntryState::kProposed));
    if (conflict.empty()) continue;
    std::vector<txn::Key> other = {conflict[0][2].text()};
    CO_RETURN_IF_ERROR(
        (co_await context_.rows->LockUnchanged(std::move(other), RowLock::kShared)).status());
    co_return true;
  }
  co_return false;
}

Task<absl::Status> TableWriter::DropConflictsAtHome(std::vector<const Row*>* rows,
                                                    const Index* arbiter) {
  std::vector<std::vector<txn::Key>> deciding;  // The keys of each row in the arbiter.
  std::vector<txn::Key> keys;
  for (const Row* const row : *rows) {
    CO_ASSIGN_OR_RETURN(deciding.emplace_back(),
                        Guarded([&] { return OwnUniqueKeys(*row, arbiter); }));
    keys.insert(keys.end(), deciding.back().begin(), deciding.back().end());
  }
  CO_RETURN_IF_ERROR(co_await locked_.Read(std::move(keys)));
  const auto is_taken = [this](const txn::Key& key) { return locked_.At(key).has_value(); };
  std::vector<const Row*> open;
  for (size_t i = 0; i < rows->size(); ++i) {
    if (std::ranges::none_of(deciding[i], is_taken)) open.push_back((*rows)[i]);
  }
  *rows = std::move(open);
  co_return absl::OkStatus();
}

Task<absl::Status> TableWriter::ReadConflicts(std::vector<const Row*> rows, const Index* arbiter) {
  CO_ASSIGN_OR_RETURN(const bool home_first, Guarded([&] { return SearchesHomeFirst(); }));
  if (home_first) CO_RETURN_IF_ERROR(co_await DropConflictsAtHome(&rows, arbiter));
  std::vector<txn::Key> keys;
  for (const Row* const row : rows) {
    for (const Part& part : parts_) {
      const size_t own = keys.size();
      CO_RETURN_IF_ERROR(Guarded([&] { return AddUniqueKeys(part, *row, &keys); }));
      // The writers of the other partitions may have changed their entries since the last read.
      for (size_t i = own + 1; i < keys.size(); ++i) locked_.Forget(keys[i]);
    }
  }
  co_return co_await locked_.Read(std::move(keys));
}

absl::Status TableWriter::AddUniqueKeys(const Part& part, const Row& row,
                                        std::vector<txn::Key>* keys) const {
  if (!part.primary && !part.index->unique) return absl::OkStatus();
  Row place;
  ASSIGN_OR_RETURN(const Row* const indexed, part.rows.Completed(&row, &place));
  if (indexed == nullptr || !IsUniqueIn(part, *indexed)) return absl::OkStatus();
  keys->push_back(part.codec.KeyOf(*indexed));
  return AddPeerKeys(part, *indexed, keys);
}

absl::StatusOr<std::vector<txn::Key>> TableWriter::UniqueKeys(const Row& row,
                                                              const Index* index) const {
  std::vector<txn::Key> keys;
  for (const Part& part : parts_) {
    if (index == nullptr || part.index == index) RETURN_IF_ERROR(AddUniqueKeys(part, row, &keys));
  }
  return keys;
}

absl::StatusOr<std::vector<txn::Key>> TableWriter::OwnUniqueKeys(const Row& row,
                                                                 const Index* index) const {
  std::vector<txn::Key> keys;
  for (const Part& part : parts_) {
    if (index != nullptr && part.index != index) continue;
    const size_t own = keys.size();
    RETURN_IF_ERROR(AddUniqueKeys(part, row, &keys));
    keys.resize(std::min(keys.size(), own + 1));
  }
  return keys;
}

absl::StatusOr<std::optional<TableWriter::Conflict>> TableWriter::ConflictOf(
    const Row& row, const Index* index) const {
  if (index == nullptr && table_.partition) {
    // After a conflict in any index of this partition, the peers' entries may not have been read.
    ASSIGN_OR_RETURN(std::vector<txn::Key> own, OwnUniqueKeys(row, index));
    for (txn::Key& key : own) {
      if (locked_.At(key).has_value()) return Conflict{std::move(key), &table_};
    }
  }
  std::vector<txn::Key> keys;
  for (const Part& part : parts_) {
    if (index != nullptr && part.index != index) continue;
    keys.clear();
    RETURN_IF_ERROR(AddUniqueKeys(part, row, &keys));
    for (size_t i = 0; i < keys.size(); ++i) {
      const std::optional<std::string>& value = locked_.At(keys[i]);
      if (!value) continue;
      const PeerIndexes::Peer* const peer = i > 0 ? &part.run.peers->peers()[i - 1] : nullptr;
      Conflict conflict{std::move(keys[i]), peer != nullptr ? peer->table : &table_};
      if (part.primary || index == nullptr) return conflict;
      const IndexCodec& codec = peer != nullptr ? peer->codec : part.codec;
      ASSIGN_OR_RETURN(conflict.key, codec.RowKey(conflict.key, *value));
      return conflict;
    }
  }
  return std::nullopt;
}

Task<absl::StatusOr<std::vector<Row>>> TableWriter::ReadRows(std::vector<txn::Key> keys) {
  CO_RETURN_IF_ERROR(co_await locked_.Read(keys));
  std::vector<size_t> all(table_.columns.size());
  std::iota(all.begin(), all.end(), 0);
  std::vector<Row> rows;
  rows.reserve(keys.size());
  for (const txn::Key& key : keys) {
    const std::optional<std::string>& value = locked_.At(key);
    std::optional<Row> row;
    if (value) {
      CO_ASSIGN_OR_RETURN(row, parts_.front().codec.Decode(key, *value, all));
    }
    if (!row) co_return SqlError(sqlstate::kDataCorrupted, "an entry of a unique index has no row");
    rows.push_back(*std::move(row));
  }
  co_return rows;
}

}  // namespace sql

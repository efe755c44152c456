#include "sql/engine/exec/write/peer_indexes.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/plan/definitions/key_libraries.h"
#include "sql/engine/types/internal_error.h"
#include "txn/gateway/snapshots/unread_ranges.h"

namespace sql {

using runtime::Task;

PeerIndexes::PeerIndexes(const Catalog& catalog, const std::vector<TableIndex>& peers) {
  peers_.reserve(peers.size());
  for (const auto& [table, index] : peers)
    peers_.push_back({table, index, IndexCodec(catalog.unrecorded(), *table, *index)});
}

absl::StatusOr<PeerIndexes> PeerIndexes::ForWrites(const Catalog& catalog, TableId leaf,
                                                   IndexId index, RowAccess* rows) {
  const Table* const table = catalog.unrecorded().FindTable(leaf);
  const Index* const own = table != nullptr ? table->FindIndex(index) : nullptr;
  if (own == nullptr) return PeerIndexes(catalog, {});
  const std::vector<TableIndex> above = KeysAbove(catalog, *table, *own);
  if (above.empty()) return PeerIndexes(catalog, {});
  const runtime::OnLoop on_loop;
  RETURN_IF_ERROR(rows->locator().Reach(above.back().table->id));
  const std::vector<TableIndex> peers = PeersOf(catalog, *table, *own);
  for (const TableIndex& peer : peers)
    RETURN_IF_ERROR(CheckKeysAreCurrent(*peer.table, *peer.index));
  return PeerIndexes(catalog, peers);
}

void PeerIndexes::AddEntryKeys(const Row& key, std::vector<txn::Key>* entries) const {
  for (const Peer& peer : peers_) entries->push_back(peer.codec.WithPrefix(key).start);
}

Task<absl::StatusOr<std::vector<PeerIndexes::Match>>> PeerIndexes::Find(RowAccess* rows,
                                                                        const Batch* keys,
                                                                        RowLock lock) const {
  constexpr size_t kEntriesPerRead = 8 * kBatchRows;
  std::vector<Match> matches;
  if (peers_.empty()) co_return matches;
  if (peers_.front().index->deferrable()) co_return co_await FindInRanges(rows, keys, lock);
  for (size_t next = 0; next < keys->size();) {
    const size_t first = next;
    std::vector<txn::Key> entries;
    CO_RETURN_IF_ERROR(Guarded([&] {
      while (next < keys->size() && entries.size() < kEntriesPerRead)
        AddEntryKeys((*keys)[next++], &entries);
    }));
    CO_ASSIGN_OR_RETURN(txn::Values values, co_await rows->Get(entries, lock));
    for (size_t i = 0; i < entries.size(); ++i) {
      std::optional<std::string>& value = values[i];
      if (!value) continue;
      matches.push_back({.key = first + i / peers_.size(),
                         .peer = i % peers_.size(),
                         .entry = {std::move(entries[i]), *std::move(value)}});
    }
  }
  co_return matches;
}

// The index of a deferrable constraint has the primary key in the key of each entry.
Task<absl::StatusOr<std::vector<PeerIndexes::Match>>> PeerIndexes::FindInRanges(
    RowAccess* rows, const Batch* keys, RowLock lock) const {
  constexpr size_t kRangesPerRead = 256;
  const size_t probes = keys->size() * peers_.size();
  std::vector<Match> matches;
  for (size_t first = 0; first < probes; first += kRangesPerRead) {
    std::vector<txn::KeyRange> ranges;
    CO_RETURN_IF_ERROR(Guarded([&] {
      for (size_t i = first; i < std::min(first + kRangesPerRead, probes); ++i)
        ranges.push_back(peers_[i % peers_.size()].codec.WithPrefix((*keys)[i / peers_.size()]));
    }));
    for (txn::UnreadRanges unread(std::move(ranges)); !unread.done();) {
      std::vector<txn::ScanQuery> queries = unread.NextQueries(kRangesPerRead, /*rows_max=*/1);
      CO_ASSIGN_OR_RETURN(std::vector<txn::ScanPage> pages,
                          co_await rows->ScanEach(std::move(queries), lock, nullptr));
      for (txn::ScanPage& page : pages) {
        const size_t range = unread.Advance(&page);
        if (page.rows.empty()) continue;
        unread.Finish(range);
        const size_t probe = first + range;
        matches.push_back(
            {probe / peers_.size(), probe % peers_.size(), std::move(page.rows.front())});
      }
    }
  }
  co_return matches;
}

std::vector<TableIndex> CurrentPeersOf(const Catalog& catalog, const Table& leaf,
                                       const Index& index) {
  std::vector<TableIndex> peers = PeersOf(catalog, leaf, index);
  std::erase_if(peers, [](const TableIndex& peer) { return IsOutdated(*peer.table, *peer.index); });
  return peers;
}

}  // namespace sql

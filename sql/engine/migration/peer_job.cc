#include "sql/engine/migration/peer_job.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/exec/write/constraints.h"
#include "sql/engine/exec/write/index_rows.h"
#include "sql/engine/exec/write/peer_indexes.h"
#include "sql/engine/plan/definitions/key_libraries.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/internal_error.h"
#include "txn/gateway/gateway.h"
#include "txn/gateway/snapshots/range_reader.h"

namespace sql {

using runtime::Task;

namespace {

class PeerJob final : public RowJob {
 public:
  PeerJob(const PeerComparison& comparison, const RowJobContext& context, txn::Gateway* gateway)
      : context_(context),
        gateway_(gateway),
        own_(*context.after, {comparison.own}),
        peers_(*context.after, comparison.peers) {}

  absl::Status Bind() {
    for (const PeerIndexes* const indexes : {&own_, &peers_}) {
      for (const PeerIndexes::Peer& peer : indexes->peers()) {
        ASSIGN_OR_RETURN(IndexRows keys, IndexRows::Make(*context_.after, *peer.table, *peer.index,
                                                         context_.session.get()));
        sides_.push_back({&peer, TableRows(*context_.after, *peer.table), std::move(keys)});
      }
    }
    return absl::OkStatus();
  }

  const RowJobContext& context() const override { return context_; }
  std::vector<const Table*> inputs() const override {
    std::vector<const Table*> tables;
    tables.reserve(sides_.size());
    for (const Side& side : sides_) tables.push_back(side.of->table);
    return tables;
  }
  txn::KeyRange range() const override { return sides_.front().rows.range(); }
  void RunOnline(uint64_t /*claim*/) override { online_ = true; }

  Task<absl::StatusOr<Entries>> Add(RowAccess* source, std::vector<txn::ScannedRow> rows) override {
    for (size_t side = 0; side < sides_.size(); ++side) {
      CO_ASSIGN_OR_RETURN(const Batch keys, co_await KeysOf(&sides_[side], &rows));
      if (!keys.empty()) CO_RETURN_IF_ERROR(co_await Compare(source, side, &keys));
    }
    co_return Entries();
  }
  Task<absl::Status> Store(RowAccess* /*target*/, const Entries* /*entries*/) const override {
    co_return absl::OkStatus();
  }
  Task<absl::StatusOr<std::vector<txn::Key>>> Retract(
      RowAccess* /*source*/, std::vector<txn::ScannedRow> /*rows*/) override {
    co_return std::vector<txn::Key>();
  }

 private:
  struct Side {
    const PeerIndexes::Peer* of = nullptr;
    TableRows rows;
    IndexRows keys;
  };

  // Returns the unique keys of the side's rows in `stored`. A row that the index leaves out, or
  // whose key may repeat because of a null, gives none.
  static Task<absl::StatusOr<Batch>> KeysOf(Side* side, const std::vector<txn::ScannedRow>* stored);
  Task<absl::Status> Compare(RowAccess* source, size_t side, const Batch* keys);
  absl::Status Duplicated(const Row& key) const;

  const RowJobContext context_;
  txn::Gateway* const gateway_;
  const PeerIndexes own_;
  const PeerIndexes peers_;
  std::deque<Side> sides_;  // The side of `own_`, and then one for each of `peers_`.
  bool online_ = false;
};

Task<absl::StatusOr<Batch>> PeerJob::KeysOf(Side* side,
                                            const std::vector<txn::ScannedRow>* stored) {
  CO_ASSIGN_OR_RETURN(Batch rows, side->rows.DecodeAll(*stored));
  const Index& index = *side->of->index;
  const std::vector<size_t> columns = KeyColumnsOf(index);
  Batch keys;
  for (Row& row : rows) {
    if (side->keys.waits()) {
      CO_RETURN_IF_ERROR(
          co_await side->keys.Learn(IndexRows::kToWrite, std::vector<const Row*>(1, &row)));
    }
    CO_ASSIGN_OR_RETURN(const bool included, Guarded([&] { return side->keys.Complete(&row); }));
    if (!included) continue;
    Row key = ValuesAt(row, columns);
    if (index.nulls_not_distinct || std::ranges::none_of(key, &Datum::is_null))
      keys.push_back(std::move(key));
  }
  co_return keys;
}

// An online build writes its entries after its snapshot, so the search needs a newer one. An entry
// may then be older or newer than `source`, and counts only if its row has the key there.
Task<absl::Status> PeerJob::Compare(RowAccess* source, size_t side, const Batch* keys) {
  std::unique_ptr<txn::ReadOnly> present;
  std::optional<SnapshotRows> newest;
  if (online_) {
    present = gateway_->BeginReadOnly(txn::ReadBound::Strong());
    newest.emplace(present.get());
  }
  const PeerIndexes& others = side == 0 ? peers_ : own_;
  RowAccess* const entries = newest ? &*newest : source;
  CO_ASSIGN_OR_RETURN(const std::vector<PeerIndexes::Match> matches,
                      co_await others.Find(entries, keys, RowLock::kShared));
  for (const PeerIndexes::Match& match : matches) {
    Side& other = sides_[side == 0 ? match.peer + 1 : 0];
    const IndexCodec& codec = other.of->codec;
    CO_ASSIGN_OR_RETURN(txn::Key row_key, codec.RowKey(match.entry.key, match.entry.value));
    CO_ASSIGN_OR_RETURN(txn::Values found, co_await source->Get({row_key}, RowLock::kShared));
    if (!found.front()) continue;
    const std::vector<txn::ScannedRow> row = {{std::move(row_key), *std::move(found.front())}};
    CO_ASSIGN_OR_RETURN(const Batch its, co_await KeysOf(&other, &row));
    if (!its.empty() && codec.WithPrefix(its.front()).Contains(match.entry.key))
      co_return Duplicated((*keys)[match.key]);
  }
  co_return absl::OkStatus();
}

absl::Status PeerJob::Duplicated(const Row& key) const {
  const PeerIndexes::Peer& own = own_.peers().front();
  const TableIndex origin = KeysAbove(*context_.after, *own.table, *own.index).back();
  ErrorReport report = ReportOf(UniqueViolation(*context_.after, *origin.table, *origin.index, key,
                                                context_.session->format()));
  report.message = absl::StrCat("could not create unique index \"", origin.index->name, "\"");
  report.detail =
      absl::StrCat(absl::StripSuffix(report.detail, "already exists."), "is duplicated.");
  return SqlError(std::move(report));
}

// Whether the index has had its entries, and was attached to a key of `origin`, before the change.
bool WasCompared(const Catalog& before, const Table& old, IndexId id, TableId origin) {
  const Index* const index = old.FindIndex(id);
  return index != nullptr &&
         std::ranges::any_of(KeysAbove(before, old, *index),
                             [origin](const TableIndex& key) { return key.table->id == origin; });
}

}  // namespace

std::vector<PeerComparison> ComparisonsAfter(const CatalogChanges& changes, const Catalog& before,
                                             const Catalog& after) {
  std::set<TableId> leaves;
  for (const auto& change : changes) {
    const Table* const table = after.FindTable(change.first);
    if (table == nullptr || !table->partition) continue;
    for (const Table* const below : after.TreeOf(*table)) {
      if (!below->partitioning) leaves.insert(below->id);
    }
  }
  std::vector<PeerComparison> comparisons;
  std::set<std::pair<TableId, IndexId>> later;
  for (const TableId id : leaves) {
    const Table& leaf = *after.FindTable(id);
    const Table* const old = before.FindTable(id);
    for (const Index& index : leaf.indexes) {
      const std::vector<TableIndex> above = KeysAbove(after, leaf, index);
      if (old == nullptr || above.empty() ||
          WasCompared(before, *old, index.id, above.back().table->id))
        continue;
      // An outdated peer is compared when it is rebuilt.
      comparisons.push_back({{&leaf, &index}, CurrentPeersOf(after, leaf, index)});
      later.emplace(id, index.id);
    }
  }
  for (PeerComparison& comparison : comparisons) {
    later.erase({comparison.own.table->id, comparison.own.index->id});
    std::erase_if(comparison.peers, [&later](const TableIndex& peer) {
      return later.contains({peer.table->id, peer.index->id});
    });
  }
  return comparisons;
}

absl::StatusOr<std::unique_ptr<RowJob>> MakePeerJob(const PeerComparison& comparison,
                                                    const RowJobContext& context,
                                                    txn::Gateway* gateway) {
  auto job = std::make_unique<PeerJob>(comparison, context, gateway);
  RETURN_IF_ERROR(job->Bind());
  return job;
}

Task<absl::Status> CompareWithPeers(const Table* leaf, RowJobContext context, RowAccess* rows) {
  for (const Index& index : leaf->indexes) {
    const std::vector<TableIndex> above = KeysAbove(*context.after, *leaf, index);
    if (above.empty()) continue;
    CO_RETURN_IF_ERROR(rows->locator().Reach(above.back().table->id));
    const PeerComparison comparison{{leaf, &index}, PeersOf(*context.after, *leaf, index)};
    for (const TableIndex& peer : comparison.peers)
      CO_RETURN_IF_ERROR(CheckKeysAreCurrent(*peer.table, *peer.index));
    CO_ASSIGN_OR_RETURN(const std::unique_ptr<RowJob> job,
                        MakePeerJob(comparison, context, /*gateway=*/nullptr));
    txn::RangeReader reader(rows, {.range = job->range()}, RowLock::kShared);
    while (!reader.done()) {
      CO_ASSIGN_OR_RETURN(std::vector<txn::ScannedRow> page, co_await reader.Next());
      CO_RETURN_IF_ERROR((co_await job->Add(rows, std::move(page))).status());
    }
  }
  co_return absl::OkStatus();
}

}  // namespace sql

#include "simulation/nodes/servers/schema_leftovers.h"

#include <algorithm>
#include <memory>
#include <optional>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "simulation/nodes/servers/server_node.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/records/removals.h"
#include "sql/engine/session/database.h"
#include "txn/gateway/snapshots/range_reader.h"

namespace simulation {

using runtime::Task;

namespace {

// Long enough for a claim to expire and for two sweeps.
constexpr int kCleanUpSeconds = 120;

Task<absl::Status> CheckKeysOf(const sql::Table* table, txn::Gateway* gateway) {
  const std::unique_ptr<txn::ReadOnly> reads = gateway->BeginReadOnly(txn::ReadBound::Strong());
  const storage::Key anchors = sql::IndexPrefix(table->id, sql::kNoIndex) + "!";  // SC-REGION
  txn::RangeReader rows(reads.get(), {.range = sql::TableRange(table->id)});
  while (!rows.done()) {
    CO_ASSIGN_OR_RETURN(const std::vector<txn::ScannedRow> page, co_await rows.Next());
    for (const txn::ScannedRow& row : page) {
      const auto owns = [&](const sql::Index& index) {
        return row.key.starts_with(sql::IndexPrefix(table->id, index.id));
      };
      if (std::ranges::any_of(table->indexes, owns) || row.key.starts_with(anchors)) continue;
      co_return absl::DataLossError(absl::StrCat("key ", absl::BytesToHexString(row.key), " of ",
                                                 table->name, " belongs to no index"));
    }
  }
  co_return absl::OkStatus();
}

// Finds the keys of objects that were dropped, or never published. It skips the tables with
// dedicated shards, because no shard covers the keys between them.
Task<absl::Status> CheckOwnersOfKeys(const sql::Catalog* catalog, txn::Gateway* gateway) {
  const std::unique_ptr<txn::ReadOnly> reads = gateway->BeginReadOnly(txn::ReadBound::Strong());
  const storage::Key end = sql::FoundingRanges(1).front().end;
  for (storage::Key start = sql::TableRange(sql::TableId(0)).end; start < end;) {
    txn::RangeReader rows(reads.get(), {.range = {start, end}, .rows_max = 1});
    CO_ASSIGN_OR_RETURN(const std::vector<txn::ScannedRow> first, co_await rows.NextFilled());
    if (first.empty()) break;
    const storage::Key& key = first.front().key;
    if (catalog->Find(sql::TableOfKey(key)) == nullptr) {
      co_return absl::DataLossError(
          absl::StrCat("key ", absl::BytesToHexString(key), " belongs to no object"));
    }
    start = sql::TableRange(sql::TableOfKey(key)).end;
  }
  co_return absl::OkStatus();
}

Task<absl::Status> CheckLeftovers(server::Node* node) {
  CO_ASSIGN_OR_RETURN(const auto catalog, co_await node->front().database().NewestCatalog());
  for (const auto* table : catalog->tables()) {
    if (table->indexes.empty()) continue;
    if (table->build_claim != 0) co_return absl::DataLossError(table->name + " has a claim");
    CO_RETURN_IF_ERROR(co_await CheckKeysOf(table, &node->gateway()));
  }
  CO_RETURN_IF_ERROR(co_await CheckOwnersOfKeys(catalog.get(), &node->gateway()));
  CO_ASSIGN_OR_RETURN(const auto removals, co_await sql::ReadRemovals(&node->gateway()));
  co_return removals.empty() ? absl::OkStatus() : absl::DataLossError("a removal is pending");
}

Task<void> ReportLeftovers(server::Node* node, std::shared_ptr<absl::Status> report) {
  *report = co_await CheckLeftovers(node);
}

}  // namespace

void DemandNoLeftovers(simulated::Universe* universe, runtime::NodeId asked) {
  const auto report = std::make_shared<absl::Status>(absl::UnavailableError("no answer"));
  for (int second = 0; second < kCleanUpSeconds; ++second) {
    if (report->ok() || !universe->violation().ok()) return;
    ServerNode* const server = FindServerNode(universe->node(asked));
    if (server != nullptr && server->node() != nullptr) {
      server->SpawnWhileOpen(ReportLeftovers(server->node(), report));
    }
    universe->RunFor(std::chrono::seconds(1));
  }
  universe->Fail(absl::StrCat("SC-CLAIM: a schema change is not cleaned up: ", report->message()));
}

}  // namespace simulation

#include "server/sharding/local_tables.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <iterator>
#include <memory>
#include <utility>

#include "runtime/tasks/run_on.h"
#include "runtime/tasks/sleep.h"
#include "sql/engine/catalog/layout/local_reads.h"
#include "storage/key_space.h"
#include "txn/gateway/gateway.h"

namespace server {
namespace {

using Ranges = std::vector<storage::KeyRange>;

constexpr runtime::Duration kPassOnEvery = std::chrono::milliseconds(500);

Ranges RangesOfIds(const std::vector<uint64_t>& tables) {
  Ranges ranges(tables.size());
  std::ranges::transform(tables, ranges.begin(), storage::IdRange);
  return ranges;
}

runtime::Task<bool> TellGateway(txn::Gateway* gateway, Ranges common) {
  gateway->SetCommonKeys(std::move(common));
  co_return true;
}

}  // namespace

runtime::Task<void> PassOnLocalReads(sql::VersionedCatalog* catalogs,
                                     const shardmaster::ShardMaster* master,
                                     cluster::ShardLoops* loops,
                                     std::vector<shardmaster::ClientGateway> clients) {
  uint64_t version = 0;
  Ranges declared;
  Ranges common;
  while ((co_await runtime::SleepFor(kPassOnEvery)).ok()) {
    const bool had_none = declared.empty() && common.empty();
    const std::shared_ptr<const sql::Catalog> catalog = catalogs->LastKnown();
    if (std::exchange(version, catalog->version()) != catalog->version())
      declared = sql::RangesWithLocalReads(*catalog);
    // The gateways know the declared tables from their own catalogs.
    if (Ranges chosen = RangesOfIds(master->common_tables()); chosen != common) {
      common = std::move(chosen);
      for (const shardmaster::ClientGateway& client : clients)
        co_await runtime::RunOn(client.loop, TellGateway(client.gateway, common));
    }
    Ranges all;
    std::ranges::set_union(declared, common, std::back_inserter(all), {}, &storage::KeyRange::start,
                           &storage::KeyRange::start);
    if (had_none && all.empty()) continue;
    // Unchanged ranges are passed on too, because a loop may have opened since.
    co_await loops->OnEach([&all](cluster::ShardLoop* loop) {
      loop->shards().SetLocalReads(all);
      return true;
    });
  }
}

}  // namespace server

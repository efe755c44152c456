// sql-liveness: all nodes hold leases of two lengths, and take away those that have ended. One node
// freezes for longer than both, and other faults follow. No holder ever counts on a lease beyond
// the commit that took it away (LV-RECORD), and all leases end after their holders.
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <tuple>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/experiments.h"
#include "simulation/nodes/scenarios/scenario_list.h"
#include "simulation/nodes/servers/server_cluster.h"
#include "simulation/protocol/paxos/paxos_harms.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/liveness/node_lease.h"
#include "sql/engine/session/database.h"
#include "storage/key_encoding.h"

namespace simulation {

using runtime::Task;
using runtime::Timestamp;
using namespace std::chrono_literals;

namespace {

class LeaseHolders {
 public:
  LeaseHolders(simulated::Universe* universe, int nodes) : universe_(*universe), nodes_(nodes) {}

  // Visits the nodes in turn. After Finish(), it returns once no lease is left.
  Task<absl::Status> Operate() {
    for (int turn = 0; !all_gone_; ++turn) {
      const runtime::NodeId id(static_cast<uint32_t>(turn % nodes_ + 1));
      ServerNode* const server = FindServerNode(universe_.node(id));
      if (server != nullptr && server->node() != nullptr) {
        sql::LoopShared* const node = &server->node()->front().database().core();
        if (!finishing_ && (turn < nodes_ || universe_.random().Chance(0.3))) {
          server->SpawnWhileOpen(Hold(node));
        }
        server->SpawnWhileOpen(TakeEnded(node));
      }
      CO_RETURN_IF_ERROR(co_await runtime::SleepFor(500ms));
    }
    co_return absl::OkStatus();
  }

  void Finish() { finishing_ = true; }

 private:
  struct Fate {
    sql::LeaseTerms terms;
    Timestamp counted_on = Timestamp::Min();  // The latest end that the holder was told.
    Timestamp taken = Timestamp::Max();       // The commit that took the lease away.
  };

  // No lock names these rows, so only this scenario touches them.
  static constexpr sql::SystemRows kRows = sql::SystemRows::kAdvisoryLeases;

  static Task<absl::Status> Put(txn::Key key, sql::NodeLease* lease, sql::LeaseMark mark,
                                txn::Transaction* transaction) {
    CO_ASSIGN_OR_RETURN(const txn::Values found,
                        co_await transaction->Get({key}, txn::LockMode::kExclusive));
    if (lease->written().is_set() && !found.front()) co_return absl::NotFoundError("it was taken");
    co_return transaction->Put(key, sql::EncodeLeaseMark(mark));
  }

  static Task<absl::Status> Delete(const txn::ScannedRow* row, txn::Transaction* transaction) {
    CO_ASSIGN_OR_RETURN(const txn::Values found,
                        co_await transaction->Get({row->key}, txn::LockMode::kExclusive));
    if (found.front() != row->value) co_return absl::NotFoundError("the row has changed");
    co_return transaction->Delete(row->key);
  }

  // The holder is slow to write its lease again, so that the renewal loop often acts first.
  Task<void> Hold(sql::LoopShared* node) {
    runtime::Random& random = universe_.random();
    const txn::Key key = sql::SystemKey(kRows, fates_.size());
    Fate& fate = fates_[key];
    fate.terms = random.Chance(0.5) ? sql::LeaseTerms{3s, 500ms} : sql::LeaseTerms{6s, 2s};
    sql::NodeLease lease(&node->liveness(), &node->gateway(), fate.terms);
    const sql::NodeLease::Store store = std::bind_front(Put, key, &lease);
    if (!(co_await lease.Write(store)).ok()) co_return;
    for (int64_t ticks = random.Uniform(30, 60); ticks > 0 && !finishing_; --ticks) {
      if (!(co_await runtime::SleepFor(200ms)).ok()) co_return;
      fate.counted_on = lease.until();
      Judge(fate);
      if (lease.kept() || !random.Chance(0.3)) continue;
      if (absl::IsNotFound(co_await lease.Write(store))) {
        node->world().experiments().Probe("sql.lease_lost");
        co_return;
      }
    }
  }

  Task<void> TakeEnded(sql::LoopShared* node) { std::ignore = co_await TryTakeEnded(node); }

  Task<absl::Status> TryTakeEnded(sql::LoopShared* node) {
    txn::Gateway& gateway = node->gateway();
    const bool finishing = finishing_;
    const std::unique_ptr<txn::ReadOnly> snapshot = gateway.BeginReadOnly({});
    const txn::ScanQuery query{.range = storage::PrefixRange(sql::SystemPrefix(kRows))};
    CO_ASSIGN_OR_RETURN(const txn::ScanPage page, co_await snapshot->Scan(query));
    if (finishing && page.rows.empty() && !page.rest) all_gone_ = true;
    for (const txn::ScannedRow& row : page.rows) {
      Fate& fate = fates_.at(row.key);
      CO_ASSIGN_OR_RETURN(const sql::LeaseMark mark, sql::DecodeLeaseMark(row.value));
      CO_ASSIGN_OR_RETURN(
          const bool ended,
          co_await sql::HasLeaseEnded(&gateway, &node->catalogs().truetime(), mark, fate.terms));
      if (!ended) continue;
      CO_ASSIGN_OR_RETURN(fate.taken, co_await gateway.Run(std::bind_front(Delete, &row)));
      Judge(fate);
    }
    co_return absl::OkStatus();
  }

  void Judge(const Fate& fate) {
    if (fate.counted_on < fate.taken) return;
    universe_.Fail(absl::StrCat("LV-RECORD: a holder counts on its lease for ",
                                (fate.counted_on - fate.taken).count(),
                                " ns after another node has taken it away"));
  }

  simulated::Universe& universe_;
  const int nodes_;
  std::map<txn::Key, Fate> fates_;  // It only grows, so references into it stay valid.
  bool finishing_ = false;
  bool all_gone_ = false;
};

}  // namespace

void RunSqlLivenessScenario(simulated::Universe* universe) {
  ServerCluster cluster(universe);
  LeaseHolders holders(universe, cluster.nodes());
  cluster.Open();
  cluster.Begin(holders.Operate());
  universe->RunFor(4s);
  simulated::NodeWorld& frozen = universe->node(
      runtime::NodeId(static_cast<uint32_t>(universe->random().Uniform(1, cluster.nodes()))));
  frozen.Pause();
  universe->RunFor(12s);
  frozen.Resume();
  universe->RunFor(3s);
  cluster.Chaos(AllOf({ProcessHarms(universe), ClockHarms(universe), NetworkHarms(universe),
                       DiskHarms(universe), LeadHarms(universe)}),
                12s);
  cluster.Settle();
  holders.Finish();
  cluster.DemandEnd("a lease outlasts its holder long after all has healed");
}

}  // namespace simulation

#include "server/cluster_views.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "cluster/calls.h"
#include "runtime/executor.h"
#include "runtime/run_on.h"
#include "runtime/status_macros.h"
#include "runtime/when.h"
#include "runtime/world.h"
#include "server/backup_builtins.h"
#include "server/node_services.h"
#include "server/transaction_rows.h"
#include "sql/catalog/catalog.h"
#include "sql/frame/frame.h"
#include "sql/rows/key_names.h"
#include "sql/types/format.h"
#include "sql/views/view_rows.h"

namespace server {

namespace wire = ::isochron::server;

using runtime::Duration;
using runtime::NodeId;
using runtime::Task;
using sql::Datum;
using sql::Row;
using namespace std::chrono_literals;

namespace {

constexpr Duration kNodeCallTimeout = 1s;

using OfCluster = Task<absl::StatusOr<std::vector<Row>>> (ShardViews::*)(const sql::Catalog*);
using OfEachNode = std::vector<Row> (NodeViews::*)() const;
using OfEachNodeLater = Task<std::vector<Row>> (NodeViews::*)() const;

// What the reading node does with the rows of all nodes.
enum class Finish : uint8_t { kNothing, kNameKeys, kMergeTransactions };

struct ClusterView {
  sql::SystemView record;
  std::variant<OfCluster, OfEachNode, OfEachNodeLater> rows;
  Finish finish = Finish::kNothing;
};

Task<absl::Status> FillFromCluster(sql::Frame* frame, sql::ViewRows* rows) {
  NodeServices& node = NodeServices::Of(*frame);
  CO_ASSIGN_OR_RETURN(
      std::vector<Row> all,
      co_await runtime::RunOn(node.home, node.views.Read(&rows->view(), &frame->catalog())));
  rows->AddAll(std::move(all));
  co_return absl::OkStatus();
}

// clang-format off
constexpr ClusterView kClusterViews[] = {
    {{15001, "isochron", "nodes",
      "node int8, address text, sql_address text, zone text, live bool, started timestamptz, "
      "version text, suspicion float8, drained bool, replicas int8, leads int8, requests float8, "
      "region text",
      FillFromCluster, sql::kForEveryRole, {}, runtime::Level::k1, {{1, runtime::Level::k2}}},
     &ShardViews::Nodes},
    {{15093, "isochron", "round_trips",
      "node int8, region text, to_region text, measured interval, added interval",
      FillFromCluster, sql::kForEveryRole, {}, runtime::Level::k2},
     &NodeViews::RoundTrips},
    {{15032, "isochron", "cluster_level",
      "level int8, release text, newest_level int8, nodes_behind int8[], advice text",
      FillFromCluster, sql::kForEveryRole, {}, runtime::Level::k2},
     &ShardViews::ClusterLevel},
    {{15002, "isochron", "shards",
      "shard int8, start_key text, end_key text, tables text, nodes int8[], leader int8, "
      "bytes int8, requests float8, not_split text, witnesses int8[], read_only int8[]",
      FillFromCluster, 0, {}, runtime::Level::k1, {{2, runtime::Level::k2}}},
     &ShardViews::Shards},
    {{15013, "isochron", "ranges",
      "shard int8, start_key text, end_key text, tables text, bytes int8",
      FillFromCluster, 0, {}, runtime::Level::k3},
     &ShardViews::Ranges},
    {{15011, "isochron", "placements",
      "shard int8, tables text, replicas int8, zones text[], leader_zone text, bytes_max int8, "
      "unmet text, placement text",
      FillFromCluster, 0, {}, runtime::Level::k1, {{1, runtime::Level::k2}}},
     &ShardViews::Placements},
    {{15050, "isochron", "named_placements",
      "name text, survive text, voters text, witnesses text, read_only text, leaders text, "
      "used_by text[], shards int8, met bool, unmet text",
      FillFromCluster, 0, {}, runtime::Level::k2},
     &ShardViews::NamedPlacements},
    {{15012, "isochron", "operations",
      "operation int8, kind text, shard int8, node int8, state text, began timestamptz, "
      "ended timestamptz, what text, reason text",
      FillFromCluster},
     &ShardViews::Operations},
    {{15003, "isochron", "groups",
      "node int8, shard int8, role text, leader int8, ballot text, lease_until timestamptz, "
      "applied int8, chosen int8, s_max timestamptz, safe_time timestamptz, "
      "safe_time_lag interval, held_back_by text",
      FillFromCluster},
     &NodeViews::Groups},
    {{15390, "isochron", "shard_loops",
      "node int8, loop int8, shards int8[], leaders int8, failure text",
      FillFromCluster, 0, {}, runtime::Level::k2},
     &NodeViews::Loops},
    {{15004, "isochron", "truetime",
      "node int8, state text, earliest timestamptz, latest timestamptz, epsilon interval, "
      "source text, reason text, liars int8[], tainted_commits int8, system_clock timestamptz",
      FillFromCluster, sql::kForEveryRole},
     &NodeViews::TrueTime},
    {{15030, "isochron", "tainted_commits",
      "node int8, commit_timestamp timestamptz",
      FillFromCluster},
     &NodeViews::TaintedCommits},
    {{15031, "isochron", "slow_statements",
      "node int8, user_name text, application_name text, started timestamptz, duration interval, "
      "query text",
      FillFromCluster},
     &NodeViews::Slow},
    {{15008, "isochron", "sessions",
      "node int8, session int4, user_name text, application_name text, client_address text, "
      "state text, since timestamptz, query text, transaction text, database text, replays int8",
      FillFromCluster, 0, {}, runtime::Level::k1, {{1, runtime::Level::k2}}},
     &NodeViews::Sessions},
    {{15005, "isochron", "locks",
      "node int8, shard int8, key text, mode text, transaction text, granted bool",
      FillFromCluster},
     &NodeViews::Locks, Finish::kNameKeys},
    {{15006, "isochron", "lock_waits",
      "node int8, shard int8, key text, mode text, waiter text, holder text, since interval",
      FillFromCluster},
     &NodeViews::LockWaits, Finish::kNameKeys},
    {{15007, "isochron", "transactions",
      "node int8, transaction text, session int4, state text, started timestamptz, age interval, "
      "coordinator int8, query text",
      FillFromCluster},
     &NodeViews::Transactions, Finish::kMergeTransactions},
};
// clang-format on

// Returns null if the table is not one of these views.
const ClusterView* FindClusterView(const sql::Table* table) {
  for (const ClusterView& view : kClusterViews) {
    if (table != nullptr && view.record.id == table->id.value()) return &view;
  }
  return nullptr;
}

}  // namespace

std::vector<sql::SystemViews> ClusterViews::Records() {
  std::vector<sql::SystemViews> records;
  for (const ClusterView& view : kClusterViews) records.emplace_back(&view.record, 1);
  records.push_back(BackupViews());
  return records;
}

ClusterViews::ClusterViews(runtime::World* world, cluster::ShardDirectory* directory,
                           shardmaster::ShardMaster* master, NodeViews* own)
    : world_(*world), directory_(*directory), own_(*own), shard_views_(world, directory, master) {
  runtime::Executor* const loop = &runtime::Executor::Current();
  answering_.push_back(runtime::Serve<wire::ShowRequest, wire::ShowReply>(
      &world_.network(), cluster::kShow, loop,
      [this](NodeId, wire::ShowRequest request) { return AnswerShow(std::move(request)); }));
}

Task<absl::StatusOr<std::vector<Row>>> ClusterViews::Read(const sql::Table* view,
                                                          const sql::Catalog* catalog) {
  const ClusterView* const known = FindClusterView(view);
  if (known == nullptr) co_return absl::NotFoundError(view->name + " is a view of one session");
  if (const auto* const whole = std::get_if<OfCluster>(&known->rows))
    co_return co_await (shard_views_.**whole)(catalog);
  Rows rows = co_await OfAllNodes(view);
  if (known->finish == Finish::kMergeTransactions) {
    const Rows sessions = co_await OfAllNodes(NodeBuiltins().FindView("isochron", "sessions"));
    co_return MergeTransactions(rows, sessions);
  }
  if (known->finish == Finish::kNameKeys) {
    const size_t key = *view->FindColumn("key");
    for (Row& row : rows) row[key] = Datum(sql::NameKeysIn(*catalog, row[key].text()));
  }
  co_return rows;
}

// --- Per-node views ---

Task<absl::StatusOr<std::vector<Row>>> ClusterViews::OfNode(NodeId node, const sql::Table* view) {
  wire::ShowRequest request;
  request.set_view(view->name);
  CO_ASSIGN_OR_RETURN(const wire::ShowReply reply,
                      co_await runtime::Call(&world_.network(), cluster::kShow, node,
                                             std::move(request), kNodeCallTimeout));
  Rows rows;
  for (const wire::ShowReply::Row& in : reply.rows()) {
    Row& row = rows.emplace_back();
    for (int i = 0; i < in.values_size(); ++i) {
      const size_t column = static_cast<size_t>(i);
      if (column >= view->columns.size()) break;
      if (!in.values(i).has_text()) {
        row.emplace_back();
        continue;
      }
      CO_ASSIGN_OR_RETURN(Datum value,
                          sql::FromText(view->columns[column].type, in.values(i).text(), {}));
      row.push_back(std::move(value));
    }
    row.resize(view->columns.size());  // An older release may send fewer columns.
  }
  co_return rows;
}

Task<std::vector<Row>> ClusterViews::OfAllNodes(const sql::Table* view) {
  std::vector<Task<absl::StatusOr<Rows>>> asking;
  for (const auto& [node, record] : directory_.known().nodes()) {
    asking.push_back(OfNode(node, view));
  }
  Rows all;
  for (absl::StatusOr<Rows>& rows : co_await runtime::WhenAll(std::move(asking))) {
    if (!rows.ok()) continue;
    std::ranges::move(*rows, std::back_inserter(all));
  }
  co_return all;
}

Task<absl::StatusOr<wire::ShowReply>> ClusterViews::AnswerShow(wire::ShowRequest request) {
  const sql::Table* const view = NodeBuiltins().FindView("isochron", request.view());
  const ClusterView* const known = FindClusterView(view);
  if (known == nullptr) {
    co_return absl::NotFoundError(absl::StrCat("there is no view isochron.", request.view()));
  }
  Rows rows;
  if (const auto* const now = std::get_if<OfEachNode>(&known->rows)) rows = (own_.**now)();
  if (const auto* const later = std::get_if<OfEachNodeLater>(&known->rows))
    rows = co_await (own_.**later)();
  wire::ShowReply reply;
  for (const Row& row : rows) {
    wire::ShowReply::Row* const out = reply.add_rows();
    for (size_t i = 0; i < row.size(); ++i) {
      wire::ShowReply::Value* const value = out->add_values();
      if (!row[i].is_null()) value->set_text(sql::ToText(view->columns[i].type, row[i], {}));
    }
  }
  co_return reply;
}

}  // namespace server

#include "server/cluster_views.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <optional>
#include <set>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "cluster/calls.h"
#include "runtime/base/status_macros.h"
#include "runtime/metrics/metrics.h"
#include "runtime/tasks/executor.h"
#include "runtime/tasks/run_on.h"
#include "runtime/tasks/when.h"
#include "runtime/world/world.h"
#include "server/node_services.h"
#include "server/off_loop.h"
#include "server/transaction_rows.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/frame/frame.h"
#include "sql/engine/rows/key_names.h"
#include "sql/engine/types/format.h"
#include "sql/engine/views/view_rows.h"
#include "sql/services/backup/backup_builtins.h"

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
using SomeOfEachNode = Task<std::vector<Row>> (NodeViews::*)(NeededRows) const;

// What the reading node does with the rows of all nodes.
enum class Finish : uint8_t { kNothing, kNameKeys, kMergeTransactions };

struct ClusterView {
  sql::SystemView record;
  std::variant<OfCluster, OfEachNode, OfEachNodeLater, SomeOfEachNode> rows;
  Finish finish = Finish::kNothing;
};

NeededRows RowsNeededBy(const sql::ViewRequest& request) {
  if (request.lookup == nullptr) return {};
  NeededRows needed{.column = std::string(request.lookup->column)};
  const sql::Type& type = request.view->columns[*request.view->FindColumn(needed.column)].type;
  for (const Datum& key : request.keys) needed.values.push_back(sql::ToText(type, key, {}));
  if (request.shards != nullptr) needed.shards = {request.shards->begin(), request.shards->end()};
  return needed;
}

Task<absl::Status> FillFromCluster(sql::Frame* frame, sql::ViewRows* rows) {
  NodeServices& node = NodeServices::Of(*frame);
  CO_ASSIGN_OR_RETURN(
      std::vector<Row> all,
      co_await runtime::RunOn(node.home, node.views.ReadSome(&rows->view(), &frame->catalog(),
                                                             RowsNeededBy(rows->request()))));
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
    {{15394, "isochron", "shard_origins",
      "shard int8, cause text, parent int8, ordered timestamptz, split_key text, "
      "share_cut float8, reason text",
      FillFromCluster, 0, {}, runtime::Level::k4},
     &ShardViews::ShardOrigins},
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
    {{15391, "isochron", "cluster_time",
      "node int8, wants text, is_master bool, clock_offset interval, utc_source text, "
      "ahead_of_utc interval, masters int8[], next_masters int8[], waits_for text",
      FillFromCluster, sql::kForEveryRole, {}, runtime::Level::k4},
     &NodeViews::ClusterTime},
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

runtime::Counter& ShownRowsCounter(runtime::World* world) {
  return world->metrics().GetCounter("isochron_view_rows_total",
                                     "Rows that this node built for the per-node views", {});
}

std::string EncodeShownRows(const sql::Table& view, const std::vector<Row>& rows) {
  wire::ShowReply reply;
  for (const Row& row : rows) {
    wire::ShowReply::Row* const out = reply.add_rows();
    for (size_t i = 0; i < row.size(); ++i) {
      wire::ShowReply::Value* const value = out->add_values();
      if (!row[i].is_null()) value->set_text(sql::ToText(view.columns[i].type, row[i], {}));
    }
  }
  return reply.SerializeAsString();
}

absl::StatusOr<std::vector<Row>> DecodeShownRows(const sql::Table* view,
                                                 const wire::ShowReply& reply) {
  std::vector<Row> rows;
  for (const wire::ShowReply::Row& in : reply.rows()) {
    Row& row = rows.emplace_back();
    for (int i = 0; i < in.values_size(); ++i) {
      const size_t column = static_cast<size_t>(i);
      if (column >= view->columns.size()) break;
      if (!in.values(i).has_text()) {
        row.emplace_back();
        continue;
      }
      ASSIGN_OR_RETURN(Datum value,
                       sql::FromText(view->columns[column].type, in.values(i).text(), {}));
      row.push_back(std::move(value));
    }
    row.resize(view->columns.size());  // An older release may send fewer columns.
  }
  return rows;
}

// Returns the nodes with a replica of one of the shards, or all nodes if that is not known.
std::set<NodeId> NodesWithShards(const cluster::ShardDirectory& directory,
                                 const std::set<storage::GroupId>& shards) {
  std::set<NodeId> nodes;
  for (const storage::GroupId group : shards) {
    if (const std::optional<txn::ShardLocation> shard = directory.FindGroup(group))
      nodes.insert(shard->nodes.begin(), shard->nodes.end());
  }
  if (!nodes.empty()) return nodes;
  for (const auto& [node, record] : directory.known().nodes()) nodes.insert(node);
  return nodes;
}

}  // namespace

std::vector<sql::SystemViews> ClusterViews::Records() {
  std::vector<sql::SystemViews> records;
  for (const ClusterView& view : kClusterViews) records.emplace_back(&view.record, 1);
  records.push_back(sql::BackupViews());
  return records;
}

ClusterViews::ClusterViews(runtime::World* world, cluster::ShardDirectory* directory,
                           shardmaster::ShardMaster* master, NodeViews* own)
    : world_(*world), directory_(*directory), own_(*own), shard_views_(world, directory, master) {
  ShownRowsCounter(world);
  answering_.push_back(
      ServeRows(world, cluster::kShow, std::bind_front(&ClusterViews::AnswerShow, this)));
}

Task<absl::StatusOr<std::vector<Row>>> ClusterViews::Read(const sql::Table* view,
                                                          const sql::Catalog* catalog) {
  return ReadSome(view, catalog, {});
}

Task<absl::StatusOr<std::vector<Row>>> ClusterViews::ReadSome(const sql::Table* view,
                                                              const sql::Catalog* catalog,
                                                              NeededRows needed) {
  const ClusterView* const known = FindClusterView(view);
  if (known == nullptr) co_return absl::NotFoundError(view->name + " is a view of one session");
  if (const auto* const whole = std::get_if<OfCluster>(&known->rows))
    co_return co_await (shard_views_.**whole)(catalog);
  Rows rows = co_await OfAllNodes(view, std::move(needed));
  const size_t count = rows.size();
  if (known->finish == Finish::kMergeTransactions) {
    Rows sessions = co_await OfAllNodes(NodeBuiltins().FindView("isochron", "sessions"), {});
    const size_t both = count + sessions.size();
    auto merge = [rows = std::move(rows), sessions = std::move(sessions)] {
      return MergeTransactions(rows, sessions);
    };
    co_return co_await OffLoop(&world_, both, std::move(merge));
  }
  if (known->finish != Finish::kNameKeys) co_return rows;
  auto name = [rows = std::move(rows), key = *view->FindColumn("key"), catalog]() mutable {
    for (Row& row : rows) row[key] = Datum(sql::NameKeysIn(*catalog, row[key].text()));
    return std::move(rows);
  };
  co_return co_await OffLoop(&world_, count, std::move(name));
}

// --- Per-node views ---

Task<std::vector<Row>> ClusterViews::OfAllNodes(const sql::Table* view, NeededRows needed) {
  wire::ShowRequest request;
  request.set_view(view->name);
  request.set_column(needed.column);
  for (std::string& value : needed.values) request.add_values(std::move(value));
  for (const storage::GroupId shard : needed.shards) request.add_shards(shard.value());
  std::vector<Task<absl::StatusOr<Rows>>> asking;
  for (const NodeId node : NodesWithShards(directory_, needed.shards)) {
    asking.push_back(CallForRows<Rows>(&world_, cluster::kShow, node, request, kNodeCallTimeout,
                                       std::bind_front(&DecodeShownRows, view)));
  }
  std::vector<absl::StatusOr<Rows>> replies = co_await runtime::WhenAll(std::move(asking));
  size_t count = 0;
  for (const absl::StatusOr<Rows>& rows : replies) count += rows.ok() ? rows->size() : 0;
  auto join = [replies = std::move(replies)]() mutable {
    Rows all;
    for (absl::StatusOr<Rows>& rows : replies) {
      if (rows.ok()) std::ranges::move(*rows, std::back_inserter(all));
    }
    return all;
  };
  co_return co_await OffLoop(&world_, count, std::move(join));
}

EncodedReply ClusterViews::AnswerShow(wire::ShowRequest request) {
  const sql::Table* const view = NodeBuiltins().FindView("isochron", request.view());
  const ClusterView* const known = FindClusterView(view);
  if (known == nullptr) {
    co_return absl::NotFoundError(absl::StrCat("there is no view isochron.", request.view()));
  }
  runtime::World* const world = &world_;  // This object may be closed during the waits.
  Rows rows;
  if (const auto* const now = std::get_if<OfEachNode>(&known->rows)) rows = (own_.**now)();
  if (const auto* const later = std::get_if<OfEachNodeLater>(&known->rows))
    rows = co_await (own_.**later)();
  if (const auto* const some = std::get_if<SomeOfEachNode>(&known->rows)) {
    NeededRows needed{.column = request.column()};
    needed.values.assign(request.values().begin(), request.values().end());
    for (const uint64_t shard : request.shards()) needed.shards.emplace(shard);
    rows = co_await (own_.**some)(std::move(needed));
  }
  // A cancelled walk has found only a part.
  const runtime::CancelScope* const cancel = co_await runtime::CurrentCancelScope();
  if (cancel != nullptr && cancel->cancelled()) co_return cancel->reason();
  const size_t count = rows.size();
  ShownRowsCounter(world).Add(static_cast<double>(count));
  auto encode = [view, rows = std::move(rows)] { return EncodeShownRows(*view, rows); };
  co_return co_await OffLoop(world, count, std::move(encode));
}

}  // namespace server

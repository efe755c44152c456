#include "server/shard_views.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cluster/calls.h"
#include "cluster/levels/level_report.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/tasks/deadline.h"
#include "runtime/world/world.h"
#include "server/off_loop.h"
#include "server/sql_values.h"
#include "shardmaster/kernel/placements.h"
#include "shardmaster/kernel/splits/load_splits.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/layout/placement_uses.h"
#include "sql/engine/rows/key_names.h"

namespace server {

namespace wire = ::isochron::server;

using runtime::NodeId;
using runtime::Task;
using shardmaster::Picture;
using sql::Datum;
using sql::Row;

namespace {

constexpr runtime::Duration kCallTimeout = std::chrono::seconds(1);
constexpr storage::GroupId kMasterShard(1);

template <typename Number>
Datum ToNumber(Number number) {
  return Datum(static_cast<int64_t>(number));
}

Datum TextOrNull(const std::string& text) { return text.empty() ? Datum() : Datum(text); }

// Tables that have some of the keys.
std::string TablesIn(const sql::Catalog& catalog, const storage::KeySet& keys) {
  std::vector<std::string> names;
  for (const sql::Table* table : catalog.tables()) {
    if (!table->interleave_in && keys.Overlaps(sql::TableRange(table->id)))
      names.push_back(table->name);
  }
  return absl::StrJoin(names, ", ");
}

std::string Boundary(const sql::Catalog& catalog, const storage::Key& key, const char* empty) {
  return key.empty() ? empty : sql::NameKey(catalog, key);
}

// Formats an order like "shard 7: split at accounts (1000)".
std::string OrderOf(const sql::Catalog& catalog, const wire::Operation& operation) {
  if (operation.at().empty()) return operation.order();
  return absl::StrCat(operation.order(), " at ", sql::NameKey(catalog, operation.at()));
}

Row ToRow(const sql::Catalog& catalog, const wire::Operation& operation) {
  const bool ended = operation.number() != 0;
  return {ended ? ToNumber(operation.number()) : Datum(),
          Datum(operation.kind()),
          ToNumber(operation.group()),
          operation.node() == 0 ? Datum() : ToNumber(operation.node()),
          Datum(operation.state().empty() ? "under way" : operation.state()),
          ToTimestamptz(runtime::Timestamp(operation.began())),
          ended ? ToTimestamptz(runtime::Timestamp(operation.ended())) : Datum(),
          Datum(OrderOf(catalog, operation)),
          Datum(operation.reason())};
}

std::vector<Row> RowsOfOrigins(const sql::Catalog* catalog,
                               const std::vector<shardmaster::MasterRows::Made>& all) {
  std::vector<Row> rows;
  for (const auto& [group, start, origin] : all) {
    const bool founded = origin.cause() == shardmaster::MasterRows::kFounding;
    rows.push_back(
        {ToNumber(group.value()), TextOrNull(origin.cause()),
         origin.parent() == 0 ? Datum() : ToNumber(origin.parent()),
         origin.ordered() == 0 ? Datum() : ToTimestamptz(runtime::Timestamp(origin.ordered())),
         founded ? Datum() : Datum(sql::NameKey(*catalog, start)),
         origin.has_share_cut() ? Datum(origin.share_cut()) : Datum(),
         TextOrNull(origin.reason())});
  }
  return rows;
}

std::vector<Row> RowsOfShards(const sql::Catalog* catalog, const Picture& picture,
                              const cluster::ShardTable& known) {
  std::map<storage::GroupId, const Picture::Shard*> led;
  for (const Picture::Shard& shard : picture.shards) led[shard.group] = &shard;
  std::map<storage::GroupId, std::string> whole = shardmaster::ExplainWholeShards(picture);
  std::multimap<storage::Key, storage::GroupId> by_start;
  for (const auto& [group, shard] : known.by_group())
    by_start.emplace(shard.descriptor.keys.span().start, group);
  std::vector<Row> rows;
  for (const auto& [start, group] : by_start) {
    const cluster::ShardRecord& shard = known.by_group().at(group);
    const storage::KeyRange& range = shard.descriptor.keys.span();
    if (range.empty()) continue;  // The shard was merged away.
    sql::Array nodes;
    std::map<paxos::MemberRole, sql::Array> by_role;
    for (const paxos::Member& member : shard.configuration.members()) {
      nodes.elements.push_back(ToNumber(member.node.value()));
      by_role[member.role].elements.push_back(nodes.elements.back());
    }
    const Picture::Shard* const now = led[group];
    rows.push_back({ToNumber(group.value()),
                    Datum(Boundary(*catalog, range.start, "the first key")),
                    Datum(Boundary(*catalog, range.end, "the last key")),
                    Datum(TablesIn(*catalog, shard.descriptor.keys)), Datum(std::move(nodes)),
                    now == nullptr ? Datum() : ToNumber(now->leader.value()),
                    now == nullptr ? Datum() : ToNumber(now->load.bytes),
                    now == nullptr ? Datum() : Datum(now->load.requests),
                    TextOrNull(sql::NameKeysIn(*catalog, whole[group])),
                    Datum(std::move(by_role[paxos::MemberRole::kWitness])),
                    Datum(std::move(by_role[paxos::MemberRole::kReadOnly]))});
  }
  return rows;
}

std::vector<Row> RowsOfRanges(const sql::Catalog* catalog, const Picture& picture,
                              const cluster::ShardTable& known) {
  std::map<storage::GroupId, const Picture::Shard*> led;
  for (const Picture::Shard& shard : picture.shards) led[shard.group] = &shard;
  std::multimap<storage::Key, Row> by_start;
  for (const auto& [group, shard] : known.by_group()) {
    const storage::KeySet& keys = shard.descriptor.keys;
    const Picture::Shard* const now = led[group];
    const bool sized = now != nullptr && now->load.sized && now->keys == keys;
    for (size_t i = 0; i < keys.size(); ++i) {
      Datum bytes;
      if (sized) bytes = ToNumber(keys.size() == 1 ? now->load.bytes : now->load.range_bytes[i]);
      by_start.emplace(keys[i].start, Row{ToNumber(group.value()),
                                          Datum(Boundary(*catalog, keys[i].start, "the first key")),
                                          Datum(Boundary(*catalog, keys[i].end, "the last key")),
                                          Datum(TablesIn(*catalog, keys[i])), std::move(bytes)});
    }
  }
  std::vector<Row> rows;
  for (auto& [start, row] : by_start) rows.push_back(std::move(row));
  return rows;
}

std::vector<Row> RowsOfPlacements(const sql::Catalog* catalog, const Picture& picture,
                                  const cluster::ShardTable&) {
  const std::vector<shardmaster::Placement> placements = shardmaster::ListPlacements(picture);
  std::vector<Row> rows;
  for (size_t i = 0; i < placements.size(); ++i) {
    const shardmaster::Rules& rules = placements[i].rules;
    sql::Array zones;
    for (const std::string& zone : rules.zones) zones.elements.emplace_back(zone);
    rows.push_back(
        {ToNumber(placements[i].group.value()), Datum(TablesIn(*catalog, picture.shards[i].keys)),
         ToNumber(rules.replicas), rules.zones.empty() ? Datum() : Datum(std::move(zones)),
         TextOrNull(rules.leader_zone), ToNumber(rules.bytes_max), TextOrNull(placements[i].unmet),
         rules.placement ? Datum(rules.placement->name) : Datum()});
  }
  return rows;
}

std::vector<Row> RowsOfNamedPlacements(const sql::Catalog* catalog, const Picture& picture,
                                       const cluster::ShardTable&) {
  std::map<std::string, shardmaster::Progress> progress = shardmaster::ListProgress(picture);
  std::map<std::string, std::vector<std::string>> users = sql::UsersOfPlacements(*catalog);
  const auto used_by = [&users](const std::string& name) {
    sql::Array names;
    for (const std::string& user : users[name]) names.elements.emplace_back(user);
    return Datum(std::move(names));
  };
  std::vector<Row> rows;
  for (const sql::NamedPlacement& one : sql::AllPlacements(*catalog)) {
    const shardmaster::Progress& reached = progress[one.name];
    rows.push_back({Datum(one.name), Datum(std::string(SurviveName(one.survive))),
                    Datum(CountsText(one.voters)), TextOrNull(CountsText(one.witnesses)),
                    TextOrNull(CountsText(one.read_only)),
                    TextOrNull(absl::StrJoin(one.leaders, ", ")), used_by(one.name),
                    ToNumber(reached.shards), Datum(reached.unmet.empty()),
                    TextOrNull(reached.unmet)});
  }
  for (const auto& [name, unused] : users) {
    if (sql::FindPlacement(*catalog, name) != nullptr) continue;
    rows.push_back(
        {Datum(name), Datum(), Datum(), Datum(), Datum(), Datum(), used_by(name), ToNumber(0),
         Datum(false),
         Datum("restored or replicated objects name it, but it does not exist: create it")});
  }
  return rows;
}

// Even one row may take long, because it is compared with all tables.
Task<std::vector<Row>> BuildFromPicture(
    runtime::World* world, const cluster::ShardDirectory* directory,
    std::vector<Row> (*build)(const sql::Catalog*, const Picture&, const cluster::ShardTable&),
    const sql::Catalog* catalog, Picture picture) {
  return OffLoop(world, SIZE_MAX,
                 std::bind_front(build, catalog, std::move(picture), directory->known().table()));
}

}  // namespace

Task<wire::HealthReply> ShardViews::AskMaster(const Picture* picture) {
  const auto first = std::ranges::find(picture->shards, kMasterShard, &Picture::Shard::group);
  if (first == picture->shards.end()) co_return wire::HealthReply();
  absl::StatusOr<wire::HealthReply> reply = co_await runtime::Call(
      &world_.network(), cluster::kHealth, first->leader, wire::HealthRequest(), kCallTimeout);
  co_return reply.ok() ? *std::move(reply) : wire::HealthReply();
}

Task<absl::StatusOr<std::vector<Row>>> ShardViews::Nodes(const sql::Catalog*) {
  const Picture picture = co_await master_.TakePicture();
  const absl::StatusOr<shardmaster::MasterRows::Wishes> wishes =
      co_await runtime::WithTimeout(kCallTimeout, master_.rows().ReadWishes());
  std::map<NodeId, double> suspicions;
  const wire::HealthReply health = co_await AskMaster(&picture);
  for (const auto& one : health.suspicions()) {
    suspicions[NodeId(one.node())] = one.phi();
  }
  std::map<NodeId, int64_t> replicas;
  std::map<NodeId, int64_t> leads;
  std::map<NodeId, double> requests;
  // The picture has only the shards with a leader.
  for (const auto& [group, shard] : directory_.known().shards()) {
    if (shard.descriptor.keys.empty()) continue;
    for (const paxos::Member& member : shard.configuration.members()) ++replicas[member.node];
  }
  for (const Picture::Shard& shard : picture.shards) {
    ++leads[shard.leader];
    requests[shard.leader] += shard.load.requests;
  }
  Rows rows;
  for (const Picture::Node& seen : picture.nodes) {
    const auto record = directory_.known().nodes().find(seen.node);
    if (record == directory_.known().nodes().end()) continue;  // The node was just removed.
    const cluster::NodeRecord& node = record->second;
    Datum drained;
    if (wishes.ok()) {
      const auto& all = wishes->drained();
      drained = Datum(std::find(all.begin(), all.end(), node.node.value()) != all.end());
    }
    rows.push_back({ToNumber(node.node.value()), Datum(node.address), Datum(node.sql_address),
                    Datum(node.zone), Datum(seen.standing == Picture::Standing::kAlive),
                    ToTimestamptz(node.started),
                    node.address.empty() ? Datum() : Datum(node.release.number),
                    Datum(suspicions[node.node]), std::move(drained), Datum(replicas[node.node]),
                    Datum(leads[node.node]), Datum(requests[node.node]), TextOrNull(node.region)});
  }
  co_return rows;
}

Task<absl::StatusOr<std::vector<Row>>> ShardViews::ClusterLevel(const sql::Catalog*) {
  const cluster::LevelReport report = cluster::ReportLevel(world_.level().get(), directory_);
  sql::Array behind;
  for (const NodeId node : report.nodes_behind) behind.elements.push_back(ToNumber(node.value()));
  co_return Rows{{ToNumber(report.level), TextOrNull(runtime::ReleaseOf(report.level)),
                  ToNumber(report.newest), Datum(std::move(behind)), TextOrNull(report.advice)}};
}

Task<absl::StatusOr<std::vector<Row>>> ShardViews::Shards(const sql::Catalog* catalog) {
  Picture picture = co_await master_.TakePicture();
  // Only the whole picture tells why a busy shard is not split. It needs the first shard's leader.
  const auto is_busy = [&picture](const Picture::Shard& shard) {
    return shard.load.requests >= shardmaster::kSplitShare * picture.requests_max;
  };
  if (std::ranges::any_of(picture.shards, is_busy)) {
    absl::StatusOr<Picture> whole =
        co_await runtime::WithTimeout(kCallTimeout, master_.TakeWholePicture());
    if (whole.ok()) picture = *std::move(whole);
  }
  co_return co_await BuildFromPicture(&world_, &directory_, &RowsOfShards, catalog,
                                      std::move(picture));
}

Task<absl::StatusOr<std::vector<Row>>> ShardViews::Ranges(const sql::Catalog* catalog) {
  Picture picture = co_await master_.TakePicture();
  co_return co_await BuildFromPicture(&world_, &directory_, &RowsOfRanges, catalog,
                                      std::move(picture));
}

Task<absl::StatusOr<std::vector<Row>>> ShardViews::ShardOrigins(const sql::Catalog* catalog) {
  std::vector<storage::GroupId> groups;
  for (const auto& [group, shard] : directory_.known().shards()) {
    if (!shard.descriptor.keys.empty()) groups.push_back(group);
  }
  CO_ASSIGN_OR_RETURN(auto all, co_await master_.rows().ReadOrigins(std::move(groups)));
  const size_t count = all.size();
  co_return co_await OffLoop(&world_, count,
                             std::bind_front(&RowsOfOrigins, catalog, std::move(all)));
}

Task<absl::StatusOr<std::vector<Row>>> ShardViews::Placements(const sql::Catalog* catalog) {
  CO_ASSIGN_OR_RETURN(Picture picture, co_await master_.TakeWholePicture());
  co_return co_await BuildFromPicture(&world_, &directory_, &RowsOfPlacements, catalog,
                                      std::move(picture));
}

Task<absl::StatusOr<std::vector<Row>>> ShardViews::NamedPlacements(const sql::Catalog* catalog) {
  CO_ASSIGN_OR_RETURN(Picture picture, co_await master_.TakeWholePicture());
  co_return co_await BuildFromPicture(&world_, &directory_, &RowsOfNamedPlacements, catalog,
                                      std::move(picture));
}

Task<absl::StatusOr<std::vector<Row>>> ShardViews::Operations(const sql::Catalog* catalog) {
  CO_ASSIGN_OR_RETURN(const std::vector<wire::Operation> done,
                      co_await master_.rows().ReadOperations());
  Rows rows;
  const auto add = [&rows, catalog](const wire::Operation& operation) {
    rows.push_back(ToRow(*catalog, operation));
  };
  std::ranges::for_each(done, add);
  const Picture picture = co_await master_.TakePicture();
  const wire::HealthReply health = co_await AskMaster(&picture);
  std::ranges::for_each(health.operations(), add);
  co_return rows;
}

}  // namespace server

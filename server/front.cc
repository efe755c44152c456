#include "server/front.h"

#include <functional>
#include <memory>
#include <nlohmann/json.hpp>
#include <utility>

#include "runtime/base/json_text.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/world/world.h"
#include "server/http/node_pages.h"
#include "server/off_loop.h"
#include "sql/assembly/assembly.h"

namespace server {

using runtime::Task;

namespace {

sql::DatabaseOptions RecordingIn(NodeViews* views, sql::DatabaseOptions options) {
  options.on_slow_statement = views->slow_statements().Recorder();
  return options;
}

Task<sql::backup::Survey> SurveyForBackups(shardmaster::ShardMaster* master) {
  const shardmaster::Picture picture = co_await master->TakePicture();
  sql::backup::Survey survey;
  for (const auto& node : picture.nodes) {
    if (node.can_lead) survey.nodes.push_back(node.node);
  }
  for (const auto& shard : picture.shards) survey.leaders[shard.group] = shard.leader;
  co_return survey;
}

std::string StatusWithShards(nlohmann::ordered_json status, const cluster::ShardTable& known) {
  nlohmann::ordered_json& shards = status["shards"] = nlohmann::ordered_json::array();
  for (const auto& [group, record] : known.by_group()) {
    if (record.descriptor.keys.empty()) continue;  // The shard was merged away.
    nlohmann::ordered_json on = nlohmann::ordered_json::array();
    for (const paxos::Member& member : record.configuration.members()) {
      on.push_back(member.node.value());
    }
    shards.push_back({{"shard", group.value()}, {"nodes", std::move(on)}});
  }
  return runtime::JsonText(status, 2) + "\n";
}

}  // namespace

Front::Front(FrontBase base, FrontOptions options)
    : base_(std::move(base)),
      options_(std::move(options)),
      own_views_(base_.world, base_.truetime, base_.loops),
      regions_(base_.world, base_.directory,
               options_.database.experiments ? base_.network_switch : nullptr,
               options_.round_trips),
      faults_(base_.network_switch, base_.truetime, base_.directory, &regions_,
              options_.database.experiments),
      services_(base_.world, base_.directory, base_.gateway, base_.master, &own_views_, &faults_),
      audit_(options_.audit ? std::make_unique<sql::AuditTrail>(base_.world, base_.truetime,
                                                                base_.gateway, *options_.audit)
                            : nullptr),
      database_(base_.world, base_.truetime, base_.gateway, &services_,
                sql::AssembleServices(
                    {.audit = audit_.get(), .backups = &backups_, .apply_loops = &apply_loops_}),
                RecordingIn(&own_views_, options_.database)),
      loops_({.world = base_.world,
              .truetime = base_.truetime,
              .directory = base_.directory,
              .shards = base_.loops,
              .services = &services_,
              .primary = &database_,
              .gateway = base_.gateway->options()}),
      backups_(&database_, base_.directory->cluster(),
               std::bind_front(SurveyForBackups, base_.master), options_.backup),
      clients_(base_.world, &database_, options_.clients),
      http_(options_.http) {
  own_views_.SetDatabase(&database_);
  own_views_.SetRegions(&regions_);
  AddNodePages(&http_, {.metrics = &base_.world->metrics(), .ready = base_.ready, .status = [this] {
                          return StatusPage();
                        }});
}

Task<void> Front::Open() {
  regions_.Start();
  if (audit_ != nullptr) audit_->Start();
  co_await loops_.Open();
  co_await backups_.Open(loops_.databases().back()->loop(), &loops_.databases().back()->core());
  co_await forwarding_.Open(loops_.databases());
  apply_loops_.Open(loops_.databases());
  clients_.UseSessionLoops(loops_.databases());
  services_.sessions.Start(loops_.databases());
  services_.reports.Start(options_.report);
  services_.monitor.Start(options_.monitor, &database_);
  if (!options_.console) co_return;
  console_.emplace(BaseOfConsole(), options_.clients.secret);
  console_->AddTo(&http_);
}

void Front::SetAccessRules(sql::wire::AccessRules rules) {
  clients_.authenticator().set_rules(std::move(rules));
}

ConsoleBase Front::BaseOfConsole() {
  return {.world = base_.world,
          .directory = base_.directory,
          .faults = &faults_,
          .monitor = &services_.monitor,
          .database = loops_.databases().back(),
          .sql_loop = loops_.databases().back()->loop(),
          .read_view = std::bind_front(&ClusterViews::Read, &services_.views),
          .ready = base_.ready,
          .clients = &clients_};
}

Task<void> Front::Close(runtime::Duration grace) {
  co_await clients_.Close(grace);
  co_await http_.Close();
  if (console_) co_await console_->Close();
  services_.sessions.Close();
  services_.reports.Close();
  co_await services_.monitor.Close();
  co_await backups_.Close();
  co_await forwarding_.Close();
  co_await apply_loops_.Close();
  co_await loops_.Close();
  co_await database_.Close();
  if (audit_ != nullptr) co_await audit_->Close();
  services_.views.Close();
  faults_.Close();
  co_await regions_.Close();
}

Task<std::string> Front::StatusPage() {
  const cluster::NodeRecord& self = base_.directory->self();
  const truetime::Interval now = base_.truetime->Now();
  nlohmann::ordered_json status = {
      {"cluster", base_.directory->cluster()},
      {"node", self.node.value()},
      {"version", self.release.number},
      {"level", runtime::NumberOf(base_.world->level().get())},
      {"newest_level", runtime::NumberOf(self.release.newest)},
      {"zone", self.zone},
      {"region", self.region},
      {"address", self.address},
      {"sql_address", self.sql_address},
      {"ready", base_.ready().ok()},
      {"clock",
       {{"state", std::string(truetime::ClockStateName(base_.truetime->state()))},
        {"source", base_.truetime->source().name()},
        {"epsilon_ns", now.epsilon().count()}}},
      {"clients", clients_.connections()},
  };
  nlohmann::ordered_json& nodes = status["nodes"] = nlohmann::ordered_json::array();
  for (const auto& [node, record] : base_.directory->known().nodes()) {
    nodes.push_back({{"node", node.value()},
                     {"address", record.address},
                     {"sql_address", record.sql_address},
                     {"zone", record.zone},
                     {"region", record.region},
                     {"version", record.address.empty() ? "" : record.release.number}});
  }
  const cluster::ShardTable& known = base_.directory->known().table();
  co_return co_await OffLoop(base_.world, known.by_group().size(),
                             std::bind_front(&StatusWithShards, std::move(status), known));
}

}  // namespace server

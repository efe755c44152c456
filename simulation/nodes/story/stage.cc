#include "simulation/nodes/story/stage.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "sql/engine/types/error.h"

namespace simulation {

using runtime::NodeId;
using namespace std::chrono_literals;

namespace {

constexpr runtime::Duration kStageLinkDelay = 2ms;
constexpr runtime::Duration kStagePatience = 5s;
constexpr int kArrangeAttempts = 10;

std::string Summarize(const SessionLine::Answer& answer) {
  if (!answer.ok()) return "error " + sql::ReportOf(answer.status()).sqlstate;
  std::string summary = "ok";
  for (const workload::SqlResult& result : *answer) {
    if (!result.rows.empty()) summary = result.rows.back().front().value_or("NULL");
  }
  return summary;
}

}  // namespace

Stage::Stage(simulated::Universe* universe, StageOptions options)
    : Voice(universe), universe_(*universe) {
  Hide("paxos");
  Hide(kSystemShard);
  universe_.experiments().SetBuggify(false);
  founding_.plan = cluster::PlanFounding(&universe_.random(), 3, /*shards=*/1, /*replicas=*/3);
  founding_.plan.level = options.level;
  options_.front.clients.secret = std::string(32, 's');
  options_.front.database.experiments = true;
  options_.front.database.compute_time = [] { return 100us; };  // No statement is slow by chance.
  options_.host.replica.lease = options.lease;
  options_.host.replica.renew_every = options.lease / 3;
  if (!options.real_timers) {
    options_.host.support_length = 0s;  // The plays show the leases of the paper.
    // A keep-alive would report a lost lock at a moment that the play does not control.
    options_.gateway.keep_alive_every = 30s;
    options_.shards.participant.silence_max = 90s;
  }
  if (options.small_buffers)
    options_.gateway.write_bytes_max = options_.gateway.lock_bytes_max = 4096;
  options_.shards.participant.wound_wait = options.wound_wait;
  options_.master.look_every = 1h;
  const auto program = [this](runtime::World& world) {
    return std::make_unique<ServerNode>(&universe_, static_cast<simulated::NodeWorld*>(&world),
                                        &founding_, options_);
  };
  for (const NodeId node : founding_.plan.nodes) {
    frame_.AddNode(node, {.program = program});
    for (const NodeId peer : founding_.plan.nodes) {
      if (peer != node) universe_.link(node, peer).delay_min = kStageLinkDelay;
    }
  }
  frame_.Open();
  Arrange(
      "CREATE TABLE IF NOT EXISTS accounts (id int PRIMARY KEY, balance int) WITH (split_at = "
      "'(2)')");
  Arrange("INSERT INTO accounts VALUES (1, 100), (2, 100) ON CONFLICT DO NOTHING");
}

void Stage::Arrange(const std::string& sql) {
  std::string answer;
  for (int attempt = 0; attempt < kArrangeAttempts && universe_.violation().ok(); ++attempt) {
    answer = Run(Connect("", 3), "", sql);
    universe_.RunFor(1s);
    if (!answer.starts_with("error") && answer != "no answer") return;
  }
  universe_.Fail(absl::StrCat("LIVENESS: ", answer, " for ", sql));
}

void Stage::PlaceLeaders(uint32_t of_first, uint32_t of_others) {
  // A shard without a leader divides by zero, so that the statement is repeated.
  Arrange("SELECT 1 / coalesce(leader, 0) FROM isochron.shards");
  Arrange(
      absl::StrFormat("SELECT isochron.transfer_leader(shard, wanted) FROM (SELECT shard, leader, "
                      "CASE end_key WHEN 'accounts (2)' THEN %d ELSE %d END AS wanted FROM "
                      "isochron.shards) s WHERE leader <> wanted",
                      of_first, of_others));
}

void Stage::AwaitSuccessorsOf(uint32_t node) {
  const auto all_led = [this, node] {
    std::map<storage::GroupId, bool> led;
    for (const NodeId other : frame_.nodes()) {
      if (other == NodeId(node)) continue;
      for (const auto& group : FindServerNode(universe_.node(other))->host()->groups()) {
        led[group->id()] |= group->leading().has_value();
      }
    }
    return std::ranges::all_of(led, [](const auto& shard) { return shard.second; });
  };
  frame_.Demand(all_led, 3 * lease(), "a shard elects no new leader");
}

storage::GroupId Stage::FirstShard() {
  const std::string answer =
      Run(Connect("", 3), "", "SELECT shard FROM isochron.shards WHERE end_key = 'accounts (2)'");
  uint32_t shard = 0;
  if (!absl::SimpleAtoi(answer, &shard)) universe_.Fail("SQL: the shard of account 1 is " + answer);
  return storage::GroupId(shard);
}

std::shared_ptr<paxos::Group> Stage::ReplicaOn(uint32_t node, storage::GroupId shard) {
  return FindServerNode(universe_.node(NodeId(node)))->host()->FindGroup(shard);
}

Stage::Client* Stage::Connect(std::string name, uint32_t node) {
  Client& client = clients_.emplace_back("", node, std::make_shared<SessionLine>());
  ServerNode* const server = FindServerNode(universe_.node(NodeId(node)));
  if (server == nullptr || !server->Connect(client.line)) {
    universe_.Fail(absl::StrCat("LIVENESS: node ", node, " accepts no client"));
  }
  // The node learns the catalog and the leaders now, so that the diagram need not show it.
  if (!name.empty()) Run(&client, "", "SELECT id FROM accounts FOR UPDATE");
  universe_.RunFor(20ms);
  client.name = std::move(name);
  return &client;
}

runtime::Task<void> Stage::Ask(Client* client, std::string sql) {
  const std::shared_ptr<SessionLine> line = client->line;
  line->question.Set(std::move(sql));
  if (!(co_await line->answer.Wait()).ok()) co_return;
  client->answer = line->dead ? "connection lost" : Summarize(line->answer.Take());
  line->answer = {};
  ShowArrow(absl::StrCat("node ", client->node), client->name, *client->answer);
}

void Stage::Send(Client* client, const std::string& label, std::string sql) {
  client->answer.reset();
  if (!universe_.violation().ok()) return;
  ShowArrow(client->name, absl::StrCat("node ", client->node), label);
  universe_.Spawn(Ask(client, std::move(sql)));
}

std::string Stage::Await(Client* client) {
  universe_.RunUntil([client] { return client->answer.has_value(); }, kStagePatience);
  return client->answer.value_or("no answer");
}

std::string Stage::Run(Client* client, const std::string& label, std::string sql) {
  Send(client, label, std::move(sql));
  return Await(client);
}

void Stage::Expect(Client* client, const std::string& label, std::string sql,
                   const std::string& answer) {
  const std::string got = Run(client, label, std::move(sql));
  if (got == answer) return;
  universe_.Fail(
      absl::StrCat("SQL: ", client->name, " gets ", got, " for '", label, "', not ", answer));
}

}  // namespace simulation

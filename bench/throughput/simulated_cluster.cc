// The simulator's side of throughput_bench.py, which starts this program. Each line of the input is
// a request in JSON, and gets one line as its answer. simulated_nodes.py has the requests. Times
// are in seconds.
#include <chrono>
#include <cstdint>
#include <iostream>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "runtime/base/json_text.h"
#include "runtime/base/status_macros.h"
#include "runtime/simulated/processor.h"
#include "simulation/nodes/loaded/loaded_cluster.h"

namespace {

using simulation::LoadedCluster;
using simulation::OrderEntry;
using Json = nlohmann::json;

// The transaction of one node's clients.
struct ClientScript {
  // A transaction draws a number from `low` to `high`, which stands for :name in its statements.
  struct Draw {
    std::string name;
    int64_t low;
    int64_t high;
  };

  std::vector<Draw> draws;
  std::vector<std::string> statements;
};

std::vector<std::string> DrawStatements(const ClientScript& script, runtime::Random* random) {
  std::vector<std::pair<std::string, std::string>> values;
  values.reserve(script.draws.size());
  for (const ClientScript::Draw& draw : script.draws) {
    values.emplace_back(":" + draw.name, absl::StrCat(random->Uniform(draw.low, draw.high)));
  }
  std::vector<std::string> statements = script.statements;
  for (std::string& text : statements) absl::StrReplaceAll(values, &text);
  return statements;
}

runtime::Duration FromSeconds(double seconds) {
  return std::chrono::round<runtime::Duration>(std::chrono::duration<double>(seconds));
}

double ToSeconds(runtime::Duration time) { return std::chrono::duration<double>(time).count(); }

void LimitNodes(const Json& request, LoadedCluster* cluster) {
  std::vector<simulated::WorkCost> costs;
  for (const Json& cost : request.at("costs")) {
    costs.push_back(
        {cost.at("counter"), FromSeconds(cost.at("on_loop")), FromSeconds(cost.at("beside"))});
  }
  cluster->Limit(std::move(costs), {.cores = request.at("cores"),
                                    .background = request.at("background"),
                                    .period = FromSeconds(request.at("period"))});
}

void AddClients(const Json& request, LoadedCluster* cluster) {
  ClientScript script{.draws = {}, .statements = request.at("statements")};
  for (const auto& [name, range] : request.at("draws").items()) {
    script.draws.push_back({name, range.at(0), range.at(1)});
  }
  cluster->AddClients(runtime::NodeId(request.at("node").get<uint32_t>()), request.at("clients"),
                      [script](runtime::Random* random) { return DrawStatements(script, random); });
}

Json ReadNodes(const Json& request, simulated::Universe* universe) {
  Json nodes = Json::array();
  for (const auto& [id, node] : universe->nodes()) {
    const runtime::ProcessorTime time = node->ReadProcessorTime(node->loop_count());
    Json read = {{"cpu", ToSeconds(time.used)}};
    for (const runtime::Duration loop : time.loops) read["loops"].push_back(ToSeconds(loop));
    for (const Json& name : request.at("counters")) {
      read["counters"].push_back(node->metrics().GetCounter(name, "", {}).value());
    }
    nodes.push_back(std::move(read));
  }
  return {{"now", ToSeconds(universe->now() - runtime::MonotonicTime())}, {"nodes", nodes}};
}

absl::StatusOr<Json> AskForRows(const Json& request, LoadedCluster* cluster) {
  ASSIGN_OR_RETURN(const workload::SqlResult result, cluster->Ask(request.at("text")));
  Json rows = Json::array();
  for (const auto& row : result.rows) {
    Json& values = rows.emplace_back(Json::array());
    for (const auto& value : row) values.push_back(value.value_or(""));
  }
  return rows;
}

absl::Status RunOrderEntry(const Json& request, OrderEntry* orders) {
  const std::string step = request.at("step");
  if (step == "check") return orders->Check();
  if (step == "load") {
    return orders->Load({request.at("warehouses"), request.at("items"), request.at("customers")},
                        request.at("shards"));
  }
  orders->AddClients(runtime::NodeId(request.at("node").get<uint32_t>()), request.at("clients"),
                     request.at("homes").at(0), request.at("homes").at(1));
  return absl::OkStatus();
}

absl::StatusOr<Json> Answer(const Json& request, std::unique_ptr<LoadedCluster>* started) {
  const std::string action = request.at("do");
  if (action == "start") {
    *started = std::make_unique<LoadedCluster>(
        request.at("seed"),
        simulation::LoadedShape{request.at("nodes"), request.at("shard_loops"),
                                request.at("session_loops"), FromSeconds(request.at("epsilon")),
                                FromSeconds(request.at("sync"))});
  }
  LoadedCluster* const cluster = started->get();
  if (cluster == nullptr) return absl::FailedPreconditionError("no cluster has started");
  if (action == "sql") return AskForRows(request, cluster);
  if (action == "read") return ReadNodes(request, &cluster->universe());
  if (action == "start") {
    RETURN_IF_ERROR(cluster->Open());
  } else if (action == "limit") {
    LimitNodes(request, cluster);
  } else if (action == "load") {
    AddClients(request, cluster);
  } else if (action == "tpcc") {
    RETURN_IF_ERROR(RunOrderEntry(request, &cluster->order_entry()));
  } else if (action == "wait") {
    RETURN_IF_ERROR(cluster->RunFor(FromSeconds(request.at("seconds"))));
  } else if (action == "stop") {
    RETURN_IF_ERROR(cluster->StopClients());
  } else {
    return absl::InvalidArgumentError("there is no action " + action);
  }
  return Json();
}

}  // namespace

int main() {
  std::unique_ptr<LoadedCluster> cluster;
  for (std::string line; std::getline(std::cin, line);) {
    const absl::StatusOr<Json> answer = Answer(Json::parse(line), &cluster);
    const Json reply =
        answer.ok() ? Json{{"result", *answer}} : Json{{"error", answer.status().message()}};
    std::cout << runtime::JsonText(reply) << '\n' << std::flush;
  }
  return 0;
}

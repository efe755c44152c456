#include "simulation/nodes/loaded/order_entry.h"

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "simulation/nodes/application/user_session.h"
#include "workload/sql/tpcc/conditions.h"
#include "workload/sql/tpcc/population.h"

namespace simulation {
namespace {

namespace tpcc = workload::tpcc;

// Only a cluster that hangs takes this long for a load or a check.
constexpr runtime::Duration kOrderEntryPatience = std::chrono::minutes(30);

// A client beside its node. Those of a SessionConnector take their time, to meet more faults.
class NearConnection final : public workload::SqlConnection {
 public:
  NearConnection(simulated::Universe* universe, runtime::NodeId node)
      : session_(universe, node.value() - 1, kOrderEntryPatience) {}

  runtime::Task<SessionLine::Answer> Run(std::string text) override {
    return session_.Run(std::move(text));
  }

 private:
  UserSession session_;
};

class NearConnector final : public workload::SqlConnector {
 public:
  NearConnector(simulated::Universe* universe, runtime::NodeId node)
      : universe_(universe), node_(node) {}

  runtime::Task<absl::StatusOr<std::unique_ptr<workload::SqlConnection>>> Connect() override {
    co_return std::make_unique<NearConnection>(universe_, node_);
  }

 private:
  simulated::Universe* const universe_;
  const runtime::NodeId node_;
};

runtime::Task<void> StoreStatus(runtime::Task<absl::Status> task,
                                std::shared_ptr<std::optional<absl::Status>> status) {
  *status = co_await std::move(task);
}

runtime::Task<absl::Status> CheckWarehouses(workload::SqlConnector* connector, tpcc::Size size) {
  CO_ASSIGN_OR_RETURN(const std::vector<tpcc::Violation> violations,
                      co_await tpcc::CheckConditions(connector, size));
  co_return violations.empty() ? absl::OkStatus() : absl::DataLossError(violations[0].evidence);
}

}  // namespace

workload::SqlConnector* OrderEntry::ConnectorTo(runtime::NodeId node) {
  return connectors_.emplace_back(std::make_unique<NearConnector>(universe_, node)).get();
}

absl::Status OrderEntry::Await(runtime::Task<absl::Status> task) {
  const auto status = std::make_shared<std::optional<absl::Status>>();
  universe_->Spawn(StoreStatus(std::move(task), status));
  universe_->RunUntil([&status] { return status->has_value(); }, kOrderEntryPatience);
  RETURN_IF_ERROR(universe_->violation());
  return status->value_or(absl::DeadlineExceededError("node 1 does not answer"));
}

absl::Status OrderEntry::Load(tpcc::Size size, int64_t shards) {
  size_ = size;
  return Await(
      tpcc::Load(ConnectorTo(runtime::NodeId(1)), size, universe_->random().Next(), shards));
}

absl::Status OrderEntry::Check() {
  return Await(CheckWarehouses(ConnectorTo(runtime::NodeId(1)), size_));
}

void OrderEntry::AddClients(runtime::NodeId node, int count, int64_t first_home,
                            int64_t last_home) {
  const tpcc::MixOptions options{
      .size = size_, .clients = count, .first_home = first_home, .last_home = last_home};
  ++running_;
  universe_->Spawn(
      Run(&mixes_.emplace_back(ConnectorTo(node), options, universe_->random().Next())));
}

runtime::Task<void> OrderEntry::Run(tpcc::Mix* mix) {
  const absl::Status done = co_await mix->Run(std::chrono::hours(24));
  if (!done.ok()) universe_->Fail(absl::StrCat("a client of TPC-C: ", done.message()));
  --running_;
}

void OrderEntry::Stop() {
  for (tpcc::Mix& mix : mixes_) mix.Stop();
}

uint64_t OrderEntry::completed() const {
  uint64_t all = 0;
  for (const tpcc::Mix& mix : mixes_) all += mix.figures().completed();
  return all;
}

}  // namespace simulation

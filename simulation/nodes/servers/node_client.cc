#include "simulation/nodes/servers/node_client.h"

#include <chrono>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "runtime/tasks/sleep.h"
#include "simulation/nodes/servers/session_connection.h"

namespace simulation {

runtime::Task<std::optional<std::vector<int64_t>>> NodeClient::Ask(std::string text) {
  if (connection_ == nullptr) {
    SessionConnector connector(&universe_, node_);
    connector.BeSteady();
    auto connected = co_await connector.Connect();
    if (!connected.ok()) co_return std::nullopt;
    connection_ = *std::move(connected);
  }
  const auto results = co_await connection_->Run(text);
  if (!results.ok()) {
    if (universe_.tracing()) universe_.Trace(absl::StrCat(text, ": ", results.status().message()));
    connection_.reset();
    co_return std::nullopt;
  }
  std::vector<int64_t> numbers;
  for (const workload::SqlResult& result : *results) {
    for (const auto& row : result.rows) {
      int64_t number = 0;
      if (absl::SimpleAtoi(row.front().value_or(""), &number)) numbers.push_back(number);
    }
  }
  co_return numbers;
}

runtime::Task<std::vector<int64_t>> NodeClient::Insist(std::string text,
                                                       std::optional<int64_t> wanted) {
  do {
    std::optional<std::vector<int64_t>> answer = co_await Ask(text);
    if (answer && (!wanted || *answer == std::vector{*wanted})) co_return *std::move(answer);
  } while ((co_await runtime::SleepFor(std::chrono::seconds(1))).ok());
  co_return std::vector<int64_t>();
}

}  // namespace simulation

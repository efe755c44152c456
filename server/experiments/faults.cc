#include "server/experiments/faults.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "cluster/calls.h"
#include "runtime/base/format.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/executor.h"
#include "runtime/tasks/sleep.h"
#include "runtime/tasks/when.h"
#include "server/experiments/faults.pb.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/format.h"
#include "truetime/fixed_source.h"

namespace server {

namespace wire = ::isochron::server;

using runtime::Duration;
using runtime::NodeId;
using runtime::Task;
using namespace std::chrono_literals;

namespace {

constexpr runtime::Method<wire::NodeFaults, wire::NodeFaults> kInject{
    "/isochron.server.Node/Inject"};
constexpr Duration kInjectTimeout = 2s;
// The time for a new epsilon to take effect. An interval narrows only gradually, because its bounds
// never move back (TT-MONOTONE).
constexpr Duration kSettles = 2s;

struct FaultFunction {
  std::string_view name;
  const char* argument;
  std::chrono::microseconds min;
  std::chrono::microseconds max;
};
// In the order of Faults::Kind.
constexpr FaultFunction kFaultFunctions[] = {
    {"set_epsilon", "epsilon", 0ms, 200ms},
    {"set_offset", "an offset", -1s, 1s},
    {"cut_off", "the length of a cut", 0s, 600s},
};
constexpr FaultFunction kRoundTripFunction = {
    "set_round_trip", "a round trip", 0s,
    std::chrono::floor<std::chrono::microseconds>(runtime::RoundTrips::kMax)};

absl::StatusOr<Duration> ParseArgument(const FaultFunction& function, const std::string& text) {
  ASSIGN_OR_RETURN(const sql::Datum datum, sql::FromText({.id = sql::TypeId::kInterval}, text, {}));
  const sql::Interval interval = datum.interval();
  const std::chrono::microseconds length(interval.microseconds);
  if (interval.days == 0 && interval.months == 0 && length >= function.min &&
      length <= function.max)
    return Duration(length);
  return sql::SqlError(
      sql::sqlstate::kInvalidParameter,
      absl::StrCat(function.argument, " is from ",
                   function.min == 0s ? "0" : runtime::FormatDuration(function.min), " to ",
                   runtime::FormatDuration(function.max), ", not ", text));
}

absl::Status WithHintOfFlag(const absl::Status& status) {
  if (!absl::IsPermissionDenied(status)) return status;
  return sql::SqlError({.sqlstate = sql::sqlstate::kInsufficientPrivilege,
                        .message = std::string(status.message()),
                        .hint = "Start the cluster with --experiments."});
}

}  // namespace

Faults::Faults(NetworkSwitch* network, truetime::TrueTime* truetime,
               cluster::ShardDirectory* directory, Regions* regions, bool allowed)
    : network_(*network),
      truetime_(*truetime),
      directory_(*directory),
      regions_(*regions),
      allowed_(allowed) {
  runtime::Executor* const loop = &runtime::Executor::Current();
  answering_.push_back(runtime::Serve<wire::SetEpsilonRequest, wire::SetEpsilonReply>(
      &network_.uncut(), cluster::kSetEpsilon, loop,
      [this](NodeId, const wire::SetEpsilonRequest& request) {
        return SetEpsilon(Duration(request.epsilon()));
      }));
  answering_.push_back(runtime::Serve<wire::NodeFaults, wire::NodeFaults>(
      &network_.uncut(), kInject, loop,
      [this](NodeId, wire::NodeFaults faults) { return Inject(std::move(faults)); }));
}

// --- At the caller's node ---

std::optional<Faults::Kind> Faults::Named(const std::string& function) {
  const auto* const found = std::ranges::find(kFaultFunctions, function, &FaultFunction::name);
  if (found == std::end(kFaultFunctions)) return std::nullopt;
  return static_cast<Kind>(found - std::begin(kFaultFunctions));
}

Task<absl::StatusOr<std::string>> Faults::Call(Kind kind, std::string node, std::string interval) {
  CO_ASSIGN_OR_RETURN(const Duration length,
                      ParseArgument(kFaultFunctions[static_cast<size_t>(kind)], interval));
  if (runtime::CheckRegionName(node).ok() && !regions_.Members().empty()) {
    CO_RETURN_IF_ERROR(co_await SendToRegion(kind, std::move(node), length));
    co_return runtime::FormatDuration(length);
  }
  uint32_t number = 0;
  if (!absl::SimpleAtoi(node, &number)) {
    co_return sql::SqlError(sql::sqlstate::kInvalidParameter,
                            absl::StrCat("a node is a number, not \"", node, "\""));
  }
  if (!directory_.known().nodes().contains(NodeId(number))) {
    co_return sql::SqlError(sql::sqlstate::kInvalidParameter,
                            absl::StrCat("there is no node ", number));
  }
  CO_RETURN_IF_ERROR(
      WithHintOfFlag(co_await Send(kind, NodeId(number), length, /*with_region=*/false)));
  co_return runtime::FormatDuration(length);
}

Task<absl::StatusOr<std::string>> Faults::SetRoundTrip(std::string region, std::string other,
                                                       std::string interval) {
  CO_RETURN_IF_ERROR(WithHintOfFlag(CheckAllowed()));
  CO_ASSIGN_OR_RETURN(const Duration length, ParseArgument(kRoundTripFunction, interval));
  CO_RETURN_IF_ERROR(NodesOf(region).status());
  CO_RETURN_IF_ERROR(NodesOf(other).status());
  if (region == other) {
    co_return sql::SqlError(sql::sqlstate::kInvalidParameter,
                            "a round trip is between two different regions");
  }
  co_await regions_.SetRoundTrip(std::move(region), std::move(other), length);
  co_return runtime::FormatDuration(length);
}

absl::StatusOr<std::vector<NodeId>> Faults::NodesOf(const std::string& region) const {
  std::string known;
  for (const auto& [name, nodes] : regions_.Members()) {
    if (name == region) return nodes;
    absl::StrAppend(&known, known.empty() ? "the regions are " : ", ", name);
  }
  return sql::SqlError(sql::sqlstate::kInvalidParameter,
                       absl::StrCat("there is no region \"", region,
                                    "\": ", known.empty() ? "no node has one" : known));
}

// Dead nodes are left out, unless the whole region is dead.
Task<absl::Status> Faults::SendToRegion(Kind kind, std::string region, Duration length) {
  CO_ASSIGN_OR_RETURN(const std::vector<NodeId> nodes, NodesOf(region));
  std::vector<Task<absl::Status>> calls;
  calls.reserve(nodes.size());
  for (const NodeId node : nodes) calls.push_back(Send(kind, node, length, /*with_region=*/true));
  const std::vector<absl::Status> sent = co_await runtime::WhenAll(std::move(calls));
  for (const absl::Status& one : sent) {
    if (absl::IsPermissionDenied(one)) co_return WithHintOfFlag(one);
  }
  co_return std::ranges::any_of(sent, &absl::Status::ok) ? absl::OkStatus() : sent.front();
}

Task<absl::Status> Faults::Send(Kind kind, NodeId node, Duration length, bool with_region) {
  runtime::Network* const network = &network_.uncut();
  if (kind == Kind::kEpsilon) {
    wire::SetEpsilonRequest request;
    request.set_epsilon(length.count());
    co_return (co_await runtime::Call(network, cluster::kSetEpsilon, node, request,
                                      kSettles + kInjectTimeout))
        .status();
  }
  wire::NodeFaults faults;
  if (kind == Kind::kOffset) faults.set_offset(length.count());
  if (kind == Kind::kCut) faults.set_cut_for(length.count());
  faults.set_cut_keeps_region(with_region);
  co_return (co_await runtime::Call(network, kInject, node, faults, kInjectTimeout)).status();
}

Task<std::vector<Faults::Injected>> Faults::List() {
  std::vector<NodeId> nodes;
  std::vector<Task<absl::StatusOr<wire::NodeFaults>>> calls;
  for (const auto& [node, record] : directory_.known().nodes()) {
    nodes.push_back(node);
    calls.push_back(
        runtime::Call(&network_.uncut(), kInject, node, wire::NodeFaults(), kInjectTimeout));
  }
  const auto replies = co_await runtime::WhenAll(std::move(calls));
  std::vector<Injected> all;
  for (size_t i = 0; i < nodes.size(); ++i) {
    if (!replies[i].ok()) continue;
    all.push_back({nodes[i], Duration(replies[i]->offset()), Duration(replies[i]->cut_for())});
  }
  co_return all;
}

// --- At the degraded node ---

absl::Status Faults::CheckAllowed() const {
  if (allowed_) return absl::OkStatus();
  return absl::PermissionDeniedError(absl::StrCat("the clock and the network of node ",
                                                  network_.self().value(),
                                                  " cannot be changed without --experiments"));
}

Task<absl::StatusOr<wire::SetEpsilonReply>> Faults::SetEpsilon(Duration epsilon) {
  CO_RETURN_IF_ERROR(CheckAllowed());
  if (epsilon < 0ns) co_return absl::InvalidArgumentError("epsilon cannot be negative");
  if (auto* const fixed = dynamic_cast<truetime::FixedSource*>(&truetime_.source())) {
    fixed->SetEpsilon(epsilon);
    truetime_.PollSoon();
  } else {
    truetime_.Inject({.epsilon = epsilon, .offset = truetime_.injection().offset});
  }
  // The wait is bounded: a real time source may be unable to reach the requested epsilon.
  const runtime::MonotonicTime until = runtime::Now() + kSettles;
  while (runtime::Now() < until) {
    const Duration now = truetime_.Now().epsilon();
    if (now >= epsilon && now <= epsilon + epsilon / 10 + 1us) break;
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(1ms));
  }
  co_return wire::SetEpsilonReply();
}

Task<absl::StatusOr<wire::NodeFaults>> Faults::Inject(wire::NodeFaults faults) {
  CO_RETURN_IF_ERROR(CheckAllowed());
  if (faults.has_offset()) {
    truetime_.Inject(
        {.epsilon = truetime_.injection().epsilon, .offset = Duration(faults.offset())});
  }
  if (faults.has_cut_for()) network_.CutFor(Duration(faults.cut_for()), faults.cut_keeps_region());
  faults.set_offset(truetime_.injection().offset.count());
  faults.set_cut_for(network_.CutRemaining().count());
  co_return faults;
}

}  // namespace server

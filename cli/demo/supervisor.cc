#include "cli/demo/supervisor.h"

#include <poll.h>
#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <cstdio>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "runtime/base/status_macros.h"
#include "runtime/real/sockets/socket_address.h"
#include "server/experiments/supervisor.h"

namespace cli {
namespace {

// The delay is long enough to watch the cluster work without the node.
constexpr int kRestartAfterSeconds = 5;
constexpr int kSupervisorPollMilliseconds = 100;

absl::StatusOr<real::FileDescriptor> ListenForRequests(const std::string& address) {
  ASSIGN_OR_RETURN(const real::SocketAddress own, real::NumericInternetAddress(address));
  real::FileDescriptor udp(socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (udp.open() && bind(udp.number(), own.pointer(), own.length) == 0) return udp;
  return absl::ErrnoToStatus(errno, "cannot listen on the UDP port " + address);
}

void Announce(const std::string& line) {
  std::puts(line.c_str());
  std::fflush(stdout);
}

}  // namespace

std::string DescribeLocalNode(size_t index, const server::RealNodeOptions& node) {
  return absl::StrFormat(
      "  node %d   %s   SQL %s   http://%s/", index + 1,
      node.region.empty() ? "zone " + node.zone : absl::StrFormat("region %-7s", node.region),
      node.sql_listen, node.http_listen);
}

absl::StatusOr<std::unique_ptr<Supervisor>> Supervisor::Start(
    server::LocalClusterOptions options, std::vector<server::RealNodeOptions> nodes) {
  std::unique_ptr<Supervisor> supervisor(new Supervisor());
  supervisor->options_ = std::move(options);
  supervisor->nodes_ = std::move(nodes);
  std::vector<std::vector<std::string>> arguments;
  for (const server::RealNodeOptions& node : supervisor->nodes_) {
    arguments.push_back(supervisor->ArgumentsOf(node));
    if (!node.experiments) continue;
    ASSIGN_OR_RETURN(supervisor->sockets_.emplace_back(), ListenForRequests(node.sql_listen));
  }
  ASSIGN_OR_RETURN(supervisor->processes_, NodeProcesses::Start(arguments));
  return supervisor;
}

std::vector<std::string> Supervisor::ArgumentsOf(const server::RealNodeOptions& node) const {
  std::vector<std::string> arguments = {
      "start",
      "--data=" + node.data,
      "--listen=" + node.listen,
      "--sql=" + node.sql_listen,
      "--http=" + node.http_listen,
      "--zone=" + node.zone,
      absl::StrCat("--replicas=", node.replicas),
      "--log=" + node.log_file,
      absl::StrCat("--time=fixed:", options_.epsilon.count(), "ns"),
      "--join"};
  for (const server::RealNodeOptions& other : nodes_) arguments.push_back(other.listen);
  if (node.experiments) arguments.emplace_back("--experiments");
  if (!node.region.empty()) arguments.push_back("--region=" + node.region);
  if (!node.round_trips.pairs().empty())
    arguments.push_back("--round-trips=" + node.round_trips.ToString());
  return arguments;
}

std::string Supervisor::List() const {
  std::string text;
  for (size_t i = 0; i < nodes_.size(); ++i) {
    const pid_t pid = processes_->pid(i);
    absl::StrAppend(&text, i == 0 ? "" : "\n", DescribeLocalNode(i, nodes_[i]),
                    pid == 0 ? "   dead" : absl::StrCat("   process ", pid));
  }
  return text;
}

void Supervisor::Watch() {
  thread_ = std::jthread([this](const std::stop_token& stop) {
    while (!stop.stop_requested()) {
      RestartCrashed();
      Serve();
    }
  });
}

void Supervisor::RestartCrashed() {
  for (size_t i = 0; i < nodes_.size(); ++i) {
    if (processes_->HasEnded(i)) {
      Announce(absl::StrFormat("node %d has ended; it starts again in %d s", i + 1,
                               kRestartAfterSeconds));
      crashed_.try_emplace(i);
    }
    if (!crashed_.contains(i) || crashed_[i].milliseconds() < 1000 * kRestartAfterSeconds) continue;
    const absl::StatusOr<std::string> back = Restart(i);
    Announce(back.value_or(absl::StrCat("node ", i + 1, " stays away: ", back.status().message())));
  }
}

void Supervisor::Serve() {
  std::vector<pollfd> watched;
  for (const real::FileDescriptor& udp : sockets_) watched.push_back({udp.number(), POLLIN, 0});
  if (poll(watched.data(), watched.size(), kSupervisorPollMilliseconds) <= 0) return;
  for (const pollfd& udp : watched) {
    std::array<char, 256> bytes{};
    sockaddr_storage storage{};
    auto* const client = reinterpret_cast<sockaddr*>(&storage);
    socklen_t length = sizeof(storage);
    const ssize_t count = recvfrom(udp.fd, bytes.data(), bytes.size(), 0, client, &length);
    if (count <= 0) continue;
    const std::string reply =
        server::EncodeSupervisorReply(Obey(std::string(bytes.data(), static_cast<size_t>(count))));
    sendto(udp.fd, reply.data(), reply.size(), 0, client, length);
  }
}

absl::StatusOr<std::string> Supervisor::Obey(const std::string& request) {
  const std::pair<std::string, std::string> words =
      absl::StrSplit(request, absl::MaxSplits(' ', 1));
  const auto& [verb, node] = words;
  if (verb == "ls") return List();
  if (verb == "add") return Add();
  if (verb != "kill" && verb != "restart") return absl::InvalidArgumentError("unknown request");
  ASSIGN_OR_RETURN(const std::vector<size_t> indexes, request == "restart" ? Dead() : Named(node));
  std::vector<std::string> lines;
  for (const size_t index : indexes) {
    processes_->Kill(index);
    crashed_.erase(index);
    lines.push_back(absl::StrCat("node ", index + 1, " is dead"));
  }
  for (size_t i = 0; verb == "restart" && i < indexes.size(); ++i) {
    ASSIGN_OR_RETURN(lines[i], Restart(indexes[i]));
  }
  return absl::StrJoin(lines, "\n");
}

absl::StatusOr<std::vector<size_t>> Supervisor::Named(const std::string& name) const {
  size_t number = 0;
  const bool is_number = absl::SimpleAtoi(name, &number);
  std::vector<size_t> indexes;
  for (size_t i = 0; i < nodes_.size() && !name.empty(); ++i) {
    if (is_number ? number == i + 1 : name == nodes_[i].region) indexes.push_back(i);
  }
  if (!indexes.empty()) return indexes;
  if (!is_number && !options_.geography.empty()) {
    return absl::InvalidArgumentError(
        absl::StrCat("there is no region '", name, "': the regions are ",
                     absl::StrJoin(options_.geography.regions(), ", ")));
  }
  return absl::InvalidArgumentError(
      absl::StrCat("there is no node '", name, "': the nodes are 1 to ", nodes_.size()));
}

absl::StatusOr<std::vector<size_t>> Supervisor::Dead() const {
  std::vector<size_t> indexes;
  for (size_t i = 0; i < nodes_.size(); ++i) {
    if (processes_->pid(i) == 0) indexes.push_back(i);
  }
  if (indexes.empty()) return absl::FailedPreconditionError("no node is dead");
  return indexes;
}

absl::StatusOr<std::string> Supervisor::Restart(size_t index) {
  crashed_.erase(index);
  RETURN_IF_ERROR(processes_->StartAgain(index));
  return absl::StrCat("node ", index + 1, " is back: process ", processes_->pid(index));
}

absl::StatusOr<std::string> Supervisor::Add() {
  // Joining is a transaction. Without a majority it would block the request that restores one.
  for (size_t i = 0; i < nodes_.size(); ++i) {
    if (processes_->pid(i) != 0) continue;
    return absl::FailedPreconditionError(
        absl::StrCat("restart node ", i + 1, " before you add a node"));
  }
  const int number = static_cast<int>(nodes_.size()) + 1;
  ASSIGN_OR_RETURN(const server::RealNodeOptions node, server::PlanLocalNode(options_, number));
  ASSIGN_OR_RETURN(real::FileDescriptor udp, ListenForRequests(node.sql_listen));
  RETURN_IF_ERROR(processes_->Add(ArgumentsOf(node)));
  sockets_.push_back(std::move(udp));
  nodes_.push_back(node);
  return absl::StrCat("node ", number, " has joined, with SQL at ", node.sql_listen);
}

}  // namespace cli

// RealWorld: a node's World on this machine: threads, clocks, gRPC, files, standard error.
//
//   ASSIGN_OR_RETURN(std::unique_ptr<RealWorld> world, RealWorld::Create(options));
//   absl::Status status = world->RunUntilDone(Serve(world.get()));
//
// Guarantees:  Create() returns a world with running loops and an open port. On failure it returns
//              a readable error and releases all resources.
// Shutdown:    the destructor stops the loops, destroys their remaining tasks, fails the calls in
//              progress with UNAVAILABLE and joins every thread. To let tasks finish gracefully,
//              close their scopes first.
// Concurrency: call Create(), RunUntilDone() and the destructor outside all loops. For the rest see
//              runtime/world/world.h. A process may hold several worlds, one per node.
#ifndef RUNTIME_REAL_REAL_WORLD_H_
#define RUNTIME_REAL_REAL_WORLD_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/metrics/log.h"
#include "runtime/metrics/processor_time.h"
#include "runtime/real/tls/tls_options.h"
#include "runtime/tasks/task.h"
#include "runtime/tasks/when.h"
#include "runtime/world/world.h"

namespace real {

class Keyring;
class RealNetwork;

enum class LogDestination { kNowhere, kStandardError, kFile };

struct RealWorldOptions {
  runtime::NodeId node{1};

  // The id of the node's cluster. Nodes of different clusters reject each other, because their node
  // and group numbers overlap and addresses get reused. With 0 the node may call any cluster.
  uint64_t cluster = 0;
  // Identifies the defaults that the cluster was founded with. Sent to connecting nodes.
  uint32_t edition = 0;
  // Called on loop 0 when a node of another cluster connects to this one as to its member. `caller`
  // is 0 if the two have no keys in common, so that the caller could be anyone.
  std::function<void(const std::string& address, runtime::NodeId caller)> on_foreign_call;

  // The number of event loops; 0 means one per core.
  int loops = 0;
  // The number of session loops (loop.h), which follow the others. They serve no calls.
  int session_loops = 0;
  // The number of threads for blocking work.
  int helper_threads = 8;
  // Seeds all random streams. If unset, the operating system provides a seed.
  std::optional<uint64_t> seed;

  // The node port, as "host:port"; port 0 picks a free port. If empty, the node does not listen.
  std::string listen_address;
  TlsOptions tls;
  // The connection limit of the node port; see connection_limit.h.
  size_t connections_max = 4096;
  // The limit on incoming calls in progress. Excess calls fail with RESOURCE_EXHAUSTED.
  int calls_max = 10'000;
  // The size limits of each peer's send queue and of one batch.
  size_t queue_bytes_max = size_t{16} << 20;
  size_t batch_bytes_max = size_t{1} << 20;

  LogDestination log = LogDestination::kStandardError;
  std::string log_file;  // Used if `log` is kFile.
  runtime::Severity log_minimum = runtime::Severity::kInfo;

  // Protocol rules to switch off, for a cluster that was started for experiments.
  std::vector<std::string> without_rules;
};

class RealWorld final : public runtime::World {
 public:
  static absl::StatusOr<std::unique_ptr<RealWorld>> Create(RealWorldOptions options);
  ~RealWorld() override;

  // The port this node listens on; 0 if it does not.
  int port() const;
  Keyring& keyring();
  // Returns the last lines of the log (text_log.h). Any thread may call it.
  std::string RecentLog();
  runtime::ProcessorTime ReadProcessorTime();
  // Completes a handshake with the node at `address`, and returns its edition. The errors are those
  // of PeerStream::Call(). The caller sets a deadline.
  runtime::Task<absl::StatusOr<uint32_t>> AskEdition(std::string address);

  // Runs `task` on loop 0 and blocks until it ends.
  template <typename T>
  T RunUntilDone(runtime::Task<T> task) {
    std::optional<T> result;
    RunToEnd(runtime::internal::StoreResult(std::move(task), &result));
    return *std::move(result);
  }
  void RunUntilDone(runtime::Task<void> task) { RunToEnd(std::move(task)); }

  runtime::NodeId node() const override;
  int loop_count() const override;
  runtime::Executor& loop(int index) override;
  runtime::Clocks& clocks() override;
  runtime::Network& network() override;
  runtime::Datagrams& datagrams() override;
  leveldb::Env& files() override;
  runtime::Blocking& blocking() override;
  runtime::Log& log() override;
  runtime::Metrics& metrics() override;
  runtime::Experiments& experiments() override;
  runtime::ClusterLevel& level() override;
  runtime::Random& random() override;

 private:
  struct Parts;

  explicit RealWorld(std::unique_ptr<Parts> parts);

  static absl::StatusOr<std::unique_ptr<RealNetwork>> MakeNetwork(Parts* parts);
  void RunToEnd(runtime::Task<void> task);

  const std::unique_ptr<Parts> parts_;
};

}  // namespace real

#endif  // RUNTIME_REAL_REAL_WORLD_H_

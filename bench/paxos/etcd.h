// Etcd: runs a three-member etcd cluster on this machine and measures its leader's throughput.
#ifndef BENCH_PAXOS_ETCD_H_
#define BENCH_PAXOS_ETCD_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "bench/paxos/http2_calls.h"
#include "bench/processes/child_process.h"

namespace bench {

class Etcd {
 public:
  // Whether Debian's package etcd-server is installed.
  static bool Available();
  // Starts three members, which sync their writes to `directory`. Returns UNAVAILABLE if they do
  // not start.
  static absl::StatusOr<std::unique_ptr<Etcd>> Start(const std::string& directory);

  // Measures puts of random keys for `seconds`, from `clients` concurrent clients on at most 32
  // connections. They go to the leader, where they are cheapest.
  double PutsPerSecond(int clients, size_t value_bytes, double seconds);
  // Measures transfers among `rows` rows (EtcdTransfers) for `seconds`, from `clients` concurrent
  // clients.
  double TransfersPerSecond(int clients, uint64_t rows, double seconds);

 private:
  // Returns a client's next request. `answer` is its previous reply, or empty for the first
  // request.
  using Next = std::function<std::string(int client, absl::string_view answer)>;
  // Runs `clients` closed-loop clients that call the method `path` for `seconds`.
  void Run(const std::string& path, int clients, double seconds, const Next& next);
  struct Member {
    processes::ChildProcess process;
    int client_port;
  };
  explicit Etcd(std::vector<Member> members) : members_(std::move(members)) {}

  // The port of the leader, once each member knows one.
  absl::StatusOr<int> FindLeader() const;

  std::vector<Member> members_;
  int leader_port_ = 0;
  std::map<std::string, std::vector<std::unique_ptr<Http2Calls>>> connections_;  // Keyed by method.
};

}  // namespace bench

#endif  // BENCH_PAXOS_ETCD_H_

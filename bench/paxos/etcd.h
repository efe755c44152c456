// Etcd: a cluster of three etcd members on this machine, and the load that its leader bears.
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
  // Three members, their data in `directory`, synced as they come. UNAVAILABLE with a sentence if
  // they do not come up.
  static absl::StatusOr<std::unique_ptr<Etcd>> Start(const std::string& directory);

  // Puts a second at the leader, where they cost the least: of random keys, `clients` at a time on
  // at most 32 connections, for `seconds`.
  double PutsPerSecond(int clients, size_t value_bytes, double seconds);
  // Transfers a second between two of `rows` rows (EtcdTransfers), by `clients` at a time for `seconds`.
  double TransfersPerSecond(int clients, uint64_t rows, double seconds);

 private:
  // What a client asks for next. `answer`: to what it asked last; empty at the beginning.
  using Next = std::function<std::string(int client, absl::string_view answer)>;
  // Lets `clients` call `path` for `seconds`, each as soon as it is answered.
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
  std::map<std::string, std::vector<std::unique_ptr<Http2Calls>>> connections_;  // By path.
};

}  // namespace bench

#endif  // BENCH_PAXOS_ETCD_H_

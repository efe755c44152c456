// Probation: finds out whether a node has founded its cluster by accident (SH-FOUND).
//
// A node without --join founds a cluster in an empty directory, also if it is a member whose disk
// was lost or is not mounted. Only the other members know that, and they keep calling its address.
// So the node listens before it serves, and stands aside if they call. Probation ends for good when
// a second node joins, or after kLength. From then on no call can take the node out of service.
//
// A caller without common keys could be anyone. It counts only if this node got no keys from its
// operator, and only if it keeps calling as a member does. A refused joiner gives up.
//
// Owner:       RealNode. The data directory keeps the state in its file `probation`.
// Concurrency: one loop. The free functions block on the disk.
#ifndef SERVER_PROBATION_H_
#define SERVER_PROBATION_H_

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/base/strong_id.h"
#include "runtime/base/time.h"

namespace leveldb {
class Env;
}

namespace server {

struct ProbationRecord {
  // Where the node's join secret or certificate came from when it founded the cluster.
  enum class Keys : uint8_t { kGiven, kGenerated, kNone };
  Keys keys = Keys::kNone;
  // The caller that took the node for a member of another cluster. Empty if none has.
  std::string claimed_by = {};
};

class Probation {
 public:
  // The nodes of every release call a lost member at least once a second.
  static constexpr runtime::Duration kListenFor = std::chrono::milliseconds(1250);
  static constexpr runtime::Duration kLength = std::chrono::minutes(10);

  explicit Probation(ProbationRecord record) : record_(std::move(record)) {}

  // Call it when the node port is open.
  void Begin(runtime::MonotonicTime now) { begun_ = now; }
  // See real::RealWorldOptions::on_foreign_call.
  void OnForeignCall(const std::string& address, runtime::NodeId caller,
                     runtime::MonotonicTime now);

  // Whether the node has listened for long enough, and no caller is still under suspicion.
  bool HasListened(runtime::MonotonicTime now) const;
  bool IsOver(runtime::MonotonicTime now) const { return !claimed() && now - begun_ >= kLength; }
  bool claimed() const { return !record_.claimed_by.empty(); }
  const ProbationRecord& record() const { return record_; }
  // Tells the operator why a claimed node takes no clients, and what to do.
  std::string Explain(const std::string& data) const;

 private:
  // Calls without common keys from one host, with no long pause between them.
  struct Series {
    runtime::MonotonicTime first;
    runtime::MonotonicTime last;
    int calls = 0;
  };

  ProbationRecord record_;
  runtime::MonotonicTime begun_ = {};
  std::map<std::string, Series> suspects_;  // By host.
};

// Returns nullopt if the node in the directory `data` is not on probation.
absl::StatusOr<std::optional<ProbationRecord>> ReadProbation(leveldb::Env* files,
                                                             const std::string& data);
absl::Status WriteProbation(leveldb::Env* files, const std::string& data,
                            const ProbationRecord& record);
absl::Status EndProbation(leveldb::Env* files, const std::string& data);

// Moves the cluster that a claimed node has founded into a new folder of its directory, so that the
// node can join as a new one. Returns the folder. After a crash, the next call finishes the move.
absl::StatusOr<std::string> SetClusterAside(leveldb::Env* files, const std::string& data,
                                            const ProbationRecord& record);

}  // namespace server

#endif  // SERVER_PROBATION_H_

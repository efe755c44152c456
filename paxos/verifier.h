// Verifier: reads all tables and row files of a host's store again and again, so that damage is
// found while other replicas still have the rows (PX-VERIFY).
//
// Pace:        HostOptions bounds its rate. It also rests for twenty times as long as it has read.
// Restarts:    each pass begins at a random file, so a node that restarts often covers all of them.
// Lone:        a bad table would close the store for a whole copy. So on a host with a lone replica
//              a pass only reports it.
// Level:       it waits for level 4. Before that, a node that finds damage drops its store.
// Place:       part of a Host, on its loop.
#ifndef PAXOS_VERIFIER_H_
#define PAXOS_VERIFIER_H_

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/base/strong_id.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "storage/ids.h"
#include "storage/key_range.h"

namespace isochron::paxos {
class VerifyRowsReply;
class VerifyRowsRequest;
}  // namespace isochron::paxos
namespace runtime {
class Network;
}
namespace storage {
struct FilePart;
struct Verified;
}  // namespace storage

namespace paxos {

class GroupHome;

class Verifier {
 public:
  // `home` must outlive the verifier. `has_lone` tells whether one of its replicas is lone.
  Verifier(GroupHome* home, std::function<bool()> has_lone);

  // Runs until it is cancelled.
  runtime::Task<void> Run();
  // The time since the last complete pass began, or since the start if there was none.
  runtime::Duration unverified_for() const;

  // Answers VerifyReplica().
  runtime::Task<absl::StatusOr<isochron::paxos::VerifyRowsReply>> Serve(
      isochron::paxos::VerifyRowsRequest request);

 private:
  runtime::Task<absl::Status> RunPass();
  runtime::Task<absl::StatusOr<std::vector<storage::FilePart>>> List(storage::KeyRange rows);
  // Tells the store of any fault.
  runtime::Task<absl::StatusOr<storage::Verified>> Verify(storage::FilePart part);
  // Only logs and counts the fault of a table.
  runtime::Task<absl::StatusOr<storage::Verified>> ReportOn(storage::FilePart table);

  GroupHome& home_;
  const std::function<bool()> has_lone_;
  runtime::MonotonicTime verified_at_;
};

// Has `node` read the parts of its files that hold `rows` of a group, and start to mend what it
// finds. Returns a sentence for each damaged file. Needs level 4.
runtime::Task<absl::StatusOr<std::vector<std::string>>> VerifyReplica(runtime::Network* network,
                                                                      runtime::NodeId node,
                                                                      storage::GroupId group,
                                                                      storage::KeyRange rows);

}  // namespace paxos

#endif  // PAXOS_VERIFIER_H_

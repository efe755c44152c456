// ClusterSource: the time source of a node whose cluster keeps its own time, or may do so.
//
// It drives the kernels in truetime/kernel. It asks the masters for their clocks (TT-MAJORITY),
// tells its own (TT-SILENCE), and keeps the file `time` (TT-CEILING). While the cluster has no
// masters, it passes on the readings of chronyd.
//
// Place:       the node's TrueTime owns it, and must have the options of ForTrueTime().
// Masters:     every question and reply names the newest masters that its sender knows. A node
//              adopts newer ones before it uses the reply (TT-CHANGE). It fences the removed nodes
//              that they name before it saves them (TT-FENCE).
// Rest:        only commits make it write. Without them it also asks less often.
// Concurrency: loop 0, except for Covers().
#ifndef CLUSTER_TIME_CLUSTER_SOURCE_H_
#define CLUSTER_TIME_CLUSTER_SOURCE_H_

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cluster/time/utc_clock.h"
#include "cluster/time_record.h"
#include "runtime/tasks/event.h"
#include "runtime/tasks/task_scope.h"
#include "runtime/world/network.h"
#include "truetime/ceiling.h"
#include "truetime/kernel/service_clock.h"
#include "truetime/truetime.h"

namespace isochron::server {
class TimeReply;
class TimeRequest;
}  // namespace isochron::server

namespace cluster {

struct ClusterSourceOptions {
  bool wants_masters = true;  // The node was started with --time cluster.
  TimeRecord record;
  bool is_saved = true;
  // Replaces the file durably. It runs off the loop.
  std::function<absl::Status(const TimeRecord&)> save;
  // Stops all further traffic with these removed nodes.
  std::function<void(const std::set<runtime::NodeId>&)> fence;
};

class ClusterSource final : public truetime::CeilingSource {
 public:
  // `utc` is this machine's chronyd, which need not answer. `world` must outlive this object.
  ClusterSource(runtime::World* world, std::unique_ptr<truetime::TimeSource> utc,
                ClusterSourceOptions options);
  ~ClusterSource() override;

  static truetime::TrueTimeOptions ForTrueTime(truetime::TrueTimeOptions options);

  // Starts to ask and to answer. `truetime` is the owner.
  void Start(truetime::TrueTime* truetime);
  // Waits until the file is saved and, if this node is a master, until its clock runs.
  runtime::Task<absl::Status> WaitUntilServing();
  runtime::Task<void> Close();

  std::string name() const override { return masters().only_utc() ? "chrony" : "cluster"; }
  truetime::BaseClock base() const override { return truetime::BaseClock::kRaw; }
  runtime::Task<absl::StatusOr<truetime::Reading>> Read() override;
  bool Covers(runtime::Timestamp time) override;
  bool TakeRise() override;

  const truetime::ClusterTimeRules& rules() const { return rules_; }
  const UtcClock& utc() const { return utc_; }
  const truetime::Masters& masters() const { return record_.masters; }
  // Ignores masters that are not newer.
  void Adopt(const truetime::Masters& masters);
  // A node without a reading asks these in turn, in case the masters have changed.
  void SetNodes(std::vector<runtime::NodeId> nodes) { nodes_ = std::move(nodes); }

  struct Report {
    truetime::MasterReply reply;
    bool wants_masters = false;
    uint64_t saved_version = 0;  // The masters' version in the node's file.
  };
  Report OwnReport();
  // Asks any node, and tells it the masters.
  runtime::Task<absl::StatusOr<Report>> Ask(runtime::NodeId node, runtime::Timestamp ceiling);

  // What a change of masters waits for, if this node leads one. It is only for display.
  const std::string& obstacle() const { return obstacle_; }
  void SetObstacle(std::string obstacle);

 private:
  // Returns the raw clock. After a suspension it first drops all that rests on that clock.
  truetime::BaseTime Look();
  std::optional<truetime::Interval> Utc(truetime::BaseTime now);
  Report ReportAt(truetime::BaseTime now);
  void Tick(truetime::BaseTime now);
  void FenceRemoved();
  absl::Status WhyNoReading(truetime::BaseTime now) const;
  void TakeCeiling(runtime::Timestamp ceiling, bool may_rise);

  runtime::Task<void> AskInRounds();
  void AskRound();
  // Asks unless `*pending` has the node already.
  void AskOnce(runtime::NodeId node, runtime::Timestamp ceiling, truetime::MasterSet* pending);
  runtime::Task<void> AskAndPoll(runtime::NodeId node, runtime::Timestamp ceiling,
                                 truetime::MasterSet* pending);
  runtime::Task<absl::StatusOr<isochron::server::TimeReply>> Answer(
      isochron::server::TimeRequest request);
  runtime::Task<void> SaveChanges();

  runtime::World& world_;
  const ClusterSourceOptions options_;
  const truetime::ClusterTimeRules rules_;
  truetime::TrueTime* truetime_ = nullptr;
  UtcClock utc_;
  truetime::MasterReplies replies_;
  truetime::ServiceClock clock_;
  runtime::Duration suspended_;
  truetime::BaseTime awake_since_;
  std::optional<truetime::Bound> last_earliest_;  // The last reading's lower bound.
  bool has_reading_ = false;

  TimeRecord record_;
  std::optional<TimeRecord> saved_;
  runtime::Event changed_;  // `record_` is newer than `saved_`.
  runtime::Event written_;

  // In nanoseconds: the masters' ceiling, and the highest time that Covers() has found near it.
  std::atomic<int64_t> ceiling_;
  std::atomic<int64_t> needed_;
  std::atomic<bool> is_woken_ = false;
  bool has_risen_ = false;

  std::vector<runtime::NodeId> nodes_;
  size_t next_node_ = 0;
  truetime::MasterSet asking_;
  truetime::MasterSet raising_;
  runtime::Event ask_now_;
  std::string obstacle_;
  runtime::Network::Registration answering_;
  runtime::TaskScope scope_;
  // It is null after the destructor, for the callbacks that other threads have posted.
  const std::shared_ptr<ClusterSource*> self_ = std::make_shared<ClusterSource*>(this);
};

// Returns null if the clock has another source.
inline ClusterSource* ClusterSourceOf(truetime::TrueTime* truetime) {
  return dynamic_cast<ClusterSource*>(&truetime->source());
}

}  // namespace cluster

#endif  // CLUSTER_TIME_CLUSTER_SOURCE_H_

// TrueTime: gives the current time as an interval that contains true time (TT-CONTAINS).
//
//   const Interval now = truetime.Now();
//   Timestamp commit = now.latest;
//   CO_RETURN_IF_ERROR(co_await truetime.WaitUntilAfter(commit));   // commit wait
//
// Place:       one per World. It is created, started and closed on loop 0, which runs its poll
//              loop. It polls the source, publishes the results of the kernel
//              (kernel/interval_clock.h) to all threads, and writes logs and metrics.
// Guarantees:  TT-CONTAINS, while the source and the oscillator stay within their bounds.
//              TT-MONOTONE, always and across threads: if one Now() returns before another begins,
//              neither end of the second interval is below the first's. This holds from the first
//              reading on; before that (state `waiting`) the interval is all of time. Now() costs
//              little more than reading the clock, and never waits for other readers.
// Peers:       as the network's ClockStamper, it stamps outgoing messages and checks the stamps of
//              incoming ones (TT-CONTRADICTION). Its owner installs it with
//              Network::SetClockStamper and removes it before destroying it.
// States:      see clock_state.h. Now() never fails: in a bad state it returns a wider interval.
//              Call CheckSafe() before relying on a timestamp or granting a lease.
// Suspension:  after the machine is suspended, Now() is wrong until the next poll. CheckSafe()
//              detects this at once, so take the timestamp first and then call it (PX-STALL).
// Concurrency: as stated at each method.
// Paper:       Corbett et al. 2012, section 3. Differences: time comes from chronyd instead of time
//              masters, and 200 ppm is a setting.
#ifndef TRUETIME_TRUETIME_H_
#define TRUETIME_TRUETIME_H_

#include <atomic>
#include <deque>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "runtime/tasks/cancel_scope.h"
#include "runtime/tasks/event.h"
#include "runtime/tasks/task.h"
#include "runtime/tasks/task_scope.h"
#include "runtime/world/network.h"
#include "runtime/world/world.h"
#include "truetime/clock_state.h"
#include "truetime/interval.h"
#include "truetime/kernel/clock_function.h"
#include "truetime/kernel/interval_clock.h"
#include "truetime/peer_clocks.h"
#include "truetime/seqlock.h"
#include "truetime/source.h"

namespace truetime {

struct TrueTimeOptions {
  IntervalClockOptions clock;
  // The delay between the end of one reading and the start of the next.
  Duration poll_period = Duration(1'000'000'000);
  // A reading that takes longer than this fails.
  Duration read_timeout = Duration(500'000'000);
  PeerClocksOptions peers;
};

class TrueTime final : public runtime::ClockStamper {
 public:
  // `world` must outlive this object.
  TrueTime(runtime::World* world, std::unique_ptr<TimeSource> source, TrueTimeOptions options);
  // Runs on loop 0. Unless the node has crashed, no task may still be waiting, and Close() must
  // have finished if Start() was called.
  ~TrueTime() override;
  TrueTime(const TrueTime&) = delete;
  TrueTime& operator=(const TrueTime&) = delete;

  // Starts polling immediately. The state stays `waiting` until the source replies. Loop 0.
  void Start();
  // Stops polling. The interval keeps growing afterwards. Loop 0.
  runtime::Task<void> Close();

  // --- Any thread ---

  Interval Now() const;
  // Returns true if `time` has certainly passed.
  bool After(Timestamp time) const { return time < Now().earliest; }
  // Returns true if `time` has certainly not arrived. A time-unsafe node cannot be certain, because
  // its clock may have stood still. The holder of a lease must judge it by this call (PX-STALL).
  bool Before(Timestamp time) const { return Before(time, Now()); }
  // The same as of `now`, which the caller has just got from Now().
  bool Before(Timestamp time, Interval now) const { return time > now.latest && TimeSafe(); }

  ClockState state() const { return state_.load(std::memory_order_relaxed); }
  // Returns true if the node may assign timestamps and grant leases now, and a timestamp taken just
  // before is valid. Correct even if the poll loop has stalled or the machine was suspended.
  bool TimeSafe() const;
  // Like TimeSafe(), but returns OK, or UNAVAILABLE with the reason.
  absl::Status CheckSafe() const;

  // TT-CONTRADICTION: Stamp() returns the current interval. Observe() checks a peer's against it.
  runtime::ClockStamp Stamp() override;
  void Observe(runtime::NodeId peer, runtime::ClockStamp stamp,
               std::optional<MonotonicTime> read_after) override;
  // Records a commit timestamp, to be listed as tainted if this clock turns out to be wrong.
  void Stamped(Timestamp commit) { peers_.taints().Stamped(commit); }

  // --- Any loop of the world ---

  // Waits until After(time) is true. Sleeps for the time that the current interval predicts, checks
  // again and repeats. Keeps waiting while the clock is disrupted. Returns OK, or the reason for
  // its cancellation.
  runtime::Task<absl::Status> WaitUntilAfter(Timestamp time);

  // --- Loop 0 ---

  // Waits until the state is time-safe. A starting node uses this to wait for synchronisation.
  runtime::Task<absl::Status> WaitUntilSafe();

  // The last changes of state, oldest first; the back is the present one.
  const std::deque<ClockStateChange>& history() const { return clock_.history(); }
  // The last successful reading, and the error of the last poll (OK if it succeeded).
  const std::optional<Reading>& last_reading() const { return last_reading_; }
  const absl::Status& last_failure() const { return last_failure_; }
  TimeSource& source() { return *source_; }
  const TrueTimeOptions& options() const { return options_; }

  // TT-INJECT: replaces the injected clock errors, with immediate effect.
  void Inject(Injection injection);
  const Injection& injection() const { return injection_; }

  // Sets the cluster's size, including this node, for counting majorities. Until it is set, only
  // this node and the peers that have sent stamps count.
  void SetClusterNodes(size_t nodes) { peers_.SetClusterNodes(nodes); }
  // Sets the peers whose agreement suffices while none of them contradicts (TT-NEIGHBOURS).
  void SetNeighbours(std::set<runtime::NodeId> nodes) { peers_.SetNeighbours(std::move(nodes)); }

  // Gives access to the contradictions, the peers with wrong clocks and the tainted commits.
  const PeerClocks& peers() const { return peers_; }

  // Takes the next reading now.
  void PollSoon() { poll_now_.Set(); }

 private:
  struct Instruments;
  // The tasks waiting on one loop. Accessed only on that loop.
  struct LoopWaiters;
  // This node's interval at one moment of its raw oscillator.
  struct Sight {
    MonotonicTime at;
    Interval own;
  };

  Sight Look() const;
  bool SuspendedSincePoll() const;
  ClockMoment ReadClocks() const;
  BaseTime ReadBaseClock() const;
  runtime::Task<void> PollLoop();
  runtime::Task<void> PollOnce();
  // Publishes the kernel's current function and state to all threads.
  void Publish();
  void WakeWaiters();
  void Compare(runtime::NodeId peer, Interval claim, MonotonicTime at, Interval own);
  void ApplyVerdict(const ContradictionDetector::Verdict& verdict);
  void ReportState();
  // Reports the increase in the kernel's counters since `before`.
  void Count(const IntervalClockCounters& before);

  runtime::World* const world_;
  const std::unique_ptr<TimeSource> source_;
  const TrueTimeOptions options_;
  const BaseClock base_;
  const std::unique_ptr<Instruments> instruments_;

  // Written on loop 0, read everywhere.
  Seqlock<ClockFunction> function_;
  std::atomic<ClockState> state_{ClockState::kWaiting};
  std::atomic<int64_t> unsafe_after_;  // The raw clock time, in ns, after which time is unsafe.
  std::atomic<int64_t> suspended_at_most_;
  // The highest realtime used as a base, since that clock can be set back. Unused for kRaw.
  mutable std::atomic<int64_t> realtime_high_;

  PeerClocks peers_;

  // State that belongs to event loop 0.
  IntervalClock clock_;
  Injection injection_;
  std::optional<Reading> last_reading_;
  absl::Status last_failure_;
  int64_t states_reported_ = 0;
  bool outside_ = false;  // Whether this clock disagrees with a majority of nodes.
  runtime::Event poll_now_;
  runtime::Event state_changed_;
  std::vector<std::shared_ptr<LoopWaiters>> waiters_;  // Indexed by loop.
  std::optional<runtime::TaskScope> scope_;
  // Set to null by the destructor, so that callbacks posted to loop 0 can detect the destruction.
  const std::shared_ptr<TrueTime*> self_ = std::make_shared<TrueTime*>(this);
};

}  // namespace truetime

#endif  // TRUETIME_TRUETIME_H_

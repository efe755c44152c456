// TimeWatchers: checks the time invariants of docs/internals/protocol.md against true time after
// every event.
#ifndef SIMULATION_PROTOCOL_FRAME_TIME_WATCHERS_H_
#define SIMULATION_PROTOCOL_FRAME_TIME_WATCHERS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <optional>

#include "runtime/simulated/universe.h"
#include "truetime/truetime.h"

namespace simulation {

class TimeWatchers {
 public:
  // Returns a node's TrueTime, or null while it has none.
  using Find = std::function<truetime::TrueTime*(const simulated::NodeWorld&)>;

  // Adds itself to the watchers of `universe`, which it outlives.
  TimeWatchers(simulated::Universe* universe, Find find);
  TimeWatchers(const TimeWatchers&) = delete;
  TimeWatchers& operator=(const TimeWatchers&) = delete;

  // Reports a commit timestamp that `node` has just assigned. Fails TX-COMMIT-TS if it is in the
  // past.
  void CommitStamped(runtime::NodeId node, runtime::Timestamp commit);

  // `node` believes that `commit` has passed. Fails TX-COMMIT-WAIT if it has not.
  void CommitWaitEnded(runtime::NodeId node, runtime::Timestamp commit);

  // Exempts `node` from TT-CONTAINS, TT-INTERSECT, TX-COMMIT-TS and TX-COMMIT-WAIT, because its
  // source or oscillator exceeds its error bound. TT-MONOTONE still applies.
  void Excuse(runtime::NodeId node) { seen_[node].excused = true; }
  void HoldAgain(runtime::NodeId node) { seen_[node].excused = false; }

 private:
  struct Seen {
    uint64_t incarnation = 0;
    truetime::Interval last;
    // The width of the interval when it was last seen to be trusted, and when that was.
    std::optional<runtime::Duration> trusted_width;
    runtime::MonotonicTime trusted_at;
    bool excused = false;
    // The total time spent suspended, and the raw clock when the last wake-up was observed.
    runtime::Duration suspended_for{};
    runtime::MonotonicTime raw_at_wake = runtime::MonotonicTime::Min();
  };

  void Watch();
  void WatchNode(simulated::NodeWorld& node);
  // TT-INTERSECT: while the clock is trusted, its interval widens by the drift and by nothing else.
  void WatchWidth(const simulated::NodeWorld& node, const truetime::TrueTime& truetime, Seen* seen);

  simulated::Universe& universe_;
  const Find find_;
  std::map<runtime::NodeId, Seen> seen_;
};

}  // namespace simulation

#endif  // SIMULATION_PROTOCOL_FRAME_TIME_WATCHERS_H_

// MasterReplies: what a node knows of the time masters' clocks, and the interval that follows from
// it (TT-MAJORITY).
//
// Place:       a kernel. It does no I/O and reads no clock. All moments are on the raw clock.
// Replies:     a master read its clock between the question and the reply. It promises that this
//              clock keeps its rate for a while. So a reply bounds the clock on both sides, until
//              `reply_life` after the question.
// Interval:    `earliest` is the highest time that a majority has reached, and `latest` the lowest
//              that a majority has not passed. Two majorities share a master, so no `latest` is
//              below an earlier `earliest`, on any node.
#ifndef TRUETIME_KERNEL_MASTER_REPLIES_H_
#define TRUETIME_KERNEL_MASTER_REPLIES_H_

#include <chrono>
#include <map>
#include <optional>
#include <vector>

#include "runtime/base/strong_id.h"
#include "truetime/interval.h"
#include "truetime/kernel/clock_function.h"
#include "truetime/kernel/masters.h"

namespace truetime {

// All nodes of a cluster must have the same values.
struct ClusterTimeRules {
  // The oscillators of a master and of its reader may each be off by 200 ppm. The master also
  // slews, at the two rates below. The sum is rounded up.
  static constexpr double kDriftPpm = 1155;
  Drift drift = Drift::FromPpm(kDriftPpm);
  // This exceeds the difference of two oscillators, or a clock could never reach the masters.
  int64_t to_masters_ppm = 500;
  int64_t to_utc_ppm = 250;

  // A new reading uses only replies to questions that are at most this old.
  Duration reply_life = std::chrono::seconds(1);
  // A reading expires this long after it was made.
  Duration reading_life = std::chrono::seconds(2);
  // After this time, no reading rests on an earlier reply. It exceeds the sum of those two.
  Duration silence = std::chrono::milliseconds(3100);

  // Slewing would take too long beyond these distances, so a master sets its clock anew.
  Duration from_masters_max = std::chrono::milliseconds(10);
  Duration behind_utc_max = std::chrono::seconds(10);
  // A master waits this long for its ceiling to pass, rather than start ahead of UTC.
  Duration ceiling_wait_max = std::chrono::seconds(5);
};

struct MasterReply {
  std::optional<Timestamp> clock = {};   // The service clock. A silent master tells none.
  Timestamp ceiling = Timestamp::Min();  // It is on the master's disk (TT-CEILING).
  Timestamp utc = {};                    // By chronyd, or else by the system clock.
  bool has_chrony = false;
};

struct MasterReading {
  Interval interval;
  Timestamp ceiling = Timestamp::Max();  // A majority has saved at least this one.
};

class MasterReplies {
 public:
  explicit MasterReplies(const ClusterTimeRules& rules) : rules_(rules) {}

  // Takes a reply that arrives `now`, to a question from the moment `asked`.
  void Hear(runtime::NodeId master, const MasterReply& reply, BaseTime asked, BaseTime now);
  void ForgetAll() { heard_.clear(); }

  // Returns nullopt unless a majority of both sets has told its clock. `utc` stands in for an
  // empty set.
  std::optional<MasterReading> Read(const Masters& masters, std::optional<Interval> utc,
                                    BaseTime now) const;

  // What the living replies of one set say, each list in rising order.
  struct Survey {
    std::vector<Timestamp> lower, upper;  // Silent masters have no bounds.
    std::vector<Timestamp> ceilings;      // Every reply has one.
    std::vector<Timestamp> by_chrony, by_system_clock;
  };
  Survey Of(const MasterSet& set, BaseTime now) const;

 private:
  struct Heard {
    BaseTime asked = BaseTime::Min();
    // The best bounds of the recent replies, and the question of the older one.
    std::optional<Bounds> clock;
    BaseTime clock_asked;
    Timestamp ceiling = Timestamp::Min();
    Bound utc;
    bool has_chrony = false;
  };

  ClusterTimeRules rules_;
  std::map<runtime::NodeId, Heard> heard_;
};

}  // namespace truetime

#endif  // TRUETIME_KERNEL_MASTER_REPLIES_H_

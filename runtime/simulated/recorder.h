// Recorder: a universe's virtual time, the running hash of its events, and the optional trace. All
// parts of the simulated world share it.
#ifndef RUNTIME_SIMULATED_RECORDER_H_
#define RUNTIME_SIMULATED_RECORDER_H_

#include <cstdint>

#include "absl/strings/string_view.h"
#include "runtime/base/check.h"
#include "runtime/base/strong_id.h"
#include "runtime/base/time.h"
#include "runtime/simulated/running_hash.h"
#include "runtime/simulated/trace.h"

namespace simulated {

using runtime::Duration;
using runtime::MonotonicTime;
using runtime::NodeId;
using runtime::Timestamp;
using runtime::operator""ns;
using runtime::operator""us;
using runtime::operator""ms;
using runtime::operator""s;

// The kind of an event, which is folded into the hash.
enum class Happened : uint8_t {
  kRan = 1,     // An executor ran one piece of work.
  kTimer,       // An executor's timer fired.
  kArrived,     // A scheduled event occurred, such as a message arrival or disk completion.
  kSent,        // A node gave a message to the network.
  kReceived,    // A message reached its handler.
  kDropped,     // A message was lost.
  kFile,        // A node touched its disk.
  kNode,        // A node was started, crashed, paused or resumed.
  kLog,         // A node wrote a log line.
  kClock,       // A clock fault or adjustment was applied.
  kExperiment,  // A Buggify site fired.
  kNoted,       // A test or scenario called Universe::Note().
};

class Recorder {
 public:
  Recorder(uint64_t seed, Timestamp epoch) : hash_(seed), epoch_(epoch) {}
  Recorder(const Recorder&) = delete;
  Recorder& operator=(const Recorder&) = delete;

  // Virtual time. It starts at zero.
  MonotonicTime now() const { return now_; }
  void AdvanceTo(MonotonicTime now) {
    CHECK_GE(now, now_) << "time ran backwards";
    now_ = now;
  }
  // The current true time, which no node can read.
  Timestamp true_time() const { return TrueTimeAt(now_); }
  Timestamp TrueTimeAt(MonotonicTime moment) const { return epoch_ + (moment - MonotonicTime()); }

  void Fold(Happened what, uint64_t who, uint64_t value = 0) {
    hash_.Fold(static_cast<uint64_t>(now_.nanoseconds()),
               Mix(static_cast<uint64_t>(what) << 56 ^ who, value));
  }
  uint64_t hash() const { return hash_.value(); }

  // Formatting a line costs more than most events: ask tracing() first.
  bool tracing() const { return sink_ != nullptr; }
  void SetSink(TraceSink* sink) { sink_ = sink; }
  TraceSink* sink() const { return sink_; }
  // Writes "<time> n<node> <event>"; node 0 is the universe itself.
  void Trace(NodeId node, absl::string_view event);

 private:
  RunningHash hash_;
  const Timestamp epoch_;
  MonotonicTime now_;
  TraceSink* sink_ = nullptr;
};

}  // namespace simulated

#endif  // RUNTIME_SIMULATED_RECORDER_H_

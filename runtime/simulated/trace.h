// TraceSink: receives the lines of a human-readable event trace.
//
//   12.003456s n2 recv kind=1 from n1 34B
//
// Lines are made only while a sink is set; a run is the same with and without one.
#ifndef RUNTIME_SIMULATED_TRACE_H_
#define RUNTIME_SIMULATED_TRACE_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>

#include "absl/strings/string_view.h"
#include "runtime/base/strong_id.h"

namespace simulated {

class Universe;

// What one node sends to another, at its departure or its arrival.
struct Traffic {
  enum class Kind : uint8_t { kMessage, kRequest, kReply, kError };

  Kind kind;
  runtime::NodeId from;
  runtime::NodeId to;
  uint64_t number;                // The MessageKind, or the call's number at its caller.
  absl::string_view bytes;        // Empty at the arrival of a reply or an error.
  absl::string_view method = {};  // Set only for a request.
};

class TraceSink {
 public:
  virtual ~TraceSink() = default;
  // Receives one line, without a newline.
  virtual void Line(absl::string_view line) = 0;
  // Names the traced universe, before the first line. The sink may look at it, but not change it.
  virtual void Attached(Universe*) {}
  // Lost traffic never arrives, and a duplicated message arrives twice.
  virtual void Departed(const Traffic&) {}
  virtual void Arrived(const Traffic&) {}
};

// Keeps the last lines: the tail that a failure prints.
class TraceRing final : public TraceSink {
 public:
  explicit TraceRing(size_t lines_max) : lines_max_(lines_max) {}

  void Line(absl::string_view line) override;
  const std::deque<std::string>& lines() const { return lines_; }

 private:
  const size_t lines_max_;
  std::deque<std::string> lines_;  // Invariant: size <= lines_max_.
};

}  // namespace simulated

#endif  // RUNTIME_SIMULATED_TRACE_H_

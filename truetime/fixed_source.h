// FixedSource: the host's clock is declared to be right within a given epsilon.
//
// For experiments and for machines without chrony. CLOCK_REALTIME is the base clock, so all
// processes of a host agree exactly and the width stays at 2 x epsilon. Nothing is checked: the
// operator must keep different hosts within epsilon. Epsilon may be zero. Any thread may change it
// at any time; the change takes effect with the next reading.
#ifndef TRUETIME_FIXED_SOURCE_H_
#define TRUETIME_FIXED_SOURCE_H_

#include <atomic>
#include <string>

#include "runtime/world/world.h"
#include "truetime/source.h"

namespace truetime {

class FixedSource final : public TimeSource {
 public:
  // Requires `epsilon` >= 0. `world` must outlive this object.
  FixedSource(runtime::World* world, Duration epsilon);

  void SetEpsilon(Duration epsilon);
  Duration epsilon() const { return Duration(epsilon_.load(std::memory_order_relaxed)); }

  std::string name() const override { return "fixed"; }
  BaseClock base() const override { return BaseClock::kRealtime; }
  runtime::Task<absl::StatusOr<Reading>> Read() override;

 private:
  runtime::World* const world_;
  std::atomic<int64_t> epsilon_;
};

}  // namespace truetime

#endif  // TRUETIME_FIXED_SOURCE_H_

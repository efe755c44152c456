// WideSource: a simulated time source with a fixed epsilon and an optional hidden error.
#ifndef TESTS_TXN_WIDE_SOURCE_H_
#define TESTS_TXN_WIDE_SOURCE_H_

#include <optional>
#include <string>

#include "runtime/simulated/universe.h"
#include "truetime/source.h"

namespace txn {

class WideSource final : public truetime::TimeSource {
 public:
  // `ahead` shifts the readings from true time without widening their interval.
  WideSource(simulated::Universe* universe, simulated::NodeWorld* world, runtime::Duration epsilon,
             runtime::Duration ahead = {})
      : universe_(*universe), world_(*world), epsilon_(epsilon), ahead_(ahead) {}

  std::string name() const override { return "wide"; }
  truetime::BaseClock base() const override { return truetime::BaseClock::kRaw; }
  runtime::Task<absl::StatusOr<truetime::Reading>> Read() override {
    if (world_.time_daemon().silent()) co_return absl::UnavailableError("the source is silent");
    const truetime::BaseTime now = truetime::ReadBase(world_.clocks(), base());
    co_return truetime::Reading{
        now,
        now,
        truetime::Interval::Around(universe_.true_time() + ahead_, epsilon_),
        runtime::Duration(0),
        std::nullopt,
        {}};
  }

 private:
  simulated::Universe& universe_;
  simulated::NodeWorld& world_;
  const runtime::Duration epsilon_;
  const runtime::Duration ahead_;
};

}  // namespace txn

#endif  // TESTS_TXN_WIDE_SOURCE_H_

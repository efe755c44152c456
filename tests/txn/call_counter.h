// CallCounter: counts the calls that one simulated node makes to the shards of the others.
#ifndef TESTS_TXN_CALL_COUNTER_H_
#define TESTS_TXN_CALL_COUNTER_H_

#include <cstdint>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "runtime/simulated/trace.h"
#include "runtime/simulated/universe.h"

namespace txn {

class CallCounter final : public simulated::TraceSink {
 public:
  // `universe` must outlive this object.
  CallCounter(simulated::Universe* universe, int node)
      : universe_(*universe), node_(static_cast<uint32_t>(node)) {
    universe_.SetTrace(this);
  }
  ~CallCounter() override { universe_.SetTrace(nullptr); }
  CallCounter(const CallCounter&) = delete;
  CallCounter& operator=(const CallCounter&) = delete;

  // Returns the calls since the last time.
  int Take() { return std::exchange(calls_, 0); }

 private:
  void Line(absl::string_view) override {}
  void Departed(const simulated::Traffic& traffic) override {
    if (traffic.from == node_ && traffic.to != node_ &&
        absl::StartsWith(traffic.method, "/isochron.txn.Shard/")) {
      ++calls_;
    }
  }

  simulated::Universe& universe_;
  const runtime::NodeId node_;
  int calls_ = 0;
};

}  // namespace txn

#endif  // TESTS_TXN_CALL_COUNTER_H_

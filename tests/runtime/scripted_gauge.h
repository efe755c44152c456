// ScriptedGauge: the process's MemoryGauge while it lives. A test says what it measures.
#ifndef TESTS_RUNTIME_SCRIPTED_GAUGE_H_
#define TESTS_RUNTIME_SCRIPTED_GAUGE_H_

#include <cstddef>

#include "runtime/admission/memory_gauge.h"

namespace runtime {

class ScriptedGauge final : public MemoryGauge {
 public:
  static constexpr size_t kMb = 1 << 20;
  // A use in MB for each pressure.
  static constexpr size_t kAmple = 10, kTight = 100, kFull = 200, kExhausted = 300, kCritical = 320;

  ScriptedGauge() : MemoryGauge({kTight * kMb, kFull * kMb, kExhausted * kMb, kCritical * kMb}) {
    Install(this);
  }
  ~ScriptedGauge() override { Install(nullptr); }

  void Use(size_t mb) {
    used_ = mb * kMb;
    Read();
  }
  int readings() const { return readings_; }

 private:
  size_t Measure() override {
    ++readings_;
    return used_;
  }

  size_t used_ = 0;
  int readings_ = 0;
};

}  // namespace runtime

#endif  // TESTS_RUNTIME_SCRIPTED_GAUGE_H_

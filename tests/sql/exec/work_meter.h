// WorkMeter: counts the work that this thread does during the meter's life, without a clock.
//
// A loop whose length depends on its input checks for an interrupt in each round
// (runtime/tasks/interrupt.h), and a copy of a value allocates its size. The two counts therefore
// show the growth of almost any algorithm, and they are the same in each run.
#ifndef TESTS_SQL_EXEC_WORK_METER_H_
#define TESTS_SQL_EXEC_WORK_METER_H_

#include <cstdint>

#include "runtime/tasks/pacer.h"

namespace sql {

struct CountedWork {
  uint64_t checks = 0;
  uint64_t allocated_bytes = 0;
};

// How often this thread has ever allocated.
uint64_t AllocationsOfThread();

class WorkMeter final : public runtime::Pacer {
 public:
  WorkMeter();
  ~WorkMeter() = default;

  CountedWork work() const;
  bool Interrupted() override {
    ++checks_;
    return false;
  }

 private:
  const uint64_t bytes_before_;
  uint64_t checks_ = 0;
};

}  // namespace sql

#endif  // TESTS_SQL_EXEC_WORK_METER_H_

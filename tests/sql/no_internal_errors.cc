#include "tests/sql/no_internal_errors.h"

#include <gtest/gtest.h>

#include <utility>

#include "sql/engine/types/internal_error.h"

namespace sql {
namespace {

class NoInternalErrors final : public testing::EmptyTestEventListener {
  void OnTestEnd(const testing::TestInfo&) override {
    EXPECT_EQ(TakeInternalErrors(), 0u) << "the test broke an invariant of planning or evaluation";
  }
};

[[maybe_unused]] const bool kInstalled = [] {
  testing::UnitTest::GetInstance()->listeners().Append(new NoInternalErrors);
  return true;
}();

}  // namespace

uint64_t TakeInternalErrors() {
  static uint64_t taken = 0;
  const uint64_t count = InternalErrorCount();
  return count - std::exchange(taken, count);
}

}  // namespace sql

// Tests that a backup's pace follows the processor time that other work leaves over.
#include "sql/backup/pace.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>

namespace sql::backup {
namespace {

using namespace std::chrono_literals;

// Returns the share of its time that one step works on a machine with four cores. Clients keep
// `own` cores of the node busy, and other programs `foreign` ones.
double ShareOfWork(double own, double foreign) {
  constexpr runtime::Duration kPage = 20ms;
  Pace pace;
  runtime::ProcessorTime time{.cores = 4, .idle = 0s};
  runtime::MonotonicTime now(0);
  const auto pass = [&](runtime::Duration length, double backup) {
    const auto of_cores = [length](double cores) {
      return std::chrono::duration_cast<runtime::Duration>(length * cores);
    };
    now = now + length;
    time.used += of_cores(std::min(own + backup, 4.0));
    *time.idle += of_cores(std::max(4 - own - foreign - backup, 0.0));
  };
  constexpr int kPages = 5000;
  for (int page = 0; page < kPages; ++page) {
    pass(kPage, 1);
    pass(pace.RestAfter(kPage, time, now), 0);
  }
  return std::chrono::duration<double>(kPages * kPage) / (now - runtime::MonotonicTime(0));
}

TEST(BackupPace, FollowsTheSpareCores) {
  EXPECT_EQ(ShareOfWork(0, 0), 1);
  EXPECT_EQ(ShareOfWork(2, 0), 1);
  EXPECT_NEAR(ShareOfWork(4, 0), 0.12, 0.02);
  EXPECT_NEAR(ShareOfWork(0, 4), 0.12, 0.02);
  const double beside_most = ShareOfWork(3.5, 0);
  EXPECT_GT(beside_most, 0.25);
  EXPECT_LT(beside_most, 0.75);
}

}  // namespace
}  // namespace sql::backup

// Tests the order and the limits of a gateway's window for large writes.
#include "txn/gateway/send_window.h"

#include <gtest/gtest.h>

#include <string>

#include "runtime/tasks/sleep.h"
#include "runtime/tasks/task_scope.h"
#include "tests/runtime/inline_executor.h"
#include "txn/gateway/session_errors.h"

namespace txn {
namespace {

using namespace std::chrono_literals;

class SendWindowTest : public testing::Test {
 protected:
  static constexpr size_t kThird = SendWindow::kBytesMax / 3;

  ~SendWindowTest() override {
    loop_.Do([this] { scope_.Cancel(); });
    loop_.Run();
  }

  void Send(char name, size_t bytes, runtime::Duration takes = 1s, uint32_t node = 1) {
    scope_.Spawn(Call(name, bytes, takes, runtime::NodeId(node)));
  }
  // Returns the writes that have begun meanwhile. A refused one is an exclamation mark.
  std::string RunFor(runtime::Duration length) {
    loop_.RunFor(length);
    return std::exchange(begun_, {});
  }

 private:
  runtime::Task<void> Call(char name, size_t bytes, runtime::Duration takes, runtime::NodeId node) {
    SendWindow::Share share;
    const absl::Status taken = co_await window_.Take(node, bytes, &share);
    begun_ += IsOverload(taken) ? '!' : name;
    if (taken.ok()) (co_await runtime::SleepFor(takes)).IgnoreError();
  }

  runtime::InlineExecutor loop_;
  SendWindow window_;
  runtime::TaskScope scope_{loop_};
  std::string begun_;
};

TEST_F(SendWindowTest, LargeWritesGoInOrderAndOthersPass) {
  Send('a', kThird);
  Send('b', kThird);
  Send('c', 2 * SendWindow::kBytesMax);
  Send('d', kThird);
  Send('s', SendWindow::kLargeBytesMin - 1);
  Send('n', kThird, 1s, /*node=*/2);
  EXPECT_EQ(RunFor(500ms), "absn");
  EXPECT_EQ(RunFor(1s), "c");
  EXPECT_EQ(RunFor(1s), "d");
}

TEST_F(SendWindowTest, AWaitEndsAndGivesUpItsPlace) {
  Send('a', 2 * kThird, 1h);
  Send('b', 2 * kThird);
  EXPECT_EQ(RunFor(10s), "a");
  Send('c', kThird);
  EXPECT_EQ(RunFor(10s), "");
  EXPECT_EQ(RunFor(15s), "!c");
}

}  // namespace
}  // namespace txn

// Tests which lookups of uncached rows leave their shard's loop, and that they return their rows.
#include "txn/calls/read_rows.h"

#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/admission/account.h"
#include "runtime/tasks/executor.h"
#include "runtime/tasks/task_scope.h"
#include "tests/txn/protocol_fixture.h"
#include "txn/leader/shard.h"
#include "txn/shard/shard_machine.h"

namespace txn {
namespace {

using namespace std::chrono_literals;

// A loop whose clock advances by `tick` whenever it is read. It counts the calls of its helpers.
class TickingLoop final : public runtime::Executor, public runtime::Blocking {
 public:
  RowsFound Read(ShardMachine* machine, RowsWanted wanted) {
    const RunningHere here(this);
    RowsFound found;
    runtime::TaskScope scope(*this);
    scope.Spawn(ReadInto(machine, std::move(wanted), &found));
    while (has_ready()) RunOne();
    return found;
  }

  runtime::Duration tick = {};
  runtime::MonotonicTime now = runtime::MonotonicTime() + 24h;
  int helper_calls = 0;

 private:
  runtime::Task<void> ReadInto(ShardMachine* machine, RowsWanted wanted, RowsFound* found) {
    ShardRead read = machine->NewLockedRead(wanted.ranges()).value();
    *found = (co_await ReadRows(this, machine, std::move(read), std::move(wanted))).value();
  }
  void Post(absl::AnyInvocable<void()> /*work*/) override { ADD_FAILURE(); }
  runtime::MonotonicTime Now() override { return now = now + tick; }
  runtime::Task<void> Run(absl::AnyInvocable<void()> work) override {
    ++helper_calls;
    return RunBriefly(std::move(work));
  }
  runtime::Task<void> RunBriefly(absl::AnyInvocable<void()> work) override {
    EXPECT_NE(runtime::CurrentAccount(), nullptr) << "log writes would not pass it at the helpers";
    work();
    co_return;
  }
  runtime::Throttle& throttle() override { return throttle_; }

  ScriptedThrottle throttle_;
};

class UncachedLookups : public Protocol {
 protected:
  UncachedLookups() {
    std::vector<Write> rows;
    for (int i = 100; i < 120; ++i)
      rows.push_back(Put(absl::StrCat("b", i), absl::StrCat("of b", i)));
    MustCommit(1, std::move(rows));
    cluster.RunFor(1s);
  }

  // Looks up this number of keys, in falling order. Returns whether that took a helper.
  bool LeavesLoop(int keys) {
    ShardMachine& machine = MachineOf(Group(cluster.AwaitLeader(1), 1));
    machine.cache().Clear();
    RowsWanted wanted;
    for (int i = keys; i > 0; --i) wanted.get.push_back(absl::StrCat("b", 99 + i));
    const RowsFound found = loop_.Read(&machine, wanted);
    for (size_t i = 0; i < wanted.get.size(); ++i)
      EXPECT_EQ(found.cells.at(i).value_or(storage::Cell()).value, "of " + wanted.get[i]);
    EXPECT_LE(loop_.helper_calls, 1);
    return std::exchange(loop_.helper_calls, 0) == 1;
  }

  TickingLoop loop_;
};

TEST_F(UncachedLookups, FastOnesStayOnTheLoop) {
  loop_.tick = 100ns;
  for (const int keys : {1, 1, 20, 20}) EXPECT_FALSE(LeavesLoop(keys));
}

TEST_F(UncachedLookups, ManySlowKeysLeaveIt) {
  loop_.tick = 15us;
  EXPECT_TRUE(LeavesLoop(20));
  loop_.now = loop_.now + 1ms;
  EXPECT_FALSE(LeavesLoop(2));
}

TEST_F(UncachedLookups, OneSlowKeyLeavesItOnlyJustAfterAnother) {
  loop_.tick = 15us;
  EXPECT_FALSE(LeavesLoop(1));
  EXPECT_TRUE(LeavesLoop(1));
  for (int i = 0; i < 3; ++i) {
    loop_.now = loop_.now + 60us;  // A lone client takes this long for its next request.
    EXPECT_FALSE(LeavesLoop(1));
  }
}

}  // namespace
}  // namespace txn

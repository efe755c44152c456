// Recycled memory, and tasks that have no frame.
#include "runtime/base/recycled.h"

#include <gtest/gtest.h>

#include <chrono>
#include <cstring>
#include <string>
#include <utility>
#include <vector>

#include "runtime/tasks/done.h"
#include "runtime/tasks/task_scope.h"
#include "tests/runtime/inline_executor.h"

namespace runtime {
namespace {

using internal::FreeList;

TEST(Recycled, BlocksOfAllSizesAreWholeAndApart) {
  for (int round = 0; round < 3; ++round) {
    std::vector<std::pair<char*, size_t>> blocks;
    for (size_t bytes = 1; bytes < FreeList::kBlockBytesMax + 200; bytes += 21) {
      blocks.emplace_back(static_cast<char*>(TakeBlock(bytes)), bytes);
      std::memset(blocks.back().first, static_cast<char>(bytes), bytes);
    }
    for (const auto& [block, bytes] : blocks) {
      EXPECT_EQ(std::string(block, bytes), std::string(bytes, static_cast<char>(bytes)));
      GiveBlock(block, bytes);
    }
  }
}

TEST(Recycled, EachSizeGetsTheSmallestBlockThatHoldsIt) {
  for (size_t bytes = 1; bytes <= FreeList::kBlockBytesMax; ++bytes) {
    const size_t position = FreeList::PositionOf(bytes);
    ASSERT_GE(FreeList::BytesAt(position), bytes);
    ASSERT_TRUE(position == 0 || FreeList::BytesAt(position - 1) < bytes) << bytes;
  }
}

TEST(Recycled, AThreadKeepsALimitedNumberAndReusesTheNewest) {
  constexpr size_t kBytes = 1024;
  std::vector<void*> blocks(100);
  for (void*& block : blocks) block = TakeBlock(kBytes);
  for (void* const block : blocks) GiveBlock(block, kBytes);
  const FreeList& list = internal::free_lists[FreeList::PositionOf(kBytes)];
  size_t kept = 0;
  for (const FreeList::Block* block = list.first; block != nullptr; block = block->next) ++kept;
  EXPECT_EQ(kept, kRecyclesMemory ? FreeList::kListBytesMax / kBytes : 0);
  const void* const newest = list.first;
  void* const taken = TakeBlock(kBytes - 1);
  EXPECT_EQ(taken == newest, kRecyclesMemory);
  GiveBlock(taken, kBytes - 1);
}

Task<void> AwaitEach(std::vector<Task<absl::Status>> tasks, std::vector<absl::Status>* results) {
  for (Task<absl::Status>& task : tasks) results->push_back(co_await std::move(task));
}

TEST(DoneTask, HasItsStatusWithoutAWait) {
  std::vector<Task<absl::Status>> tasks(1);
  tasks[0] = Done();
  tasks[0] = Done(absl::AbortedError("no"));
  tasks.push_back(Done());
  tasks.push_back(Done(absl::OkStatus()));
  std::vector<absl::Status> results;
  InlineExecutor executor;
  TaskScope scope(executor);
  executor.Do([&] { scope.Spawn(AwaitEach(std::move(tasks), &results)); });
  executor.RunFor(std::chrono::seconds(1));
  EXPECT_EQ(results, (std::vector{absl::AbortedError("no"), absl::OkStatus(), absl::OkStatus()}));
}

}  // namespace
}  // namespace runtime

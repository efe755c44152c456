// Tests the external sort of a build's entries against std::sort.
#include "sql/engine/migration/entry_sorter.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "runtime/base/random.h"
#include "runtime/simulated/memory_scratch.h"
#include "runtime/tasks/task_scope.h"
#include "sql/engine/exec/spill/workspace.h"
#include "tests/runtime/inline_executor.h"

namespace sql {
namespace {

using EntryFields = std::tuple<std::string, std::string, size_t>;

size_t NumberBelow(runtime::Random* random, size_t limit) { return random->Next() % limit; }

// Keys are often prefixes of each other, end in zeros, and agree in their first 20 bytes.
RowJob::Entry DrawEntry(runtime::Random* random) {
  std::string key(NumberBelow(random, 2) * 20, 'p');
  for (uint64_t left = NumberBelow(random, 12); left > 0; --left)
    key += "\0a\xff"[NumberBelow(random, 3)];
  if (NumberBelow(random, 2000) == 0) key.append(5000, 'k');  // Too long for a column of texts.
  const size_t value_bytes = NumberBelow(random, 500) == 0 ? 40'000 : NumberBelow(random, 20);
  return {.stored = {key, std::string(value_bytes, 'v')},
          .unique_bytes = NumberBelow(random, key.size() + 1)};
}

runtime::Task<> AddAsRun(EntryList entries, EntrySorter* sorter) {
  absl::StatusOr<EntryRun> run = co_await MakeEntryRun(std::move(entries));
  EXPECT_EQ(run.ok() ? sorter->Add(*std::move(run)) : run.status(), absl::OkStatus());
}

struct SortCase {
  size_t runs;
  size_t work_mem;
  size_t files;
};

TEST(EntrySorterTest, ReturnsAllEntriesInTheOrderOfTheirKeys) {
  // The last case needs two passes.
  for (const SortCase& test : {SortCase{0, 1 << 20, 0}, SortCase{5, 4 << 20, 0},
                               SortCase{20, 10'000, 1}, SortCase{300, 10'000, 1}}) {
    runtime::Random random(test.runs);
    simulated::MemoryScratch scratch;
    Workspace workspace(8 << 20, &scratch);
    EntrySorter sorter({.workspace = &workspace, .work_mem = test.work_mem});
    std::vector<EntryFields> expected;
    runtime::InlineExecutor executor;
    runtime::TaskScope scope(executor);
    for (size_t run = 0; run < test.runs; ++run) {
      EntryList entries;
      for (size_t left = NumberBelow(&random, run % 10 == 0 ? 800 : 20); left > 0; --left) {
        RowJob::Entry entry = DrawEntry(&random);
        // The keys of one run share a longer prefix than those of all runs.
        entry.stored.key.insert(0, run % 3 == 0 ? "index" : "indeed");
        expected.emplace_back(entry.stored.key, entry.stored.value, entry.unique_bytes);
        entries.Add(entry);
      }
      scope.Spawn(AddAsRun(std::move(entries), &sorter));
      executor.Run();
    }
    ASSERT_TRUE(sorter.Finish().ok());
    EntryList queue;
    std::vector<EntryFields> taken;
    while (sorter.remaining() > 0 || !queue.empty()) {
      if (queue.empty()) queue = sorter.Take(NumberBelow(&random, 3000)).value();
      for (const ListedEntry entry : queue.Take(NumberBelow(&random, 1000))) {
        ASSERT_TRUE(taken.empty() || std::get<0>(taken.back()) <= entry.key);
        taken.emplace_back(entry.key, entry.value, entry.unique.size());
      }
    }
    std::ranges::sort(expected);
    std::ranges::sort(taken);
    EXPECT_TRUE(taken == expected) << test.runs << " runs";
    EXPECT_EQ(scratch.files_created(), test.files) << test.runs << " runs";
  }
}

TEST(SortedRunsTest, KeepsTheOrderOfRunsAndMergesNoMoreThanItMust) {
  for (const auto& [count, merged_max] : {std::pair(4, 0), {5, 2}, {9, 7}, {16, 16}, {64, 128}}) {
    SortedRuns<std::string> runs;
    std::string expected;
    for (int run = 0; run < count; ++run)
      expected += runs.Add(std::make_unique<std::string>(1, static_cast<char>('0' + run)));
    const auto join = [](const SortedRuns<std::string>::Group& group) {
      EXPECT_LE(group.size(), 4u);
      auto joined = std::make_unique<std::string>();
      for (const auto& run : group) *joined += *run;
      return joined;
    };
    ptrdiff_t merged = 0;
    while (runs.size() > 4) merged += std::ssize(runs.Add(join(runs.TakeGroup(4))));
    EXPECT_EQ(*join(runs.TakeAll()), expected);
    EXPECT_EQ(merged, merged_max);
  }
}

}  // namespace
}  // namespace sql

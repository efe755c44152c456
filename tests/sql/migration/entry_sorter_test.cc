// Tests the external sort of a build's entries against std::sort.
#include "sql/migration/entry_sorter.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <tuple>
#include <vector>

#include "runtime/random.h"
#include "runtime/simulated/memory_scratch.h"
#include "sql/exec/spill/workspace.h"

namespace sql {
namespace {

using EntryFields = std::tuple<std::string, std::string, size_t>;

size_t NumberBelow(runtime::Random* random, size_t limit) { return random->Next() % limit; }

// Keys are often prefixes of each other, end in zeros, and agree in their first 20 bytes.
RowJob::Entry DrawEntry(runtime::Random* random) {
  std::string key(NumberBelow(random, 2) * 20, 'p');
  for (uint64_t left = NumberBelow(random, 12); left > 0; --left)
    key += "\0a\xff"[NumberBelow(random, 3)];
  const size_t value_bytes = NumberBelow(random, 500) == 0 ? 40'000 : NumberBelow(random, 20);
  return {.stored = {key, std::string(value_bytes, 'v')}, .unique_bytes = NumberBelow(random, 4)};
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
    for (size_t run = 0; run < test.runs; ++run) {
      RowJob::Entries entries(NumberBelow(&random, run % 10 == 0 ? 800 : 20));
      for (RowJob::Entry& entry : entries) {
        entry = DrawEntry(&random);
        expected.emplace_back(entry.stored.key, entry.stored.value, entry.unique_bytes);
      }
      ASSERT_TRUE(sorter.Add(MakeEntryRun(entries)).ok());
    }
    ASSERT_TRUE(sorter.Finish().ok());
    std::vector<EntryFields> taken;
    while (sorter.remaining() > 0) {
      const absl::StatusOr<RowJob::Entry> entry = sorter.Take();
      ASSERT_TRUE(entry.ok()) << entry.status();
      ASSERT_TRUE(taken.empty() || std::get<0>(taken.back()) <= entry->stored.key);
      taken.emplace_back(entry->stored.key, entry->stored.value, entry->unique_bytes);
    }
    std::ranges::sort(expected);
    std::ranges::sort(taken);
    EXPECT_TRUE(taken == expected) << test.runs << " runs";
    EXPECT_EQ(scratch.files_created(), test.files) << test.runs << " runs";
  }
}

}  // namespace
}  // namespace sql

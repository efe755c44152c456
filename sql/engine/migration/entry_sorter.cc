#include "sql/engine/migration/entry_sorter.h"

#include <algorithm>
#include <boost/endian/conversion.hpp>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/exec/spill/block_file.h"
#include "sql/engine/exec/spill/sort_columns.h"

namespace sql {
namespace {

// A RowStore adds a few bytes to each block.
constexpr size_t kEntryBlockBytes = BlockFile::kBlockBytes - 64;
// A merge holds a block of each of its runs. These limit their size in all, and their number.
constexpr size_t kMergedBytesMax = 4 << 20;
constexpr size_t kMergedRunsMax = 256;

absl::string_view SharedKeyPrefix(absl::string_view a, absl::string_view b) {
  if (b.substr(0, a.size()) == a) return a;
  return a.substr(0, static_cast<size_t>(std::ranges::mismatch(a, b).in1 - a.begin()));
}

// Returns the eight bytes from `at` on as a number with the same order. Missing bytes count as 0.
uint64_t KeyWordAt(absl::string_view key, size_t at) {
  uint64_t word = 0;
  if (at + sizeof(word) <= key.size())
    return boost::endian::load_big_u64(reinterpret_cast<const unsigned char*>(key.data()) + at);
  for (size_t i = at; i < at + sizeof(word); ++i) {
    word = word << 8 | (i < key.size() ? static_cast<uint8_t>(key[i]) : 0);
  }
  return word;
}

void AppendToRun(const ListedEntry& entry, EntryRun* run) {
  const absl::string_view bytes = entry.encoded();
  if (run->blocks.empty() || run->blocks.back().size() + bytes.size() > kEntryBlockBytes) {
    run->blocks.emplace_back().reserve(std::max(bytes.size(), kEntryBlockBytes));
  }
  run->blocks.back().append(bytes.data(), bytes.size());
  ++run->entries;
}

// Moves the first `count` blocks of `run` to `store`.
absl::Status StoreBlocks(EntryRun* run, size_t count, RowStore* store) {
  for (std::string& block : absl::MakeSpan(run->blocks).first(count)) {
    Row row;
    row.emplace_back(std::move(block));
    RETURN_IF_ERROR(store->Add(std::move(row)));
  }
  run->blocks.erase(run->blocks.begin(), run->blocks.begin() + static_cast<ptrdiff_t>(count));
  return absl::OkStatus();
}

}  // namespace

runtime::Task<absl::StatusOr<EntryRun>> MakeEntryRun(EntryList entries) {
  if (entries.empty()) co_return EntryRun();
  absl::string_view prefix = (*entries.begin()).key;
  std::vector<absl::string_view> keys;
  keys.reserve(entries.size());
  for (const ListedEntry entry : entries) {
    prefix = SharedKeyPrefix(prefix, keys.emplace_back(entry.key));
  }
  for (absl::string_view& key : keys) key.remove_prefix(prefix.size());
  const ColumnBatch batch = ColumnBatch::Of(
      {ShareColumn(ColumnValues::OfTexts(keys, /*owner=*/nullptr))}, entries.size());
  const ColumnOrder order({SortColumn{.type = {.id = TypeId::kBytea}}});
  CO_ASSIGN_OR_RETURN(const std::vector<uint32_t> sorted,
                      co_await order.Sort(&batch, entries.size(), /*cores=*/1));
  const size_t bytes_before_rest = sizeof(ListedEntry::Sizes) + prefix.size();
  EntryRun run{.prefix = std::string(prefix)};
  // The entries lie far apart in this order, so they are fetched some steps ahead.
  constexpr size_t kAhead = 8;
  for (size_t i = 0; i < sorted.size(); ++i) {
    if (i + kAhead < sorted.size()) {
      const absl::string_view later = keys[sorted[i + kAhead]];
      __builtin_prefetch(later.data() - bytes_before_rest);
      __builtin_prefetch(later.end());
    }
    AppendToRun(ListedEntry::At(keys[sorted[i]].data() - bytes_before_rest), &run);
  }
  run.blocks.back().shrink_to_fit();
  co_return run;
}

absl::Status EntrySorter::Source::Advance() {
  if (rest.empty()) {
    if (next_block == run->size()) {
      run.reset();
      block.clear();
      return absl::OkStatus();
    }
    RETURN_IF_ERROR(runtime::CheckInterrupt());
    ASSIGN_OR_RETURN(block, run->Take(next_block++));
    rest = block.front().text();
  }
  const bool has_sizes = rest.size() >= sizeof(ListedEntry::Sizes);
  if (has_sizes) entry = ListedEntry::At(&rest.front());
  if (!has_sizes || entry.encoded().size() > rest.size() || entry.unique.size() > entry.key.size())
    return absl::DataLossError("a sorted run of a build is malformed");
  rest.remove_prefix(entry.encoded().size());
  __builtin_prefetch(rest.data() + std::min(rest.size(), entry.encoded().size()));
  word = KeyWordAt(entry.key, prefix_bytes);
  return absl::OkStatus();
}

EntrySorter::EntrySorter(const MemoryLimits& limits) : memory_(limits) {}
EntrySorter::~EntrySorter() = default;

absl::Status EntrySorter::Add(EntryRun run) {
  if (run.entries == 0) return absl::OkStatus();
  prefix_ = runs_.empty() ? run.prefix : std::string(SharedKeyPrefix(prefix_, run.prefix));
  for (const std::string& block : run.blocks) {
    largest_block_ = std::max(largest_block_, block.size());
    added_bytes_ += block.size();
  }
  const bool spills = memory_.ShouldSpill(memory_.taken());
  RowStore& store = runs_.Add(std::make_unique<RowStore>(
      &memory_, spills ? RowStore::Start::kOnDisk : RowStore::Start::kInMemory));
  remaining_ += run.entries;
  RETURN_IF_ERROR(StoreBlocks(&run, run.blocks.size(), &store));
  return store.Flush();
}

absl::Status EntrySorter::Finish() {
  // Without a workspace, all runs are in memory anyway.
  if (memory_.limits().workspace != nullptr) {
    const size_t fan_in = std::clamp<size_t>(kMergedBytesMax / largest_block_, 4, kMergedRunsMax);
    while (runs_.size() > fan_in) RETURN_IF_ERROR(MergeGroup(runs_.TakeGroup(fan_in)));
  }
  return merge_.Open(runs_.TakeAll(), prefix_.size());
}

absl::Status EntrySorter::MergeGroup(std::vector<RowStorePtr> group) {
  RunMerge<Source> merge;
  RETURN_IF_ERROR(merge.Open(std::move(group), prefix_.size()));
  RowStore& store = runs_.Add(std::make_unique<RowStore>(&memory_, RowStore::Start::kOnDisk));
  EntryRun merged;
  while (!merge.done()) {
    AppendToRun(merge.first().entry, &merged);
    RETURN_IF_ERROR(merge.Pop());
    if (merged.blocks.size() > 1) RETURN_IF_ERROR(StoreBlocks(&merged, 1, &store));
  }
  RETURN_IF_ERROR(StoreBlocks(&merged, merged.blocks.size(), &store));
  return store.Flush();
}

absl::StatusOr<EntryList> EntrySorter::Take(size_t bytes_min) {
  EntryList entries;
  entries.Reserve(std::min(bytes_min + kEntryBlockBytes, added_bytes_));
  for (; remaining_ > 0 && entries.bytes() <= bytes_min; --remaining_) {
    if (merge_.done()) return absl::DataLossError("the sort of a build has lost entries");
    entries.Add(merge_.first().entry);
    RETURN_IF_ERROR(merge_.Pop());
  }
  return entries;
}

}  // namespace sql

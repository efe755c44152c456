#include "sql/migration/entry_sorter.h"

#include <algorithm>
#include <compare>
#include <cstdint>
#include <deque>
#include <utility>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "runtime/interrupt.h"
#include "runtime/status_macros.h"
#include "sql/exec/spill/block_file.h"
#include "storage/coding.h"

namespace sql {
namespace {

// A RowStore adds a few bytes to each block.
constexpr size_t kEntryBlockBytes = BlockFile::kBlockBytes - 64;
// A merge holds a block of each of its runs. These limit their size in all, and their number.
constexpr size_t kMergedBytesMax = 4 << 20;
constexpr size_t kMergedRunsMax = 256;

struct EntryView {
  absl::string_view key;
  absl::string_view value;
  size_t unique_bytes = 0;
};

void AppendToRun(const EntryView& entry, EntryRun* run) {
  constexpr size_t kLengthBytes = 9;
  const size_t bytes = entry.key.size() + entry.value.size() + kLengthBytes;
  if (run->blocks.empty() || run->blocks.back().size() + bytes > kEntryBlockBytes) {
    run->blocks.emplace_back().reserve(std::max(bytes, kEntryBlockBytes));
  }
  storage::AppendBytes(entry.key, &run->blocks.back());
  storage::AppendBytes(entry.value, &run->blocks.back());
  storage::AppendVarint(entry.unique_bytes, &run->blocks.back());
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

// Returns the eight bytes from `at` on as a number with the same order. Missing bytes count as 0.
uint64_t KeyWordAt(absl::string_view key, size_t at) {
  uint64_t word = 0;
  for (size_t i = at; i < at + sizeof(word); ++i) {
    word = word << 8 | (i < key.size() ? static_cast<uint8_t>(key[i]) : 0);
  }
  return word;
}

}  // namespace

// Most comparisons need only the 16 bytes that follow the common prefix of all keys.
EntryRun MakeEntryRun(const RowJob::Entries& entries) {
  if (entries.empty()) return {};
  absl::string_view common = entries.front().stored.key;
  for (const RowJob::Entry& entry : entries) {
    const auto differs = std::ranges::mismatch(common, entry.stored.key).in1;
    common = common.substr(0, static_cast<size_t>(differs - common.begin()));
  }
  struct Item {
    uint64_t high;
    uint64_t low;
    const RowJob::Entry* entry;
  };
  std::vector<Item> items;
  items.reserve(entries.size());
  for (const RowJob::Entry& entry : entries) {
    const absl::string_view key = entry.stored.key;
    items.push_back({KeyWordAt(key, common.size()), KeyWordAt(key, common.size() + 8), &entry});
  }
  std::ranges::sort(items, [](const Item& a, const Item& b) {
    if (a.high != b.high) return a.high < b.high;
    return a.low != b.low ? a.low < b.low : a.entry->stored.key < b.entry->stored.key;
  });
  EntryRun run;
  for (const Item& item : items) {
    const RowJob::Entry& entry = *item.entry;
    AppendToRun({entry.stored.key, entry.stored.value, entry.unique_bytes}, &run);
  }
  run.blocks.back().shrink_to_fit();
  return run;
}

// Merges runs through a heap of their first entries.
class EntrySorter::Merge {
 public:
  // Moves from `runs`, none of which may be empty.
  absl::Status Open(absl::Span<RowStorePtr> runs) {
    for (RowStorePtr& run : runs) {
      Source& source = sources_.emplace_back();
      source.run = std::move(run);
      RETURN_IF_ERROR(source.ReadEntry());
      heap_.push_back(&source);
    }
    std::ranges::sort(heap_, {}, [](const Source* source) { return source->entry.key; });
    return absl::OkStatus();
  }

  bool done() const { return heap_.empty(); }
  // The first entry. It is valid until Pop().
  const EntryView& first() const { return heap_.front()->entry; }

  absl::Status Pop() {
    if (Source& source = *heap_.front(); source.has_more()) {
      RETURN_IF_ERROR(source.ReadEntry());
    } else {
      source.run.reset();
      heap_.front() = heap_.back();
      heap_.pop_back();
    }
    for (size_t at = 0, child = 1; child < heap_.size(); at = child, child = (2 * at) + 1) {
      if (child + 1 < heap_.size() && IsBefore(child + 1, child)) ++child;
      if (!IsBefore(child, at)) break;
      std::swap(heap_[at], heap_[child]);
    }
    return absl::OkStatus();
  }

 private:
  struct Source {
    bool has_more() const { return !rest.at_end() || next_block < run->size(); }
    absl::Status ReadEntry() {
      if (rest.at_end()) {
        RETURN_IF_ERROR(runtime::CheckInterrupt());
        ASSIGN_OR_RETURN(block, run->Take(next_block++));
        rest = storage::Decoder(block.front().text());
      }
      entry = {rest.TakeBytes(), rest.TakeBytes(), rest.TakeVarint()};
      return rest.failed() ? rest.Finish("a sorted run of a build") : absl::OkStatus();
    }

    RowStorePtr run;
    size_t next_block = 0;
    Row block;
    storage::Decoder rest{""};  // The entries of `block` that follow `entry`.
    EntryView entry;
  };

  bool IsBefore(size_t a, size_t b) const { return heap_[a]->entry.key < heap_[b]->entry.key; }

  std::deque<Source> sources_;
  std::vector<Source*> heap_;
};

EntrySorter::EntrySorter(const MemoryLimits& limits) : memory_(limits) {}
EntrySorter::~EntrySorter() = default;

absl::Status EntrySorter::Add(EntryRun run) {
  if (run.entries == 0) return absl::OkStatus();
  for (const std::string& block : run.blocks) {
    largest_block_ = std::max(largest_block_, block.size());
  }
  const bool spills = memory_.ShouldSpill(memory_.taken());
  RowStore& store = *runs_.emplace_back(std::make_unique<RowStore>(
      &memory_, spills ? RowStore::Start::kOnDisk : RowStore::Start::kInMemory));
  remaining_ += run.entries;
  RETURN_IF_ERROR(StoreBlocks(&run, run.blocks.size(), &store));
  return store.Flush();
}

absl::Status EntrySorter::Finish() {
  // Without a workspace, all runs are in memory anyway.
  if (memory_.limits().workspace != nullptr) {
    const size_t fan_in = std::clamp<size_t>(kMergedBytesMax / largest_block_, 4, kMergedRunsMax);
    while (runs_.size() > fan_in) RETURN_IF_ERROR(MergeGroupsOf(fan_in));
  }
  merge_ = std::make_unique<Merge>();
  return merge_->Open(absl::MakeSpan(runs_));
}

absl::Status EntrySorter::MergeGroupsOf(size_t fan_in) {
  std::vector<RowStorePtr> runs = std::exchange(runs_, {});
  for (size_t first = 0; first < runs.size(); first += fan_in) {
    Merge merge;
    RETURN_IF_ERROR(merge.Open(absl::MakeSpan(runs).subspan(first, fan_in)));
    RowStore& store =
        *runs_.emplace_back(std::make_unique<RowStore>(&memory_, RowStore::Start::kOnDisk));
    EntryRun merged;
    while (!merge.done()) {
      AppendToRun(merge.first(), &merged);
      RETURN_IF_ERROR(merge.Pop());
      if (merged.blocks.size() > 1) RETURN_IF_ERROR(StoreBlocks(&merged, 1, &store));
    }
    RETURN_IF_ERROR(StoreBlocks(&merged, merged.blocks.size(), &store));
    RETURN_IF_ERROR(store.Flush());
  }
  return absl::OkStatus();
}

absl::StatusOr<RowJob::Entry> EntrySorter::Take() {
  const EntryView& first = merge_->first();
  RowJob::Entry entry{.stored = {txn::Key(first.key), std::string(first.value)},
                      .unique_bytes = first.unique_bytes};
  --remaining_;
  RETURN_IF_ERROR(merge_->Pop());
  return entry;
}

}  // namespace sql

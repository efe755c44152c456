#include "sql/engine/exec/read_ahead.h"

#include <algorithm>
#include <iterator>
#include <list>
#include <map>
#include <optional>
#include <tuple>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/catalog/layout/inheritance.h"
#include "sql/engine/exec/memory_hold.h"
#include "sql/engine/exec/rehearsal.h"
#include "sql/engine/exec/scan/fetch_size.h"
#include "sql/engine/types/stack_depth.h"
#include "txn/calls/program_page.h"

namespace sql {

using runtime::Task;

namespace {

using ScanPages = std::vector<txn::ScanPage>;

// Each rehearsal of an item starts from the beginning, so their number must have a limit.
constexpr int kRehearsalsMax = 32;
constexpr size_t kRangesAheadMax = 256;

// In this file, the read of a single key is a query for no rows that starts at the key.
bool IsOfOneKey(const txn::ScanQuery& query) { return query.rows_max == 0; }

size_t BytesOfPage(const txn::ScanPage& page) {
  size_t bytes = 0;
  for (const txn::ScannedRow& row : page.rows) bytes += row.key.size() + row.value.size();
  return bytes;
}

Task<absl::StatusOr<ScanPages>> ReadKeysOrRanges(RowAccess* rows,
                                                 std::vector<txn::ScanQuery> queries,
                                                 RowLock lock) {
  if (!IsOfOneKey(queries.front()))
    co_return co_await rows->ScanEach(std::move(queries), lock, nullptr);
  std::vector<txn::Key> keys;
  keys.reserve(queries.size());
  for (txn::ScanQuery& query : queries) keys.push_back(std::move(query.range.start));
  CO_ASSIGN_OR_RETURN(txn::Values values, co_await rows->Get(std::move(keys), lock));
  ScanPages pages(values.size());
  for (size_t i = 0; i < values.size(); ++i) {
    if (auto& value = values[i]) pages[i].rows.push_back({.key = {}, .value = *std::move(value)});
  }
  co_return pages;
}

// The reads that one request can combine: single keys or ranges, of one index.
struct ReadKind {
  ReadAhead::Source source;
  bool of_keys = false;
  // If set, `source` stands for the like indexes of all partitions of this table.
  const Table* partitioned = nullptr;

  bool of_primary_index() const { return source.index == &source.table->primary(); }
  friend bool operator==(const ReadKind& a, const ReadKind& b) {
    if (a.of_keys != b.of_keys || a.partitioned != b.partitioned) return false;
    if (a.partitioned == nullptr) return a.source == b.source;
    return a.source.lock == b.source.lock && a.of_primary_index() == b.of_primary_index();
  }
};

// Returns the table whose partitions are being asked at once, if `leaf` is one of them.
const Table* AskedWith(const ExecutionContext& context, const Table* leaf) {
  if (context.asked_at_once == nullptr) return nullptr;
  if (leaf != nullptr &&
      DescendsFrom(context.catalog->unrecorded(), *leaf, context.asked_at_once->id))
    return context.asked_at_once;
  const Table* above = leaf;
  while (above != nullptr && above->id != context.asked_at_once->id)
    above = context.catalog->unrecorded().ParentOf(*above);
  return above != nullptr ? context.asked_at_once : nullptr;
}

// The results of one kind that a step has read ahead.
struct PagesAhead {
  struct Entry {
    std::optional<txn::ScanPage> page = {};  // Nullopt while the request is under way.
    size_t last_item = 0;                    // The last item that is known to need it.
    size_t bytes = 0;                        // Its part of `memory`.
  };
  struct QueryOrder {
    bool operator()(const txn::ScanQuery& a, const txn::ScanQuery& b) const {
      if (const int order = a.range.start.compare(b.range.start); order != 0) return order < 0;
      return std::tie(a.range.end, a.backward, a.rows_max) <
             std::tie(b.range.end, b.backward, b.rows_max);
    }
  };

  PagesAhead(const ReadKind& of, const ExecutionContext* context)
      : kind(of), size(*of.source.table, *of.source.index), memory(context) {}

  void DropBefore(size_t item) {
    std::erase_if(entries, [&](const auto& named) {
      const Entry& entry = named.second;
      if (entry.page && entry.last_item >= item) return false;
      memory.Give(entry.bytes);
      return true;
    });
  }

  const ReadKind kind;
  FetchSize size;
  MemoryHold memory;
  std::map<txn::ScanQuery, Entry, QueryOrder> entries;
};

}  // namespace

struct ReadAhead::Kept {
  struct Item {
    int rehearsals_left = kRehearsalsMax;
    // If set, another rehearsal is useless until reads of this kind are made.
    std::optional<ReadKind> waits_for = {};
  };

  PagesAhead* Find(const ReadKind& kind) {
    const auto found = std::ranges::find(pages, kind, &PagesAhead::kind);
    return found == pages.end() ? nullptr : &*found;
  }

  std::list<PagesAhead> pages;
  std::map<size_t, Item> items;
};

class ReadAhead::Request {
 public:
  Request(ExecutionContext* context, const ReadKind& kind) : context_(*context), kind_(kind) {}

  // Returns one page for each query. `queries` is not empty.
  static Task<absl::StatusOr<ScanPages>> Read(ExecutionContext* context, Source source,
                                              std::vector<txn::ScanQuery> queries,
                                              txn::RowProgramPtr program);
  static ReadTask ReadKeys(ExecutionContext* context, Source source, std::vector<txn::Key> keys);

 private:
  // A read that has joined the request, and the place for its result.
  struct Joined {
    txn::ScanQuery query;
    PagesAhead* pages = nullptr;
    PagesAhead::Entry* entry = nullptr;
  };

  // Searches what the steps around the reader have read ahead.
  static const txn::ScanPage* Find(const ExecutionContext& reader, const ReadKind& kind,
                                   const txn::ScanQuery& query);
  // Reads `queries`, and with them what the later items of the running steps need.
  Task<absl::StatusOr<ScanPages>> Send(std::vector<txn::ScanQuery> queries,
                                       txn::RowProgramPtr program);
  Task<absl::Status> RehearseLaterItems(ReadAhead* step);
  // Notes the reads at which a rehearsal stops.
  Task<absl::Status> Join(ExecutionContext* reader, ReadKind kind,
                          std::vector<txn::ScanQuery> queries);
  // Takes the results of `joined_`, which are the first of `pages`.
  void Keep(ScanPages* pages);

  ExecutionContext& context_;
  const ReadKind kind_;
  std::vector<Joined> joined_;
  size_t joined_max_ = 0;
  // The item of the real run that is being rehearsed, and the first read at which it has stopped.
  ReadAhead* step_ = nullptr;
  size_t item_ = 0;
  std::optional<ReadKind> stopped_at_;
};

const txn::ScanPage* ReadAhead::Request::Find(const ExecutionContext& reader, const ReadKind& kind,
                                              const txn::ScanQuery& query) {
  const Request* const request = reader.rehearsal ? &reader.rehearsal->request() : nullptr;
  ReadAhead* const first = request != nullptr ? request->step_ : reader.ahead;
  for (ReadAhead* step = first; step != nullptr; step = step->run_.outer) {
    PagesAhead* const pages = step->run_.kept != nullptr ? step->run_.kept->Find(kind) : nullptr;
    if (pages == nullptr) continue;
    const auto found = pages->entries.find(query);
    if (found == pages->entries.end()) continue;
    PagesAhead::Entry& entry = found->second;
    const size_t item = request != nullptr && step == first ? request->item_ : step->run_.item;
    entry.last_item = std::max(entry.last_item, item);
    if (entry.page) return &*entry.page;
  }
  return nullptr;
}

Task<absl::StatusOr<ScanPages>> ReadAhead::Request::Read(ExecutionContext* context, Source source,
                                                         std::vector<txn::ScanQuery> queries,
                                                         txn::RowProgramPtr program) {
  const ReadKind kind{.source = source,
                      .of_keys = IsOfOneKey(queries.front()),
                      .partitioned = AskedWith(*context, source.table)};
  ScanPages pages(queries.size());
  std::vector<txn::ScanQuery> missing;
  std::vector<size_t> positions;
  missing.reserve(queries.size());
  positions.reserve(queries.size());
  for (size_t i = 0; i < queries.size(); ++i) {
    if (const txn::ScanPage* const page = Find(*context, kind, queries[i])) {
      pages[i] = *page;
      if (program != nullptr) CO_RETURN_IF_ERROR(txn::RunOnFetchedPage(*program, &pages[i]));
    } else {
      missing.push_back(std::move(queries[i]));
      positions.push_back(i);
    }
  }
  if (missing.empty()) co_return pages;
  if (context->rehearsal != nullptr) {
    CO_RETURN_IF_ERROR(
        co_await context->rehearsal->request().Join(context, kind, std::move(missing)));
    co_return Rehearsal::Stop();
  }
  Request request(context, kind);
  CO_ASSIGN_OR_RETURN(ScanPages read, co_await request.Send(std::move(missing), program));
  for (size_t i = 0; i < positions.size(); ++i) pages[positions[i]] = std::move(read[i]);
  co_return pages;
}

ReadTask ReadAhead::Request::ReadKeys(ExecutionContext* context, Source source,
                                      std::vector<txn::Key> keys) {
  std::vector<txn::ScanQuery> queries;
  queries.reserve(keys.size());
  for (txn::Key& key : keys) queries.push_back({.range = {std::move(key), {}}, .rows_max = 0});
  CO_ASSIGN_OR_RETURN(ScanPages pages, co_await Read(context, source, std::move(queries), nullptr));
  txn::Values values(pages.size());
  for (size_t i = 0; i < pages.size(); ++i) {
    if (!pages[i].rows.empty()) values[i] = std::move(pages[i].rows.front().value);
  }
  co_return txn::ReadResult{.values = std::move(values)};
}

Task<absl::StatusOr<ScanPages>> ReadAhead::Request::Send(std::vector<txn::ScanQuery> queries,
                                                         txn::RowProgramPtr program) {
  const RowLock lock = kind_.source.lock;
  for (ReadAhead* step = context_.ahead; step != nullptr; step = step->run_.outer) {
    if (step->lock_ == lock) CO_RETURN_IF_ERROR(co_await RehearseLaterItems(step));
  }
  if (joined_.empty() && program != nullptr)
    co_return co_await context_.rows->ScanEach(std::move(queries), lock, std::move(program));
  std::vector<txn::ScanQuery> all;
  all.reserve(joined_.size() + queries.size());
  for (Joined& joined : joined_) {
    joined.query.bytes_max = std::min(joined.query.bytes_max, kBatchBytes / joined_.size());
    all.push_back(joined.query);
  }
  std::ranges::move(queries, std::back_inserter(all));
  CO_ASSIGN_OR_RETURN(ScanPages pages,
                      co_await ReadKeysOrRanges(context_.rows, std::move(all), lock));
  Keep(&pages);
  // A program holds the outer values of one item, so it cannot run at the shards for all.
  if (program != nullptr) {
    for (txn::ScanPage& page : pages) CO_RETURN_IF_ERROR(txn::RunOnFetchedPage(*program, &page));
  }
  co_return pages;
}

Task<absl::Status> ReadAhead::Request::RehearseLaterItems(ReadAhead* step) {
  if (step->run_.kept == nullptr) step->run_.kept = std::make_unique<Kept>();
  Kept& kept = *step->run_.kept;
  PagesAhead* pages = kept.Find(kind_);
  if (pages == nullptr) pages = &kept.pages.emplace_back(kind_, &context_);
  pages->DropBefore(step->run_.item);
  kept.items.erase(kept.items.begin(), kept.items.upper_bound(step->run_.item));
  if (pages->memory.held() >= kBatchBytes) co_return absl::OkStatus();
  joined_max_ = std::min(pages->size.keys(), kind_.of_keys ? kBatchRows : kRangesAheadMax);
  step_ = step;
  for (item_ = step->run_.item + 1; item_ < step->run_.end && joined_.size() < joined_max_;
       ++item_) {
    CO_RETURN_IF_ERROR(runtime::CheckInterrupt());
    Kept::Item& item = kept.items[item_];
    if (item.rehearsals_left == 0 || item.waits_for.value_or(kind_) != kind_) continue;
    Rehearsal rehearsal(&context_, this);
    stopped_at_.reset();
    const absl::Status ended = co_await step->rehearse_(item_, rehearsal.context());
    // The statement will fail at this item, and so needs no later one.
    if (!ended.ok() && !Rehearsal::IsStop(ended)) break;
    item.rehearsals_left = ended.ok() ? 0 : item.rehearsals_left - 1;
    item.waits_for = stopped_at_ == kind_ ? std::nullopt : stopped_at_;
  }
  co_return absl::OkStatus();
}

Task<absl::Status> ReadAhead::Request::Join(ExecutionContext* reader, ReadKind kind,
                                            std::vector<txn::ScanQuery> queries) {
  if (reader->rehearsal->diverged()) co_return absl::OkStatus();
  if (!stopped_at_) stopped_at_ = kind;
  if (kind != kind_) co_return absl::OkStatus();
  PagesAhead* const pages = step_->run_.kept->Find(kind_);
  for (size_t i = 0; i < queries.size() && joined_.size() < joined_max_; ++i) {
    const auto [named, is_new] =
        pages->entries.try_emplace(queries[i], PagesAhead::Entry{.last_item = item_});
    if (is_new) joined_.push_back({std::move(queries[i]), pages, &named->second});
  }
  // The steps within the rehearsal have later items too.
  CO_RETURN_IF_ERROR(CheckStackDepth());
  for (ReadAhead* step = reader->ahead; step != nullptr; step = step->run_.outer) {
    for (size_t item = step->run_.item + 1; item < step->run_.end && joined_.size() < joined_max_;
         ++item) {
      CO_RETURN_IF_ERROR(runtime::CheckInterrupt());
      Rehearsal rehearsal(reader, this);
      const absl::Status ended = co_await step->rehearse_(item, rehearsal.context());
      if (!ended.ok() && !Rehearsal::IsStop(ended)) break;
    }
  }
  co_return absl::OkStatus();
}

void ReadAhead::Request::Keep(ScanPages* pages) {
  size_t found = 0;
  size_t all_bytes = 0;
  for (size_t i = 0; i < joined_.size(); ++i) {
    const auto& [query, place, entry] = joined_[i];
    txn::ScanPage& page = (*pages)[i];
    const size_t bytes = BytesOfPage(page);
    const size_t held = bytes + sizeof(*entry) + query.range.start.size() + query.range.end.size() +
                        page.rows.size() * sizeof(txn::ScannedRow);
    // A page that was cut short would cost its item another trip. A smaller request repeats it.
    const bool cut_short = page.rest && bytes >= query.bytes_max;
    if (!cut_short && place->memory.Take(held).ok()) {
      entry->bytes = held;
      entry->page = std::move(page);
    }
    found += bytes > 0 ? 1 : 0;
    all_bytes += bytes > 0 ? held : 0;
    if (i + 1 == joined_.size() || joined_[i + 1].pages != place)
      place->size.Learn(std::exchange(found, 0), std::exchange(all_bytes, 0));
  }
  pages->erase(pages->begin(), pages->begin() + std::ssize(joined_));
}

ReadAhead::ReadAhead(ExecutionContext* context, Rehearse rehearse, RowLock lock)
    : context_(*context), rehearse_(std::move(rehearse)), lock_(lock) {}

ReadAhead::~ReadAhead() = default;

std::unique_ptr<ReadAhead> ReadAhead::OfPartitions(ExecutionContext* context, const Table* table,
                                                   const std::vector<const Table*>& partitions,
                                                   Rehearse rehearse) {
  if (!context->reads_ahead || partitions.size() < 2 ||
      !context->rows->locator().AsksAtOnce(partitions))
    return nullptr;
  auto ahead = std::make_unique<ReadAhead>(context, std::move(rehearse));
  ahead->partitioned_ = table;
  return ahead;
}

// The read of a partition has no subquery, so no other table is asked at once meanwhile.
void ReadAhead::Enter() {
  run_.outer = std::exchange(context_.ahead, this);
  if (partitioned_ != nullptr) context_.asked_at_once = partitioned_;
}

void ReadAhead::Leave() {
  context_.ahead = run_.outer;
  if (partitioned_ != nullptr) context_.asked_at_once = nullptr;
}

void ReadAhead::Reset() {
  if (run_.end > 0) run_.passed += run_.item + 1;
  run_.end = 0;
  if (run_.kept == nullptr) return;
  run_.kept->items.clear();
  for (PagesAhead& pages : run_.kept->pages) pages.DropBefore(SIZE_MAX);
}

void ReadAhead::Rewind() { run_ = {}; }

bool ReadAhead::MoveTo(size_t item, size_t end) {
  run_.item = item;
  run_.end = item + std::min(end - item, std::max(run_.expected, run_.passed + item + 1));
  return run_.end > item + 1 || run_.kept != nullptr;
}

ReadTask ReadAhead::Get(ExecutionContext* context, Source source, std::vector<txn::Key> keys,
                        txn::ColumnMask columns) {
  if ((context->ahead == nullptr && context->rehearsal == nullptr) || keys.empty())
    return context->rows->Read({.keys = std::move(keys), .lock = source.lock, .columns = columns});
  return Request::ReadKeys(context, source, std::move(keys));
}

Task<absl::StatusOr<ScanPages>> ReadAhead::ScanEach(ExecutionContext* context, Source source,
                                                    std::vector<txn::ScanQuery> queries,
                                                    txn::RowProgramPtr program,
                                                    txn::ColumnMask columns) {
  if ((context->ahead == nullptr && context->rehearsal == nullptr) || queries.empty()) {
    for (txn::ScanQuery& query : queries) query.columns = columns;
    return context->rows->ScanEach(std::move(queries), source.lock, std::move(program));
  }
  return Request::Read(context, source, std::move(queries), std::move(program));
}

}  // namespace sql

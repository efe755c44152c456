#include "txn/calls/read_rows.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <iterator>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "runtime/admission/account.h"
#include "runtime/admission/memory_gauge.h"
#include "runtime/base/status_macros.h"
#include "runtime/base/threshold.h"
#include "runtime/tasks/executor.h"
#include "runtime/tasks/sleep.h"
#include "storage/one_in_eight.h"
#include "txn/calls/no_memory.h"
#include "txn/calls/program_page.h"
#include "txn/shard/shard_machine.h"

namespace txn {
namespace {

// Switching to a sleeping helper thread and back takes about this long.
constexpr runtime::Threshold kSwitchMicroseconds{100, 0};
// So does looking up this number of keys in cached pages, or a scan of this many rows or bytes.
constexpr runtime::Threshold kFewKeys{32, 2};
constexpr runtime::Threshold kFewScannedRows{128, 1};
constexpr runtime::Threshold kFewScannedBytes{64 << 10, 16};
// A range often ends long before its first page is full. A larger page continues a long scan.
constexpr runtime::Threshold kFirstPageRowsMax{1024, 3};

// A read of more keys or rows adds nothing to the cache, so that loads and long scans pass it by.
constexpr runtime::Threshold kFilledKeysMax{128, 3};
constexpr runtime::Threshold kFilledRowsMax{256, 2};
// A read that misses more keys caches no neighbours.
constexpr runtime::Threshold kKeysWithNeighboursMax{4, 1};
// Nor does a scan that finds more rows, because these already repay its seek.
constexpr runtime::Threshold kRowsWithNeighboursMax{16, 2};
// A page of wide rows is full with few of them. The cache would not serve it anyway.
constexpr runtime::Threshold kFilledBytesMax{RowCache::kScanBytesMax, 48};

storage::ScanRequest RequestFor(const ScanQuery& query, Timestamp at) {
  const auto order = query.backward ? storage::ScanOrder::kReverse : storage::ScanOrder::kForward;
  return {query.range, at, order, query.rows_max, query.bytes_max};
}

// Call it just before the rows are read, because many scans may have queued for a helper.
storage::ScanRequest WithinMemory(storage::ScanRequest request) {
  constexpr size_t kTightPageBytes = 128 << 10;
  if (runtime::IsMemoryTight()) request.bytes_max = std::min(request.bytes_max, kTightPageBytes);
  return request;
}

size_t BytesOfRows(const std::vector<storage::Row>& rows) {
  size_t bytes = 0;
  for (const storage::Row& row : rows) bytes += row.key.size() + row.value.size();
  return bytes;
}

runtime::Duration SwitchTime() { return std::chrono::microseconds(size_t{kSwitchMicroseconds}); }

// A read that can be done in two steps: a brief one on the loop, and the remainder on a helper.
class RowReader {
 public:
  // Takes what the cache has. With `fills_since`, it also keeps what Fill() needs.
  RowReader(ShardMachine* machine, ShardRead read, RowsWanted wanted,
            std::optional<Timestamp> fills_since)
      : read_(std::move(read)), wanted_(std::move(wanted)), fills_since_(fills_since) {
    found_.cells.resize(wanted_.get.size());
    for (size_t i = 0; i < wanted_.get.size(); ++i) {
      if (!machine->GetCached(wanted_.get[i], read_.at(), &found_.cells[i])) missed_.push_back(i);
    }
    // The keys of an index scan come in any order. Sorted, they pass each block and page once.
    std::ranges::sort(missed_,
                      [this](size_t a, size_t b) { return wanted_.get[a] < wanted_.get[b]; });
    if (fills_since_ && missed_.size() <= kKeysWithNeighboursMax) {
      for (const size_t i : missed_) PlanNeighbours(*machine, wanted_.get[i]);
    }
    if (!wanted_.scan) return;
    if (!wanted_.skips_cache) cached_ = machine->ScanCached(RequestFor(*wanted_.scan, read_.at()));
    if (!cached_ || wanted_.program != nullptr) {
      scan_left_ = wanted_.scan;
    } else {
      found_.scanned = std::move(*cached_);
    }
    const Key& end = wanted_.scan->range.end;
    if (fills_since_ && !cached_ && !end.empty()) PlanNeighbours(*machine, end);
  }

  bool MayBeBrief() const {
    // A program may compute for any length of time, even on one row.
    return !wanted_.may_take_long() && missed_.size() <= kFewKeys &&
           (!scan_left_ || scan_left_->rows_max <= kFirstPageRowsMax);
  }
  bool done() const { return fetched_ == missed_.size() && !scan_left_ && !wanted_.versions; }
  bool has_missed_keys() const { return !missed_.empty(); }
  // Whether the keys that are left need a brief step on a helper. That step does not pause.
  bool has_paused() const { return has_paused_; }
  void Pause() { has_paused_ = true; }
  RowsFound Take() { return std::move(found_); }

  // A brief step fails with DEADLINE_EXCEEDED at a large row, or after many deleted ones.
  absl::Status Step(bool brief) {
    read_.view().set_brief(brief);
    if (wanted_.versions) {
      ASSIGN_OR_RETURN(found_.history, read_.ScanVersions(*wanted_.versions));
    }
    const runtime::MonotonicTime began = clock_->Now();
    for (; fetched_ < missed_.size(); ++fetched_) {
      if (brief && !has_paused_ && ShouldLeaveLoop(began)) {
        Pause();
        return absl::OkStatus();
      }
      const size_t i = missed_[fetched_];
      ASSIGN_OR_RETURN(found_.cells[i], read_.GetAt(i, wanted_.get[i]));
      if (fills_since_ && !found_.cells[i]) FindGapFrom(wanted_.get[i]);
    }
    if (scan_left_) {
      RETURN_IF_ERROR(wanted_.program != nullptr ? ScanWithProgram() : Scan(*scan_left_, brief));
    }
    // A scan that stops early does not reach its neighbours.
    if (done() && !found_.scanned.rest && found_.scanned.rows.size() <= kRowsWithNeighboursMax)
      ReadNeighbours();
    return absl::OkStatus();
  }

  // Whether adding the rows to a cache would take a large part of the read's time.
  bool HasReadMany() const {
    return missed_.size() > kKeysWithNeighboursMax ||
           std::max(found_.scanned.rows.size(), input_.size()) > kRowsWithNeighboursMax;
  }

  void Fill(RowCache::Fill* fill) const {
    for (const size_t i : missed_) fill->AddKey(wanted_.get[i], found_.cells[i]);
    for (const KeyRange& gap : gaps_) fill->AddRange(gap, {});
    for (const auto& [request, result] : neighbours_) {
      if (result) fill->AddRange(ScannedPart(request, result->rest), result->rows);
    }
    if (!wanted_.scan || cached_ || long_scan_) return;
    const std::vector<storage::Row>& rows = wanted_.program ? input_ : found_.scanned.rows;
    if (rows.size() > kFilledRowsMax || BytesOfRows(rows) > kFilledBytesMax) return;
    fill->AddRange(ScannedPart(RequestFor(*wanted_.scan, read_.at()), found_.scanned.rest), rows);
  }

 private:
  struct Neighbours {
    storage::ScanRequest request;
    std::optional<storage::ScanResult> result = {};
  };

  // Keys whose pages are not cached take long. On the loop, they would limit a shard to one core.
  bool ShouldLeaveLoop(runtime::MonotonicTime began) const {
    if (fetched_ == 0 || runtime::Executor::CurrentOrNull() == nullptr) return false;
    const runtime::Duration switch_time = SwitchTime();
    const runtime::Duration spent = clock_->Now() - began;
    const auto left = static_cast<int64_t>(missed_.size() - fetched_);
    return spent >= switch_time / 4 && spent / static_cast<int64_t>(fetched_) * left >= switch_time;
  }

  void PlanNeighbours(const ShardMachine& machine, const Key& from) {
    std::optional<storage::ScanRequest> request = machine.NeighboursFrom(from);
    if (!request) return;
    // After a crash, the store may have later versions that the replica has yet to apply.
    request->at = *fills_since_;
    neighbours_.push_back({*std::move(request)});
  }

  // Nobody has asked for these rows, so they are left out if they take long or cannot be read.
  void ReadNeighbours() {
    read_.view().set_brief(true);
    for (auto& [request, result] : neighbours_) {
      absl::StatusOr<storage::ScanResult> scanned = read_.view().Scan(request);
      if (scanned.ok()) result = *std::move(scanned);
    }
  }

  // Finds the keys after an absent one that have no row either. Later inserts often ask for them.
  void FindGapFrom(const Key& absent) {
    if (!gaps_.empty() && gaps_.back().Contains(absent)) return;
    // A search without steps stops at the first key that has a version, and is not known as dead.
    size_t steps = 0;
    const absl::StatusOr<storage::ChangeSearch> search = read_.view().FindChange(
        {storage::KeyAfter(absent), ""}, *fills_since_, /*only_deletions=*/false, &steps);
    if (search.ok()) gaps_.push_back({absent, search->resume.value_or("")});
  }

  absl::Status ScanWithProgram() {
    ProgramPage page(wanted_.program.get(), WithinMemory(RequestFor(*wanted_.scan, read_.at())),
                     clock_);
    ASSIGN_OR_RETURN(found_.scanned, cached_ ? page.RunOn(*cached_) : RunOnStore(&page));
    scan_left_.reset();
    return absl::OkStatus();
  }

  absl::StatusOr<storage::ScanResult> RunOnStore(ProgramPage* page) {
    long_scan_ = !fills_since_;
    size_t bytes = 0;
    const auto keep = [&](absl::string_view key, Timestamp timestamp, absl::string_view value) {
      bytes += key.size() + value.size();
      long_scan_ = long_scan_ || input_.size() == kFilledRowsMax || bytes > kFilledBytesMax;
      if (!long_scan_) input_.push_back({Key(key), timestamp, std::string(value)});
    };
    absl::StatusOr<storage::ScanResult> result = page->RunOn(&read_.view(), keep);
    long_scan_ = long_scan_ || !page->has_shown_all();
    return result;
  }

  absl::Status Scan(ScanQuery whole, bool brief) {
    storage::ScanRequest part = RequestFor(whole, read_.at());
    if (brief) {
      part.rows_max = std::min<size_t>(part.rows_max, kFewScannedRows);
      part.bytes_max = std::min<size_t>(part.bytes_max, kFewScannedBytes);
    } else {
      part = WithinMemory(std::move(part));
    }
    ASSIGN_OR_RETURN(storage::ScanResult page,
                     read_.Scan(part.range, {part.order, part.rows_max, part.bytes_max}));
    scan_left_.reset();
    if (brief && page.rest) scan_left_ = Remainder(std::move(whole), page.rows, *page.rest);
    std::vector<storage::Row>& earlier = found_.scanned.rows;
    page.rows.insert(page.rows.begin(), std::make_move_iterator(earlier.begin()),
                     std::make_move_iterator(earlier.end()));
    found_.scanned = std::move(page);
    return absl::OkStatus();
  }

  // Returns nullopt if `rows` reach a limit of the query.
  static std::optional<ScanQuery> Remainder(ScanQuery query, const std::vector<storage::Row>& rows,
                                            const KeyRange& rest) {
    const size_t bytes = BytesOfRows(rows);
    if (rows.size() >= query.rows_max || bytes >= query.bytes_max) return std::nullopt;
    query.range = rest;
    query.rows_max -= rows.size();
    query.bytes_max -= bytes;
    return query;
  }

  runtime::Executor* const clock_ = &runtime::Executor::Current();
  ShardRead read_;
  const RowsWanted wanted_;
  const std::optional<Timestamp> fills_since_;
  RowsFound found_;
  std::vector<size_t> missed_;  // The positions of the keys that the cache lacks, by key.
  size_t fetched_ = 0;          // How many of them have been read.
  std::vector<KeyRange> gaps_;
  std::vector<Neighbours> neighbours_;
  std::optional<storage::ScanResult> cached_;  // Set if the cache had the scan.
  std::optional<ScanQuery> scan_left_;
  // The rows that the program got from the store. They are incomplete after a long scan.
  std::vector<storage::Row> input_;
  bool long_scan_ = false;
  bool has_paused_ = false;
};

// A lookup that follows a slow one closely has probably waited for it, so it goes to a helper. A
// lone client leaves longer gaps, and a switch of threads would only delay it.
runtime::Task<absl::Status> ReadBriefly(runtime::Blocking* blocking, ShardMachine* machine,
                                        std::shared_ptr<RowReader> reader) {
  const auto step = [reader] { return reader->Step(/*brief=*/true); };
  const runtime::MonotonicTime began = runtime::Now();
  if (reader->has_missed_keys() && began < machine->busy_until()) {
    reader->Pause();
  } else {
    const absl::Status status =
        co_await runtime::RunBlocking(blocking, step, runtime::Blocks::kSeldom);
    const runtime::MonotonicTime ended = runtime::Now();
    if (reader->has_missed_keys() && ended - began >= SwitchTime() / 4)
      machine->set_busy_until(ended + std::min(ended - began, SwitchTime() / 2));
    if (!reader->has_paused()) co_return status;
  }
  // It is still a small read, so it waits neither for memory nor behind long scans.
  co_return co_await runtime::RunBlocking(blocking, step);
}

// A small read comes without an account. It needs one, so that log writes pass it at the helpers.
runtime::Task<absl::Status> AsClient(runtime::Task<absl::Status> read) {
  if (runtime::CurrentAccount() != nullptr) return read;
  return runtime::WithPriority(runtime::Priority::kShort, std::move(read),
                               runtime::Account::Kind::kCall);
}

bool IsChosenForFullCache() {
  return storage::IsOneInEight(static_cast<uint64_t>(runtime::Now().nanoseconds()));
}

// Like the gauge, it serves the whole process.
constinit std::atomic<size_t> reads_at_helpers = 0;

// The gauge cannot see the pages that the queued reads are going to make.
bool HasMemoryForAnotherRead() {
  constexpr size_t kAlwaysFit = 64;
  constexpr size_t kBytesOfEach = 1 << 20;
  runtime::MemoryGauge* const gauge = runtime::MemoryGauge::Current();
  const size_t reads = reads_at_helpers;
  return reads < kAlwaysFit || gauge == nullptr ||
         gauge->Read() + (reads * kBytesOfEach) < gauge->marks().full;
}

// Takes the step on a helper. While memory is critical, the helpers must not pile up more rows
// than the sessions take away. So the read is put off, and after a while its caller must ask again.
runtime::Task<absl::Status> ReadRest(runtime::Blocking* blocking,
                                     std::shared_ptr<RowReader> reader) {
  constexpr runtime::Duration kPause = std::chrono::milliseconds(50);
  constexpr int kPauses = 20;
  if (!HasMemoryForAnotherRead()) co_return NoMemory();
  ++reads_at_helpers;
  const absl::Cleanup leave = [] { --reads_at_helpers; };
  for (int pauses = 0; pauses < kPauses; ++pauses) {
    const auto step = [reader]() -> std::optional<absl::Status> {
      if (runtime::ReadMemoryPressure() == runtime::MemoryPressure::kCritical) return std::nullopt;
      return reader->Step(/*brief=*/false);
    };
    const std::optional<absl::Status> status =
        co_await runtime::RunBlocking(blocking, step, runtime::Blocks::kForClient);
    if (status) co_return *status;
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(kPause));
  }
  co_return NoMemory();
}

}  // namespace

std::vector<KeyRange> RowsWanted::ranges() const {
  std::vector<KeyRange> ranges;
  ranges.reserve(get.size() + 1);
  for (const Key& key : get) ranges.push_back(PointRange(key));
  if (scan) ranges.push_back(scan->range);
  if (versions) ranges.insert(ranges.end(), versions->ranges.begin(), versions->ranges.end());
  return ranges;
}

bool ReadCached(ShardMachine* machine, const RowsWanted& wanted, Timestamp at, RowsFound* found) {
  if (wanted.may_take_long() || wanted.skips_cache || wanted.get.size() > kFilledKeysMax)
    return false;
  found->cells.resize(wanted.get.size());
  for (size_t i = 0; i < wanted.get.size(); ++i) {
    if (!machine->GetCached(wanted.get[i], at, &found->cells[i])) return false;
  }
  if (!wanted.scan) return true;
  std::optional<storage::ScanResult> scanned = machine->ScanCached(RequestFor(*wanted.scan, at));
  if (!scanned) return false;
  found->scanned = *std::move(scanned);
  return true;
}

runtime::Task<absl::StatusOr<RowsFound>> ReadRows(runtime::Blocking* blocking,
                                                  ShardMachine* machine, ShardRead read,
                                                  RowsWanted wanted) {
  std::optional<Timestamp> since = machine->FillsSince(read.at());
  if (wanted.versions || wanted.skips_cache || wanted.get.size() > kFilledKeysMax) since.reset();
  std::optional<RowCache::Fill> fill;
  if (since) {
    since = std::max(*since, read.view().horizon());
    fill.emplace(&machine->cache(), *since);
  }
  const auto reader =
      std::make_shared<RowReader>(machine, std::move(read), std::move(wanted), since);
  if (reader->MayBeBrief()) {
    const absl::Status status = co_await AsClient(ReadBriefly(blocking, machine, reader));
    if (!absl::IsDeadlineExceeded(status)) CO_RETURN_IF_ERROR(status);
  }
  if (!reader->done()) CO_RETURN_IF_ERROR(co_await ReadRest(blocking, reader));
  if (fill && (machine->cache().HasRoom() || !reader->HasReadMany() || IsChosenForFullCache()))
    reader->Fill(&*fill);
  co_return reader->Take();
}

}  // namespace txn

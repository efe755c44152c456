#include "txn/calls/read_rows.h"

#include <algorithm>
#include <bit>
#include <iterator>
#include <utility>

#include "runtime/executor.h"
#include "runtime/interrupt.h"
#include "runtime/status_macros.h"
#include "storage/store/range_scan.h"

namespace txn {
namespace {

// Looking up this number of keys takes about as long as switching to a helper thread and back. So
// does a scan of this many rows or bytes.
constexpr size_t kFewKeys = 16;
constexpr size_t kFewScannedRows = 128;
constexpr size_t kFewScannedBytes = 64 << 10;
// A range often ends long before its first page is full. A larger page continues a long scan.
constexpr size_t kFirstPageRowsMax = 1024;

// A program ends its page early after this time. An expensive one would otherwise outlast the
// call's timeout, and keep its thread from other scans.
constexpr runtime::Duration kProgramSlice = std::chrono::milliseconds(50);
// The clock is read after 1, 2, 4, ... rows, and at least once in this number of rows.
constexpr size_t kRowsPerLook = 64;

absl::StatusOr<storage::ScanResult> RunProgram(const RowProgram& program, storage::View* view,
                                               const storage::ScanRequest& request,
                                               runtime::Executor* clock) {
  const std::unique_ptr<RowProgram::Pass> pass = program.Begin();
  const runtime::MonotonicTime end = clock->Now() + kProgramSlice;
  size_t rows = 0;
  const auto add = [&](absl::string_view key, Timestamp, absl::string_view value) {
    pass->Add(key, value);
    ++rows;
    const bool look = rows < kRowsPerLook ? std::has_single_bit(rows) : rows % kRowsPerLook == 0;
    return !look || (clock->Now() < end && !runtime::Interrupted());
  };
  ASSIGN_OR_RETURN(storage::ScanResult result, storage::VisitRows(view, request, add));
  for (const storage::Row& large : std::exchange(result.rows, {}))
    pass->Add(large.key, large.value);
  for (ScannedRow& row : pass->Finish()) {
    result.rows.push_back({std::move(row.key), {}, std::move(row.value)});
  }
  RETURN_IF_ERROR(runtime::CheckInterrupt());  // The program may have stopped early.
  return result;
}

absl::StatusOr<storage::ScanResult> ScanNow(ShardRead* read, const ScanQuery& query,
                                            const RowProgram* program, runtime::Executor* clock) {
  const auto order = query.backward ? storage::ScanOrder::kReverse : storage::ScanOrder::kForward;
  if (program == nullptr) return read->Scan(query.range, {order, query.rows_max, query.bytes_max});
  return RunProgram(*program, &read->view(),
                    {query.range, read->at(), order, query.rows_max, query.bytes_max}, clock);
}

// A read that can be done in two steps: a brief one on the loop, and the remainder on a helper.
class RowReader {
 public:
  RowReader(ShardRead read, RowsWanted wanted) : read_(std::move(read)), left_(std::move(wanted)) {}

  bool MayBeBrief() const {
    // A program may compute for any length of time, even on one row.
    return !left_.may_take_long() && left_.get.size() <= kFewKeys &&
           (!left_.scan || left_.scan->rows_max <= kFirstPageRowsMax);
  }
  bool done() const { return left_.empty(); }
  RowsFound Take() { return std::move(found_); }

  // A brief step fails with DEADLINE_EXCEEDED at a large row, or after many deleted ones.
  absl::Status Step(bool brief) {
    read_.view().set_brief(brief);
    if (left_.versions) {
      ASSIGN_OR_RETURN(found_.history, read_.ScanVersions(*left_.versions));
    }
    if (!left_.get.empty()) {
      ASSIGN_OR_RETURN(found_.cells, read_.Get(left_.get));
      left_.get.clear();
    }
    return left_.scan ? Scan(*left_.scan, brief) : absl::OkStatus();
  }

 private:
  absl::Status Scan(ScanQuery whole, bool brief) {
    ScanQuery part = whole;
    if (brief) {
      part.rows_max = std::min(part.rows_max, kFewScannedRows);
      part.bytes_max = std::min(part.bytes_max, kFewScannedBytes);
    }
    ASSIGN_OR_RETURN(storage::ScanResult page, ScanNow(&read_, part, left_.program.get(), clock_));
    left_.scan.reset();
    if (brief && page.rest) left_.scan = Remainder(std::move(whole), page.rows, *page.rest);
    std::vector<storage::Row>& earlier = found_.scanned.rows;
    page.rows.insert(page.rows.begin(), std::make_move_iterator(earlier.begin()),
                     std::make_move_iterator(earlier.end()));
    found_.scanned = std::move(page);
    return absl::OkStatus();
  }

  // Returns nullopt if `rows` reach a limit of the query.
  static std::optional<ScanQuery> Remainder(ScanQuery query, const std::vector<storage::Row>& rows,
                                            const KeyRange& rest) {
    size_t bytes = 0;
    for (const storage::Row& row : rows) bytes += row.key.size() + row.value.size();
    if (rows.size() >= query.rows_max || bytes >= query.bytes_max) return std::nullopt;
    query.range = rest;
    query.rows_max -= rows.size();
    query.bytes_max -= bytes;
    return query;
  }

  runtime::Executor* const clock_ = &runtime::Executor::Current();
  ShardRead read_;
  RowsWanted left_;
  RowsFound found_;
};

}  // namespace

std::vector<KeyRange> RowsWanted::ranges() const {
  std::vector<KeyRange> ranges;
  ranges.reserve(get.size() + 1);
  for (const Key& key : get) ranges.push_back(PointRange(key));
  if (scan) ranges.push_back(scan->range);
  if (versions) ranges.insert(ranges.end(), versions->ranges.begin(), versions->ranges.end());
  return ranges;
}

runtime::Task<absl::StatusOr<RowsFound>> ReadRows(runtime::Blocking* blocking, ShardRead read,
                                                  RowsWanted wanted) {
  const auto reader = std::make_shared<RowReader>(std::move(read), std::move(wanted));
  if (reader->MayBeBrief()) {
    const absl::Status status = co_await runtime::RunBlocking(
        blocking, [reader] { return reader->Step(/*brief=*/true); }, runtime::Blocks::kSeldom);
    if (!absl::IsDeadlineExceeded(status)) CO_RETURN_IF_ERROR(status);
  }
  if (!reader->done()) {
    CO_RETURN_IF_ERROR(co_await runtime::RunBlocking(
        blocking, [reader] { return reader->Step(/*brief=*/false); }, runtime::Blocks::kForClient));
  }
  co_return reader->Take();
}

}  // namespace txn

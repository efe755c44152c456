#include "txn/calls/read_rows.h"

#include <bit>
#include <utility>

#include "runtime/executor.h"
#include "runtime/interrupt.h"
#include "runtime/status_macros.h"
#include "storage/store/range_scan.h"

namespace txn {
namespace {

// Reading this number of rows takes about as long as switching to a helper thread and back.
constexpr size_t kFewRows = 16;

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

absl::StatusOr<RowsFound> ReadNow(ShardRead* read, const RowsWanted& wanted,
                                  runtime::Executor* clock) {
  RowsFound found;
  if (!wanted.get.empty()) {
    ASSIGN_OR_RETURN(found.cells, read->Get(wanted.get));
  }
  if (wanted.scan) {
    ASSIGN_OR_RETURN(found.scanned, ScanNow(read, *wanted.scan, wanted.program.get(), clock));
  }
  return found;
}

}  // namespace

std::vector<KeyRange> RowsWanted::ranges() const {
  std::vector<KeyRange> ranges;
  ranges.reserve(get.size() + 1);
  for (const Key& key : get) ranges.push_back(PointRange(key));
  if (scan) ranges.push_back(scan->range);
  return ranges;
}

runtime::Task<absl::StatusOr<RowsFound>> ReadRows(runtime::Blocking* blocking, ShardRead read,
                                                  RowsWanted wanted) {
  // A program may compute for any length of time, even on one row.
  const bool few = wanted.program == nullptr && wanted.get.size() <= kFewRows &&
                   (!wanted.scan || wanted.scan->rows_max <= kFewRows);
  auto shared =
      std::make_shared<std::pair<ShardRead, RowsWanted>>(std::move(read), std::move(wanted));
  const auto read_now = [shared, clock = &runtime::Executor::Current()] {
    return ReadNow(&shared->first, shared->second, clock);
  };
  if (few) {
    shared->first.view().set_brief(true);
    absl::StatusOr<RowsFound> found =
        co_await runtime::RunBlocking(blocking, read_now, runtime::Blocks::kSeldom);
    if (!absl::IsDeadlineExceeded(found.status())) co_return found;
    shared->first.view().set_brief(false);  // One of the rows is large, or many are deleted.
  }
  co_return co_await runtime::RunBlocking(blocking, read_now, runtime::Blocks::kForClient);
}

}  // namespace txn

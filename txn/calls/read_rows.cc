#include "txn/calls/read_rows.h"

#include <algorithm>
#include <utility>

#include "runtime/executor.h"
#include "runtime/interrupt.h"
#include "runtime/status_macros.h"

namespace txn {
namespace {

// Reading this number of rows takes about as long as switching to a helper thread and back.
constexpr size_t kFewRows = 16;

// A program ends its page early after this time. An expensive one would otherwise outlast the
// call's timeout, and keep its thread from other scans.
constexpr runtime::Duration kProgramSlice = std::chrono::milliseconds(50);
constexpr size_t kSampleRows = 3;

// Runs the program on a sample to learn its cost, and then on as many rows as fit into its slice.
void RunProgram(const RowsWanted& wanted, runtime::Executor* clock, storage::ScanResult* scanned) {
  std::vector<storage::Row> input = std::exchange(scanned->rows, {});
  const runtime::MonotonicTime began = clock->Now();
  size_t done = 0;
  size_t affordable = kSampleRows;
  do {
    std::vector<ScannedRow> rows(std::min(affordable, input.size()) - done);
    for (ScannedRow& row : rows) {
      row = {std::move(input[done].key), std::move(input[done].value)};
      ++done;
    }
    for (ScannedRow& row : wanted.program->Run(std::move(rows))) {
      scanned->rows.push_back({std::move(row.key), {}, std::move(row.value)});
    }
    if (done == input.size()) return;
    const runtime::Duration spent = std::max(clock->Now() - began, runtime::Duration(1));
    affordable = done * static_cast<size_t>(kProgramSlice / spent);
  } while (done < affordable);
  scanned->rest = wanted.scan->range;
  if (wanted.scan->backward) {
    scanned->rest->end = storage::KeyAfter(input[done].key);
  } else {
    scanned->rest->start = std::move(input[done].key);
  }
}

absl::StatusOr<RowsFound> ReadNow(ShardRead* read, const RowsWanted& wanted,
                                  runtime::Executor* clock) {
  RowsFound found;
  if (!wanted.get.empty()) {
    ASSIGN_OR_RETURN(found.cells, read->Get(wanted.get));
  }
  if (wanted.scan) {
    ASSIGN_OR_RETURN(found.scanned,
                     read->Scan(wanted.scan->range,
                                {.order = wanted.scan->backward ? storage::ScanOrder::kReverse
                                                                : storage::ScanOrder::kForward,
                                 .rows_max = wanted.scan->rows_max,
                                 .bytes_max = wanted.scan->bytes_max}));
    if (wanted.program != nullptr) {
      RunProgram(wanted, clock, &found.scanned);
      RETURN_IF_ERROR(runtime::CheckInterrupt());  // The program may have stopped early.
    }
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
    shared->first.view().set_brief(false);  // One of the rows is large.
  }
  co_return co_await runtime::RunBlocking(blocking, read_now, runtime::Blocks::kLong);
}

}  // namespace txn

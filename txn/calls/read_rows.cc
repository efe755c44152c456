#include "txn/calls/read_rows.h"

#include <utility>

#include "runtime/interrupt.h"
#include "runtime/status_macros.h"

namespace txn {
namespace {

// Reading this number of rows takes about as long as switching to a helper thread and back.
constexpr size_t kFewRows = 16;

void RunProgram(const RowProgram& program, storage::ScanResult* scanned) {
  std::vector<ScannedRow> rows;
  rows.reserve(scanned->rows.size());
  for (storage::Row& row : scanned->rows) {
    rows.push_back({std::move(row.key), std::move(row.value)});
  }
  scanned->rows.clear();
  for (ScannedRow& row : program.Run(std::move(rows))) {
    scanned->rows.push_back({std::move(row.key), {}, std::move(row.value)});
  }
}

absl::StatusOr<RowsFound> ReadNow(ShardRead* read, const RowsWanted& wanted) {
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
      RunProgram(*wanted.program, &found.scanned);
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
  const auto read_now = [shared] { return ReadNow(&shared->first, shared->second); };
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

#include "tests/sql/exec/memory_rows.h"

#include <iterator>
#include <utility>

#include "runtime/status_macros.h"
#include "sql/exec/scan/scan_program.h"

namespace sql {

using runtime::Task;

Task<absl::StatusOr<txn::Values>> MemoryRows::Get(std::vector<txn::Key> keys, RowLock lock) {
  ++counts_.gets;
  if (lock == RowLock::kExclusive) ++counts_.exclusive;
  txn::Values values;
  for (const txn::Key& key : keys) {
    const auto found = rows_.find(key);
    values.push_back(found == rows_.end() ? std::nullopt : std::optional(found->second));
    if (values.back()) ++counts_.rows;
  }
  size_t bytes = 0;
  for (const auto& value : values) bytes += value ? value->size() : 0;
  largest_get_ = std::max(largest_get_, bytes);
  co_return values;
}

Task<absl::StatusOr<txn::ScanPage>> MemoryRows::Scan(txn::ScanQuery query, RowLock lock) {
  ++counts_.scans;
  if (lock == RowLock::kExclusive) ++counts_.exclusive;
  txn::KeyRange left = std::move(query.range);
  txn::ScanPage page;
  while (const Stored* const row = query.backward ? LastIn(left) : FirstIn(left)) {
    if (page.rows.size() == query.rows_max) {
      page.rest = std::move(left);
      break;
    }
    page.rows.push_back({row->first, row->second});
    (query.backward ? left.end : left.start) =
        query.backward ? row->first : storage::KeyAfter(row->first);
  }
  counts_.rows += page.rows.size();
  co_return page;
}

Task<absl::StatusOr<std::vector<txn::ScanPage>>> MemoryRows::ScanEach(
    std::vector<txn::ScanQuery> queries, RowLock lock, txn::RowProgramPtr program) {
  if (program != nullptr) {
    CO_ASSIGN_OR_RETURN(program, ScanProgram::Read(program->ToBytes()));
  }
  pages_at_once_ = std::max(pages_at_once_, queries.size());
  CO_ASSIGN_OR_RETURN(auto pages, co_await RowAccess::ScanEach(std::move(queries), lock, program));
  for (const txn::ScanPage& page : pages) {
    for (const txn::ScannedRow& row : page.rows) program_bytes_ += program ? row.value.size() : 0;
  }
  co_return pages;
}

const MemoryRows::Stored* MemoryRows::FirstIn(const txn::KeyRange& range) const {
  const auto row = rows_.lower_bound(range.start);
  return row != rows_.end() && range.Contains(row->first) ? &*row : nullptr;
}

const MemoryRows::Stored* MemoryRows::LastIn(const txn::KeyRange& range) const {
  const auto behind = range.end.empty() ? rows_.end() : rows_.lower_bound(range.end);
  if (behind == rows_.begin()) return nullptr;
  const auto row = std::prev(behind);
  return range.Contains(row->first) ? &*row : nullptr;
}

absl::Status MemoryRows::Put(txn::Key key, std::string value) {
  ++counts_.writes;
  written_.insert(key);
  rows_.insert_or_assign(std::move(key), std::move(value));
  return absl::OkStatus();
}

absl::Status MemoryRows::Delete(txn::Key key) {
  ++counts_.writes;
  written_.insert(key);
  rows_.erase(key);
  return absl::OkStatus();
}

}  // namespace sql

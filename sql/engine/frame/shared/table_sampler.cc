#include "sql/engine/frame/shared/table_sampler.h"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/tasks/interrupt.h"
#include "runtime/world/blocking.h"
#include "runtime/world/clocks.h"
#include "sql/engine/exec/scan/scan_program.h"
#include "sql/engine/frame/features.h"
#include "sql/engine/plan/bind/table_expression.h"
#include "sql/engine/rows/column_coding.h"
#include "sql/engine/types/internal_error.h"
#include "sql/engine/types/value_coding.h"
#include "storage/coding.h"
#include "txn/gateway/snapshots/range_reader.h"

namespace sql {

using runtime::Task;

namespace {

// The rows with the lowest hashes among those seen so far, in key order and still encoded.
class MergedSample {
 public:
  MergedSample(size_t size, double guessed_rows) : size_(size) {
    const double share = 1.5 * static_cast<double>(size) / std::max(1.0, guessed_rows);
    if (share < 1) hash_max_ = static_cast<uint64_t>(std::ldexp(share, 64));
  }

  uint64_t hash_max() const { return hash_max_; }
  // Whether the guess was so high that the shards have left out rows of the sample.
  bool is_short() const { return hash_max_ < UINT64_MAX && rows_.size() < size_; }

  // Adds the output of the sampling program.
  void Add(std::vector<txn::ScannedRow> output) {
    for (txn::ScannedRow& row : output) {
      if (row.key.empty()) {
        storage::Decoder counts(row.value);
        count_ += counts.TakeVarint();
        if (!counts.at_end()) in_blocks_ += counts.TakeVarint();
      } else {
        rows_.emplace_back(storage::Decoder(row.key).TakeFixed64(), std::move(row.value));
      }
    }
    if (rows_.size() > size_ + size_ / 2) Shrink();
  }

  absl::StatusOr<TableStatistics> Finish(const Table& table,
                                         const std::vector<ComputedColumn>& expressions) {
    if (rows_.size() > size_) Shrink();
    std::vector<Row> sample(rows_.size(), Row(table.columns.size()));
    for (size_t i = 0; i < rows_.size(); ++i) {
      RETURN_IF_ERROR(runtime::CheckInterrupt());
      storage::Decoder in(rows_[i].second);
      for (size_t column = 0; column < table.columns.size(); ++column) {
        ASSIGN_OR_RETURN(Datum value, TakeDatum(&in));
        // ANALYZE sees the rows that its own transaction has written.
        if (!IsPendingCommitTimestamp(table.columns[column].type, value))
          sample[i][column] = std::move(value);
      }
    }
    rows_.clear();
    ASSIGN_OR_RETURN(TableStatistics statistics,
                     Summarize(table, static_cast<double>(count_), std::move(sample), expressions));
    if (in_blocks_ > 0)
      statistics.share_in_files = static_cast<double>(in_blocks_) / statistics.rows;
    return statistics;
  }

 private:
  void Shrink() {
    std::vector<uint64_t> hashes;
    hashes.reserve(rows_.size());
    for (const auto& [hash, row] : rows_) hashes.push_back(hash);
    const auto last = hashes.begin() + static_cast<ptrdiff_t>(size_ - 1);
    std::nth_element(hashes.begin(), last, hashes.end());
    hash_max_ = *last;
    std::erase_if(rows_, [this](const auto& row) { return row.first > hash_max_; });
  }

  size_t size_;
  uint64_t hash_max_ = UINT64_MAX;
  uint64_t count_ = 0;
  uint64_t in_blocks_ = 0;
  std::vector<std::pair<uint64_t, std::string>> rows_;
};

Task<absl::StatusOr<txn::ScanPage>> SamplePage(std::unique_ptr<txn::ReadOnly> reads,
                                               txn::ScanQuery query, txn::RowProgramPtr program,
                                               bool at_shards) {
  if (at_shards) co_return co_await reads->ScanWith(std::move(query), std::move(program));
  CO_ASSIGN_OR_RETURN(txn::ScanPage page, co_await reads->Scan(std::move(query)));
  page.rows = program->Run(page.rows);
  co_return page;
}

}  // namespace

Task<absl::StatusOr<TableStatistics>> GatherStatistics(runtime::World* world,
                                                       std::shared_ptr<const Catalog> catalog,
                                                       const Table* table, SnapshotMaker snapshot,
                                                       double guessed_rows) {
  constexpr size_t kSampledPageRows = 8192;
  std::vector<ComputedColumn> expressions;
  if (std::ranges::any_of(table->columns, &Column::is_index_expression)) {
    CO_ASSIGN_OR_RETURN(const TableRules* const rules, RulesOf(*catalog, *table));
    for (const IndexRules& index : rules->indexes)
      expressions.insert(expressions.end(), index.expressions.begin(), index.expressions.end());
  }
  MergedSample sample(SampleSizeFor(*table), guessed_rows);
  const auto read_page = [&](txn::ScanQuery query) {
    return SamplePage(snapshot(), std::move(query),
                      ScanProgram::MakeSampling(*catalog, *table, sample.hash_max()),
                      world->level().Allows(runtime::feature::kScanOutputs));
  };
  for (;;) {
    txn::RangeReader pages(read_page,
                           {.range = IndexCodec(*catalog, *table, table->primary()).All(),
                            .rows_max = kSampledPageRows});
    while (!pages.done()) {
      CO_ASSIGN_OR_RETURN(std::vector<txn::ScannedRow> page, co_await pages.Next());
      sample.Add(std::move(page));
    }
    if (!sample.is_short()) break;
    sample = MergedSample(SampleSizeFor(*table), 0);
  }
  const auto summarize = [&] {
    return Guarded([&] { return sample.Finish(*table, expressions); });
  };
  CO_ASSIGN_OR_RETURN(
      TableStatistics statistics,
      co_await runtime::RunBlocking(&world->blocking(), summarize, runtime::Blocks::kLong));
  statistics.gathered = world->clocks().Realtime();
  co_return statistics;
}

}  // namespace sql

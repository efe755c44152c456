#include "tests/sql/exec/memory_rows.h"

#include <iterator>
#include <optional>
#include <utility>

#include "runtime/base/check.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/exec/scan/scan_program.h"
#include "sql/engine/rows/sql_cutter.h"
#include "storage/files/merged_rows.h"
#include "storage/files/row_file.h"
#include "storage/files/row_file_builder.h"
#include "txn/calls/merging_pass.h"
#include "txn/gateway/writes/sorted_rows.h"

namespace sql {

txn::Values MemoryRows::ReadKeys(const std::vector<txn::Key>& keys, RowLock lock) {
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
  return values;
}

txn::ScanPage MemoryRows::ReadPage(txn::ScanQuery query, RowLock lock) {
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
  return page;
}

ReadTask MemoryRows::Read(RowRead read) {
  if (!read.wants_rows()) co_return co_await ReadInSteps(std::move(read));
  txn::ReadResult result;
  if (read.kind == RowRead::Kind::kKeys) result.values = ReadKeys(read.keys, read.lock);
  txn::RowProgramPtr program;
  if (read.program != nullptr) {
    CO_ASSIGN_OR_RETURN(program, ScanProgram::Read(read.program->ToBytes()));
  }
  pages_at_once_ = std::max(pages_at_once_, read.scans.size());
  for (const txn::ScanQuery& query : read.scans) {
    txn::ScanPage& page = result.pages.emplace_back(ReadPage(query, read.lock));
    if (program != nullptr)
      page.rows = query.backward ? program->Run(page.rows) : RunOnBlocks(*program, page.rows);
    for (const txn::ScannedRow& row : page.rows) program_bytes_ += program ? row.value.size() : 0;
  }
  co_return result;
}

void MemoryRows::PutIntoBlocks(size_t block_rows) {
  blocks_.clear();
  in_blocks_.clear();
  PutIntoFurtherBlocks(block_rows);
  first_blocks_ = blocks_.size();
}

void MemoryRows::PutIntoFurtherBlocks(size_t block_rows) {
  storage::RowFileBuilder builder({.cutter = &SqlCutter(), .block_rows = block_rows},
                                  {.format = storage::FileFormat::kPages});
  std::vector<txn::Key> keys;
  for (const auto& [key, value] : rows_) {
    if (!in_blocks_.contains(key)) CHECK(builder.Add(keys.emplace_back(key), value).ok());
  }
  const auto file =
      storage::RowFile::InMemory(builder.Finish(), {.adopted = runtime::Timestamp(1)}).value();
  auto next = keys.begin();
  for (size_t number = 0; number < file->blocks().size(); ++number) {
    blocks_.push_back(file->ReadBlock(number, storage::BlockCaching::kLeave).value());
    for (size_t row = 0; row < blocks_.back()->rows(); ++row)
      in_blocks_[*next++] = {blocks_.size() - 1, static_cast<uint16_t>(row)};
  }
}

std::vector<txn::ScannedRow> MemoryRows::RunOnBlocks(
    const txn::RowProgram& program, const std::vector<txn::ScannedRow>& rows) const {
  const std::unique_ptr<txn::RowProgram::Pass> pass = program.Begin();
  std::optional<size_t> lead;
  size_t done = 0;
  for (size_t i = 0; i < rows.size(); ++i) {
    const auto place = in_blocks_.find(rows[i].key);
    if (place == in_blocks_.end() || place->second.first >= first_blocks_) continue;
    if (std::exchange(lead, place->second.first) == place->second.first) continue;
    RunOnMergedBlocks(absl::MakeConstSpan(rows).subspan(done, i - done), pass.get());
    done = i;
  }
  RunOnMergedBlocks(absl::MakeConstSpan(rows).subspan(done), pass.get());
  std::vector<txn::ScannedRow> output = pass->Finish();
  CHECK(pass->status().ok()) << pass->status();
  return output;
}

void MemoryRows::RunOnMergedBlocks(absl::Span<const txn::ScannedRow> rows,
                                   txn::RowProgram::Pass* pass) const {
  CHECK(pass != nullptr);
  std::vector<std::shared_ptr<const storage::RowBlock>> wanted;
  std::map<size_t, std::optional<size_t>> places;  // For each block, its place in `wanted`.
  for (const txn::ScannedRow& row : rows) {
    const auto found = in_blocks_.find(row.key);
    if (found == in_blocks_.end()) continue;
    const auto [place, is_new] = places.try_emplace(found->second.first);
    if (!is_new || !pass->Wants(blocks_[place->first]->outline())) continue;
    place->second = wanted.size();
    wanted.push_back(blocks_[place->first]);
  }
  std::vector<uint32_t> elements;
  const auto end_part = [&] {
    const storage::MergedRows part{wanted, elements};
    if (auto* const merging = dynamic_cast<txn::MergingPass*>(pass)) {
      if (!elements.empty()) merging->AddMerged(part);
    } else {
      part.ForEachStretch([pass](const auto& block, auto some) { pass->AddBlock(block, some); });
    }
    elements.clear();
  };
  for (const txn::ScannedRow& row : rows) {
    if (const auto found = in_blocks_.find(row.key); found == in_blocks_.end()) {
      end_part();
      pass->Add(row.key, row.value);
    } else if (const std::optional<size_t> place = places[found->second.first]) {
      elements.push_back(storage::MergedRows::Of(*place, found->second.second));
    }
  }
  end_part();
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

absl::Status MemoryRows::Write(RowWrite&& write) {
  if (write.rows != nullptr) {
    packed_rows_ += write.rows->size();
    return PutEach(*write.rows);
  }
  ++counts_.writes;
  written_.insert(write.key);
  in_blocks_.erase(write.key);
  if (write.deletes) {
    rows_.erase(write.key);
  } else {
    rows_.insert_or_assign(std::move(write.key), std::move(write.value));
  }
  return absl::OkStatus();
}

}  // namespace sql

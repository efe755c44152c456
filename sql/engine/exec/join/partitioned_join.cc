#include "sql/engine/exec/join/partitioned_join.h"

#include <algorithm>
#include <bit>
#include <cstdint>
#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/exec/spill/block_file.h"
#include "sql/engine/exec/spill/on_cores.h"
#include "sql/engine/types/internal_error.h"

namespace sql {

namespace {

constexpr size_t kPartReadBytes = 128 << 10;

// Each part has a block in memory while it is filled, so a small work_mem allows fewer parts.
int BitsOfParts(const MemoryBudget& budget) {
  const size_t blocks = budget.limits().work_mem / BlockFile::kBlockBytes;
  return std::clamp(static_cast<int>(std::bit_width(blocks)) - 2, 3, 6);
}

}  // namespace

PartitionedJoin::PartitionedJoin(const JoinShape* shape, MemoryBudget* budget)
    : shape_(*shape),
      budget_(*budget),
      orders_(shape->key_types.begin(), shape->key_types.end()),
      bits_(BitsOfParts(*budget)),
      filling_(size_t{1} << bits_),
      dealt_(filling_.size()) {}

absl::Status PartitionedJoin::AddRight(const ColumnBatch& rows) {
  return Deal(rows, shape_.KeysOfKept(rows), /*are_right=*/true);
}

absl::Status PartitionedJoin::AddLeft(const ColumnBatch& rows) {
  return Deal(rows, shape_.left_keys.Of(rows), /*are_right=*/false);
}

absl::Status PartitionedJoin::Deal(const ColumnBatch& rows, ColumnSpan keys, bool are_right) {
  RETURN_IF_ERROR(runtime::CheckInterrupt());
  const std::vector<size_t> hashes = HashKeyColumns(orders_, keys, rows.size);
  const int shift = bits_ * level_;
  const size_t mask = dealt_.size() - 1;
  for (const uint32_t row : rows.selected) dealt_[(hashes[row] >> shift) & mask].push_back(row);
  for (size_t i = 0; i < dealt_.size(); ++i) {
    Selection& own = dealt_[i];
    std::shared_ptr<Part>& part = filling_[i];
    // All right rows come first. Without any, only some kinds of join need the left ones.
    if (part == nullptr && !are_right && !shape_.keeps_unmatched_left()) own.clear();
    if (own.empty()) continue;
    if (part == nullptr) {
      part = std::make_shared<Part>(&budget_, level_);
      part->right_hash = hashes[own.front()];
    }
    for (size_t j = 0; j < own.size() && are_right && !part->has_other_hashes; ++j)
      part->has_other_hashes = hashes[own[j]] != part->right_hash;
    if (!are_right && part->left.size() == 0) RETURN_IF_ERROR(part->right.Flush());
    RETURN_IF_ERROR((are_right ? part->right : part->left).Add(rows.columns, own));
    own.clear();
  }
  return absl::OkStatus();
}

absl::Status PartitionedJoin::EndDealing() {
  for (std::shared_ptr<Part>& filled : filling_) {
    std::shared_ptr<Part> part = std::move(filled);
    if (part == nullptr || (part->left.size() == 0 && !shape_.keeps_unmatched_right())) continue;
    RETURN_IF_ERROR(part->right.Flush());
    RETURN_IF_ERROR(part->left.Flush());
    waiting_.push_back(std::move(part));
  }
  return absl::OkStatus();
}

runtime::Task<absl::StatusOr<JoinTable*>> PartitionedJoin::NextTable() {
  CO_RETURN_IF_ERROR(EndDealing());
  if (!passes_.empty()) passes_.pop_front();
  if (passes_.empty()) {
    CO_RETURN_IF_ERROR(Guarded([&] { return LoadPasses(); }));
    if (passes_.empty()) co_return nullptr;
    const auto index = [this](size_t pass) { return passes_[pass].table->Index(); };
    CO_RETURN_IF_ERROR(co_await RunOnCores(passes_.size(), index));
  }
  co_return passes_.front().table.get();
}

absl::Status PartitionedJoin::LoadPasses() {
  // A smaller table is not worth a task of its own.
  constexpr size_t kSharedRowsMin = 8 << 10;
  for (size_t bytes = 0; !waiting_.empty() && passes_.size() < CoresOf(budget_);) {
    const std::shared_ptr<Part> part = waiting_.back();
    const size_t likely = (3 * part->right.bytes()) + (ProbeTable::kRowBytes * part->right.size());
    if (!passes_.empty() &&
        (part->right.size() < kSharedRowsMin || budget_.ShouldSpill((bytes + likely) / 2))) {
      break;
    }
    auto table = std::make_unique<JoinTable>(&shape_, &budget_);
    ASSIGN_OR_RETURN(const bool is_last, Load(part.get(), table.get()));
    if (!is_last && part->has_other_hashes && bits_ * (part->level + 1) < 64) {
      table.reset();
      waiting_.pop_back();
      RETURN_IF_ERROR(Divide(*part));
      continue;
    }
    bytes += table->bytes();
    passes_.push_back({.part = part, .table = std::move(table), .is_last = is_last});
    if (is_last) {
      waiting_.pop_back();
      continue;
    }
    RETURN_IF_ERROR(part->memory.Take(part->left.size() - part->matched.size()));
    part->matched.resize(part->left.size());
    break;
  }
  return absl::OkStatus();
}

absl::StatusOr<bool> PartitionedJoin::Load(Part* part, JoinTable* table) {
  PendingColumns& rows = part->unloaded;
  while (!rows.empty() || !part->right_reader.done()) {
    if (rows.empty()) {
      ASSIGN_OR_RETURN(ColumnBatch batch, part->right_reader.Next(kPartReadBytes));
      rows.Set(std::move(batch));
    }
    ASSIGN_OR_RETURN(const size_t added, table->Add(rows.batch().columns, rows.rows()));
    rows.Skip(added);
    if (!rows.empty()) return false;
  }
  rows.Set({});
  return true;
}

absl::Status PartitionedJoin::Divide(const Part& part) {
  level_ = part.level + 1;
  for (ColumnStore::Reader reader(&part.right); !reader.done();) {
    ASSIGN_OR_RETURN(const ColumnBatch rows, reader.Next(kPartReadBytes));
    RETURN_IF_ERROR(AddRight(rows));
  }
  for (ColumnStore::Reader reader(&part.left); !reader.done();) {
    ASSIGN_OR_RETURN(const ColumnBatch rows, reader.Next(kPartReadBytes));
    RETURN_IF_ERROR(AddLeft(rows));
  }
  return EndDealing();
}

absl::StatusOr<LeftRows> PartitionedJoin::NextLeft() {
  Pass& pass = passes_.front();
  if (pass.left_reader.done()) return LeftRows();
  const size_t first = pass.left_reader.position();
  LeftRows rows{.batch = {}, .is_last_table = pass.is_last};
  ASSIGN_OR_RETURN(rows.batch, pass.left_reader.Next(kPartReadBytes));
  if (!pass.part->matched.empty())
    rows.matched = absl::MakeSpan(pass.part->matched).subspan(first, rows.batch.size);
  return rows;
}

}  // namespace sql

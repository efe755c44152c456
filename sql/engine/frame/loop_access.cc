#include "sql/engine/frame/loop_access.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <set>
#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "runtime/tasks/pacer.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/exec/scan/batch_pass.h"
#include "sql/engine/exec/step.h"
#include "sql/engine/frame/frame.h"
#include "sql/engine/frame/transaction/route.h"
#include "sql/engine/migration/build_keys.h"
#include "txn/gateway/writes/sorted_rows.h"

namespace sql {

using runtime::Task;

namespace {

// Whether the actions of foreign keys lead from the statement's own tables to this one.
bool IsReachedByActions(const Frame& frame, TableId id, std::set<TableId>* visited) {
  const Table* const table = frame.stored_catalog()->FindTable(id);
  if (table == nullptr || !visited->insert(id).second) return false;
  return std::ranges::any_of(table->foreign_keys, [&](const ForeignKey& key) {
    return std::max(key.on_update, key.on_delete) > ForeignKey::Action::kRestrict &&
           (frame.IsChangingRowsOf(key.referenced_table) ||
            IsReachedByActions(frame, key.referenced_table, visited));
  });
}

// Returns the keys that a scan has passed for this page.
txn::KeyRange RangeOfPage(const txn::ScanQuery& query, const txn::ScanPage& page) {
  txn::KeyRange read = query.range;
  if (page.rest && query.backward) read.start = page.rest->end;
  if (page.rest && !query.backward) read.end = page.rest->start;
  return read;
}

ReadTask NoteWhenGranted(ReadTask read, std::vector<std::optional<txn::ScanQuery>> asked,
                         txn::LockMode mode, uint64_t draws, LockMarks* marks) {
  absl::StatusOr<txn::ReadResult> result = co_await std::move(read);
  for (size_t i = 0; result.ok() && i < asked.size(); ++i) {
    const std::optional<txn::ScanQuery>& part = asked[i];
    if (!part.has_value()) continue;
    txn::KeyRange locked =
        result->pages.empty() ? part->range : RangeOfPage(*part, result->pages[i]);
    if (!locked.empty()) marks->Note({std::move(locked), mode}, draws);
  }
  co_return result;
}

// SC-VECTORS: such keys change without any change of a row, so a replay does not compare them.
bool IsInVectorIndex(const Frame& frame, const txn::Key& key) {
  const Catalog* const catalog = frame.stored_catalog().get();
  const Table* const table = catalog != nullptr ? catalog->FindTable(TableOfKey(key)) : nullptr;
  return table != nullptr && std::ranges::any_of(table->indexes, [&](const Index& index) {
           return index.of_vectors() && key.starts_with(IndexPrefix(table->id, index.id));
         });
}

}  // namespace

LoopRows::LoopRows(const Frame* frame, SqlTransaction* transaction, const TableLocator* locator,
                   const txn::ReadPoint* read_point)
    : RowAccess(transaction->isolation()),
      frame_(*frame),
      rows_(transaction),
      read_point_(read_point) {
  set_locator(locator);
}

LoopRows::Hold LoopRows::HoldOf(const txn::Key& key, RowLock lock) const {
  if (ModeOf(lock) < txn::LockMode::kExclusive) return Hold::kNothing;
  // FOR UPDATE may stand within a statement that changes another table.
  const TableId table = TableOfKey(key);
  std::set<TableId> visited;
  if (!frame_.IsChangingRowsOf(table) && !IsReachedByActions(frame_, table, &visited))
    return Hold::kUntracedLock;
  return frame_.session().inputs.repeating() ? Hold::kTheirKeys : Hold::kNothing;
}

void LoopRows::NoteFound(absl::string_view key, absl::string_view value, Hold hold) const {
  StepInputs& inputs = frame_.session().inputs;
  // A table that the block has created may get another id in each attempt.
  constexpr size_t kTableIdBytes = 4;
  inputs.NoteRow(absl::ClippedSubstr(key, kTableIdBytes), value);
  if (hold == Hold::kTheirKeys) inputs.NoteLockedRow(txn::Key(key));
  if (hold != Hold::kUntracedLock) return;
  if (read_point_ != nullptr && frame_.has_locking_clause()) return inputs.NoteExplicitLock();
  inputs.NoteUntracedLock();
}

void LoopRows::NoteCheckLocks(const RowRead& read) const {
  StepInputs& inputs = frame_.session().inputs;
  if (read.lock == RowLock::kPlain || !inputs.repeating() || !rows_->takes_snapshots()) return;
  const txn::LockMode mode = ModeOf(read.lock);
  for (const txn::ScanQuery& query : read.scans) {
    if (!query.range.empty()) inputs.NoteCheckLock({query.range, mode});
  }
  // HoldOf() covers the rows that are locked exclusively.
  if (mode >= txn::LockMode::kExclusive) return;
  for (const txn::Key& key : read.keys) inputs.NoteCheckLock({txn::PointRange(key), mode});
}

// Only the checks of constraints read without a read point, and they promise no order.
bool LoopRows::IsExplicitLock(const txn::Key& key, RowLock lock) const {
  if (lock == RowLock::kPlain || lock == RowLock::kNone || read_point_ == nullptr ||
      !frame_.has_locking_clause()) {
    return false;
  }
  const Table* const table = frame_.stored_catalog()->FindTable(TableOfKey(key));
  return table != nullptr && !table->indexes.empty() &&
         key.starts_with(IndexPrefix(table->id, table->primary().id));
}

ReadTask LoopRows::ReadAndNoteLocks(RowRead&& read) const {
  // The parts of the read, in order, with nullopt where no locking clause asks for the lock.
  std::vector<std::optional<txn::ScanQuery>> asked;
  const bool of_keys = read.scans.empty();
  const size_t parts = of_keys ? read.keys.size() : read.scans.size();
  for (size_t i = 0; i < parts; ++i) {
    if (!IsExplicitLock(of_keys ? read.keys[i] : read.scans[i].range.start, read.lock)) continue;
    asked.resize(parts);
    asked[i] = of_keys ? txn::ScanQuery{.range = txn::PointRange(read.keys[i])} : read.scans[i];
  }
  if (asked.empty()) return rows_->reader().Read(std::move(read));
  const txn::LockMode mode = ModeOf(read.lock);
  return NoteWhenGranted(rows_->reader().Read(std::move(read)), std::move(asked), mode,
                         frame_.session().inputs.draws(), &rows_->lock_marks());
}

absl::Status LoopRows::CheckRoute(absl::Span<const txn::Key> keys, bool writes) const {
  Route* const route = rows_->route();
  return route != nullptr ? route->NoteKeys(*rows_, keys, writes) : absl::OkStatus();
}

absl::Status LoopRows::CheckRoute(const RowRead& read) const {
  if (rows_->route() == nullptr) return absl::OkStatus();
  return read.scans.empty() ? CheckRoute(read.keys) : CheckRoute(StartsOf(read.scans));
}

ReadTask LoopRows::Run(ReadTask read, Hold hold, std::vector<txn::Key> keys) {
  runtime::CancelScope scope(co_await runtime::CurrentCancelScope());
  const bool hides_writes = read_point_ != nullptr && *read_point_ != nullptr;
  if (hides_writes) rows_->ReadAt(*read_point_);
  absl::StatusOr<txn::ReadResult> result = co_await runtime::Under(&scope, std::move(read));
  if (hides_writes) rows_->ReadAt(nullptr);
  if (!result.ok()) co_return result;
  for (size_t i = 0; i < result->values.size(); ++i) {
    if (!result->values[i].has_value()) continue;
    NoteFound("", *result->values[i], hold == Hold::kTheirKeys ? Hold::kNothing : hold);
    if (hold == Hold::kTheirKeys) frame_.session().inputs.NoteLockedRow(std::move(keys[i]));
  }
  for (const txn::ScanPage& page : result->pages) {
    if (!page.rows.empty() && IsInVectorIndex(frame_, page.rows.front().key)) continue;
    for (const txn::ScannedRow& row : page.rows) {
      if (!IsTally(row)) NoteFound(row.key, row.value, hold);
    }
  }
  co_return result;
}

void LoopRows::CountKeys(const std::vector<txn::Key>& keys) const {
  if (measured_ == nullptr || measured_->running == nullptr || keys.empty()) return;
  ++measured_->running->round_trips;
  for (const txn::Key& key : keys) {
    if (const auto shard = map_->Find(key)) measured_->running->shards.insert(shard->group.value());
  }
}

void LoopRows::CountPage(const txn::ScanQuery& query, const txn::ScanPage& page) const {
  if (measured_->running == nullptr) return;
  txn::KeyRange read = RangeOfPage(query, page);
  while (const std::optional<txn::ShardLocation> shard = map_->Find(read.start)) {
    measured_->running->shards.insert(shard->group.value());
    read.start = shard->range.end;
    if (read.start.empty() || read.empty()) break;
  }
}

ReadTask LoopRows::MeasurePages(RowRead read) {
  runtime::ReturnToLoop();
  CO_ASSIGN_OR_RETURN(txn::ReadResult result, co_await Run(ReadAndNoteLocks(RowRead(read))));
  const runtime::OnLoop on_loop;
  CountFigure(*measured_, &StepFigures::round_trips);
  // The pages may be those of the offered scans, which cover the same keys.
  const txn::ScanPage whole;
  for (size_t i = 0; i < read.scans.size(); ++i)
    CountPage(read.scans[i], read.offered.empty() ? result.pages[i] : whole);
  co_return result;
}

ReadTask LoopRows::ReadKeys(RowRead&& read) {
  if (!read.keys.empty() && IsInVectorIndex(frame_, read.keys.front()))
    return StayOnLoop(rows_->Read(std::move(read)));
  NoteCheckLocks(read);
  const Hold hold = read.keys.empty() ? Hold::kNothing : HoldOf(read.keys.front(), read.lock);
  std::vector<txn::Key> listed = hold == Hold::kTheirKeys ? read.keys : std::vector<txn::Key>();
  // An explicit lock is held when its statement returns, and so is any lock at the weaker levels.
  if (read.lock == RowLock::kExclusive && !frame_.has_locking_clause() &&
      isolation() == Isolation::kSerializable) {
    read.lock = RowLock::kForWrite;
    // The entries of a secondary index are locked whole, and must be certain.
    if (read.columns != txn::kAllColumns) read.shown = shown_;
  }
  return Run(ReadAndNoteLocks(std::move(read)), hold, std::move(listed));
}

ReadTask LoopRows::ReadPages(RowRead&& read) {
  if (!send_programs_ && !read.is_basic()) return ReadInSteps(std::move(read));
  NoteCheckLocks(read);
  if (measured_ != nullptr) return MeasurePages(std::move(read));
  Hold hold =
      read.scans.empty() ? Hold::kNothing : HoldOf(read.scans.front().range.start, read.lock);
  // The output of a program does not name the rows.
  if (read.program != nullptr && hold == Hold::kTheirKeys) hold = Hold::kUntracedLock;
  return Run(ReadAndNoteLocks(std::move(read)), hold);
}

ReadTask LoopRows::Read(RowRead read) {
  const runtime::OnLoop on_loop;
  if (absl::Status routed = CheckRoute(read); !routed.ok()) return RefusedRead(std::move(routed));
  rows_->lock_marks().PromiseIfDrawn();
  CountKeys(read.keys);
  if (read.kind == RowRead::Kind::kKeys) return ReadKeys(std::move(read));
  if (read.kind == RowRead::Kind::kScans) return ReadPages(std::move(read));
  if (read.kind == RowRead::Kind::kUnchanged) return Run(ReadAndNoteLocks(std::move(read)));
  if (read.kind == RowRead::Kind::kExistence) NoteCheckLocks(read);
  return Run(rows_->Read(std::move(read)));
}

absl::Status LoopRows::Write(RowWrite&& write) {
  const runtime::OnLoop on_loop;
  RETURN_IF_ERROR(runtime::CheckInterrupt());
  if (write.rows != nullptr) {
    const std::vector<txn::Key> ends = {write.key, txn::Key(write.rows->last_key())};
    RETURN_IF_ERROR(CheckRoute(ends, /*writes=*/true));
  } else {
    RETURN_IF_ERROR(CheckRoute(absl::MakeConstSpan(&write.key, 1), /*writes=*/true));
  }
  return rows_->Write(std::move(write));
}

}  // namespace sql

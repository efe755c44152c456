#include "sql/engine/frame/loop_access.h"

#include <algorithm>
#include <cstddef>
#include <set>
#include <type_traits>
#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/tasks/interrupt.h"
#include "runtime/tasks/pacer.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/layout/local_reads.h"
#include "sql/engine/exec/scan/batch_pass.h"
#include "sql/engine/exec/step.h"
#include "sql/engine/frame/features.h"
#include "sql/engine/frame/frame.h"
#include "sql/engine/frame/passing_rows.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/frame/transaction/route.h"
#include "sql/engine/migration/build_keys.h"
#include "txn/gateway/writes/sorted_rows.h"
#include "txn/gateway/writes/write_reader.h"

namespace sql {

using runtime::Task;

namespace {

// A read that has failed before it began.
struct RefusedRead {
  template <typename T>
  static Task<T> Return(absl::Status status) {
    co_return status;
  }
  template <typename T>
  operator Task<T>() && {  // NOLINT(google-explicit-constructor): it fits each read's result.
    return Return<T>(std::move(error));
  }

  absl::Status error;
};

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

template <typename T>
Task<T> NoteWhenGranted(Task<T> read, std::vector<std::optional<txn::ScanQuery>> asked,
                        txn::LockMode mode, uint64_t draws, LockMarks* marks) {
  T result = co_await std::move(read);
  for (size_t i = 0; result.ok() && i < asked.size(); ++i) {
    const std::optional<txn::ScanQuery>& part = asked[i];
    if (!part.has_value()) continue;
    txn::KeyRange locked = part->range;
    if constexpr (std::is_same_v<T, absl::StatusOr<txn::ScanPage>>) {
      locked = RangeOfPage(*part, *result);
    } else if constexpr (std::is_same_v<T, absl::StatusOr<std::vector<txn::ScanPage>>>) {
      locked = RangeOfPage(*part, (*result)[i]);
    }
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

LoopRows::LoopRows(const Frame* frame, SqlTransaction* transaction, txn::ReadPoint* read_point)
    : frame_(*frame), rows_(transaction), read_point_(read_point) {
  usage_.asks_shards =
      frame_.session().database.world().level().Allows(runtime::feature::kScanOutputs);
}

LoopRows::~LoopRows() {
  if (usage_.relations.empty()) return;
  const runtime::OnLoop on_loop;
  LoopShared& database = frame_.session().database;
  database.usage().Add(frame_.session().scope.database(), usage_);
  if (database.usage().IsCrowded()) database.usage().Prune(*database.catalogs().LastKnown());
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

bool LoopRows::NotesCheckLocks(RowLock lock) const {
  return lock != RowLock::kPlain && frame_.session().inputs.repeating() && rows_->takes_snapshots();
}

void LoopRows::NoteCheckLocks(absl::Span<const txn::Key> keys, RowLock lock) const {
  // HoldOf() covers the rows that are locked exclusively.
  if (!NotesCheckLocks(lock) || ModeOf(lock) >= txn::LockMode::kExclusive) return;
  for (const txn::Key& key : keys)
    frame_.session().inputs.NoteCheckLock({txn::PointRange(key), ModeOf(lock)});
}

void LoopRows::NoteCheckLocks(absl::Span<const txn::ScanQuery> queries, RowLock lock) const {
  if (!NotesCheckLocks(lock)) return;
  for (const txn::ScanQuery& query : queries) {
    if (!query.range.empty()) frame_.session().inputs.NoteCheckLock({query.range, ModeOf(lock)});
  }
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

LoopRows::Asked LoopRows::ExplicitParts(absl::Span<const txn::Key> keys, RowLock lock) const {
  Asked asked;
  for (size_t i = 0; i < keys.size(); ++i) {
    if (!IsExplicitLock(keys[i], lock)) continue;
    asked.resize(keys.size());
    asked[i] = txn::ScanQuery{.range = txn::PointRange(keys[i])};
  }
  return asked;
}

LoopRows::Asked LoopRows::ExplicitParts(absl::Span<const txn::ScanQuery> queries,
                                        RowLock lock) const {
  Asked asked;
  for (size_t i = 0; i < queries.size(); ++i) {
    if (!IsExplicitLock(queries[i].range.start, lock)) continue;
    asked.resize(queries.size());
    asked[i] = queries[i];
  }
  return asked;
}

template <typename T>
Task<T> LoopRows::Noting(Task<T> read, Asked asked, RowLock lock) const {
  if (asked.empty()) return read;
  return NoteWhenGranted(std::move(read), std::move(asked), ModeOf(lock),
                         frame_.session().inputs.draws(), &rows_->lock_marks());
}

absl::Status LoopRows::CheckRoute(absl::Span<const txn::Key> keys, bool writes) const {
  Route* const route = rows_->route();
  return route != nullptr ? route->NoteKeys(*rows_, keys, writes) : absl::OkStatus();
}

absl::Status LoopRows::CheckRoute(absl::Span<const txn::ScanQuery> queries) const {
  if (rows_->route() == nullptr) return absl::OkStatus();
  std::vector<txn::Key> starts;
  for (const txn::ScanQuery& query : queries) starts.push_back(query.range.start);
  return CheckRoute(starts);
}

// Like StayOnLoop(), at the read point.
template <typename T>
Task<T> LoopRows::Read(Task<T> read, Hold hold, std::vector<txn::Key> keys) {
  runtime::CancelScope scope(co_await runtime::CurrentCancelScope());
  const bool hides_writes = has_read_point();
  if (hides_writes) rows_->ReadAt(*read_point_);
  T result = co_await runtime::Under(&scope, std::move(read));
  if (hides_writes) rows_->ReadAt(nullptr);
  if (!result.ok()) co_return result;
  if constexpr (std::is_same_v<T, absl::StatusOr<txn::Values>>) {
    StepInputs& inputs = frame_.session().inputs;
    for (size_t i = 0; i < result->size(); ++i) {
      if (!(*result)[i].has_value()) continue;
      NoteFound("", *(*result)[i], hold == Hold::kTheirKeys ? Hold::kNothing : hold);
      if (hold == Hold::kTheirKeys) inputs.NoteLockedRow(std::move(keys[i]));
    }
  } else if constexpr (std::is_same_v<T, absl::StatusOr<txn::ScanPage>>) {
    for (const txn::ScannedRow& row : result->rows) NoteFound(row.key, row.value, hold);
  } else if constexpr (std::is_same_v<T, absl::StatusOr<std::vector<txn::ScanPage>>>) {
    for (const txn::ScanPage& page : *result) {
      if (!page.rows.empty() && IsInVectorIndex(frame_, page.rows.front().key)) continue;
      for (const txn::ScannedRow& row : page.rows) {
        if (!IsTally(row)) NoteFound(row.key, row.value, hold);
      }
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

Task<absl::StatusOr<txn::ScanPage>> LoopRows::MeasuredScan(txn::ScanQuery query, RowLock lock,
                                                           Asked asked) {
  runtime::ReturnToLoop();
  CO_ASSIGN_OR_RETURN(txn::ScanPage page,
                      co_await Read(Noting(rows_->Scan(query, lock), std::move(asked), lock)));
  const runtime::OnLoop on_loop;
  CountFigure(*measured_, &StepFigures::round_trips);
  CountPage(query, page);
  co_return page;
}

Task<absl::StatusOr<std::vector<txn::ScanPage>>> LoopRows::MeasuredScanEach(
    std::vector<txn::ScanQuery> queries, RowLock lock, txn::RowProgramPtr program, Asked asked) {
  runtime::ReturnToLoop();
  CO_ASSIGN_OR_RETURN(std::vector<txn::ScanPage> pages,
                      co_await Read(Noting(rows_->ScanEach(queries, lock, std::move(program)),
                                           std::move(asked), lock)));
  const runtime::OnLoop on_loop;
  CountFigure(*measured_, &StepFigures::round_trips);
  for (size_t i = 0; i < pages.size(); ++i) CountPage(queries[i], pages[i]);
  co_return pages;
}

absl::StatusOr<bool> LoopRows::IsWrittenAfterReadPoint(const txn::Key& key) const {
  const runtime::OnLoop on_loop;
  if (!has_read_point() || rows_->writes() == nullptr) return false;
  return txn::IsWrittenAfter(*rows_->writes(), key, *read_point_);
}

void LoopRows::DropReadPoint() {
  const runtime::OnLoop on_loop;
  if (read_point_ != nullptr) read_point_->reset();
}

Task<absl::StatusOr<txn::Values>> LoopRows::GetColumns(std::vector<txn::Key> keys, RowLock lock,
                                                       ColumnUse use) {
  const runtime::OnLoop on_loop;
  if (absl::Status routed = CheckRoute(keys); !routed.ok()) return RefusedRead{std::move(routed)};
  CountKeys(keys);
  if (!keys.empty() && IsInVectorIndex(frame_, keys.front()))
    return StayOnLoop(rows_->Get(std::move(keys), lock));
  NoteCheckLocks(keys, lock);
  Asked asked = ExplicitParts(keys, lock);
  const Hold hold = keys.empty() ? Hold::kNothing : HoldOf(keys.front(), lock);
  std::vector<txn::Key> listed = hold == Hold::kTheirKeys ? keys : std::vector<txn::Key>();
  // An explicit lock is held when its statement returns, and so is any lock at the weaker levels.
  if (lock == RowLock::kExclusive && !frame_.has_locking_clause() &&
      isolation() == Isolation::kSerializable) {
    lock = RowLock::kForWrite;
    // The entries of a secondary index are locked whole, and must be certain.
    if (use.columns != txn::kAllColumns) use.shown = shown_;
  }
  return Read(
      Noting(rows_->reader().GetColumns(std::move(keys), lock, use), std::move(asked), lock), hold,
      std::move(listed));
}

Task<absl::StatusOr<txn::ScanPage>> LoopRows::Scan(txn::ScanQuery query, RowLock lock) {
  const runtime::OnLoop on_loop;
  if (absl::Status routed = CheckRoute(absl::MakeConstSpan(&query, 1)); !routed.ok())
    return RefusedRead{std::move(routed)};
  NoteCheckLocks(absl::MakeConstSpan(&query, 1), lock);
  Asked asked = ExplicitParts(absl::MakeConstSpan(&query, 1), lock);
  const Hold hold = HoldOf(query.range.start, lock);
  if (measured_ != nullptr) return MeasuredScan(std::move(query), lock, std::move(asked));
  return Read(Noting(rows_->Scan(std::move(query), lock), std::move(asked), lock), hold);
}

Task<absl::StatusOr<std::vector<txn::ScanPage>>> LoopRows::ScanEach(
    std::vector<txn::ScanQuery> queries, RowLock lock, txn::RowProgramPtr program) {
  const runtime::OnLoop on_loop;
  if (absl::Status routed = CheckRoute(queries); !routed.ok())
    return RefusedRead{std::move(routed)};
  if (!send_programs_) return RowAccess::ScanEach(std::move(queries), lock, std::move(program));
  NoteCheckLocks(queries, lock);
  Asked asked = ExplicitParts(queries, lock);
  Hold hold = queries.empty() ? Hold::kNothing : HoldOf(queries.front().range.start, lock);
  // The output of a program does not name the rows.
  if (program != nullptr && hold == Hold::kTheirKeys) hold = Hold::kUntracedLock;
  if (measured_ != nullptr)
    return MeasuredScanEach(std::move(queries), lock, std::move(program), std::move(asked));
  return Read(
      Noting(rows_->ScanEach(std::move(queries), lock, std::move(program)), std::move(asked), lock),
      hold);
}

std::vector<txn::KeyRange> LoopRows::CutAtShards(std::vector<txn::KeyRange> ranges) const {
  const runtime::OnLoop on_loop;
  return rows_->CutAtShards(std::move(ranges));
}

Task<absl::StatusOr<std::vector<bool>>> LoopRows::LockExistence(std::vector<txn::Key> keys) {
  const runtime::OnLoop on_loop;
  if (absl::Status routed = CheckRoute(keys); !routed.ok()) return RefusedRead{std::move(routed)};
  CountKeys(keys);
  NoteCheckLocks(keys, RowLock::kExistence);
  return Read(rows_->LockExistence(std::move(keys)));
}

Task<absl::StatusOr<std::vector<bool>>> LoopRows::TryLock(std::vector<txn::Key> keys,
                                                          RowLock lock) {
  const runtime::OnLoop on_loop;
  if (absl::Status routed = CheckRoute(keys); !routed.ok()) return RefusedRead{std::move(routed)};
  CountKeys(keys);
  return Read(rows_->TryLock(std::move(keys), lock));
}

Task<absl::Status> LoopRows::LockUnchanged(std::vector<txn::Key> keys, RowLock lock) {
  const runtime::OnLoop on_loop;
  if (absl::Status routed = CheckRoute(keys); !routed.ok()) return RefusedRead{std::move(routed)};
  CountKeys(keys);
  Asked asked = ExplicitParts(keys, lock);
  return Read(Noting(rows_->LockUnchanged(std::move(keys), lock), std::move(asked), lock));
}

Task<absl::StatusOr<storage::VersionPage>> LoopRows::ScanVersions(storage::VersionQuery query) {
  const runtime::OnLoop on_loop;
  return Read(rows_->ScanVersions(std::move(query)));
}

void LoopRows::Foresee(std::vector<txn::Lock>&& locks) {
  const runtime::OnLoop on_loop;
  rows_->Foresee(std::move(locks));
}

absl::Status LoopRows::Reach(TableId table) {
  const runtime::OnLoop on_loop;
  return rows_->Reach(table);
}

bool LoopRows::AsksAtOnce(const std::vector<const Table*>& partitions) const {
  const runtime::OnLoop on_loop;
  const Forwarder& forwarder = frame_.session().database.forwarder();
  const Catalog& catalog = *frame_.stored_catalog();
  // Update locks are taken in order, like exclusive ones. After a schema change of the transaction,
  // the partitions may be read in different ways (TX-ALTERED).
  if (!forwarder.active() || rows_->reader().reads_for_update() || catalog.is_draft()) return false;
  bool distant = false;
  for (const Table* partition : partitions) {
    const Table* const table = catalog.FindTable(partition->id);
    // A read that spans a table with local reads and others would lock it at its leader.
    if (table == nullptr || HasLocalReads(catalog, table->id)) return false;
    distant = distant || IsDistant(*table);
  }
  return distant;
}

bool LoopRows::IsDistant(const Table& table) const {
  const runtime::OnLoop on_loop;
  const Forwarder& forwarder = frame_.session().database.forwarder();
  const Catalog& catalog = *frame_.stored_catalog();
  const Table* const stored = catalog.FindTable(table.id);
  // During a cut, a table that the region does not keep may have a replica or its last known leader
  // here. It is out of reach all the same (SC-REGION).
  if (stored != nullptr && !rows_->reader().CheckConnected().ok())
    return !rows_->Reach(table.id).ok();
  if (!forwarder.active() || stored == nullptr || HasLocalReads(catalog, table.id)) return false;
  const Table& root = RootOf(catalog, *stored);
  const auto leader = forwarder.LeaderOf(IndexPrefix(root.id, root.primary().id));
  return !leader || forwarder.RegionOf(leader->node) != forwarder.RegionOf(forwarder.self());
}

uint64_t LoopRows::NextMarkNumber() {
  const runtime::OnLoop on_loop;
  const bool marks = frame_.session().database.world().level().Allows(runtime::feature::kRowMarks);
  return marks ? rows_->TakeMarkNumber() : 0;
}

absl::StatusOr<bool> LoopRows::HasDeleted(const txn::Key& key) const {
  const runtime::OnLoop on_loop;
  if (MarksAllArrivals(frame_, key)) return true;
  if (!rows_->has_deletions() || rows_->writes() == nullptr) return false;
  ASSIGN_OR_RETURN(const auto written, txn::FindWrite(*rows_->writes(), key));
  return written.has_value() && !written->has_value();
}

bool LoopRows::MayHaveDeleted(const txn::SortedRows& rows) const {
  const runtime::OnLoop on_loop;
  const txn::KeyRange keys{txn::Key(rows.first_key()), storage::KeyAfter(rows.last_key())};
  if (MarksAllArrivals(frame_, keys.start)) return true;
  if (!rows_->has_deletions() || rows_->writes() == nullptr) return false;
  const txn::WriteReader written(rows_->writes(), keys, /*backward=*/false);
  return written.valid() || !written.status().ok();
}

void LoopRows::NoteInsertion(TableId table) {
  const runtime::OnLoop on_loop;
  if (!rows_->insertions().Has(table)) rows_->insertions().tables.push_back(table);
}

bool LoopRows::RecordsPassingRows(const Table& table) const {
  const runtime::OnLoop on_loop;
  return MayHavePassingRows(frame_, table);
}

absl::Status LoopRows::RecordIfWritten(const Table& table, const txn::Key& key) {
  const runtime::OnLoop on_loop;
  return sql::RecordIfWritten(frame_, table, key);
}

absl::Status LoopRows::Update(txn::Key key, std::string value, txn::ColumnMask columns) {
  const runtime::OnLoop on_loop;
  RETURN_IF_ERROR(runtime::CheckInterrupt());
  RETURN_IF_ERROR(CheckRoute(absl::MakeConstSpan(&key, 1), /*writes=*/true));
  return rows_->reader().Update(std::move(key), std::move(value), columns);
}

absl::Status LoopRows::PutAll(const txn::SortedRows& rows) {
  const runtime::OnLoop on_loop;
  RETURN_IF_ERROR(runtime::CheckInterrupt());
  const std::vector<txn::Key> ends = {txn::Key(rows.first_key()), txn::Key(rows.last_key())};
  RETURN_IF_ERROR(CheckRoute(ends, /*writes=*/true));
  return rows_->reader().PutAll(rows);
}

absl::Status LoopRows::Delete(txn::Key key) {
  const runtime::OnLoop on_loop;
  RETURN_IF_ERROR(runtime::CheckInterrupt());
  RETURN_IF_ERROR(CheckRoute(absl::MakeConstSpan(&key, 1), /*writes=*/true));
  return rows_->Delete(std::move(key));
}

}  // namespace sql

#include "sql/engine/frame/transaction/lock_marks.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/layout/local_reads.h"
#include "sql/engine/exec/moved_rows.h"
#include "sql/engine/frame/features.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/frame/transaction/step_inputs.h"
#include "sql/engine/frame/transaction/table_markers.h"
#include "sql/engine/rows/row_codec.h"
#include "storage/key_encoding.h"
#include "txn/calls/shard_map.h"
#include "txn/gateway/snapshots/range_reader.h"
#include "txn/gateway/writes/write_reader.h"
#include "txn/kernel/range_set.h"

namespace sql {

using runtime::Task;
using runtime::Timestamp;

namespace {

// With more locks that need a mark, or with longer keys, one mark stands for the whole table.
constexpr size_t kMarksOfTableMax = 1000;
constexpr size_t kMarkedRangeBytesMax = 4 << 10;

// --- Marks behind a row ---

txn::Key RowMark(const txn::Key& row, bool drew) {
  return drew ? LockMarkOfRow(row) : storage::KeyAfter(LockMarkOfRow(row));
}

// Both marks of a row are its key and some zeros, so a range can end between the row and them.
txn::KeyRange WithRowMarks(txn::KeyRange range) {
  if (range.end.ends_with('\0')) range.end = RowMark(range.end, /*drew=*/false);
  return range;
}

// --- Marks at a table's start ---

txn::Key LockMarksOf(TableId table) { return IndexPrefix(table, IndexId(0)) + "l"; }

// The marks are sorted by time, so a replay passes none of the old ones.
txn::Key LockMarksAt(TableId table, Timestamp time) {
  return storage::KeyBuilder(LockMarksOf(table)).AppendInt64(time.nanoseconds(), {}).Take();
}

txn::Key TableMark(const txn::Lock& lock, bool drew, Timestamp time, const txn::TransactionId& id) {
  txn::Key mark = storage::KeyBuilder(LockMarksAt(TableOfKey(lock.range.start), time))
                      .AppendBool(drew, {})
                      .AppendInt64(static_cast<int64_t>(lock.mode), {})
                      .AppendText(lock.range.start, {})
                      .AppendText(lock.range.end, {})
                      .Take();
  txn::AppendTransactionId(id, &mark);
  return mark;
}

// --- Marks of shared locks on single rows ---

// The zeros put a row's marks before those of the rows that are interleaved in it.
constexpr size_t kZerosBehindRow = 7;

txn::Key SharedMarksAt(const txn::Key& row, Timestamp time) {
  return storage::KeyBuilder(SharedMarksOf(row).append(kZerosBehindRow, '\0'))
      .AppendInt64(time.nanoseconds(), {})
      .Take();
}

// The last byte has the length of all that follows the row's key.
txn::Key SharedMark(const txn::Lock& lock, bool drew, Timestamp time,
                    const txn::TransactionId& id) {
  txn::Key mark = storage::KeyBuilder(SharedMarksAt(lock.range.start, time))
                      .AppendBool(drew, {})
                      .AppendInt64(static_cast<int64_t>(lock.mode), {})
                      .Take();
  txn::AppendTransactionId(id, &mark);
  mark.push_back(static_cast<char>(mark.size() + 1 - SharedMarksOf(lock.range.start).size()));
  return mark;
}

// Returns keys that include the marks since that time of all rows in `rows`.
txn::KeyRange SharedMarksWithin(const txn::KeyRange& rows, Timestamp since) {
  if (txn::IsPoint(rows))
    return {SharedMarksAt(rows.start, since), SharedMarksAt(rows.start, Timestamp::Max())};
  txn::KeyRange marks{SharedMarksOf(rows.start), SharedMarksOf(rows.start)};
  marks.end.replace(marks.end.size() - rows.start.size(), rows.start.size(), rows.end);
  // The end may be the last row's key and some zeros.
  if (marks.end.ends_with('\0')) marks.end.erase(marks.end.find_last_not_of('\0') + 1).push_back(1);
  return marks;
}

// --- Searches ---

// Returns a mark's columns, and the keys of its lock unless the columns have them.
std::optional<std::pair<absl::string_view, std::optional<txn::KeyRange>>> OpenMark(
    absl::string_view key) {
  const txn::Key id = TableRange(TableOfKey(key)).start;
  const txn::Key shared = SharedMarksOf(id);
  if (absl::ConsumePrefix(&key, LockMarksOf(TableOfKey(key)))) return {{key, std::nullopt}};
  if (!absl::StartsWith(key, shared)) return std::nullopt;
  key.remove_prefix(shared.size() - id.size());
  const size_t row = key.size() - std::min<size_t>(static_cast<uint8_t>(key.back()), key.size());
  return {{absl::ClippedSubstr(key, row + kZerosBehindRow),
           txn::PointRange(txn::Key(key.substr(0, row)))}};
}

// Whether a version that a search has found stems from one of the wanted holders. A mark that
// stands for the rows of a whole table says nothing about its markers.
absl::StatusOr<bool> ShowsHolder(const storage::KeyVersion& version,
                                 const std::vector<txn::Lock>& locks, Holders holders) {
  auto opened = OpenMark(version.key);
  if (!opened) return holders != Holders::kDeleting || !version.value.has_value();
  auto& [columns, keys] = *opened;
  storage::KeyReader mark(columns);
  RETURN_IF_ERROR(mark.ReadInt64({}).status());
  ASSIGN_OR_RETURN(const std::optional<bool> drew, mark.ReadBool({}));
  ASSIGN_OR_RETURN(const std::optional<int64_t> mode, mark.ReadInt64({}));
  if (!keys) {
    ASSIGN_OR_RETURN(const std::optional<std::string> start, mark.ReadText({}));
    ASSIGN_OR_RETURN(const std::optional<std::string> end, mark.ReadText({}));
    if (start && end) keys = {*start, *end};
  }
  if (!drew || !mode || !keys) return absl::DataLossError("a lock's mark is incomplete");
  if (holders == Holders::kDrawing && !*drew) return false;
  const txn::Lock held{*keys, static_cast<txn::LockMode>(*mode)};
  return std::ranges::any_of(locks, [&held](const txn::Lock& lock) {
    return txn::Conflicts(lock.mode, held.mode) && txn::Overlap(lock.range, held.range) &&
           IsMarker(lock.range.start) == IsMarker(held.range.start);
  });
}

// Whether one of the versions in `traces` above `since` shows such a holder.
Task<absl::StatusOr<bool>> FindHolder(txn::ReadOnly* present, txn::RangeSet traces, Timestamp since,
                                      std::vector<txn::Lock> locks, Holders holders) {
  constexpr size_t kVersionsOfPage = 100;
  storage::VersionQuery query{.ranges = {}, .after = since, .rows_max = kVersionsOfPage};
  for (const auto& [start, end] : traces.ends()) query.ranges.push_back({start, end});
  txn::VersionReader versions(present, std::move(query));
  while (!versions.done()) {
    CO_ASSIGN_OR_RETURN(const std::vector<storage::KeyVersion> page, co_await versions.Next());
    for (const storage::KeyVersion& version : page) {
      CO_ASSIGN_OR_RETURN(const bool shows, ShowsHolder(version, locks, holders));
      if (shows) co_return true;
    }
  }
  co_return false;
}

// `locks` are those of one table. `by_row` says whether the cluster's level allows SharedMark().
absl::Status WriteMarks(std::vector<txn::Lock> locks, bool drew, Timestamp time, bool by_row,
                        txn::Transaction* transaction) {
  const auto is_marker = [](const txn::Lock& lock) { return IsMarker(lock.range.start); };
  const auto of_rows = std::ranges::partition(locks, is_marker);
  const bool too_long = std::ranges::any_of(of_rows, [](const txn::Lock& lock) {
    return txn::LockBytes(lock.range) > kMarkedRangeBytesMax;
  });
  if (too_long || of_rows.size() > kMarksOfTableMax) {
    const txn::Lock strongest = std::ranges::max(of_rows, {}, &txn::Lock::mode);
    locks.erase(of_rows.begin(), of_rows.end());
    locks.push_back({TableRange(TableOfKey(strongest.range.start)), strongest.mode});
  }
  for (const txn::Lock& lock : locks) {
    const bool has_row = txn::IsPoint(lock.range) && lock.mode >= txn::LockMode::kExclusive;
    const bool is_by_row = by_row && txn::IsPoint(lock.range) && !is_marker(lock);
    RETURN_IF_ERROR(transaction->Delete(
        has_row ? RowMark(lock.range.start, drew)
                : (is_by_row ? SharedMark : TableMark)(lock, drew, time, transaction->id())));
  }
  return absl::OkStatus();
}

// --- Marks of a holder of LOCK TABLE that has written (TX-ROW-LOCKS) ---

// These marks bear a time that no other has, so a search for them passes no other mark.
constexpr Timestamp kTimeOfWritingHolders = Timestamp::Min();

// Marks those of the table's `locks` for which a READ COMMITTED statement waits.
absl::Status MarkWritingHolder(TableId table, const NotedLocks& locks,
                               txn::Transaction* transaction) {
  for (const txn::Lock& lock :
       {txn::Lock{MarkerRange(table, kWritersMarker), txn::LockMode::kShared},
        txn::Lock{MarkerRange(table, kRowShareMarker), txn::LockMode::kExclusive}}) {
    if (!locks.Has(lock)) continue;
    RETURN_IF_ERROR(transaction->Delete(
        TableMark(lock, /*drew=*/false, kTimeOfWritingHolders, transaction->id())));
  }
  return absl::OkStatus();
}

// Returns the rows of the table if LOCK TABLE has kept its writers out, and the commit must show
// that in each shard. Holders of SHARE that write only other tables must not wait for each other.
std::optional<txn::KeyRange> RowsToMark(const NotedLocks& locks, const Catalog& catalog, TableId id,
                                        const txn::WriteBuffer& writes) {
  const Table& table = *catalog.FindTable(id);
  if (table.indexes.empty() ||
      !locks.Has({MarkerRange(id, kWritersMarker), txn::LockMode::kShared})) {
    return std::nullopt;
  }
  txn::KeyRange rows = IndexCodec(catalog, table, table.primary()).All();
  const bool is_sole_holder =
      locks.Has({MarkerRange(id, kSoleWriterMarker), txn::LockMode::kExclusive});
  if (!is_sole_holder && !txn::WriteReader(&writes, rows, /*backward=*/false).valid())
    return std::nullopt;
  return rows;
}

// Writes a mark at the start of each shard of `rows`, unless that has the marks of their table.
Task<absl::Status> MarkShards(txn::KeyRange rows, const txn::ShardMap* map,
                              txn::Transaction* transaction) {
  const std::vector<txn::KeyRange> shards =
      txn::CutAtShards(*map, {{LockMarksOf(TableOfKey(rows.start)), rows.end}});
  std::vector<txn::Key> marks;
  for (size_t i = 1; i < shards.size(); ++i) {
    if (shards[i].end > rows.start)
      marks.push_back(RowMark(std::max(shards[i].start, rows.start), /*drew=*/false));
  }
  if (marks.empty()) co_return absl::OkStatus();
  // A shard may start at a part of a key, and the zeros might complete it.
  CO_ASSIGN_OR_RETURN(const txn::Values values,
                      co_await transaction->Get(marks, txn::LockMode::kShared));
  for (size_t i = 0; i < marks.size(); ++i) {
    if (!values[i].has_value()) CO_RETURN_IF_ERROR(transaction->Delete(std::move(marks[i])));
  }
  co_return absl::OkStatus();
}

}  // namespace

txn::Key UnusedKeyBehind(const txn::Key& row) {
  return storage::KeyAfter(RowMark(row, /*drew=*/false));
}

void NotedLocks::Add(txn::Lock lock) {
  if (modes.size() >= kMax && !IsMarker(lock.range.start) &&
      !modes.contains({lock.range.start, lock.range.end})) {
    lock.range = TableRange(TableOfKey(lock.range.start));
    widened = true;
  }
  txn::LockMode& mode =
      modes.try_emplace({std::move(lock.range.start), std::move(lock.range.end)}, lock.mode)
          .first->second;
  mode = std::max(mode, lock.mode);
}

bool NotedLocks::Has(const txn::Lock& lock) const {
  const auto found = modes.find({lock.range.start, lock.range.end});
  return found != modes.end() && found->second >= lock.mode;
}

std::vector<txn::Lock> NotedLocks::List() const {
  std::vector<txn::Lock> locks;
  locks.reserve(modes.size());
  for (const auto& [range, mode] : modes) locks.push_back({{range.first, range.second}, mode});
  return locks;
}

void LockMarks::Note(const txn::Lock& lock, uint64_t draws) {
  draws_before_ = draws_before_.value_or(draws);
  all_.Add(lock);
  recent_.Add(lock);
}

bool LockMarks::HasDrawn() const {
  const StepInputs* const inputs = core_.options.inputs;
  return inputs != nullptr && draws_before_.has_value() && *draws_before_ != inputs->draws();
}

void LockMarks::PromiseIfDrawn() const {
  txn::Transaction* const transaction = core_.transaction.get();
  if (transaction != nullptr && HasDrawn()) transaction->PromiseLocks();
}

bool LockMarks::HasCommitWork(CommitStage stage) const {
  if (stage != CommitStage::kRows || all_.modes.empty()) return false;
  const bool writes = !core_.transaction.get()->writes().empty();
  return (required_ || (writes && (HasDrawn() || core_.several_statements))) &&
         core_.schema.catalogs().world().level().MayAllow(runtime::feature::kRowMarks);
}

Task<absl::Status> LockMarks::DoCommitWork(CommitStage, CommitContext* commit) {
  // A node that has learned of the finalize before this one already relies on the marks.
  const runtime::ClusterLevel& level = core_.schema.catalogs().world().level();
  CO_ASSIGN_OR_RETURN(const bool allowed, co_await level.FindOut(runtime::feature::kRowMarks));
  if (!allowed) co_return absl::OkStatus();
  txn::Transaction& transaction = *commit->transaction;
  const Catalog& committed = *core_.catalog.committed();
  std::map<TableId, std::vector<txn::Lock>> unwritten;
  for (txn::Lock& lock : all_.List()) {
    const TableId table = TableOfKey(lock.range.start);
    // Nobody else knows a new table. With local reads, a write would wait for their promise to pass
    // (TX-LOCAL-READS), so a replay assumes a mark there.
    if (committed.FindTable(table) == nullptr || HasLocalReads(committed, table)) continue;
    if (txn::IsPoint(lock.range)) {
      CO_ASSIGN_OR_RETURN(const auto written,
                          txn::FindWrite(transaction.writes(), lock.range.start));
      if (written.has_value()) continue;
    }
    unwritten[table].push_back(std::move(lock));
  }
  const Timestamp now = core_.schema.catalogs().truetime().Now().latest;
  std::vector<txn::KeyRange> held;
  for (const auto& [table, locks] : unwritten) {
    if (transaction.writes().empty()) break;
    if (auto rows = RowsToMark(all_, committed, table, transaction.writes()))
      held.push_back(*std::move(rows));
    CO_RETURN_IF_ERROR(MarkWritingHolder(table, all_, &transaction));
  }
  for (txn::KeyRange& rows : held) {
    CO_RETURN_IF_ERROR(
        co_await MarkShards(std::move(rows), &core_.schema.gateway().map(), &transaction));
  }
  const bool by_row = level.Allows(runtime::feature::kSharedRowMarks);
  for (auto& [table, locks] : unwritten)
    CO_RETURN_IF_ERROR(WriteMarks(std::move(locks), HasDrawn(), now, by_row, &transaction));
  co_return absl::OkStatus();
}

Task<absl::StatusOr<bool>> HasOtherHolder(LoopShared* database, std::vector<txn::Lock> locks,
                                          Timestamp since, Holders holders) {
  txn::RangeSet traces;
  for (const txn::Lock& lock : locks) {
    const txn::Key& start = lock.range.start;
    const TableId table = TableOfKey(start);
    traces.Add({LockMarksAt(table, since), storage::PrefixRange(LockMarksOf(table)).end});
    if (txn::Conflicts(lock.mode, txn::LockMode::kShared) && !IsMarker(start))
      traces.Add(SharedMarksWithin(lock.range, since));
    if (holders == Holders::kAll) {
      traces.Add(WithRowMarks(lock.range));
    } else if (holders == Holders::kDeleting) {
      traces.Add(RowWithMarks(start));
    } else {
      traces.Add(txn::PointRange(RowMark(start, /*drew=*/true)));
      traces.Add(txn::PointRange(RowMark(start, /*drew=*/holders == Holders::kDrawing)));
    }
  }
  if (traces.empty()) co_return false;
  const std::unique_ptr<txn::ReadOnly> newest = database->gateway().BeginReadOnly(
      txn::ReadBound::At(database->catalogs().truetime().Now().latest));
  co_return co_await FindHolder(newest.get(), std::move(traces), since, std::move(locks), holders);
}

Task<absl::StatusOr<bool>> HasTableHolder(txn::ReadOnly* present, std::vector<txn::Lock> markers,
                                          Timestamp since) {
  txn::RangeSet traces;
  for (const txn::Lock& marker : markers) {
    const TableId table = TableOfKey(marker.range.start);
    traces.Add(storage::PrefixRange(LockMarksAt(table, kTimeOfWritingHolders)));
  }
  return FindHolder(present, std::move(traces), since, std::move(markers), Holders::kMarking);
}

Task<absl::StatusOr<bool>> HasLockMarks(LoopShared* database, std::vector<txn::Key> rows,
                                        Timestamp since, Holders holders) {
  std::vector<txn::Lock> locks;
  locks.reserve(rows.size());
  // The write may be a deletion, which conflicts with every mode.
  for (txn::Key& row : rows)
    locks.push_back({txn::PointRange(std::move(row)), txn::LockMode::kDelete});
  return HasOtherHolder(database, std::move(locks), since, holders);
}

}  // namespace sql

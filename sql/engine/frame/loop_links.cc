#include "sql/engine/frame/loop_links.h"

#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/tasks/interrupt.h"
#include "runtime/world/experiments.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/layout/local_reads.h"
#include "sql/engine/catalog/layout/row_id_slices.h"
#include "sql/engine/expression/functions/identifiers/row_ids.h"
#include "sql/engine/frame/features.h"
#include "sql/engine/frame/frame.h"
#include "sql/engine/frame/loop_access.h"
#include "sql/engine/frame/passing_rows.h"
#include "sql/engine/frame/settings/exact_time.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/migration/build_keys.h"
#include "storage/key_space.h"
#include "txn/calls/shard_map.h"
#include "txn/gateway/writes/sorted_rows.h"
#include "txn/gateway/writes/write_reader.h"

namespace sql {

using runtime::Task;

namespace {

// Returns an id in a shard that the transaction writes, if that has some slices of the table.
std::optional<int64_t> DrawInSlice(LoopShared* database, const txn::WriteBuffer* buffer,
                                   const Table& table) {
  // A large transaction would lock ranges of the slices, and so stop the inserts of others.
  constexpr size_t kWritesMax = 1000;
  if (buffer == nullptr || buffer->writes().size() > kWritesMax || !buffer->runs().empty())
    return std::nullopt;
  // System rows and earlier rows of this table say nothing about the tenant.
  auto write = buffer->writes().lower_bound(storage::SystemRange().end);
  if (write != buffer->writes().end() && TableOfKey(write->first) == table.id)
    write = buffer->writes().lower_bound(TableRange(table.id).end);
  if (write == buffer->writes().end()) return std::nullopt;
  const txn::ShardMap& map = database->gateway().map();
  const std::optional<txn::ShardLocation> shard = map.Find(write->first);
  if (!shard) return std::nullopt;
  const txn::KeyRange all{StartOfSlice(table, 0), StartOfSlice(table, kRowIdSlices)};
  const std::optional<txn::KeyRange> own = map.FindWithin(shard->group, all);
  // Rows stay in the order of their inserts until the shard master has shared out the slices.
  if (!own || *own == all) return std::nullopt;
  database->world().experiments().Probe("sql.row_id_in_slice");
  return database->row_ids().NextInSlices(ToTimestamptz(database->Now()),
                                          FirstSliceFrom(table, own->start),
                                          FirstSliceFrom(table, own->end));
}

}  // namespace

LoopLinks::LoopLinks(const Frame* frame, SqlTransaction* transaction, txn::ReadPoint* read_point)
    : frame_(*frame), transaction_(*transaction), read_point_(*read_point) {
  usage_.asks_shards =
      frame_.session().database.world().level().Allows(runtime::feature::kScanOutputs);
}

LoopLinks::~LoopLinks() {
  if (usage_.relations.empty()) return;
  const runtime::OnLoop on_loop;
  LoopShared& database = frame_.session().database;
  database.usage().Add(frame_.session().scope.database(), usage_);
  if (database.usage().IsCrowded()) database.usage().Prune(*database.catalogs().LastKnown());
}

TransactionLinks LoopLinks::ForPlan() {
  return {.read_point = this,
          .marks = this,
          .listener = this,
          .pending_checks = transaction_.pending_checks(),
          .usage = &usage_};
}

// --- TableLocator ---

std::vector<txn::KeyRange> LoopLinks::CutAtShards(std::vector<txn::KeyRange> ranges) const {
  const runtime::OnLoop on_loop;
  return transaction_.reader().CutAtShards(std::move(ranges));
}

absl::Status LoopLinks::Reach(TableId table) const {
  const runtime::OnLoop on_loop;
  return transaction_.reader().Reach(table);
}

bool LoopLinks::AsksAtOnce(const std::vector<const Table*>& partitions) const {
  const runtime::OnLoop on_loop;
  const Forwarder& forwarder = frame_.session().database.forwarder();
  const Catalog& catalog = *frame_.stored_catalog();
  // Update locks are taken in order, like exclusive ones. After a schema change of the transaction,
  // the partitions may be read in different ways (TX-ALTERED).
  if (!forwarder.active() || transaction_.reader().reads_for_update() || catalog.is_draft())
    return false;
  bool distant = false;
  for (const Table* partition : partitions) {
    const Table* const table = catalog.FindTable(partition->id);
    // A read that spans a table with local reads and others would lock it at its leader.
    if (table == nullptr || HasLocalReads(catalog, table->id)) return false;
    distant = distant || IsDistant(*table);
  }
  return distant;
}

bool LoopLinks::IsDistant(const Table& table) const {
  const runtime::OnLoop on_loop;
  const Forwarder& forwarder = frame_.session().database.forwarder();
  const Catalog& catalog = *frame_.stored_catalog();
  const Table* const stored = catalog.FindTable(table.id);
  // During a cut, a table that the region does not keep may have a replica or its last known leader
  // here. It is out of reach all the same (SC-REGION).
  if (stored != nullptr && !transaction_.reader().CheckConnected().ok())
    return !transaction_.reader().Reach(table.id).ok();
  if (!forwarder.active() || stored == nullptr || HasLocalReads(catalog, table.id)) return false;
  const Table& root = RootOf(catalog, *stored);
  const auto leader = forwarder.LeaderOf(IndexPrefix(root.id, root.primary().id));
  return !leader || forwarder.RegionOf(leader->node) != forwarder.RegionOf(forwarder.self());
}

std::optional<int64_t> LoopLinks::NewRowIdNearWrites(const Table& table) const {
  const runtime::OnLoop on_loop;
  SessionState& session = frame_.session();
  const std::optional<int64_t> id = DrawInSlice(&session.database, transaction_.writes(), table);
  // A replay must draw as often as the first attempt, wherever the shards are by then.
  return id ? session.inputs.RowId(*id) : frame_.NewRowId();
}

// --- StatementReadPoint ---

absl::StatusOr<bool> LoopLinks::IsWrittenAfterReadPoint(const txn::Key& key) const {
  const runtime::OnLoop on_loop;
  if (!has_read_point() || transaction_.writes() == nullptr) return false;
  return txn::IsWrittenAfter(*transaction_.writes(), key, read_point_);
}

void LoopLinks::DropReadPoint() {
  const runtime::OnLoop on_loop;
  read_point_.reset();
}

// --- RowMarks ---

uint64_t LoopLinks::NextMarkNumber() const {
  const runtime::OnLoop on_loop;
  const bool marks = frame_.session().database.world().level().Allows(runtime::feature::kRowMarks);
  return marks ? transaction_.TakeMarkNumber() : 0;
}

absl::StatusOr<bool> LoopLinks::HasDeleted(const txn::Key& key) const {
  const runtime::OnLoop on_loop;
  if (MarksAllArrivals(frame_, key)) return true;
  if (!transaction_.has_deletions() || transaction_.writes() == nullptr) return false;
  ASSIGN_OR_RETURN(const auto written, txn::FindWrite(*transaction_.writes(), key));
  return written.has_value() && !written->has_value();
}

bool LoopLinks::MayHaveDeleted(const txn::SortedRows& rows) const {
  const runtime::OnLoop on_loop;
  const txn::KeyRange keys{txn::Key(rows.first_key()), storage::KeyAfter(rows.last_key())};
  if (MarksAllArrivals(frame_, keys.start)) return true;
  if (!transaction_.has_deletions() || transaction_.writes() == nullptr) return false;
  const txn::WriteReader written(transaction_.writes(), keys, /*backward=*/false);
  return written.valid() || !written.status().ok();
}

Task<absl::StatusOr<storage::VersionPage>> LoopLinks::ScanVersions(
    storage::VersionQuery query) const {
  const runtime::OnLoop on_loop;
  return StayOnLoop(transaction_.reader().ScanVersions(std::move(query)));
}

// --- WriteListener ---

void LoopLinks::Foresee(std::vector<txn::Lock>&& locks) const {
  const runtime::OnLoop on_loop;
  transaction_.reader().Foresee(std::move(locks));
}

void LoopLinks::NoteInsertion(TableId table) const {
  const runtime::OnLoop on_loop;
  if (!transaction_.insertions().Has(table)) transaction_.insertions().tables.push_back(table);
}

bool LoopLinks::RecordsPassingRows(const Table& table) const {
  const runtime::OnLoop on_loop;
  return MayHavePassingRows(frame_, table);
}

absl::Status LoopLinks::RecordIfWritten(const Table& table, const txn::Key& key) const {
  const runtime::OnLoop on_loop;
  return sql::RecordIfWritten(frame_, table, key);
}

}  // namespace sql

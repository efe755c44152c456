#include "sql/services/changes/change_reader.h"

#include <algorithm>
#include <iterator>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/records/catalog_rows.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/services/changes/passing_row_check.h"
#include "sql/services/changes/rewrite_changes.h"
#include "txn/gateway/snapshots/range_reader.h"

namespace sql::changes {

using runtime::Task;
using runtime::Timestamp;

namespace {

// Whether the catalogs differ in more than temporary objects and the objects of other databases.
bool DiffersForStream(const Catalog& before, const Catalog& after, ObjectId database) {
  const auto matters = [&](const auto& change) {
    const Object* const old = before.objects().Find(change.first).get();
    const Object* const object = change.second ? change.second.get() : old;
    if (object == nullptr) return false;
    if (old != nullptr && old != object && old->revision == object->revision) return false;
    return object->id == database || (object->database == database && !object->temporary());
  };
  return std::ranges::any_of(after.objects().ChangesSince(before.objects()), matters);
}

// A table may join a publication and get new keys in one commit. The versions of its former keys
// tell which rows of that commit were passing ones.
void AddFormerRanges(const PublishedTables& before, const PublishedTables& after,
                     std::map<storage::Key, storage::Key>* ranges) {
  for (const auto& [id, table] : after.all()) {
    const Table* const old = before.all().contains(id) ? nullptr : before.catalog().FindTable(id);
    if (old == nullptr || old->indexes.empty()) continue;
    storage::KeyRange range = IndexCodec(before.catalog(), *old, old->primary()).All();
    ranges->emplace(std::move(range.start), std::move(range.end));
  }
}

// Returns the catalog at a timestamp, and reads only what has changed since `earlier`. The node
// keeps few versions, and would read each other one whole.
Task<absl::StatusOr<std::shared_ptr<const Catalog>>> AdvanceCatalog(
    txn::Gateway* gateway, std::shared_ptr<const Catalog> earlier, Timestamp to) {
  const auto reads = gateway->BeginReadOnly(txn::ReadBound::At(to));
  CO_ASSIGN_OR_RETURN(const CatalogVersion version, co_await ReadVersion(reads.get()));
  const Builtins* const builtins = &earlier->builtins();
  CO_ASSIGN_OR_RETURN(const auto read,
                      co_await ReadCatalog(reads.get(), version.version, earlier, builtins));
  co_return std::make_shared<const Catalog>(version.version,
                                            read->objects().WithBuiltins(builtins));
}

}  // namespace

Task<absl::Status> ChangeReader::ReadWindow(Timestamp through) {
  hold_ = frame_.session().database.gateway().BeginReadOnly(txn::ReadBound::At(end_));
  while (through > end_) {
    const absl::Status read = co_await TryWindow(through);
    // A shorter window needs less memory and a smaller temporary file.
    const bool too_large = HasState(read, sqlstate::kOutOfMemory) ||
                           HasState(read, sqlstate::kDiskFull) ||
                           HasState(read, sqlstate::kConfigurationLimitExceeded);
    through = end_ + (through - end_) / 2;
    if (!too_large || through == end_) co_return read;
  }
  co_return absl::OkStatus();
}

Task<absl::Status> ChangeReader::TryWindow(Timestamp through) {
  changes_.emplace(frame_.memory_limits(), &frame_);
  events_.emplace(frame_.memory_limits(), &*changes_);
  truncated_.clear();
  rewritten_.clear();
  CO_ASSIGN_OR_RETURN(through, co_await ReadCatalogs(through));
  CO_RETURN_IF_ERROR(co_await ReadRows(through));
  const auto tables_at = [this](Timestamp at) -> const PublishedTables& { return *TablesAt(at); };
  PassingRowCheck passing(frame_.memory_limits(), &frame_, tables_at, &publications_,
                          reads_messages_, &*changes_);
  CO_RETURN_IF_ERROR(events_->Finish(&passing));
  events_.reset();
  CO_RETURN_IF_ERROR(co_await passing.Finish(&frame_.session().database.gateway()));
  CO_RETURN_IF_ERROR(changes_->Finish(tables_at));
  end_ = through;
  co_return absl::OkStatus();
}

Task<absl::StatusOr<Timestamp>> ChangeReader::ReadCatalogs(Timestamp through) {
  constexpr size_t kErasMax = 64;
  LoopShared& database = frame_.session().database;
  std::set<Timestamp> starts;
  if (eras_.empty()) {
    starts.insert(end_);
  } else {
    eras_ = {{end_, TablesAt(end_)}};
  }
  const auto reads = database.gateway().BeginReadOnly(txn::ReadBound::At(through));
  txn::VersionReader versions(
      reads.get(),
      {.ranges = {txn::PointRange(SystemPrefix(SystemRows::kCatalogVersion))}, .after = end_});
  while (!versions.done()) {
    CO_ASSIGN_OR_RETURN(const std::vector<storage::KeyVersion> page, co_await versions.Next());
    for (const storage::KeyVersion& version : page) starts.insert(version.timestamp);
    while (starts.size() > kErasMax) {
      through = starts.extract(*starts.rbegin()).value() - runtime::Duration(1);
    }
  }
  if (starts.empty()) co_return through;
  CO_ASSIGN_OR_RETURN(const CatalogLease newest, co_await database.catalogs().Newest());
  const ObjectId own = frame_.session().scope.database();
  CO_RETURN_IF_ERROR(CheckPublicationsExist(Catalog(*newest.catalog, {.database = own})));
  std::shared_ptr<const Catalog> catalog;
  for (const Timestamp start : starts) {
    const std::shared_ptr<const Catalog> earlier = catalog;
    auto read = earlier ? AdvanceCatalog(&database.gateway(), earlier, start)
                        : database.catalogs().At(start);
    CO_ASSIGN_OR_RETURN(catalog, co_await std::move(read));
    if (!eras_.empty() &&
        !DiffersForStream(earlier ? *earlier : TablesAt(start)->catalog(), *catalog, own))
      continue;
    CO_ASSIGN_OR_RETURN(TablesPtr tables,
                        PublishedTables::Make(*catalog, own, publications_, &frame_));
    eras_[start] = std::move(tables);
    if (start > end_) CO_RETURN_IF_ERROR(co_await CompareCatalogs(start));
  }
  co_return through;
}

absl::Status ChangeReader::CheckPublicationsExist(const Catalog& catalog) const {
  for (const std::string& name : publications_) {
    if (FindPublication(catalog, name) != nullptr) continue;
    return SqlError(sqlstate::kUndefinedObject,
                    absl::StrCat("publication \"", name, "\" does not exist"));
  }
  return absl::OkStatus();
}

Task<absl::Status> ChangeReader::CompareCatalogs(Timestamp committed) {
  const TablesPtr before = TablesAt(committed - runtime::Duration(1));
  const TablesPtr after = TablesAt(committed);
  for (const auto& entry : after->all()) {
    const TableId id = entry.first;
    const PublishedTable& table = entry.second;
    const PublishedTable* const old = before->all().contains(id) ? &before->all().at(id) : nullptr;
    // A subscriber copies a table that joins a publication.
    if (old == nullptr && before->catalog().Find(id) != nullptr) continue;
    bool emptied = false;
    if (old != nullptr &&
        old->stored->replication.truncations != table.stored->replication.truncations) {
      // As in PostgreSQL, TRUNCATE of a partition is not sent under the name of its ancestor.
      emptied = table.shown == table.stored;
    } else if (old == nullptr || old->stored->primary().id != table.stored->primary().id) {
      rewritten_.emplace(committed, id);
      CO_ASSIGN_OR_RETURN(
          emptied, co_await AddChangesOfRewrite(&frame_.session().database.gateway(),
                                                {committed, old, &table}, frame_.memory_limits(),
                                                &*changes_));
      // A subscriber may still have the rows of a table that is recovered or restored.
      emptied |= old == nullptr && table.stored->replication.truncations > 0 &&
                 table.shown == table.stored;
    }
    if (emptied && table.Publishes(Publication::kTruncate)) {
      truncated_[committed].insert(table.shown->id);
    }
  }
  co_return absl::OkStatus();
}

Task<absl::Status> ChangeReader::ReadRows(Timestamp through) {
  // A range is read only until it leaves the stream. Afterwards all its rows may be deleted.
  std::map<storage::Key, std::pair<storage::Key, Timestamp>> spans;
  for (auto era = eras_.begin(); era != eras_.end(); ++era) {
    const auto& [start, tables] = *era;
    std::map<storage::Key, storage::Key> former;
    if (start > end_) AddFormerRanges(*TablesAt(start - runtime::Duration(1)), *tables, &former);
    for (const auto& [first, end] : former) spans[first] = {end, start};
    const Timestamp until = std::next(era) == eras_.end() ? through : std::next(era)->first;
    for (const storage::KeyRange& range : tables->Ranges()) spans[range.start] = {range.end, until};
  }
  if (reads_messages_) {
    const storage::KeyRange range = EventsOf(frame_.session().scope.database());
    spans[range.start] = {range.end, through};
  }
  std::map<Timestamp, std::vector<storage::KeyRange>> by_end = {{through, {}}};
  for (const auto& [first, span] : spans) by_end[span.second].push_back({first, span.first});
  for (auto& [until, ranges] : by_end)  // Only this call has the map.
    CO_RETURN_IF_ERROR(co_await ReadVersions(std::move(ranges), until));
  co_return absl::OkStatus();
}

Task<absl::Status> ChangeReader::ReadVersions(std::vector<storage::KeyRange> ranges,
                                              Timestamp through) {
  storage::VersionQuery query{.ranges = std::move(ranges), .after = end_, .with_previous = true};
  txn::Gateway& gateway = frame_.session().database.gateway();
  const auto reads = gateway.BeginReadOnly(txn::ReadBound::At(through));
  txn::VersionReader versions = txn::ReadShardsAtOnce(reads.get(), gateway.map(), std::move(query));
  while (!versions.done()) {
    CO_ASSIGN_OR_RETURN(const std::vector<storage::KeyVersion> page, co_await versions.Next());
    const runtime::SelfContained decoding;
    for (const storage::KeyVersion& version : page) CO_RETURN_IF_ERROR(Add(version));
  }
  co_return absl::OkStatus();
}

absl::Status ChangeReader::Add(const storage::KeyVersion& version) {
  ASSIGN_OR_RETURN(const bool is_mark, events_->Add(version));
  if (is_mark) return runtime::CheckInterrupt();
  for (const PublishedTable* table : TablesAt(version.timestamp)->Holding(version.key)) {
    if (rewritten_.contains({version.timestamp, table->stored->id})) continue;
    RowChange change{table};
    ASSIGN_OR_RETURN(change.before, table->Decode(version.key, version.previous));
    ASSIGN_OR_RETURN(change.after, table->Decode(version.key, version.value));
    RETURN_IF_ERROR(changes_->Add(version.timestamp, version.key, std::move(change)));
  }
  return runtime::CheckInterrupt();
}

const ChangeReader::TablesPtr& ChangeReader::TablesAt(Timestamp timestamp) const {
  return std::prev(eras_.upper_bound(timestamp))->second;
}

absl::StatusOr<std::optional<CommittedTransaction>> ChangeReader::Next() {
  if (!changes_ || (!changes_->next() && truncated_.empty())) {
    changes_.reset();
    return std::nullopt;
  }
  CommittedTransaction next{changes_->next().value_or(Timestamp::Max())};
  if (!truncated_.empty() && truncated_.begin()->first <= next.timestamp) {
    const auto first = truncated_.extract(truncated_.begin());
    next.timestamp = first.key();
    for (const TableId id : first.mapped()) {
      next.truncated.push_back(&TablesAt(next.timestamp)->all().at(id));
    }
  }
  ASSIGN_OR_RETURN(next.changes, changes_->Open(next.timestamp));
  next.lone_messages = changes_->lone_messages();
  return next;
}

absl::StatusOr<RowChange> ChangeReader::Take(const CommittedTransaction& transaction,
                                             size_t index) {
  return changes_->Take(index, *TablesAt(transaction.timestamp),
                        *TablesAt(transaction.timestamp - runtime::Duration(1)));
}

}  // namespace sql::changes

#include "sql/services/subscriptions/apply/table_applier.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/hash/hash.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/types/span.h"
#include "runtime/base/status_macros.h"
#include "runtime/world/experiments.h"
#include "sql/engine/catalog/layout/inheritance.h"
#include "sql/engine/exec/write/pending_checks.h"
#include "sql/engine/frame/run_statement.h"
#include "sql/engine/frame/transaction/sql_transaction.h"
#include "sql/engine/types/error.h"
#include "sql/services/subscriptions/apply/first_copy.h"
#include "sql/services/subscriptions/apply/subscription_metrics.h"

namespace sql::subscriptions {

using runtime::Task;

namespace {

constexpr size_t kHeldBytesMax = 256 << 10;
constexpr uint64_t kIsIdentityColumn = 1;
constexpr uint64_t kRestartsIdentity = 2;

absl::Status InTable(const RowChanges& target, absl::Status error) {
  if (error.ok()) return error;
  const TableName& name = target.source().name;
  return WithContext(std::move(error), absl::StrCat("table ", name.first, ".", name.second));
}

// `tuple` begins with a TupleData of pgoutput. The columns of the key ascend.
uint64_t HashOfKey(uint64_t table, absl::Span<const size_t> key, MessageFields tuple) {
  uint64_t hash = table;
  tuple.Bytes(2);  // The number of columns.
  for (size_t column = 0; !key.empty() && tuple.ok(); ++column) {
    const char form = tuple.Letter();
    const absl::string_view value = form == 'n' || form == 'u' ? "" : tuple.Bytes(tuple.Number(4));
    if (column != key.front()) continue;
    hash = absl::HashOf(hash, value);
    key.remove_prefix(1);
  }
  return hash;
}

bool IsGeneratedForUsers(const Column& column) { return column.generated() && !column.hidden; }

bool HasDeferrableIndex(const Catalog& catalog, const Table& table) {
  return std::ranges::any_of(catalog.TreeOf(table), [](const Table* each) {
    return std::ranges::any_of(each->indexes, &Index::deferrable);
  });
}

// A publisher of partitions names only the leaves. But TRUNCATE of a referenced table also wants
// the partitioned tables that refer to it. Returns those whose leaves are all in `emptied`.
std::set<std::string> ReferringParentsOf(const Catalog& catalog, const std::set<TableId>& emptied) {
  const auto keeps_no_rows = [&emptied](const Table* table) {
    return table->partitioning.has_value() || emptied.contains(table->id);
  };
  std::set<TableId> seen = emptied;
  std::set<std::string> names;
  for (const TableId id : emptied) {
    const Table* const table = catalog.FindTable(id);
    const Table* parent = table != nullptr ? catalog.ParentOf(*table) : nullptr;
    for (; parent != nullptr && seen.insert(parent->id).second;
         parent = catalog.ParentOf(*parent)) {
      if (!parent->foreign_keys.empty() &&
          std::ranges::all_of(catalog.TreeOf(*parent), keeps_no_rows))
        names.insert(QuoteTable({parent->schema, parent->name}));
    }
  }
  return names;
}

}  // namespace

TableApplier::OpenTable::OpenTable(std::shared_ptr<const SourceTable> source,
                                   const Catalog& catalog, const Table& table)
    : rows(std::move(source), table),
      has_triggers(HasReplicaTriggers(catalog, table)),
      has_deferrable_index(HasDeferrableIndex(catalog, table)) {}

Task<absl::Status> TableApplier::LoadTables() {
  const std::unique_ptr<txn::ReadOnly> snapshot =
      following_.database->core().gateway().BeginReadOnly({});
  CO_ASSIGN_OR_RETURN(known_->tables,
                      co_await ReadTables(following_.subscription.id, snapshot.get()));
  co_return absl::OkStatus();
}

// The stream does not say which of its columns are generated.
Task<absl::Status> TableApplier::LoadOfferedTables() {
  CO_ASSIGN_OR_RETURN(const Publisher::Pointer publisher,
                      co_await Publisher::Connect(following_.address));
  CO_ASSIGN_OR_RETURN(known_->offered,
                      co_await AskForTables(publisher.get(), following_.subscription.publications));
  co_return absl::OkStatus();
}

Task<absl::Status> TableApplier::Prepare() {
  const auto lacks_copy = [](const auto& entry) {
    return entry.second.state != SubscribedTable::State::kCopied;
  };
  CO_RETURN_IF_ERROR(co_await LoadTables());
  CO_ASSIGN_OR_RETURN(const std::shared_ptr<const Catalog> catalog,
                      co_await following_.database->NewestCatalog());
  std::vector<TableId> waiting;
  for (const auto& entry : known_->tables) {
    if (lacks_copy(entry) && catalog->Find(entry.first) != nullptr) waiting.push_back(entry.first);
  }
  if (!waiting.empty()) {
    CO_RETURN_IF_ERROR(co_await CopyTables(&following_, std::move(waiting)));
    CO_RETURN_IF_ERROR(co_await LoadTables());
  }
  std::erase_if(known_->tables, lacks_copy);  // A table that still lacks its copy was dropped.
  const auto generates = [&catalog](const auto& entry) {
    const Table* const table = catalog->FindTable(entry.first);
    return table != nullptr && std::ranges::any_of(table->columns, IsGeneratedForUsers);
  };
  if (std::ranges::any_of(known_->tables, generates))
    CO_RETURN_IF_ERROR(co_await LoadOfferedTables());
  co_return absl::OkStatus();
}

std::string TableApplier::StreamOptions() const {
  const Subscription& subscription = following_.subscription;
  return absl::StrCat("proto_version '1', publication_names ",
                      QuoteConstant(QuoteNames(subscription.publications)),
                      subscription.binary ? ", binary 'true'" : "");
}

void TableApplier::BeginAttempt() {
  new_sources_.clear();
  open_.clear();
  last_ = nullptr;
  held_bytes_ = 0;
  missing_rows_ = 0;
}

void TableApplier::Committed() {
  keeps_order_ = false;
  for (const auto& [oid, source] : new_sources_) known_->sources[oid] = source;
  if (missing_rows_ == 0) return;
  MetricsOfSubscription(&following_.world().metrics(), following_.subscription.name)
      .missing_rows->Add(static_cast<double>(missing_rows_));
}

std::optional<Touch> TableApplier::TouchOf(const std::string& message) const {
  MessageFields fields(message);
  const char action = fields.Letter();
  if (action == 'O') return Touch{.kind = Touch::Kind::kInsert};  // An origin changes no row.
  if (action != 'I' && action != 'U' && action != 'D') return std::nullopt;
  const auto described = known_->sources.find(fields.Number(4));
  if (described == known_->sources.end()) return std::nullopt;
  const SourceTable& source = *described->second;
  Touch touch{.table = described->first};
  const bool has_old_row = fields.Letter() != 'N';
  if (action != 'I' && (source.has_full_identity || (action == 'U' && has_old_row))) return touch;
  touch.kind = action == 'I'   ? Touch::Kind::kInsert
               : action == 'U' ? Touch::Kind::kUpdate
                               : Touch::Kind::kDelete;
  if (!source.identity.empty()) touch.row = HashOfKey(touch.table, source.identity, fields);
  return touch;
}

double TableApplier::RowsOf(const Catalog& catalog, uint64_t table) const {
  const auto described = known_->sources.find(table);
  if (described == known_->sources.end()) return 0;
  const Catalog scoped(catalog,
                       {.database = following_.subscription.database, .user = following_.owner});
  const absl::StatusOr<const Table*> target = FindTarget(scoped, described->second->name, {});
  if (!target.ok() || HasDeferrableIndex(scoped, **target)) return 0;
  double rows = 0;
  for (const Table* const each : scoped.TreeOf(**target)) {
    // A table without a key stores its rows in the order of their arrival.
    if (each->columns[each->primary().columns.back().column].hidden) return 0;
    if (!each->partitioning)
      rows += following_.database->core().sizes().RowsOf(each->id).value_or(0);
  }
  return rows;
}

std::unique_ptr<Applier> TableApplier::Fork() const {
  auto fork = std::make_unique<TableApplier>(&following_);
  fork->known_ = known_;
  fork->is_fork_ = true;
  return fork;
}

absl::Status TableApplier::Describe(MessageFields fields) {
  const uint64_t oid = fields.Number(4);
  const auto source = std::make_shared<SourceTable>();
  source->name.first = std::string(fields.Text());
  source->name.second = std::string(fields.Text());
  if (source->name.first.empty()) source->name.first = "pg_catalog";
  source->has_full_identity = fields.Letter() == 'f';
  for (uint64_t left = fields.Number(2); left > 0 && fields.ok(); --left) {
    if (fields.Number(1) & kIsIdentityColumn) source->identity.push_back(source->columns.size());
    source->columns.emplace_back(fields.Text());
    fields.Bytes(8);  // The type and its modifier.
  }
  new_sources_[oid] = source;
  open_.erase(oid);
  return fields.status();
}

absl::StatusOr<TableApplier::OpenTable*> TableApplier::Open(Frame* frame, SourceTransaction source,
                                                            uint64_t oid) {
  if (source.skipped) return nullptr;
  const Sources& sources = new_sources_.contains(oid) ? new_sources_ : known_->sources;
  const auto described = sources.find(oid);
  if (described == sources.end()) return UnexpectedMessage();
  const SourceTable& published = *described->second;
  ASSIGN_OR_RETURN(const Table* const table, FindTarget(frame->catalog(), published.name, {}));
  const auto subscribed = known_->tables.find(table->id);
  if (subscribed == known_->tables.end()) return nullptr;
  // SUB-COPY: the table's copy has this transaction already.
  if (source.commit < subscribed->second.copied_at) {
    following_.world().experiments().Probe("sql.subscription_change_in_copy");
    return nullptr;
  }
  if (!open_.contains(oid)) {
    const auto offered = known_->offered.find(published.name);
    const std::vector<std::string> written =
        offered == known_->offered.end()
            ? published.columns
            : ColumnsToWrite(*table, published.columns, offered->second.generated);
    RETURN_IF_ERROR(FindTarget(frame->catalog(), published.name, written).status());
    frame->transaction()->Use(table->id);
    // One statement of the publisher is many here, and its keys may collide in between.
    if (HasDeferrableIndex(frame->catalog(), *table)) {
      RETURN_IF_ERROR(frame->transaction()->pending_checks()->Set(frame->catalog(),
                                                                  {.names = {}, .deferred = true}));
    }
  }
  OpenTable& opened =
      open_.try_emplace(oid, described->second, frame->catalog(), *table).first->second;
  // A trigger, or the default of a local column, could see the order of the changes.
  if (is_fork_ && (opened.has_triggers || opened.rows.has_own_columns()))
    return SqlError(sqlstate::kNotInPrerequisiteState, "the table needs its changes in order");
  return &opened;
}

Task<absl::Status> TableApplier::FlushTable(Frame* frame, OpenTable* table) {
  CO_ASSIGN_OR_RETURN(const int64_t missing, co_await table->held.Write(frame));
  missing_rows_ += missing;
  co_return absl::OkStatus();
}

Task<absl::Status> TableApplier::Flush(Frame* frame) {
  if (std::exchange(last_, nullptr) == nullptr) co_return absl::OkStatus();
  held_bytes_ = 0;
  // Only the caller changes the map, so its iterators outlast the waits.
  for (auto& [oid, table] : open_) {
    if (table.held.empty()) continue;
    CO_RETURN_IF_ERROR(InTable(table.rows, co_await FlushTable(frame, &table)));
  }
  co_return absl::OkStatus();
}

Task<absl::Status> TableApplier::EndSource(Frame* frame) {
  if (IsOrdered(last_)) CO_RETURN_IF_ERROR(co_await Flush(frame));
  co_return absl::OkStatus();
}

Task<absl::Status> TableApplier::ChangeRow(Frame* frame, char action, OpenTable* table,
                                           MessageFields fields) {
  const RowChanges& target = table->rows;
  const bool has_both = fields.Letter() != 'N' && action == 'U';
  std::string key;
  CO_ASSIGN_OR_RETURN(Tuple old, target.TakeTuple(&fields, frame->format(), &key));
  std::string new_key = key;
  Tuple now;
  if (has_both) {
    fields.Letter();
    CO_ASSIGN_OR_RETURN(now, target.TakeTuple(&fields, frame->format(), &new_key));
  }
  Tuple* const last = has_both ? &now : &old;
  const bool shares =
      !key.empty() && key == new_key && !table->has_deferrable_index && !IsOrdered(table);
  if (!shares) key.clear();
  if (shares || action == 'I') {
    if (table->held.Hold(action, key, last)) co_return absl::OkStatus();
    CO_RETURN_IF_ERROR(co_await FlushTable(frame, table));
    table->held.Hold(action, key, last);
    co_return absl::OkStatus();
  }
  if (!table->held.empty()) CO_RETURN_IF_ERROR(co_await FlushTable(frame, table));
  const absl::StatusOr<bool> found =
      co_await (action == 'D' ? target.Delete(frame, &old) : target.Update(frame, &old, last));
  if (found.ok() && !*found) ++missing_rows_;
  co_return found.status();
}

Task<absl::Status> TableApplier::Truncate(Frame* frame, SourceTransaction source,
                                          MessageFields fields) {
  const uint64_t count = fields.Number(4);
  const bool restarts = (fields.Number(1) & kRestartsIdentity) != 0;
  std::vector<std::string> names;
  std::set<TableId> emptied;
  for (uint64_t i = 0; i < count && fields.ok(); ++i) {
    CO_ASSIGN_OR_RETURN(const OpenTable* const table, Open(frame, source, fields.Number(4)));
    if (table == nullptr) continue;
    const RowChanges* const target = &table->rows;
    names.push_back(WithoutChildren(*frame->catalog().FindTable(target->table())) +
                    QuoteTable(target->source().name));
    emptied.insert(target->table());
  }
  if (names.empty() || !fields.ok()) co_return fields.status();
  for (const std::string& name : ReferringParentsOf(frame->catalog(), emptied))
    names.push_back(name);
  // TRUNCATE refuses a table whose keys wait for their check.
  PendingChecks* const checks = frame->transaction()->pending_checks();
  if (!checks->empty()) {
    const CheckContext context{
        .rows = frame->transaction(), .catalog = &frame->catalog(), .format = &frame->format()};
    CO_RETURN_IF_ERROR(co_await checks->Run(context, /*all=*/true));
  }
  // As in PostgreSQL, it never cascades to tables that the publisher has not named.
  CO_RETURN_IF_ERROR(co_await RunText(
      frame,
      absl::StrCat("TRUNCATE ", absl::StrJoin(names, ", "), restarts ? " RESTART IDENTITY" : ""),
      nullptr));
  co_return co_await frame->UseCatalogOfTransaction();
}

Task<absl::Status> TableApplier::Apply(Frame* frame, SourceTransaction source,
                                       const std::string* message) {
  MessageFields fields(*message);
  const char action = fields.Letter();
  // Values are converted by the local types, and origins mean nothing here.
  if (action == 'Y' || action == 'O') co_return absl::OkStatus();
  if (action == 'R' || action == 'T') {
    CO_RETURN_IF_ERROR(co_await Flush(frame));
    if (action == 'R') co_return Describe(fields);
    co_return co_await Truncate(frame, source, fields);
  }
  if (action != 'I' && action != 'U' && action != 'D') co_return UnexpectedMessage();
  CO_ASSIGN_OR_RETURN(OpenTable* const table, Open(frame, source, fields.Number(4)));
  if (table == nullptr) co_return absl::OkStatus();
  const bool must_follow = table != last_ && (IsOrdered(table) || IsOrdered(last_));
  if (must_follow || held_bytes_ > kHeldBytesMax) CO_RETURN_IF_ERROR(co_await Flush(frame));
  last_ = table;
  held_bytes_ += message->size();
  co_return InTable(table->rows, co_await ChangeRow(frame, action, table, fields));
}

}  // namespace sql::subscriptions

#include "sql/services/flashback/table_history.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/layout/inheritance.h"
#include "sql/engine/catalog/records/catalog_records.h"
#include "sql/engine/frame/settings/exact_time.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/rows/row_codec.h"
#include "storage/key_encoding.h"
#include "txn/gateway/snapshots/range_reader.h"

namespace sql::flashback {

using runtime::Task;
using runtime::Timestamp;

namespace {

constexpr size_t kEventsMax = 200'000;
constexpr char kDropped[] = "dropped";

// Collects the events above `since` and up to `until`.
class EventFinder {
 public:
  EventFinder(Frame* frame, TableName name, Timestamp since, Timestamp until)
      : node_(frame->session().database),
        scope_(frame->catalog().scope()),
        name_(std::move(name)),
        since_(since),
        until_(until) {}

  Task<absl::StatusOr<TableEvents>> Find(bool with_rows) {
    CO_RETURN_IF_ERROR(co_await Visit(storage::PrefixRange(SystemPrefix(SystemRows::kTables)),
                                      since_, until_,
                                      std::bind_front(&EventFinder::NoteDefinition, this)));
    if (!with_rows) co_return std::move(events_);
    // Between two changes of the definition, the rows are in the same key ranges.
    std::vector<Timestamp> starts = {since_};
    for (const auto& [timestamp, event] : events_) starts.push_back(timestamp);
    for (size_t i = 0; i < starts.size(); ++i) {
      constexpr runtime::Duration kTick(1);
      CO_RETURN_IF_ERROR(
          co_await CountRows(starts[i], std::max(since_, starts[i] - kTick),
                             i + 1 < starts.size() ? starts[i + 1] - kTick : until_));
    }
    if (!existed_)
      co_return SqlError(sqlstate::kUndefinedTable,
                         absl::StrCat("table \"", name_.name, "\" did not exist in that time"));
    co_return std::move(events_);
  }

 private:
  using Visitor = std::function<absl::Status(const storage::KeyVersion&)>;

  Task<absl::Status> Visit(storage::KeyRange range, Timestamp after, Timestamp through,
                           Visitor visit) {
    if (after >= through) co_return absl::OkStatus();
    const std::unique_ptr<txn::ReadOnly> reads =
        node_.gateway().BeginReadOnly(txn::ReadBound::At(through));
    txn::VersionReader versions(reads.get(),
                                {.ranges = {range}, .after = after, .with_previous = true});
    while (!versions.done()) {
      CO_ASSIGN_OR_RETURN(const std::vector<storage::KeyVersion> page, co_await versions.Next());
      for (const storage::KeyVersion& version : page) CO_RETURN_IF_ERROR(visit(version));
    }
    co_return absl::OkStatus();
  }

  // Returns null unless the record is that of a table with the wanted name.
  absl::StatusOr<std::shared_ptr<Object>> DecodeIfNamed(
      const std::optional<std::string>& record) const {
    if (!record) return nullptr;
    ASSIGN_OR_RETURN(std::shared_ptr<Object> object, DecodeObject(*record));
    const bool in_schema = name_.schema.empty()
                               ? std::ranges::count(scope_.search_path, object->schema) > 0
                               : object->schema == name_.schema;
    const bool named = object->kind == Object::Kind::kStored &&
                       object->database == scope_.database && in_schema &&
                       object->name == name_.name;
    return named ? object : nullptr;
  }

  absl::Status NoteDefinition(const storage::KeyVersion& version) {
    ASSIGN_OR_RETURN(const std::shared_ptr<Object> before, DecodeIfNamed(version.previous));
    ASSIGN_OR_RETURN(const std::shared_ptr<Object> after, DecodeIfNamed(version.value));
    if (before == nullptr && after == nullptr) return absl::OkStatus();
    const char*& what = events_[version.timestamp].definition;
    if (!version.value || what == std::string_view(kDropped)) {
      what = kDropped;
    } else if (!version.previous) {
      what = "created";
    } else if (before == nullptr || after == nullptr) {
      what = "renamed";
    } else {
      const bool same_rows = before->As<Table>()->primary().id == after->As<Table>()->primary().id;
      what = same_rows ? "altered" : "truncated or rewritten";
    }
    return absl::OkStatus();
  }

  Task<absl::Status> CountRows(Timestamp defined, Timestamp after, Timestamp through) {
    CO_ASSIGN_OR_RETURN(const std::shared_ptr<const Catalog> stored,
                        co_await node_.catalogs().At(defined));
    const Catalog catalog(*stored, {scope_.database, scope_.search_path});
    const Table* const named = catalog.FindTable(name_.schema, name_.name);
    if (named == nullptr || named->kind != Object::Kind::kStored) co_return absl::OkStatus();
    existed_ = true;
    for (const Table* const table : WithTablesBelow(catalog, *named)) {
      if (table->partitioning) continue;
      const IndexCodec codec(catalog, *table, table->primary());
      CO_RETURN_IF_ERROR(co_await Visit(codec.All(), after, through,
                                        std::bind_front(&EventFinder::NoteRow, this, &codec)));
    }
    co_return absl::OkStatus();
  }

  absl::Status NoteRow(const IndexCodec* codec, const storage::KeyVersion& version) {
    const std::optional<std::string>& value = version.value ? version.value : version.previous;
    if (!value) return absl::OkStatus();
    // Interleaved tables share the range.
    ASSIGN_OR_RETURN(const std::optional<Row> own, codec->Decode(version.key, *value, {}));
    if (!own) return absl::OkStatus();
    TableEvent& event = events_[version.timestamp];
    if (!version.value) {
      ++event.deleted;
    } else {
      ++(version.previous ? event.updated : event.inserted);
    }
    if (events_.size() <= kEventsMax) return absl::OkStatus();
    return SqlError(
        {.sqlstate = sqlstate::kLimitExceeded,
         .message = absl::StrCat("more than ", kEventsMax, " transactions changed \"", name_.name,
                                 "\" in that time"),
         .hint = "Pass a start and an end: isochron.table_history(name, since, until)."});
  }

  LoopShared& node_;
  const NameScope scope_;
  const TableName name_;
  const Timestamp since_;
  const Timestamp until_;
  // It holds the history that the scans need.
  const std::unique_ptr<txn::ReadOnly> hold_ =
      node_.gateway().BeginReadOnly(txn::ReadBound::At(since_));
  TableEvents events_;
  bool existed_ = false;
};

Task<absl::StatusOr<TableEvents>> FindEvents(Frame* frame, TableName name,
                                             std::optional<Timestamp> since, Timestamp until,
                                             bool with_rows) {
  CO_ASSIGN_OR_RETURN(const HistoryState state, co_await frame->session().database.ReadHistory());
  runtime::Duration age = state.rules.retention;
  if (const HistoryHold* const hold = state.OldestHold()) age = std::max(age, state.now - hold->at);
  // After the retention was raised, history is shorter than the setting says.
  for (bool shortened = false;; age -= age / 8, shortened = true) {
    EventFinder finder(frame, name, since.value_or(state.now - age), std::min(until, state.now));
    absl::StatusOr<TableEvents> events = co_await finder.Find(with_rows);
    if (absl::IsOutOfRange(events.status()) && !since && age > txn::HistoryBound::kRetentionMin)
      continue;
    if (shortened) {
      frame->notices().push_back(
          {.sqlstate = sqlstate::kSuccessfulCompletion,
           .message = "history was searched from " + ExactText(state.now - age)});
    }
    co_return events;
  }
}

}  // namespace

Task<absl::StatusOr<TableEvents>> ReadTableHistory(Frame* frame, TableName name,
                                                   std::optional<Timestamp> since,
                                                   Timestamp until) {
  return FindEvents(frame, std::move(name), since, until, /*with_rows=*/true);
}

Task<absl::StatusOr<Timestamp>> FindLastDrop(Frame* frame, TableName name) {
  CO_ASSIGN_OR_RETURN(
      TableEvents events,
      co_await FindEvents(frame, name, std::nullopt, Timestamp::Max(), /*with_rows=*/false));
  std::erase_if(
      events, [](const auto& one) { return one.second.definition != std::string_view(kDropped); });
  if (!events.empty()) co_return events.rbegin()->first;
  co_return SqlError({.sqlstate = sqlstate::kUndefinedTable,
                      .message = absl::StrCat("no table \"", name.name,
                                              "\" was dropped in the history that is kept"),
                      .hint = "To recover the rows of an existing table, pass as_of or before."});
}

}  // namespace sql::flashback

// pg_relation_size() and its relatives. A size counts the keys and values of the committed rows in
// one replica, before compression and without old versions. It is exact for a small index. For a
// large one, it is the mean size of the first rows times the estimated number of rows. An unknown
// OID has the size null.
#include "sql/engine/system/sizes.h"

#include <memory>
#include <optional>
#include <vector>

#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/expression/functions/objects/object_lookup.h"
#include "sql/engine/expression/functions/objects/object_text.h"
#include "sql/engine/frame/frame.h"
#include "sql/engine/rows/row_codec.h"
#include "sql/engine/system/system_tables.h"
#include "txn/gateway/snapshots/range_reader.h"

namespace sql {

using runtime::Task;

Task<absl::StatusOr<RangeSize>> SizeOfRange(txn::ReadOnly* reads, RowCounter* counter,
                                            txn::KeyRange range) {
  constexpr uint64_t kSampleBytes = 256 << 10;
  uint64_t rows = 0, bytes = 0;
  txn::RangeReader reader(reads, {.range = std::move(range)});
  while (!reader.done() && (bytes < kSampleBytes || counter == nullptr)) {
    CO_ASSIGN_OR_RETURN(const std::vector<txn::ScannedRow> page, co_await reader.Next());
    rows += page.size();
    for (const txn::ScannedRow& row : page) bytes += row.key.size() + row.value.size();
  }
  if (reader.done()) co_return RangeSize{rows, bytes};
  range = reader.position()->range;
  CO_ASSIGN_OR_RETURN(const std::vector<uint64_t> rest, co_await counter->Count({range}));
  co_return RangeSize{rows + rest.front(), bytes + rest.front() * bytes / rows};
}

namespace {

using MeasuredRanges = std::optional<std::vector<txn::KeyRange>>;

// The primary index holds the rows. Its bytes count for the table, and the index has size 0. So has
// an interleaved index, whose entries lie among those rows.
// `own` counts the relation itself, and `secondary` the other indexes of a table.
MeasuredRanges RangesOfRelation(const Catalog& catalog, int64_t oid, bool own, bool secondary) {
  const CatalogObject object = FindObject(catalog, static_cast<uint32_t>(oid));
  if (!IsInPgClass(object)) return std::nullopt;
  std::vector<txn::KeyRange> ranges;
  for (const Index& index : object.table->indexes) {
    const bool is_primary = &index == &object.table->primary();
    const bool counts = object.index != nullptr ? own && !is_primary && &index == object.index
                                                : (is_primary ? own : secondary);
    if (counts && index.interleave_depth == 0)
      ranges.push_back(IndexCodec(catalog, *object.table, index).All());
  }
  return ranges;
}

// Without a database, returns the ranges of the whole cluster.
MeasuredRanges RangesOfDatabase(const Catalog& catalog, std::optional<TableId> database) {
  std::vector<txn::KeyRange> ranges;
  for (const auto* table : catalog.tables()) {
    if (database && table->database != *database) continue;
    for (const Index& index : table->indexes) {
      if (table->SharesRange(index)) continue;  // The parent covers it.
      ranges.push_back(IndexCodec(catalog, *table, index).All());
    }
  }
  return ranges;
}

template <bool kOwn, bool kSecondary>
absl::StatusOr<MeasuredRanges> OfRelation(const Row& arguments, const SessionFacts& session) {
  const std::string fork = arguments.size() > 1 ? arguments[1].text() : "main";
  if (fork == "main")
    return RangesOfRelation(session.catalog(), arguments[0].integer(), kOwn, kSecondary);
  if (fork == "fsm" || fork == "vm" || fork == "init") return MeasuredRanges(std::in_place);
  return SqlError(sqlstate::kInvalidParameter, "invalid fork name");
}

absl::StatusOr<MeasuredRanges> OfReachableDatabase(const Catalog& catalog, ObjectId database) {
  const Rights rights(catalog);
  if (!rights.HasRightsOf(kReadAllStatsRole))
    RETURN_IF_ERROR(rights.Require(*catalog.Find(database), privilege::kConnect));
  return RangesOfDatabase(catalog, database);
}

absl::StatusOr<MeasuredRanges> OfNamedDatabase(const Row& arguments, const SessionFacts& session) {
  const Catalog& catalog = session.catalog();
  RETURN_IF_ERROR(RequireDatabase(arguments[0].text(), session));
  const DatabaseDefinition* const named = catalog.FindDatabase(arguments[0].text());
  return OfReachableDatabase(catalog, named != nullptr ? named->id : catalog.scope().database);
}

absl::StatusOr<MeasuredRanges> OfDatabase(const Row& arguments, const SessionFacts& session) {
  for (const DatabaseDefinition* const database : session.catalog().databases()) {
    if (OidOf(*database) == arguments[0].integer())
      return OfReachableDatabase(session.catalog(), database->id);
  }
  return MeasuredRanges();
}

absl::StatusOr<MeasuredRanges> OfTablespace(const Row&, const SessionFacts& session) {
  return RangesOfDatabase(session.catalog(), std::nullopt);
}

Task<absl::StatusOr<Datum>> MeasureRanges(absl::StatusOr<MeasuredRanges> ranges,
                                          LoopShared* database) {
  CO_RETURN_IF_ERROR(ranges.status());
  if (!*ranges) co_return Datum();
  const std::unique_ptr<txn::ReadOnly> reads =
      database->gateway().BeginReadOnly(txn::ReadBound::Strong());
  uint64_t total = 0;
  for (const txn::KeyRange& range : **ranges) {
    CO_ASSIGN_OR_RETURN(const RangeSize size,
                        co_await SizeOfRange(reads.get(), database->options().row_counter, range));
    total += size.bytes;
  }
  co_return Datum(static_cast<int64_t>(total));
}

template <auto kRanges>
// NOLINTNEXTLINE(performance-unnecessary-value-param): it has the signature of a WaitingBody.
Task<absl::StatusOr<Datum>> Size(const Function*, Row arguments, Frame* frame) {
  return MeasureRanges(kRanges(arguments, *frame), &frame->session().database);
}

constexpr FunctionEntry kSizeFunctions[] = {
    {"pg_relation_size(regclass) int8", Size<OfRelation<true, false>>, kRecorded},
    {"pg_relation_size(regclass, text) int8", Size<OfRelation<true, false>>, kRecorded},
    {"pg_table_size(regclass) int8", Size<OfRelation<true, false>>, kRecorded},
    {"pg_indexes_size(regclass) int8", Size<OfRelation<false, true>>, kRecorded},
    {"pg_total_relation_size(regclass) int8", Size<OfRelation<true, true>>, kRecorded},
    {"pg_database_size(name) int8", Size<OfNamedDatabase>, kRecorded},
    {"pg_database_size(oid) int8", Size<OfDatabase>, kRecorded},
    {"pg_tablespace_size(oid) int8", Size<OfTablespace>, kRecorded},
};

}  // namespace

FunctionEntries SizeFunctions() { return kSizeFunctions; }

}  // namespace sql

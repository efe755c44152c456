#include "sql/frame/calls/relation_sizes.h"

#include <memory>
#include <optional>
#include <vector>

#include "runtime/status_macros.h"
#include "sql/expression/functions/object_lookup.h"
#include "sql/expression/functions/object_text.h"
#include "sql/frame/shared/loop_shared.h"
#include "sql/rows/row_codec.h"

namespace sql {

using runtime::Task;

namespace {

using MeasuredRanges = std::optional<std::vector<txn::KeyRange>>;

Task<absl::StatusOr<uint64_t>> BytesIn(txn::ReadOnly* reads, RowCounter* counter,
                                       txn::KeyRange range) {
  constexpr uint64_t kSampleBytes = 256 << 10;
  uint64_t rows = 0, bytes = 0;
  while (bytes < kSampleBytes || counter == nullptr) {
    CO_ASSIGN_OR_RETURN(const txn::ScanPage page, co_await reads->Scan({.range = range}));
    rows += page.rows.size();
    for (const txn::ScannedRow& row : page.rows) bytes += row.key.size() + row.value.size();
    if (!page.rest) co_return bytes;
    range = *page.rest;
  }
  CO_ASSIGN_OR_RETURN(const std::vector<uint64_t> rest, co_await counter->Count({range}));
  co_return bytes + rest.front() * bytes / rows;
}

// The primary index holds the rows. Its bytes count for the table, and the index has size 0.
MeasuredRanges RangesOfRelation(const std::string& function, const Catalog& catalog, int64_t oid) {
  const CatalogObject object = FindObject(catalog, static_cast<uint32_t>(oid));
  if (!IsInPgClass(object)) return std::nullopt;
  const bool own = function != "pg_indexes_size";
  const bool secondary = !own || function == "pg_total_relation_size";
  std::vector<txn::KeyRange> ranges;
  for (const Index& index : object.table->indexes) {
    const bool is_primary = &index == &object.table->primary();
    const bool counts = object.index != nullptr ? own && !is_primary && &index == object.index
                                                : (is_primary ? own : secondary);
    if (counts) ranges.push_back(IndexCodec(catalog, *object.table, index).All());
  }
  return ranges;
}

// Without a database, returns the ranges of the whole cluster.
MeasuredRanges RangesOfDatabase(const Catalog& catalog, std::optional<TableId> database) {
  std::vector<txn::KeyRange> ranges;
  for (const auto* table : catalog.tables()) {
    if (database && table->database != *database) continue;
    for (const Index& index : table->indexes) {
      if (table->interleave_in && &index == &table->primary()) continue;  // The parent covers it.
      ranges.push_back(IndexCodec(catalog, *table, index).All());
    }
  }
  return ranges;
}

absl::StatusOr<MeasuredRanges> RangesToMeasure(const std::string& function, const Row& arguments,
                                               const SessionFacts& session) {
  const Catalog& catalog = session.catalog();
  const Datum& object = arguments[0];
  if (function == "pg_tablespace_size") return RangesOfDatabase(catalog, std::nullopt);
  if (function == "pg_database_size") {
    if (object.kind() == Datum::Kind::kText) {
      RETURN_IF_ERROR(RequireDatabase(object.text(), session));
      const Object* const named = catalog.FindDatabase(object.text());
      return RangesOfDatabase(catalog, named != nullptr ? named->id : catalog.scope().database);
    }
    for (const Object* const database : catalog.databases()) {
      if (OidOf(*database) == object.integer()) return RangesOfDatabase(catalog, database->id);
    }
    return MeasuredRanges();
  }
  const std::string fork = arguments.size() > 1 ? arguments[1].text() : "main";
  if (fork == "main") return RangesOfRelation(function, catalog, object.integer());
  if (fork == "fsm" || fork == "vm" || fork == "init") return MeasuredRanges(std::in_place);
  return SqlError(sqlstate::kInvalidParameter, "invalid fork name");
}

}  // namespace

Task<absl::StatusOr<Datum>> CallSizeFunction(LoopShared* database, std::string name, Row arguments,
                                             const SessionFacts* session) {
  CO_ASSIGN_OR_RETURN(const MeasuredRanges ranges, RangesToMeasure(name, arguments, *session));
  if (!ranges) co_return Datum();
  const std::unique_ptr<txn::ReadOnly> reads =
      database->gateway().BeginReadOnly(txn::ReadBound::Strong());
  uint64_t total = 0;
  for (const txn::KeyRange& range : *ranges) {
    CO_ASSIGN_OR_RETURN(const uint64_t bytes,
                        co_await BytesIn(reads.get(), database->options().row_counter, range));
    total += bytes;
  }
  co_return Datum(static_cast<int64_t>(total));
}

}  // namespace sql

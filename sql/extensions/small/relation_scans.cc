// The extensions pgstattuple and pg_prewarm. Their functions read all committed rows of a table, or
// all entries of an index, without locks. Bytes count as in sizes.cc.
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/expression/casts/casts.h"
#include "sql/engine/expression/functions/objects/object_lookup.h"
#include "sql/engine/expression/functions/objects/object_text.h"
#include "sql/engine/frame/frame.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/rows/row_codec.h"
#include "sql/engine/types/error.h"
#include "sql/extensions/small/extension.h"
#include "txn/gateway/snapshots/range_reader.h"

namespace sql::relation_scans {
namespace {

using runtime::Task;

struct Totals {
  int64_t rows = 0;
  int64_t bytes = 0;

  // PostgreSQL's functions count in pages of 8 kB.
  int64_t pages() const { return (bytes + 8191) / 8192; }
};

// `relation` is a regclass or a name.
absl::StatusOr<CatalogObject> StoredRelation(const Frame& frame, Datum relation) {
  if (relation.kind() == Datum::Kind::kText) {
    ASSIGN_OR_RETURN(relation, ReadText({TypeId::kRegclass}, relation.text(), {.session = &frame}));
  }
  CatalogObject found = FindObject(frame.catalog(), static_cast<uint32_t>(relation.integer()));
  if (!IsInPgClass(found) || found.table->kind != Object::Kind::kStored ||
      found.table->partitioning || found.table->database != frame.catalog().scope().database) {
    return SqlError(sqlstate::kWrongObjectType,
                    "the relation is not a table or an index that stores rows");
  }
  if (found.index == nullptr) found.index = &found.table->primary();
  return found;
}

Task<absl::StatusOr<Totals>> ReadWhole(Frame* frame, Datum relation) {
  // NOLINTNEXTLINE(performance-unnecessary-copy-initialization): it outlives the waits below.
  const std::shared_ptr<const Catalog> catalog = frame->visible_catalog();
  CO_ASSIGN_OR_RETURN(const CatalogObject found, StoredRelation(*frame, std::move(relation)));
  const IndexCodec codec(*catalog, *found.table, *found.index);
  const std::unique_ptr<txn::ReadOnly> reads =
      frame->session().database.gateway().BeginReadOnly(txn::ReadBound::Strong());
  Totals totals;
  for (txn::RangeReader reader(reads.get(), {.range = codec.All()}); !reader.done();) {
    CO_ASSIGN_OR_RETURN(const std::vector<txn::ScannedRow> page, co_await reader.Next());
    for (const txn::ScannedRow& row : page) {
      if (!found.index->inverted && !codec.Has(row.key)) continue;  // It is interleaved.
      ++totals.rows;
      totals.bytes += std::ssize(row.key) + std::ssize(row.value);
    }
  }
  co_return totals;
}

// Rows have no free space between them. A scan sees no old versions, so their figures are null.
Task<absl::StatusOr<Datum>> DescribeRows(const Function* self, Row arguments, Frame* frame) {
  CO_ASSIGN_OR_RETURN(const Totals totals, co_await ReadWhole(frame, arguments[0]));
  const Datum bytes(totals.bytes), percent(totals.rows > 0 ? 100.0 : 0.0), unknown;
  Row fields = {bytes, Datum(totals.rows), bytes, percent, unknown, unknown, unknown};
  fields.insert(fields.end(), {Datum(int64_t{0}), Datum(0.0)});
  if (self->name == "pgstattuple_approx") fields.insert(fields.begin() + 1, percent);
  co_return Datum(Record{self->result, std::move(fields)});
}

Task<absl::StatusOr<Datum>> CountPages(const Function*, Row arguments, Frame* frame) {
  CO_ASSIGN_OR_RETURN(const Totals totals, co_await ReadWhole(frame, arguments[0]));
  co_return Datum(totals.pages());
}

absl::Status CheckPrewarm(const Frame& frame, const Row& arguments) {
  for (size_t i = 0; i < arguments.size(); ++i) {
    if (i >= 3 && !arguments[i].is_null()) return NotSupported("a range of blocks in pg_prewarm()");
    if (i < 3 && arguments[i].is_null())
      return SqlError(sqlstate::kInvalidParameter, "the relation, mode and fork cannot be null");
  }
  const std::string mode = arguments.size() > 1 ? arguments[1].text() : "buffer";
  if (mode != "buffer" && mode != "read" && mode != "prefetch")
    return SqlError(sqlstate::kInvalidParameter, "the mode must be buffer, read or prefetch");
  if (arguments.size() > 2 && arguments[2].text() != "main")
    return SqlError(sqlstate::kInvalidParameter, "a relation has only the fork main");
  ASSIGN_OR_RETURN(const CatalogObject found, StoredRelation(frame, arguments[0]));
  return Rights(frame.catalog()).Require(*found.table, privilege::kSelect);
}

Task<absl::StatusOr<Datum>> Prewarm(const Function* self, Row arguments, Frame* frame) {
  CO_RETURN_IF_ERROR(CheckPrewarm(*frame, arguments));
  co_return co_await CountPages(self, std::move(arguments), frame);
}

constexpr unsigned kCounts = kRecorded | kForSuperusers;
constexpr FunctionEntry kPgstattuple[] = {
    {"pgstattuple(relname text) table_len int8, tuple_count int8, tuple_len int8, "
     "tuple_percent float8, dead_tuple_count int8, dead_tuple_len int8, dead_tuple_percent float8, "
     "free_space int8, free_percent float8",
     DescribeRows, kCounts},
    {"pgstattuple(reloid regclass) table_len int8, tuple_count int8, tuple_len int8, "
     "tuple_percent float8, dead_tuple_count int8, dead_tuple_len int8, dead_tuple_percent float8, "
     "free_space int8, free_percent float8",
     DescribeRows, kCounts},
    {"pgstattuple_approx(reloid regclass) table_len int8, scanned_percent float8, "
     "approx_tuple_count int8, approx_tuple_len int8, approx_tuple_percent float8, "
     "dead_tuple_count int8, dead_tuple_len int8, dead_tuple_percent float8, "
     "approx_free_space int8, approx_free_percent float8",
     DescribeRows, kCounts},
    {"pg_relpages(relname text) int8", CountPages, kCounts},
    {"pg_relpages(relname regclass) int8", CountPages, kCounts},
};
constexpr FunctionEntry kPrewarm[] = {
    {"pg_prewarm(relation regclass, mode text = buffer, fork text = main, first_block int8?, "
     "last_block int8?) int8",
     Prewarm, kRecorded | kTakesNulls}};

}  // namespace
}  // namespace sql::relation_scans

sql::FunctionEntries sql::PgstattupleFunctions() { return relation_scans::kPgstattuple; }
sql::FunctionEntries sql::PrewarmFunctions() { return relation_scans::kPrewarm; }

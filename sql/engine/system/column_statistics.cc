// pg_stats: the planner's statistics. They contain values, so a user sees only those of the columns
// that the user may read, and none of a table whose policies apply to the user.
#include <cmath>
#include <utility>
#include <vector>

#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/frame/frame.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/frame/shared/stored_statistics.h"
#include "sql/engine/system/system_tables.h"
#include "sql/engine/views/catalog_rows.h"

namespace sql {

namespace {

Datum AsReal(double number) { return Datum(static_cast<double>(static_cast<float>(number))); }

// Returns the text of an array of the values, or null if there are none.
Datum ListedValues(const Type& type, Row values, const FormatOptions& format) {
  if (values.empty()) return Datum();
  for (Datum& value : values) value = Datum(ToText(type, value, format));
  return Datum(ToText(ArrayTypeOf(kTextType), Datum(Array{std::move(values)}), format));
}

void AddColumnStatisticsRow(const Table& table, const Column& column, const TableStatistics& all,
                            const FormatOptions& format, ViewRows* rows) {
  const ColumnStatistics& own = *all.Of(column);
  Row common;
  Array shares;
  for (const auto& [value, share] : own.common) {
    common.push_back(value);
    shares.elements.push_back(AsReal(share));
  }
  const bool has_order = !own.common.empty() || !own.bounds.empty();
  rows->AddNulls();
  rows->Amend({{"schemaname", Text(table.schema)},
               {"tablename", Text(table.name)},
               {"attname", Text(column.name)},
               {"inherited", Datum(false)},
               {"null_frac", AsReal(own.null_share)},
               {"avg_width", Number(std::lround(own.width))},
               {"n_distinct",
                AsReal(own.distinct > all.rows / 10 ? -own.distinct / all.rows : own.distinct)},
               {"most_common_vals", ListedValues(column.type, std::move(common), format)},
               {"most_common_freqs", own.common.empty() ? Datum() : Datum(std::move(shares))},
               {"histogram_bounds", ListedValues(column.type, own.bounds, format)},
               {"correlation", has_order ? AsReal(own.correlation) : Datum()}});
}

runtime::Task<absl::Status> FillColumnStatistics(Frame* frame, ViewRows* rows) {
  LoopShared& database = frame->session().database;
  // NOLINTNEXTLINE(performance-unnecessary-copy-initialization): it must outlast the wait.
  const std::shared_ptr<const Catalog> catalog = frame->visible_catalog();
  const Rights rights(*catalog);
  StatisticsByTable known;
  for (const Table* const table : rows->ListedObjects()) {
    if (table->kind == Table::Kind::kStored && !rights.IsSubjectToPolicies(*table))
      known[table->id] = database.sizes().StatisticsOf(table->id);
  }
  CO_ASSIGN_OR_RETURN(
      known, co_await LoadStatistics(&database.gateway(), {}, catalog.get(), std::move(known)));
  for (const auto& [id, statistics] : known) {
    const Table& table = *catalog->FindTable(id);
    if (statistics == nullptr || !statistics->Describe(table)) continue;
    for (const Column& column : table.columns) {
      if (!column.hidden && statistics->Of(column) != nullptr &&
          rights.HasOnColumn(table, &column, privilege::kSelect))
        AddColumnStatisticsRow(table, column, *statistics, frame->format(), rows);
    }
  }
  co_return absl::OkStatus();
}

// clang-format off
constexpr SystemView kColumnStatisticsViews[] = {
    {12421, "pg_catalog", "pg_stats",
     "schemaname name, tablename name, attname name, inherited bool, null_frac float4, "
     "avg_width int4, n_distinct float4, most_common_vals text, most_common_freqs float4[], "
     "histogram_bounds text, correlation float4, most_common_elems text, "
     "most_common_elem_freqs float4[], elem_count_histogram float4[]",
     FillColumnStatistics, 0, {{"tablename", ObjectsNamed}}, runtime::Level::k2},
};
// clang-format on

}  // namespace

SystemViews ColumnStatisticsViews() { return kColumnStatisticsViews; }

}  // namespace sql

#include "sql/engine/frame/shared/stored_statistics.h"

#include <bit>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/rows/column_coding.h"
#include "sql/engine/types/value_coding.h"
#include "storage/coding.h"
#include "txn/gateway/snapshots/range_reader.h"

namespace sql {

using runtime::Task;

namespace {

constexpr uint64_t kStampsEnd = uint64_t{1} << 32;

txn::Key StampKey(TableId table) { return SystemKey(SystemRows::kStatistics, table.value()); }
txn::Key StatisticsKey(TableId table) {
  return SystemKey(SystemRows::kStatistics, kStampsEnd + table.value());
}

void AppendFigure(double figure, std::string* out) {
  storage::AppendFixed64(std::bit_cast<uint64_t>(figure), out);
}
double TakeFigure(storage::Decoder* in) { return std::bit_cast<double>(in->TakeFixed64()); }

void AppendListedValue(const Type& type, const Datum& value, std::string* out) {
  ColumnWriter writer;
  writer.Append(ColumnId(1), type, value);
  storage::AppendBytes(writer.Take(), out);
}
absl::StatusOr<Datum> TakeListedValue(const Type& type, storage::Decoder* in) {
  ColumnReader reader(in->TakeBytes());
  if (!reader.Next()) return absl::DataLossError("a value in the statistics of a table is damaged");
  return reader.Take(type);
}

std::string StoredTypeOf(const Type& type) {
  std::string bytes;
  AppendType(type, &bytes);
  return bytes;
}

std::string EncodeColumnStatistics(const ColumnStatistics& column) {
  std::string out;
  storage::AppendVarint(column.column.value(), &out);
  storage::AppendBytes(StoredTypeOf(column.type), &out);
  for (const double figure : {column.null_share, column.width, column.distinct, column.correlation})
    AppendFigure(figure, &out);
  storage::AppendVarint(column.common.size(), &out);
  for (const ColumnStatistics::Common& common : column.common) {
    AppendListedValue(column.type, common.value, &out);
    AppendFigure(common.share, &out);
  }
  storage::AppendVarint(column.bounds.size(), &out);
  for (const Datum& bound : column.bounds) AppendListedValue(column.type, bound, &out);
  return out;
}

// Skips a column that has been dropped or has another type now.
absl::Status AddColumnStatistics(absl::string_view bytes, const Table& table,
                                 TableStatistics* statistics) {
  storage::Decoder in(bytes);
  const ColumnId id(static_cast<uint32_t>(in.TakeVarint()));
  const std::optional<size_t> position = table.FindColumn(id);
  if (!position || in.TakeBytes() != StoredTypeOf(table.columns[*position].type))
    return absl::OkStatus();
  ColumnStatistics column{.column = id, .type = table.columns[*position].type};
  for (double* const figure :
       {&column.null_share, &column.width, &column.distinct, &column.correlation})
    *figure = TakeFigure(&in);
  for (uint64_t left = in.TakeVarint(); left > 0; --left) {
    ASSIGN_OR_RETURN(Datum value, TakeListedValue(column.type, &in));
    column.common.push_back({std::move(value), TakeFigure(&in)});
  }
  for (uint64_t left = in.TakeVarint(); left > 0; --left) {
    ASSIGN_OR_RETURN(column.bounds.emplace_back(), TakeListedValue(column.type, &in));
  }
  statistics->columns.push_back(std::move(column));
  return in.Finish("the statistics of a column");
}

std::string EncodeStamp(const TableStatistics& statistics) {
  std::string out;
  storage::AppendFixed64(static_cast<uint64_t>(statistics.gathered.nanoseconds()), &out);
  return out;
}
runtime::Timestamp TakeStamp(storage::Decoder* in) {
  return runtime::Timestamp(static_cast<int64_t>(in->TakeFixed64()));
}

std::string EncodeStatistics(const TableStatistics& statistics) {
  std::string out = EncodeStamp(statistics);
  storage::AppendVarint(statistics.primary.value(), &out);
  out.push_back(statistics.automatic ? 1 : 0);
  AppendFigure(statistics.rows, &out);
  storage::AppendVarint(statistics.columns.size(), &out);
  for (const ColumnStatistics& column : statistics.columns)
    storage::AppendBytes(EncodeColumnStatistics(column), &out);
  storage::AppendVarint(statistics.prefixes.size(), &out);
  for (const TableStatistics::Prefix& prefix : statistics.prefixes) {
    storage::AppendVarint(prefix.columns.size(), &out);
    for (const ColumnId column : prefix.columns) storage::AppendVarint(column.value(), &out);
    AppendFigure(prefix.distinct, &out);
  }
  // Row files exist only at level 3, so no earlier release reads this.
  if (statistics.share_in_files > 0) AppendFigure(statistics.share_in_files, &out);
  return out;
}

absl::StatusOr<StatisticsPtr> DecodeStatistics(absl::string_view bytes, const Table& table) {
  storage::Decoder in(bytes);
  TableStatistics statistics;
  statistics.gathered = TakeStamp(&in);
  statistics.primary = IndexId(static_cast<uint32_t>(in.TakeVarint()));
  statistics.automatic = in.TakeByte() != 0;
  statistics.rows = TakeFigure(&in);
  for (uint64_t left = in.TakeVarint(); left > 0 && !in.failed(); --left)
    RETURN_IF_ERROR(AddColumnStatistics(in.TakeBytes(), table, &statistics));
  for (uint64_t left = in.TakeVarint(); left > 0 && !in.failed(); --left) {
    TableStatistics::Prefix& prefix = statistics.prefixes.emplace_back();
    for (uint64_t more = in.TakeVarint(); more > 0 && !in.failed(); --more)
      prefix.columns.emplace_back(static_cast<uint32_t>(in.TakeVarint()));
    prefix.distinct = TakeFigure(&in);
  }
  if (!in.at_end()) statistics.share_in_files = TakeFigure(&in);
  RETURN_IF_ERROR(in.Finish("the statistics of a table"));
  return std::make_shared<const TableStatistics>(std::move(statistics));
}

// Null statistics are deleted.
Task<absl::Status> WriteStatistics(const StatisticsByTable* all, txn::Transaction* transaction) {
  for (const auto& [table, statistics] : *all) {
    if (statistics == nullptr) {
      CO_RETURN_IF_ERROR(transaction->Delete(StampKey(table)));
      CO_RETURN_IF_ERROR(transaction->Delete(StatisticsKey(table)));
    } else {
      CO_RETURN_IF_ERROR(transaction->Put(StampKey(table), EncodeStamp(*statistics)));
      CO_RETURN_IF_ERROR(transaction->Put(StatisticsKey(table), EncodeStatistics(*statistics)));
    }
  }
  co_return absl::OkStatus();
}

}  // namespace

Task<absl::Status> StoreStatistics(txn::Gateway* gateway, StatisticsByTable statistics) {
  if (statistics.empty()) co_return absl::OkStatus();
  co_return (co_await gateway->Run(std::bind_front(&WriteStatistics, &statistics))).status();
}

Task<absl::StatusOr<StatisticsByTable>> LoadStatistics(txn::Gateway* gateway, txn::ReadBound bound,
                                                       const Catalog* catalog,
                                                       StatisticsByTable known) {
  if (known.empty()) co_return known;
  std::vector<txn::Key> keys;
  keys.reserve(known.size());
  for (const auto& [table, statistics] : known) keys.push_back(StampKey(table));
  const std::unique_ptr<txn::ReadOnly> reads = gateway->BeginReadOnly(bound);
  CO_ASSIGN_OR_RETURN(const txn::Values stamps, co_await reads->Get(std::move(keys)));
  size_t next = 0;
  // `known` is local, so its iterators outlast the waits.
  for (auto& entry : known) {
    auto& [table, statistics] = entry;
    const std::optional<std::string>& stamp = stamps[next++];
    if (!stamp) continue;
    storage::Decoder in(*stamp);
    if (statistics != nullptr && TakeStamp(&in) <= statistics->gathered) continue;
    CO_ASSIGN_OR_RETURN(const txn::Values values,
                        co_await reads->Get(std::vector<txn::Key>(1, StatisticsKey(table))));
    if (!values[0]) continue;
    CO_ASSIGN_OR_RETURN(statistics, DecodeStatistics(*values[0], *catalog->FindTable(table)));
  }
  co_return known;
}

Task<absl::Status> SweepStatistics(txn::Gateway* gateway, std::shared_ptr<const Catalog> catalog,
                                   runtime::Timestamp before) {
  const std::unique_ptr<txn::ReadOnly> reads = gateway->BeginReadOnly({});
  txn::RangeReader stamps(reads.get(),
                          {.range = {StampKey(TableId(0)), StatisticsKey(TableId(0))}});
  while (!stamps.done()) {
    CO_ASSIGN_OR_RETURN(const std::vector<txn::ScannedRow> page, co_await stamps.Next());
    StatisticsByTable gone;
    for (const txn::ScannedRow& row : page) {
      uint64_t id = 0;
      for (const char byte : row.key.substr(row.key.size() - 4))
        id = id << 8 | static_cast<uint8_t>(byte);
      storage::Decoder in(row.value);
      if (catalog->FindTable(TableId(id)) == nullptr && TakeStamp(&in) < before)
        gone[TableId(id)] = nullptr;
    }
    CO_RETURN_IF_ERROR(co_await StoreStatistics(gateway, std::move(gone)));
  }
  co_return absl::OkStatus();
}

}  // namespace sql

// Fuzzes the row decoder. Any input must yield an error, or a row that survives a round trip.
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "runtime/base/check.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/catalog/records/catalog_records.h"
#include "sql/engine/rows/row_codec.h"

namespace {

using sql::Column;
using sql::ColumnId;
using sql::Datum;
using sql::Index;
using sql::IndexId;
using sql::Table;
using sql::Type;
using sql::TypeId;

// Builds a table with a column of every type. The first five are key columns.
Table MakeTable() {
  const std::vector<Type> types = {{TypeId::kBigint},
                                   {TypeId::kNumeric},
                                   {TypeId::kText},
                                   {TypeId::kInterval},
                                   {.id = TypeId::kBpchar, .modifier = 9},
                                   {TypeId::kBoolean},
                                   {TypeId::kDouble},
                                   {TypeId::kUuid},
                                   {TypeId::kNumeric},
                                   {TypeId::kInterval},
                                   {.id = TypeId::kNumeric, .array = true}};
  Table table{{.id = sql::TableId(20'000), .name = "t"}, {}};
  for (const Type& type : types) {
    const auto id = static_cast<uint32_t>(table.columns.size() + 1);
    table.columns.push_back({.id = ColumnId(id), .name = "c", .type = type});
  }
  table.indexes = {{.id = IndexId(1), .name = "rows", .unique = true, .columns = {{0}, {1}}},
                   {.id = IndexId(2),
                    .name = "unique",
                    .unique = true,
                    .columns = {{2, {.descending = true}}, {3}, {4}},
                    .include = {8}}};
  return table;
}

void ReadRow(const sql::IndexCodec& codec, const Table& table, absl::string_view key,
             absl::string_view value) {
  std::vector<size_t> columns;
  for (size_t i = 0; i < table.columns.size(); ++i) columns.push_back(i);
  const auto row = codec.Decode(key, value, columns);
  if (!row.ok() || !*row) return;
  const sql::StoredRow stored = codec.Encode(**row);
  const auto again = codec.Decode(stored.key, stored.value, columns);
  CHECK(again.ok() && *again) << again.status();
  CHECK(codec.Encode(**again) == stored);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  static const Table* const table = new Table(MakeTable());
  static const sql::Catalog* const catalog = new sql::Catalog(1, {});
  const absl::string_view input(reinterpret_cast<const char*>(data), size);
  if (input.size() < 2) return 0;
  const Index& index = table->indexes[static_cast<uint8_t>(input[0]) % 2];
  const sql::IndexCodec codec(*catalog, *table, index);
  const size_t key = std::min<size_t>(static_cast<uint8_t>(input[1]), input.size() - 2);
  ReadRow(codec, *table, codec.All().start + std::string(input.substr(2, key)),
          input.substr(2 + key));
  const auto decoded = sql::DecodeTable(input);
  if (decoded.ok()) CHECK(sql::DecodeTable(sql::EncodeObject(*decoded)).ok());
  return 0;
}

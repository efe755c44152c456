// Fuzzes the reading of SQL columns from the blocks of row files, behind their checksums.
//
// The input has rows with semicolons between them, and bars between their values. Their columns
// must come back from a file. Then the input chooses bytes to forge: in the rows, and in the block.
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_split.h"
#include "runtime/base/check.h"
#include "runtime/base/random.h"
#include "runtime/base/threshold.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/rows/block_decoder.h"
#include "sql/engine/rows/row_codec.h"
#include "sql/engine/rows/sql_cutter.h"
#include "sql/engine/types/format.h"
#include "tests/fuzz/fuzz_target.h"
#include "tests/storage/row_file_rig.h"

namespace sql {
namespace {

// The first two columns are the key.
Table MakeTable() {
  const std::vector<Type> types = {
      {TypeId::kBigint},  {TypeId::kText},   {TypeId::kInteger},
      {TypeId::kNumeric}, {TypeId::kDouble}, {TypeId::kBoolean},
      {TypeId::kText},    {TypeId::kDate},   {.id = TypeId::kInteger, .array = true}};
  Table table{{.id = TableId(20'000), .name = "t"}, {}};
  for (const Type& type : types) {
    const auto id = static_cast<uint32_t>(table.columns.size() + 1);
    table.columns.push_back({.id = ColumnId(id), .name = "c", .type = type});
  }
  table.indexes = {{.id = IndexId(1), .name = "rows", .unique = true, .columns = {{0}, {1}}}};
  return table;
}

class ColumnReader {
 public:
  // A value that its type refuses becomes NULL.
  storage::FileRows Encode(const std::string& input) const {
    storage::FileRows rows;
    for (const absl::string_view line : absl::StrSplit(input, ';')) {
      const std::vector<absl::string_view> texts = absl::StrSplit(line, '|');
      Row row(table_.columns.size());
      for (size_t i = 0; i < row.size() && i < texts.size(); ++i) {
        if (FromBinary(kTextType, texts[i]).ok())
          row[i] = FromText(table_.columns[i].type, texts[i], {}).value_or(Datum());
      }
      if (row[0].is_null() || row[1].is_null()) continue;
      StoredRow stored = codec_.Encode(row);
      rows[stored.key] = {storage::kNoTimestamp, std::move(stored.value)};
    }
    return rows;
  }

  // If the rows are `sound`, every read must succeed, and agree with the decoder of rows.
  void ReadFile(const storage::RowFile& file, bool sound) const {
    for (size_t i = 0; i < file.blocks().size(); ++i) {
      const auto block = file.ReadBlock(i, storage::BlockCaching::kLeave);
      if (!Succeeds(block.status(), sound)) continue;
      for (size_t section = 0; section < (*block)->outline().sections().size(); ++section)
        ReadSection(**block, section, sound);
    }
  }

 private:
  static bool Succeeds(const absl::Status& status, bool sound) {
    CHECK(status.ok() || !sound) << status;
    return status.ok();
  }

  void ReadSection(const storage::RowBlock& block, size_t number, bool sound) const {
    const storage::SectionOutline& section = block.outline().sections()[number];
    std::vector<uint16_t> positions;
    if (decoder_.ShareOf(section) == BlockDecoder::Share::kNone ||
        !Succeeds(decoder_.Select(block, section, &positions), sound)) {
      return;
    }
    for (size_t column = 0; column < table_.columns.size(); ++column) {
      Succeeds(ReadList(block, section, column), sound);
      Row datums(section.rows);
      Succeeds(decoder_.ReadDatums(block, section, column, positions, datums.data()), sound);
      if (!sound) continue;
      for (const uint16_t position : positions)
        Compare(block, block.RowAt(number, position), column, datums[position]);
    }
  }

  absl::Status ReadList(const storage::RowBlock& block, const storage::SectionOutline& section,
                        size_t column) const {
    const ColumnShape::Kind kind = decoder_.ShapeOf(section, column).kind;
    std::vector<uint8_t> nulls(section.rows);
    if (kind == ColumnShape::Kind::kDatums) return absl::OkStatus();
    if (kind == ColumnShape::Kind::kStrings) {
      std::vector<absl::string_view> strings(section.rows);
      return decoder_.ReadStrings(block, section, column, strings.data(), nulls.data());
    }
    std::vector<int64_t> numbers(section.rows);
    return decoder_.ReadNumbers(block, section, column, numbers.data(), nulls.data());
  }

  void Compare(const storage::RowBlock& block, size_t row, size_t column, const Datum& read) const {
    std::string key;
    std::string value;
    const Datum expected =
        (**codec_.Decode(*block.ReadKey(row, &key), *block.ReadValue(row, &value), {column}))[0];
    const Type& type = table_.columns[column].type;
    CHECK(read.is_null() == expected.is_null()) << column;
    CHECK(read.is_null() || ToText(type, read, {}) == ToText(type, expected, {})) << column;
  }

  const Catalog catalog_{1, {}};
  const Table table_ = MakeTable();
  const IndexCodec codec_{catalog_, table_, table_.indexes[0]};
  const BlockDecoder decoder_{&codec_};
};

void TryAsRows(const std::string& input) {
  static const auto* const reader = new ColumnReader();
  storage::FileRows rows = reader->Encode(input);
  std::erase_if(
      rows, [](const auto& row) { return !storage::FitsInRowFile(row.first, row.second.value); });
  if (rows.empty()) return;
  runtime::Random random(storage::Crc32c(input));
  const runtime::SmallThresholds small_pages(random.Next());
  const auto build = [&rows, format = storage::kFileFormats[random.Next() % 2]] {
    return storage::MustOpenRowFile(storage::BuildRowFile(rows, {.cutter = &SqlCutter()}, format));
  };
  const auto file = build();
  reader->ReadFile(*file, /*sound=*/true);

  const auto forge = [&random](std::string* bytes) {
    if (!bytes->empty()) (*bytes)[random.Next() % bytes->size()] = static_cast<char>(random.Next());
  };
  storage::BlockBytes block = storage::UnsealedBlock(*file, 0);
  for (int i = 0; i < 3; ++i) {
    forge(random.Chance(0.6) ? &block.head : &block.body);
    if (const auto forged = storage::ForgeRowFile(block)) reader->ReadFile(*forged, false);
    const auto at = static_cast<std::ptrdiff_t>(random.Next() % rows.size());
    forge(&std::next(rows.begin(), at)->second.value);
    reader->ReadFile(*build(), /*sound=*/false);
  }
}

}  // namespace
}  // namespace sql

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  sql::TryAsRows(std::string(data, data + size));
  return 0;
}

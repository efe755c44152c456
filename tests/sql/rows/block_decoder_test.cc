// Tests that SQL rows survive row files, and that their columns equal those of the row decoder.
#include "sql/engine/rows/block_decoder.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <bit>
#include <set>

#include "absl/strings/str_cat.h"
#include "sql/engine/rows/column_coding.h"
#include "sql/engine/rows/sql_cutter.h"
#include "sql/engine/types/numbers/decimal.h"
#include "sql/engine/types/text/blanks.h"
#include "tests/sql/rows/random_rows.h"
#include "tests/storage/row_file_rig.h"
#include "tests/trials.h"
#include "txn/kernel/stamp.h"

namespace sql {
namespace {

using Share = BlockDecoder::Share;
using ShapeKind = ColumnShape::Kind;
using storage::FileRows;
using storage::RowBlock;
using storage::SectionOutline;
using ::testing::ElementsAre;

void PutFileRow(const IndexCodec& codec, const Row& row, FileRows* rows) {
  StoredRow stored = codec.Encode(row);
  (*rows)[stored.key] = {storage::kNoTimestamp, std::move(stored.value)};
}

// Builds a file, and checks that it has exactly these rows.
std::vector<std::shared_ptr<const RowBlock>> BlocksOf(const FileRows& rows,
                                                      storage::RowFileBuilder::Options options = {
                                                          &SqlCutter()}) {
  const auto file = storage::MustOpenRowFile(BuildRowFile(rows, options));
  EXPECT_TRUE(file->Verify().ok());
  EXPECT_TRUE(*ScanRowFile(*file) == rows);
  std::vector<std::shared_ptr<const RowBlock>> blocks;
  blocks.reserve(file->blocks().size());
  for (size_t i = 0; i < file->blocks().size(); ++i)
    blocks.push_back(*file->ReadBlock(i, storage::BlockCaching::kLeave));
  return blocks;
}

Datum DatumOfNumber(const ColumnShape& shape, int64_t number) {
  if (shape.kind == ShapeKind::kDoubles) return Datum(std::bit_cast<double>(number));
  EXPECT_TRUE(number >= shape.min && number <= shape.max) << number;
  if (shape.kind == ShapeKind::kScaled) return Datum(Decimal::FromScaled(number, shape.scale));
  return shape.kind == ShapeKind::kBooleans ? Datum(number == 1) : Datum(number);
}

// `expected` has the column's value for each of `positions`.
void ExpectColumnEquals(const BlockDecoder& decoder, const RowBlock& block,
                        const SectionOutline& section, size_t column, const Type& type,
                        const std::vector<uint16_t>& positions, const Row& expected) {
  const ColumnShape shape = decoder.ShapeOf(section, column);
  Row datums(section.rows, Datum("left over"));
  std::vector<int64_t> numbers(section.rows, 77);
  std::vector<absl::string_view> strings(section.rows, "left over");
  std::vector<uint8_t> nulls(section.rows, 77);
  ASSERT_TRUE(decoder.ReadDatums(block, section, column, positions, datums.data()).ok());
  if (shape.kind == ShapeKind::kStrings) {
    ASSERT_TRUE(decoder.ReadStrings(block, section, column, strings.data(), nulls.data()).ok());
  } else if (shape.kind != ShapeKind::kDatums) {
    ASSERT_TRUE(decoder.ReadNumbers(block, section, column, numbers.data(), nulls.data()).ok());
  }
  for (size_t i = 0; i < positions.size(); ++i) {
    const size_t at = positions[i];
    const Datum& value = expected[i];
    ASSERT_EQ(Shown(type, datums[at]), Shown(type, value));
    ASSERT_TRUE(value.is_null() ? shape.may_have_nulls : shape.may_have_values);
    if (shape.kind == ShapeKind::kDatums) continue;
    ASSERT_EQ(nulls[at], value.is_null() ? 1 : 0);
    if (value.is_null()) {
      ASSERT_TRUE(shape.kind == ShapeKind::kStrings ? strings[at].empty() : numbers[at] == 0);
    } else if (shape.kind != ShapeKind::kStrings) {
      ASSERT_EQ(Shown(type, DatumOfNumber(shape, numbers[at])), Shown(type, value));
    } else {
      ASSERT_EQ(strings[at],
                type.id == TypeId::kBpchar ? WithoutBlanks(value.text()) : value.text());
    }
  }
}

// Compares all columns of the index with IndexCodec::Decode(), and collects their kinds.
void ExpectBlockDecodes(const Table& table, const IndexCodec& codec, const RowBlock& block,
                        std::set<ShapeKind>* kinds = nullptr) {
  const BlockDecoder decoder(&codec);
  for (size_t number = 0; number < block.outline().sections().size(); ++number) {
    const SectionOutline& section = block.outline().sections()[number];
    std::vector<uint16_t> own;
    std::vector<Row> columns(table.columns.size());
    for (size_t position = 0; position < section.rows; ++position) {
      std::array<std::string, 2> buffers;
      const absl::string_view key = *block.ReadKey(block.RowAt(number, position), buffers.data());
      const absl::string_view value = *block.ReadValue(block.RowAt(number, position), &buffers[1]);
      if (!codec.Has(key)) continue;
      own.push_back(static_cast<uint16_t>(position));
      for (size_t i = 0; i < columns.size(); ++i)
        columns[i].push_back((**codec.Decode(key, value, {i}))[0]);
    }
    std::vector<uint16_t> selected = {77};
    ASSERT_TRUE(decoder.Select(block, section, &selected).ok());
    ASSERT_EQ(selected, own);
    for (size_t i = 0; i < columns.size() && !own.empty(); ++i) {
      SCOPED_TRACE(i);
      ExpectColumnEquals(decoder, block, section, i, table.columns[i].type, own, columns[i]);
      if (kinds != nullptr) kinds->insert(decoder.ShapeOf(section, i).kind);
    }
  }
}

void AddRandomColumn(bool with_default, runtime::Random* random, Table* table) {
  const Type& type = KeyTypes()[random->Next() % KeyTypes().size()];
  table->columns.push_back({.id = table->next_column,
                            .name = "added",
                            .type = type,
                            .missing = with_default ? RandomDatum(type, random) : Datum()});
  table->next_column = ColumnId(table->next_column.value() + 1 + (random->Next() % 30));
}

TEST(BlockDecoder, AgreesWithTheRowDecoderOnRandomTables) {
  const Catalog none(1, {});
  std::set<ShapeKind> kinds;
  for (uint64_t seed = 1; seed <= tests::Trials(150); ++seed) {
    SCOPED_TRACE(seed);
    runtime::Random random(seed);
    Table table = RandomTable(&random);
    FileRows rows;
    // Between the rounds the table gains columns and loses one, so its rows are ragged.
    for (int round = 0; round < 3; ++round) {
      for (int i = 0; i < 3; ++i) AddRandomColumn(round > 0, &random, &table);
      if (round == 2) table.columns.erase(table.columns.end() - 5);
      for (int64_t left = random.Uniform(0, 10); left > 0; --left) {
        Row row = RandomRow(table, &random);
        if (seed % 10 == 0) std::fill(row.end() - 3, row.end(), Datum());
        for (const Index& index : table.indexes)
          PutFileRow(IndexCodec(none, table, index), row, &rows);
      }
    }
    const storage::RowCutter* const cutter = seed % 15 == 0 ? nullptr : &SqlCutter();
    for (const auto& block : BlocksOf(rows, {cutter, 1 + (random.Next() % 40)})) {
      for (const Index& index : table.indexes)
        ExpectBlockDecodes(table, IndexCodec(none, table, index), *block, &kinds);
    }
    if (HasFailure()) return;
  }
  EXPECT_EQ(kinds.size(), 6);
}

// The first `key_columns` columns are the primary key.
Table TableOfTypes(uint32_t id, const std::vector<Type>& types, size_t key_columns) {
  Table table{{.id = TableId(id), .name = absl::StrCat("t", id)}, {}};
  Index primary{.id = IndexId(1), .name = "pkey", .unique = true, .columns = {}};
  for (uint32_t i = 0; i < types.size(); ++i) {
    table.columns.push_back({.id = ColumnId(i + 1), .name = "c", .type = types[i]});
    if (i < key_columns) primary.columns.push_back({i});
  }
  table.indexes.push_back(std::move(primary));
  return table;
}

std::vector<ShapeKind> KindsOf(const Table& table, const IndexCodec& codec,
                               const SectionOutline& section) {
  std::vector<ShapeKind> kinds(table.columns.size());
  for (size_t i = 0; i < kinds.size(); ++i)
    kinds[i] = BlockDecoder(&codec).ShapeOf(section, i).kind;
  return kinds;
}

TEST(BlockDecoder, OrdinaryRowsAndEntriesAreSmallAndHaveNumbers) {
  Table table = TableOfTypes(20'000, {kBigintType, kBigintType, {TypeId::kNumeric}, kTextType}, 1);
  table.indexes.push_back({.id = IndexId(2), .name = "a", .columns = {{1, {.descending = true}}}});
  table.indexes.push_back({.id = IndexId(3), .name = "t", .columns = {{3}}});
  table.indexes.push_back({.id = IndexId(4), .name = "u", .unique = true, .columns = {{2}}});
  const ShapeKind integers = ShapeKind::kIntegers;
  const ShapeKind datums = ShapeKind::kDatums;
  const std::vector<ShapeKind> kinds[] = {
      {integers, integers, ShapeKind::kScaled, ShapeKind::kStrings},
      {integers, integers, ShapeKind::kScaled, ShapeKind::kStrings},
      {integers, integers, ShapeKind::kScaled, datums},
      {integers, integers, datums, ShapeKind::kStrings}};
  for (size_t index = 0; index < table.indexes.size(); ++index) {
    SCOPED_TRACE(index);
    const IndexCodec codec(Catalog(1, {}), table, table.indexes[index]);
    FileRows rows;
    for (int64_t i = -500; i < 500; ++i) {
      PutFileRow(codec,
                 {Datum(i), Datum(i * 7919 % 1000), Datum(Decimal::FromScaled((i * 10) + 1, 2)),
                  Datum(std::string(3 + (i & 3), 'x'))},
                 &rows);
    }
    const auto block = BlocksOf(rows).at(0);
    const SectionOutline& section = block->outline().sections().at(0);
    EXPECT_EQ(section.rows, 1000);
    EXPECT_LT(block->outline().layout().bytes, index == 3 ? 12'000 : 3000);
    EXPECT_EQ(BlockDecoder(&codec).ShareOf(section), Share::kAll);
    EXPECT_EQ(KindsOf(table, codec, section), kinds[index]);
    if (index != 3) EXPECT_EQ(BlockDecoder(&codec).ShapeOf(section, 0).min, -500);
    EXPECT_EQ(BlockDecoder(&codec).ShapeOf(section, 0).max, 499);
    ExpectBlockDecodes(table, codec, *block);
  }
}

// Some of these keys end like a text, as the hidden ids of rows do.
TEST(BlockDecoder, LargeIntegerKeysAreReadByColumn) {
  const Table table = TableOfTypes(20'000, {kBigintType, kBigintType}, 1);
  const IndexCodec codec(Catalog(1, {}), table, table.primary());
  FileRows rows;
  for (int64_t i = 0; i < 500; ++i)
    PutFileRow(codec, {Datum(0x1234'5678'9a11'0001 + (i << 10)), Datum(i)}, &rows);
  const auto block = BlocksOf(rows).at(0);
  EXPECT_EQ(BlockDecoder(&codec).ShareOf(block->outline().sections().at(0)), Share::kAll);
  ExpectBlockDecodes(table, codec, *block);
}

Datum ParentKeyOf(const Type& type, int64_t number, runtime::Random* random) {
  if (type.id == TypeId::kText) return Datum(absl::StrCat("p", number * number));
  if (type.id != TypeId::kUuid) return Datum(number * 1000);
  Uuid uuid{};
  for (uint8_t& byte : uuid) byte = static_cast<uint8_t>(random->Next());
  return Datum(uuid);
}

TEST(BlockDecoder, InterleavedTablesHaveSectionsOfTheirOwn) {
  runtime::Random random(1);
  for (const Type& type : {kBigintType, Type{TypeId::kUuid}, kTextType}) {
    const auto parent = std::make_shared<Table>(TableOfTypes(20'000, {type, kTextType}, 1));
    const auto child =
        std::make_shared<Table>(TableOfTypes(20'001, {type, kBigintType, kBigintType}, 2));
    child->interleave_in = parent->id;
    child->indexes.push_back({.id = IndexId(300), .name = "i", .columns = {{0}, {2}}});
    child->indexes.back().interleave_depth = 1;
    const Catalog catalog(1, {parent, child});
    const IndexCodec codecs[] = {IndexCodec(catalog, *parent, parent->primary()),
                                 IndexCodec(catalog, *child, child->primary()),
                                 IndexCodec(catalog, *child, child->indexes.back())};
    FileRows rows;
    for (int64_t i = 0; i < 40; ++i) {
      const Datum key = ParentKeyOf(type, i, &random);
      PutFileRow(codecs[0], {key, Datum("parent")}, &rows);
      for (int64_t line = 0; line <= i % 3; ++line) {
        for (const size_t index : {1, 2})
          PutFileRow(codecs[index], {key, Datum(line), Datum(i - line)}, &rows);
      }
    }
    const auto block = BlocksOf(rows).at(0);
    const std::vector<SectionOutline>& sections = block->outline().sections();
    ASSERT_EQ(sections.size(), 3);
    for (size_t i = 0; i < 3; ++i) {
      const Table& table = i == 0 ? *parent : *child;
      ExpectBlockDecodes(table, codecs[i], *block);
      ExpectBlockDecodes(table, codecs[i], *BlocksOf(rows, {}).at(0));
      for (size_t j = 0; j < 3 && type.id != TypeId::kText; ++j)
        EXPECT_EQ(BlockDecoder(&codecs[i]).ShareOf(sections[j]),
                  i == j ? Share::kAll : Share::kNone);
    }
    EXPECT_THAT(KindsOf(*child, codecs[1], sections[1]),
                ElementsAre(type.id == TypeId::kBigint ? ShapeKind::kIntegers : ShapeKind::kDatums,
                            ShapeKind::kIntegers, ShapeKind::kIntegers));
  }
}

TEST(BlockDecoder, AnAbsentColumnHasTheDefaultAndANullDoesNot) {
  Table table = TableOfTypes(20'000, {kBigintType}, 1);
  const Catalog none(1, {});
  FileRows rows;
  PutFileRow(IndexCodec(none, table, table.primary()), {Datum(int64_t{1})}, &rows);
  table.columns.push_back(
      {.id = ColumnId(2), .name = "added", .type = kBigintType, .missing = Datum(int64_t{42})});
  const IndexCodec codec(none, table, table.primary());
  PutFileRow(codec, {Datum(int64_t{2}), Datum()}, &rows);
  PutFileRow(codec, {Datum(int64_t{3}), Datum(int64_t{7})}, &rows);
  const auto block = BlocksOf(rows).at(0);
  const SectionOutline& section = block->outline().sections().at(0);
  const BlockDecoder decoder(&codec);
  int64_t numbers[3];
  uint8_t nulls[3];
  ASSERT_TRUE(decoder.ReadNumbers(*block, section, 1, numbers, nulls).ok());
  EXPECT_THAT(numbers, ElementsAre(42, 0, 7));
  EXPECT_THAT(nulls, ElementsAre(0, 1, 0));
  EXPECT_EQ(decoder.ShapeOf(section, 1).min, 7);
  EXPECT_EQ(decoder.ShapeOf(section, 1).max, 42);
}

TEST(BlockDecoder, StampsAndTextsThatLookLikeNumericsKeepTheirValues) {
  const Table table = TableOfTypes(20'000, {kBigintType, {TypeId::kTimestamptz}, kTextType}, 1);
  const IndexCodec codec(Catalog(1, {}), table, table.primary());
  FileRows rows;
  PutFileRow(codec, {Datum(int64_t{1}), Datum(kPendingCommitTimestamp), Datum("\3\2x")}, &rows);
  PutFileRow(codec, {Datum(int64_t{2}), Datum(int64_t{5}), Datum("plain")}, &rows);
  ExpectBlockDecodes(table, codec, *BlocksOf(rows).at(0));
  std::string& value = rows.begin()->second.value;
  value = txn::Stamped(value, runtime::Timestamp(1'700'000'000'000'000'000));
  ExpectBlockDecodes(table, codec, *BlocksOf(rows).at(0));
}

}  // namespace
}  // namespace sql

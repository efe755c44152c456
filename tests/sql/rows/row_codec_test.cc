// Tests that rows and index entries survive encoding and decoding.
#include "sql/engine/rows/row_codec.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <numeric>

#include "sql/engine/catalog/key_space.h"
#include "sql/engine/rows/column_coding.h"
#include "sql/engine/rows/row_family.h"
#include "sql/engine/types/modifier.h"
#include "sql/engine/types/numbers/decimal.h"
#include "tests/sql/rows/random_rows.h"

namespace sql {
namespace {

using ::testing::ElementsAre;
using ::testing::ElementsAreArray;
using ::testing::SizeIs;

std::vector<size_t> AllColumns(const Table& table) {
  std::vector<size_t> columns(table.columns.size());
  std::iota(columns.begin(), columns.end(), 0);
  return columns;
}

Row MustDecode(const IndexCodec& codec, const StoredRow& stored,
               const std::vector<size_t>& wanted) {
  const absl::StatusOr<std::optional<Row>> row = codec.Decode(stored.key, stored.value, wanted);
  EXPECT_TRUE(row.ok()) << row.status();
  EXPECT_TRUE(row.ok() && row->has_value());
  return row.ok() && row->has_value() ? **row : Row(wanted.size());
}

TEST(RowCodec, EveryRowRoundTrips) {
  runtime::Random random(1);
  const Catalog none(1, {});
  for (int i = 0; i < 300; ++i) {
    const Table table = RandomTable(&random);
    const IndexCodec codec(none, table, table.primary());
    const Row row = RandomRow(table, &random);
    const Row back = MustDecode(codec, codec.Encode(row), AllColumns(table));
    ASSERT_THAT(Shown(table, back), ElementsAreArray(Shown(table, row)));
    EXPECT_EQ(codec.Encode(row).key, codec.KeyOf(row));
  }
}

TEST(RowCodec, EntriesLeadToTheirRows) {
  runtime::Random random(2);
  const Catalog none(1, {});
  for (int i = 0; i < 300; ++i) {
    const Table table = RandomTable(&random);
    const IndexCodec rows(none, table, table.primary());
    for (const size_t index : {1, 2}) {
      const IndexCodec codec(none, table, table.indexes[index]);
      const Row row = RandomRow(table, &random);
      const StoredRow entry = codec.Encode(row);
      const absl::StatusOr<storage::Key> key = codec.RowKey(entry.key, entry.value);
      ASSERT_TRUE(key.ok()) << key.status();
      EXPECT_EQ(*key, rows.KeyOf(row));
      const Row back = MustDecode(codec, entry, AllColumns(table));
      for (size_t column = 0; column < row.size(); ++column) {
        const Type& type = table.columns[column].type;
        EXPECT_EQ(Shown(type, back[column]),
                  codec.Covers({column}) ? Shown(type, row[column]) : "NULL");
      }
    }
  }
}

TEST(RowCodec, ADecoderAgreesWithItsCodec) {
  runtime::Random random(3);
  const Catalog none(1, {});
  for (size_t i = 0; i < 900; ++i) {
    const Table table = RandomTable(&random);
    const IndexCodec codec(none, table, table.indexes[i % 3]);
    const StoredRow entry = codec.Encode(RandomRow(table, &random));
    const std::vector<size_t> wanted = {random.Next() % table.columns.size()};
    const Type& type = table.columns[wanted[0]].type;
    const std::string expected = Shown(type, MustDecode(codec, entry, wanted)[0]);
    const RowDecoder decoder(&codec, wanted);
    Row row = {Datum("left over"), Datum(true)};
    ASSERT_TRUE(decoder.Decode(entry.key, entry.value, &row).value_or(false));
    ASSERT_THAT(row, SizeIs(1));
    EXPECT_EQ(Shown(type, row[0]), expected);
    if (decoder.needs_keys()) continue;
    ASSERT_TRUE(decoder.DecodeValue(entry.value, &row).ok());
    EXPECT_EQ(Shown(type, row[0]), expected);
  }
}

TEST(RowCodec, ThePrimaryKeysValuesGiveTheRowsKey) {
  runtime::Random random(4);
  const Catalog none(1, {});
  for (int i = 0; i < 300; ++i) {
    const Table table = RandomTable(&random);
    const IndexCodec codec(none, table, table.primary());
    const Row row = RandomRow(table, &random);
    Row values;
    for (const IndexColumn& key : table.primary().columns) values.push_back(row[key.column]);
    EXPECT_EQ(codec.UniqueKeyOf(values), codec.KeyOf(row));
  }
}

TEST(RowCodec, DecodesRequestedColumnsInAnyOrder) {
  const Table table{
      {.id = TableId(20'000), .name = "t"},
      {.indexes = {{.id = IndexId(1), .name = "t_pkey", .unique = true, .columns = {{0}}}}},
      {{.id = ColumnId(1), .name = "a", .type = kBigintType},
       {.id = ColumnId(2), .name = "b", .type = kTextType},
       {.id = ColumnId(3), .name = "c", .type = kBigintType}}};
  const IndexCodec codec(Catalog(1, {}), table, table.primary());
  const Row back =
      MustDecode(codec, codec.Encode({Datum(int64_t{7}), Datum("x"), Datum(int64_t{9})}), {2, 0});
  ASSERT_THAT(back, SizeIs(2));
  EXPECT_EQ(back[0].integer(), 9);
  EXPECT_EQ(back[1].integer(), 7);
}

// --- Changes of the table ---

TEST(RowCodec, OldRowsStayReadableWhenColumnsAreAddedOrDropped) {
  Table table{{.id = TableId(20'000), .name = "t"},
              {.indexes = {{.id = IndexId(1), .name = "t_pkey", .unique = true, .columns = {{0}}}}},
              {{.id = ColumnId(1), .name = "a", .type = kBigintType},
               {.id = ColumnId(2), .name = "b", .type = kTextType},
               {.id = ColumnId(3), .name = "c", .type = kBigintType}}};
  const Catalog none(1, {});
  const StoredRow stored = IndexCodec(none, table, table.primary())
                               .Encode({Datum(int64_t{7}), Datum("gone"), Datum(int64_t{9})});
  table.columns.erase(table.columns.begin() + 1);
  table.columns.push_back(
      {.id = ColumnId(4), .name = "d", .type = kTextType, .missing = Datum("new")});
  const IndexCodec codec(none, table, table.primary());
  EXPECT_THAT(Shown(table, MustDecode(codec, stored, AllColumns(table))),
              ElementsAre("'7'", "'9'", "'new'"));
  // An explicit null in the added column is not replaced by the value for old rows.
  const StoredRow null = codec.Encode({Datum(int64_t{7}), Datum(int64_t{9}), Datum()});
  EXPECT_THAT(Shown(table, MustDecode(codec, null, AllColumns(table))),
              ElementsAre("'7'", "'9'", "NULL"));
}

// --- Ranges ---

int Place(const Table& table, const IndexColumn& column, const Datum& a, const Datum& b) {
  return CompareForSort(table.columns[column.column].type, column.order, a, b);
}

TEST(RowCodec, RangesContainTheRowsWithinTheirBounds) {
  runtime::Random random(3);
  const Catalog none(1, {});
  for (int i = 0; i < 2000; ++i) {
    const Table table = RandomTable(&random);
    const Index& index = table.indexes[static_cast<size_t>(random.Uniform(0, 2))];
    const IndexCodec codec(none, table, index);
    const Row row = RandomRow(table, &random);
    const Row other = random.Chance(0.3) ? row : RandomRow(table, &random);
    const storage::Key key = codec.KeyOf(row);
    EXPECT_TRUE(codec.All().Contains(key));

    Row prefix;
    bool same = true;
    const auto columns =
        static_cast<size_t>(random.Uniform(0, static_cast<int64_t>(index.columns.size())));
    for (size_t c = 0; c < columns; ++c) {
      prefix.push_back(other[index.columns[c].column]);
      same &= Place(table, index.columns[c], row[index.columns[c].column], prefix.back()) == 0;
    }
    EXPECT_EQ(codec.WithPrefix(prefix).Contains(key), same);
    if (columns == index.columns.size()) continue;

    const IndexColumn& next = index.columns[columns];
    const Datum& value = row[next.column];
    std::optional<IndexCodec::Bound> low;
    std::optional<IndexCodec::Bound> high;
    const Type& type = table.columns[next.column].type;
    if (random.Chance(0.6)) low = {RandomDatum(type, &random), random.Chance(0.5)};
    if (random.Chance(0.6)) high = {RandomDatum(type, &random), random.Chance(0.5)};
    bool inside = same && !value.is_null();
    if (inside && low) {
      const int place = Place(table, next, value, low->value);
      inside = !low->value.is_null() && (place > 0 || (low->inclusive && place == 0));
    }
    if (inside && high) {
      const int place = Place(table, next, value, high->value);
      inside = !high->value.is_null() && (place < 0 || (high->inclusive && place == 0));
    }
    EXPECT_EQ(codec.Between(prefix, low, high).Contains(key), inside);
  }
}

// --- Interleaved tables ---

class Interleaved : public ::testing::Test {
 protected:
  static std::shared_ptr<const Table> Make(uint32_t id, std::string name, size_t key_columns,
                                           std::optional<TableId> parent) {
    Table table{{.id = TableId(id), .name = std::move(name)}, {.interleave_in = parent}};
    Index primary{.id = IndexId(1), .name = "pkey", .unique = true, .columns = {}};
    for (uint32_t i = 0; i <= key_columns; ++i) {
      table.columns.push_back(
          {.id = ColumnId(i + 1), .name = std::string(1, 'a'), .type = kBigintType});
      if (i < key_columns) primary.columns.push_back({i});
    }
    table.indexes.push_back(std::move(primary));
    return std::make_shared<const Table>(std::move(table));
  }

  // Returns the rows in `range` that belong to the codec's table.
  std::vector<std::string> Scan(const IndexCodec& codec, const storage::KeyRange& range) const {
    std::vector<std::string> found;
    for (const auto& [key, value] : store_) {
      if (!range.Contains(key)) continue;
      const auto row = codec.Decode(key, value, {0, 1});
      EXPECT_TRUE(row.ok()) << row.status();
      if (row.ok() && *row) {
        found.push_back(Shown(kBigintType, (**row)[0]) + Shown(kBigintType, (**row)[1]));
      }
    }
    return found;
  }

  void Put(const IndexCodec& codec, std::vector<int64_t> values) {
    Row row;
    for (const int64_t value : values) row.push_back(Datum(value));
    StoredRow stored = codec.Encode(row);
    store_[stored.key] = stored.value;
  }

  const std::shared_ptr<const Table> customers_ = Make(20'000, "customers", 1, {});
  const std::shared_ptr<const Table> orders_ = Make(20'001, "orders", 2, customers_->id);
  const std::shared_ptr<const Table> notes_ = Make(20'002, "notes", 1, customers_->id);
  const std::shared_ptr<const Table> items_ = Make(20'003, "items", 3, orders_->id);
  const Catalog catalog_{1, {customers_, orders_, notes_, items_}};
  const IndexCodec customer_{catalog_, *customers_, customers_->primary()};
  const IndexCodec order_{catalog_, *orders_, orders_->primary()};
  const IndexCodec note_{catalog_, *notes_, notes_->primary()};
  const IndexCodec item_{catalog_, *items_, items_->primary()};
  std::map<storage::Key, std::string> store_;
};

TEST_F(Interleaved, ChildRowsFollowTheirParents) {
  Put(customer_, {1, 0});
  Put(customer_, {2, 0});
  Put(order_, {1, 10, 0});
  Put(order_, {1, 11, 0});
  Put(order_, {2, 10, 0});
  Put(note_, {1, 5});
  Put(item_, {1, 10, 100, 0});

  EXPECT_THAT(Scan(customer_, customer_.All()), ElementsAre("'1''0'", "'2''0'"));
  EXPECT_THAT(Scan(order_, order_.All()), ElementsAre("'1''10'", "'1''11'", "'2''10'"));
  EXPECT_THAT(Scan(note_, note_.All()), ElementsAre("'1''5'"));
  EXPECT_THAT(Scan(item_, item_.All()), ElementsAre("'1''10'"));
  // All rows interleaved in customer 1 sort before customer 2.
  const storage::Key second = customer_.KeyOf({Datum(int64_t{2}), Datum()});
  EXPECT_EQ(std::distance(store_.begin(), store_.find(second)), 5);
}

TEST_F(Interleaved, RangesOfAParentAreNoLongerThanTheyMustBe) {
  Put(customer_, {1, 0});
  Put(order_, {1, 10, 0});
  Put(order_, {1, 20, 0});
  Put(note_, {1, 5});
  const auto count = [this](const storage::KeyRange& range) {
    return std::count_if(store_.begin(), store_.end(),
                         [&range](const auto& row) { return range.Contains(row.first); });
  };
  EXPECT_EQ(count(customer_.WithPrefix({Datum(int64_t{1})})), 1);
  EXPECT_EQ(count(order_.WithPrefix({Datum(int64_t{1})})), 2);
  EXPECT_EQ(count(order_.Between({Datum(int64_t{1})}, IndexCodec::Bound{Datum(int64_t{15})}, {})),
            1);
}

TEST_F(Interleaved, AShardBoundaryKeepsARowWithItsChildren) {
  const storage::Key customer = customer_.KeyOf({Datum(int64_t{1}), Datum()});
  const Row item = {Datum(int64_t{1}), Datum(int64_t{10}), Datum(int64_t{100}), Datum()};
  EXPECT_EQ(FamilyStart(catalog_, item_.KeyOf(item)), customer);
  EXPECT_EQ(FamilyStart(catalog_, order_.WithPrefix({Datum(int64_t{1})}).start), customer);
  EXPECT_EQ(FamilyStart(catalog_, customer), customer);
  // Keys before the first row or outside any table are unchanged.
  for (const storage::Key& key : {customer_.All().start, storage::Key("a"), storage::Key()}) {
    EXPECT_EQ(FamilyStart(catalog_, key), key);
  }
}

TEST(RowFamily, ASequenceHasNone) {
  Table sequence{{.id = TableId(20'000), .name = "s", .kind = Table::Kind::kSequence}};
  sequence.sequence.emplace();
  const Catalog catalog(1, {std::make_shared<const Table>(sequence)});
  const storage::Key counter = TableRange(sequence.id).start + "0";
  EXPECT_EQ(FamilyStart(catalog, counter), counter);
}

// --- Corrupt data ---

TEST(RowCodec, RefusesGarbage) {
  const Table table{
      {.id = TableId(20'000), .name = "t"},
      {.indexes = {{.id = IndexId(1), .name = "t_pkey", .unique = true, .columns = {{0}}}}},
      {{.id = ColumnId(1), .name = "a", .type = kBigintType},
       {.id = ColumnId(2), .name = "b", .type = kTextType}}};
  const IndexCodec codec(Catalog(1, {}), table, table.primary());
  const StoredRow good = codec.Encode({Datum(int64_t{7}), Datum("text")});
  const auto refused = [&codec](const std::string& key, const std::string& value) {
    return absl::IsDataLoss(codec.Decode(key, value, {0, 1}).status());
  };
  EXPECT_TRUE(refused("", good.value));
  EXPECT_TRUE(refused(good.key.substr(0, good.key.size() - 1), good.value));
  EXPECT_TRUE(refused(good.key, ""));
  EXPECT_TRUE(refused(good.key, good.value.substr(0, good.value.size() - 1)));
  EXPECT_TRUE(refused(good.key, good.value + "\x07"));
  std::string newer = good.value;
  ++newer[0];
  EXPECT_TRUE(refused(good.key, newer));
}

// A corrupt char(n) can be longer than n. Its decoded value must still survive a round trip.
TEST(RowCodec, BlanksBeyondTheDeclaredLengthAreDropped) {
  const Type five{.id = TypeId::kBpchar, .modifier = 9};
  ASSERT_EQ(LengthMax(five), 5);
  const Table table{{.id = TableId(20'000), .name = "t"},
                    {.indexes = {{.id = IndexId(1), .name = "t_pkey", .columns = {{0}}}}},
                    {{.id = ColumnId(1), .name = "a", .type = five}}};
  const IndexCodec codec(Catalog(1, {}), table, table.primary());
  ColumnWriter garbage;
  garbage.Append(ColumnId(1), kTextType, Datum("abcde   "));
  const StoredRow good = codec.Encode({Datum("abcde")});
  const Row row = MustDecode(codec, {good.key, garbage.Take()}, {0});
  EXPECT_THAT(Shown(table, row), ElementsAre("'abcde'"));
  EXPECT_EQ(codec.Encode(row), good);
}

}  // namespace
}  // namespace sql

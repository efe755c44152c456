// Tests that columns keep their values exactly, and order and hash them as Datums do.
#include "sql/engine/expression/batches/column_values.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "sql/engine/expression/batches/batch_order.h"
#include "sql/engine/expression/batches/column_batch.h"
#include "sql/engine/expression/batches/column_builder.h"
#include "sql/engine/types/plain_values.h"
#include "sql/engine/types/text/collation.h"
#include "tests/sql/expression/column_drawer.h"
#include "tests/trials.h"

namespace sql {
namespace {

TEST(ColumnValuesTest, KeepsItsValuesThroughGatheringAndAppending) {
  for (uint64_t seed = 1; seed <= tests::Trials(500); ++seed) {
    SCOPED_TRACE(seed);
    ColumnDrawer draw(seed);
    const Type type = draw.Chance(0.3) ? kNumericType : draw.OneOf(DrawnTypes());
    ColumnBuilder all;
    Row appended;
    for (int part = 0; part < 3; ++part) {
      const Row values = draw.Values(type, draw.RowCount());
      const ColumnValuesPtr column = draw.Hold(type, values);
      ASSERT_EQ(Exactly(*column), Exactly(values));
      std::vector<uint32_t> rows(draw.Below(20));
      for (uint32_t& row : rows) {
        row = draw.Below(values.size());
        appended.push_back(values[row]);
      }
      all.AddRows(*column, rows);
      Row expected;
      for (uint32_t& row : rows) {
        if (draw.Chance(0.1)) row = ColumnValues::kNullRow;
        expected.push_back(row == ColumnValues::kNullRow ? Datum() : values[row]);
      }
      ASSERT_EQ(Exactly(column->GatherOrNull(rows)), Exactly(expected));
    }
    ASSERT_EQ(Exactly(all.values()), Exactly(appended));
    ASSERT_EQ(all.values().has_nulls(), std::ranges::any_of(appended, &Datum::is_null));
  }
}

TEST(ColumnValuesTest, HoldsNumericsAsIntegersWhileTheyFit) {
  ColumnBuilder builder;
  builder.AddNulls(1);
  builder.AddScaled(15, 1);
  builder.AddScaled(150, 2);
  builder.AddScaled(7, 0);
  EXPECT_EQ(builder.values().form(), ColumnValues::Form::kDecimals);
  EXPECT_EQ(builder.values().integers()[3], 700);
  builder.AddScaled(INT64_MAX, 0);
  EXPECT_EQ(builder.values().form(), ColumnValues::Form::kDatums);
  EXPECT_THAT(Exactly(builder.values()),
              testing::ElementsAre("null", "numeric 1.5", "numeric 1.50", "numeric 7",
                                   "numeric 9223372036854775807"));
  EXPECT_THAT(Exactly(ColumnValues::OfDecimals({5}, 20)),
              testing::ElementsAre("numeric 0.00000000000000000005"));
}

TEST(ColumnValuesTest, GatheringKeepsTheOwnerOfStringsAndAppendingDoesNot) {
  auto block = std::make_shared<std::string>("abcdef");
  const std::weak_ptr<std::string> watched = block;
  const absl::string_view bytes = *block;
  ColumnValues column = ColumnValues::OfTexts({bytes.substr(0, 2), bytes.substr(2)}, block);
  block.reset();
  column = column.Gather({1});
  EXPECT_FALSE(watched.expired());
  ColumnBuilder kept;
  kept.AddAll(column);
  kept.AddText("x", /*blanks=*/2);
  column = kept.values().Gather({1, 0});
  EXPECT_TRUE(watched.expired());
  kept.AddText(std::string(ColumnValues::kTextBytesMax + 1, 'x'));
  EXPECT_EQ(kept.values().form(), ColumnValues::Form::kDatums);
  EXPECT_THAT(Exactly(column), testing::ElementsAre("'x  '", "'cdef'"));
}

TEST(ColumnValuesTest, CountsItsMemory) {
  ColumnBuilder builder;
  for (int i = 0; i < 1000; ++i) builder.AddText(std::string(100, 'x'));
  const auto is_about = [](size_t bytes) {
    return testing::AllOf(testing::Ge(bytes), testing::Lt(2 * bytes));
  };
  EXPECT_THAT(builder.bytes(), is_about(116'000));
  EXPECT_THAT(builder.values().Gather(EveryRow(100)).bytes(), is_about(11'600));
  const Datum large(std::string(1 << 20, 'x'));
  builder.Add(large);
  EXPECT_THAT(builder.bytes(), is_about((1 << 20) + 140'000));
  EXPECT_TRUE(builder.values().At(1000).Shares(large));
  EXPECT_THAT(ColumnValues::OfConstant(large, 1000).bytes(), is_about(1 << 20));
}

TEST(ColumnBatchTest, ConvertsItsSelectedRows) {
  const std::vector<Row> rows = {{Datum(int64_t{1}), Datum("a"), Datum(true)},
                                 {Datum(int64_t{2}), Datum("b"), Datum(true)},
                                 {Datum(), Datum("c"), Datum(true)}};
  ColumnBatch batch = ColumnBatch::OfRows(rows, 3);
  batch.selected = {0, 2};
  batch.columns[2] = nullptr;
  EXPECT_EQ(batch.Compacted().size, 2);
  for (const std::vector<Row>& selected : {batch.ToRows(), batch.Compacted().ToRows()}) {
    ASSERT_EQ(selected.size(), 2);
    EXPECT_THAT(Exactly(selected[0]), testing::ElementsAre("1", "'a'", "null"));
    EXPECT_THAT(Exactly(selected[1]), testing::ElementsAre("null", "'c'", "null"));
  }
}

// Returns a type, and the one whose values are drawn for it.
std::pair<Type, Type> DrawKeyType(ColumnDrawer* draw) {
  if (draw->Chance(0.05)) return {{TypeId::kCitext}, kTextType};
  if (draw->Chance(0.8)) {
    const Type type = draw->Chance(0.2) ? kNumericType : draw->OneOf(DrawnTypes());
    return {type, type};
  }
  const Type type{draw->Chance(0.5) ? TypeId::kText : TypeId::kBpchar};
  const CollationSpec spec{.name = "any_case",
                           .locale = "en-u-ks-level2",
                           .icu = true,
                           .deterministic = draw->Chance(0.5)};
  return {WithCollation(type, Collation::Of(spec)), type};
}

TEST(ValueOrderTest, AgreesWithDatumsInAllForms) {
  for (uint64_t seed = 1; seed <= tests::Trials(800); ++seed) {
    SCOPED_TRACE(seed);
    ColumnDrawer draw(seed);
    const auto [type, drawn] = DrawKeyType(&draw);
    const size_t count = draw.RowCount();
    const Row a = draw.Values(drawn, count), b = draw.Chance(0.2) ? a : draw.Values(drawn, count);
    const std::vector<ColumnValuesPtr> keys = {draw.Hold(drawn, a), draw.Hold(drawn, b)};
    const BatchOrder order(type);
    const std::vector<size_t> hashes = HashKeyColumns({order, order}, keys, count);
    std::vector<uint32_t> others(count);
    for (uint32_t& other : others) other = draw.Below(count);
    RowFlags equal(count, 1);
    order.KeepEqual(*keys[0], EveryRow(count), *keys[1], others, absl::MakeSpan(equal));
    const SortOrder sort{.descending = draw.Chance(0.5), .nulls_first = draw.Chance(0.5)};
    for (size_t row = 0; row < count; ++row) {
      ASSERT_EQ(hashes[row],
                ExtendKeyHash(ExtendKeyHash(0, Hash(type, a[row])), Hash(type, b[row])));
      const int expected = CompareForSort(type, sort, a[row], b[others[row]]);
      const int compared = order.CompareForSort(sort, *keys[0], row, *keys[1], others[row]);
      ASSERT_EQ(ComparePlain(compared, 0), ComparePlain(expected, 0));
      ASSERT_EQ(equal[row] != 0, expected == 0);
      ASSERT_TRUE(expected != 0 || Hash(type, a[row]) == Hash(type, b[others[row]]));
    }
  }
}

}  // namespace
}  // namespace sql

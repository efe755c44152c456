// Tests that encoded keys sort in the same order as their SQL values.
#include "sql/engine/rows/key_datum.h"

#include <gtest/gtest.h>

#include "sql/engine/types/enum_value.h"
#include "sql/engine/types/format.h"
#include "tests/sql/rows/random_rows.h"

namespace sql {
namespace {

storage::Key KeyOf(const Type& type, SortOrder order, const Datum& value) {
  storage::KeyBuilder key;
  AppendToKey(type, order, value, &key);
  return key.Take();
}

int Sign(int value) { return (value > 0) - (value < 0); }

TEST(KeyDatum, BytesSortAsValuesDo) {
  runtime::Random random(1);
  for (const Type& type : KeyTypes()) {
    for (const SortOrder order : {SortOrder{}, SortOrder{.descending = true},
                                  SortOrder{.nulls_first = true}, SortOrder{true, true}}) {
      for (int i = 0; i < 500; ++i) {
        const Datum a = RandomDatum(type, &random);
        const Datum b = RandomDatum(type, &random);
        ASSERT_EQ(Sign(KeyOf(type, order, a).compare(KeyOf(type, order, b))),
                  Sign(CompareForSort(type, order, a, b)))
            << type << ": " << Shown(type, a) << " and " << Shown(type, b) << ", descending "
            << order.descending << ", nulls first " << order.nulls_first;
      }
    }
  }
}

TEST(KeyDatum, RoundTripsUnlessReportedAsLossy) {
  runtime::Random random(2);
  for (const Type& type : KeyTypes()) {
    for (int i = 0; i < 500; ++i) {
      const SortOrder order{.descending = random.Chance(0.5)};
      const Datum value = RandomDatum(type, &random);
      const storage::Key key = KeyOf(type, order, value);
      storage::KeyReader reader(key);
      const absl::StatusOr<Datum> read = TakeFromKey(type, order, &reader);
      ASSERT_TRUE(read.ok()) << read.status();
      EXPECT_TRUE(reader.at_end());
      EXPECT_EQ(CompareForSort(type, order, *read, value), 0) << type << Shown(type, value);
      EXPECT_EQ(Shown(type, *read) == Shown(type, value), KeyHasAll(type, value))
          << type << ": " << Shown(type, value) << " came back as " << Shown(type, *read);
    }
  }
}

TEST(KeyDatum, KeepTheScaleThatAColumnHas) {
  const Type price{.id = TypeId::kNumeric, .modifier = (10 << 16 | 2) + 4};
  runtime::Random random(3);
  for (int i = 0; i < 100; ++i) EXPECT_TRUE(KeyHasAll(price, RandomDatum(price, &random)));
}

TEST(KeyDatum, JsonAndRecordsAreNotAllowedInKeys) {
  for (const Type& type : KeyTypes()) EXPECT_TRUE(IsKeyType(type)) << type;
  EXPECT_FALSE(IsKeyType(kJsonType));
  EXPECT_FALSE(IsKeyType({TypeId::kRecord, /*array=*/true}));
}

void ExpectAscendingKeys(const Type& type, const std::vector<std::string>& texts) {
  storage::Key previous;
  for (const std::string& text : texts) {
    const storage::Key key = KeyOf(type, {}, FromText(type, text, {}).value());
    EXPECT_LT(previous, key) << text;
    storage::KeyReader reader(key);
    EXPECT_EQ(ToText(type, TakeFromKey(type, {}, &reader).value(), {}), text);
    previous = key;
  }
}

TEST(KeyDatum, NestedValuesSortAsInPostgreSQL) {
  ExpectAscendingKeys(kJsonbType, {"[]", "null", R"("a")", "2", "10", "false", "[9]", "[[]]",
                                   "[1, 1]", "{}", R"({"aa": 1})", R"({"b": 1})"});
  ExpectAscendingKeys(ArrayTypeOf(kIntegerType),
                      {"{}", "[0:0]={1}", "{1}", "{{1}}", "{1,2}", "{1,NULL}", "{2}"});
  ExpectAscendingKeys({TypeId::kNumRange}, {"empty", "(,1)", "[1,2)", "[1,2]", "[1,)", "(1,2)"});
}

TEST(KeyDatum, EnumLabelsFitAnywhere) {
  runtime::Random random(4);
  TypeDefinition definition{.kind = TypeDefinition::Kind::kEnum};
  for (size_t count = 0; count < 1500; ++count) {
    const size_t places[] = {0, count, count / 2, random.Next() % (count + 1)};
    ASSERT_TRUE(InsertEnumLabel(std::to_string(count), places[count % 4], &definition.labels).ok());
  }
  std::vector<std::string> names;
  for (const EnumLabel& label : definition.labels) names.push_back(label.name);
  ExpectAscendingKeys(DefinedType(definition), names);
}

}  // namespace
}  // namespace sql

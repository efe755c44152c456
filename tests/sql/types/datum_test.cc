// How values compare, hash and sort.
#include "sql/engine/types/datum.h"

#include <gtest/gtest.h>

#include <array>
#include <string>
#include <vector>

#include "sql/engine/types/numbers/decimal.h"
#include "tests/sql/types/reading.h"

namespace sql {
namespace {

int Sign(int order) { return (order > 0) - (order < 0); }

// The expected results come from PostgreSQL 15.
TEST(DatumTest, Compares) {
  const std::array<std::string, 4> rows[] = {
      {"numeric", "1.5", "1.50", "0"},
      {"numeric", "NaN", "inf", "1"},
      {"numeric", "NaN", "NaN", "0"},
      {"numeric", "-inf", "-1e100", "-1"},
      {"numeric", "1e50", "11e49", "-1"},
      {"float8", "nan", "inf", "1"},
      {"float8", "0", "-0", "0"},
      {"bpchar(5)", "a ", "a", "0"},
      {"text", "a ", "a", "1"},
      {"text", "B", "a", "-1"},
      {"bytea", "\\xff", "\\x00", "1"},
      {"interval", "1 mon", "30 days", "0"},
      {"interval", "1 day", "24:00", "0"},
      {"interval", "1 mon", "31 days", "-1"},
      {"int4[]", "{1,2}", "{1,2,3}", "-1"},
      {"int4[]", "{1,NULL}", "{1,2}", "1"},
      {"int4[]", "{2}", "{1,9}", "1"},
      {"bool", "t", "f", "1"},
      {"date", "infinity", "2024-01-01", "1"},
      {"uuid", "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11", "a1eebc99-9c0b-4ef8-bb6d-6bb9bd380a11",
       "-1"},
  };
  for (const auto& [name, first, second, order] : rows) {
    const Type type = TypeOf(name);
    const Datum a = Value(name, first), b = Value(name, second);
    EXPECT_EQ(std::to_string(Sign(Compare(type, a, b))), order) << name << first << " " << second;
    EXPECT_EQ(Sign(Compare(type, b, a)), -Sign(Compare(type, a, b)));
    if (order == "0") EXPECT_EQ(Hash(type, a), Hash(type, b)) << name << first << " " << second;
  }
}

TEST(DatumTest, NullsSortFirstOrLastAsRequested) {
  const Datum null, one(int64_t{1}), two(int64_t{2});
  struct Case {
    SortOrder order;
    Row sorted;
  };
  const Case rows[] = {
      {{.descending = false, .nulls_first = false}, {one, two, null}},
      {{.descending = false, .nulls_first = true}, {null, one, two}},
      {{.descending = true, .nulls_first = false}, {two, one, null}},
      {{.descending = true, .nulls_first = true}, {null, two, one}},
  };
  for (const Case& row : rows) {
    for (size_t i = 0; i < row.sorted.size(); ++i) {
      for (size_t j = 0; j < row.sorted.size(); ++j) {
        const int order = CompareForSort(kBigintType, row.order, row.sorted[i], row.sorted[j]);
        EXPECT_EQ(Sign(order), Sign(static_cast<int>(i) - static_cast<int>(j)));
      }
    }
  }
}

TEST(DatumTest, CountsItsMemory) {
  EXPECT_EQ(Datum(int64_t{5}).bytes(), sizeof(Datum));
  EXPECT_GE(Datum(std::string(1000, 'x')).bytes(), 1000 + sizeof(Datum));
  EXPECT_GE(Value("text[]", "{" + std::string(1000, 'x') + "}").bytes(), 1000u);
  EXPECT_GE(Value("numeric", std::string(1000, '9')).bytes(), 400u);
}

}  // namespace
}  // namespace sql

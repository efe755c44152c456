#include "sql/engine/types/type.h"

#include <gtest/gtest.h>

#include <string>

#include "sql/engine/types/modifier.h"
#include "tests/sql/types/reading.h"

namespace sql {
namespace {

TEST(TypeTest, HasPostgresNamesAndNumbers) {
  struct Row {
    const char* written;
    const char* shown;
    uint32_t oid;
    int length;
  };
  constexpr Row kRows[] = {
      {"int", "integer", 23, 4},
      {"int8", "bigint", 20, 8},
      {"float", "double precision", 701, 8},
      {"decimal(10,2)", "numeric(10,2)", 1700, -1},
      {"numeric(5,-3)", "numeric(5,-3)", 1700, -1},
      {"varchar", "character varying", 1043, -1},
      {"varchar(20)", "character varying(20)", 1043, -1},
      {"bpchar(3)", "character(3)", 1042, -1},
      {"char", "\"char\"", 18, 1},
      {"timestamptz(3)", "timestamp(3) with time zone", 1184, 8},
      {"time", "time without time zone", 1083, 8},
      {"interval(32767,2)", "interval(2)", 1186, 16},
      {"interval(7168)", "interval hour to second", 1186, 16},
      {"varchar(20)[]", "character varying(20)[]", 1015, -1},
      {"text[]", "text[]", 1009, -1},
  };
  for (const Row& row : kRows) {
    const Type type = TypeOf(row.written);
    EXPECT_EQ(TypeName(type), row.shown);
    EXPECT_EQ(OidOf(type), row.oid) << row.written;
    EXPECT_EQ(LengthOf(type), row.length) << row.written;
    ASSERT_TRUE(TypeOfOid(row.oid));
    EXPECT_TRUE(SameKind(*TypeOfOid(row.oid), type)) << row.written;
  }
  EXPECT_EQ(TypeOfOid(0), kUnknownType);
  EXPECT_FALSE(TypeOfOid(3642));  // The unsupported type gtsvector.
}

TEST(TypeTest, RefusesModifiers) {
  const auto refused = [](TypeId type, std::vector<int32_t> written) {
    return Shown(MakeModifier(type, written).status());
  };
  EXPECT_EQ(refused(TypeId::kVarchar, {0}), "22023: length for type varchar must be at least 1");
  EXPECT_EQ(refused(TypeId::kBpchar, {10'485'761}),
            "22023: length for type char cannot exceed 10485760");
  EXPECT_EQ(refused(TypeId::kNumeric, {0}),
            "22023: NUMERIC precision 0 must be between 1 and 1000");
  EXPECT_EQ(refused(TypeId::kNumeric, {5, 2000}),
            "22023: NUMERIC scale 2000 must be between -1000 and 1000");
  EXPECT_EQ(refused(TypeId::kInteger, {5}),
            "42601: type modifier is not allowed for type \"int4\"");
}

}  // namespace
}  // namespace sql

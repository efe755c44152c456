// Tests binary encoding and decoding against the output of PostgreSQL 15's send functions.
#include <gtest/gtest.h>

#include <array>
#include <string>

#include "absl/strings/escaping.h"
#include "sql/engine/types/format.h"
#include "tests/sql/types/reading.h"

namespace sql {
namespace {

TEST(BinaryFormatTest, MatchesPostgresql) {
  const std::array<std::string, 3> rows[] = {
      {"bool", "t", "01"},
      {"smallint", "-2", "fffe"},
      {"int4", "258", "00000102"},
      {"bigint", "-5", "fffffffffffffffb"},
      {"oid", "4294967295", "ffffffff"},
      {"real", "1.5", "3fc00000"},
      {"float8", "-0.1", "bfb999999999999a"},
      {"numeric", "0.00", "0000000000000002"},
      {"numeric", "1", "00010000000000000001"},
      {"numeric", "-1.50", "000200004000000200011388"},
      {"numeric", "10000", "00010001000000000001"},
      {"numeric", "0.0001", "0001ffff000000040001"},
      {"numeric", "12345.6789", "0003000100000004000109291a85"},
      {"numeric", "0.00000000120", "0001fffd0000000b04b0"},
      {"numeric", "1e20", "00010005000000000001"},
      {"numeric", "NaN", "00000000c0000000"},
      {"numeric", "-inf", "00000000f0000020"},
      {"text", "hä", "68c3a4"},
      {"char", "\\303", "c3"},
      {"char", "", "00"},
      {"bytea", "\\x00ff", "00ff"},
      {"uuid", "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11", "a0eebc999c0b4ef8bb6d6bb9bd380a11"},
      {"date", "2024-01-02", "0000223f"},
      {"date", "infinity", "7fffffff"},
      {"time", "12:00:00.5", "0000000a0ef35120"},
      {"timestamp", "2024-01-02 03:04:05", "0002b0ec8515f340"},
      {"timestamp", "-infinity", "8000000000000000"},
      {"interval", "1 mon 2 days 00:00:03", "00000000002dc6c00000000200000001"},
      {"int4[]", "{1,NULL,3}",
       "00000001000000010000001700000003000000010000000400000001ffffffff0000000400000003"},
      {"int4[]", "{}", "000000000000000000000017"},
      {"text[]", "{a,bc}", "00000001000000000000001900000002000000010000000161000000026263"},
  };
  for (const auto& [name, text, bytes] : rows) {
    const Type type = TypeOf(name);
    const Datum value = Value(name, text);
    EXPECT_EQ(absl::BytesToHexString(ToBinary(type, value)), bytes) << name << " " << text;
    const absl::StatusOr<Datum> back = FromBinary(type, absl::HexStringToBytes(bytes));
    EXPECT_EQ(Shown(name, back), ToText(type, value, TestOptions())) << name << " " << text;
  }
}

// Drivers expect a lower bound of 0 in int2vector, the type of pg_index.indkey.
TEST(BinaryFormatTest, VectorsBeginAtZero) {
  const Datum keys = FromText(kInt2VectorType, "2 1", TestOptions()).value();
  EXPECT_EQ(ToText(kInt2VectorType, keys, TestOptions()), "2 1");
  EXPECT_EQ(absl::BytesToHexString(ToBinary(kInt2VectorType, keys)),
            "0000000100000000000000150000000200000000000000020002000000020001");
  EXPECT_EQ(OidOf(kInt2VectorType), 22u);
  EXPECT_EQ(TypeOfOid(30), kOidVectorType);
}

TEST(BinaryFormatTest, RefusesInvalidBytes) {
  const std::array<std::string, 3> rows[] = {
      {"int4", "000001", "08P01: insufficient data left in message"},
      {"int4", "0000000100", "22P03: incorrect binary data format"},
      {"text", "6100", "22021: invalid byte sequence for encoding \"UTF8\": 0x00"},
      {"numeric", "0001000012340000", "22P03: invalid sign in external \"numeric\" value"},
      {"numeric", "00010000000000002710", "22P03: invalid digit in external \"numeric\" value"},
      {"date", "80000001", "22008: date out of range"},
      {"timestamp", "8000000000000001", "22008: timestamp out of range"},
      {"int4[]", "000000010000000000000019",
       "42804: binary data has array element type 25 instead of expected 23 (integer)"},
      {"int4[]", "000000010000000000000017000000020000000100000004",
       "08P01: insufficient data left in message"},
  };
  for (const auto& [name, bytes, shown] : rows) {
    EXPECT_EQ(Shown(name, FromBinary(TypeOf(name), absl::HexStringToBytes(bytes))), shown) << name;
  }
}

}  // namespace
}  // namespace sql

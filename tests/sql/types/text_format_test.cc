// Compares text input and output with PostgreSQL 15's results for SELECT 'text'::type.
#include <gtest/gtest.h>

#include <array>
#include <string>
#include <vector>

#include "sql/engine/types/error.h"
#include "sql/engine/types/format.h"
#include "sql/engine/types/text/utf8.h"
#include "tests/sql/types/reading.h"

namespace sql {
namespace {

void ExpectCasts(const std::vector<std::array<std::string, 3>>& rows) {
  for (const auto& [type, text, shown] : rows) {
    EXPECT_EQ(Cast(type, text), shown) << type << " '" << text << "'";
  }
}

TEST(TextFormatTest, IntegersAreRangeChecked) {
  ExpectCasts({
      {"smallint", "1", "1"},
      {"smallint", " -32768 ", "-32768"},
      {"smallint", "32768", "22003: value \"32768\" is out of range for type smallint"},
      {"integer", "2147483647", "2147483647"},
      {"integer", "2147483648", "22003: value \"2147483648\" is out of range for type integer"},
      {"integer", "+5", "5"},
      {"integer", "x", "22P02: invalid input syntax for type integer: \"x\""},
      {"integer", "", "22P02: invalid input syntax for type integer: \"\""},
      {"integer", "1.5", "22P02: invalid input syntax for type integer: \"1.5\""},
      {"integer", "1 2", "22P02: invalid input syntax for type integer: \"1 2\""},
      {"integer", "--1", "22P02: invalid input syntax for type integer: \"--1\""},
      {"bigint", "-9223372036854775808", "-9223372036854775808"},
      {"bigint", "9223372036854775808",
       "22003: value \"9223372036854775808\" is out of range for type bigint"},
      {"oid", "4294967295", "4294967295"},
      {"oid", "-1", "4294967295"},
  });
}

TEST(TextFormatTest, RealsAreWrittenShortest) {
  ExpectCasts({
      {"real", "0.1", "0.1"},
      {"real", "16777217", "1.6777216e+07"},
      {"real", "72676704", "7.2676704e+07"},
      {"real", "1e6", "1e+06"},
      {"real", "123456", "123456"},
      {"real", "1e39", "22003: \"1e39\" is out of range for type real"},
      {"double precision", "0.1", "0.1"},
      {"double precision", "-0", "-0"},
      {"double precision", "1e14", "100000000000000"},
      {"double precision", "1e15", "1e+15"},
      {"double precision", "123456789012345678", "1.2345678901234568e+17"},
      {"double precision", "0.0001", "0.0001"},
      {"double precision", "0.00001", "1e-05"},
      {"double precision", "5e-324", "5e-324"},
      {"double precision", "1e23", "9.999999999999999e+22"},
      {"double precision", "1e400", "22003: \"1e400\" is out of range for type double precision"},
      {"double precision", "1e-400", "22003: \"1e-400\" is out of range for type double precision"},
      {"double precision", ".5", "0.5"},
      {"double precision", "5.", "5"},
      {"double precision", ".", "22P02: invalid input syntax for type double precision: \".\""},
      {"double precision", "inf", "Infinity"},
      {"double precision", "-Infinity", "-Infinity"},
      {"double precision", "NaN", "NaN"},
      {"double precision", "1e", "22P02: invalid input syntax for type double precision: \"1e\""},
  });
}

TEST(TextFormatTest, NumericsKeepTheirScale) {
  ExpectCasts({
      {"numeric", "1.50", "1.50"},
      {"numeric", "-0.00", "0.00"},
      {"numeric", ".5", "0.5"},
      {"numeric", "1e3", "1000"},
      {"numeric", "1.55e1", "15.5"},
      {"numeric", "1.50e-3", "0.00150"},
      {"numeric", "  42 ", "42"},
      {"numeric", "NaN", "NaN"},
      {"numeric", "-inf", "-Infinity"},
      {"numeric", "123456789012345678901234567890.123456789012345678901234567890",
       "123456789012345678901234567890.123456789012345678901234567890"},
      {"numeric", "1e131072", "22003: value overflows numeric format"},
      {"numeric", "1.2.3", "22P02: invalid input syntax for type numeric: \"1.2.3\""},
      {"numeric", "e5", "22P02: invalid input syntax for type numeric: \"e5\""},
      {"numeric", "", "22P02: invalid input syntax for type numeric: \"\""},
  });
}

TEST(TextFormatTest, BooleansHaveManyNames) {
  ExpectCasts({
      {"boolean", "t", "t"},
      {"boolean", "TRUE", "t"},
      {"boolean", " yes ", "t"},
      {"boolean", "on", "t"},
      {"boolean", "1", "t"},
      {"boolean", "f", "f"},
      {"boolean", "fals", "f"},
      {"boolean", "of", "f"},
      {"boolean", "0", "f"},
      {"boolean", "o", "22P02: invalid input syntax for type boolean: \"o\""},
      {"boolean", "truer", "22P02: invalid input syntax for type boolean: \"truer\""},
      {"boolean", "", "22P02: invalid input syntax for type boolean: \"\""},
  });
}

TEST(TextFormatTest, ByteaIsReadAsHexAndEscaped) {
  ExpectCasts({
      {"bytea", "\\x00ff", "\\x00ff"},
      {"bytea", "\\xAb cD", "\\xabcd"},
      {"bytea", "a\\\\b\\001", "\\x615c6201"},
      {"bytea", "\\xa", "22023: invalid hexadecimal data: odd number of digits"},
      {"bytea", "\\xag", "22023: invalid hexadecimal digit: \"g\""},
      {"bytea", "\\400", "22P02: invalid input syntax for type bytea"},
      {"bytea", "\\", "22P02: invalid input syntax for type bytea"},
  });
}

TEST(TextFormatTest, UuidsMayHaveBracesAndHyphens) {
  ExpectCasts({
      {"uuid", "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11", "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11"},
      {"uuid", "A0EEBC99-9C0B-4EF8-BB6D-6BB9BD380A11", "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11"},
      {"uuid", "{a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11}", "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11"},
      {"uuid", "a0eebc999c0b4ef8bb6d6bb9bd380a11", "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11"},
      {"uuid", "a0ee-bc99-9c0b-4ef8-bb6d-6bb9-bd38-0a11", "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11"},
      {"uuid", "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a1",
       "22P02: invalid input syntax for type uuid: \"a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a1\""},
      {"uuid", "{a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11",
       "22P02: invalid input syntax for type uuid: \"{a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11\""},
      {"uuid", "g0eebc99-9c0b-4ef8-bb6d-6bb9bd380g11",
       "22P02: invalid input syntax for type uuid: \"g0eebc99-9c0b-4ef8-bb6d-6bb9bd380g11\""},
  });
}

TEST(TextFormatTest, ArraysQuoteElementsWhereNeeded) {
  ExpectCasts({
      {"integer[]", "{1,2,3}", "{1,2,3}"},
      {"integer[]", " { 1 , NULL , 3 } ", "{1,NULL,3}"},
      {"integer[]", "{}", "{}"},
      {"integer[]", "{1,}",
       "22P02: malformed array literal: \"{1,}\"\nUnexpected \"}\" character."},
      {"integer[]", "{1", "22P02: malformed array literal: \"{1\"\nUnexpected end of input."},
      {"integer[]", "1}",
       "22P02: malformed array literal: \"1}\"\nArray value must start with \"{\" or dimension "
       "information."},
      {"integer[]", "{1} x",
       "22P02: malformed array literal: \"{1} x\"\nJunk after closing right brace."},
      {"integer[]", "{\"1\"2}",
       "22P02: malformed array literal: \"{\"1\"2}\"\nUnexpected array element."},
      {"text[]", "{a,\"b c\",NULL,\"NULL\",\"\"}", "{a,\"b c\",NULL,\"NULL\",\"\"}"},
      {"text[]", "{ a b , c }", "{\"a b\",c}"},
      {"text[]", "{\"a\\\"b\",a\\,b,\\\\}", "{\"a\\\"b\",\"a,b\",\"\\\\\"}"},
      {"text[]", "{\"a\" \"b\"}",
       "22P02: malformed array literal: \"{\"a\" \"b\"}\"\nUnexpected array element."},
      {"numeric(4,1)[]", "{1.25,100}", "{1.3,100.0}"},
  });
}

TEST(TextFormatTest, ModifiersFitValues) {
  ExpectCasts({
      {"varchar(3)", "abcd", "abc"},
      {"varchar(3)", "äöüß", "äöü"},
      {"varchar(3)", "ab", "ab"},
      {"numeric(5,2)", "123.456", "123.46"},
      {"numeric(5,2)", "999.994", "999.99"},
      {"numeric(5,2)", "999.995",
       "22003: numeric field overflow\nA field with precision 5, scale 2 must round to an absolute "
       "value less than 10^3."},
      {"numeric(5,2)", "inf",
       "22003: numeric field overflow\nA field with precision 5, scale 2 cannot hold an infinite "
       "value."},
      {"numeric(5,2)", "NaN", "NaN"},
      {"numeric(3,5)", "0.00123456", "0.00123"},
      {"numeric(3,5)", "0.01",
       "22003: numeric field overflow\nA field with precision 3, scale 5 must round to an absolute "
       "value less than 10^-2."},
      {"numeric(3)", "999.5",
       "22003: numeric field overflow\nA field with precision 3, scale 0 must round to an absolute "
       "value less than 10^3."},
      {"numeric(3)", "12.5", "13"},
      {"timestamp(0)", "2024-01-02 03:04:05.5", "2024-01-02 03:04:06"},
      {"time(2)", "12:34:56.785", "12:34:56.79"},
      {"time(2)", "23:59:59.999", "24:00:00"},
  });
}

TEST(TextFormatTest, CharIsPadded) {
  EXPECT_EQ(Cast("bpchar(3)", "a"), "a  ");
  EXPECT_EQ(Cast("bpchar(3)", "äö"), "äö ");
  EXPECT_EQ(Cast("bpchar(3)", "abcd"), "abc");
}

TEST(TextFormatTest, AssignmentCutsOnlyBlanks) {
  const auto assign = [](absl::string_view text) {
    return Shown("varchar(3)",
                 ApplyModifier(TypeOf("varchar(3)"), Value("text", text), /*cut=*/false));
  };
  EXPECT_EQ(assign("abc   "), "abc");
  EXPECT_EQ(assign("abcd"), "22001: value too long for type character varying(3)");
}

TEST(TextFormatTest, NamesAreTruncatedAtCharacterBoundaries) {
  std::string long_name(62, 'x');
  EXPECT_EQ(Cast("name", long_name + "äöü"), long_name);
  EXPECT_EQ(Cast("name", long_name + "yz"), long_name + "y");
}

TEST(TextFormatTest, OlderFloatDigits) {
  FormatOptions options = TestOptions();
  options.extra_float_digits = 0;
  EXPECT_EQ(ToText(TypeOf("float8"), Datum(0.1 + 0.2), options), "0.3");
  EXPECT_EQ(ToText(TypeOf("float8"), Datum(0.1 + 0.2), TestOptions()), "0.30000000000000004");
}

TEST(TextFormatTest, ByteaEscaped) {
  FormatOptions options = TestOptions();
  options.bytea_escape = true;
  EXPECT_EQ(ToText(TypeOf("bytea"), Value("bytea", "\\x615c01ff"), options), "a\\\\\\001\\377");
}

TEST(TextFormatTest, JsonbHasItsDocumentedStoredForm) {
  using std::string_literals::operator""s;
  const absl::StatusOr<Datum> value = FromText(kJsonbType, R"({"a": 0, "a": true})", {});
  ASSERT_TRUE(value.ok()) << value.status();
  EXPECT_EQ(value->text(), "\5\1a\3t\3\0\0\0\5\0\0\0\2\0\0\0\1\0\0\0"s);
  EXPECT_EQ(ToText(kJsonbType, *value, {}), R"({"a": true})");
}

TEST(Utf8Test, RefusesInvalidSequences) {
  for (const std::string& good : {"", "plain", "äöü€😀", "exactly eight bytes and more äöü"}) {
    EXPECT_TRUE(CheckText(good).ok()) << good;
  }
  const std::array<std::string, 3> bad[] = {
      {std::string("a\0b", 3), "0x00", "zero"},
      {"12345678\xff", "0xff", "no first byte"},
      {"\xc3", "0xc3", "cut off"},
      {"\xc0\x80", "0xc0", "longer than needed"},
      {"\xed\xa0\x80", "0xed 0xa0 0x80", "half of a surrogate pair"},
      {"\xf4\x90\x80\x80", "0xf4 0x90 0x80 0x80", "beyond Unicode"},
  };
  for (const auto& [text, bytes, why] : bad) {
    EXPECT_EQ(Shown(CheckText(text)),
              "22021: invalid byte sequence for encoding \"UTF8\": " + bytes)
        << why;
  }
}

TEST(Utf8Test, CountsCharacters) {
  EXPECT_EQ(CharactersOf("aä€😀"), 4u);
  EXPECT_EQ(CharactersOf("😀😀😀aä€😀 and some ASCII €€€"), 26u);
  EXPECT_EQ(OffsetOf("aä€😀", 2), 3u);
  EXPECT_EQ(OffsetOf("aä€😀", 4), 10u);
  EXPECT_EQ(OffsetOf("aä€😀", 5), 10u);
}

}  // namespace
}  // namespace sql

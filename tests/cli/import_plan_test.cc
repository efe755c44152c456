// Tests what `isochron import` makes of a file, without a server.
#include "cli/import/import_plan.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "cli/import/sheet.h"
#include "sql/engine/types/modifier.h"

namespace cli {
namespace {

using sql::TypeId;

using testing::HasSubstr;

struct ImportFlags {
  LayoutOptions layout = {};
  ImportChoices choices = {};
  std::vector<ImportColumn> table = {};
};

struct Imported {
  std::string columns = {};  // "a text, b bigint"
  std::string rows = {};     // "x|1 / y|2", or "error"
  std::string said = {};     // The notes, or the error.
};

Imported ImportText(const std::string& text, const ImportFlags& flags = {}) {
  std::vector<std::string> names;
  names.reserve(flags.table.size());
  for (const ImportColumn& column : flags.table) names.push_back(column.name);
  const absl::StatusOr<Sheet> sheet = LooksLikeJson(text) ? ReadJsonRows(text, flags.layout, names)
                                                          : ReadDelimited(text, flags.layout);
  const absl::StatusOr<ImportPlan> plan =
      sheet.ok() ? PlanImport(*sheet, flags.table, flags.choices) : sheet.status();
  if (!plan.ok()) return {.rows = "error", .said = std::string(plan.status().message())};
  std::vector<std::string> rows;
  EXPECT_TRUE(sheet
                  ->for_each_row([&](const SheetRow& row) {
                    rows.push_back(absl::StrJoin(plan->columns, "|", [&](auto* out, auto& column) {
                      *out += column.ValueIn(row).value_or("NULL");
                    }));
                    return absl::OkStatus();
                  })
                  .ok());
  const auto describe = [](std::string* out, const ImportColumn& column) {
    absl::StrAppend(out, column.name, " ", column.type);
  };
  return {absl::StrJoin(plan->columns, ", ", describe), absl::StrJoin(rows, " / "),
          absl::StrJoin(sheet->notes, "\n") + absl::StrJoin(plan->notes, "\n")};
}

// Imports the column v, whose values are given as "1 / 2".
Imported ImportValues(const std::string& values, ImportFlags flags = {}, char separator = ';') {
  std::string text = "v\n";
  for (const absl::string_view value : absl::StrSplit(values, " / "))
    absl::StrAppend(&text, "\"", absl::StrJoin(absl::StrSplit(value, '"'), "\"\""), "\"\n");
  flags.layout.separator = separator;
  return ImportText(text, flags);
}

ImportFlags IntoColumn(TypeId id, const std::vector<int32_t>& modifier = {}, bool array = false) {
  const sql::Type type{id, array, *sql::MakeModifier(id, modifier)};
  return {.table = {{.name = "v", .type = sql::TypeName(type), .base_type = type}}};
}

struct FileCase {
  std::string text;
  std::string rows;
  std::string said;  // A part of the notes or of the error. If empty, there must be none.
  std::string columns = {};
};

void ExpectImports(const std::vector<FileCase>& cases, const ImportFlags& flags = {}) {
  for (const FileCase& one : cases) {
    SCOPED_TRACE(one.text);
    const Imported imported = ImportText(one.text, flags);
    EXPECT_EQ(imported.rows, one.rows) << imported.said;
    EXPECT_THAT(imported.said, HasSubstr(one.said));
    if (one.said.empty()) EXPECT_EQ(imported.said, "");
    if (!one.columns.empty()) EXPECT_EQ(imported.columns, one.columns);
  }
}

// The user answers that each doubtful line is no data.
ImportFlags SkippingInDoubt(LayoutOptions layout = {}) {
  layout.is_data = [](const std::string&) { return false; };
  return {.layout = std::move(layout)};
}

TEST(ImportValues, CodesStayText) {
  for (const char* values : {"10.200.130.140 / 10.200.130.141",
                             "172.116.254.100 / 8.120.120.120",
                             "612 345 678 / 698 765 432",
                             "12.345.678 / 23.456.789",
                             "310,311,312 / 410,411",
                             "+33 / +1 / +358",
                             "+4712345678",
                             "02134 / 90210",
                             "00.5 / 1",
                             "3.9 / 3.10 / 3.11",
                             "2.1 / 2.10",
                             "12E3 / 45E1",
                             "(1) / (2)",
                             "(212) / 5",
                             "-0.5 / (0.12)",
                             "$5 / €5",
                             "5% / 0.3",
                             "6.01235E+17 / 7.5E+17",
                             "CAD100",
                             "1,2,2024 / 3,14,2024",
                             "2024.1.5 / 2024.2.1",
                             "12,34,567 / 23,45,678",
                             "1.2.3 / 1.10.12",
                             "13/01/2024 / 01/13/2024",
                             "2024-05-01 10:00+02 / 2024-05-01 10:00",
                             "yes / no",
                             "NA / DE",
                             "NA / -",
                             "12* / 13",
                             "2024-05-01 10:00:00.1234567",
                             "1 000.000,5",
                             "=A1 / =\"a\"&\"b\""}) {
    const Imported imported = ImportValues(values);
    EXPECT_EQ(imported.columns, "v text") << values << ": " << imported.said;
    EXPECT_EQ(imported.rows, values);
  }
  EXPECT_THAT(ImportValues("5 / 02134").said,
              HasSubstr(R"(line 3, column v: "02134" may be a code)"));
  EXPECT_THAT(ImportValues("6.01235E+17").said, HasSubstr("a spreadsheet has cut off"));
  ExpectImports({{"app,version\nx,1.20\ny,2.5\n", "x|1.20 / y|2.5", "may be a version"}});
}

TEST(ImportValues, PlainValuesNeedNoSentence) {
  for (const auto& [values, type] : std::vector<std::pair<std::string, std::string>>{
           {"1 / -20 / 0", "bigint"},
           {"1.50 / 2.10 / 3.5", "numeric"},
           {"123456789012345678901234567890 / 1", "numeric"},
           {"2024-02-29", "date"},
           {"2024-02-29 10:00:00", "timestamp"},
           {"true / false", "boolean"}}) {
    const Imported imported = ImportValues(values);
    EXPECT_EQ(std::tie(imported.columns, imported.rows, imported.said),
              std::tuple("v " + type, values, ""));
  }
}

TEST(ImportValues, EachConversionIsShown) {
  for (const auto& [values, rows, shown] : std::vector<std::array<std::string, 3>>{
           {"7 / 1,5", "7 / 1.5", R"(line 3, column v: "1,5" becomes "1.5")"},
           {"1.234 / 0,5", "1234 / 0.5", R"("1.234" becomes "1234")"},
           {"0,5 / 1 234,5", "0.5 / 1234.5", R"("1 234,5" becomes "1234.5")"},
           {"83.200.417 / 640.112", "83200417 / 640112", "(2 values in all)"},
           {"1,234,567 / 2,345,678", "1234567 / 2345678", R"(becomes "1234567")"},
           {"12 500 / 13 750", "12500 / 13750", R"(becomes "12500")"},
           {"123'456", "123456", R"(becomes "123456")"},
           {"1,23,456.50", "123456.50", R"(becomes "123456.50")"},
           {"£41,950 / £800", "41950 / 800", "without the sign £"},
           {"-$4.10 / $-2 / ($1,000.00)", "-4.10 / -2 / -1000.00", R"x(line 4, column v: "($1,)x"},
           {"3,20 € / 1.000,00\u00A0€", "3.20 / 1000.00", "without the sign €"},
           {"CHF 5.50 / 7", "5.50 / 7", "without the sign CHF"},
           {"12.5% / 0 / 7 %", "12.5 / 0 / 7", R"("12.5%" becomes "12.5")"},
           {"(4.25) / 9.00", "-4.25 / 9.00", R"x("(4.25)" becomes "-4.25")x"},
           {"4,25- / 9,00", "-4.25 / 9.00", R"("4,25-" becomes "-4.25")"},
           {"+3 / -2", "3 / -2", R"("+3" becomes "3")"},
           {"1.5e-3", "1.5e-3", R"(becomes "0.0015")"},
           {"2.14277E+13 / 95000", "2.14277e13 / 95000", "a spreadsheet has cut off"},
           {"1 / n/a / - / -", "1 / NULL / NULL / NULL", R"("-" becomes NULL (2 values in all))"},
           {"TRUE", "true", R"("TRUE" becomes "true")"},
           {"01.02.2024 / 13.02.2024", "2024-02-01 / 2024-02-13", R"(becomes "2024-02-01")"},
           {"2024-03-01 00:00", "2024-03-01 00:00:00", R"(becomes "2024-03-01".)"},
           {"2024-03-01T10:00+05:30", "2024-03-01 10:00:00 +05:30", "2024-03-01 04:30:00+00"},
           {R"(="007" / ="" / x)", "007 / NULL / x", R"("="007"" becomes "007")"}}) {
    const Imported imported = ImportValues(values);
    EXPECT_EQ(imported.rows, rows) << values;
    EXPECT_THAT(imported.said, HasSubstr(shown));
  }
}

TEST(ImportValues, ACommaBetweenCommasMayBeAList) {
  EXPECT_EQ(ImportValues("3 / 1,4 / 2", {}, ',').rows, "3 / 1,4 / 2");
  EXPECT_EQ(ImportValues("3,5 / 1,4 / 2", {}, ',').rows, "3.5 / 1.4 / 2");
  EXPECT_EQ(ImportValues("3 / 1,05 / 2", {}, ',').rows, "3 / 1.05 / 2");
  EXPECT_EQ(ImportValues("950 / 1,780", {}, ',').rows, "950 / 1780");
  EXPECT_EQ(ImportValues("950 / 1,783", {}, ',').rows, "error");
  EXPECT_EQ(ImportValues("105 / 109,110", {}, ',').rows, "105 / 109,110");
}

TEST(ImportValues, AnotherColumnProvesNothing) {
  ExpectImports({
      {"item;count\n2.1;4.000\n", "error", R"(line 2, column count: "4.000" may have decimals)"},
      {"price;count\n0,5;4.000\n", "error", "--decimal"},
      {"a;b\n03/04/2024;25/04/2024\n", "error", "--dates"},
      {"ip,load\n10.100.100.100,4.000\n", "10.100.100.100|4.000", "read with a decimal point"},
      {"price,count\n\"0,5\",4.000\n", "error", "--decimal"},
      {"a;b\nx;4.000 €\n", "error", "--decimal"},
  });
}

TEST(ImportValues, FlagsSettleDoubts) {
  const ImportFlags comma = {.choices = {.numbers = Notation::kDecimalComma}};
  EXPECT_EQ(ImportValues("123.456 / 234.567", comma).rows, "123456 / 234567");
  EXPECT_EQ(ImportValues("10.100.100.100", comma).columns, "v text");
  EXPECT_EQ(ImportValues("612 345 678", comma).columns, "v text");
  const ImportFlags number = {.choices = {.number_columns = {"v"}}};
  EXPECT_EQ(ImportValues("612 345 678 / 007", number).columns, "v bigint");
  EXPECT_THAT(ImportValues("1 / x", number).said, HasSubstr(R"(line 3, column v: "x" is not a)"));
  EXPECT_EQ(ImportValues(R"(="007")", {.choices = {.text_columns = {"v"}}}).rows, R"(="007")");
  EXPECT_THAT(ImportValues("a / ?", {.choices = {.rules = {.nulls = {"?"}}}}).said,
              HasSubstr(R"("?" becomes NULL)"));
}

TEST(ImportIntoTable, NothingIsRoundedOrDropped) {
  for (const auto& [flags, fits, loses] :
       std::vector<std::tuple<ImportFlags, std::string, std::string>>{
           {IntoColumn(TypeId::kReal), "0.1 / 0.100000001", "7654321.98"},
           {IntoColumn(TypeId::kReal), "16777216", "16777217"},
           {IntoColumn(TypeId::kDouble), "0.10000000000000001 / 1e300", "9007199254740993"},
           {IntoColumn(TypeId::kInteger), "3.0 / 1e3", "3.5"},
           {IntoColumn(TypeId::kBigint), "12", "10.100.100.100"},
           {IntoColumn(TypeId::kBigint), "601235000000000001", "6.01235E+17"},
           {IntoColumn(TypeId::kNumeric, {6, 2}), "1.5000", "1.5050"},
           {IntoColumn(TypeId::kNumeric, {6, -2}), "1200", "1250"},
           {IntoColumn(TypeId::kTime), "10:00 / 1:30 PM", "10:00:00-03"},
           {IntoColumn(TypeId::kTime), "10:00:00.123456", "10:00:00.1234567"},
           {IntoColumn(TypeId::kTime), "24:00", "2024-01-05 10:00"},
           {IntoColumn(TypeId::kTime), "10:00", "10:00 UTC"},
           {IntoColumn(TypeId::kTime, {0}), "10:00:01", "10:00:01.5"},
           {IntoColumn(TypeId::kTimetz), "10:00+05", "2024-01-05 10:00+05"},
           {IntoColumn(TypeId::kDate), "2024-01-05 00:00", "2024-01-05 00:01"},
           {IntoColumn(TypeId::kTimestamp), "2024-01-05", "2024-01-05T10:00Z"},
           {IntoColumn(TypeId::kTimestamptz, {1}), "2024-01-05T10:00Z", "2024-01-05T10:00:00.25Z"},
           {IntoColumn(TypeId::kInterval), "1 day", "0.1234567 seconds"},
           {IntoColumn(TypeId::kVarchar, {2}), "ab", "ab "},
           {IntoColumn(TypeId::kChar), "a", "ab"},
           {IntoColumn(TypeId::kName), "a", std::string(64, 'a')},
           {IntoColumn(TypeId::kJsonb), R"({"a": {"a": 1}})", R"({"a": 1, "a": 2})"},
           {IntoColumn(TypeId::kNumeric, {3, 1}, true), "{1.5,NULL}", "{1.5,1.55}"},
           {IntoColumn(TypeId::kDate, {}, true), "{2024-01-05}", "{2024-01-05 10:00}"},
           {IntoColumn(TypeId::kTsRange), "[2024-01-05,infinity)", "[2024-01-05 10:00+01,)"}}) {
    const Imported whole = ImportValues(fits, flags);
    EXPECT_NE(whole.rows, "error") << whole.said;
    const Imported cut = ImportValues(loses, flags);
    EXPECT_EQ(cut.rows, "error") << loses;
    EXPECT_THAT(cut.said, HasSubstr("line 2, column v: "));
  }
}

TEST(ImportIntoTable, WhatTheTypeRewritesIsShown) {
  EXPECT_THAT(ImportValues("007", IntoColumn(TypeId::kInteger)).said, HasSubstr(R"(becomes "7")"));
  EXPECT_THAT(ImportValues("y", IntoColumn(TypeId::kBoolean)).said, HasSubstr(R"(becomes "true")"));
  EXPECT_EQ(ImportValues("$5 / n/a", IntoColumn(TypeId::kText)).rows, "$5 / n/a");
  EXPECT_EQ(ImportText(R"({"v": "12"})", IntoColumn(TypeId::kInteger)).rows, "12");
}

TEST(ImportRows, TotalsAreFoundByArithmetic) {
  const std::string head = "shop;sold\nA;15\nB;27\n";
  const std::string two = "A|15 / B|27";
  ExpectImports(
      {
          {head + "Total sold;42\n", two, "Line 4 is skipped as a total"},
          {head + "Insgesamt;42\nAverage;21\n", two, "Line 5 is skipped as a total"},
          {head + ";42\n", two, "Line 4 is skipped as a total"},
          {head + "Sum;42\nC;8\nSum;8\nSum;50\n", two + " / C|8", "Line 4 is skipped as a total"},
          {"shop;sold\nTotal;42\nA;15\nB;27\n", two, "Line 2 is skipped as a total"},
          {head + "C;42\n", two + " / C|42", "Line 4 is imported, although it is the sum"},
          {head + "Somme;57\n", two + " / Somme|57", "Line 4 is imported, since it is not the sum"},
          {head + "Total Wine;9\nC;1\n", two + " / Total Wine|9 / C|1", ""},
          {"id;name\n1;a\n2;b\n3;c\n", "1|a / 2|b / 3|c", ""},
          {"id;name\n1;a\n2;b\n3;\n", "1|a / 2|b / 3|NULL", ""},
          {"id;name\n1;a\n2;Sum 41\n3;Total Wine\n4;d\n", "1|a / 2|Sum 41 / 3|Total Wine / 4|d",
           ""},
          {"x;y\n2;5\n4;6\n6;\n7;1\n", "2|5 / 4|6 / 6|NULL / 7|1", ""},
          {"rating;stars\ngood;4\npoor;2\naverage;3\n", "good|4 / poor|2 / average|3", ""},
          {"land;km\nA;1204\nB;877\nWorld;2081\n", "A|1204 / B|877",
           "Line 4 is skipped as a total"},
          {"day;paid\n2024-01-01;1204\n2024-01-02;877\n2024-01-03;2081\n",
           "2024-01-01|1204 / 2024-01-02|877 / 2024-01-03|2081", "Line 4 is imported, although"},
          {"what;each;all\nA;2;1.000,50 €\nB;3;2,25 €\nSumme;2,5;1.002,75 €\n",
           "A|2|1000.50 / B|3|2.25", "Line 4 is skipped as a total"},
          {"who;share\nA;33.3\nB;33.3\nC;33.3\nTotal;100.0\n", "A|33.3 / B|33.3 / C|33.3",
           "Line 5"},
      },
      SkippingInDoubt());
  ExpectImports({{head + "Total;42\n", two + " / Total|42", ""}}, {.layout = {.keep_rows = true}});
  ExpectImports({{head + "C\nD\n", two, ""}}, {.layout = {.skip_lines = {{4, 5}}}});
}

TEST(ImportRows, FootnotesAndCommentsAreNotRows) {
  const std::string head = "shop,sold\nA,15\nB,27\n";
  const std::vector<FileCase> footnotes = {
      {head + "1) estimated\nSource: our books\n", "A|15 / B|27",
       "Line 4 is skipped as a footnote"},
      {head + "______\na\nb\nc\nd\n© us\ne\n", "A|15 / B|27",
       "as a footnote (see --keep-rows): \"______\" (7 such lines: 4-10)"},
      {head + "\nNote: sales, not orders\n", "A|15 / B|27", "Line 5 is skipped as a footnote"},
      {"# made by us, today\nshop,sold\nA,15\n# closed, for now\nB,27\n", "A|15 / B|27",
       "Line 4 is skipped as a comment", "shop text, sold bigint"}};
  ExpectImports(footnotes, SkippingInDoubt());
  ExpectImports(footnotes, SkippingInDoubt({.short_rows = true}));
  ExpectImports({
      {head + "C\n", "error", "line 4 has 1 of 2 fields"},
      {head + "C,\n", "A|15 / B|27 / C|NULL", ""},
      {"shop,sold\n\nA,15\n\nB,27\n\nC,\n", "A|15 / B|27 / C|NULL", "Empty rows"},
      {"# colours\ncode,name\n#f00,red\n", "#f00|red", "Line 1 is skipped"},
  });
}

TEST(ImportRows, TheHeaderDiffersFromTheRowsBelow) {
  ExpectImports(
      {
          {"make,,colour\nFiat,Uno,red\n", "Fiat|Uno|red", "",
           "make text, column_2 text, colour text"},
          {",sold\nA,1\nB,2\n", "A|1 / B|2", "", "column_1 text, sold bigint"},
          {"author\nPoe, Edgar\nHomer\nEliot, George\n", "Poe, Edgar / Homer / Eliot, George", ""},
          {"price\n1,5\n2,25\n", "1.5 / 2.25", "becomes"},
          {"Sales\nshop, sold\nA, 1\n", "A|1", "Line 1 is skipped", "shop text, sold bigint"},
          {"Owner:;Kim\nYear:;2024\nwhat;paid\nrent;5\n", "rent|5", "Line 2 is skipped"},
          {"Owner;Kim\nBranch;West\nDay;Paid\n2024-05-13;5\n", "2024-05-13|5", "Line 2 is skipped"},
          {"Sales,,Cost,\nQ1,Q2,Q3,Q4\n5,6,7,9\n", "5|6|7|9", "Line 1 is skipped"},
          {"Place,,Size\ncity,land,km\nUlm,DE,119\n", "Ulm|DE|119", "Line 1 is skipped"},
          {"city,rank\n,-\nUlm,4\n", "Ulm|4", "Line 2 is skipped as the units"},
          {"# x,y\n4,5\n", "4|5", "", "x bigint, y bigint"},
          {"name,math,art\nKim,absent,ill\nLee,3,4\n", "Kim|absent|ill / Lee|3|4", "differs"},
          {"city,2010,2020\nUlm,122,126\n", "Ulm|122|126", "",
           "city text, 2010 bigint, 2020 bigint"},
          {"city,1/22/20,1/23/20\nUlm,4,9\n", "Ulm|4|9", ""},
          {"day,wind,rain\n,m/s,mm\n2024-01-01,4,0\n", "2024-01-01|4|0",
           "Line 2 is skipped as the units"},
          {"part,mass\n,[kg]\nbolt,4\n", "bolt|4", "Line 2 is skipped as the units"},
          {"Kim,1990,1995\nLee,1985,1999\n", "error", "--no-header"},
          {"Kim,kim@example.org\nLee,lee@example.org\n", "error", "--no-header"},
          {"Kim,true\nLee,false\n", "error", "--no-header"},
          {"Kim,Ulm\nLee,Ulm\n", "Lee|Ulm", R"("Ulm" has the form of the values)"},
          {"AB-12,bolt\nC-7,nut\n", "C-7|nut", R"("AB-12" has the form of the values)"},
      },
      SkippingInDoubt());
}

TEST(ImportRows, ARowWithAllItsFieldsIsNotDroppedOnAGuess) {
  const std::vector<FileCase> doubtful = {
      {"book,year\nEmma,1815\nUlysses,1922\nDune: Messiah,\n", "error", "--skip-lines 4"},
      {"who,points\nA,130\nB,75\nC,60\nD,265\n", "error", "line 5 may be data or a total"},
      {"who,points\nA,15\nB,27\n,42\n", "error", "line 4 may be data or a total"},
      {"well,iron,tin\n,ND,ND\nB,2.1,3.0\nC,3.2,4.4\n", "error", "line 2 may be data or the units"},
      {"tag,uses\n# one,many\nb,2\nc,3\n", "error", "line 2 may be data or a comment"},
      {"no;town;votes;\n;;earlier;present\n;;counted;guessed\n1;A;5;6\n2;B;7;9\n", "error",
       "may be data or another header"},
      {"town,sales\nA,10\nB,25\n\ntown,costs\nA,4\nB,7\n", "error",
       "line 5 may be data or another header"}};
  ExpectImports(doubtful);
  for (const FileCase& one : doubtful)
    EXPECT_NE(ImportText(one.text, {.layout = {.keep_rows = true}}).rows, "error") << one.text;
  const auto is_data = [](const std::string&) { return true; };
  ExpectImports({{doubtful[1].text, "A|130 / B|75 / C|60 / D|265", ""}},
                {.layout = {.is_data = is_data}});
  ExpectImports({{"who,points\nA,15\nB,27\nTotal,42\nSource: us\n", "A|15 / B|27", "Line 5"}},
                SkippingInDoubt());
}

TEST(ImportRows, NoTotalOrFootnoteIsCertain) {
  const std::string head = "shop,sold\nA,100\nB,200\n";
  const std::string doubt = " may be data or a total";
  ExpectImports({
      {"film,oscars\nAlien,1\nTotal Recall,1\nHeat,0\nUp,2\n", "error", "line 3" + doubt},
      {"film,minutes\nAlien,117\nHeat,125\nMean Girls,121\nUp,96\n", "error", "line 4" + doubt},
      {"company,staff\nTotal Energies,300\nShell,100\nBP,200\n", "error", "line 2" + doubt},
      {"firm,town,staff\nA,Ulm,100\nB,Rome,200\nTotal,Paris,300\n", "error", "line 4" + doubt},
      {"firm,ships,staff\nA,1,500\nB,4,700\nTotal,5,900\n", "error", "line 4" + doubt},
      {"firm,n\nBP,1\nTotal,1\nEsso,1\nShell,1\nEni,4\n", "error", "line 3" + doubt},
      {head + "Total,301\n", "error", "line 4" + doubt},
      {head + "Total 2024,300\n", "error", "line 4" + doubt},
      {head + "Sub-total,300\nGrand total:,300\n", "error", "line 4" + doubt},
      {"brand,stations\nShell,4\nEsso,3\nTotal,7\nAral,9\n", "error", "line 4" + doubt},
      {"brand,stations\nShell,4\nEsso,3\nTotal,7\n", "error", "line 4" + doubt},
      {"brand,stations\nTotal,7\nShell,4\nEsso,3\n", "error", "line 2" + doubt},
      {"item,qty,note\nTea,1,\nMilk,2,\nBread and butter for the party", "error",
       "line 4 may be data or a footnote"},
      {"item,qty,note\nTea,1,\nMilk,2,\n\nBread: rye", "error", "line 5 may be data or a footnote"},
  });
}

TEST(ImportRows, ALineThatCouldBeARowIsInDoubt) {
  const std::string marks = "name,,\nAda,n/a,n/a\nBen,absent,absent\nCy,1,2\nDo,3,4\n";
  const std::string twice = "a,b\nx,y\na,b\nz,w\na,b\n";
  ExpectImports({
      {marks, "error", "line 2 may be a title, the header or data"},
      {"Report,,\nQ1,,\nname,a,b\nAda,1,2\n", "Ada|1|2", "Line 2 is skipped as a title"},
      {"Account;123;\nMonth;May;\n\nname;a;b\nAda;1;2\n", "Ada|1|2",
       "Line 2 is skipped as a title"},
      {"land,2020,2021\nA,5,6\nland,2020,2021\nB,7,19\n", "A|5|6 / B|7|19", "repeats the header"},
      {"a,b\nx,1\ny,2\n\nNote: a, b, c, d\n", "error", "line 5 may be data or a footnote"},
      {"name,,\nAda,,n/a\nBen,absent,absent\nCy,1,2\nDo,3,4\n", "error", "--header-line 1 or"},
      {"Owner;Kim\nBranch;West\nDay;Paid\n2024-05-13;5\n", "error", "use --header-line 3"},
      {"# by us, today\nshop,sold\nA,15\n", "error", "line 1 may be a title, the header or data"},
      {"a,b\nx,1\na,b\nz,2\n", "x|1 / z|2", "Line 3 is skipped, since it repeats the header"},
      {twice, "error", "--skip-lines 3 (2 such lines: 3,5)"},
      {"a,b,\nx,1,\n# y,many,\nz,2,\n", "error", "line 3 may be data or a comment"},
  });
  const FileCase kept = {marks, "Ada|n/a|n/a / Ben|absent|absent / Cy|1|2 / Do|3|4", "differs"};
  ExpectImports({kept}, {.layout = {.header_line = 1, .keep_rows = true}});
  ExpectImports({{twice, "x|y / a|b / z|w / a|b", "Line 3 is imported, although it repeats"}},
                {.layout = {.keep_rows = true}});
  const std::string films = "title,year\nAlien,1979\nHeat,1995\n";
  ExpectImports({{films + "Mission: Impossible\n", "error", "line 4 may be data or a footnote"},
                 {films + "# Alive\nUp,2009\n", "error", "line 4 may be data or a comment"},
                 {"name,phone\nAnn\nBob,x,y\nCy,p,q\nDi,r,s\n", "error", "line 2 may be a title"}},
                {.layout = {.short_rows = true}});
}

TEST(ImportRows, AFlagThatNamesALineAfterTheEndIsReported) {
  const std::string text = "a\n1\n2\n";
  ExpectImports({{text, "1 / 2", "--skip-lines names line 30, but the file ends with line 3"}},
                {.layout = {.skip_lines = {{30, 30}}}});
  ExpectImports({{text, "error", "--header-line names line 4"}}, {.layout = {.header_line = 4}});
  ExpectImports({{"a\n1\n2", "1", ""}}, {.layout = {.skip_lines = {{3, 999}}}});
}

TEST(ImportNotes, SentencesOfOneKindAreGrouped) {
  EXPECT_EQ(ImportText("a,b,c\n-.27,-.5,-.1\n").said,
            R"(In line 2, column a: "-.27" becomes "-0.27". The same holds for values in b, c.)");
  EXPECT_EQ(ImportText("a,b\n1,2\n3,4\nx,y\n").said,
            R"(In line 4, column a: "x" differs from the other values, so the column is text )"
            "(see --null, --skip-lines). The same holds for values in b.");
  std::string comment;
  for (int i = 0; i < 29; ++i) comment += "# note\n";
  EXPECT_EQ(ImportText(comment + "a,b\nx,1\n").said,
            R"(Line 1 is skipped as a title (see --header-line): "# note" (29 such lines: 1-29))");
  ExpectImports({{"a,b\n$5,€7\n", "5|7", "without the sign €"}});
}

TEST(ImportNotes, AMessageNamesTheCauseAndTheFlag) {
  const std::string paged = R"([{"page":1,"total":2},[{"land":"AT","v":1},{"land":"BE","v":2}]])";
  ExpectImports({
      {paged, "error", "if that array has the rows, use --rows 2"},
      {"{\"a\": 1}\n7\n", "error", R"(line 2 has "7" where a JSON object should be)"},
      {"land,rate\nAT,5.1\nBE,:\nDE,3.2 p\nFR,..\n", "AT|5.1 / BE|: / DE|3.2 p / FR|..",
       R"(line 3, column rate: ":" differs from some other values)"},
      {"start,end\n03/04/2024,25/04/2024\n", "error",
       R"(column end has "25/04/2024", so use --dates dmy)"},
      {"start,end\n03/04/2024,04/25/2024\n", "error", "so use --dates mdy"},
  });
  EXPECT_THAT(ImportText(R"([{"page":1},[{"a":1}],{"page":2},[{"a":3}]])").said,
              testing::EndsWith("where a JSON object should be"));
  ExpectImports({{paged, "AT|1 / BE|2", "skipped: item 1"}}, {.layout = {.json_rows = "2"}});
}

TEST(ImportRows, QuotesBetweenTabsMayBeText) {
  ExpectImports({
      {"a\tb\nx\t\"\ny\t\"\n", "x|\" / y|\"", "line 2 are kept"},
      {"a\tb\nx\t\"Help\" live\ny\tz\n", "x|\"Help\" live / y|z", "line 2 are kept"},
      {"a\tb\nx\t\"Help\"\ny\t7\" single\n", "x|\"Help\" / y|7\" single", "line 2 are kept"},
      {"a\tb\nx\t\"Help\"\n", "x|Help", R"(In line 2, "Help" becomes Help.)"},
      {"a\tb\nx\t\"1\n2\"\ny\t\"7\"\"\"\n", "x|1\n2 / y|7\"", ""},
      {"\"a\"\t\"b\"\n\"x\"\t\"cut\n", "error", "line 2 opens a quote"},
      {"a,b\nx,\"\ny,\"\n", "x|\ny,", "line 2 joins lines"},
  });
  ExpectImports({{"a,b\nx,\"\ny,\"\n", "x|\" / y|\"", ""}}, {.layout = {.quotes = false}});
}

TEST(ImportJson, RowsAreFoundInsideTheFile) {
  const std::string two_arrays = R"({"a": [{"x": 1}], "b": {"c": [{"x": 2}]}})";
  const std::string feature =
      R"({"type": "Feature", "id": 7, "properties": {"id": "a", "type": "b"}, "geometry": null})";
  ExpectImports({
      {R"({"next": null, "data": {"items": [{"x": 1}, {"x": 2}]}})", "1 / 2", "data.items"},
      {two_arrays, "error", "several arrays of rows: a, b.c"},
      {"{\"a\": [{}]}\n{\"a\": []}", "[{}] / []", "", "a jsonb"},
      {R"({"x": 1, "tags": ["a"]})", R"(1|["a"])", "it is one row"},
      {R"([["x", "y"], [1, "a"], [2, null]])", "1|a / 2|NULL", "", "x bigint, y text"},
      {"[\"x\", \"y\"]\n[1, 2]\n", "1|2", ""},
      {"[[1, 2], [3, 4]]", "error", "--no-header"},
      {"[[\"x\", \"y\"],\n[1]]", "error", "line 2 has an array with 1 of 2"},
      {"[]", "error", "no rows"},
      {"[id],[name]\n1,a\n", "1|a", ""},
      {R"({"type": "FeatureCollection", "features": [)" + feature + "]}", "a|b|7|NULL", "GeoJSON",
       "id text, type text, feature_id bigint, geometry text"},
  });
  ExpectImports({{two_arrays, "2", "skipped: a"}}, {.layout = {.json_rows = "b.c"}});
  ExpectImports({{R"({"a": [{}]})", "[{}]", ""}}, {.layout = {.json_rows = "."}});
  ExpectImports({{R"({"v": [{}]})", "[{}]", "one row"}}, IntoColumn(TypeId::kJsonb));
}

}  // namespace
}  // namespace cli

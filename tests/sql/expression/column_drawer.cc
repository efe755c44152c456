#include "tests/sql/expression/column_drawer.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "runtime/base/check.h"
#include "sql/engine/expression/batches/column_builder.h"
#include "sql/engine/types/format.h"
#include "sql/engine/types/time/calendar.h"

namespace sql {
namespace {

constexpr char kExtremeTexts[] = "|\\|a\\|\\%|é|É%|_é_|a       | a|year|%%|%a%a%";
constexpr char kExtremeMoments[] = "infinity|-infinity|4714-11-24 BC|294276-12-31|0001-02-28 BC";
constexpr std::pair<TypeId, const char*> kExtremeValues[] = {
    {TypeId::kBoolean, "t|f"},
    {TypeId::kSmallint, "0|-1|32767|-32768|181|182"},
    {TypeId::kInteger, "0|-1|2147483647|-2147483648|46340|46341|32768"},
    {TypeId::kBigint,
     "0|-1|9223372036854775807|-9223372036854775808|4611686018427387904|-4611686018427387904|"
     "4611686018427387903|2147483647|2147483648|-2147483648|-2147483649|3037000500"},
    {TypeId::kReal, "0|-0|NaN|Infinity|-Infinity|3e38|-3e38|1e-38|2147483648"},
    {TypeId::kDouble, "0|-0|NaN|Infinity|-Infinity|1.7e308|-1.7e308|1e-300|9.3e18|2.5|1e39"},
    {TypeId::kNumeric,
     "0|0.000|1.0|1.00|NaN|Infinity|-Infinity|9223372036854775807|-9223372036854775808|"
     "92233720368547758.07|0.000000000000000001|0.0000000000000000001|2.5000000001|-2.5000000001|"
     "1e30|-1e50|21474836.48|0.50000000000000000000000000000000000000000000|4611686018427387904"},
    {TypeId::kText, kExtremeTexts},
    {TypeId::kBpchar, kExtremeTexts},
    {TypeId::kDate, "infinity|-infinity|4714-11-24 BC|5874897-12-31|294276-12-31|294277-01-01"},
    {TypeId::kTimestamp, kExtremeMoments},
    {TypeId::kTimestamptz, kExtremeMoments},
    {TypeId::kInterval, "0|1 mon|30 days|178000000 years|-2147483648 days"},
};

const Row& ExtremeValuesOf(TypeId id) {
  static const auto* const all = [] {
    auto* const values = new std::map<TypeId, Row>;
    for (const auto& [type, texts] : kExtremeValues) {
      for (const absl::string_view text : absl::StrSplit(texts, '|')) {
        absl::StatusOr<Datum> value = FromText({type}, text, {});
        CHECK(value.ok()) << text;
        (*values)[type].push_back(*std::move(value));
      }
    }
    (*values)[TypeId::kText].emplace_back(std::string(ColumnValues::kTextBytesMax + 1, 'a'));
    return values;
  }();
  return all->at(id);
}

ColumnValues BuiltFrom(const Row& values) {
  ColumnBuilder builder;
  for (const Datum& value : values) builder.Add(value);
  return builder.Finish();
}

}  // namespace

const std::vector<Type>& DrawnTypes() {
  static const auto* const types = [] {
    auto* const all = new std::vector<Type>;
    for (const auto& [id, texts] : kExtremeValues) all->push_back({id});
    return all;
  }();
  return *types;
}

bool IsDrawnType(const Type& type) { return std::ranges::count(DrawnTypes(), type) > 0; }

std::string Exactly(const Datum& value) {
  switch (value.kind()) {
    case Datum::Kind::kNull:
      return "null";
    case Datum::Kind::kBoolean:
      return value.boolean() ? "true" : "false";
    case Datum::Kind::kInteger:
      return absl::StrCat(value.integer());
    case Datum::Kind::kReal:
      return std::isnan(value.real()) ? "nan" : absl::StrFormat("%a", value.real());
    case Datum::Kind::kDecimal:
      return "numeric " + value.decimal().ToText();
    case Datum::Kind::kText:
      return absl::StrCat("'", value.text(), "'");
    case Datum::Kind::kInterval:
      return absl::StrCat(value.interval().months, " months ", value.interval().days, " days ",
                          value.interval().microseconds);
    default:
      return absl::StrCat("{", absl::StrJoin(Exactly(value.array().elements), ","), "}");
  }
}

std::vector<std::string> Exactly(const Row& values) {
  std::vector<std::string> shown;
  shown.reserve(values.size());
  for (const Datum& value : values) shown.push_back(Exactly(value));
  return shown;
}

std::vector<std::string> Exactly(const ColumnValues& column) {
  std::vector<std::string> shown;
  shown.reserve(column.size());
  for (size_t row = 0; row < column.size(); ++row) shown.push_back(Exactly(column.At(row)));
  return shown;
}

Datum ColumnDrawer::Ordinary(const Type& type, int scale) {
  const int64_t number = random_.Uniform(1, 12) * (Chance(0.2) ? -1 : 1);
  switch (type.id) {
    case TypeId::kBoolean:
      return Datum(Chance(0.5));
    case TypeId::kReal:
      return Datum(static_cast<double>(static_cast<float>(number) / 10));
    case TypeId::kDouble:
      return Datum(static_cast<double>(number) / 10);
    case TypeId::kNumeric:
      return Datum(Decimal::FromScaled(number * kPowersOfTen[Below(scale + 1)], scale));
    case TypeId::kDate:
      return Datum(number * 30);
    case TypeId::kTimestamp:
    case TypeId::kTimestamptz:
      return Datum((number * 30 * kPerDay) + (Chance(0.5) ? 0 : random_.Uniform(0, kPerDay)));
    case TypeId::kInterval:
      return Datum(Interval{.months = Chance(0.5) ? 1 : 0, .days = static_cast<int32_t>(number)});
    default:
      break;
  }
  if (IsInteger(type.id)) return Datum(number);
  std::string text;
  for (size_t left = Below(5); left > 0; --left) text += "aaabbA%% "[Below(9)];
  return Datum(std::move(text));
}

Row ColumnDrawer::Values(const Type& type, size_t count) {
  constexpr double kShares[] = {0, 0, 0, 0.03, 0.3};
  const double nulls = Chance(0.03) ? 1 : OneOf(kShares);
  const double extremes = is_tame_ ? 0 : OneOf(kShares);
  const double other_scales = OneOf(kShares);
  const int scale = static_cast<int>(Below(4));
  const size_t distinct = Chance(0.3) ? 1 + Below(4) : count;
  Row values;
  while (values.size() < count) {
    if (values.size() >= distinct) {
      values.push_back(Datum(values[Below(distinct)]));
    } else if (Chance(nulls)) {
      values.emplace_back();
    } else if (Chance(extremes)) {
      values.push_back(OneOf(ExtremeValuesOf(type.id)));
    } else {
      values.push_back(Ordinary(type, Chance(other_scales) ? static_cast<int>(Below(7)) : scale));
    }
  }
  return values;
}

ColumnValuesPtr ColumnDrawer::Hold(const Type& type, const Row& values) {
  if (Chance(0.1)) return ShareColumn(ColumnValues::OfDatums({values.begin(), values.end()}));
  // Null rows may hide any value.
  const bool hides = Chance(0.3);
  RowFlags nulls(values.size());
  Row held = values;
  for (size_t row = 0; row < values.size() && hides; ++row) {
    nulls[row] = values[row].is_null() ? 1 : 0;
    if (values[row].is_null()) held[row] = Value(type);
  }
  Row entries = Values(type, Below(3));
  std::map<std::string, uint32_t> known;
  std::vector<uint32_t> codes;
  for (const Datum& value : held) {
    const auto [entry, is_new] = known.emplace(Exactly(value), entries.size());
    if (is_new) entries.push_back(value);
    codes.push_back(entry->second);
  }
  ColumnValues column = BuiltFrom(held);
  if (known.size() == 1 && Chance(0.8)) {
    column = ColumnValues::OfConstant(held[0], held.size());
  } else if (Chance(0.4)) {
    column = ColumnValues::OfCodes(ShareColumn(BuiltFrom(entries)), std::move(codes));
  }
  column.SetNulls(nulls);
  return ShareColumn(std::move(column));
}

Selection ColumnDrawer::SomeRows(size_t count) {
  const double share = Chance(0.4) ? 1 : random_.Fraction();
  Selection rows;
  for (uint32_t row = 0; row < count; ++row) {
    if (Chance(share)) rows.push_back(row);
  }
  return rows;
}

}  // namespace sql

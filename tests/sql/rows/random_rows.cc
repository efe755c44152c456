#include "tests/sql/rows/random_rows.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "absl/strings/str_cat.h"
#include "sql/engine/types/format.h"
#include "sql/engine/types/numbers/decimal.h"
#include "sql/engine/types/text/utf8.h"

namespace sql {
namespace {

constexpr int32_t kModifierBase = 4;  // The modifier of varchar(n) is n + 4.

Type Numeric(int precision, int scale) {
  return {.id = TypeId::kNumeric, .modifier = (precision << 16 | scale) + kModifierBase};
}

template <typename T>
T Pick(const std::vector<T>& from, runtime::Random* random) {
  return from[static_cast<size_t>(random->Uniform(0, static_cast<int64_t>(from.size()) - 1))];
}

int64_t RandomInteger(const Type& type, runtime::Random* random) {
  int64_t least = std::numeric_limits<int64_t>::min();
  int64_t most = std::numeric_limits<int64_t>::max();
  if (type.id == TypeId::kSmallint) {
    least = std::numeric_limits<int16_t>::min();
    most = std::numeric_limits<int16_t>::max();
  } else if (type.id == TypeId::kInteger || type.id == TypeId::kDate) {
    least = type.id == TypeId::kDate ? -1000 : std::numeric_limits<int32_t>::min();
    most = type.id == TypeId::kDate ? 100'000 : std::numeric_limits<int32_t>::max();
  } else if (type.id != TypeId::kBigint) {
    least = 0;
    most = 86'399'999'999;
  }
  if (random->Chance(0.2)) return Pick<int64_t>({least, most}, random);
  if (random->Chance(0.5)) return random->Uniform(std::max<int64_t>(least, -3), 3);
  return random->Uniform(least, most);
}

std::string RandomText(size_t length_max, runtime::Random* random) {
  static const std::vector<std::string> kPieces = {"a", "b", " ", "\xc3\xa9", "\x01", "ab", "Z"};
  std::string text;
  for (auto i = random->Uniform(0, static_cast<int64_t>(length_max)); i > 0; --i) {
    text += Pick(kPieces, random);
  }
  return text.substr(0, OffsetOf(text, length_max));
}

Datum RandomDecimal(const Type& type, runtime::Random* random) {
  if (type.modifier >= 0) return Datum(Decimal::FromScaled(random->Uniform(-5000, 5000), 2));
  if (random->Chance(0.1)) {
    return Datum(Decimal::OfKind(Pick<Decimal::Kind>(
        {Decimal::Kind::kNaN, Decimal::Kind::kInfinity, Decimal::Kind::kNegativeInfinity},
        random)));
  }
  if (random->Chance(0.2)) {
    const std::string digits(static_cast<size_t>(random->Uniform(17, 60)), '7');
    return Datum(*Decimal::FromDigits(random->Chance(0.5), digits,
                                      static_cast<int>(random->Uniform(0, 40))));
  }
  return Datum(Decimal::FromScaled(random->Uniform(-30, 30) * Pick<int64_t>({1, 10, 1000}, random),
                                   static_cast<int>(random->Uniform(0, 4))));
}

}  // namespace

const std::vector<Type>& KeyTypes() {
  static const auto* const types = new std::vector<Type>{
      {TypeId::kBoolean},
      {TypeId::kSmallint},
      {TypeId::kInteger},
      {TypeId::kBigint},
      {TypeId::kDate},
      {TypeId::kTime},
      {TypeId::kTimestamp},
      {TypeId::kTimestamptz},
      {TypeId::kReal},
      {TypeId::kDouble},
      {TypeId::kNumeric},
      Numeric(10, 2),
      {TypeId::kText},
      {.id = TypeId::kVarchar, .modifier = 5 + kModifierBase},
      {.id = TypeId::kBpchar, .modifier = 4 + kModifierBase},
      {TypeId::kBytea},
      {TypeId::kUuid},
      {TypeId::kInterval},
  };
  return *types;
}

const std::vector<Type>& OtherTypes() {
  static const auto* const types = new std::vector<Type>{
      {.id = TypeId::kInteger, .array = true},
      {.id = TypeId::kText, .array = true},
      {.id = TypeId::kNumeric, .array = true},
  };
  return *types;
}

Datum RandomDatum(const Type& type, runtime::Random* random) {
  if (random->Chance(0.125)) return {};
  if (type.array) {
    Array array;
    for (int64_t i = random->Uniform(0, 3); i > 0; --i) {
      array.elements.push_back(RandomDatum({.id = type.id, .modifier = type.modifier}, random));
    }
    return Datum(std::move(array));
  }
  switch (type.id) {
    case TypeId::kBoolean:
      return Datum(random->Chance(0.5));
    case TypeId::kReal:
    case TypeId::kDouble:
      return Datum(Pick<double>(
          {0.0, -0.0, 1.5, -1.5, 1e30, -1e30, 0.25, std::numeric_limits<double>::infinity(),
           -std::numeric_limits<double>::infinity(), std::numeric_limits<double>::quiet_NaN()},
          random));
    case TypeId::kNumeric:
      return RandomDecimal(type, random);
    case TypeId::kText:
    case TypeId::kVarchar:
      return Datum(RandomText(5, random));
    case TypeId::kBpchar: {
      std::string text = RandomText(4, random);
      text.append(4 - CharactersOf(text), ' ');
      return Datum(std::move(text));
    }
    case TypeId::kBytea:
      return Datum(Pick<std::string>(
          {"", std::string(1, '\0'), std::string("\0\xff", 2), "\xff", std::string("a\0", 2), "a"},
          random));
    case TypeId::kUuid: {
      Uuid uuid{};
      uuid[static_cast<size_t>(random->Uniform(0, 15))] = static_cast<uint8_t>(random->Next());
      return Datum(uuid);
    }
    case TypeId::kInterval:
      return Datum(Interval{.months = static_cast<int32_t>(random->Uniform(-2, 2)),
                            .days = static_cast<int32_t>(random->Uniform(-31, 31)),
                            .microseconds = random->Uniform(-2, 2) * 43'200'000'000});
    default:
      return Datum(RandomInteger(type, random));
  }
}

Row RandomRow(const Table& table, runtime::Random* random) {
  Row row;
  for (const Column& column : table.columns) {
    Datum value = RandomDatum(column.type, random);
    while (column.not_null && value.is_null()) value = RandomDatum(column.type, random);
    row.push_back(std::move(value));
  }
  return row;
}

Table RandomTable(runtime::Random* random) {
  Table table{{.id = TableId(20'000), .name = "t"}, {}};
  const int64_t keys = random->Uniform(1, 5);
  const int64_t others = random->Uniform(0, 3);
  for (int64_t i = 0; i < keys + others; ++i) {
    const auto id = table.next_column.value();
    table.columns.push_back({.id = ColumnId(id),
                             .name = absl::StrCat("c", id),
                             .type = Pick(i < keys ? KeyTypes() : OtherTypes(), random)});
    // Leave gaps in the ids, as dropped columns do.
    table.next_column = ColumnId(id + static_cast<uint32_t>(random->Uniform(1, 20)));
  }
  for (uint32_t i = 1; i <= 3; ++i) {
    Index index{.id = IndexId(i == 3 ? 300 : i),
                .name = absl::StrCat("i", i),
                .unique = i < 3,
                .columns = {}};
    for (int64_t column = 0; column < keys; ++column) {
      if (!index.columns.empty() && random->Chance(0.5)) continue;
      index.columns.push_back(
          {static_cast<size_t>(column),
           {.descending = random->Chance(0.5), .nulls_first = random->Chance(0.5)}});
      if (i == 1) table.columns[static_cast<size_t>(column)].not_null = true;
    }
    if (i == 3 && others > 0) index.include.push_back(static_cast<size_t>(keys));
    table.indexes.push_back(std::move(index));
  }
  return table;
}

std::string Shown(const Type& type, const Datum& value) {
  return value.is_null() ? "NULL" : absl::StrCat("'", ToText(type, value, {}), "'");
}

std::vector<std::string> Shown(const Table& table, const Row& row) {
  std::vector<std::string> shown;
  for (size_t i = 0; i < row.size(); ++i) shown.push_back(Shown(table.columns[i].type, row[i]));
  return shown;
}

}  // namespace sql

// ColumnDrawer: draws values from a seed, and holds them in any of the forms of ColumnValues.
#ifndef TESTS_SQL_EXPRESSION_COLUMN_DRAWER_H_
#define TESTS_SQL_EXPRESSION_COLUMN_DRAWER_H_

#include <cstddef>
#include <cstdint>
#include <iterator>
#include <string>
#include <vector>

#include "runtime/base/random.h"
#include "sql/engine/expression/batches/column_values.h"
#include "sql/engine/types/datum.h"
#include "sql/engine/types/type.h"

namespace sql {

// The types whose values it can draw, with any collation.
const std::vector<Type>& DrawnTypes();
bool IsDrawnType(const Type& type);

// Shows all that a client could see of a value, and its kind. All NaNs look alike.
std::string Exactly(const Datum& value);
std::vector<std::string> Exactly(const Row& values);
std::vector<std::string> Exactly(const ColumnValues& column);

class ColumnDrawer {
 public:
  // For every third seed, it draws no extreme values.
  explicit ColumnDrawer(uint64_t seed) : random_(seed), is_tame_(seed % 3 == 0) {}

  bool Chance(double probability) { return random_.Chance(probability); }
  size_t Below(size_t end) { return random_.Next() % end; }
  template <typename List>
  auto OneOf(const List& list) {
    return list[Below(std::size(list))];
  }

  // Mostly a few rows, and sometimes more than a loop takes in one block.
  size_t RowCount() { return 1 + Below(Chance(0.05) ? 600 : 40); }
  // Each call chooses anew how frequent nulls, extreme values, repetitions and mixed scales are.
  Row Values(const Type& type, size_t count);
  Datum Value(const Type& type) { return Values(type, 1)[0]; }
  ColumnValuesPtr Hold(const Type& type, const Row& values);
  Selection SomeRows(size_t count);

 private:
  Datum Ordinary(const Type& type, int scale);

  runtime::Random random_;
  const bool is_tame_;
};

}  // namespace sql

#endif  // TESTS_SQL_EXPRESSION_COLUMN_DRAWER_H_

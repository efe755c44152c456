// Tests that the sort by column gives the order of a stable sort of rows, in memory and on disk.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <limits>
#include <string>
#include <vector>

#include "runtime/base/random.h"
#include "runtime/base/status_macros.h"
#include "runtime/simulated/memory_scratch.h"
#include "runtime/tasks/task_scope.h"
#include "sql/engine/exec/spill/column_sorter.h"
#include "sql/engine/exec/spill/workspace.h"
#include "sql/engine/types/value_coding.h"
#include "tests/runtime/inline_executor.h"

namespace sql {
namespace {

// Draws one of about `kinds` values.
Datum DrawSortKey(TypeId type, int64_t kinds, runtime::Random* random) {
  const int64_t n = random->Uniform(0, kinds) - (kinds / 2);
  const bool is_odd = random->Uniform(0, 400) == 0;
  switch (type) {
    case TypeId::kBoolean:
      return Datum(n > 0);
    case TypeId::kBigint:
      return Datum(!is_odd ? n : n < 0 ? INT64_MIN : INT64_MAX);
    case TypeId::kDouble:
      if (is_odd)
        return Datum(std::numeric_limits<double>::infinity() * static_cast<double>(n % 2));
      return Datum(static_cast<double>(n) / (random->Uniform(0, 1) == 0 ? 3 : -3));
    case TypeId::kNumeric:  // A fine scale turns the column into Datums.
      return Datum(Decimal::FromScaled(
          n * 10, is_odd && kinds > 100 ? 25 : static_cast<int>(random->Uniform(0, 2))));
    default: {
      std::string text(
          static_cast<size_t>(is_odd && kinds > 100 ? 5000 : random->Uniform(0, 2) * 7), 'a');
      for (auto rest = static_cast<uint64_t>(std::abs(n)); rest > 0; rest /= 4)
        text += absl::string_view("\0 a\xff", 4)[rest % 4];
      return Datum(std::move(text));
    }
  }
}

// Unlike a comparison, it tells 1.0 from 1.00, and 0 from -0.
std::string ExactBytesOf(const Row& row) {
  std::string bytes;
  for (const Datum& value : row) AppendDatum(value, &bytes);
  return bytes;
}

runtime::Task<absl::Status> SortThrough(ColumnSorter* sorter, std::vector<Row>* rows) {
  constexpr size_t kAddedRows = 700;
  const size_t width = rows->front().size();
  for (size_t first = 0; first < rows->size(); first += kAddedRows) {
    CO_RETURN_IF_ERROR(co_await sorter->Add(
        ColumnBatch::OfRows(absl::MakeConstSpan(*rows).subspan(first, kAddedRows), width)));
  }
  CO_RETURN_IF_ERROR(co_await sorter->Finish());
  rows->clear();
  while (sorter->remaining() > 0) {
    CO_ASSIGN_OR_RETURN(const ColumnBatch batch, co_await sorter->Take(width));
    for (Row& row : batch.ToRows()) rows->push_back(std::move(row));
  }
  co_return absl::OkStatus();
}

runtime::Task<> KeepSortStatus(runtime::Task<absl::Status> task, absl::Status* status) {
  *status = co_await std::move(task);
}

void ExpectStableSort(runtime::Random* random, size_t size, size_t work_mem, size_t limit) {
  constexpr TypeId kTypes[] = {TypeId::kBoolean, TypeId::kBigint, TypeId::kDouble,
                               TypeId::kNumeric, TypeId::kText,   TypeId::kBpchar};
  std::vector<SortColumn> keys;
  std::vector<Row> rows(size);
  for (int64_t count = random->Uniform(1, 3); count > 0; --count) {
    const TypeId type = kTypes[random->Uniform(0, 5)];
    keys.push_back(
        {keys.size(),
         Type{type},
         {.descending = random->Uniform(0, 1) == 0, .nulls_first = random->Uniform(0, 1) == 0}});
    const int64_t kinds = int64_t{3} << (4 * random->Uniform(0, 4));
    const int64_t nulls_in_ten = std::max<int64_t>(0, random->Uniform(-8, 10));
    for (Row& row : rows)
      row.push_back(random->Uniform(0, 9) < nulls_in_ten ? Datum()
                                                         : DrawSortKey(type, kinds, random));
  }
  for (size_t i = 0; i < size; ++i) rows[i].emplace_back(static_cast<int64_t>(i));
  std::vector<Row> expected = rows;
  std::vector<SortColumn> with_position = keys;
  with_position.push_back({keys.size(), kBigintType});
  std::ranges::sort(
      expected, [&](const Row& a, const Row& b) { return CompareRows(with_position, a, b) < 0; });
  expected.resize(std::min(limit, size));

  simulated::MemoryScratch scratch;
  Workspace workspace(1 << 30, &scratch, /*cores=*/3);
  MemoryBudget budget(MemoryLimits{.workspace = &workspace, .work_mem = work_mem});
  ColumnSorter sorter(keys, &budget, limit);
  runtime::InlineExecutor executor;
  runtime::TaskScope scope(executor);
  absl::Status status = absl::UnknownError("the sort waits");
  scope.Spawn(KeepSortStatus(SortThrough(&sorter, &rows), &status));
  executor.Run();
  ASSERT_EQ(status, absl::OkStatus());
  EXPECT_EQ(budget.taken(), 0U);
  ASSERT_EQ(rows.size(), expected.size());
  for (size_t i = 0; i < rows.size(); ++i)
    ASSERT_EQ(ExactBytesOf(rows[i]), ExactBytesOf(expected[i])) << "row " << i;
}

TEST(SortByColumn, IsStableWithAnyKeysMemoryAndLimit) {
  runtime::Random random(1);
  for (int i = 0; i < 60; ++i) {
    SCOPED_TRACE(i);
    constexpr size_t kWorkMems[] = {2'000, 200'000, 64 << 20};
    const auto size = static_cast<size_t>(random.Uniform(1, i % 6 == 0 ? 9000 : 1500));
    const size_t limit = i % 4 == 0 ? static_cast<size_t>(random.Uniform(1, 600)) : SIZE_MAX;
    ExpectStableSort(&random, size, kWorkMems[i % 3], limit);
  }
}

TEST(SortByColumn, IsStableOnSeveralCores) {
  runtime::Random random(2);
  for (const size_t work_mem : {2 << 20, 64 << 20})
    ExpectStableSort(&random, 34'000, work_mem, SIZE_MAX);
}

}  // namespace
}  // namespace sql

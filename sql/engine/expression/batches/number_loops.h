// The FunctionLoops that add, subtract and multiply with vector instructions. They decline large
// values, and the generated loops then take these.
#ifndef SQL_ENGINE_EXPRESSION_BATCHES_NUMBER_LOOPS_H_
#define SQL_ENGINE_EXPRESSION_BATCHES_NUMBER_LOOPS_H_

#include <optional>

#include "sql/engine/expression/batches/column_values.h"
#include "sql/engine/expression/batches/function_loop.h"
#include "sql/engine/expression/batches/simd_loops.h"

namespace sql {

namespace internal {
std::optional<ColumnValues> CombineIntegerColumns(simd::Arithmetic operation, int bits,
                                                  const LoopCall& call);
}  // namespace internal

// `Width` is the result's type, as in arithmetic.h.
template <simd::Arithmetic kOperation, typename Width>
std::optional<ColumnValues> CombineIntegerColumns(const LoopCall& call) {
  return internal::CombineIntegerColumns(kOperation, 8 * sizeof(Width), call);
}

// These compute on the scaled integers of numerics. As in Decimal, a sum has the larger scale of
// its operands, and a product the sum of their scales.
std::optional<ColumnValues> AddDecimalColumns(const LoopCall& call);
std::optional<ColumnValues> SubtractDecimalColumns(const LoopCall& call);
std::optional<ColumnValues> MultiplyDecimalColumns(const LoopCall& call);
std::optional<ColumnValues> IntegerColumnToDecimals(const LoopCall& call);

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_BATCHES_NUMBER_LOOPS_H_

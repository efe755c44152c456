// BatchNode: an expression that is prepared for batches. Each node says whether a loop computes it,
// or the row evaluator. batch_run.h runs the nodes.
//
// Concurrency: any thread. Nodes are immutable.
#ifndef SQL_ENGINE_EXPRESSION_BATCHES_BATCH_NODE_H_
#define SQL_ENGINE_EXPRESSION_BATCHES_BATCH_NODE_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "absl/types/span.h"
#include "sql/engine/expression/batches/comparison_loops.h"
#include "sql/engine/expression/batches/function_loop.h"
#include "sql/engine/expression/expression.h"

namespace sql {

struct BatchNode {
  enum class Kind : uint8_t {
    kColumn,
    kFixed,   // It reads no column, so the row evaluator computes it once for each batch.
    kByRows,  // The row evaluator computes it for each row.
    kCall,    // The parts are the arguments.
    kSearch,  // The parts are an operand and a fixed array: `= ANY`, `<> ALL` or IN.
    kAnd,
    kOr,
    kNot,
    kIsNull,
    kCase,  // The parts are each condition and its result, and then the ELSE result.
    kCoalesce,
    kLet,  // The second part reads the first as the column after the last of `slots`.
  };

  Kind kind = Kind::kByRows;
  // For kCall, its arguments are the columns 0, 1 and so on.
  ExpressionPtr expression = {};
  std::vector<size_t> slots = {};  // The columns that it reads, in ascending order.
  std::vector<BatchNode> parts = {};
  const Function* function = nullptr;        // kCall, kSearch
  FunctionLoop loop = nullptr;               // kCall, if the function has one.
  bool all = false;                          // kSearch
  std::unique_ptr<const ValueSet> set = {};  // kSearch, if the array is a constant.
};

// The expression must satisfy RunsByBatch().
BatchNode MakeBatchNode(const ExpressionPtr& expression);

// Returns the columns that the expressions read, in ascending order.
std::vector<size_t> SlotsReadBy(absl::Span<const ExpressionPtr> expressions);

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_BATCHES_BATCH_NODE_H_

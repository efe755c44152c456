// Projection: computes an output row by evaluating expressions on an input row.
//
// The last plain reference to an input column moves its value instead of copying it.
#ifndef SQL_EXEC_PROJECTION_H_
#define SQL_EXEC_PROJECTION_H_

#include <cstddef>
#include <vector>

#include "absl/status/status.h"
#include "sql/exec/execute.h"
#include "sql/expression/expression.h"

namespace sql {

class Projection {
 public:
  // Both arguments must outlive this object.
  Projection(const std::vector<ExpressionPtr>* expressions, const ExecutionContext* context);

  // Replaces `*row` with its projection.
  absl::Status Apply(Row* row) const;

 private:
  // An expression that is a plain column reference.
  struct Column {
    size_t to = 0;
    size_t from = 0;
    bool last = true;
  };

  const std::vector<ExpressionPtr>& expressions_;
  const ExecutionContext& context_;
  std::vector<Column> columns_;
  std::vector<size_t> computed_;  // Positions of the expressions that are not plain columns.
  bool keeps_all_ = false;        // The output is a prefix of the input row, or all of it.
};

}  // namespace sql

#endif  // SQL_EXEC_PROJECTION_H_

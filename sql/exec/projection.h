// Projection: new rows, made of expressions on old ones.
//
// A value that is a column as it stands is moved out of the old row, not copied, by the last expression that
// wants it.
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
  // Both outlive it.
  Projection(const std::vector<ExpressionPtr>* expressions, const ExecutionContext* context);

  // Replaces `*row` by the new one.
  absl::Status Apply(Row* row) const;

 private:
  // An expression that is a column.
  struct Column {
    size_t to = 0;
    size_t from = 0;
    bool last = true;
  };

  const std::vector<ExpressionPtr>& expressions_;
  const ExecutionContext& context_;
  std::vector<Column> columns_;
  std::vector<size_t> computed_;  // The other expressions.
  bool keeps_all_ = false;        // Each column is where it was, if the old rows are no wider.
};

}  // namespace sql

#endif  // SQL_EXEC_PROJECTION_H_

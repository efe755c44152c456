// Expression: the argument of \set, \if or \elif in a pgbench script. Its types, operators and
// precedence are pgbench's, which differ from SQL's. It is a plain value.
#ifndef WORKLOAD_SQL_SCRIPT_EXPRESSION_H_
#define WORKLOAD_SQL_SCRIPT_EXPRESSION_H_

#include <cstdint>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "workload/sql/script/functions.h"

namespace workload::script {

struct Expression {
  enum class Kind : uint8_t { kConstant, kVariable, kCall, kAnd, kOr, kCase };

  Kind kind = Kind::kConstant;
  Value value = {};  // The constant, or the variable's name.
  const Function* function = nullptr;
  // For CASE: each condition with its result, and then the result of ELSE.
  std::vector<Expression> arguments = {};
};

// The errors of both are INVALID_ARGUMENT, and worded for the script's author.
absl::StatusOr<Expression> ParseExpression(absl::string_view text);
absl::StatusOr<Value> Evaluate(const Expression& expression, Scope* scope);

}  // namespace workload::script

#endif  // WORKLOAD_SQL_SCRIPT_EXPRESSION_H_

#include "sql/engine/syntax/trees/expression.h"

#include <utility>

#include "sql/engine/syntax/trees/statement.h"

namespace sql::syntax {

Expression::Expression(Node expression, int where) : node(std::move(expression)), position(where) {}

Expression::~Expression() = default;

}  // namespace sql::syntax

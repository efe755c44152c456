// Prints syntax trees in a compact form, for the expected results of parser tests:
//   a + 1 is (+ a 1), f(x) is f(x), a IS NULL is (is-null a).
#ifndef TESTS_SQL_SYNTAX_PRINT_H_
#define TESTS_SQL_SYNTAX_PRINT_H_

#include <string>

#include "sql/engine/syntax/trees/statement.h"

namespace sql::syntax {

std::string Print(const ExpressionPtr& expression);
std::string Print(const Select& select);
std::string Print(const TypeName& type);

}  // namespace sql::syntax

#endif  // TESTS_SQL_SYNTAX_PRINT_H_

// Reads the rows of an INSERT that holds only literals, as bulk loads send it.
//
// libpg_query spends several microseconds on each value. So Parse() shows it only the first row,
// with blanks in place of the following ones, and adds those to the tree afterwards.
#ifndef SQL_ENGINE_SYNTAX_CONVERSION_LITERAL_ROWS_H_
#define SQL_ENGINE_SYNTAX_CONVERSION_LITERAL_ROWS_H_

#include <cstddef>
#include <vector>

#include "absl/strings/string_view.h"
#include "sql/engine/syntax/trees/expression.h"

namespace sql::syntax {

struct LiteralRows {
  // As the grammar would give them, with positions that count from the word INSERT.
  std::vector<Expressions> rows;
  // The text of all rows but the first, from the comma before them.
  size_t start = 0;
  size_t end = 0;
};

// If `text` starts with INSERT ... VALUES, returns its rows up to the first that has anything but
// plain numbers and strings, TRUE, FALSE and NULL. It does not check the words before VALUES.
LiteralRows ReadLiteralRows(absl::string_view text);

}  // namespace sql::syntax

#endif  // SQL_ENGINE_SYNTAX_CONVERSION_LITERAL_ROWS_H_

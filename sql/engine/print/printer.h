// The state of one run of PrintTree(), and the functions by which its parts call each other.
#ifndef SQL_ENGINE_PRINT_PRINTER_H_
#define SQL_ENGINE_PRINT_PRINTER_H_

#include <cstddef>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "sql/engine/print/piece.h"
#include "sql/engine/print/print.h"
#include "sql/engine/print/ranges.h"
#include "sql/engine/syntax/trees/statement.h"

namespace sql::print {

// Stands for a line break until the text is complete. The blanks before it are then removed.
inline constexpr char kBreak = '\0';

// A query that is being printed.
struct Level {
  const syntax::Select* query = nullptr;
  Level* outer = nullptr;
  const Ranges* ranges = nullptr;
  size_t columns_read = 0;  // Counts the references to its columns that have been printed.
  std::vector<std::pair<std::string, std::string>> windows = {};  // Names and definitions.
};

struct ColumnText {
  std::string range;  // Empty if the column is printed without one.
  std::string name;   // Empty for the whole row.
  Level* level = nullptr;
};

struct Printer {
  const PrintOptions& options;
  const Joiner join{&options};
  int indent = 0;
  bool one_line = false;   // Each kBreak becomes a blank.
  Level* level = nullptr;  // The innermost query. A lone expression has a level without one.
  std::map<syntax::ColumnKey, ColumnText> columns = {};

  // Starts a line at `indent` + `shift`, followed by `blanks`.
  std::string Line(int shift = 0, int blanks = 0) const;
};

// In expressions.cc. The result of Print() may still have an implicit conversion. The others return
// the text with and without it.
Piece Print(Printer* printer, const syntax::Expression& expression);
std::string WithCast(Printer* printer, const syntax::Expression& expression);
std::string WithoutCast(Printer* printer, const syntax::Expression& expression);
// Prints an item of a select list, of VALUES or of ROW(), where a bare t.* would be expanded.
Piece PrintItem(Printer* printer, const syntax::Expression& expression);

// In calls.cc.
std::string PrintXmlCall(Printer* printer, const syntax::FunctionCall& call);
Piece PrintCall(Printer* printer, const syntax::FunctionCall& call, const Type& type);
// Prints a key of ORDER BY, GROUP BY, DISTINCT ON or PARTITION BY.
std::string PrintKey(Printer* printer, const syntax::Expression& key);
std::string PrintKeys(Printer* printer, const syntax::Expressions& keys);
std::string PrintOrder(Printer* printer, const std::vector<syntax::OrderBy>& order);

// In queries.cc.
struct OutputNames {
  const Table* view = nullptr;  // If set, its columns replace the names in the query.
  bool matter = true;           // If false, an output that has no name is not given one.
};
std::string PrintQuery(Printer* printer, const syntax::Select& query, OutputNames names);
std::string PrintChange(Printer* printer, const syntax::ResolvedChange& change);

}  // namespace sql::print

#endif  // SQL_ENGINE_PRINT_PRINTER_H_

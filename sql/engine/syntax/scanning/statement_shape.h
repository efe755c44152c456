// Shows a statement without the values in it, for people who may see names but no data.
#ifndef SQL_ENGINE_SYNTAX_SCANNING_STATEMENT_SHAPE_H_
#define SQL_ENGINE_SYNTAX_SCANNING_STATEMENT_SHAPE_H_

#include <string>

namespace sql::syntax {

// Returns `text` without comments, and with "?" for each constant and for the value of a setting.
// The body of a routine is a constant. In a text that does not parse, any word may be part of a
// value, so only a leading keyword remains, and "..." stands for the rest.
std::string ShapeOfStatements(const std::string& text);

}  // namespace sql::syntax

#endif  // SQL_ENGINE_SYNTAX_SCANNING_STATEMENT_SHAPE_H_

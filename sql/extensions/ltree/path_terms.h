// How an inverted index on ltree or ltree[] finds paths.
//
// The term of a path is its key. So its descendants are one range of terms, and each ancestor is
// one term.
#ifndef SQL_EXTENSIONS_LTREE_PATH_TERMS_H_
#define SQL_EXTENSIONS_LTREE_PATH_TERMS_H_

#include "sql/engine/expression/terms/term_query.h"
#include "sql/engine/expression/terms/value_terms.h"

namespace sql::ltree {

// For @> and <@, with an index on either operand.
extern const IndexSupport kAncestorSupport, kDescendantSupport;
// For an lquery or an array of them, on either side of the paths.
extern const IndexSupport kPatternSupport;

Terms TermsOfPaths(size_t column, const Type& type, const Datum& value);

}  // namespace sql::ltree

#endif  // SQL_EXTENSIONS_LTREE_PATH_TERMS_H_

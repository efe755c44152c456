// How an inverted index on tsvector finds documents. Its terms are the lexemes.
#ifndef SQL_EXTENSIONS_SEARCH_LEXEME_TERMS_H_
#define SQL_EXTENSIONS_SEARCH_LEXEME_TERMS_H_

#include <cstddef>

#include "sql/engine/expression/terms/term_query.h"
#include "sql/engine/expression/terms/value_terms.h"

namespace sql {

// For @@, with the tsvector on the left and on the right.
extern const IndexSupport kVectorMatchesSupport, kQueryMatchesSupport;

Terms TermsOfTsvector(size_t column, const Type& type, const Datum& value);

}  // namespace sql

#endif  // SQL_EXTENSIONS_SEARCH_LEXEME_TERMS_H_

// The terms of a value that is not null, for each TermKind. `column` is a position in the index.
// Each file that defines some of these also has the IndexSupport of the operators that need them.
// They may stop early at an interrupt (runtime/tasks/interrupt.h).
#ifndef SQL_ENGINE_EXPRESSION_TERMS_VALUE_TERMS_H_
#define SQL_ENGINE_EXPRESSION_TERMS_VALUE_TERMS_H_

#include <cstddef>
#include <string>
#include <vector>

#include "sql/engine/rows/index_classes.h"
#include "sql/engine/types/datum.h"

namespace sql {

using Terms = std::vector<std::string>;

// Extensions register these for the kinds that have no function below.
struct TermSource {
  TermKind kind;
  Terms (*terms_of)(size_t column, const Type& type, const Datum& value);
};

// container_terms.cc
Terms TermsOfArray(size_t column, const Type& type, const Datum& value);
Terms TermsOfJsonbKeys(size_t column, const Type& type, const Datum& value);
Terms TermsOfJsonbScalars(size_t column, const Type& type, const Datum& value);
// ordered_terms.cc
Terms TermsOfValue(size_t column, const Type& type, const Datum& value);

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_TERMS_VALUE_TERMS_H_

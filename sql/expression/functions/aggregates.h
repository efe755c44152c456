// Make: adapts an accumulator class to an AggregateBody, for the tables of registry.h.
#ifndef SQL_EXPRESSION_FUNCTIONS_AGGREGATES_H_
#define SQL_EXPRESSION_FUNCTIONS_AGGREGATES_H_

#include <memory>

#include "sql/expression/function.h"
#include "sql/expression/registry.h"

namespace sql {

// The constructor of T takes the aggregate's record.
template <typename T>
std::unique_ptr<Accumulator> Make(const Function& aggregate) {
  return std::make_unique<T>(aggregate);
}

}  // namespace sql

#endif  // SQL_EXPRESSION_FUNCTIONS_AGGREGATES_H_

// Makes aggregates: from an accumulator class for the tables of registry.h, or for one call.
#ifndef SQL_ENGINE_EXPRESSION_FUNCTIONS_AGGREGATES_AGGREGATES_H_
#define SQL_ENGINE_EXPRESSION_FUNCTIONS_AGGREGATES_AGGREGATES_H_

#include <memory>
#include <optional>
#include <vector>

#include "absl/strings/string_view.h"
#include "sql/engine/expression/function.h"
#include "sql/engine/expression/registry.h"

namespace sql {

// The constructor of T takes the aggregate's record.
template <typename T>
std::unique_ptr<Accumulator> Make(const Function& aggregate) {
  return std::make_unique<T>(aggregate);
}

// These serve every type that has an order.
AggregateBody BodyOfMin();
AggregateBody BodyOfMax();

// Returns the record of rank() or a similar function with WITHIN GROUP, or else nullopt.
// Its arguments are three lists with one value for each of `keys`: the hypothetical row, the
// group's row, and the result of OrderAsArgument(). dense_rank() must get distinct rows.
std::optional<Function> HypotheticalSetAggregate(absl::string_view name, std::vector<Type> keys);
ExpressionPtr OrderAsArgument(SortOrder order);

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_FUNCTIONS_AGGREGATES_AGGREGATES_H_

// Aggregates are registered with one table line each, like functions (registry.h). In their
// signatures, `any` accepts a value of any type without converting it.
#ifndef SQL_EXPRESSION_FUNCTIONS_AGGREGATES_H_
#define SQL_EXPRESSION_FUNCTIONS_AGGREGATES_H_

#include <memory>

#include "absl/types/span.h"
#include "sql/expression/function.h"

namespace sql {

struct AggregateEntry {
  const char* signature;
  decltype(Aggregate::make) make;
};

absl::Span<const AggregateEntry> PlainAggregates();
absl::Span<const AggregateEntry> StatisticAggregates();
// These receive their arguments as JSON text, after any values that only DISTINCT needs.
absl::Span<const AggregateEntry> JsonAggregates();

// Implements Aggregate::make for an accumulator whose constructor takes the Aggregate.
template <typename T>
std::unique_ptr<Accumulator> Make(const Aggregate& aggregate) {
  return std::make_unique<T>(aggregate);
}

}  // namespace sql

#endif  // SQL_EXPRESSION_FUNCTIONS_AGGREGATES_H_

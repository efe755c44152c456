// Premises: what a plan has learned from the values of its parameters.
//
// The planner never reads a parameter. It asks how a value stands to a constant, and each answer
// becomes a premise. The plan is correct only for parameters that give the same answers, so the
// cache tests them before each run. A statement about which nothing is asked has one plan.
//
// Owner: the Estimator of one statement.
#ifndef SQL_ENGINE_PLAN_ESTIMATES_PREMISES_H_
#define SQL_ENGINE_PLAN_ESTIMATES_PREMISES_H_

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "sql/engine/expression/expression.h"
#include "sql/engine/types/datum.h"
#include "sql/engine/types/type.h"

namespace sql {

// A value is unknown if its parameters are missing, or if computing it fails.
enum class Standing : uint8_t { kUnknown, kNull, kBelow, kEqual, kAbove };

struct Premise {
  ExpressionPtr value;
  Type type;  // The type in which `value` is compared with `bound`.
  Datum bound;
  Standing standing = Standing::kUnknown;

  // `types` are those of the plan's parameters. `parameters` may be null.
  Standing StandingWith(const std::vector<Type>& types, const Row* parameters) const;
};

class Premises {
 public:
  // Until this is called, all values are unknown. The caller must put the result of Take() into the
  // plan. `parameters` may be null. Both arguments must outlive this object.
  void Open(const std::vector<Type>* types, const Row* parameters) {
    types_ = types;
    parameters_ = parameters;
  }

  // `bound` is not null. The answer is kUnknown unless `value` reads only parameters.
  Standing Ask(const Type& type, const ExpressionPtr& value, const Datum& bound);
  // Returns true, false or null, or nullopt if the result is unknown.
  std::optional<Datum> ResultOf(const ExpressionPtr& condition);

  std::vector<Premise> Take() { return std::move(premises_); }

 private:
  const std::vector<Type>* types_ = nullptr;
  const Row* parameters_ = nullptr;
  std::vector<Premise> premises_;
};

// Whether the value follows from parameters or a template's literals, and from nothing else.
bool ReadsOnlyParameters(const Expression& value);

// Like Alike(), but it reads no literal of a template. So it may miss that two values are the same.
bool IsSameValue(const ExpressionPtr& a, const ExpressionPtr& b);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_ESTIMATES_PREMISES_H_

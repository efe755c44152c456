// Overload resolution for functions and operators (PostgreSQL's manual, sections 10.2 and 10.3).
#ifndef SQL_ENGINE_EXPRESSION_RESOLVER_CHOOSE_H_
#define SQL_ENGINE_EXPRESSION_RESOLVER_CHOOSE_H_

#include <cstddef>
#include <vector>

#include "absl/types/span.h"
#include "sql/engine/expression/function.h"
#include "sql/engine/types/type.h"

namespace sql {

// The argument types of a candidate. kUnknown accepts any type, and its array any array.
struct Signature {
  absl::Span<const Type> arguments;
  bool variadic = false;  // The last argument may repeat.

  bool Takes(size_t count) const {
    return count == arguments.size() || (variadic && count > arguments.size());
  }
  const Type& operator[](size_t index) const {
    return index < arguments.size() ? arguments[index] : arguments.back();
  }
};

struct Choice {
  enum class Result { kFound, kNone, kAmbiguous };
  Result result = Result::kNone;
  size_t index = 0;  // The index of the chosen signature, if `result` is kFound.
};

// Picks the best signature among those that accept this number of arguments. Unresolved arguments
// have the type kUnknown. With `is_operator`, an unknown operand of a binary operator is first
// assumed to have the other operand's type.
Choice Choose(absl::Span<const Signature> signatures, absl::Span<const Type> arguments,
              bool is_operator);
// Does the work of Choose() for a caller that has found no exact match. With `all_fit`, the caller
// has also found that each signature accepts the arguments.
Choice ChooseInexact(absl::Span<const Signature> signatures, absl::Span<const Type> arguments,
                     bool all_fit = false);
// Picks the best built-in function or operator for the arguments, which have the `types`. The
// `casts` of users count only if no candidate fits without them.
Choice ChooseFunction(absl::Span<const Function* const> candidates,
                      const std::vector<ExpressionPtr>& arguments, const std::vector<Type>& types,
                      bool is_operator, const UserCasts* casts = nullptr);

// Whether PostgreSQL declares the function with anycompatible. Of two types that convert to each
// other, such as varchar and text, it then takes the first.
bool TakesCompatibleTypes(const Function& function);

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_RESOLVER_CHOOSE_H_

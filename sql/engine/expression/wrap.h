// Wrap: adapts an ordinary C++ function to a PlainBody.
//
//   std::string Repeat(const std::string& text, int64_t count);   ->   Wrap<Repeat>
//
// Parameters have Datum's representation types: bool, int64_t, double, const std::string&, const
// Decimal& and so on. A string may also be an absl::string_view, in the result too. `const Datum&`
// accepts any value, including null if the function takes nulls. `Arguments` receives all
// arguments. `const Function&` and `const Evaluation&` may come first.
//
// The result is a representation type, a std::optional of one (nullopt is NULL), or a Datum. Each
// may be wrapped in absl::StatusOr.
#ifndef SQL_ENGINE_EXPRESSION_WRAP_H_
#define SQL_ENGINE_EXPRESSION_WRAP_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/engine/expression/evaluate.h"
#include "sql/engine/expression/function.h"
#include "sql/engine/types/datum.h"
#include "sql/engine/types/numbers/decimal.h"

namespace sql {
namespace internal {

template <typename T>
inline constexpr bool kIsContext =
    std::is_same_v<T, const Function&> || std::is_same_v<T, const Evaluation&>;

template <typename T>
decltype(auto) Take(const Function& self, const Arguments& arguments, const Evaluation& in,
                    size_t index) {
  using Value = std::remove_cvref_t<T>;
  if constexpr (std::is_same_v<Value, Function>) {
    return (self);
  } else if constexpr (std::is_same_v<Value, Evaluation>) {
    return (in);
  } else if constexpr (std::is_same_v<Value, Arguments>) {
    return Arguments(arguments);
  } else if constexpr (std::is_same_v<Value, Datum>) {
    return arguments[index];
  } else if constexpr (std::is_same_v<Value, bool>) {
    return arguments[index].boolean();
  } else if constexpr (std::is_same_v<Value, int64_t>) {
    return arguments[index].integer();
  } else if constexpr (std::is_same_v<Value, double>) {
    return arguments[index].real();
  } else if constexpr (std::is_same_v<Value, std::string>) {
    return arguments[index].text();
  } else if constexpr (std::is_same_v<Value, absl::string_view>) {
    return absl::string_view(arguments[index].text());
  } else if constexpr (std::is_same_v<Value, Uuid>) {
    return arguments[index].uuid();
  } else if constexpr (std::is_same_v<Value, Interval>) {
    return arguments[index].interval();
  } else if constexpr (std::is_same_v<Value, Decimal>) {
    return arguments[index].decimal();
  } else {
    static_assert(std::is_same_v<Value, Array>, "a Datum does not hold this");
    return arguments[index].array();
  }
}

inline absl::Status Give(Datum value, Datum* result) {
  *result = std::move(value);
  return absl::OkStatus();
}
inline absl::Status Give(absl::string_view value, Datum* result) {
  return Give(Datum(std::string(value)), result);
}
template <typename T>
absl::Status Give(T value, Datum* result) {
  *result = Datum(std::move(value));
  return absl::OkStatus();
}
template <typename T>
absl::Status Give(std::optional<T> value, Datum* result) {
  *result = value ? Datum(*std::move(value)) : Datum();
  return absl::OkStatus();
}
template <typename T>
absl::Status Give(absl::StatusOr<T> value, Datum* result) {
  if (!value.ok()) return std::move(value).status();
  return Give(*std::move(value), result);
}

template <typename Result, typename... Parameters, size_t... I>
absl::Status Run(Result (*function)(Parameters...), const Function& self,
                 const Arguments& arguments, const Evaluation& in, Datum* result,
                 std::index_sequence<I...>) {
  constexpr size_t kContext = (size_t{kIsContext<Parameters>} + ... + 0);
  return Give(function(Take<Parameters>(self, arguments, in, I - kContext)...), result);
}

template <typename Result, typename... Parameters>
absl::Status Run(Result (*function)(Parameters...), const Function& self,
                 const Arguments& arguments, const Evaluation& in, Datum* result) {
  return Run(function, self, arguments, in, result, std::index_sequence_for<Parameters...>());
}

}  // namespace internal

template <auto kFunction>
absl::Status Wrap(const Function& self, Arguments arguments, const Evaluation& in, Datum* result) {
  return internal::Run(+kFunction, self, arguments, in, result);
}

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_WRAP_H_

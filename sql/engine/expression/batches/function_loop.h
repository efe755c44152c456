// FunctionLoop: computes a strict function for all rows of its argument columns at once.
//
// A loop is an optimisation of the function's body, and never decides anything. It may *decline* a
// batch for any reason: an argument has another form, a row fails, or a result does not fit. The
// body then runs row by row. So a loop reports no errors.
//
// Looped<> generates a loop from the same C++ function that Wrap<> makes the body from:
//
//   constexpr LoopEntry kLoops[] = {Looped<DatePlusDays>(), ...};
//
// Its parameters may be bool, int64_t, double, absl::string_view, const Decimal& and const
// Interval&, after the `const Function&` and `const Evaluation&` that wrap.h allows. Its result may
// be one of the first five, also in an absl::StatusOr. A string must be a part of the first
// argument. The function must be quick for all strings and numerics short of kDatums.
//
// A loop belongs to the body, so it serves all records with that body, whatever their names and
// collations.
#ifndef SQL_ENGINE_EXPRESSION_BATCHES_FUNCTION_LOOP_H_
#define SQL_ENGINE_EXPRESSION_BATCHES_FUNCTION_LOOP_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <type_traits>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/expression/batches/column_batch.h"
#include "sql/engine/expression/batches/column_builder.h"
#include "sql/engine/expression/batches/column_values.h"
#include "sql/engine/expression/function.h"
#include "sql/engine/expression/wrap.h"

namespace sql {

struct LoopCall {
  const Function& function;
  const Evaluation& in;
  ColumnSpan arguments;
  size_t rows = 0;  // The size of each argument. It is not 0.
};
// The result has no nulls. The caller makes it null where an argument is null.
using FunctionLoop = std::optional<ColumnValues> (*)(const LoopCall& call);

// A loop checks for interrupts after this number of rows, unless it only does a little arithmetic.
inline constexpr size_t kLoopRowsPerCheck = 256;

struct LoopEntry {
  PlainBody body;
  FunctionLoop loop;
};
using LoopEntries = absl::Span<const LoopEntry>;

// Each table lies beside the functions of its subject.
LoopEntries NumberOperatorLoops();
LoopEntries NumberCastLoops();
LoopEntries TextFunctionLoops();
LoopEntries TextOperatorLoops();
LoopEntries TextCastLoops();
LoopEntries TimeFunctionLoops();
LoopEntries TimeOperatorLoops();
LoopEntries TimeCastLoops();
// The entries of all these tables.
const std::vector<LoopEntry>& AllLoops();

// Returns null if the function has no loop.
FunctionLoop FindLoop(const Function& function);

namespace internal {

// Whether the argument is held in the form from which a parameter of type T is read.
template <typename T>
bool CanRead(const LoopCall& call, size_t index) {
  using Form = ColumnValues::Form;
  using Value = std::remove_cvref_t<T>;
  if constexpr (kIsContext<T>) {
    return true;
  } else if constexpr (std::is_same_v<Value, Interval>) {
    return call.arguments[index]->form() == Form::kDatums && !call.arguments[index]->has_nulls();
  } else {
    return call.arguments[index]->form() == (std::is_same_v<Value, bool>      ? Form::kBooleans
                                             : std::is_same_v<Value, int64_t> ? Form::kIntegers
                                             : std::is_same_v<Value, double>  ? Form::kReals
                                             : std::is_same_v<Value, Decimal> ? Form::kDecimals
                                                                              : Form::kTexts);
  }
}

// Returns a function that gives the parameter's value for a row.
template <typename T>
auto ReaderOf(const LoopCall& call, size_t index) {
  using Value = std::remove_cvref_t<T>;
  if constexpr (std::is_same_v<Value, Function>) {
    return [&call](size_t) -> const Function& { return call.function; };
  } else if constexpr (std::is_same_v<Value, Evaluation>) {
    return [&call](size_t) -> const Evaluation& { return call.in; };
  } else if constexpr (std::is_same_v<Value, bool>) {
    return [view = call.arguments[index]->booleans()](size_t row) { return view[row] != 0; };
  } else if constexpr (std::is_same_v<Value, int64_t>) {
    return [view = call.arguments[index]->integers()](size_t row) { return view[row]; };
  } else if constexpr (std::is_same_v<Value, double>) {
    return [view = call.arguments[index]->reals()](size_t row) { return view[row]; };
  } else if constexpr (std::is_same_v<Value, Decimal>) {
    return [column = call.arguments[index].get()](size_t row) { return column->DecimalAt(row); };
  } else if constexpr (std::is_same_v<Value, Interval>) {
    return [view = call.arguments[index]->datums()](size_t row) { return view[row].interval(); };
  } else {
    static_assert(std::is_same_v<Value, absl::string_view>, "a loop cannot read this");
    return [view = call.arguments[index]->texts()](size_t row) { return view[row]; };
  }
}

// Collects the results of a loop. Set() returns false for an error.
template <typename T>
class LoopResults {
 public:
  explicit LoopResults(size_t rows) : values_(rows) {}
  bool Set(size_t row, T value) {
    values_[row] = value;
    return true;
  }
  ColumnValues Finish(const LoopCall& call) {
    if constexpr (std::is_same_v<T, bool>) {
      return ColumnValues::OfBooleans(std::move(values_));
    } else if constexpr (std::is_same_v<T, int64_t>) {
      return ColumnValues::OfIntegers(std::move(values_));
    } else if constexpr (std::is_same_v<T, double>) {
      return ColumnValues::OfReals(std::move(values_));
    } else {
      return ColumnValues::OfTexts(std::move(values_), call.arguments[0]->owner());
    }
  }

 private:
  std::vector<std::conditional_t<std::is_same_v<T, bool>, uint8_t, T>> values_;
};
template <>
class LoopResults<Decimal> {
 public:
  explicit LoopResults(size_t rows) : builder_(rows) {}
  bool Set(size_t /*row*/, const Decimal& value) {
    builder_.AddDecimal(value);
    return true;
  }
  ColumnValues Finish(const LoopCall& /*call*/) { return builder_.Finish(); }

 private:
  ColumnBuilder builder_;
};
template <typename T>
class LoopResults<absl::StatusOr<T>> : public LoopResults<T> {
 public:
  using LoopResults<T>::LoopResults;
  bool Set(size_t row, const absl::StatusOr<T>& value) {
    return value.ok() && LoopResults<T>::Set(row, *value);
  }
};

template <auto kFunction, typename Result, typename... Readers>
[[gnu::flatten]] std::optional<ColumnValues> RunOnEachRow(const LoopCall& call,
                                                          const Readers... readers) {
  LoopResults<Result> results(call.rows);
  for (size_t row = 0; row < call.rows;) {
    if (runtime::Interrupted()) return std::nullopt;
    for (const size_t end = std::min(call.rows, row + kLoopRowsPerCheck); row < end; ++row) {
      if (!results.Set(row, kFunction(readers(row)...))) return std::nullopt;
    }
  }
  return results.Finish(call);
}

template <auto kFunction, typename Signature = decltype(kFunction)>
struct GeneratedLoop;
template <auto kFunction, typename Result, typename... Parameters>
struct GeneratedLoop<kFunction, Result (*)(Parameters...)> {
  static std::optional<ColumnValues> Run(const LoopCall& call) {
    return RunWith(call, std::index_sequence_for<Parameters...>());
  }
  template <size_t... I>
  static std::optional<ColumnValues> RunWith(const LoopCall& call, std::index_sequence<I...>) {
    constexpr size_t kContext = (size_t{kIsContext<Parameters>} + ... + 0);
    if (!(CanRead<Parameters>(call, I - kContext) && ...)) return std::nullopt;
    return RunOnEachRow<kFunction, Result>(call, ReaderOf<Parameters>(call, I - kContext)...);
  }
};

template <FunctionLoop kFirst, FunctionLoop kSecond>
std::optional<ColumnValues> RunEitherLoop(const LoopCall& call) {
  std::optional<ColumnValues> values = kFirst(call);
  if (!values) return kSecond(call);
  return values;
}

}  // namespace internal

template <auto kFunction>
constexpr LoopEntry Looped() {
  return {Wrap<kFunction>, internal::GeneratedLoop<kFunction>::Run};
}
// `kFaster` handles the common cases, and the generated loop those that it declines.
template <auto kFunction, FunctionLoop kFaster>
constexpr LoopEntry Looped() {
  return {Wrap<kFunction>,
          internal::RunEitherLoop<kFaster, internal::GeneratedLoop<kFunction>::Run>};
}

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_BATCHES_FUNCTION_LOOP_H_

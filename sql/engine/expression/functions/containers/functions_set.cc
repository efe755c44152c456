// generate_series() and unnest(), which produce their rows one by one.
#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/expression/function_library.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/format.h"
#include "sql/engine/types/numbers/decimal.h"

namespace sql {
namespace {

using OpenedRows = absl::StatusOr<std::unique_ptr<RowSource>>;

class SeriesRows final : public RowSource {
 public:
  // `arguments` holds the start, the stop and the step. `add` is null for integers.
  SeriesRows(Type type, Row arguments, bool ascending, const Function* add)
      : type_(std::move(type)),
        next_(std::move(arguments[0])),
        last_(std::move(arguments[1])),
        step_(std::move(arguments[2])),
        ascending_(ascending),
        add_(add) {}

  absl::StatusOr<bool> Next(const Evaluation& in, Row* row) override {
    if (next_.is_null()) return false;
    const int compared = Compare(type_, next_, last_);
    if (ascending_ ? compared > 0 : compared < 0) return false;
    row->push_back(next_);
    if (add_ == nullptr) {
      int64_t sum = 0;
      const bool beyond = __builtin_add_overflow(next_.integer(), step_.integer(), &sum);
      next_ = beyond ? Datum() : Datum(sum);
      return true;
    }
    const Datum* const operands[] = {&next_, &step_};
    RETURN_IF_ERROR(add_->plain()(*add_, Arguments(operands), in, &next_));
    // An infinite timestamp or a step such as '1 month -29 days' may never reach the end.
    const int moved = Compare(type_, next_, row->back());
    if (ascending_ ? moved <= 0 : moved >= 0)
      return SqlError(sqlstate::kInvalidParameter, "the series does not advance by its step size");
    return true;
  }

 private:
  const Type type_;
  Datum next_;  // Null if there is no next value.
  const Datum last_;
  const Datum step_;
  const bool ascending_;
  const Function* const add_;
};

absl::Status CheckFiniteSeries(const Row& arguments) {
  constexpr const char* kNames[] = {"start value", "stop value", "step size"};
  for (size_t i = 0; i < std::size(kNames); ++i) {
    const Decimal& number = arguments[i].decimal();
    if (number.is_number()) continue;
    return SqlError(sqlstate::kInvalidParameter,
                    absl::StrCat(kNames[i], " cannot be ",
                                 number.kind() == Decimal::Kind::kNaN ? "NaN" : "infinity"));
  }
  return absl::OkStatus();
}

const Function* FindAddition(const Type& type, const Type& step) {
  const std::vector<Type> operands = {type, step};
  const FunctionLibrary::List additions = CoreFunctions().Operators("+");
  return *std::ranges::find(additions, operands, &Function::arguments);
}

OpenedRows OpenSeries(const Function& self, Row arguments) {
  const Type& type = self.result;
  const Type& step_type = self.arguments.back();
  if (arguments.size() < 3) {
    ASSIGN_OR_RETURN(arguments.emplace_back(), FromText(type, "1", {}));
  }
  if (type.id == TypeId::kNumeric) RETURN_IF_ERROR(CheckFiniteSeries(arguments));
  ASSIGN_OR_RETURN(const Datum zero, FromText(step_type, "0", {}));
  const int direction = Compare(step_type, arguments[2], zero);
  if (direction == 0) return SqlError(sqlstate::kInvalidParameter, "step size cannot equal zero");
  return std::make_unique<SeriesRows>(type, std::move(arguments), direction > 0,
                                      IsInteger(type.id) ? nullptr : FindAddition(type, step_type));
}

// Has one column for each array. Shorter arrays are padded with nulls.
class ElementRows final : public RowSource {
 public:
  explicit ElementRows(Row arrays) : arrays_(std::move(arrays)) {}

  absl::StatusOr<bool> Next(const Evaluation&, Row* row) override {
    const auto has_next = [this](const Datum& array) {
      return !array.is_null() && next_ < array.array().elements.size();
    };
    if (std::ranges::none_of(arrays_, has_next)) return false;
    for (const Datum& array : arrays_)
      row->push_back(has_next(array) ? array.array().elements[next_] : Datum());
    ++next_;
    return true;
  }

 private:
  const Row arrays_;
  size_t next_ = 0;
};

OpenedRows OpenElements(const Function&, Row arrays) {
  return std::make_unique<ElementRows>(std::move(arrays));
}

Array NumberedElements(const Array& array, Arguments call) {
  const Type type = ElementTypeOf(call.result_type());
  Array rows;
  for (const Datum& element : array.elements)
    rows.elements.emplace_back(Record{type, {element, Datum(std::ssize(rows.elements) + 1)}});
  return rows;
}

constexpr FunctionEntry kSetFunctions[] = {
    {"generate_series(int4, int4, int4?) setof int4", OpenSeries, kPreferred},
    {"generate_series(int8, int8, int8?) setof int8", OpenSeries},
    {"generate_series(numeric, numeric, numeric?) setof numeric", OpenSeries},
    {"generate_series(timestamp, timestamp, interval) setof timestamp", OpenSeries},
    {"generate_series(timestamptz, timestamptz, interval) setof timestamptz", OpenSeries, kStable},
    {"unnest(anyarray...) setof anyelement", OpenElements, kTakesNulls},
    {"unnest(M) setof R", OpenElements, 0, runtime::Level::k3},
    {"_pg_expandarray(anyarray) setof x anyelement, n int4", Wrap<NumberedElements>},
};

}  // namespace

FunctionEntries SetFunctions() { return kSetFunctions; }

}  // namespace sql

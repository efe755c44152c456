// Cursors over computed rows: functions in FROM, and system views.
#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "runtime/interrupt.h"
#include "runtime/status_macros.h"
#include "sql/exec/key_table.h"
#include "sql/exec/step.h"
#include "sql/exec/waiting_calls.h"
#include "sql/expression/function.h"
#include "sql/types/decimal.h"
#include "sql/types/error.h"
#include "sql/types/format.h"
#include "sql/types/internal_error.h"

namespace sql {

using runtime::Task;

namespace {

// Produces the values of generate_series() for integers, numerics or timestamps.
class Series {
 public:
  // `arguments` holds the start, the stop and optionally the step.
  static absl::StatusOr<Series> Make(const FunctionScanPlan& plan, Row arguments) {
    const Type& type = plan.arguments[0]->type;
    const Type& step_type = plan.arguments.size() > 2 ? plan.arguments[2]->type : type;
    Series series;
    if (HasNull(arguments)) return series;
    if (arguments.size() < 3) {
      ASSIGN_OR_RETURN(Datum one, FromText(type, "1", {}));
      arguments.push_back(std::move(one));
    }
    if (type.id == TypeId::kNumeric) RETURN_IF_ERROR(CheckFinite(arguments));
    ASSIGN_OR_RETURN(const Datum zero, FromText(step_type, "0", {}));
    const int direction = Compare(step_type, arguments[2], zero);
    if (direction == 0) {
      return SqlError(sqlstate::kInvalidParameter, "step size cannot equal zero");
    }
    series.type_ = type;
    series.ascending_ = direction > 0;
    series.next_ = std::move(arguments[0]);
    series.last_ = std::move(arguments[1]);
    series.step_ = std::move(arguments[2]);
    if (!IsInteger(type.id)) {
      ASSIGN_OR_RETURN(series.add_, FindAddition(type, step_type));
    }
    return series;
  }

  // Returns false at the end of the series.
  absl::StatusOr<bool> Next(const ExecutionContext* context, Datum* value) {
    if (next_.is_null()) return false;
    const int compared = Compare(type_, next_, last_);
    if (ascending_ ? compared > 0 : compared < 0) return false;
    *value = next_;
    if (add_ == nullptr) {
      int64_t sum = 0;
      const bool beyond = __builtin_add_overflow(next_.integer(), step_.integer(), &sum);
      next_ = beyond ? Datum() : Datum(sum);
      return true;
    }
    const Datum* const operands[] = {&next_, &step_};
    RETURN_IF_ERROR(add_->evaluate(*add_, Arguments(operands), On(context, nullptr), &next_));
    // An infinite timestamp or a step such as '1 month -29 days' may never reach the end.
    const int moved = Compare(type_, next_, *value);
    if (ascending_ ? moved <= 0 : moved >= 0)
      return SqlError(sqlstate::kInvalidParameter, "the series does not advance by its step size");
    return true;
  }

 private:
  static absl::Status CheckFinite(const Row& arguments) {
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

  static absl::StatusOr<const Function*> FindAddition(const Type& type, const Type& step) {
    for (const Function& function : AllFunctions()) {
      if (function.is_operator && function.name == "+" && function.arguments.size() == 2 &&
          SameKind(function.arguments[0], type) && SameKind(function.arguments[1], step)) {
        return &function;
      }
    }
    return NotSupported(absl::StrCat("generate_series() of ", TypeName(type)));
  }

  Type type_;
  bool ascending_ = true;
  Datum next_;  // Null if there is no next value.
  Datum last_;
  Datum step_;
  const Function* add_ = nullptr;  // Null for integers, which are added directly.
};

class SeriesCursor final : public Cursor {
 public:
  SeriesCursor(const FunctionScanPlan* plan, ExecutionContext* context)
      : plan_(*plan), context_(*context) {}

  Task<absl::StatusOr<Batch>> Next() override {
    if (!begun_) {
      CO_ASSIGN_OR_RETURN(Row arguments,
                          co_await EvaluateAllWaiting(&plan_.arguments, nullptr, &context_));
      CO_ASSIGN_OR_RETURN(series_,
                          Guarded([&] { return Series::Make(plan_, std::move(arguments)); }));
      begun_ = true;
    }
    Batch batch;
    Datum value;
    while (batch.size() < rows_max_) {
      CO_RETURN_IF_ERROR(runtime::CheckInterrupt());
      CO_ASSIGN_OR_RETURN(const bool there_is,
                          Guarded([&] { return series_.Next(&context_, &value); }));
      if (!there_is) break;
      Row& row = batch.emplace_back();
      row.reserve(2);
      row.push_back(std::move(value));
      if (plan_.with_ordinality) row.emplace_back(++count_);
    }
    rows_max_ = kBatchRows;
    co_return batch;
  }
  void Expect(size_t rows) override { rows_max_ = std::clamp<size_t>(rows, 1, kBatchRows); }

 private:
  const FunctionScanPlan& plan_;
  const ExecutionContext& context_;
  bool begun_ = false;
  Series series_;
  size_t rows_max_ = kBatchRows;
  int64_t count_ = 0;
};

// Returns one column for each array. Shorter arrays are padded with nulls.
std::vector<Row> Unnest(const Row& arrays) {
  size_t length = 0;
  for (const Datum& array : arrays) {
    if (!array.is_null()) length = std::max(length, array.array().elements.size());
  }
  std::vector<Row> rows(length);
  for (size_t i = 0; i < length; ++i) {
    for (const Datum& array : arrays) {
      const bool there_is = !array.is_null() && i < array.array().elements.size();
      rows[i].push_back(there_is ? array.array().elements[i] : Datum());
    }
  }
  return rows;
}

// A cursor that computes all its rows at the first call.
class MadeRowsCursor : public Cursor {
 public:
  Task<absl::StatusOr<Batch>> Next() override {
    if (!begun_) {
      CO_ASSIGN_OR_RETURN(rows_, co_await Make());
      begun_ = true;
    }
    CO_RETURN_IF_ERROR(runtime::CheckInterrupt());
    co_return TakeBatch(&rows_, &next_);
  }

 private:
  virtual Task<absl::StatusOr<std::vector<Row>>> Make() = 0;

  bool begun_ = false;
  std::vector<Row> rows_;
  size_t next_ = 0;
};

class FunctionCursor final : public MadeRowsCursor {
 public:
  FunctionCursor(const FunctionScanPlan* plan, ExecutionContext* context)
      : plan_(*plan), context_(*context) {}

 private:
  Task<absl::StatusOr<std::vector<Row>>> Make() override {
    CO_ASSIGN_OR_RETURN(Row arguments,
                        co_await EvaluateAllWaiting(&plan_.arguments, nullptr, &context_));
    std::vector<Row> rows;
    if (plan_.function == "unnest") {
      CO_RETURN_IF_ERROR(Guarded([&] { rows = Unnest(arguments); }));
    } else if (absl::StrContains(plan_.function, ".")) {
      // A schema-qualified name marks a function that may wait.
      CO_ASSIGN_OR_RETURN(rows, co_await context_.views->Call(plan_.function, std::move(arguments),
                                                              context_.session));
    } else {
      co_return NotSupported(absl::StrCat("function ", plan_.function, "() in FROM"));
    }
    if (plan_.with_ordinality) {
      int64_t count = 0;
      for (Row& row : rows) row.emplace_back(++count);
    }
    co_return rows;
  }

  const FunctionScanPlan& plan_;
  ExecutionContext& context_;
};

class SystemViewCursor final : public MadeRowsCursor {
 public:
  SystemViewCursor(const SystemViewPlan* plan, ExecutionContext* context)
      : plan_(*plan), context_(*context) {}

 private:
  Task<absl::StatusOr<std::vector<Row>>> Make() override {
    CO_ASSIGN_OR_RETURN(std::vector<Row> rows,
                        co_await context_.views->Read(plan_.view, context_.session));
    for (Row& row : rows) {
      Row wanted;
      wanted.reserve(plan_.columns.size());
      for (const size_t column : plan_.columns) wanted.push_back(row[column]);
      row = std::move(wanted);
    }
    co_return rows;
  }

  const SystemViewPlan& plan_;
  ExecutionContext& context_;
};

}  // namespace

CursorPtr OpenStep(const FunctionScanPlan& node, ExecutionContext* context) {
  if (node.function == "generate_series") return std::make_unique<SeriesCursor>(&node, context);
  return std::make_unique<FunctionCursor>(&node, context);
}
CursorPtr OpenStep(const SystemViewPlan& node, ExecutionContext* context) {
  return std::make_unique<SystemViewCursor>(&node, context);
}

}  // namespace sql

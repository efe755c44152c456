// Cursors over computed rows: functions in FROM, and system views.
#include <algorithm>
#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/exec/kept_rows.h"
#include "sql/engine/exec/key_table.h"
#include "sql/engine/exec/step.h"
#include "sql/engine/expression/function.h"
#include "sql/engine/plan/system_view.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/internal_error.h"

namespace sql {

using runtime::Task;

namespace {

class FunctionCursor final : public Cursor {
 public:
  FunctionCursor(const FunctionScanPlan* plan, ExecutionContext* context)
      : plan_(*plan), context_(*context) {}

  Task<absl::StatusOr<Batch>> Next() override {
    if (!run_.begun) {
      RowEvaluator evaluator(&plan_.arguments, On(&context_, nullptr));
      if (!evaluator.Run()) co_await evaluator.Finish();
      CO_ASSIGN_OR_RETURN(Row arguments, evaluator.TakeRow());
      CO_RETURN_IF_ERROR(Guarded([&] { return Begin(std::move(arguments)); }));
    }
    co_return Guarded([&] { return NextRows(); });
  }
  bool TakeHints(const CursorHints& hints) override {
    if (hints.rows) run_.rows_max = std::clamp<size_t>(*hints.rows, 1, kBatchRows);
    return false;
  }
  bool Rewind() override {
    run_ = {};
    return true;
  }

 private:
  absl::Status Begin(Row arguments) {
    const Function& function = *plan_.function;
    run_.begun = true;
    if (function.strict && HasNull(arguments)) return absl::OkStatus();
    ASSIGN_OR_RETURN(run_.source, std::get<SetBody>(function.body)(function, std::move(arguments)));
    return absl::OkStatus();
  }

  absl::StatusOr<Batch> NextRows() {
    const Evaluation in = On(&context_, nullptr);
    Batch batch;
    BatchMeter meter;
    while (run_.source != nullptr && batch.size() < run_.rows_max && !meter.IsFull(batch)) {
      RETURN_IF_ERROR(runtime::CheckInterrupt());
      Row row;
      row.reserve(2);
      ASSIGN_OR_RETURN(const bool found, run_.source->Next(in, &row));
      if (!found) break;
      if (plan_.with_ordinality) row.emplace_back(++run_.count);
      batch.push_back(std::move(row));
    }
    run_.rows_max = kBatchRows;
    return batch;
  }

  const FunctionScanPlan& plan_;
  const ExecutionContext& context_;

  struct RunState {
    bool begun = false;
    std::unique_ptr<RowSource> source;  // Null if a strict function got a null.
    size_t rows_max = kBatchRows;
    int64_t count = 0;
  } run_;
};

// Computes all its rows at the first call.
class SystemViewCursor final : public Cursor {
 public:
  SystemViewCursor(const SystemViewPlan* plan, ExecutionContext* context)
      : plan_(*plan), context_(*context) {}

  Task<absl::StatusOr<Batch>> Next() override {
    if (!begun_) {
      const ViewRequest request = Request();
      CO_ASSIGN_OR_RETURN(rows_, co_await context_.session->ReadView(&request));
      context_.kept->view_rows() += rows_.size();
      for (Row& row : rows_) {
        Row wanted;
        wanted.reserve(plan_.columns.size());
        for (const size_t column : plan_.columns) wanted.push_back(row[column]);
        row = std::move(wanted);
      }
      begun_ = true;
    }
    CO_RETURN_IF_ERROR(runtime::CheckInterrupt());
    co_return TakeBatch(&rows_, &next_);
  }

 private:
  ViewRequest Request() const {
    ViewRequest request{.view = plan_.view, .columns = &plan_.columns};
    for (const ExpressionPtr& expression : plan_.keys) {
      const absl::StatusOr<Datum> key = Evaluate(*expression, On(&context_, nullptr));
      // The filter above reports the error, unless an earlier condition guards the key.
      if (!key.ok()) return request;
      if (key->is_null()) continue;
      if (plan_.keys_in_array) {
        request.keys = key->array().elements;
      } else {
        request.keys.push_back(*key);
      }
    }
    std::erase_if(request.keys, [](const Datum& key) { return key.is_null(); });
    request.lookup = plan_.lookup;
    return request;
  }

  const SystemViewPlan& plan_;
  const ExecutionContext& context_;
  bool begun_ = false;
  std::vector<Row> rows_;
  size_t next_ = 0;
};

}  // namespace

CursorPtr OpenStep(const FunctionScanPlan& node, ExecutionContext* context) {
  return std::make_unique<FunctionCursor>(&node, context);
}
CursorPtr OpenStep(const SystemViewPlan& node, ExecutionContext* context) {
  return std::make_unique<SystemViewCursor>(&node, context);
}

}  // namespace sql

#include "sql/engine/exec/rehearsal.h"

#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "runtime/base/random.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/exec/step.h"

namespace sql {

using runtime::Task;

// Takes the place of the session and of the store.
class Rehearsal::StandIn final : public SessionFacts, public RowAccess {
 public:
  explicit StandIn(const SessionFacts* real) : real_(*real) {}

  bool diverged() const { return diverged_; }

  const FormatOptions& format() const override { return real_.format(); }
  int64_t transaction_start() const override { return real_.transaction_start(); }
  int64_t statement_start() const override { return real_.statement_start(); }
  const std::string& user() const override { return real_.user(); }
  const std::string& login_user() const override { return real_.login_user(); }
  const std::string& database() const override { return real_.database(); }
  int32_t process_id() const override { return real_.process_id(); }
  std::optional<std::string> Setting(absl::string_view name) const override {
    return real_.Setting(name);
  }
  const Catalog& catalog() const override { return real_.catalog(); }
  int trigger_depth() const override { return real_.trigger_depth(); }

  int64_t clock() const override {
    diverged_ = true;
    return real_.statement_start();
  }
  runtime::Random& random() const override {
    diverged_ = true;
    return random_;
  }
  int64_t NewRowId() const override {
    diverged_ = true;
    return 0;
  }

  Task<absl::StatusOr<Datum>> Call(const Function*, Row) const override { co_return Stop(); }
  Task<absl::StatusOr<std::vector<Row>>> ReadView(const ViewRequest*) const override {
    co_return Stop();
  }
  ReadTask Read(RowRead read) override {
    return read.is_basic() ? RefusedRead(Stop()) : ReadInSteps(std::move(read));
  }
  absl::Status Write(RowWrite&& /*write*/) override { return Stop(); }
  absl::StatusOr<RowAddresses*> UseRowAddresses() const override { return Stop(); }

 private:
  const SessionFacts& real_;
  mutable runtime::Random random_{0};
  mutable bool diverged_ = false;
};

Rehearsal::Rehearsal(const ExecutionContext* real, ReadAhead::Request* request)
    : request_(*request),
      stand_in_(std::make_unique<StandIn>(real->session)),
      context_(*real),
      subqueries_(&context_, real->subqueries) {
  context_.rows = stand_in_.get();
  context_.writes = stand_in_.get();
  context_.links = {};
  context_.session = stand_in_.get();
  context_.figures = nullptr;
  context_.running = nullptr;
  context_.constraints = nullptr;
  context_.subqueries = &subqueries_;
  context_.arrays = nullptr;
  context_.ahead = nullptr;
  context_.rehearsal = this;
  context_.partitions = nullptr;
}

Rehearsal::~Rehearsal() = default;

bool Rehearsal::diverged() const { return stand_in_->diverged(); }

// A materialized WITH query runs only once, and may write.
bool Rehearsal::CanRun(const Plan& step) {
  return !std::holds_alternative<CommonTablePlan>(step.node) &&
         !std::holds_alternative<WithPlan>(step.node);
}

Task<absl::Status> RehearseExpressions(const std::vector<ExpressionPtr>* expressions, Row row,
                                       bool appends, ExecutionContext* context) {
  for (const ExpressionPtr& expression : *expressions) {
    if (!appends && !HasSubquery(expression)) continue;
    Evaluator evaluator(*expression, On(context, &row));
    if (!evaluator.Run()) co_await evaluator.Finish();
    CO_ASSIGN_OR_RETURN(Datum value, evaluator.TakeValue());
    if (appends) row.push_back(std::move(value));
  }
  co_return absl::OkStatus();
}

}  // namespace sql

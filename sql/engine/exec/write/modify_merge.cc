// The cursor for MERGE.
//
// The actions run in the order of the joined rows. As in UPDATE, all rows are read first and
// written in batches, unless something could tell.
#include <algorithm>
#include <iterator>
#include <memory>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/exec/memory_hold.h"
#include "sql/engine/exec/pacing.h"
#include "sql/engine/exec/step.h"
#include "sql/engine/exec/write/row_changer.h"
#include "sql/engine/types/error.h"

namespace sql {

using runtime::Task;

namespace {

class MergeCursor final : public Cursor {
 public:
  MergeCursor(const MergePlan* plan, ExecutionContext* context)
      : plan_(*plan),
        context_(*context),
        changer_(plan->rules, &plan->assigned, context),
        memory_(context) {
    changer_.Obey(&plan->policies);
    changer_.SplitMoves();
    for (const Trigger::Event event : {Trigger::kInsert, Trigger::kUpdate, Trigger::kDelete}) {
      if (std::ranges::count(plan->actions, event, &MergePlan::Action::event) > 0)
        events_.push_back(event);
    }
  }

  Task<absl::StatusOr<Batch>> Next() override {
    TableTriggers* const triggers = changer_.triggers();
    for (size_t i = 0; triggers != nullptr && i < events_.size(); ++i)
      CO_RETURN_IF_ERROR(co_await triggers->BeginStatement(events_[i]));
    CursorPtr input = OpenPlan(*plan_.input, &context_);
    input =
        context_.row_by_row ? OneByOne(std::move(input)) : AllFirst(std::move(input), &context_);
    for (;;) {
      CO_ASSIGN_OR_RETURN(Batch joined, co_await input->Next());
      if (joined.empty()) break;
      CO_RETURN_IF_ERROR(co_await Apply(std::move(joined)));
    }
    for (size_t i = events_.size(); triggers != nullptr && i-- > 0;)
      CO_RETURN_IF_ERROR(co_await triggers->EndStatement(events_[i]));
    co_return Batch();
  }

 private:
  Task<absl::Status> Apply(Batch joined) {
    const bool row_by_row = std::ranges::any_of(
        events_, [this](Trigger::Event event) { return changer_.goes_row_by_row(event); });
    for (size_t next = 0; next < joined.size();) {
      for (BatchMeter of_old, of_new;
           next < joined.size() && !of_old.IsFull(before_) && !of_new.IsFull(after_);) {
        Row& row = joined[next++];
        if (!row[plan_.choice].is_null()) CO_RETURN_IF_ERROR(co_await Prepare(std::move(row)));
        if (row_by_row) break;
      }
      CO_RETURN_IF_ERROR(co_await Write());
    }
    co_return absl::OkStatus();
  }

  // Adds the change for a joined row to the batch, unless a trigger skips it.
  Task<absl::Status> Prepare(Row row) {
    const MergePlan::Action& action = plan_.actions[row[plan_.choice].integer()];
    const bool inserts = action.event == Trigger::kInsert;
    const bool deletes = action.event == Trigger::kDelete;
    txn::Key key = inserts ? txn::Key() : changer_.KeyOf(row);
    CO_ASSIGN_OR_RETURN(const bool by_other_part, inserts ? false : changer_.IsOwnChange(key));
    if (by_other_part || changed_.contains(key)) {
      co_return SqlError(
          {.sqlstate = sqlstate::kCardinalityViolation,
           .message = "MERGE command cannot affect row a second time",
           .hint = "Ensure that not more than one source row matches any one target row."});
    }
    if (!action.old_row_checks.empty())
      CO_RETURN_IF_ERROR(co_await changer_.CheckPolicies(&action.old_row_checks, &row));
    RowEvaluator evaluator(&action.values, On(&context_, &row));
    if (!evaluator.Run()) co_await evaluator.Finish();
    CO_ASSIGN_OR_RETURN(Row values, evaluator.TakeRow());
    row.resize(plan_.table->columns.size());
    Row after = deletes ? Row() : row;
    for (size_t i = 0; i < values.size(); ++i) after[action.columns[i]] = std::move(values[i]);
    if (changer_.waits(action.event)) {
      CO_ASSIGN_OR_RETURN(const bool kept, co_await changer_.Prepare(inserts ? nullptr : &row,
                                                                     deletes ? nullptr : &after));
      if (!kept)
        co_return changer_.has_dropped_row() ? NoteChanged(std::move(key)) : absl::OkStatus();
    } else if (!deletes) {
      CO_RETURN_IF_ERROR(changer_.PrepareAtOnce(&after));
    }
    if (!inserts) {
      CO_RETURN_IF_ERROR(changer_.CheckUnchanged(row, action.event));
      CO_RETURN_IF_ERROR(NoteChanged(std::move(key)));
    }
    before_.push_back(inserts ? Row() : std::move(row));
    after_.push_back(std::move(after));
    co_return absl::OkStatus();
  }

  absl::Status NoteChanged(txn::Key key) {
    RETURN_IF_ERROR(memory_.Take(sizeof(txn::Key) + key.size()));
    changed_.insert(std::move(key));
    return absl::OkStatus();
  }

  Task<absl::Status> Write() {
    const Batch before = std::exchange(before_, {});
    const Batch after = std::exchange(after_, {});
    RowChanger::Changes changes;
    changes.reserve(before.size());
    for (size_t i = 0; i < before.size(); ++i) {
      changes.push_back({.before = before[i].empty() ? nullptr : &before[i],
                         .after = after[i].empty() ? nullptr : &after[i]});
    }
    if (changes.empty()) co_return absl::OkStatus();
    if (plan_.counted) context_.rows_changed += changes.size();
    co_return co_await changer_.Write(std::move(changes));
  }

  const MergePlan& plan_;
  ExecutionContext& context_;
  RowChanger changer_;
  std::vector<Trigger::Event> events_;  // In the order in which their statement triggers begin.
  // The changes that are not yet written. A missing row is empty.
  Batch before_;
  Batch after_;
  absl::flat_hash_set<txn::Key> changed_;  // The keys of the rows that were updated or deleted.
  MemoryHold memory_;
};

}  // namespace

CursorPtr OpenStep(const MergePlan& node, ExecutionContext* context) {
  return std::make_unique<MergeCursor>(&node, context);
}

}  // namespace sql

#include "sql/engine/exec/write/row_changer.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/exec/step.h"
#include "sql/engine/exec/write/constraint_queue.h"
#include "sql/engine/exec/write/partition_changer.h"
#include "sql/engine/expression/evaluator.h"
#include "sql/engine/types/error.h"

namespace sql {

using runtime::Task;

RowChanger::RowChanger(const TableRules* rules, const std::vector<size_t>* assigned,
                       ExecutionContext* context)
    : rules_(*rules),
      context_(*context),
      triggers_(rules->triggers.empty()
                    ? nullptr
                    : std::make_unique<TableTriggers>(rules, assigned, context)),
      partitions_(rules->partitions == nullptr
                      ? nullptr
                      : std::make_unique<PartitionChanger>(rules, assigned, context)),
      constraints_(rules, context),
      // A trigger may change any column.
      writer_(rules, Precede(Trigger::kUpdate) ? nullptr : assigned, context) {
  if (assigned != nullptr && !Precede(Trigger::kUpdate)) constraints_.AssignOnly(*assigned);
}

RowChanger::~RowChanger() = default;

bool RowChanger::Rewind() {
  // The session decides which triggers fire, and the rows decide which partitions are open.
  if (triggers_ != nullptr || partitions_ != nullptr) return false;
  writer_.Rewind();
  has_dropped_row_ = false;
  return true;
}

bool RowChanger::Precede(Trigger::Event event) const {
  return partitions_ ? partitions_->Precede(event) : triggers_ && triggers_->Precede(event);
}

txn::Key RowChanger::KeyOf(const Row& row) const {
  return partitions_ ? row[partitions_->tree().row_key_column()].text() : writer_.KeyOf(row);
}

Task<absl::Status> RowChanger::ReadAhead(const Batch* rows) {
  return partitions_ ? partitions_->ReadAhead(rows) : writer_.ReadAhead(rows);
}

absl::Status RowChanger::PrepareAtOnce(Row* after) const {
  return partitions_ ? partitions_->PrepareAtOnce(after) : constraints_.Apply(after);
}

bool RowChanger::goes_row_by_row(Trigger::Event event) const {
  if (context_.row_by_row || Precede(event) ||
      (triggers_ != nullptr && triggers_->conditions_wait()))
    return true;
  // Actions that run one by one need keys that have changed one by one. Otherwise the children of a
  // key that has moved on could be taken for those of the key's next owner.
  const auto acts = [](const BoundReference& reference) {
    return reference.definition->on_update > ForeignKey::Action::kRestrict;
  };
  return event == Trigger::kUpdate && (writer_.moves_unique_keys() || rules_.table->is_union()) &&
         (context_.constraints->keeps_order() || (rules_.ordered_events & event) != 0) &&
         std::ranges::any_of(rules_.children, acts);
}

Task<absl::StatusOr<bool>> RowChanger::FireBefore(const Row* before, Row* after) {
  if (!Precede(EventOf(before, after))) co_return true;
  if (partitions_) co_return co_await partitions_->FireBefore(before, after);
  // PostgreSQL locks the row for the trigger, and calls that an update.
  if (before != nullptr) CO_RETURN_IF_ERROR(CheckUnchanged(*before, Trigger::kUpdate));
  co_return co_await triggers_->FireBefore(before, after);
}

Task<absl::StatusOr<bool>> RowChanger::Prepare(const Row* before, Row* after) {
  has_dropped_row_ = false;
  CO_ASSIGN_OR_RETURN(const bool kept, co_await FireBefore(before, after));
  if (!kept || after == nullptr) co_return kept;
  if (partitions_ || constraints_.waits() || has_policies())
    co_return co_await Check(before, after);
  if (before == nullptr) constraints_.ClearKept(after);
  CO_RETURN_IF_ERROR(constraints_.Apply(after));
  co_return true;
}

Task<absl::StatusOr<bool>> RowChanger::Check(const Row* before, Row* after) {
  std::optional<PartitionChanger::Routed> routed;
  if (partitions_) {
    CO_ASSIGN_OR_RETURN(routed, co_await partitions_->Route(before, after));
    if (!routed && partitions_->has_removed()) CO_RETURN_IF_ERROR(co_await DropMovingRow(before));
    if (!routed) co_return false;
  }
  const RowConstraints& constraints = routed ? routed->changer->constraints_ : constraints_;
  Row* const stored = routed ? &routed->row : after;
  if (before == nullptr || (routed && !routed->stays)) constraints.ClearKept(stored);
  CO_RETURN_IF_ERROR(co_await constraints.Generate(stored));
  if (has_policies()) {
    if (routed) partitions_->rows().TakeValues(routed->leaf, *stored, after);
    CO_RETURN_IF_ERROR(co_await CheckPolicies(
        before != nullptr ? &policies_->updated : &policies_->inserted, after));
  }
  CO_RETURN_IF_ERROR(co_await constraints.Check(stored));
  if (routed) partitions_->rows().Take(routed->leaf, std::move(*stored), after);
  co_return true;
}

Task<absl::StatusOr<bool>> RowChanger::StaysInPartition(const Row* after) const {
  if (!partitions_) {
    if (rules_.bound == nullptr) co_return true;
    co_return co_await rules_.bound->AwaitHolds(after, context_.session);
  }
  const size_t leaf = partitions_->tree().SourceOf(*after);
  CO_ASSIGN_OR_RETURN(const RowChanger* const changer, partitions_->ChangerOf(leaf));
  const Row stored = partitions_->rows().ValuesFor(leaf, *after);
  co_return co_await changer->StaysInPartition(&stored);
}

Task<absl::Status> RowChanger::CheckPolicies(const std::vector<PolicyCheck>* checks,
                                             const Row* row) {
  for (const PolicyCheck& check : *checks) {
    Evaluator condition(*check.condition, On(&context_, row), Evaluator::Use::kFilter);
    if (!condition.Run()) co_await condition.Finish();
    CO_ASSIGN_OR_RETURN(const bool holds, condition.TakeIsTrue());
    if (!holds) co_return SqlError(sqlstate::kInsufficientPrivilege, check.violation);
  }
  co_return absl::OkStatus();
}

absl::StatusOr<bool> RowChanger::IsOwnChange(const txn::Key& key) const {
  if (notes_own_changes()) return context_.constraints->IsOwnChange(key);
  return context_.changes_overlap ? context_.links.IsWrittenAfterReadPoint(key) : false;
}

absl::Status RowChanger::SkipWritten(Batch* rows) const {
  // BULK-ONCE: a scan keeps to the batch by itself, but a lookup join does not.
  if (const std::optional<BatchRange>& batch = context_.batch)
    std::erase_if(*rows, [&](const Row& row) { return !batch->keys.Contains(KeyOf(row)); });
  if (context_.is_referential_action)
    std::erase_if(*rows, [&](const Row& row) { return context_.constraints->Skips(row); });
  if (!context_.changes_overlap || is_view()) return absl::OkStatus();
  for (Row& row : std::exchange(*rows, {})) {
    ASSIGN_OR_RETURN(const bool written, IsOwnChange(KeyOf(row)));
    if (!written) rows->push_back(std::move(row));
  }
  return absl::OkStatus();
}

absl::Status RowChanger::CheckUnchanged(const Row& before, Trigger::Event event) const {
  if (!context_.links.has_read_point() || is_view()) return absl::OkStatus();
  if (partitions_ && partitions_->has_removed()) return absl::OkStatus();  // It has made the check.
  ASSIGN_OR_RETURN(const bool written, context_.links.IsWrittenAfterReadPoint(KeyOf(before)));
  if (!written) return absl::OkStatus();
  return SqlError(
      {.sqlstate = sqlstate::kTriggeredDataChange,
       .message =
           absl::StrCat("tuple to be ", event == Trigger::kDelete ? "deleted" : "updated",
                        " was already modified by an operation triggered by the current command"),
       .hint = "Consider using an AFTER trigger instead of a BEFORE trigger to propagate changes "
               "to other rows."});
}

Task<absl::Status> RowChanger::Write(Changes changes, Pass pass) {
  if (partitions_ && triggers_ == nullptr) return partitions_->Write(std::move(changes), pass);
  if (partitions_) return CaptureAndRoute(std::move(changes), pass);
  if (notes_own_changes() && !is_view()) return NoteAndWrite(std::move(changes), pass);
  return WriteToTable(std::move(changes), pass);
}

Task<absl::Status> RowChanger::NoteAndWrite(Changes changes, Pass pass) {
  for (const Change& change : changes) {
    if (change.before != nullptr)
      CO_RETURN_IF_ERROR(context_.constraints->NoteOwnChange(KeyOf(*change.before)));
  }
  co_return co_await WriteToTable(std::move(changes), pass);
}

Task<absl::Status> RowChanger::WriteToTable(Changes changes, Pass pass) {
  if (triggers_ != nullptr && pass != Pass::kRemovals)
    return WriteAndQueue(std::move(changes), pass);
  return writer_.Write(std::move(changes), pass, /*notes=*/pass != Pass::kRemovals);
}

// As in PostgreSQL, a row has left its old partition even if the new one does not take it.
Task<absl::Status> RowChanger::DropMovingRow(const Row* before) {
  has_dropped_row_ = true;
  if (triggers_ != nullptr) CO_RETURN_IF_ERROR(CaptureMove(before, nullptr));
  Changes removal = {{.before = before}};
  co_return co_await partitions_->Write(std::move(removal), Pass::kBoth);
}

absl::Status RowChanger::CaptureMove(const Row* before, const Row* after) {
  if (!splits_moves_) return triggers_->Capture(Trigger::kUpdate, before, after);
  RETURN_IF_ERROR(triggers_->Capture(Trigger::kDelete, before, nullptr));
  return triggers_->Capture(Trigger::kInsert, nullptr, after);
}

// The leaves fire the row triggers, but the transition tables are those of the named table.
Task<absl::Status> RowChanger::CaptureAndRoute(Changes changes, Pass pass) {
  const PartitionTree& tree = partitions_->tree();
  for (size_t i = 0; pass != Pass::kRemovals && i < changes.size(); ++i) {
    const Row* const before = changes[i].before;
    const Row* const after = changes[i].after;
    const bool moves =
        before != nullptr && after != nullptr && tree.SourceOf(*before) != tree.SourceOf(*after);
    CO_RETURN_IF_ERROR(moves ? CaptureMove(before, after)
                             : triggers_->Capture(EventOf(before, after), before, after));
  }
  co_return co_await partitions_->Write(std::move(changes), pass);
}

// If the rows are queued first, the writer's read also locks the rows that they reference.
Task<absl::Status> RowChanger::WriteAndQueue(Changes changes, Pass pass) {
  const bool writes_first = triggers_->conditions_wait();
  if (writes_first) CO_RETURN_IF_ERROR(co_await writer_.Write(changes, pass, /*notes=*/false));
  for (const Change& change : changes)
    CO_RETURN_IF_ERROR(
        co_await triggers_->QueueAfter(change.before, change.after, change.moved_to));
  if (writes_first) co_return absl::OkStatus();
  co_return co_await writer_.Write(std::move(changes), pass, /*notes=*/false);
}

}  // namespace sql

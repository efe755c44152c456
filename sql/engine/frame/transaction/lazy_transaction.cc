#include "sql/engine/frame/transaction/lazy_transaction.h"

#include <string>
#include <utility>

#include "runtime/tasks/done.h"
#include "runtime/world/world.h"
#include "sql/engine/frame/settings/settings.h"
#include "sql/engine/frame/shared/error_names.h"
#include "sql/engine/frame/shared/statement_counts.h"
#include "sql/engine/frame/transaction/lock_timeout.h"
#include "sql/engine/frame/transaction/step_inputs.h"
#include "txn/gateway/writes/write_buffer.h"

namespace sql {

LazyTransaction::LazyTransaction(SchemaService* schema, const SqlTransactionOptions* options,
                                 txn::Premise* definitions)
    : schema_(*schema), options_(*options), definitions_(definitions) {
  if (options_.lost_age != nullptr) age_ = *options_.lost_age;
}

LazyTransaction::~LazyTransaction() {
  if (transaction_ == nullptr) return;
  const bool lost = lost_ || transaction_->lost();
  if (options_.shown_id != nullptr) options_.shown_id->reset();
  if (options_.tally != nullptr && lost) {
    ++options_.tally->aborts;
    options_.tally->transaction.AddAbort();
    options_.tally->counts.CountAbort();
  }
  if (options_.lost_age == nullptr) return;
  options_.lost_age->reset();
  if (lost) *options_.lost_age = transaction_->age();
}

txn::Transaction& LazyTransaction::Begin() {
  if (transaction_ != nullptr) return *transaction_;
  const runtime::NodeId node =
      options_.delegation ? options_.delegation->id.gateway : schema_.catalogs().world().node();
  const auto describe = [session = options_.session, node] {
    return session == nullptr ? std::string() : DescribeSession(*session, node);
  };
  const bool is_sampled = options_.tally != nullptr && options_.tally->wants_timeline;
  const bool serializable = options_.level() == Isolation::kSerializable;
  transaction_ = std::move(inherited_);
  if (transaction_ == nullptr) {
    transaction_ = schema_.gateway().Begin(
        {.age = age_,
         .delegation = options_.delegation,
         .patient_owner = describe,
         .spares_locks = serializable,
         .defers_locks = serializable && defers_locks_,
         .keeps_timeline = options_.timeline != nullptr || is_sampled,
         .disabled = options_.settings != nullptr ? options_.settings->effects().disabled_shortcuts
                                                  : txn::ShortcutSet(),
         .gives_way = serializable && gives_way_});
  }
  transaction_->RelyOn(definitions_);
  age_ = transaction_->age();
  if (options_.shown_id != nullptr) *options_.shown_id = transaction_->id();
  if (speculates_) Speculate(may_draw_);
  if (saves_beginning_) transaction_->Save();
  return *transaction_;
}

txn::Age LazyTransaction::FixAge() {
  if (!age_.has_value()) age_ = schema_.gateway().Begin()->age();
  return *age_;
}

std::unique_ptr<txn::Transaction> LazyTransaction::LeaveLocks() {
  if (transaction_ == nullptr) return std::move(inherited_);
  return transaction_->StartOver() ? std::move(transaction_) : nullptr;
}

absl::Status LazyTransaction::NoteLoss(absl::Status status) {
  lost_ = lost_ || absl::IsAborted(status);
  return status;
}

void LazyTransaction::Speculate(bool may_draw) {
  speculates_ = true;
  may_draw_ = may_draw;
  if (transaction_ == nullptr) return;
  // A later attempt locks first, so that it cannot fail again for the same reason.
  const bool is_first = transaction_->age().first == transaction_->id();
  const bool draws = may_draw && options_.inputs != nullptr;
  transaction_->Speculate({.reads_ahead = is_first,
                           .follows_writers = true,
                           .draws = draws ? options_.inputs->draw_counter() : nullptr});
}

runtime::Task<absl::Status> LazyTransaction::PassGate(txn::Effect effect) {
  if (transaction_ != nullptr)
    return transaction_->IsDue(effect) ? ConfirmReads() : runtime::Done();
  // What follows a first row or call passes no further gate. Each draw passes its own.
  if (effect != txn::Effect::kDrawnValue) speculates_ = false;
  return runtime::Done();
}

runtime::Task<absl::Status> LazyTransaction::ConfirmReads() {
  co_return NoteLoss(
      co_await WithLockTimeout(lock_timeout_, options_.lock_waited, transaction_->ConfirmReads()));
}

bool LazyTransaction::awaits_snapshot() const {
  if (!gives_way_ || options_.level() != Isolation::kSerializable) return false;
  if (transaction_ == nullptr) return inherited_ == nullptr;
  return transaction_->newest_read() == runtime::Timestamp::Min() && transaction_->writes().empty();
}

absl::Status LazyTransaction::KeepLocks() {
  gives_way_ = false;
  return transaction_ != nullptr ? NoteLoss(transaction_->KeepLocks()) : absl::OkStatus();
}

void LazyTransaction::StopDeferring() {
  defers_locks_ = false;
  if (transaction_ != nullptr) transaction_->StopDeferring();
}

txn::ReadPoint LazyTransaction::TakeReadPoint() {
  saves_beginning_ = true;
  return transaction_ != nullptr ? transaction_->TakeReadPoint() : txn::FirstReadPoint();
}

TransactionPart::Saved LazyTransaction::Save() {
  saves_beginning_ = true;
  return transaction_ != nullptr ? Saved(transaction_->Save()) : Saved();
}

void LazyTransaction::RollBackTo(const Saved& saved) {
  if (transaction_ != nullptr) transaction_->RollBackTo(Unpack<txn::Transaction::Savepoint>(saved));
}

}  // namespace sql

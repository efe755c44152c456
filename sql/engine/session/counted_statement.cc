#include "sql/engine/session/counted_statement.h"

#include <charconv>
#include <chrono>

#include "sql/engine/frame/run_statement.h"
#include "sql/engine/frame/shared/loop_shared.h"

namespace sql {

namespace {

constexpr runtime::Duration kTimelineEvery = std::chrono::seconds(1);

}  // namespace

CountedStatement::CountedStatement(SessionState* session, const BoundStatement* statement,
                                   runtime::MonotonicTime began, ResultSink* sink)
    : tally_(session->tally), parsed_(statement->parsed), sink_(*sink), began_(began) {
  if (!tally_.enabled) return;
  const syntax::Fingerprint& fingerprint = parsed_->fingerprint();
  kind_ = tally_.counts.statements().Use(fingerprint.id, session->scope.database(),
                                         session->settings.effects().user);
  if (kind_->query.empty()) kind_->query = fingerprint.text;
  kind_->last_call = session->record.since;
  tally_.running = parsed_.get();
  tally_.aborts = 0;
  // A statement that a failed block refuses is no part of the transaction's shape.
  if (!CheckAccepted(session->block, parsed_->statement()).ok()) return;
  tally_.transaction.AddStatement(kind_, began_);
  if (!session->database.options().samples_timelines || kind_->next_timeline > began_) return;
  kind_->next_timeline = began_ + kTimelineEvery;
  tally_.wants_timeline = true;
}

runtime::Task<absl::Status> CountedStatement::Complete(std::string tag) {
  if (rows_ == 0)
    std::from_chars(tag.data() + (tag.rfind(' ') + 1), tag.data() + tag.size(), rows_);
  return sink_.Complete(std::move(tag));
}

void CountedStatement::End(bool succeeded, runtime::MonotonicTime now) {
  if (kind_ == nullptr) return;
  tally_.running = nullptr;
  if (succeeded) {
    kind_->AddCall(now - began_, rows_);
  } else {
    ++kind_->errors;
  }
  kind_->retries += tally_.aborts;
  if (tally_.plan == nullptr) return;
  kind_->plan = std::exchange(tally_.plan, nullptr);
  kind_->planned = parsed_;
}

}  // namespace sql

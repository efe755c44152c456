#include "sql/engine/frame/results/held_results.h"

#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/done.h"

namespace sql {

using runtime::Task;

Task<absl::Status> HeldResults::ReleaseIfFull() {
  return seen_ || bytes_ > bytes_max_ ? Release() : runtime::Done();
}

Task<absl::Status> HeldResults::Columns(ResultColumns columns) {
  items_.emplace_back(std::move(columns));
  return ReleaseIfFull();
}

Task<absl::Status> HeldResults::Rows(std::vector<Row> rows) {
  if (seen_ || bytes_max_ == 0) {
    items_.emplace_back(std::move(rows));
    return Release();
  }
  bytes_ += rows.size();
  for (const Row& row : rows) {
    for (const Datum& value : row) bytes_ += value.bytes();
  }
  items_.emplace_back(std::move(rows));
  return ReleaseIfFull();
}

Task<absl::Status> HeldResults::Complete(std::string tag) {
  items_.emplace_back(Completed{std::move(tag)});
  return runtime::Done();
}

Task<absl::Status> HeldResults::Send(Item* item) {
  seen_ = true;
  if (auto* columns = std::get_if<ResultColumns>(item)) return sink_->Columns(std::move(*columns));
  if (auto* rows = std::get_if<std::vector<Row>>(item)) return sink_->Rows(std::move(*rows));
  return sink_->Complete(std::move(std::get<Completed>(*item).tag));
}

Task<absl::Status> HeldResults::Release() {
  if (confirm_ && !seen_) return ConfirmAndSend();
  for (size_t i = 0; i < items_.size(); ++i) {
    Task<absl::Status> sending = Send(&items_[i]);
    if (!sending.has_succeeded()) return SendAfter(std::move(sending), i + 1);
  }
  Forget();
  return runtime::Done();
}

Task<absl::Status> HeldResults::ConfirmAndSend() {
  CO_RETURN_IF_ERROR(co_await confirm_());
  co_return co_await SendAfter(runtime::Done(), 0);
}

Task<absl::Status> HeldResults::SendAfter(Task<absl::Status> sending, size_t next) {
  absl::Status status = co_await std::move(sending);
  for (; status.ok() && next < items_.size(); ++next) status = co_await Send(&items_[next]);
  Forget();
  co_return status;
}

void HeldResults::Forget() {
  items_.clear();
  bytes_ = 0;
}

Task<absl::Status> HeldResults::BeginCopyIn(CopyFormat format) {
  CO_RETURN_IF_ERROR(co_await Release());
  seen_ = true;
  co_return co_await sink_->BeginCopyIn(format);
}

Task<absl::StatusOr<std::optional<std::string>>> HeldResults::CopyData() {
  return sink_->CopyData();
}

Task<absl::Status> HeldResults::BeginCopyOut(CopyFormat format) {
  CO_RETURN_IF_ERROR(co_await Release());
  seen_ = true;
  co_return co_await sink_->BeginCopyOut(format);
}

Task<absl::Status> HeldResults::PutCopyData(std::string data) {
  return sink_->PutCopyData(std::move(data));
}

Task<absl::Status> HeldResults::EndCopyOut() { return sink_->EndCopyOut(); }

}  // namespace sql

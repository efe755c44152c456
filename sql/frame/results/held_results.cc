#include "sql/frame/results/held_results.h"

#include <utility>

#include "runtime/status_macros.h"

namespace sql {

using runtime::Task;

Task<absl::Status> HeldResults::Hold(Item item, size_t bytes) {
  items_.push_back(std::move(item));
  bytes_ += bytes;
  const bool too_much = seen_ || bytes_ > bytes_max_;
  if (!too_much || std::holds_alternative<Completed>(items_.back())) co_return absl::OkStatus();
  co_return co_await Release();
}

Task<absl::Status> HeldResults::Columns(std::vector<OutputColumn> columns) {
  return Hold(std::move(columns), 0);
}

Task<absl::Status> HeldResults::Rows(std::vector<Row> rows) {
  if (seen_ || bytes_max_ == 0) {
    CO_RETURN_IF_ERROR(co_await Release());
    seen_ = true;
    co_return co_await sink_->Rows(std::move(rows));
  }
  size_t bytes = rows.size();
  for (const Row& row : rows) {
    for (const Datum& value : row) bytes += value.bytes();
  }
  co_return co_await Hold(std::move(rows), bytes);
}

Task<absl::Status> HeldResults::Complete(std::string tag) {
  return Hold(Completed{std::move(tag)}, 0);
}

Task<absl::Status> HeldResults::Release() {
  if (confirm_ && !seen_) CO_RETURN_IF_ERROR(co_await confirm_());
  std::vector<Item> items = std::exchange(items_, {});
  bytes_ = 0;
  for (Item& item : items) {
    seen_ = true;
    if (auto* columns = std::get_if<std::vector<OutputColumn>>(&item)) {
      CO_RETURN_IF_ERROR(co_await sink_->Columns(std::move(*columns)));
    } else if (auto* rows = std::get_if<std::vector<Row>>(&item)) {
      CO_RETURN_IF_ERROR(co_await sink_->Rows(std::move(*rows)));
    } else {
      CO_RETURN_IF_ERROR(co_await sink_->Complete(std::move(std::get<Completed>(item).tag)));
    }
  }
  co_return absl::OkStatus();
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

#include "txn/gateway/send_window.h"

#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/tasks/deadline.h"
#include "txn/shard/refusal.h"

namespace txn {
namespace {

constexpr runtime::Duration kWaitForWindowMax = std::chrono::seconds(30);

runtime::Task<absl::Status> AwaitFit(runtime::Event* fits) { co_return co_await fits->Wait(); }

}  // namespace

void SendWindow::Share::Release() {
  if (line_ == nullptr) return;
  line_->erase(place_);
  Admit(*std::exchange(line_, nullptr));
}

void SendWindow::Admit(const std::list<Share*>& line) {
  size_t bytes = 0;
  for (Share* const share : line) {
    bytes += share->bytes_;
    if (bytes > kBytesMax && share != line.front()) return;
    share->fits_.Set();
  }
}

runtime::Task<absl::Status> SendWindow::Take(runtime::NodeId node, size_t bytes, Share* share) {
  if (bytes < kLargeBytesMin) co_return absl::OkStatus();
  std::shared_ptr<std::list<Share*>>& line = lines_[node];
  if (line == nullptr) line = std::make_shared<std::list<Share*>>();
  share->line_ = line;
  share->place_ = line->insert(line->end(), share);
  share->bytes_ = bytes;
  Admit(*line);
  if (share->fits_.is_set()) co_return absl::OkStatus();
  const absl::Status waited =
      co_await runtime::WithTimeout(kWaitForWindowMax, AwaitFit(&share->fits_));
  const runtime::CancelScope* const cancel = co_await runtime::CurrentCancelScope();
  if (waited.ok() || (cancel != nullptr && cancel->cancelled())) co_return waited;
  co_return Refuse(Refusal::Kind::kOverloaded,
                   absl::StrCat("too many large calls wait to be sent to node ", node.value()));
}

}  // namespace txn

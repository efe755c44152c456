#include "sql/engine/commands/copy/copy_receiver.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "runtime/admission/memory_user.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "runtime/tasks/when.h"
#include "sql/engine/commands/copy/copy_pages.h"
#include "sql/engine/exec/spill/workspace.h"
#include "sql/engine/types/internal_error.h"
#include "txn/gateway/first_error.h"

namespace sql {

using runtime::Task;

namespace {

constexpr int64_t kShortCopyBytes = 64 << 10;
// A share ends at either limit.
constexpr size_t kShareBytes = 256 << 10;
constexpr size_t kShareValues = 32 << 10;

std::vector<Type> TypesOfCopy(const std::vector<CopyColumn>& columns) {
  std::vector<Type> types(columns.size());
  std::ranges::transform(columns, types.begin(), &CopyColumn::type);
  return types;
}

}  // namespace

CopyReceiver::CopyReceiver(const CopyOptions& options, std::vector<CopyColumn> columns,
                           Frame* frame, ResultSink* sink)
    : frame_(*frame),
      sink_(*sink),
      types_(TypesOfCopy(columns)),
      format_(frame->format()),
      splitter_(options, types_.size()),
      parser_(options, std::move(columns), &format_) {
  if (format_.names != nullptr) format_.names = this;
}

bool CopyReceiver::is_short() const { return frame_.session().record.copy.bytes < kShortCopyBytes; }

bool CopyReceiver::IsFull(const CopyRecords& share) const {
  return share.bytes.size() >= kShareBytes ||
         share.size() * std::max<size_t>(types_.size(), 1) >= kShareValues;
}

Task<absl::Status> CopyReceiver::ReceiveAll(RowStore* pages) {
  while (!ended_ && is_short()) {
    co_await ReceiveSome();
    CO_RETURN_IF_ERROR(co_await ParseWaiting(pages));
  }
  if (ended_) co_return failure_;
  CO_RETURN_IF_ERROR(co_await runtime::ClaimForLargeStatement());
  std::vector<Task<absl::Status>> tasks;
  tasks.push_back(KeepReceiving());
  tasks.push_back(KeepParsing(pages));
  CO_RETURN_IF_ERROR(co_await txn::AllOrFirstError(std::move(tasks)));
  co_return failure_;
}

Task<absl::Status> CopyReceiver::KeepReceiving() {
  const Workspace* const workspace = frame_.memory_limits().workspace;
  const size_t cores = workspace == nullptr ? 1 : workspace->cores();
  while (!ended_) {
    if (!waiting_.empty() && IsFull(waiting_.back()) &&
        (waiting_.size() >= cores || waiting_.back().bytes.size() > 2 * kShareBytes)) {
      has_room_.Reset();
      CO_RETURN_IF_ERROR(co_await has_room_.Wait());
    }
    co_await ReceiveSome();
  }
  co_return absl::OkStatus();
}

Task<absl::Status> CopyReceiver::KeepParsing(RowStore* pages) {
  while (!ended_ || !waiting_.empty()) {
    CO_RETURN_IF_ERROR(co_await has_news_.Wait());
    CO_RETURN_IF_ERROR(co_await ParseWaiting(pages));
  }
  co_return absl::OkStatus();
}

Task<void> CopyReceiver::ReceiveSome() {
  failure_ = co_await SplitSome();
  ended_ = ended_ || !failure_.ok();
  has_news_.Set();
}

Task<absl::Status> CopyReceiver::SplitSome() {
  constexpr size_t kSliceBytes = 16 << 10;  // A client may send all its data in one message.
  CO_RETURN_IF_ERROR(runtime::CheckInterrupt());
  if (taken_ == message_.size()) {
    CO_ASSIGN_OR_RETURN(std::optional<std::string> message, co_await sink_.CopyData());
    ended_ = !message.has_value();
    message_ = std::move(message).value_or("");
    taken_ = 0;
    frame_.session().record.copy.bytes += std::ssize(message_);
  }
  if (waiting_.empty() || IsFull(waiting_.back())) waiting_.emplace_back();
  if (ended_) co_return splitter_.Finish(&waiting_.back());
  const absl::string_view slice = absl::string_view(message_).substr(taken_, kSliceBytes);
  taken_ += slice.size();
  co_return splitter_.Add(slice, &waiting_.back());
}

Task<absl::Status> CopyReceiver::ParseWaiting(RowStore* pages) {
  std::vector<Task<absl::StatusOr<std::string>>> tasks;
  for (CopyRecords& share : std::exchange(waiting_, {})) tasks.push_back(Parse(std::move(share)));
  has_news_.Reset();
  has_room_.Set();
  std::vector<absl::StatusOr<std::string>> results;
  if (tasks.size() == 1) {
    results.push_back(co_await std::move(tasks.front()));
  } else {
    results = co_await runtime::WhenAll(std::move(tasks));
  }
  const runtime::SelfContained storing;
  for (absl::StatusOr<std::string>& page : results) {
    CO_RETURN_IF_ERROR(page.status());
    if (page->empty()) continue;
    Row row;
    row.emplace_back(*std::move(page));
    CO_RETURN_IF_ERROR(pages->Add(std::move(row)));
  }
  co_return absl::OkStatus();
}

Task<absl::StatusOr<std::string>> CopyReceiver::Parse(CopyRecords share) const {
  const runtime::SelfContained parsing;
  CopyPageWriter page(&types_);
  CO_RETURN_IF_ERROR(
      Guarded([&] { return parser_.Parse(share, [&page](const Row& row) { page.Add(row); }); }));
  co_return page.Take();
}

std::string CopyReceiver::NameOf(TypeId registered, uint32_t oid) const {
  const runtime::OnLoop on_loop;
  return frame_.format().names->NameOf(registered, oid);
}

absl::StatusOr<uint32_t> CopyReceiver::OidOf(TypeId registered, absl::string_view name) const {
  const runtime::OnLoop on_loop;
  return frame_.format().names->OidOf(registered, name);
}

}  // namespace sql

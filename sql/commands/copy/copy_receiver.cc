#include "sql/commands/copy/copy_receiver.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "runtime/interrupt.h"
#include "runtime/status_macros.h"
#include "runtime/when.h"
#include "sql/exec/spill/workspace.h"

namespace sql {

using runtime::Task;

namespace {

constexpr int64_t kShortCopyBytes = 64 << 10;
// A share ends at either limit.
constexpr size_t kShareBytes = 256 << 10;
constexpr size_t kShareValues = 32 << 10;

}  // namespace

CopyReceiver::CopyReceiver(const CopyOptions& options, std::vector<CopyColumn> columns,
                           Frame* frame, ResultSink* sink)
    : frame_(*frame),
      sink_(*sink),
      columns_(columns.size()),
      format_(frame->format()),
      splitter_(options, columns_),
      parser_(options, std::move(columns), &format_) {
  if (format_.names != nullptr) format_.names = this;
}

bool CopyReceiver::is_short() const { return frame_.session().record.copy.bytes < kShortCopyBytes; }

Task<absl::Status> CopyReceiver::ReceiveAll(RowStore* rows) {
  while (!ended_ && is_short()) CO_RETURN_IF_ERROR(co_await ParseAll(co_await Gather(), rows));
  Shares shares;
  while (!ended_) {
    auto [next, parsed] = co_await runtime::WhenAll(Gather(), ParseAll(std::move(shares), rows));
    CO_RETURN_IF_ERROR(parsed);
    shares = std::move(next);
  }
  CO_RETURN_IF_ERROR(co_await ParseAll(std::move(shares), rows));
  co_return failure_;
}

Task<CopyReceiver::Shares> CopyReceiver::Gather() {
  const Workspace* const workspace = frame_.memory_limits().workspace;
  const size_t cores = workspace == nullptr ? 1 : workspace->cores();
  Shares shares(1);
  for (;;) {
    failure_ = co_await AddTo(&shares.back());
    ended_ = ended_ || !failure_.ok();
    if (ended_ || is_short()) break;
    const CopyRecords& share = shares.back();
    const size_t values = share.size() * std::max<size_t>(columns_, 1);
    if (share.bytes.size() < kShareBytes && values < kShareValues) continue;
    if (shares.size() == cores || share.bytes.size() > 2 * kShareBytes) break;
    shares.emplace_back();
  }
  co_return shares;
}

Task<absl::Status> CopyReceiver::AddTo(CopyRecords* share) {
  constexpr size_t kSliceBytes = 16 << 10;  // A client may send all its data in one message.
  if (taken_ == message_.size()) {
    CO_ASSIGN_OR_RETURN(std::optional<std::string> message, co_await sink_.CopyData());
    ended_ = !message.has_value();
    if (!message.has_value()) co_return splitter_.Finish(share);
    message_ = *std::move(message);
    taken_ = 0;
    frame_.session().record.copy.bytes += std::ssize(message_);
  }
  const absl::string_view slice = absl::string_view(message_).substr(taken_, kSliceBytes);
  taken_ += slice.size();
  CO_RETURN_IF_ERROR(splitter_.Add(slice, share));
  co_return runtime::CheckInterrupt();
}

Task<absl::Status> CopyReceiver::ParseAll(Shares shares, RowStore* rows) const {
  std::vector<Task<absl::StatusOr<std::vector<Row>>>> tasks;
  for (CopyRecords& share : shares) tasks.push_back(Parse(std::move(share)));
  std::vector<absl::StatusOr<std::vector<Row>>> results;
  if (tasks.size() == 1) {
    results.push_back(co_await std::move(tasks.front()));
  } else {
    results = co_await runtime::WhenAll(std::move(tasks));
  }
  const runtime::SelfContained storing;
  for (absl::StatusOr<std::vector<Row>>& parsed : results) {
    CO_RETURN_IF_ERROR(parsed.status());
    for (Row& row : *parsed) CO_RETURN_IF_ERROR(rows->Add(std::move(row)));
  }
  co_return absl::OkStatus();
}

Task<absl::StatusOr<std::vector<Row>>> CopyReceiver::Parse(CopyRecords share) const {
  const runtime::SelfContained parsing;
  co_return parser_.Parse(share);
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

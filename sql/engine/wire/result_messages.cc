#include "sql/engine/wire/result_messages.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/done.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/exec/spill/memory_budget.h"
#include "sql/engine/types/error.h"

namespace sql::wire {

using runtime::Task;

void ResultMessages::ForQuery() {
  format_ = &query_format_;
  describes_ = true;
}

void ResultMessages::ForPortal(RowFormat* format) {
  format_ = format;
  describes_ = false;
}

void ResultMessages::TellNotices() {
  for (const ErrorReport& notice : session_.TakeNotices()) {
    channel_.out().Report(Severity::kNotice, notice, /*text=*/{});
  }
}

Task<absl::Status> ResultMessages::Columns(ResultColumns columns) {
  format_->types.clear();
  for (const OutputColumn& column : *columns) format_->types.push_back(column.type);
  if (describes_) channel_.out().RowDescription(*columns, format_->formats);
  return runtime::Done();
}

size_t ResultMessages::Encode(const std::vector<Row>& rows, size_t first) {
  const FormatOptions& options = session_.format();
  const runtime::SelfContained encoding;
  size_t next = first;
  for (; next < rows.size() && !channel_.HasMuchToSay(); ++next) {
    if (BytesOf(rows[next]) > kLargeValue) encoding.LeaveLoop();
    channel_.out().DataRow(format_->types, format_->formats, rows[next], options);
  }
  return next;
}

Task<absl::Status> ResultMessages::Rows(std::vector<Row> rows) {
  const size_t next = Encode(rows, 0);
  return channel_.HasMuchToSay() ? FlushAndSendRest(std::move(rows), next) : runtime::Done();
}

Task<absl::Status> ResultMessages::FlushAndSendRest(std::vector<Row> rows, size_t next) {
  while (channel_.HasMuchToSay()) {
    CO_RETURN_IF_ERROR(runtime::CheckInterrupt());
    CO_RETURN_IF_ERROR(co_await channel_.Flush());
    next = Encode(rows, next);
  }
  co_return absl::OkStatus();
}

Task<absl::Status> ResultMessages::Complete(std::string tag) {
  TellNotices();
  if (tag.empty()) {
    channel_.out().Notify(Notification::kEmptyQueryResponse);
  } else {
    channel_.out().CommandComplete(tag);
  }
  return runtime::Done();
}

Task<absl::Status> ResultMessages::BeginCopyIn(CopyFormat format) {
  channel_.out().CopyInResponse(format);
  co_return co_await channel_.Flush();
}

Task<absl::StatusOr<std::optional<std::string>>> ResultMessages::CopyData() {
  while (true) {
    CO_ASSIGN_OR_RETURN(const ClientMessage message, co_await channel_.Next());
    if (message.dropped_bytes > 0) co_return TooLarge(message);
    switch (message.type) {
      case ClientMessageType::kCopyData:
        co_return std::string(message.body);
      case ClientMessageType::kCopyDone:
        co_return std::nullopt;
      case ClientMessageType::kCopyFail: {
        CO_ASSIGN_OR_RETURN(const absl::string_view reason, ReadText(message.body));
        co_return SqlError(sqlstate::kQueryCancelled,
                           absl::StrCat("COPY from stdin failed: ", reason));
      }
      // Clients may have sent these before they knew that the statement would ask for data.
      case ClientMessageType::kFlush:
      case ClientMessageType::kSync:
        break;
      default:
        co_return channel_.End(
            SqlError(sqlstate::kProtocolViolation,
                     absl::StrFormat("unexpected message type 0x%02X during COPY from stdin",
                                     static_cast<int>(message.type))));
    }
  }
}

Task<absl::Status> ResultMessages::BeginCopyOut(CopyFormat format) {
  channel_.out().CopyOutResponse(format);
  co_return absl::OkStatus();
}

Task<absl::Status> ResultMessages::PutCopyData(std::string data) {
  channel_.out().CopyData(data);
  if (channel_.HasMuchToSay()) co_return co_await channel_.Flush();
  co_return absl::OkStatus();
}

Task<absl::Status> ResultMessages::EndCopyOut() {
  channel_.out().Notify(Notification::kCopyDone);
  co_return absl::OkStatus();
}

}  // namespace sql::wire

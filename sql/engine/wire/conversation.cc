#include "sql/engine/wire/conversation.h"

#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/done.h"
#include "runtime/tasks/interrupt.h"
#include "runtime/tasks/sleep.h"
#include "sql/engine/frame/transaction/timeout_scope.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/format.h"
#include "sql/engine/types/text/utf8.h"
#include "sql/engine/wire/client_messages.h"

namespace sql::wire {
namespace {

using runtime::Task;

// A prepared statement takes about four messages.
constexpr uint64_t kMessagesPerTurn = 32;
// A client may send its last requests and close without waiting. They have this long to finish.
constexpr runtime::Duration kHangUpGrace = std::chrono::milliseconds(50);
// A node that stops waits for short requests, so that a rolling restart fails none of them.
constexpr runtime::Duration kShortRequest = std::chrono::seconds(1);
// At shutdown a client has this long to send its next statement, which is then answered with 57P01
// and not run. libpq takes an error between statements for a notice, and the application would see
// only a broken connection.
constexpr runtime::Duration kNextStatementWait = std::chrono::milliseconds(200);

absl::Status ShuttingDown() {
  return SqlError(sqlstate::kAdminShutdown, "terminating connection due to administrator command");
}

// Returns a Parse message's statement text, for error positions. Empty for other messages.
std::string TextOf(const ClientMessage& message) {
  if (message.type != ClientMessageType::kParse) return "";
  const absl::StatusOr<ParseMessage> parse = ReadParse(message.body);
  return parse.ok() ? std::string(parse->text) : "";
}

bool BelongsToBatch(ClientMessageType type) {
  using enum ClientMessageType;
  return type == kBind || type == kClose || type == kDescribe || type == kExecute || type == kParse;
}

absl::Status CheckFormats(const Formats& formats, size_t columns) {
  if (formats.size() <= 1 || formats.size() == columns) return absl::OkStatus();
  return SqlError(sqlstate::kProtocolViolation,
                  absl::StrCat("bind message has ", formats.size(),
                               " result formats but query has ", columns, " columns"));
}

}  // namespace

Task<absl::Status> Conversation::Run() {
  watchers_.Spawn(AbortWhenClientLeaves());
  session_.OnNotification([this] {
    if (reading_ != nullptr && AtRest()) reading_->Cancel();
  });
  session_.OnLongWait([this](ErrorReport notice) { return channel_.Interject(std::move(notice)); });
  const absl::Status end = co_await runtime::Under(&connection_, ServeRequests());
  session_.OnLongWait(nullptr);
  session_.OnNotification(nullptr);
  co_await watchers_.Close();
  // A terminated session must release its locks now, and a client within a request expects a reply.
  if (stopping_ && waiting_ && HasState(end, sqlstate::kAdminShutdown)) {
    (void)co_await runtime::WithTimeout(kNextStatementWait, channel_.Next());
  }
  co_return end;
}

Task<void> Conversation::AbortWhenClientLeaves() {
  if ((co_await channel_.WaitForHangUp()).ok() && (co_await runtime::SleepFor(kHangUpGrace)).ok()) {
    connection_.Cancel(SqlError("08006", "connection to client lost"));
  }
}

Task<void> Conversation::AbortLongRequest() {
  while (waiting_ || runtime::Now() < asked_ + kShortRequest) {
    const runtime::MonotonicTime since = waiting_ ? runtime::Now() : asked_;
    if (!(co_await runtime::SleepUntil(since + kShortRequest)).ok()) co_return;
  }
  Abort();
}

Task<absl::Status> Conversation::ServeRequests() {
  CO_RETURN_IF_ERROR(co_await Ready());
  while (true) {
    waiting_ = true;
    if (stopping_ && AtRest()) co_return ShuttingDown();
    if (listening_.cancelled()) co_return listening_.reason();
    std::optional<ClientMessage> message;
    if (in_batch_) {
      CO_ASSIGN_OR_RETURN(message, channel_.NextBuffered());
    }
    if (!message.has_value()) {
      // Open transactions go before new ones, because others may be waiting for their locks.
      channel_.SetPatient(AtRest());
      CO_ASSIGN_OR_RETURN(message, co_await Listen());
      channel_.SetPatient(false);
    }
    waiting_ = false;
    if (message->type == ClientMessageType::kTerminate) co_return absl::OkStatus();
    if (!in_batch_) asked_ = runtime::Executor::Current().Now();
    if (absl::Status handled = co_await Handle(*message); !handled.ok()) {
      if (!BelongsToBatch(message->type)) co_return handled;
      CO_RETURN_IF_ERROR(co_await FailBatch(std::move(handled), *message));
    }
    CO_RETURN_IF_ERROR(channel_.status());
    // A client that sends without reading is made to wait here, so its answers do not pile up.
    if (channel_.HasMuchToSay()) CO_RETURN_IF_ERROR(co_await channel_.Flush());
    if (!in_batch_) request_times_.Record(runtime::Executor::Current().Now() - asked_);
    // Yield regularly, so that a pipelining client cannot starve others on the loop.
    if (++handled_ % kMessagesPerTurn == 0) (void)co_await runtime::Yield();
  }
}

Task<absl::StatusOr<ClientMessage>> Conversation::Listen() {
  if (in_batch_) co_return co_await runtime::Under(&listening_, channel_.Next());
  TimeoutScope idle(&listening_, session_.idle_limit());
  while (true) {
    CO_RETURN_IF_ERROR(TellNotifications());
    if (channel_.out().size() > 0) {
      CO_RETURN_IF_ERROR(co_await channel_.Flush());
      CO_RETURN_IF_ERROR(idle.reason());
      continue;  // More may have arrived during the write.
    }
    runtime::CancelScope reading(&idle);
    reading_ = &reading;
    absl::StatusOr<ClientMessage> message = co_await runtime::Under(&reading, channel_.Next());
    reading_ = nullptr;
    if (message.ok() || !reading.cancelled()) co_return message;
    CO_RETURN_IF_ERROR(idle.reason());
  }
}

absl::Status Conversation::TellNotifications() {
  ASSIGN_OR_RETURN(const std::vector<ChannelMessage> messages, session_.TakeNotifications());
  for (const ChannelMessage& message : messages) channel_.out().NotificationResponse(message);
  return absl::OkStatus();
}

void Conversation::Stop() {
  stopping_ = true;
  if (waiting_ && AtRest()) listening_.Cancel(ShuttingDown());
  if (!watchers_.closed()) watchers_.Spawn(AbortLongRequest());
}

void Conversation::Abort() { connection_.Cancel(ShuttingDown()); }

Task<absl::Status> Conversation::Handle(ClientMessage message) {
  if (message.type == ClientMessageType::kSync) return Sync();
  if (skipping_) return runtime::Done();
  if (BelongsToBatch(message.type)) return HandleInBatch(message);
  switch (message.type) {
    case ClientMessageType::kQuery:
      return Query(message);
    case ClientMessageType::kFunctionCall:
      return FunctionCall(message);
    case ClientMessageType::kFlush:
      return channel_.Flush();
    // Ignore COPY messages that the client sent before it learned that the COPY had failed.
    case ClientMessageType::kCopyData:
    case ClientMessageType::kCopyDone:
    case ClientMessageType::kCopyFail:
      return runtime::Done();
    default:
      return runtime::Done(
          SqlError(sqlstate::kProtocolViolation,
                   absl::StrCat("unexpected message type ", static_cast<int>(message.type))));
  }
}

Task<absl::Status> Conversation::FailBatch(absl::Status error, ClientMessage message) {
  CO_RETURN_IF_ERROR(channel_.status());
  CO_RETURN_IF_ERROR(connection_.reason());
  skipping_ = true;
  co_await Refuse(std::move(error), TextOf(message));
  // The client may wait for the error before it sends Sync.
  co_return co_await channel_.Flush();
}

Task<absl::Status> Conversation::Query(ClientMessage message) {
  std::string text;
  absl::Status status;
  if (message.dropped_bytes > 0) {
    status = TooLarge(message);
  } else {
    const absl::StatusOr<absl::string_view> read = ReadText(message.body);
    if (!read.ok()) co_return channel_.End(read.status());
    const runtime::SelfContained checking;
    if (read->size() > kLargeValue) checking.LeaveLoop();
    text = std::string(*read);
    status = CheckText(text);
  }
  results_.ForQuery();
  if (status.ok()) status = co_await session_.Run(text, &results_);
  CO_RETURN_IF_ERROR(channel_.status());
  if (!status.ok()) {
    // After Abort(), report only the shutdown and not the statement's error too.
    CO_RETURN_IF_ERROR(listening_.reason());
    co_await Refuse(status, std::move(text));
  }
  co_return co_await Ready();
}

Task<absl::Status> Conversation::Sync() {
  skipping_ = false;
  return session_.SyncAtOnce() ? Ready() : WaitForSync();
}

Task<absl::Status> Conversation::WaitForSync() {
  if (const absl::Status synced = co_await session_.Sync(); !synced.ok()) {
    co_await Refuse(synced, /*text=*/"");
  }
  co_return co_await Ready();
}

Task<absl::Status> Conversation::Ready() {
  results_.TellNotices();
  for (const auto& [name, value] : session_.TakeParameterStatus()) {
    channel_.out().ParameterStatus(name, value);
  }
  if (keepalive_ != session_.keepalive()) {
    keepalive_ = session_.keepalive();
    channel_.SetKeepalive(keepalive_);
  }
  // After a loss of notifications, the reply is completed, and Listen() ends the conversation.
  TellNotifications().IgnoreError();
  channel_.out().ReadyForQuery(session_.state());
  in_batch_ = false;
  // Portals end with their transaction.
  if (AtRest()) {
    unnamed_portal_.description = nullptr;
    portals_.clear();
  }
  return channel_.Flush();
}

Task<void> Conversation::Refuse(absl::Status error, std::string text) {
  results_.TellNotices();
  const ErrorReport report = ReportOf(error);
  session_.RecordError(report);
  channel_.out().Report(Severity::kError, report, text);
  co_await session_.Failed();
}

Task<absl::Status> Conversation::HandleInBatch(ClientMessage message) {
  in_batch_ = true;
  if (message.dropped_bytes > 0) return runtime::Done(TooLarge(message));
  switch (message.type) {
    case ClientMessageType::kParse:
      return Parse(message);
    case ClientMessageType::kBind:
      return Bind(message);
    case ClientMessageType::kExecute:
      return Execute(message);
    case ClientMessageType::kDescribe:
      return Describe(message);
    default:
      return runtime::Done(Close(message));
  }
}

Task<absl::Status> Conversation::Parse(ClientMessage message) {
  const absl::StatusOr<ParseMessage> parse = ReadParse(message.body);
  if (!parse.ok()) co_return channel_.End(parse.status());
  CO_RETURN_IF_ERROR(CheckText(parse->text));
  std::vector<Type> types;
  for (const uint32_t oid : parse->types) {
    std::optional<Type> type = TypeOfOid(oid);
    if (!type.has_value()) {
      CO_ASSIGN_OR_RETURN(type, co_await session_.FindType(oid));
    }
    types.push_back(*type);
  }
  CO_RETURN_IF_ERROR(co_await session_.Prepare(std::string(parse->statement),
                                               std::string(parse->text), std::move(types)));
  channel_.out().Notify(Notification::kParseComplete);
  co_return absl::OkStatus();
}

Task<absl::Status> Conversation::Bind(ClientMessage message) {
  const absl::StatusOr<BindMessage> bind = ReadBind(message.body);
  if (!bind.ok()) return runtime::Done(channel_.End(bind.status()));
  const StatementDescription* const statement = session_.DescribeIfValid(bind->statement);
  return statement != nullptr ? runtime::Done(MakePortal(*bind, *statement))
                              : RevalidateAndBind(*bind);
}

Task<absl::Status> Conversation::RevalidateAndBind(BindMessage bind) {
  CO_RETURN_IF_ERROR(co_await session_.Revalidate(std::string(bind.statement)));
  CO_ASSIGN_OR_RETURN(const StatementDescriptionPtr statement,
                      session_.DescribeStatement(bind.statement));
  co_return MakePortal(bind, *statement);
}

absl::Status Conversation::MakePortal(const BindMessage& bind,
                                      const StatementDescription& statement) {
  ASSIGN_OR_RETURN(Row parameters, ReadParameters(bind, statement));
  RETURN_IF_ERROR(session_.Bind(bind.portal, bind.statement, std::move(parameters)));
  ASSIGN_OR_RETURN(RowFormat* const format, RowFormatOf(bind.portal));
  format->formats = bind.result_formats;
  channel_.out().Notify(Notification::kBindComplete);
  return absl::OkStatus();
}

absl::StatusOr<Row> Conversation::ReadParameters(const BindMessage& bind,
                                                 const StatementDescription& statement) const {
  const size_t count = bind.parameters.size();
  if (count != statement.parameters.size()) {
    return SqlError(
        sqlstate::kProtocolViolation,
        absl::StrCat("bind message supplies ", count, " parameters, but prepared statement \"",
                     bind.statement, "\" requires ", statement.parameters.size()));
  }
  if (bind.parameter_formats.size() > 1 && bind.parameter_formats.size() != count) {
    return SqlError(sqlstate::kProtocolViolation,
                    absl::StrCat("bind message has ", bind.parameter_formats.size(),
                                 " parameter formats but ", count, " parameters"));
  }
  if (statement.columns.has_value()) {
    RETURN_IF_ERROR(CheckFormats(bind.result_formats, statement.columns->size()));
  }
  Row row(count);
  for (size_t i = 0; i < count; ++i) {
    const std::optional<absl::string_view>& bytes = bind.parameters[i];
    if (!bytes.has_value()) continue;
    const Type& type = statement.parameters[i];
    const runtime::SelfContained decoding;
    if (bytes->size() > kLargeValue) decoding.LeaveLoop();
    if (FormatOf(bind.parameter_formats, i) == Format::kText) {
      ASSIGN_OR_RETURN(row[i], FromText(type, *bytes, session_.format()));
    } else {
      ASSIGN_OR_RETURN(row[i], FromBinary(type, *bytes));
    }
  }
  return row;
}

absl::StatusOr<RowFormat*> Conversation::RowFormatOf(absl::string_view portal) {
  ASSIGN_OR_RETURN(const StatementDescriptionPtr* const description,
                   session_.DescribePortal(portal));
  RowFormat& format = portal.empty() ? unnamed_portal_ : portals_[std::string(portal)];
  // SQL may have closed the portal and declared a cursor of the same name with other columns.
  if (format.description != *description) {
    format.description = *description;
    format.formats.clear();
    format.types.clear();
  }
  return &format;
}

Task<absl::Status> Conversation::Execute(ClientMessage message) {
  const absl::StatusOr<ExecuteMessage> execute = ReadExecute(message.body);
  if (!execute.ok()) return runtime::Done(channel_.End(execute.status()));
  const absl::StatusOr<RowFormat*> format = RowFormatOf(execute->portal);
  if (!format.ok()) return runtime::Done(format.status());
  results_.ForPortal(*format);
  std::string portal(execute->portal);
  if (execute->rows_max > 0) return ExecutePart(std::move(portal), execute->rows_max);
  return session_.ExecuteToEnd(std::move(portal), &results_, /*last=*/channel_.SyncIsNext());
}

Task<absl::Status> Conversation::ExecutePart(std::string portal, uint64_t rows_max) {
  CO_ASSIGN_OR_RETURN(const bool more,
                      co_await session_.Execute(std::move(portal), rows_max, &results_,
                                                /*last=*/channel_.SyncIsNext()));
  if (more) channel_.out().Notify(Notification::kPortalSuspended);
  co_return absl::OkStatus();
}

Task<absl::Status> Conversation::Describe(ClientMessage message) {
  const absl::StatusOr<TargetMessage> target = ReadTarget(message.body);
  if (!target.ok()) return runtime::Done(channel_.End(target.status()));
  return target->portal ? runtime::Done(DescribePortal(target->name))
                        : DescribeStatement(std::string(target->name));
}

Task<absl::Status> Conversation::DescribeStatement(std::string name) {
  CO_RETURN_IF_ERROR(co_await session_.Revalidate(name));
  CO_ASSIGN_OR_RETURN(const StatementDescriptionPtr statement, session_.DescribeStatement(name));
  channel_.out().ParameterDescription(statement->parameters);
  DescribeRows(*statement, /*formats=*/{});
  co_return absl::OkStatus();
}

absl::Status Conversation::DescribePortal(absl::string_view name) {
  ASSIGN_OR_RETURN(const RowFormat* const format, RowFormatOf(name));
  DescribeRows(*format->description, format->formats);
  return absl::OkStatus();
}

void Conversation::DescribeRows(const StatementDescription& description, const Formats& formats) {
  if (description.columns.has_value()) {
    channel_.out().RowDescription(*description.columns, formats);
  } else {
    channel_.out().Notify(Notification::kNoData);
  }
}

absl::Status Conversation::Close(const ClientMessage& message) {
  const absl::StatusOr<TargetMessage> target = ReadTarget(message.body);
  if (!target.ok()) return channel_.End(target.status());
  const std::string name(target->name);
  if (target->portal) {
    session_.ClosePortal(name);
    portals_.erase(name);
    if (name.empty()) unnamed_portal_.description = nullptr;
  } else {
    session_.CloseStatement(name);
  }
  channel_.out().Notify(Notification::kCloseComplete);
  return absl::OkStatus();
}

}  // namespace sql::wire

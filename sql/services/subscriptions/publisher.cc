#include "sql/services/subscriptions/publisher.h"

#include <charconv>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/types/error.h"
#include "sql/services/subscriptions/message_fields.h"

namespace sql::subscriptions {

using runtime::Task;

namespace {

constexpr size_t kMessageHeadBytes = 5;
constexpr size_t kPublisherMessageBytesMax = size_t{1} << 30;  // PostgreSQL sends no more.
constexpr size_t kPublisherReadBytes = 64 << 10;

absl::Status LostPublisher(const absl::Status& why) {
  if (!absl::IsUnavailable(why)) return why;
  return RaisedError({.sqlstate = sqlstate::kConnectionFailure,
                      .message = "the connection to the publisher was lost",
                      .detail = std::string(why.message())});
}

absl::StatusOr<Publisher::TextRow> ReadTextRow(absl::string_view body, size_t columns) {
  MessageFields fields(body);
  Publisher::TextRow row(fields.Number(2));
  for (std::optional<std::string>& value : row) {
    if (const uint64_t size = fields.Number(4); size != UINT32_MAX)
      value = std::string(fields.Bytes(size));
  }
  if (!fields.ok() || row.size() != columns) return UnexpectedMessage();
  return row;
}

}  // namespace

absl::StatusOr<PublisherAddress> AddressOf(runtime::World* world, runtime::Dialer dial,
                                           absl::string_view connection, const std::string& user,
                                           const std::string& application_name) {
  ASSIGN_OR_RETURN(ConnectionString target, ConnectionString::Parse(connection));
  if (target.user.empty()) target.user = user;
  if (target.database.empty()) target.database = target.user;
  if (target.application_name.empty()) target.application_name = application_name;
  return PublisherAddress{world, std::move(dial), std::move(target)};
}

Task<absl::Status> Publisher::Send(char type, std::string body) {
  co_return LostPublisher(co_await stream_->Write(type + NumberField(body.size() + 4, 4) + body));
}

Task<absl::StatusOr<Publisher::Message>> Publisher::Receive() {
  while (true) {
    MessageFields head(absl::string_view(received_).substr(taken_));
    const char type = head.Letter();
    const uint64_t size = head.Number(4) - 4;
    if (head.ok() && size > kPublisherMessageBytesMax) co_return UnexpectedMessage();
    if (const absl::string_view body = head.Bytes(size); head.ok()) {
      taken_ += kMessageHeadBytes + size;
      if (type != 'N' && type != 'S') co_return Message{type, std::string(body)};
      if (type == 'N') continue;
      MessageFields parameter(body);
      const std::string name(parameter.Text());
      parameters_[name] = std::string(parameter.Text());
      continue;
    }
    // The copy frees the room of a large message.
    if (taken_ > 0) received_.substr(std::exchange(taken_, 0)).swap(received_);
    const absl::StatusOr<std::string> more = co_await stream_->Read(kPublisherReadBytes);
    if (!more.ok()) co_return LostPublisher(more.status());
    if (more->empty()) co_return LostPublisher(absl::UnavailableError("The publisher closed it."));
    received_ += *more;
  }
}

absl::Status Publisher::ErrorIn(const Message& message) {
  if (message.type != 'E') return UnexpectedMessage();
  std::map<char, std::string> parts;
  MessageFields fields(message.body);
  while (const char code = fields.Letter()) parts[code] = std::string(fields.Text());
  if (parts['C'].size() != 5) return UnexpectedMessage();
  return RaisedError({parts['C'], "the publisher says: " + parts['M'], parts['D'], parts['H']});
}

Task<absl::StatusOr<std::vector<Publisher::TextRow>>> Publisher::ReceiveRows(size_t columns) {
  std::vector<TextRow> rows;
  absl::Status error;
  while (true) {
    const absl::StatusOr<Message> message = co_await Receive();
    // A fatal error precedes the end of the connection.
    if (!message.ok()) co_return error.ok() ? message.status() : error;
    if (message->type == 'Z') break;
    if (message->type == 'E') error.Update(ErrorIn(*message));
    if (message->type != 'D') continue;
    CO_ASSIGN_OR_RETURN(rows.emplace_back(), ReadTextRow(message->body, columns));
  }
  CO_RETURN_IF_ERROR(error);
  co_return rows;
}

Task<absl::StatusOr<std::vector<Publisher::TextRow>>> Publisher::Query(std::string text,
                                                                       size_t columns) {
  CO_RETURN_IF_ERROR(co_await Send('Q', text + '\0'));
  co_return co_await ReceiveRows(columns);
}

Task<absl::Status> Publisher::BeginCopy(std::string text) {
  CO_RETURN_IF_ERROR(co_await Send('Q', text + '\0'));
  CO_ASSIGN_OR_RETURN(const Message message, co_await Receive());
  co_return message.type == 'H' || message.type == 'W' ? absl::OkStatus() : ErrorIn(message);
}

Task<absl::StatusOr<std::optional<std::string>>> Publisher::ReceiveCopyData() {
  CO_ASSIGN_OR_RETURN(Message message, co_await Receive());
  if (message.type == 'd') co_return std::optional(std::move(message.body));
  // A PostgreSQL that shuts down ends the stream with CommandComplete.
  if (message.type != 'c' && message.type != 'C') co_return ErrorIn(message);
  CO_RETURN_IF_ERROR((co_await ReceiveRows(0)).status());
  co_return std::nullopt;
}

int Publisher::version() const {
  const auto found = parameters_.find("server_version");
  if (found == parameters_.end()) return 0;
  int major = 0;
  std::from_chars(found->second.data(), found->second.data() + found->second.size(), major);
  return major;
}

std::string QuoteConstant(absl::string_view text) {
  return absl::StrCat("'", absl::StrReplaceAll(text, {{"'", "''"}}), "'");
}

std::string QuoteName(absl::string_view name) {
  return absl::StrCat("\"", absl::StrReplaceAll(name, {{"\"", "\"\""}}), "\"");
}

}  // namespace sql::subscriptions

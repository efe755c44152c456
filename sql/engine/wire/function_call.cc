// The FunctionCall message, with which drivers read and write large objects. A call runs as a
// prepared SELECT of the function.
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/expression/function_library.h"
#include "sql/engine/expression/functions/texts/identifier.h"
#include "sql/engine/frame/results/first_value.h"
#include "sql/engine/wire/conversation.h"

namespace sql::wire {

using runtime::Task;

namespace {

std::string QueryThatCalls(const Function& function) {
  std::string text =
      absl::StrCat("SELECT ", function.schema, ".", QuoteIdentifier(function.name), "(");
  for (size_t i = 0; i < function.arguments.size(); ++i)
    absl::StrAppend(&text, i == 0 ? "$" : ", $", i + 1);
  return text + ")";
}

}  // namespace

Task<absl::Status> Conversation::FunctionCall(ClientMessage message) {
  // A client cannot use a name with a zero byte, so the call replaces none of its statements.
  const std::string name(1, '\0');
  const absl::Status status = co_await CallAs(name, message);
  session_.ClosePortal(name);
  session_.CloseStatement(name);
  CO_RETURN_IF_ERROR(channel_.status());
  if (!status.ok()) {
    CO_RETURN_IF_ERROR(connection_.reason());
    co_await Refuse(status, /*text=*/"");
  }
  co_return co_await Sync();
}

Task<absl::Status> Conversation::CallAs(std::string name, ClientMessage message) {
  if (message.dropped_bytes > 0) co_return TooLarge(message);
  const absl::StatusOr<FunctionCallMessage> call = ReadFunctionCall(message.body);
  if (!call.ok()) co_return channel_.End(call.status());
  const Function* const function = session_.FindBuiltin(call->function);
  if (function == nullptr || function->is_aggregate() || function->is_window()) {
    co_return SqlError(sqlstate::kUndefinedFunction,
                       absl::StrCat("function with OID ", call->function, " does not exist"));
  }
  if (call->arguments.size() != function->arguments.size()) {
    co_return SqlError(
        sqlstate::kProtocolViolation,
        absl::StrCat("function call message contains ", call->arguments.size(),
                     " arguments but function requires ", function->arguments.size()));
  }
  CO_RETURN_IF_ERROR(
      co_await session_.Prepare(name, QueryThatCalls(*function), function->arguments));
  CO_ASSIGN_OR_RETURN(const StatementDescriptionPtr query, session_.DescribeStatement(name));
  const BindMessage bind{name, name, call->argument_formats, call->arguments};
  CO_ASSIGN_OR_RETURN(Row arguments, ReadParameters(bind, *query));
  CO_RETURN_IF_ERROR(session_.Bind(name, name, std::move(arguments)));
  FirstValue result;
  CO_RETURN_IF_ERROR(co_await session_.ExecuteToEnd(name, &result, /*last=*/true));

  std::optional<std::string> bytes;
  if (const std::optional<Datum>& value = result.value(); value && !value->is_null()) {
    const Type& type = query->columns->front().type;
    bytes = call->result_format == Format::kText ? ToText(type, *value, session_.format())
                                                 : ToBinary(type, *value);
  }
  channel_.out().FunctionCallResponse(bytes);
  co_return absl::OkStatus();
}

}  // namespace sql::wire

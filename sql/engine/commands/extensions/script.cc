#include "sql/engine/commands/extensions/script.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/frame/results/first_value.h"
#include "sql/engine/frame/routine_call.h"
#include "sql/engine/frame/run_statement.h"
#include "sql/engine/types/error.h"

namespace sql {
namespace {

// A position in the script means nothing to the client, so the error gets the line instead.
// `start` is the offset of the failed statement, or -1 if the script could not be parsed.
absl::Status ErrorInScript(const SqlScript& script, int start, const absl::Status& error) {
  absl::Status moved = ReportOf(error).query.empty() ? MovedTo(-1, error) : error;
  if (script.file.empty()) return moved;
  std::string place = absl::StrCat("script \"", script.file, "\"");
  const auto text = script.text.begin();
  if (start >= 0) absl::StrAppend(&place, ", line ", 1 + std::count(text, text + start, '\n'));
  return WithContext(std::move(moved), place);
}

absl::Status CheckFitsScript(const syntax::Statement& statement) {
  if (std::holds_alternative<syntax::TransactionControl>(statement.node)) {
    return SqlError(sqlstate::kFeatureNotSupported,
                    "transaction control statements are not allowed within an extension script");
  }
  const auto* const change = std::get_if<syntax::SchemaChange>(&statement.node);
  if (change == nullptr || !change->refused_in_block) return absl::OkStatus();
  return SqlError(sqlstate::kActiveTransaction, change->tag + " cannot run inside a script");
}

}  // namespace

runtime::Task<absl::Status> RunSqlScript(Frame* caller, SqlScript script) {
  const auto statements = co_await ParseText(caller, script.text);
  if (!statements.ok()) co_return ErrorInScript(script, -1, statements.status());
  Frame frame(caller, /*statement=*/nullptr);
  if (script.as_owner_of != nullptr) frame.ActAsOwnerOf(*script.as_owner_of);
  RoutineSettings settings(&frame, &script.settings);
  CO_RETURN_IF_ERROR(settings.Apply());
  for (const ParsedStatementPtr& parsed : **statements) {
    const BoundStatement statement = BoundStatement::Of(parsed);
    FirstValue unread;
    absl::Status status = CheckFitsScript(parsed->statement());
    if (status.ok()) status = co_await RunStatement(&frame, &statement, &unread);
    if (!status.ok()) co_return ErrorInScript(script, parsed->statement().position, status);
  }
  co_return absl::OkStatus();
}

runtime::Task<absl::Status> RunSchemaCommand(Frame* caller, std::string tag,
                                             syntax::SchemaCommand command) {
  const BoundStatement& outer = caller->ClientStatement();
  const syntax::Statement statement{
      .node = syntax::MakeSchemaChange(std::move(tag), std::move(command)),
      .text = outer.statement->text};
  const BoundStatement bound = outer.Within(statement);
  FirstValue unread;
  co_return co_await RunStatement(caller, &bound, &unread);
}

}  // namespace sql

#include "sql/engine/session/statement_log.h"

#include <chrono>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "runtime/metrics/log.h"
#include "runtime/tasks/executor.h"
#include "sql/engine/expression/functions/texts/identifier.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/session/recorded_text.h"
#include "sql/engine/syntax/scanning/lexeme.h"
#include "sql/engine/syntax/scanning/secret_text.h"
#include "sql/engine/types/format.h"

namespace sql {

namespace {

bool MentionsSecret(absl::string_view text) {
  return syntax::BytesBeforeSecret(text) < text.size();
}

bool IsPreparedWithSecret(const syntax::Lexeme& name, SessionCommands* commands) {
  const std::string written(name.text);
  const absl::StatusOr<PreparedPtr> prepared = commands->statements().Find(
      name.kind == syntax::Lexeme::Kind::kQuotedName
          ? absl::StrReplaceAll(written.substr(1, written.size() - 2), {{"\"\"", "\""}})
          : absl::AsciiStrToLower(written));
  return prepared.ok() && MentionsSecret((*prepared)->text);
}

// Hides the constants after the EXECUTE of a prepared statement that mentions a secret. Returns
// whether the text has such an EXECUTE.
bool HideSecretArguments(SessionCommands* commands, std::string* text) {
  using enum syntax::Lexeme::Kind;
  if (!absl::StrContains(absl::AsciiStrToLower(*text), "execute")) return false;
  std::string kept;
  syntax::Lexeme last;
  bool hides = false;
  for (std::string_view rest = *text; !rest.empty();) {
    const syntax::Lexeme lexeme = syntax::FirstLexeme(rest, last);
    rest.remove_prefix(lexeme.text.size());
    kept.append(hides && (lexeme.kind == kString || lexeme.kind == kNumber) ? "..." : lexeme.text);
    if (lexeme.kind == kBlank) continue;
    hides = hides || (last.IsWord("execute") && IsPreparedWithSecret(lexeme, commands));
    last = lexeme;
  }
  *text = std::move(kept);
  return hides;
}

}  // namespace

void StatementLog::Keep(absl::string_view text) {
  std::string shown(text);
  has_secret_ = HideSecretArguments(commands_, &shown) || MentionsSecret(text);
  if (MentionsSecret(text)) shown = RecordedStatement(std::move(shown));
  text_ = std::move(shown);
}

void StatementLog::SetParameters(const std::vector<Type>& types, const Row& values) {
  if (!text_ || has_secret_) return;
  for (size_t i = 0; i < values.size() && i < types.size(); ++i) {
    absl::StrAppend(
        &parameters_, i == 0 ? "$" : ", $", i + 1, " = ",
        values[i].is_null() ? "NULL" : QuoteLiteral(ToText(types[i], values[i], session_.format)));
  }
  // One parameter may name a secret setting, and any other may be its value.
  const std::string all = absl::StrCat(*text_, " ", parameters_);
  if (syntax::WithoutSecrets(all) != all) parameters_.clear();
}

// Returns the lowest value of log_statement that includes the statement.
LoggedStatements StatementLog::LevelOf(const syntax::Statement& statement) const {
  const syntax::Statement::Node& node = statement.node;
  if (const auto* const change = std::get_if<syntax::SchemaChange>(&node))
    return change->tag.starts_with("TRUNCATE") ? LoggedStatements::kMod : LoggedStatements::kDdl;
  if (const auto* const command = std::get_if<syntax::Maintenance>(&node)) {
    const bool defines = command->tag == "CLUSTER" || command->tag.ends_with("STATISTICS");
    return defines ? LoggedStatements::kDdl : LoggedStatements::kAll;
  }
  if (const auto* const explain = std::get_if<syntax::Explain>(&node))
    return explain->analyze ? LevelOf(*explain->statement) : LoggedStatements::kAll;
  if (const auto* const prepare = std::get_if<syntax::Prepare>(&node))
    return LevelOf(*prepare->statement);
  if (const auto* const execute = std::get_if<syntax::Execute>(&node)) {
    const absl::StatusOr<PreparedPtr> prepared = commands_->statements().Find(execute->name);
    const syntax::Statement* const inner = prepared.ok() ? (*prepared)->bound.statement : nullptr;
    // The protocol can prepare an EXECUTE of itself.
    const bool ends = inner != nullptr && !std::holds_alternative<syntax::Execute>(inner->node) &&
                      !std::holds_alternative<syntax::Explain>(inner->node);
    return ends ? LevelOf(*inner) : LoggedStatements::kAll;
  }
  const auto* const copy = std::get_if<syntax::Copy>(&node);
  const bool modifies =
      (copy != nullptr && copy->from) || std::holds_alternative<syntax::Insert>(node) ||
      std::holds_alternative<syntax::Update>(node) ||
      std::holds_alternative<syntax::Delete>(node) || std::holds_alternative<syntax::Merge>(node);
  return modifies ? LoggedStatements::kMod : LoggedStatements::kAll;
}

void StatementLog::Announce(const syntax::Statement& statement) {
  const LoggedStatements wanted = session_.settings.effects().log_statement;
  if (wanted == LoggedStatements::kNone || announced_ || LevelOf(statement) > wanted) return;
  announced_ = true;
  Write(std::nullopt);
}

void StatementLog::Complete() const {
  const std::optional<runtime::Duration>& least = session_.settings.effects().log_min_duration;
  if (!least) return;
  if (const runtime::Duration duration = runtime::Now() - began_; duration >= *least)
    Write(duration);
}

void StatementLog::Write(std::optional<runtime::Duration> duration) const {
  const SessionRecord& client = session_.record;
  const std::string& text = text_ ? *text_ : client.query;
  runtime::Log& log = session_.database.world().log();
  const auto add_line = [&](absl::string_view event, const auto&... more) {
    log.Write(runtime::Severity::kInfo, event,
              {{"user", client.user},
               {"database", client.database},
               {"client", client.client_address},
               {"pid", client.process_id},
               more...,
               {"statement", text},
               {"parameters", parameters_}});
  };
  if (!duration) return add_line("sql.statement");
  const double milliseconds = std::chrono::duration<double, std::milli>(*duration).count();
  add_line("sql.duration", runtime::LogField("ms", absl::StrFormat("%.3f", milliseconds)));
}

}  // namespace sql

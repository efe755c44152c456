// StatementLog: writes a client's statements to the node's log, as log_statement and
// log_min_duration_statement ask. Statements inside routines are not logged, and no secret is.
//
// Lifetime:    one text of the simple protocol, or one Execute message.
// Concurrency: the session's loop.
#ifndef SQL_ENGINE_SESSION_STATEMENT_LOG_H_
#define SQL_ENGINE_SESSION_STATEMENT_LOG_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "runtime/base/time.h"
#include "sql/engine/commands/commands.h"
#include "sql/engine/frame/session_state.h"

namespace sql {

class StatementLog {
 public:
  StatementLog(const SessionState* session, SessionCommands* commands, absl::string_view text)
      : session_(*session), commands_(commands) {
    if (is_wanted()) Keep(text);
  }

  void SetParameters(const std::vector<Type>& types, const Row& values);
  // Call it for each statement of the text, before the first runs. The text is logged once.
  void Announce(const syntax::Statement& statement);
  // Call it if the whole text has succeeded.
  void Complete() const;

 private:
  bool is_wanted() const {
    const SettingEffects& effects = session_.settings.effects();
    return effects.log_statement != LoggedStatements::kNone || effects.log_min_duration.has_value();
  }
  void Keep(absl::string_view text);
  LoggedStatements LevelOf(const syntax::Statement& statement) const;
  void Write(std::optional<runtime::Duration> duration) const;

  const SessionState& session_;
  SessionCommands* const commands_;
  const runtime::MonotonicTime began_ = session_.request.began;
  std::optional<std::string> text_;  // Unset if the settings wanted no line at the beginning.
  std::string parameters_;
  bool has_secret_ = false;
  bool announced_ = false;
};

}  // namespace sql

#endif  // SQL_ENGINE_SESSION_STATEMENT_LOG_H_

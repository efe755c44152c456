// Settings: the values of one session's settings.
//
// Rollback:    ROLLBACK and ROLLBACK TO undo a SET. SET LOCAL always ends with the transaction.
// Names:       those in setting_table.h, and custom names of the form "prefix.name". Other names
//              fail with 42704.
#ifndef SQL_ENGINE_FRAME_SETTINGS_SETTINGS_H_
#define SQL_ENGINE_FRAME_SETTINGS_SETTINGS_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "runtime/admission/kernel/priority.h"
#include "runtime/base/time.h"
#include "runtime/world/byte_stream.h"
#include "sql/engine/plan/trees/isolation.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/format.h"
#include "sql/engine/types/time/time_zone.h"
#include "txn/gateway/shortcuts.h"

namespace sql {

// The values of log_statement. Each includes the statements of those before it.
enum class LoggedStatements : uint8_t { kNone, kDdl, kMod, kAll };

// The parsed values of the settings that affect the session's behaviour.
struct SettingEffects {
  TimeZone time_zone = {};
  std::string application_name = {};
  std::string session_user = {};
  std::string user = {};  // The current user: the setting role, or else the session user.
  bool row_security = true;
  std::vector<std::string> search_path = {};
  bool send_notices = true;  // Derived from the setting client_min_messages.
  bool send_warnings = true;
  bool bytea_escape = false;
  bool xml_documents = false;
  IntervalStyle interval_style = IntervalStyle::kPostgres;
  DateOrder date_order = DateOrder::kMdy;
  bool replica = false;  // The setting session_replication_role.
  int extra_float_digits = 1;
  bool read_only = false;  // The setting default_transaction_read_only.
  // The setting default_transaction_isolation, which counts only with isochron.isolation_levels.
  Isolation isolation = Isolation::kSerializable;
  bool isolation_levels = false;
  bool keep_timeline = false;
  bool replay = true;
  bool learn_locks = true;
  bool defer_locks = false;
  txn::ShortcutSet disabled_shortcuts;
  std::optional<runtime::Duration> yield_reads_after;
  bool forward = true;
  LoggedStatements log_statement = LoggedStatements::kNone;
  size_t work_mem = 0;  // In bytes.
  // Each of the following is nullopt when it is turned off.
  std::optional<runtime::Duration> statement_timeout = {};
  std::optional<runtime::Duration> lock_timeout = {};
  std::optional<runtime::Duration> idle_session_timeout = {};
  std::optional<runtime::Duration> idle_in_transaction_timeout = {};
  std::optional<runtime::Duration> log_min_duration = {};
  std::optional<runtime::Duration> read_staleness = {};
  std::optional<runtime::Duration> max_staleness = {};
  std::optional<runtime::Timestamp> read_timestamp = {};

  runtime::Keepalive keepalive = {};

  runtime::Priority priority = runtime::Priority::kShort;
  std::optional<runtime::Duration> queue_timeout = {};
};

// Returns the error 42704.
absl::Status UnknownSetting(absl::string_view name);

// Adds a warning if the value asks for something that a user may rely on and does not get.
void WarnOfSetting(absl::string_view name, absl::string_view value,
                   std::vector<ErrorReport>* notices);

// Whether the setting says at which time snapshots read. `name` is in lower case.
bool IsReadTimeSetting(absl::string_view name);

// Where a value comes from, in rising order of precedence.
enum class SettingSource : uint8_t {
  kDefault,
  kGlobal,  // ALTER ROLE ALL SET.
  kDatabase,
  kUser,
  kDatabaseUser,
  kClient,  // The startup message.
  kSession,
};

class Settings {
 private:
  struct Values {
    std::vector<std::string> known;  // One value per entry of SettingDefinitions().
    std::map<std::string, std::string, std::less<>> made_up;
    std::map<std::string, SettingSource, std::less<>> sources;  // By name in lower case.
    SettingEffects effects;
  };
  using ValuesPtr = std::shared_ptr<const Values>;

 public:
  Settings();

  // If `values` is nullopt, restores the value from the start of the session.
  absl::Status Set(absl::string_view name, const std::optional<std::vector<std::string>>& values,
                   bool local);
  // Leaves the session user and the current user as they are.
  void ResetAll();
  // Sets is_superuser, which follows the current user.
  void ShowSuperuser(bool superuser, bool local);
  // Sets a value that the session starts with, and that RESET restores. A value from a source of
  // higher precedence stays. No transaction may be open.
  absl::Status SetInitial(absl::string_view name, const std::string& value, SettingSource source);
  // Sets a read-only setting, such as the session's user, before any other is set.
  void Fix(absl::string_view name, const std::string& value);
  // Lowers isochron.priority to at most `limit`, and refuses a higher one from now on.
  void LimitPriority(const std::string& limit);

  std::optional<std::string> Get(absl::string_view name) const;
  const SettingEffects& effects() const { return current_->effects; }
  // One predefined setting. All() lists them in order of name.
  struct Line {
    absl::string_view name;
    std::string value;
    absl::string_view description;
    std::string reset_value;
    SettingSource source;
  };
  std::vector<Line> All() const;
  // The settings that the application has named itself, such as "app.tenant".
  const auto& made_up() const { return current_->made_up; }

  // The values in effect that differ from the built-in ones, for a session on another node.
  using Exported = std::vector<std::pair<std::string, std::string>>;
  Exported Export() const;
  // Replaces all values by a result of Export(). Fails with 42704 for a setting of another release.
  absl::Status Import(const Exported& exported);

  // The settings as of a savepoint or the start of a transaction.
  class Mark {
    friend class Settings;
    ValuesPtr current_;
    ValuesPtr session_;
  };
  Mark Save() const;
  void RollBackTo(const Mark& mark);
  // Whether all values are as at `mark`, both those in effect and those that a commit leaves.
  bool AreAsAt(const Mark& mark) const;
  // A quicker test, of the values in effect. It may be false although they are the same again.
  bool AreUntouchedSince(const Mark& mark) const { return current_ == mark.current_; }
  // Gives these settings the values that they had at `mark`, unless a plain SET has changed them.
  void Restore(const std::vector<std::string>& names, const Mark& mark);
  // Discards the values of SET LOCAL.
  void Commit() { current_ = session_; }

  // Returns all reported settings at the first call, and later only those that changed.
  std::vector<std::pair<std::string, std::string>> TakeChanges();

 private:
  static absl::Status Change(Values* values, absl::string_view name,
                             const std::optional<std::vector<std::string>>& to,
                             const Values& reset);
  static SettingSource SourceOf(const Values& values, absl::string_view name);

  ValuesPtr founding_;
  ValuesPtr session_;  // The values that remain after a commit.
  ValuesPtr current_;  // The values in effect, including SET LOCAL.
  ValuesPtr told_;     // The values last reported to the client; null at first.
};

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_SETTINGS_SETTINGS_H_

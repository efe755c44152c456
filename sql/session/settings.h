// Settings: what SET has chosen in one session.
//
// Transactions:  what a transaction has set is taken back when it is rolled back, also to a savepoint.
//                SET LOCAL ends with the transaction in any case.
// Names:         those of setting_table.h, and any "prefix.name" that a client makes up. Unknown ones are
//                42704.
#ifndef SQL_SESSION_SETTINGS_H_
#define SQL_SESSION_SETTINGS_H_

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "runtime/time.h"
#include "sql/types/time_zone.h"

namespace sql {

// What the session itself has to do with them.
struct SettingEffects {
  TimeZone time_zone = {};
  std::string application_name = {};
  std::vector<std::string> search_path = {};
  bool send_notices = true;  // client_min_messages
  bool send_warnings = true;
  bool bytea_escape = false;
  int extra_float_digits = 1;
  bool read_only = false;  // default_transaction_read_only
  bool keep_timeline = false;
  // None: there is no bound.
  std::optional<runtime::Duration> statement_timeout = {};
  std::optional<runtime::Duration> lock_timeout = {};
  std::optional<runtime::Duration> idle_session_timeout = {};
  std::optional<runtime::Duration> idle_in_transaction_timeout = {};
  std::optional<runtime::Duration> read_staleness = {};
  std::optional<runtime::Timestamp> read_timestamp = {};
};

class Settings {
 private:
  struct Values {
    std::vector<std::string> known;  // By their number in the table.
    std::map<std::string, std::string, std::less<>> made_up;
    SettingEffects effects;
  };
  using ValuesPtr = std::shared_ptr<const Values>;

 public:
  Settings();

  // `values` none: back to what it was when the session began.
  absl::Status Set(absl::string_view name, const std::optional<std::vector<std::string>>& values,
                   bool local);
  void ResetAll();
  // What is set from now on is the session's beginning no more.
  void Founded();
  // What cannot be set, such as who has logged in. No transaction takes it back.
  void Fix(absl::string_view name, const std::string& value);

  std::optional<std::string> Get(absl::string_view name) const;
  const SettingEffects& effects() const { return current_->effects; }
  // Those of the table, by name; with their descriptions.
  struct Line {
    absl::string_view name;
    std::string value;
    absl::string_view description;
    std::string reset_value;
  };
  std::vector<Line> All() const;

  // A savepoint; the first one of a transaction is its beginning.
  class Mark {
    friend class Settings;
    ValuesPtr current;
    ValuesPtr session;
  };
  Mark Save() const;
  void RollBackTo(const Mark& mark);
  // Ends what was LOCAL.
  void Commit() { current_ = session_; }

  // Those that clients are told of: all at first, then those that have changed.
  std::vector<std::pair<std::string, std::string>> TakeChanges();

 private:
  static absl::Status Change(Values* values, absl::string_view name,
                             const std::optional<std::vector<std::string>>& to,
                             const Values& reset);

  ValuesPtr founding_;
  ValuesPtr session_;  // What holds after this transaction.
  ValuesPtr current_;  // With what is LOCAL.
  ValuesPtr told_;     // What the client knows; null: nothing yet.
};

}  // namespace sql

#endif  // SQL_SESSION_SETTINGS_H_

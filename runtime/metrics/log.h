// Log: structured log lines, each with a severity, an event name and fields.
//
//   world.log().Write(Severity::kWarning, "truetime.state", {{"state", "holdover"}});
//
// The real world writes them to standard error or a file, the simulated world to the event trace.
#ifndef RUNTIME_METRICS_LOG_H_
#define RUNTIME_METRICS_LOG_H_

#include <concepts>
#include <initializer_list>
#include <string>

#include "absl/strings/string_view.h"

namespace runtime {

enum class Severity { kDebug, kInfo, kWarning, kError };

// Returns "debug", "info", "warning" or "error".
absl::string_view SeverityName(Severity severity);

// One field of a log line, its value as text.
struct LogField {
  LogField(absl::string_view field_name, absl::string_view text);
  LogField(absl::string_view field_name, const char* text);
  LogField(absl::string_view field_name, const std::string& text);
  LogField(absl::string_view field_name, double number);
  LogField(absl::string_view field_name, bool flag);
  template <std::integral Number>
  LogField(absl::string_view field_name, Number number)
      : name(field_name), value(std::to_string(number)) {}

  absl::string_view name;
  std::string value;
};

// Thread-safe.
class Log {
 public:
  virtual ~Log() = default;

  // `event` is a stable dotted name ("network.connected"), for people to grep and programs to
  // match.
  virtual void Write(Severity severity, absl::string_view event,
                     std::initializer_list<LogField> fields) = 0;
};

// Formats a line as `severity event name=value name="two words"`, without a timestamp or newline.
std::string FormatLogLine(Severity severity, absl::string_view event,
                          std::initializer_list<LogField> fields);
// Appends a blank and one field in that form.
void AppendLogField(const LogField& field, std::string* line);

}  // namespace runtime

#endif  // RUNTIME_METRICS_LOG_H_

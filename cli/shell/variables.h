// Variables: the shell's variables, as in psql. Those with capital names control the shell.
#ifndef CLI_SHELL_VARIABLES_H_
#define CLI_SHELL_VARIABLES_H_

#include <map>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace cli {

// Reads on, off, true, false, yes, no, 1, 0 or a unique prefix. The error names `what`.
absl::StatusOr<bool> ParseSwitch(absl::string_view text, absl::string_view what);

// A use of a variable: :name, :'name', :"name" or :{?name}.
struct VariableUse {
  size_t length;  // The bytes that the use takes in the input.
  std::string name;
  std::string value;  // With the quotes that the form adds.
  bool plain;         // The form is :name.
};

class Variables {
 public:
  Variables();

  // Fails for a bad name, for a bad value of a control variable, and for those of psql's control
  // variables that this shell lacks.
  absl::Status Set(const std::string& name, std::string value);
  // A control variable returns to psql's default.
  void Unset(const std::string& name);

  // Returns "" if the variable is not set.
  std::string Get(const std::string& name) const;
  bool IsOn(const std::string& name) const { return Get(name) == "on"; }
  // Whether the variable controls the shell.
  static bool IsControl(absl::string_view name);
  const std::map<std::string, std::string>& all() const { return values_; }

  // Reads the use at the start of `text`. Returns nullopt if there is none, or if it needs the
  // value of a variable that is not set.
  std::optional<VariableUse> UseAt(absl::string_view text) const;

 private:
  std::map<std::string, std::string> values_;
};

}  // namespace cli

#endif  // CLI_SHELL_VARIABLES_H_

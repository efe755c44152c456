// PrintOptions: how results are printed, and the names that \pset has for it.
#ifndef CLI_SHELL_PRINT_OPTIONS_H_
#define CLI_SHELL_PRINT_OPTIONS_H_

#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cli/terminal/result_table.h"

namespace cli {

struct PrintOptions {
  enum class Pager : uint8_t { kOff, kOn, kAlways };

  TableStyle style;
  Pager pager = Pager::kOn;  // Applies to interactive use only.

  // Without a value, a switch is toggled, the title is removed, and other options stay. Returns a
  // sentence about the option's new state.
  absl::StatusOr<std::string> Set(const std::string& name, const std::optional<std::string>& value);
  // Takes "name=value" or "name".
  absl::Status Assign(const std::string& assignment);
  // Returns a line for each option.
  std::string List() const;
};

}  // namespace cli

#endif  // CLI_SHELL_PRINT_OPTIONS_H_

// Names the step of an experiment in its error.
#ifndef CLI_PAPER_STEP_H_
#define CLI_PAPER_STEP_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace cli {

// Puts `step` before the message of an error, and the detail of an SQL error after it. The code
// stays. Calls can be nested.
absl::Status InStep(const std::string& step, const absl::Status& status);

template <typename Value>
absl::StatusOr<Value> InStep(const std::string& step, absl::StatusOr<Value> result) {
  if (result.ok()) return result;
  return InStep(step, result.status());
}

}  // namespace cli

#endif  // CLI_PAPER_STEP_H_

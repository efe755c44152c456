// Reads and writes histories in the text formats of Jepsen and Elle.
#ifndef WORKLOAD_CHECKER_HISTORY_FORMAT_H_
#define WORKLOAD_CHECKER_HISTORY_FORMAT_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "workload/checker/history.h"

namespace checker {

enum class HistoryFormat : uint8_t {
  kAuto,  // Detected from the first field name: a string means JSON, a keyword EDN.
  kEdn,
  kJson,
};

// Parses a history. Returns InvalidArgument, with the line and column, if the text is invalid.
absl::StatusOr<History> ReadHistory(absl::string_view text, HistoryFormat format);

// Writes one event per line, in a form that ReadHistory() reads back unchanged. kAuto writes EDN.
std::string WriteHistory(const History& history, HistoryFormat format);

}  // namespace checker

#endif  // WORKLOAD_CHECKER_HISTORY_FORMAT_H_

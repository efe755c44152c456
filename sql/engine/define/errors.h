// Shorthand for the many error messages of schema changes.
#ifndef SQL_ENGINE_DEFINE_ERRORS_H_
#define SQL_ENGINE_DEFINE_ERRORS_H_

#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "sql/engine/types/error.h"

namespace sql::define {

inline std::string Quoted(absl::string_view name) { return absl::StrCat("\"", name, "\""); }

// Returns an SQL error whose message is the concatenation of `pieces`.
template <typename... Pieces>
absl::Status Error(const char* state, const Pieces&... pieces) {
  return SqlError(state, absl::StrCat(pieces...));
}

// Makes an error's position relative to the statement, in which the failed text starts at `start`.
// With -1 it removes the position.
inline absl::Status Relocated(const absl::Status& error, int start) {
  ErrorReport report = ReportOf(error);
  report.position = start < 0 || report.position < 0 ? -1 : report.position + start;
  return SqlError(std::move(report));
}

}  // namespace sql::define

#endif  // SQL_ENGINE_DEFINE_ERRORS_H_

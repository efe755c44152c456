#include "sql/engine/commands/interpreter/raise.h"

#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/commands/plpgsql/conditions.h"
#include "sql/engine/types/value_limit.h"

namespace sql::plpgsql {
namespace {

bool NamesExtraCheck(const Frame& frame, absl::string_view setting, absl::string_view check) {
  const auto found = frame.settings().made_up().find(setting);
  if (found == frame.settings().made_up().end()) return false;
  for (absl::string_view word : absl::StrSplit(found->second, ',')) {
    word = absl::StripAsciiWhitespace(word);
    if (absl::EqualsIgnoreCase(word, check) || absl::EqualsIgnoreCase(word, "all")) return true;
  }
  return false;
}

}  // namespace

absl::StatusOr<ErrorReport> RaisedReport(const Raise& raise, const Variables& variables) {
  ErrorReport report = raise.report;
  bool has_message = !raise.format.empty();
  for (size_t i = 0; i < raise.format.size(); ++i) {
    std::string argument;
    if (i < raise.arguments.size()) {
      const Slot slot = raise.arguments[i];
      argument = variables.value(slot).is_null() ? "<NULL>" : variables.Text(slot);
    }
    RETURN_IF_ERROR(AppendLimited(&report.message, {raise.format[i], argument}));
  }
  std::string condition;
  for (const auto& [field, slot] : raise.options) {
    if (variables.value(slot).is_null()) {
      if (raise.ignores_null_options) continue;
      return SqlError(sqlstate::kNullNotAllowed, "RAISE statement option cannot be null");
    }
    report.*field = variables.Text(slot);
    has_message |= field == &ErrorReport::message;
    if (field != &ErrorReport::sqlstate) continue;
    condition = report.sqlstate;
    if (IsSqlstate(condition)) continue;
    ASSIGN_OR_RETURN(const std::vector<std::string> states, SqlstatesNamed(condition));
    report.sqlstate = states.front();
  }
  if (report.sqlstate.empty() || report.sqlstate == sqlstate::kSuccessfulCompletion) {
    report.sqlstate = report.severity.empty()        ? kRaiseException
                      : report.severity == "WARNING" ? sqlstate::kWarning
                                                     : sqlstate::kSuccessfulCompletion;
  }
  if (!has_message && report.message.empty()) {
    report.message = condition.empty() ? report.sqlstate : condition;
  }
  return report;
}

bool ReachesClient(const std::string& severity, const Frame& frame) {
  if (severity == "INFO") return true;
  const std::string lowest = frame.Setting("client_min_messages").value_or("");
  for (const char* const level : {"error", "warning", "notice", "info", "log"}) {
    if (absl::EqualsIgnoreCase(severity, level)) return true;
    if (lowest == level) return false;
  }
  return true;
}

absl::Status SendNotice(const Frame& frame, ErrorReport notice) {
  size_t& bytes = frame.session().notice_bytes;
  if (frame.notices().empty()) bytes = 0;
  bytes += sizeof(notice) + notice.message.size() + notice.detail.size() + notice.hint.size() +
           notice.context.size();
  if (bytes > kValueBytesMax) {
    return SqlError({.sqlstate = sqlstate::kOutOfMemory,
                     .message = "out of memory",
                     .detail = absl::StrCat("The notices of one statement need more than ",
                                            kValueBytesMax, " bytes.")});
  }
  frame.notices().push_back(std::move(notice));
  return absl::OkStatus();
}

bool IsCatchable(const absl::Status& error, const Frame& frame) {
  using Code = absl::StatusCode;
  for (const Code code :
       {Code::kAborted, Code::kUnknown, Code::kCancelled, Code::kDeadlineExceeded,
        Code::kUnavailable, Code::kOutOfRange, Code::kDataLoss, Code::kInternal}) {
    if (error.code() == code) return false;
  }
  // Transact() answers this error by starting again with a transaction that can write.
  const bool needs_to_write = absl::IsFailedPrecondition(error) &&
                              HasState(error, sqlstate::kReadOnlyTransaction) &&
                              !frame.session().read_only();
  return !needs_to_write && !runtime::Interrupted();
}

bool IsSettingOn(const Frame& frame, const char* name, bool unset) {
  const std::string value = frame.Setting(name).value_or("");
  if (absl::EqualsIgnoreCase(value, "on")) return true;
  if (absl::EqualsIgnoreCase(value, "off")) return false;
  bool on = unset;
  return absl::SimpleAtob(value, &on) ? on : unset;
}

bool IsExtraCheckOn(const Frame& frame, absl::string_view check) {
  return NamesExtraCheck(frame, "plpgsql.extra_errors", check) ||
         NamesExtraCheck(frame, "plpgsql.extra_warnings", check);
}

absl::Status ReportExtraCheck(const Frame& frame, absl::string_view check, ErrorReport found) {
  if (NamesExtraCheck(frame, "plpgsql.extra_errors", check)) return SqlError(std::move(found));
  if (!IsExtraCheckOn(frame, check) || !ReachesClient("WARNING", frame)) return absl::OkStatus();
  // A loop can give a warning in each round, and that must not make the statement fail.
  constexpr size_t kWarningBytesMax = 32 << 20;
  constexpr char kOmission[] = "further warnings of plpgsql.extra_warnings are not sent";
  const std::vector<ErrorReport>& sent = frame.notices();
  if (!sent.empty() && frame.session().notice_bytes > kWarningBytesMax) {
    size_t& position = frame.session().omission_notice;
    if (position < sent.size() && sent[position].message == kOmission) return absl::OkStatus();
    position = sent.size();
    found = {.sqlstate = sqlstate::kWarning,
             .message = kOmission,
             .detail = absl::StrCat("The notices of the statement take more than ",
                                    kWarningBytesMax, " bytes.")};
  }
  found.severity = "WARNING";
  return SendNotice(frame, std::move(found));
}

absl::Status CheckFieldCount(const Frame& frame, size_t sources, size_t targets) {
  constexpr char kCheck[] = "strict_multi_assignment";
  if (sources == targets || !IsExtraCheckOn(frame, kCheck)) return absl::OkStatus();
  const bool fails = NamesExtraCheck(frame, "plpgsql.extra_errors", kCheck);
  return ReportExtraCheck(
      frame, kCheck,
      {sqlstate::kDatatypeMismatch,
       "number of source and target fields in assignment does not match",
       absl::StrCat(kCheck, " check of extra_", fails ? "errors" : "warnings", " is active."),
       "Make sure the query returns the exact list of columns."});
}

}  // namespace sql::plpgsql

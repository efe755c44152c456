#include "sql/engine/frame/past_reads.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/str_cat.h"
#include "sql/engine/frame/transaction/sql_transaction.h"
#include "sql/engine/plan/binding.h"
#include "sql/engine/plan/write/routine_reach.h"

namespace sql {

namespace {

constexpr std::string_view kWhyThePresent =
    "The setting applies only to a read-only transaction, from its first query on.";

// Returns the name of the setting that asks for a time in the past, or null.
const char* SettingOfPast(const Frame& frame) {
  const SettingEffects& effects = frame.settings().effects();
  if (effects.read_staleness.has_value()) return "isochron.read_staleness";
  return effects.read_timestamp.has_value() ? "isochron.read_timestamp" : nullptr;
}

}  // namespace

bool CallsWriter(const PlannedStatement& plan, const Frame& frame) {
  if ((plan.traits & kWritesRows) == 0) return false;
  const auto may_write = [](const Function* called) { return called->Has(kWritesRows); };
  // The plan does not list the routines behind operators and casts.
  if (SettingOfPast(frame) == nullptr || std::ranges::none_of(plan.called, may_write)) return true;
  Binding binding(frame.catalog(), {});
  return std::ranges::any_of(plan.called, [&binding](const Function* called) {
    return called->routine != nullptr ? ReachOf(*called->routine, &binding).writes
                                      : DoesMoreThanRead(*called);
  });
}

void NoteReadOfPresent(const PlannedStatement& plan, const Frame& frame) {
  const char* const setting = SettingOfPast(frame);
  if (setting == nullptr || frame.transaction()->read_time().is_past()) return;
  if (plan.relations.empty() && (plan.traits & kReadsRows) == 0) return;
  std::vector<ErrorReport>& notices = frame.notices();
  if (std::ranges::any_of(notices, IsNoteOfPresent)) return;
  if (notices.empty()) frame.session().notice_bytes = 0;  // RAISE counts from the first notice.
  notices.push_back(
      {.sqlstate = "00000",
       .message = absl::StrCat("the statement sees the present, although ", setting, " is set"),
       .detail = std::string(kWhyThePresent),
       .hint = "To read the past, start with BEGIN READ ONLY."});
}

bool IsNoteOfPresent(const ErrorReport& notice) { return notice.detail == kWhyThePresent; }

}  // namespace sql

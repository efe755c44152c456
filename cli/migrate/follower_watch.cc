#include "cli/migrate/follower_watch.h"

#include <vector>

#include "absl/strings/str_cat.h"
#include "cli/migrate/failing_change.h"
#include "cli/migrate/schema_copy.h"
#include "cli/terminal/progress_line.h"
#include "cli/terminal/stopwatch.h"
#include "runtime/base/status_macros.h"

namespace cli {

namespace {

constexpr int kWatchMilliseconds = 100;
constexpr double kSecondsWithoutWritesMax = 30;
constexpr double kSecondsWithoutProgressMax = 600;
// Isochron tries again every three seconds, so an error that is mended has gone by then.
constexpr double kSecondsOfConflictMax = 5;
constexpr double kSecondsOfOtherErrorMax = 10;
// PostgreSQL starts a worker again after five seconds, which first confirms all that it has.
constexpr double kSecondsUntilSearch = 7;
constexpr double kSecondsWithoutWorkerMax = 20;

constexpr char kRemedyOfWayBack[] = "; mend that, or go back with --go-back --copy";

}  // namespace

void FollowerWatch::TellOnce(const std::string& text) {
  if (std::exchange(told_, text) != text) TellOfMove(text);
}

absl::Status FollowerWatch::CheckIsochron(double seconds) {
  ASSIGN_OR_RETURN(const TextRows rows,
                   isochron_.Rows("SELECT state, error, conflict_lsn FROM isochron.subscriptions "
                                  "WHERE name = " +
                                  QuotedText(name_)));
  if (rows.empty()) return absl::FailedPreconditionError("the subscription " + name_ + " is gone");
  const std::string& state = rows[0][0];
  if (state == "copying" || state == "following" || seconds < last_healthy_)
    last_healthy_ = seconds;
  if (state == "copying" || state == "following") return absl::OkStatus();
  const std::string trouble =
      state == "failing" ? rows[0][1] : absl::StrCat("the subscription ", name_, " is ", state);
  TellOnce("Isochron does not follow: " + trouble);
  const double limit = rows[0][2].empty() ? kSecondsOfOtherErrorMax : kSecondsOfConflictMax;
  if (seconds - last_healthy_ < limit) return absl::OkStatus();
  return absl::FailedPreconditionError("Isochron is stuck: " + trouble);
}

absl::Status FollowerWatch::CheckPostgresql(double seconds) {
  has_searched_ &= seconds >= kSecondsUntilSearch;
  ASSIGN_OR_RETURN(const TextRows rows, postgresql_.Rows(absl::StrCat(R"(
      SELECT subenabled, pid, array_to_string(pg_blocking_pids(pid), ', ')
      FROM pg_subscription s LEFT JOIN pg_stat_subscription ON subid = s.oid AND relid IS NULL
      WHERE s.subname = )",
                                                                      QuotedText(name_))));
  if (rows.empty() || rows[0][0] != "t") {
    return absl::FailedPreconditionError(
        absl::StrCat("the subscription ", name_, " in PostgreSQL is ",
                     rows.empty() ? "gone" : "disabled", kRemedyOfWayBack));
  }
  const bool has_worker = !rows[0][1].empty();
  if (!rows[0][2].empty() && seconds > 1)
    TellOnce("PostgreSQL's subscription waits for a lock of process " + rows[0][2] + ".");
  if (has_worker || seconds < kSecondsUntilSearch) return absl::OkStatus();
  if (!std::exchange(has_searched_, true)) {
    const absl::StatusOr<std::string> fault = FindFailingChange(isochron_, postgresql_, name_);
    if (!fault.ok())
      TellOnce(absl::StrCat("Cannot look for a conflict: ", fault.status().message()));
    if (fault.ok() && !fault->empty())
      return absl::FailedPreconditionError("PostgreSQL is stuck: " + *fault + kRemedyOfWayBack);
    TellOnce("PostgreSQL's subscription does not run.");
  }
  if (seconds < kSecondsWithoutWorkerMax) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("PostgreSQL is stuck, and only its log says why", kRemedyOfWayBack));
}

absl::Status FollowerWatch::AwaitFirstCopy() {
  const std::string query =
      "SELECT tables - tables_ready FROM isochron.subscriptions WHERE name = " + QuotedText(name_);
  ProgressLine progress;
  const Stopwatch watch;
  for (;; PauseMove(5 * kWatchMilliseconds)) {
    ASSIGN_OR_RETURN(const std::string left, isochron_.Value(query));
    if (left == "0") return absl::OkStatus();
    progress.Erase();
    RETURN_IF_ERROR(CheckIsochron(watch.milliseconds() / 1000));
    progress.Show("copying; tables left: " + left);
  }
}

absl::Status FollowerWatch::AwaitPosition(const std::string& lsn, bool writes_wait) {
  const std::string query = absl::StrCat(
      "SELECT pg_wal_lsn_diff(", QuotedText(lsn), ", confirmed_flush_lsn), wal_status ",
      "FROM pg_replication_slots WHERE slot_name = ", QuotedText(name_));
  ProgressLine progress;
  const Stopwatch watch;
  std::string before;
  for (double advanced = 0;; PauseMove(kWatchMilliseconds)) {
    ASSIGN_OR_RETURN(const TextRows slots, leader().Rows(query));
    if (slots.empty() || slots[0][1] == "lost") {
      return absl::FailedPreconditionError(absl::StrCat(
          "the slot ", name_, " is lost, and with it some changes; ",
          isochron_follows_ ? "give the move up with --end, drop the copy, and move again"
                            : "go back with --go-back --copy"));
    }
    const std::string& behind = slots[0][0];
    if (behind == "0" || behind.starts_with('-')) return absl::OkStatus();
    const double now = watch.milliseconds() / 1000;
    if (behind != std::exchange(before, behind)) advanced = now;
    RETURN_IF_ERROR(isochron_follows_ ? CheckIsochron(now - advanced)
                                      : CheckPostgresql(now - advanced));
    if (writes_wait ? now > kSecondsWithoutWritesMax : now - advanced > kSecondsWithoutProgressMax)
      return absl::FailedPreconditionError("the subscription " + name_ + " does not catch up");
    progress.Show("catching up");
  }
}

absl::Status FollowerWatch::AwaitPresent(bool writes_wait) {
  ASSIGN_OR_RETURN(const std::string present, leader().Value("SELECT pg_current_wal_lsn()"));
  return AwaitPosition(present, writes_wait);
}

absl::Status DropFollowing(Side* follower, Side* leader, const std::string& name) {
  ASSIGN_OR_RETURN(const bool is_subscribed, follower->HasSubscription(name));
  if (!is_subscribed) return absl::OkStatus();
  ASSIGN_OR_RETURN(
      const std::string has_slot,
      leader->Value("SELECT true FROM pg_replication_slots WHERE slot_name = " + QuotedText(name)));
  if (has_slot.empty()) {
    RETURN_IF_ERROR(follower->Run("ALTER SUBSCRIPTION " + name + " DISABLE"));
    RETURN_IF_ERROR(follower->Run("ALTER SUBSCRIPTION " + name + " SET (slot_name = NONE)"));
  }
  return follower->Run("DROP SUBSCRIPTION " + name);
}

}  // namespace cli

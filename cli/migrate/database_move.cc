#include "cli/migrate/database_move.h"

#include <algorithm>
#include <cstdio>
#include <optional>
#include <set>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "cli/common/printable.h"
#include "cli/migrate/contents.h"
#include "cli/migrate/differences.h"
#include "cli/migrate/inventory.h"
#include "cli/migrate/late_writes.h"
#include "cli/migrate/moved_results.h"
#include "cli/migrate/schema_copy.h"
#include "cli/migrate/source_check.h"
#include "cli/migrate/write_guard.h"
#include "cli/terminal/progress_line.h"
#include "runtime/base/status_macros.h"

namespace cli {

namespace {

using Goal = MoveOptions::Goal;

// The comment on a move's publication in Isochron is one of these stages. The first is followed by
// the schema's fingerprint. In the second and the last, neither side is writable.
constexpr char kStageFollowing[] = "Isochron follows PostgreSQL, whose schema is ";
constexpr char kStageCuttingOver[] = "Isochron has all data";
constexpr char kStageWayBack[] = "PostgreSQL follows Isochron";
constexpr char kStageGoingBack[] = "PostgreSQL has all data";

// From this release on, a subscription changes a table as its owner, whom policies may hold back.
constexpr int kReleaseThatAppliesAsOwner = 16;
// From this release on, a standby can keep a copy of a slot.
constexpr int kReleaseWithFailoverSlots = 17;

constexpr int kPollMilliseconds = 100;
// The number of polls for which the writes stay stopped while the other side catches up.
constexpr int kPollsWithoutWritesMax = 300;
constexpr int kPollsWithoutProgressMax = 6000;
constexpr char kBeginSnapshot[] = "BEGIN ISOLATION LEVEL REPEATABLE READ, READ ONLY";

void Tell(const std::string& text) {
  absl::PrintF("%s\n", Printable(text));
  std::fflush(stdout);
}

// Returns a new session whose block has taken its snapshot.
absl::StatusOr<Side> SnapshotOfSide(const Side& side, const std::vector<MovedTable>& tables) {
  ASSIGN_OR_RETURN(Side session, side.NewSession());
  RETURN_IF_ERROR(session.Run(kBeginSnapshot));
  const std::string any = tables.empty() ? "pg_largeobject_metadata" : tables[0].name;
  // The rollback frees the table's lock, for which ResumeWrites() would wait.
  RETURN_IF_ERROR(
      session.Run(absl::StrCat("SAVEPOINT s; SELECT FROM ", any, " LIMIT 1; ROLLBACK TO s")));
  return session;
}

// Takes a lock for the session, because a second command could resume the writes that this one has
// stopped. The session of a command that has ended may hold the lock a little longer.
absl::Status ExcludeOtherMoves(Side* source) {
  constexpr int kTriesMax = 10;
  for (int tries = 0; tries < kTriesMax; ++tries) {
    ASSIGN_OR_RETURN(const std::string is_alone,
                     source->Value("SELECT pg_try_advisory_lock(hashtext('isochron migrate'), 0)"));
    if (is_alone == "t") return absl::OkStatus();
    PauseMove(kPollMilliseconds);
  }
  ASSIGN_OR_RETURN(const std::string holder, source->Value(R"(
      SELECT '; if it has died, run pg_terminate_backend(' || pid || ') in PostgreSQL'
      FROM pg_locks JOIN pg_database d ON d.oid = database
      WHERE datname = current_database() AND locktype = 'advisory' AND granted
      AND classid = hashtext('isochron migrate')::oid AND objid = 0)"));
  return absl::FailedPreconditionError("another isochron migrate is at work on this database" +
                                       holder);
}

class DatabaseMove {
 public:
  DatabaseMove(Side* source, Side* cluster, const MoveOptions& options)
      : source_(*source), cluster_(*cluster), options_(options) {}

  // Works towards the goal from the stored stage.
  absl::Status Advance();
  // Compares the snapshots that were taken while neither side was writable.
  absl::Status CompareLastSnapshots();
  bool IsBetweenSides() const { return stage_ == kStageCuttingOver || stage_ == kStageGoingBack; }

 private:
  absl::Status ReadStage();
  std::string SetStage(const std::string& stage) const {
    return absl::StrCat("COMMENT ON PUBLICATION ", name_, " IS ", QuotedText(stage));
  }
  absl::StatusOr<bool> IsSubscribed(Side* side) const;
  // Returns the statement with which PostgreSQL follows Isochron. `options` start with a comma.
  std::string CreateWayBack(const char* options) const;
  // The comment on this empty publication has the constraints that wait for the first copy.
  std::string WaitingConstraints() const { return name_ + "_constraints"; }
  absl::StatusOr<std::string> CommentOnPublication(const std::string& name);

  absl::Status Begin();
  absl::Status LoadSchema(const DumpedSchema& schema, std::vector<std::string> remarks);
  absl::Status ChooseTables(Side* from, Side* to);
  absl::Status Subscribe();
  absl::Status AwaitFirstCopy();
  absl::Status AddWaitingConstraints();
  absl::Status CopyUnpublishedTables();
  absl::Status CompareWhileWritesGoOn();
  absl::Status AwaitPosition(Side* from, const std::string& lsn, int polls_max);
  absl::Status CheckWayBack();
  absl::Status CutOver();
  absl::Status GoBack();
  // Stops the writes to `from`, gives `to` all that it lacks, and stores `stage`.
  absl::Status HandOver(Side* from, Side* to, const char* stage);
  absl::Status Drain(Side* from, Side* to);
  absl::Status FinishCutOver();
  absl::Status OpenIsochron();
  absl::Status End();

  Side& source_;
  Side& cluster_;
  const MoveOptions options_;
  std::optional<Side> target_;  // This is the moved database, once Isochron has it.
  // The name of the publications, subscriptions and slots on both sides.
  std::string name_;
  std::string stage_;
  std::vector<MovedTable> tables_;
  std::vector<std::string> outline_;  // The tables were chosen when their side had this outline.
  // These sessions hold the snapshots for CompareLastSnapshots().
  std::optional<Side> last_from_;
  std::optional<Side> last_to_;
  bool finished_ = false;  // The other side may be writable already.
};

absl::StatusOr<std::string> DatabaseMove::CommentOnPublication(const std::string& name) {
  return target_->Value(
      "SELECT obj_description(oid, 'pg_publication') FROM pg_publication WHERE pubname = " +
      QuotedText(name));
}

absl::Status DatabaseMove::ReadStage() {
  RETURN_IF_ERROR(ExcludeOtherMoves(&source_));
  // A slot's name must be unique in its cluster, and has only a few characters to choose from.
  ASSIGN_OR_RETURN(name_, cluster_.Value(absl::StrCat("SELECT 'isochron_migrate_' || left(md5(",
                                                      QuotedText(source_.database()), "), 8)")));
  ASSIGN_OR_RETURN(const std::string exists,
                   cluster_.Value("SELECT true FROM pg_database WHERE datname = " +
                                  QuotedText(source_.database())));
  target_.reset();
  stage_.clear();
  if (exists.empty()) return absl::OkStatus();
  ASSIGN_OR_RETURN(target_, cluster_.NewSession(source_.database()));
  ASSIGN_OR_RETURN(stage_, CommentOnPublication(name_));
  return absl::OkStatus();
}

absl::StatusOr<bool> DatabaseMove::IsSubscribed(Side* side) const {
  ASSIGN_OR_RETURN(
      const std::string found,
      side->Value("SELECT true FROM pg_subscription WHERE subname = " + QuotedText(name_)));
  return !found.empty();
}

absl::Status DatabaseMove::Advance() {
  RETURN_IF_ERROR(ReadStage());
  const Goal goal = options_.goal;
  if (stage_.empty() && finished_) return absl::OkStatus();
  if (stage_ != kStageGoingBack && !stage_.starts_with(kStageFollowing)) {  // PostgreSQL was left.
    ASSIGN_OR_RETURN(const LateWrites late, FindLateWrites(&source_));
    if (!late.report.empty()) Tell(late.report + ".");
    if (goal == Goal::kGoBack && stage_ == kStageWayBack) RETURN_IF_ERROR(late.CheckNoneIsLost());
  }
  if (stage_.empty() && (goal == Goal::kGoBack || goal == Goal::kEnd))
    return absl::FailedPreconditionError("no move of this database is under way");
  if (stage_.empty()) RETURN_IF_ERROR(Begin());
  if (stage_.empty()) return absl::OkStatus();
  if (stage_ == kStageGoingBack && (goal == Goal::kGoBack || goal == Goal::kEnd)) return End();
  if (stage_ == kStageCuttingOver && (goal == Goal::kCutOver || goal == Goal::kEnd))
    return FinishCutOver();
  if (goal == Goal::kEnd) return End();
  if (stage_ == kStageWayBack && goal == Goal::kGoBack) return GoBack();
  if (stage_ == kStageWayBack && finished_) return absl::OkStatus();
  if (!stage_.starts_with(kStageFollowing) || goal == Goal::kCheck || goal == Goal::kGoBack) {
    return absl::FailedPreconditionError(absl::StrCat(
        "that does not fit the move that is under way: ", stage_.substr(0, stage_.find(','))));
  }
  // An interrupted cut-over may have left the writes stopped.
  RETURN_IF_ERROR(ResumeWrites(&source_));
  RETURN_IF_ERROR(ChooseTables(&source_, &*target_));
  RETURN_IF_ERROR(Subscribe());
  RETURN_IF_ERROR(AwaitFirstCopy());
  RETURN_IF_ERROR(AddWaitingConstraints());
  RETURN_IF_ERROR(CompareWhileWritesGoOn());
  RETURN_IF_ERROR(CopyUnpublishedTables());  // A materialized view may read them.
  RETURN_IF_ERROR(RefreshMovedViews(&source_, &*target_, &*target_));
  if (goal == Goal::kCutOver) return CutOver();
  Tell("Isochron follows PostgreSQL, and is read-only. Add --cut-over to move the writes.");
  return absl::OkStatus();
}

absl::Status DatabaseMove::Begin() {
  std::vector<std::string> remarks;
  const std::string database = source_.database();
  if (target_) {
    ASSIGN_OR_RETURN(const std::string used,
                     target_->Value("SELECT true FROM pg_class WHERE oid >= 16384 UNION ALL "
                                    "SELECT true FROM pg_largeobject_metadata LIMIT 1"));
    if (!used.empty()) {
      return absl::FailedPreconditionError(
          absl::StrCat("the database \"", database, "\" exists in Isochron, and is not empty"));
    }
    remarks.emplace_back("The database exists in Isochron, and keeps its locale.");
  }
  RETURN_IF_ERROR(CheckSource(&source_, options_.goal == Goal::kCheck, &remarks));
  ASSIGN_OR_RETURN(const DumpedSchema schema, DumpSchema(&source_));
  remarks.insert(remarks.end(), schema.remarks.begin(), schema.remarks.end());
  if (absl::Status created = target_ ? absl::OkStatus() : cluster_.Run(schema.create_database);
      !created.ok()) {
    if (IsWorthAnotherTry(created)) return created;
    return absl::FailedPreconditionError(absl::StrCat("CREATE DATABASE failed: ", created.message(),
                                                      "; you may create an empty one yourself"));
  }
  absl::Status loaded = LoadSchema(schema, std::move(remarks));
  const bool keeps = loaded.ok() ? options_.goal != Goal::kCheck : IsWorthAnotherTry(loaded);
  if (!target_ && !keeps)
    loaded.Update(cluster_.Run("DROP DATABASE " + QuotedName(database) + " WITH (FORCE)"));
  RETURN_IF_ERROR(loaded);
  return ReadStage();
}

absl::Status DatabaseMove::LoadSchema(const DumpedSchema& schema,
                                      std::vector<std::string> remarks) {
  ASSIGN_OR_RETURN(Side session, cluster_.NewSession(source_.database()));
  RETURN_IF_ERROR(LeaveFormerResults(&session, options_.goal == Goal::kCheck, &remarks));
  ASSIGN_OR_RETURN(std::vector<std::string> statements, DumpRoles(&source_, &session, &remarks));
  statements.insert(statements.end(), schema.statements.begin(), schema.statements.end());
  RETURN_IF_ERROR(AskForSameVersions(&source_, &session, &statements));
  ASSIGN_OR_RETURN(const std::vector<std::string> refused, TryStatements(&session, statements));
  ASSIGN_OR_RETURN(const std::string left, ListLeftBehind(&source_, &session));
  for (const std::string& remark : remarks) Tell(remark);
  for (const std::string& refusal : refused) Tell("Refused: " + refusal);
  if (!left.empty()) Tell("These cannot move: " + left + ".");
  const bool is_whole = refused.empty() && left.empty();
  if (is_whole) Tell("Isochron accepts all of the roles and the schema.");
  const bool stops = !is_whole && !options_.skip_refused;
  if (stops || options_.goal == Goal::kCheck) RETURN_IF_ERROR(session.Run("ROLLBACK"));
  if (stops) {
    const std::string cause = refused.empty()
                                  ? "neither the dump nor a script creates these objects"
                                  : absl::StrCat("Isochron refuses ", refused.size(), " of ",
                                                 statements.size(), " statements");
    return absl::FailedPreconditionError(absl::StrCat("nothing has changed, because ", cause,
                                                      "; --skip-refused moves all the rest"));
  }
  if (options_.goal == Goal::kCheck) return absl::OkStatus();
  ASSIGN_OR_RETURN(const std::string waiting, TakeUncheckedConstraints(&session));
  if (!waiting.empty()) {
    RETURN_IF_ERROR(session.Run(absl::StrCat("CREATE PUBLICATION ", WaitingConstraints(),
                                             "; COMMENT ON PUBLICATION ", WaitingConstraints(),
                                             " IS ", QuotedText(waiting))));
  }
  return session.Run(absl::StrCat("CREATE PUBLICATION ", name_, " FOR ALL TABLES;",
                                  SetStage(kStageFollowing + schema.fingerprint),
                                  "; ALTER DATABASE ", QuotedName(session.database()),
                                  " SET default_transaction_read_only = on; COMMIT"));
}

absl::Status DatabaseMove::ChooseTables(Side* from, Side* to) {
  ASSIGN_OR_RETURN(outline_, OutlineOfSide(from));
  std::vector<std::string> missing;
  for (const char kind : {'r', 'S'}) {
    ASSIGN_OR_RETURN(const std::vector<std::string> theirs, ListRelations(to, kind));
    const std::set<std::string> present(theirs.begin(), theirs.end());
    ASSIGN_OR_RETURN(const std::vector<std::string> wanted, ListRelations(from, kind));
    for (const std::string& name : wanted) {
      if (!present.contains(name)) missing.push_back(name);
    }
  }
  ASSIGN_OR_RETURN(tables_, ListMovedTables(from));
  std::erase_if(tables_, [&missing](const MovedTable& table) {
    return std::ranges::count(missing, table.name) > 0;
  });
  if (missing.empty()) return absl::OkStatus();
  const std::string names = absl::StrJoin(missing, ", ");
  if (!options_.skip_refused) {
    return absl::FailedPreconditionError(absl::StrCat(to->client().address(), " lacks ", names,
                                                      "; create them, or add --skip-refused"));
  }
  Tell("These tables and sequences do not move: " + names + ".");
  return absl::OkStatus();
}

absl::Status DatabaseMove::Subscribe() {
  RETURN_IF_ERROR(PublishMovedTables(tables_, name_, &source_));
  RETURN_IF_ERROR(RemoveRowsOfScripts(tables_, name_, &*target_));
  ASSIGN_OR_RETURN(const bool subscribed, IsSubscribed(&*target_));
  if (subscribed) {
    RETURN_IF_ERROR(target_->Run("ALTER SUBSCRIPTION " + name_ + " SET (until_lsn = NONE)"));
    return target_->Run("ALTER SUBSCRIPTION " + name_ + " REFRESH PUBLICATION");
  }
  // A node that died in CREATE SUBSCRIPTION may have left the slot.
  RETURN_IF_ERROR(
      source_.Run("SELECT pg_drop_replication_slot(slot_name) FROM "
                  "pg_replication_slots WHERE slot_name = " +
                  QuotedText(name_)));
  return target_->Run(
      absl::StrCat("CREATE SUBSCRIPTION ", name_, " CONNECTION ",
                   QuotedText(source_.ConnectionString()), " PUBLICATION ", name_,
                   source_.release() >= kReleaseWithFailoverSlots ? " WITH (failover)" : ""));
}

absl::Status DatabaseMove::AwaitFirstCopy() {
  const std::string query =
      absl::StrCat("SELECT count(*), (SELECT max(error) FROM isochron.subscriptions WHERE name = ",
                   QuotedText(name_),
                   ") FROM pg_subscription_rel r JOIN pg_subscription s ON s.oid = r.srsubid "
                   "WHERE srsubstate <> 'r' AND subname = ",
                   QuotedText(name_));
  ProgressLine progress;
  for (std::string told;; PauseMove(5 * kPollMilliseconds)) {
    ASSIGN_OR_RETURN(const TextRows rows, target_->Rows(query));
    if (rows[0][0] == "0") break;
    if (const std::string& error = rows[0][1]; !error.empty() && error != told) {
      progress.Erase();
      Tell("The subscription tries again after this error: " + (told = error));
    }
    progress.Show("copying; tables left: " + rows[0][0]);
  }
  progress.Erase();
  Tell("The rows are copied.");
  return absl::OkStatus();
}

absl::Status DatabaseMove::AddWaitingConstraints() {
  ASSIGN_OR_RETURN(const std::string waiting, CommentOnPublication(WaitingConstraints()));
  if (waiting.empty()) return absl::OkStatus();
  return target_->Run(absl::StrCat(waiting, "DROP PUBLICATION ", WaitingConstraints()));
}

// No comparison finds a write to what is copied whole. So the comment on the subscription has the
// checksums that these tables had after their last copy.
absl::Status DatabaseMove::CopyUnpublishedTables() {
  ASSIGN_OR_RETURN(const std::string large_object,
                   target_->Value("SELECT oid FROM pg_largeobject_metadata LIMIT 1"));
  if (!large_object.empty()) Tell("The cut-over replaces the large objects that Isochron has.");
  if (std::ranges::all_of(tables_, &MovedTable::IsPublished)) return absl::OkStatus();
  ASSIGN_OR_RETURN(Side session, target_->NewSession());
  RETURN_IF_ERROR(session.Run("BEGIN"));
  ASSIGN_OR_RETURN(const std::string before,
                   session.Value("SELECT obj_description(oid, 'pg_subscription') FROM "
                                 "pg_subscription WHERE subname = " +
                                 QuotedText(name_)));
  ASSIGN_OR_RETURN(const std::string additions, TakeUncheckedConstraints(&session));
  std::string after;
  for (const MovedTable& table : tables_) {
    if (table.IsPublished()) continue;
    ASSIGN_OR_RETURN(const std::string found, LineOfChecksum(table, &session));
    if (found.empty() ? absl::StrContains(before, "\n" + table.name + " ")
                      : !absl::StrContains(before, found))
      Tell("The source's rows replace changes that were made in Isochron to " + table.name + ".");
    RETURN_IF_ERROR(CopyWholeTable(table, &source_, &session));
    ASSIGN_OR_RETURN(const std::string copied, LineOfChecksum(table, &session));
    after += copied;
  }
  return session.Run(absl::StrCat(additions, "COMMENT ON SUBSCRIPTION ", name_, " IS ",
                                  QuotedText(after), "; COMMIT"));
}

absl::Status DatabaseMove::AwaitPosition(Side* from, const std::string& lsn, int polls_max) {
  const std::string query = absl::StrCat(
      "SELECT pg_wal_lsn_diff(", QuotedText(lsn),
      ", confirmed_flush_lsn) FROM pg_replication_slots WHERE slot_name = ", QuotedText(name_));
  ProgressLine progress;
  std::string before;
  for (int polls = 0; polls < polls_max; ++polls) {
    ASSIGN_OR_RETURN(const std::string behind, from->Value(query));
    if (behind.empty()) return absl::FailedPreconditionError("the slot " + name_ + " is gone");
    if (behind == "0" || behind.starts_with('-')) return absl::OkStatus();
    if (polls_max == kPollsWithoutProgressMax && behind != std::exchange(before, behind)) polls = 0;
    progress.Show("catching up");
    PauseMove(kPollMilliseconds);
  }
  return absl::FailedPreconditionError(absl::StrCat(
      "the subscription ", name_, " does not catch up; ",
      from == &source_ ? "isochron.subscriptions" : "PostgreSQL's log", " may say why"));
}

// A new slot has a snapshot of exactly the commits before its position. The subscription waits at
// that position until Isochron has a snapshot too.
absl::Status DatabaseMove::CompareWhileWritesGoOn() {
  const auto hold_at = [this](const std::string& lsn) {
    return target_->Run(absl::StrCat("ALTER SUBSCRIPTION ", name_, " SET (until_lsn = ", lsn, ")"));
  };
  ASSIGN_OR_RETURN(Side theirs, source_.NewSession("", /*replication=*/true));
  const auto take_both = [&]() -> absl::StatusOr<Side> {
    RETURN_IF_ERROR(hold_at("'0/1'"));
    RETURN_IF_ERROR(theirs.Run(kBeginSnapshot));
    ASSIGN_OR_RETURN(const std::string session, source_.Value("SELECT floor(random() * 1e9)"));
    ASSIGN_OR_RETURN(const TextRows slot,
                     theirs.Rows(absl::StrCat("CREATE_REPLICATION_SLOT ", name_, "_", session,
                                              " TEMPORARY LOGICAL pgoutput (SNAPSHOT 'use')")));
    RETURN_IF_ERROR(hold_at(QuotedText(slot.at(0).at(1))));
    RETURN_IF_ERROR(AwaitPosition(&source_, slot[0][1], kPollsWithoutProgressMax));
    return SnapshotOfSide(*target_, tables_);
  };
  absl::StatusOr<Side> ours = take_both();
  const absl::Status released = hold_at("NONE");
  RETURN_IF_ERROR(ours.status());
  RETURN_IF_ERROR(released);
  std::vector<MovedTable> published = tables_;
  std::erase_if(published, [](const MovedTable& table) { return !table.IsPublished(); });
  ASSIGN_OR_RETURN(const std::string verdict, CompareTables(published, &theirs, &*ours));
  Tell(verdict);
  if (published.size() < tables_.size())
    Tell("The tables that are copied whole are compared only at the cut-over.");
  return absl::OkStatus();
}

std::string DatabaseMove::CreateWayBack(const char* options) const {
  return absl::StrCat(
      "CREATE SUBSCRIPTION ", name_, " CONNECTION ", QuotedText(target_->ConnectionString()),
      " PUBLICATION ", name_, " WITH (copy_data = false", options,
      source_.release() >= kReleaseThatAppliesAsOwner ? ", run_as_owner = true" : "", ");");
}

// Tries the way back before the writes stop, because a later failure leaves both sides read-only.
absl::Status DatabaseMove::CheckWayBack() {
  ASSIGN_OR_RETURN(Side session, source_.NewSession());
  absl::Status tried = session.Run("BEGIN;" + CreateWayBack(", create_slot = false") + "ROLLBACK");
  if (tried.ok()) return tried;
  return absl::FailedPreconditionError(absl::StrCat(
      "the writes have not moved, because PostgreSQL cannot follow Isochron: ", tried.message()));
}

absl::Status DatabaseMove::CutOver() {
  ASSIGN_OR_RETURN(const DumpedSchema schema, DumpSchema(&source_));
  if (stage_ != kStageFollowing + schema.fingerprint && !options_.accept_schema_changes) {
    return absl::FailedPreconditionError(
        "the source's schema has changed since it was copied; make the same changes in Isochron, "
        "and add --accept-schema-changes");
  }
  if (options_.way_back) RETURN_IF_ERROR(CheckWayBack());
  RETURN_IF_ERROR(HandOver(&source_, &*target_, kStageCuttingOver));
  return OpenIsochron();
}

absl::Status DatabaseMove::GoBack() {
  RETURN_IF_ERROR(ResumeWrites(&*target_));  // An interrupted command may have left half a guard.
  RETURN_IF_ERROR(ChooseTables(&*target_, &source_));
  ASSIGN_OR_RETURN(
      const std::string unknown,
      source_.Value(absl::StrCat(
          "SELECT count(*) < ", tables_.size(),
          " FROM pg_subscription_rel r JOIN "
          "pg_subscription s ON s.oid = r.srsubid WHERE srsubstate = 'r' AND subname = ",
          QuotedText(name_))));
  if (unknown == "t") {
    return absl::FailedPreconditionError(
        absl::StrCat("PostgreSQL does not follow all tables; run ALTER SUBSCRIPTION ", name_,
                     " REFRESH PUBLICATION there, and wait for the copy"));
  }
  RETURN_IF_ERROR(RefreshMovedViews(&*target_, &source_, &*target_));
  RETURN_IF_ERROR(HandOver(&*target_, &source_, kStageGoingBack));
  return End();
}

absl::Status DatabaseMove::HandOver(Side* from, Side* to, const char* stage) {
  RETURN_IF_ERROR(CheckWritesCanStop(from));
  // The other side first comes close, so that the writes stop only briefly.
  ASSIGN_OR_RETURN(const std::string recent, from->Value("SELECT pg_current_wal_lsn()"));
  RETURN_IF_ERROR(AwaitPosition(from, recent, kPollsWithoutProgressMax));
  Tell("Stopping the writes.");
  if (const absl::Status drained = Drain(from, to); !drained.ok()) {
    last_from_.reset();
    const absl::Status resumed = ResumeWrites(from);
    Tell(resumed.ok() ? "The writes may go on where they were."
                      : "The writes may stay stopped until this command runs again.");
    return drained;
  }
  stage_ = stage;
  return target_->Run(SetStage(stage));
}

absl::Status DatabaseMove::Drain(Side* from, Side* to) {
  RETURN_IF_ERROR(StopWrites(from));
  RETURN_IF_ERROR(WatchForLateWrites(from));
  ASSIGN_OR_RETURN(const std::vector<std::string> outline, OutlineOfSide(from));
  if (outline != outline_)
    return absl::FailedPreconditionError("the schema has changed meanwhile; run the command again");
  // This commit comes after all others, and flushes those that were asynchronous.
  RETURN_IF_ERROR(
      from->Run("SET LOCAL synchronous_commit = on; "
                "SELECT pg_logical_emit_message(true, 'isochron migrate', '')"));
  ASSIGN_OR_RETURN(const std::string last, from->Value("SELECT pg_current_wal_lsn()"));
  RETURN_IF_ERROR(AwaitPosition(from, last, kPollsWithoutWritesMax));
  if (from == &source_) RETURN_IF_ERROR(CopyUnpublishedTables());
  RETURN_IF_ERROR(CopyKeepingLateWrites(from, to));
  ASSIGN_OR_RETURN(last_from_, SnapshotOfSide(*from, tables_));
  ASSIGN_OR_RETURN(last_to_, SnapshotOfSide(*to, tables_));
  return absl::OkStatus();
}

// The user may have opened the source after a failed cut-over. Isochron then lacks its new writes.
absl::Status DatabaseMove::FinishCutOver() {
  ASSIGN_OR_RETURN(const bool is_stopped, HasWriteGuard(&source_));
  if (is_stopped) return OpenIsochron();
  stage_.clear();  // No cut-over is half done now.
  if (options_.goal == Goal::kEnd) return End();
  return absl::FailedPreconditionError(
      "PostgreSQL takes writes again; give the move up with --end, drop the copy, and move again");
}

absl::Status DatabaseMove::OpenIsochron() {
  RETURN_IF_ERROR(target_->Run("DROP SUBSCRIPTION IF EXISTS " + name_));
  RETURN_IF_ERROR(source_.Run("DROP PUBLICATION IF EXISTS " + name_));
  ASSIGN_OR_RETURN(const bool subscribed, IsSubscribed(&source_));
  if (options_.way_back && !subscribed) {
    RETURN_IF_ERROR(
        target_->Run("SELECT pg_drop_replication_slot(slot_name) FROM "
                     "pg_replication_slots WHERE slot_name = " +
                     QuotedText(name_)));
    RETURN_IF_ERROR(source_.Run(CreateWayBack("")));
  }
  const bool way_back = options_.way_back || subscribed;
  finished_ = true;
  RETURN_IF_ERROR(
      target_->SetWritable(true, way_back ? SetStage(kStageWayBack) : "DROP PUBLICATION " + name_));
  Tell(absl::StrCat("Isochron takes the writes now. PostgreSQL is read-only",
                    way_back ? ", and follows." : "."));
  return absl::OkStatus();
}

absl::Status DatabaseMove::End() {
  const bool stays_in_isochron = stage_ == kStageWayBack;
  RETURN_IF_ERROR(target_->Run("DROP SUBSCRIPTION IF EXISTS " + name_));
  RETURN_IF_ERROR(source_.Run("DROP SUBSCRIPTION IF EXISTS " + name_));
  RETURN_IF_ERROR(source_.Run("DROP PUBLICATION IF EXISTS " + name_));
  // A command that was killed may have stopped the writes to the side that keeps them.
  RETURN_IF_ERROR(ResumeWrites(stays_in_isochron ? &*target_ : &source_));
  finished_ = true;
  RETURN_IF_ERROR(
      target_->Run(absl::StrCat("DROP PUBLICATION IF EXISTS ", name_, ", ", WaitingConstraints())));
  Tell(stays_in_isochron ? "Isochron takes the writes. PostgreSQL no longer follows."
                         : "PostgreSQL takes the writes. The copy in Isochron stays, read-only.");
  return absl::OkStatus();
}

absl::Status DatabaseMove::CompareLastSnapshots() {
  if (!last_from_ || !last_to_) return absl::OkStatus();
  const absl::StatusOr<std::string> verdict = CompareContents(&*last_from_, &*last_to_);
  if (!verdict.ok()) {
    return absl::FailedPreconditionError(absl::StrCat(
        "the writes have moved, but the last comparison failed: ", verdict.status().message()));
  }
  Tell(*verdict);
  // The writes have moved, and these differences may be intended. So they are only remarks.
  for (const auto report : {ReportLeftBehind, ReportOtherDefinitions, ReportOtherViewRows}) {
    const absl::StatusOr<std::string> remark = report(&*last_from_, &*last_to_);
    if (!remark.ok()) {
      Tell(
          absl::StrCat("Not all definitions and views were compared: ", remark.status().message()));
      break;
    }
    if (!remark->empty()) Tell(*remark);
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status MoveDatabase(Side* source, Side* cluster, const MoveOptions& options) {
  constexpr int kTriesMax = 30;
  DatabaseMove move(source, cluster, options);
  absl::Status advanced = move.Advance();
  for (int tries = 1; IsWorthAnotherTry(advanced) && tries < kTriesMax; ++tries) {
    Tell(absl::StrCat("Trying again after this error: ", advanced.message()));
    PauseMove(1000);
    advanced = move.Advance();
  }
  if (!advanced.ok() && move.IsBetweenSides())
    Tell("Both sides may be read-only. Run the command again, or with --end for no way back.");
  RETURN_IF_ERROR(advanced);
  return move.CompareLastSnapshots();
}

}  // namespace cli

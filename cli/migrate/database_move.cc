#include "cli/migrate/database_move.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/migrate/contents.h"
#include "cli/migrate/differences.h"
#include "cli/migrate/follower_watch.h"
#include "cli/migrate/inventory.h"
#include "cli/migrate/late_definitions.h"
#include "cli/migrate/late_writes.h"
#include "cli/migrate/moved_results.h"
#include "cli/migrate/schema_copy.h"
#include "cli/migrate/source_check.h"
#include "cli/migrate/source_defaults.h"
#include "cli/migrate/text_order.h"
#include "cli/migrate/way_back.h"
#include "cli/migrate/write_guard.h"
#include "runtime/base/status_macros.h"

namespace cli {

namespace {

using Goal = MoveOptions::Goal;

// The comment on a move's publication in Isochron is one of these stages. The first is followed by
// the schema's fingerprint. In the second and the last, neither side is writable.
constexpr char kStageFollowing[] = "Isochron follows PostgreSQL, whose schema is ";
constexpr char kStageCuttingOver[] = "Isochron has all data";
constexpr char kStageWayBack[] = "PostgreSQL follows Isochron";
constexpr char kStageWaiting[] = "PostgreSQL waits for a copy";
constexpr char kStageGoingBack[] = "PostgreSQL has all data";

// From this release on, a standby can keep a copy of a slot.
constexpr int kReleaseWithFailoverSlots = 17;

constexpr int kPollMilliseconds = 100;
constexpr char kBeginSnapshot[] = "BEGIN ISOLATION LEVEL REPEATABLE READ, READ ONLY";

std::string RemarkOnWaiting(const std::string& cause) {
  return "PostgreSQL cannot follow Isochron: " + cause +
         ". So --go-back copies each changed table while the writes are stopped.";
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
  // The comment on this empty publication has the definitions that wait for the first copy.
  std::string LateDefinitions() const { return name_ + "_constraints"; }
  FollowerWatch Follower(const Side* side) {
    return {&source_, &*target_, name_, side != &source_};
  }
  bool HasWayBack() const { return stage_ == kStageWayBack || stage_ == kStageWaiting; }

  absl::Status Begin();
  absl::Status LoadSchema(const DumpedSchema& schema, std::vector<std::string> remarks);
  absl::Status ChooseTables(Side* from, Side* to);
  absl::Status Follow();
  absl::Status Subscribe();
  absl::Status CopyUnpublishedTables();
  absl::Status CompareWhileWritesGoOn();
  absl::Status CheckFollower();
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
  ASSIGN_OR_RETURN(stage_, target_->CommentOnPublication(name_));
  return absl::OkStatus();
}

absl::Status DatabaseMove::Advance() {
  RETURN_IF_ERROR(ReadStage());
  const Goal goal = options_.goal;
  if (stage_.empty() && finished_) return absl::OkStatus();
  if (stage_ != kStageGoingBack && !stage_.starts_with(kStageFollowing)) {  // PostgreSQL was left.
    ASSIGN_OR_RETURN(const LateWrites late, FindLateWrites(&source_));
    if (!late.report.empty()) TellOfMove(late.report + ".");
    if (goal == Goal::kGoBack && HasWayBack()) RETURN_IF_ERROR(late.CheckNoneIsLost());
  }
  if (stage_.empty() && (goal == Goal::kGoBack || goal == Goal::kEnd))
    return absl::FailedPreconditionError("no move of this database is under way");
  const bool begins = stage_.empty();
  if (begins) RETURN_IF_ERROR(Begin());
  if (stage_.empty()) return absl::OkStatus();
  if (stage_ == kStageGoingBack && (goal == Goal::kGoBack || goal == Goal::kEnd)) return End();
  if (stage_ == kStageCuttingOver && (goal == Goal::kCutOver || goal == Goal::kEnd))
    return FinishCutOver();
  if (goal == Goal::kEnd) return End();
  if (HasWayBack() && goal == Goal::kGoBack) return GoBack();
  if (HasWayBack() && finished_) return absl::OkStatus();
  if (goal == Goal::kCheck && !IsBetweenSides()) return CheckFollower();
  if (!stage_.starts_with(kStageFollowing) || goal == Goal::kGoBack) {
    return absl::FailedPreconditionError(absl::StrCat(
        "that does not fit the move that is under way: ", stage_.substr(0, stage_.find(','))));
  }
  if (!begins && !options_.isolation.empty()) {
    ASSIGN_OR_RETURN(const std::string said, SetIsolation(&*target_, options_.isolation));
    TellOfMove(said + ".");
  }
  RETURN_IF_ERROR(Follow());
  if (goal == Goal::kCutOver) return CutOver();
  TellOfMove("Isochron follows PostgreSQL, and is read-only. Add --cut-over to move the writes.");
  return absl::OkStatus();
}

absl::Status DatabaseMove::Follow() {
  // An interrupted cut-over may have left the writes stopped.
  RETURN_IF_ERROR(ResumeWrites(&source_));
  RETURN_IF_ERROR(ChooseTables(&source_, &*target_));
  RETURN_IF_ERROR(Subscribe());
  RETURN_IF_ERROR(Follower(&*target_).AwaitFirstCopy());
  TellOfMove("The rows are copied.");
  RETURN_IF_ERROR(AddLateDefinitions(&*target_, LateDefinitions()));
  RETURN_IF_ERROR(CompareWhileWritesGoOn());
  RETURN_IF_ERROR(CopyUnpublishedTables());  // A materialized view may read them.
  return RefreshMovedViews(&source_, &*target_, &*target_);
}

absl::Status DatabaseMove::Begin() {
  std::vector<std::string> remarks;
  const std::string database = source_.database();
  if (target_) {
    ASSIGN_OR_RETURN(const std::string used,
                     target_->Value("SELECT true FROM pg_class WHERE oid >= 16384 UNION ALL "
                                    "SELECT true FROM pg_largeobject_metadata LIMIT 1"));
    if (!used.empty()) {
      return absl::FailedPreconditionError(absl::StrCat(
          "the database \"", database,
          "\" exists in Isochron, and is not empty; if it is an old copy, drop it first"));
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
  RETURN_IF_ERROR(KeepDefaults(&source_, &session, options_.isolation, &remarks));
  RETURN_IF_ERROR(CompareTextOrders(&source_, &session, &remarks));
  ASSIGN_OR_RETURN(const std::string why_waits,
                   WhyPostgresqlMustWait(source_, session, name_, /*connects=*/false));
  if (!why_waits.empty()) remarks.push_back(RemarkOnWaiting(why_waits));
  for (const std::string& remark : remarks) TellOfMove(remark);
  for (const std::string& refusal : refused) TellOfMove("Refused: " + refusal);
  if (!left.empty()) TellOfMove("These cannot move: " + left + ".");
  const bool is_whole = refused.empty() && left.empty();
  if (is_whole) TellOfMove("Isochron accepts all of the roles and the schema.");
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
  RETURN_IF_ERROR(PutDefinitionsAside(&session, LateDefinitions()));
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
    return absl::FailedPreconditionError(
        absl::StrCat(to == &source_ ? "PostgreSQL" : "Isochron", " lacks ", names,
                     "; create them there after SET default_transaction_read_only = off, or add "
                     "--skip-refused to leave them behind"));
  }
  TellOfMove("These tables and sequences do not move: " + names + ".");
  return absl::OkStatus();
}

absl::Status DatabaseMove::Subscribe() {
  RETURN_IF_ERROR(PublishMovedTables(tables_, name_, &source_));
  RETURN_IF_ERROR(RemoveRowsOfScripts(tables_, name_, &*target_));
  ASSIGN_OR_RETURN(const bool subscribed, target_->HasSubscription(name_));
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

// No comparison finds a write to what is copied whole. So the comment on the subscription has the
// checksums that these tables had after their last copy.
absl::Status DatabaseMove::CopyUnpublishedTables() {
  ASSIGN_OR_RETURN(const std::string large_object,
                   target_->Value("SELECT oid FROM pg_largeobject_metadata LIMIT 1"));
  if (!large_object.empty())
    TellOfMove("The cut-over replaces the large objects that Isochron has.");
  if (std::ranges::all_of(tables_, &MovedTable::IsPublished)) return absl::OkStatus();
  ASSIGN_OR_RETURN(Side session, target_->NewSession());
  RETURN_IF_ERROR(session.Run("BEGIN; SET LOCAL session_replication_role = replica"));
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
      TellOfMove("The source's rows replace changes that were made in Isochron to " + table.name +
                 ".");
    RETURN_IF_ERROR(CopyWholeTable(table, &source_, &session));
    ASSIGN_OR_RETURN(const std::string copied, LineOfChecksum(table, &session));
    after += copied;
  }
  return session.Run(absl::StrCat(additions, "COMMENT ON SUBSCRIPTION ", name_, " IS ",
                                  QuotedText(after), "; COMMIT"));
}

absl::Status DatabaseMove::CheckFollower() {
  RETURN_IF_ERROR(HasWayBack() ? ChooseTables(&*target_, &source_)
                               : ChooseTables(&source_, &*target_));
  if (stage_ == kStageWayBack) RETURN_IF_ERROR(CheckWayBackFollows(&source_, name_, tables_));
  if (stage_ != kStageWaiting)
    RETURN_IF_ERROR(Follower(stage_ == kStageWayBack ? &source_ : &*target_).AwaitPresent());
  TellOfMove(stage_ == kStageWaiting ? "PostgreSQL waits, and --go-back copies the changed tables."
             : stage_ == kStageWayBack ? "PostgreSQL follows Isochron, and has caught up."
                                       : "Isochron follows PostgreSQL, and has caught up.");
  return absl::OkStatus();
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
                                              " TEMPORARY LOGICAL pgoutput USE_SNAPSHOT")));
    RETURN_IF_ERROR(hold_at(QuotedText(slot.at(0).at(1))));
    RETURN_IF_ERROR(Follower(&*target_).AwaitPosition(slot[0][1]));
    return SnapshotOfSide(*target_, tables_);
  };
  absl::StatusOr<Side> ours = take_both();
  const absl::Status released = hold_at("NONE");
  RETURN_IF_ERROR(ours.status());
  RETURN_IF_ERROR(released);
  std::vector<MovedTable> published = tables_;
  std::erase_if(published, [](const MovedTable& table) { return !table.IsPublished(); });
  ASSIGN_OR_RETURN(const std::string verdict, CompareTables(published, &theirs, &*ours));
  TellOfMove(verdict);
  if (published.size() < tables_.size())
    TellOfMove("The tables that are copied whole are compared only at the cut-over.");
  return absl::OkStatus();
}

absl::Status DatabaseMove::CutOver() {
  ASSIGN_OR_RETURN(const DumpedSchema schema, DumpSchema(&source_));
  if (stage_ != kStageFollowing + schema.fingerprint && !options_.accept_schema_changes) {
    return absl::FailedPreconditionError(
        "the source's schema has changed since it was copied, or pg_dump has another version; make "
        "any such changes in Isochron too, and add --accept-schema-changes");
  }
  // A later failure of the way back would leave both sides read-only.
  if (options_.way_back)
    RETURN_IF_ERROR(WhyPostgresqlMustWait(source_, *target_, name_, /*connects=*/true).status());
  RETURN_IF_ERROR(NameRolesWithoutPassword(&source_, &*target_));
  RETURN_IF_ERROR(HandOver(&source_, &*target_, kStageCuttingOver));
  return OpenIsochron();
}

absl::Status DatabaseMove::GoBack() {
  RETURN_IF_ERROR(ResumeWrites(&*target_));  // An interrupted command may have left half a guard.
  RETURN_IF_ERROR(ChooseTables(&*target_, &source_));
  if (options_.copies_back || stage_ == kStageWaiting) {
    RETURN_IF_ERROR(target_->Run(SetStage(stage_ = kStageWaiting)));
    RETURN_IF_ERROR(DropFollowing(&source_, &*target_, name_));
    RETURN_IF_ERROR(HandOver(&*target_, &source_, kStageGoingBack));
    return End();
  }
  RETURN_IF_ERROR(CheckWayBackFollows(&source_, name_, tables_));
  // The views must see what was committed before this command began.
  RETURN_IF_ERROR(Follower(&source_).AwaitPresent());
  RETURN_IF_ERROR(RefreshMovedViews(&*target_, &source_, &*target_));
  RETURN_IF_ERROR(HandOver(&*target_, &source_, kStageGoingBack));
  return End();
}

absl::Status DatabaseMove::HandOver(Side* from, Side* to, const char* stage) {
  RETURN_IF_ERROR(CheckWritesCanStop(from));
  // The other side first comes close, so that the writes stop only briefly.
  if (stage_ != kStageWaiting) RETURN_IF_ERROR(Follower(to).AwaitPresent());
  TellOfMove("Stopping the writes.");
  if (const absl::Status drained = Drain(from, to); !drained.ok()) {
    last_from_.reset();
    const absl::Status resumed = ResumeWrites(from);
    TellOfMove(resumed.ok() ? "The writes may go on where they were."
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
  if (stage_ == kStageWaiting) {
    ASSIGN_OR_RETURN(const size_t copied, CopyChangedTables(tables_, from, *to));
    TellOfMove(absl::StrCat("PostgreSQL has got the changed tables: ", copied, "."));
    RETURN_IF_ERROR(RefreshMovedViews(from, to, from));
  } else {
    // This commit comes after all others, and flushes those that were asynchronous.
    RETURN_IF_ERROR(
        from->Run("SET LOCAL synchronous_commit = on; "
                  "SELECT pg_logical_emit_message(true, 'isochron migrate', '')"));
    RETURN_IF_ERROR(Follower(to).AwaitPresent(/*writes_wait=*/true));
  }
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
  RETURN_IF_ERROR(DropFollowing(&*target_, &source_, name_));
  RETURN_IF_ERROR(source_.Run("DROP PUBLICATION IF EXISTS " + name_));
  ASSIGN_OR_RETURN(bool follows, source_.HasSubscription(name_));
  std::string why_waits;
  if (options_.way_back && !follows) {
    ASSIGN_OR_RETURN(why_waits, WhyPostgresqlMustWait(source_, *target_, name_, /*connects=*/true));
    follows = why_waits.empty();
    RETURN_IF_ERROR(
        target_->Run("SELECT pg_drop_replication_slot(slot_name) FROM "
                     "pg_replication_slots WHERE slot_name = " +
                     QuotedText(name_)));
    if (follows) RETURN_IF_ERROR(source_.Run(WayBackStatement(source_, *target_, name_)));
  }
  finished_ = true;
  RETURN_IF_ERROR(target_->SetWritable(true, follows             ? SetStage(kStageWayBack)
                                             : options_.way_back ? SetStage(kStageWaiting)
                                                                 : "DROP PUBLICATION " + name_));
  TellOfMove(absl::StrCat("Isochron takes the writes now. PostgreSQL is read-only",
                          follows ? ", and follows." : "."));
  if (!why_waits.empty()) TellOfMove(RemarkOnWaiting(why_waits));
  return absl::OkStatus();
}

absl::Status DatabaseMove::End() {
  const bool stays_in_isochron = HasWayBack();
  RETURN_IF_ERROR(DropFollowing(&*target_, &source_, name_));
  RETURN_IF_ERROR(DropFollowing(&source_, &*target_, name_));
  RETURN_IF_ERROR(source_.Run("DROP PUBLICATION IF EXISTS " + name_));
  // A command that was killed may have stopped the writes to the side that keeps them.
  RETURN_IF_ERROR(ResumeWrites(stays_in_isochron ? &*target_ : &source_));
  finished_ = true;
  RETURN_IF_ERROR(
      target_->Run(absl::StrCat("DROP PUBLICATION IF EXISTS ", name_, ", ", LateDefinitions())));
  TellOfMove(stays_in_isochron
                 ? "Isochron takes the writes. PostgreSQL no longer follows."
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
  TellOfMove(*verdict);
  // The writes have moved, and these differences may be intended. So they are only remarks.
  for (const auto report : {ReportLeftBehind, ReportOtherDefinitions, ReportOtherViewRows}) {
    const absl::StatusOr<std::string> remark = report(&*last_from_, &*last_to_);
    if (!remark.ok()) {
      TellOfMove(
          absl::StrCat("Not all definitions and views were compared: ", remark.status().message()));
      break;
    }
    if (!remark->empty()) TellOfMove(*remark);
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status MoveDatabase(Side* source, Side* cluster, const MoveOptions& options) {
  constexpr int kTriesMax = 30;
  DatabaseMove move(source, cluster, options);
  absl::Status advanced = move.Advance();
  for (int tries = 1; IsWorthAnotherTry(advanced) && tries < kTriesMax; ++tries) {
    TellOfMove(absl::StrCat("Trying again after this error: ", advanced.message()));
    PauseMove(1000);
    advanced = move.Advance();
  }
  if (!advanced.ok() && move.IsBetweenSides())
    TellOfMove(
        "Both sides may be read-only. Run the command again, or with --end for no way back.");
  RETURN_IF_ERROR(advanced);
  return move.CompareLastSnapshots();
}

}  // namespace cli

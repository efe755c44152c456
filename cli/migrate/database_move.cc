#include "cli/migrate/database_move.h"

#include <algorithm>
#include <cstdio>
#include <optional>
#include <set>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "cli/migrate/contents.h"
#include "cli/migrate/schema_copy.h"
#include "cli/terminal/printable.h"
#include "cli/terminal/progress_line.h"
#include "runtime/status_macros.h"

namespace cli {

namespace {

using Goal = MoveOptions::Goal;

// The stages of a move, as the comment on its publication in Isochron has them. The first is
// followed by the schema's fingerprint. In the second and the last, neither side is writable.
constexpr char kStageFollowing[] = "Isochron follows PostgreSQL, whose schema is ";
constexpr char kStageCuttingOver[] = "Isochron has all data";
constexpr char kStageWayBack[] = "PostgreSQL follows Isochron";
constexpr char kStageGoingBack[] = "PostgreSQL has all data";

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
  if (!tables.empty()) RETURN_IF_ERROR(session.Run("SELECT FROM " + tables[0].name + " LIMIT 1"));
  return session;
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

  absl::Status CheckSource(std::vector<std::string>* remarks);
  absl::Status Begin();
  absl::Status LoadSchema(const DumpedSchema& schema, std::vector<std::string> remarks);
  absl::Status ChooseTables(Side* from, Side* to);
  absl::Status Subscribe();
  absl::Status AwaitFirstCopy();
  absl::Status CompareWhileWritesGoOn();
  absl::Status AwaitPosition(Side* from, const std::string& lsn, int polls_max);
  absl::Status CheckWayBack();
  absl::Status CutOver();
  absl::Status GoBack();
  // Stops the writes to `from`, gives `to` all that it lacks, and stores `stage`.
  absl::Status HandOver(Side* from, Side* to, const char* stage);
  absl::Status Drain(Side* from, Side* to);
  absl::Status OpenIsochron();
  absl::Status End();

  Side& source_;
  Side& cluster_;
  const MoveOptions options_;
  std::optional<Side> target_;  // It is empty while Isochron lacks the database.
  // The name of the publications, subscriptions and slots on both sides.
  std::string name_;
  std::string stage_;
  std::vector<MovedTable> tables_;
  std::optional<Side> last_from_;
  std::optional<Side> last_to_;
  bool finished_ = false;  // The other side may be writable already.
};

absl::Status DatabaseMove::ReadStage() {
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
  ASSIGN_OR_RETURN(stage_, target_->Value("SELECT obj_description(oid, 'pg_publication') FROM "
                                          "pg_publication WHERE pubname = " +
                                          QuotedText(name_)));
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
  if (stage_.empty() && (goal == Goal::kGoBack || goal == Goal::kEnd))
    return absl::FailedPreconditionError("no move of this database is under way");
  if (stage_.empty()) RETURN_IF_ERROR(Begin());
  if (stage_.empty()) return absl::OkStatus();
  if (stage_ == kStageGoingBack && (goal == Goal::kGoBack || goal == Goal::kEnd)) return End();
  if (stage_ == kStageCuttingOver && (goal == Goal::kCutOver || goal == Goal::kEnd))
    return OpenIsochron();
  if (goal == Goal::kEnd) return End();
  if (stage_ == kStageWayBack && goal == Goal::kGoBack) return GoBack();
  if (stage_ == kStageWayBack && finished_) return absl::OkStatus();
  if (!stage_.starts_with(kStageFollowing) || goal == Goal::kCheck || goal == Goal::kGoBack) {
    return absl::FailedPreconditionError(absl::StrCat(
        "that does not fit the move that is under way: ", stage_.substr(0, stage_.find(','))));
  }
  RETURN_IF_ERROR(ChooseTables(&source_, &*target_));
  RETURN_IF_ERROR(Subscribe());
  RETURN_IF_ERROR(AwaitFirstCopy());
  RETURN_IF_ERROR(CompareWhileWritesGoOn());
  RETURN_IF_ERROR(RefreshMovedViews(&source_, &*target_));
  if (goal == Goal::kCutOver) return CutOver();
  Tell("Isochron follows PostgreSQL, and is read-only. Add --cut-over to move the writes.");
  return absl::OkStatus();
}

absl::Status DatabaseMove::CheckSource(std::vector<std::string>* remarks) {
  ASSIGN_OR_RETURN(const TextRows facts,
                   source_.Rows("SELECT current_setting('server_version_num')::int >= 150000, "
                                "current_setting('wal_level'), "
                                "(SELECT count(*) FROM pg_largeobject_metadata)"));
  if (facts[0][0] != "t")
    return absl::FailedPreconditionError("the source must be PostgreSQL 15 or later");
  if (facts[0][1] != "logical") {
    constexpr char kRemedy[] = "needs wal_level = logical: set it with ALTER SYSTEM, and restart";
    if (options_.goal != Goal::kCheck)
      return absl::FailedPreconditionError(absl::StrCat("the source ", kRemedy));
    remarks->push_back(absl::StrCat("The source ", kRemedy, "."));
  }
  if (facts[0][2] != "0")
    remarks->push_back(facts[0][2] + " large objects are copied while the writes are stopped.");
  ASSIGN_OR_RETURN(const std::vector<MovedTable> tables, ListMovedTables(&source_));
  for (const MovedTable& table : tables) {
    if (table.unlogged) {
      remarks->push_back(table.name + " is unlogged: it is copied while the writes are stopped.");
    } else if (table.lacks_identity) {
      remarks->push_back(table.name + " has no key: it gets REPLICA IDENTITY FULL in the source.");
    }
  }
  return absl::OkStatus();
}

absl::Status DatabaseMove::Begin() {
  std::vector<std::string> remarks;
  RETURN_IF_ERROR(CheckSource(&remarks));
  ASSIGN_OR_RETURN(const DumpedSchema schema, DumpSchema(&source_));
  const std::string database = source_.database();
  if (target_) {
    ASSIGN_OR_RETURN(const std::string used,
                     target_->Value("SELECT true FROM pg_class WHERE oid >= 16384 UNION ALL "
                                    "SELECT true FROM pg_largeobject_metadata LIMIT 1"));
    if (!used.empty()) {
      return absl::FailedPreconditionError(
          absl::StrCat("the database \"", database, "\" exists in Isochron, and is not empty"));
    }
    remarks.push_back("The database exists in Isochron, and keeps its locale.");
  } else if (absl::Status created = cluster_.Run(schema.create_database); !created.ok()) {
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
  ASSIGN_OR_RETURN(std::vector<std::string> statements, DumpRoles(&source_, &session, &remarks));
  statements.insert(statements.end(), schema.statements.begin(), schema.statements.end());
  ASSIGN_OR_RETURN(const std::vector<std::string> refused, TryStatements(&session, statements));
  for (const std::string& remark : remarks) Tell(remark);
  for (const std::string& refusal : refused) Tell("Refused: " + refusal);
  if (refused.empty()) Tell("Isochron accepts all of the roles and the schema.");
  const bool stops = !refused.empty() && !options_.skip_refused;
  if (stops || options_.goal == Goal::kCheck) RETURN_IF_ERROR(session.Run("ROLLBACK"));
  if (stops) {
    return absl::FailedPreconditionError(
        absl::StrCat("nothing has changed, because Isochron refuses ", refused.size(), " of ",
                     statements.size(), " statements; --skip-refused moves all the rest"));
  }
  if (options_.goal == Goal::kCheck) return absl::OkStatus();
  return session.Run(absl::StrCat("CREATE PUBLICATION ", name_, " FOR ALL TABLES;",
                                  SetStage(kStageFollowing + schema.fingerprint),
                                  "; ALTER DATABASE ", QuotedName(session.database()),
                                  " SET default_transaction_read_only = on; COMMIT"));
}

absl::Status DatabaseMove::ChooseTables(Side* from, Side* to) {
  ASSIGN_OR_RETURN(const std::vector<MovedTable> theirs, ListMovedTables(to));
  std::set<std::string> present;
  for (const MovedTable& table : theirs) present.insert(table.name);
  ASSIGN_OR_RETURN(tables_, ListMovedTables(from));
  std::vector<std::string> missing;
  std::erase_if(tables_, [&](const MovedTable& table) {
    if (!present.contains(table.name)) missing.push_back(table.name);
    return !present.contains(table.name);
  });
  if (missing.empty()) return absl::OkStatus();
  const std::string names = absl::StrJoin(missing, ", ");
  if (!options_.skip_refused) {
    return absl::FailedPreconditionError(absl::StrCat(to->client().address(), " lacks ", names,
                                                      "; create them, or add --skip-refused"));
  }
  Tell("These tables do not move: " + names + ".");
  return absl::OkStatus();
}

absl::Status DatabaseMove::Subscribe() {
  std::vector<std::string> published;
  for (const MovedTable& table : tables_) {
    if (table.unlogged) continue;
    published.push_back("ONLY " + table.name);
    if (!table.lacks_identity) continue;
    // The table's users queue behind this statement, so it must not wait long.
    RETURN_IF_ERROR(source_.Run(absl::StrCat("SET LOCAL lock_timeout = '2s'; ALTER TABLE ONLY ",
                                             table.name, " REPLICA IDENTITY FULL")));
  }
  ASSIGN_OR_RETURN(
      const std::string exists,
      source_.Value("SELECT true FROM pg_publication WHERE pubname = " + QuotedText(name_)));
  if (exists.empty()) RETURN_IF_ERROR(source_.Run("CREATE PUBLICATION " + name_));
  if (!published.empty()) {
    RETURN_IF_ERROR(source_.Run(
        absl::StrCat("ALTER PUBLICATION ", name_, " SET TABLE ", absl::StrJoin(published, ", "))));
  }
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
  return target_->Run(absl::StrCat("CREATE SUBSCRIPTION ", name_, " CONNECTION ",
                                   QuotedText(source_.ConnectionString()), " PUBLICATION ", name_));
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
  std::erase_if(published, [](const MovedTable& table) { return table.unlogged; });
  ASSIGN_OR_RETURN(const std::string verdict, CompareTables(published, &theirs, &*ours));
  Tell(verdict);
  return absl::OkStatus();
}

// Later, a source that cannot subscribe would leave both sides read-only.
absl::Status DatabaseMove::CheckWayBack() {
  ASSIGN_OR_RETURN(Side session, source_.NewSession());
  absl::Status tried = session.Run(absl::StrCat(
      "BEGIN; CREATE SUBSCRIPTION ", name_, " CONNECTION ", QuotedText(target_->ConnectionString()),
      " PUBLICATION ", name_, " WITH (create_slot = false, copy_data = false); ROLLBACK"));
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
  RETURN_IF_ERROR(RefreshMovedViews(&*target_, &source_));
  RETURN_IF_ERROR(HandOver(&*target_, &source_, kStageGoingBack));
  return End();
}

absl::Status DatabaseMove::HandOver(Side* from, Side* to, const char* stage) {
  ASSIGN_OR_RETURN(const std::string exempt, from->Value(R"(
      SELECT pg_get_userbyid(setrole) FROM pg_db_role_setting, unnest(setconfig) setting
      WHERE setrole <> 0 AND setting ~* '^default_transaction_read_only=(of|f|n|0)'
      AND setdatabase IN (0, (SELECT oid FROM pg_database WHERE datname = current_database())))"));
  if (!exempt.empty()) {
    return absl::FailedPreconditionError(absl::StrCat(
        "the role ", exempt, " would go on writing; reset its default_transaction_read_only"));
  }
  // The other side first comes close, so that the writes stop only briefly.
  ASSIGN_OR_RETURN(const std::string recent, from->Value("SELECT pg_current_wal_lsn()"));
  RETURN_IF_ERROR(AwaitPosition(from, recent, kPollsWithoutProgressMax));
  Tell("Stopping the writes.");
  if (const absl::Status drained = Drain(from, to); !drained.ok()) {
    const absl::Status resumed = from->SetWritable(true);
    Tell(resumed.ok() ? "The writes may go on where they were."
                      : "The writes stay stopped until this command runs again.");
    return drained;
  }
  stage_ = stage;
  return target_->Run(SetStage(stage));
}

absl::Status DatabaseMove::Drain(Side* from, Side* to) {
  RETURN_IF_ERROR(from->SetWritable(false));
  ASSIGN_OR_RETURN(
      const std::string prepared,
      from->Value("SELECT gid FROM pg_prepared_xacts WHERE database = current_database()"));
  if (!prepared.empty())
    return absl::FailedPreconditionError("the prepared transaction " + prepared +
                                         " must end first");
  // This commit comes after all others, and flushes those that were asynchronous.
  RETURN_IF_ERROR(
      from->Run("SET LOCAL synchronous_commit = on; "
                "SELECT pg_logical_emit_message(true, 'isochron migrate', '')"));
  ASSIGN_OR_RETURN(const std::string last, from->Value("SELECT pg_current_wal_lsn()"));
  RETURN_IF_ERROR(AwaitPosition(from, last, kPollsWithoutWritesMax));
  for (const MovedTable& table : tables_) {
    if (table.unlogged && from == &source_) RETURN_IF_ERROR(CopyWholeTable(table, from, to));
  }
  RETURN_IF_ERROR(CopyLargeObjects(from, to));
  RETURN_IF_ERROR(CopySequences(from, to));
  ASSIGN_OR_RETURN(last_from_, SnapshotOfSide(*from, tables_));
  ASSIGN_OR_RETURN(last_to_, SnapshotOfSide(*to, tables_));
  return absl::OkStatus();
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
    RETURN_IF_ERROR(source_.Run(absl::StrCat("CREATE SUBSCRIPTION ", name_, " CONNECTION ",
                                             QuotedText(target_->ConnectionString()),
                                             " PUBLICATION ", name_, " WITH (copy_data = false)")));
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
  Side& keeper = stays_in_isochron ? *target_ : source_;
  ASSIGN_OR_RETURN(const std::string stopped, keeper.Value(R"(
      SELECT true FROM pg_db_role_setting JOIN pg_database d ON d.oid = setdatabase
      WHERE datname = current_database() AND setrole = 0
      AND 'default_transaction_read_only=on' = ANY (setconfig))"));
  if (!stopped.empty()) RETURN_IF_ERROR(keeper.SetWritable(true));
  finished_ = true;
  RETURN_IF_ERROR(target_->Run("DROP PUBLICATION " + name_));
  Tell(stays_in_isochron ? "Isochron takes the writes. PostgreSQL no longer follows."
                         : "PostgreSQL takes the writes. The copy in Isochron stays, read-only.");
  return absl::OkStatus();
}

absl::Status DatabaseMove::CompareLastSnapshots() {
  if (!last_from_ || !last_to_) return absl::OkStatus();
  const absl::StatusOr<std::string> verdict = CompareTables(tables_, &*last_from_, &*last_to_);
  if (!verdict.ok()) {
    return absl::FailedPreconditionError(absl::StrCat(
        "the writes have moved, but the last comparison failed: ", verdict.status().message()));
  }
  Tell(*verdict);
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

// Statements that run in the region of their rows (docs/develop/placements.md), and reads with
// bounded staleness: their round trips, and that a client cannot tell where they ran.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cmath>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "runtime/base/check.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/run_on.h"
#include "runtime/tasks/sleep.h"
#include "simulation/nodes/servers/server_node.h"
#include "simulation/protocol/frame/cluster_frame.h"
#include "sql/engine/frame/results/first_value.h"
#include "sql/engine/session/session.h"

namespace simulation {
namespace {

using namespace std::chrono_literals;
using runtime::Task;
using testing::ContainsRegex;
using testing::HasSubstr;

constexpr runtime::Duration kOceanTrip = 80ms;

// Writes down all that a client receives.
class Transcript final : public sql::SinkWithoutCopy {
 public:
  explicit Transcript(sql::Session* session) : session_(*session) {}

  Task<absl::Status> Columns(sql::ResultColumns columns) override {
    columns_ = *columns;
    for (const sql::OutputColumn& column : columns_)
      absl::StrAppend(&header_, column.name, " ", sql::TypeName(column.type), " ",
                      column.column_number, ",");
    co_return absl::OkStatus();
  }
  Task<absl::Status> Rows(std::vector<sql::Row> rows) override {
    for (const sql::Row& row : rows) {
      for (size_t i = 0; i < row.size(); ++i) {
        absl::StrAppend(
            &text_, row[i].is_null() ? "NULL" : ToText(columns_[i].type, row[i], session_.format()),
            i + 1 < row.size() ? "|" : "\n");
      }
    }
    co_return absl::OkStatus();
  }
  Task<absl::Status> Complete(std::string tag) override {
    absl::StrAppend(&text_, tag, "\n");
    co_return absl::OkStatus();
  }
  void End(const absl::Status& status) {
    std::vector<sql::ErrorReport> reports = session_.TakeNotices();
    if (!status.ok()) reports.push_back(sql::ReportOf(status));
    for (const sql::ErrorReport& report : reports) {
      absl::StrAppend(&text_,
                      absl::StrJoin({report.sqlstate, report.message, report.detail, report.hint,
                                     report.constraint, report.context, report.severity},
                                    "/"),
                      report.position, "\n");
    }
  }

  const std::string& header() const { return header_; }
  const std::string& text() const { return text_; }

 private:
  sql::Session& session_;
  std::vector<sql::OutputColumn> columns_;
  std::string header_;
  std::string text_;
};

struct Script {
  std::vector<std::string> statements;
  int node = 1;
  // If set, the last statement goes through Parse, Bind and Execute with these parameters.
  std::optional<sql::Row> parameters = {};
  std::optional<runtime::Duration> cancel_after = {};
};

struct Played {
  std::string all;   // The transcript of all statements, with the descriptions of their columns.
  std::string last;  // The transcript of the last statement, without them.
  double trips = 0;  // The last statement's duration, rounded to half a trip.
  uint64_t forwarded = 0;
  bool ended = false;
};

Task<absl::Status> ParseBindExecute(sql::Session* session, std::string text, sql::Row parameters,
                                    Transcript* transcript) {
  CO_RETURN_IF_ERROR(co_await session->Prepare("", std::move(text), {}));
  CO_RETURN_IF_ERROR(session->Bind("", "", std::move(parameters)));
  CO_RETURN_IF_ERROR((co_await session->Execute("", 0, transcript, /*last=*/true)).status());
  co_return co_await session->Sync();
}

Task<void> CancelLater(sql::Session* session, runtime::Duration after) {
  if ((co_await runtime::SleepFor(after)).ok()) session->Cancel();
}

Task<Played> PlayInSession(sql::Database* database, Script script) {
  sql::Session session(database, {});
  runtime::TaskScope canceller(runtime::Executor::Current());
  if (script.cancel_after) canceller.Spawn(CancelLater(&session, *script.cancel_after));
  Played played;
  played.ended = true;
  for (const std::string& text : script.statements) {
    const runtime::MonotonicTime began = runtime::Now();
    const bool extended = script.parameters && &text == &script.statements.back();
    Transcript transcript(&session);
    transcript.End(co_await (extended
                                 ? ParseBindExecute(&session, text, *script.parameters, &transcript)
                                 : session.Run(text, &transcript)));
    played.last = transcript.text();
    absl::StrAppend(&played.all, transcript.header(), "\n", played.last);
    played.trips =
        std::round(2 * std::chrono::duration<double>(runtime::Now() - began) / kOceanTrip) / 2;
  }
  co_await canceller.Close();
  co_return played;
}

Task<void> PlayOnLoop(sql::Database* database, Script script, std::shared_ptr<Played> played) {
  *played = co_await runtime::RunOn(database->loop(), PlayInSession(database, std::move(script)));
}

// Node 1 is in us, node 3 in asia, and nodes 2, 4 and 5 are in eu. All distances are equal.
class RegionalCluster : public testing::Test {
 protected:
  RegionalCluster() {
    founding_.plan = cluster::PlanFounding(&universe_.random(), 5, 1, 3);
    server::NodeOptions options;
    options.front.clients.secret = std::string(32, 's');
    options.front.database.compute_time = [] { return runtime::Duration(0); };
    options.master.look_every = 1s;
    const auto program = [this, options](runtime::World& world) {
      return std::make_unique<ServerNode>(&universe_, static_cast<simulated::NodeWorld*>(&world),
                                          &founding_, options);
    };
    for (const runtime::NodeId id : founding_.plan.nodes)
      frame_.AddNode(id, {.loops = 2, .program = program});
    CHECK(frame_.Open()) << universe_.violation();
  }

  static simulated::UniverseOptions ThreeRegions() {
    runtime::RoundTrips trips;
    for (const auto& [a, b] : {std::pair("us", "eu"), {"us", "asia"}, {"eu", "asia"}})
      trips.Set(a, b, kOceanTrip);
    return {.buggify = false,
            .link = {.delay_min = 50us, .delay_mean = 1us},
            .geography = *runtime::Geography::Of({"us", "eu", "asia", "eu", "eu"}, trips)};
  }

  simulated::NodeWorld& world(int node) {
    return universe_.node(runtime::NodeId(static_cast<uint32_t>(node)));
  }
  uint64_t CountOf(const std::string& probe) const {
    return universe_.probes().contains(probe) ? universe_.probes().at(probe) : 0;
  }
  std::shared_ptr<Played> Start(Script script) {
    auto played = std::make_shared<Played>();
    ServerNode* const node = FindServerNode(world(script.node));
    node->SpawnWhileOpen(
        PlayOnLoop(node->node()->front().session_databases().front(), std::move(script), played));
    return played;
  }
  Played Await(const std::shared_ptr<Played>& played) {
    const uint64_t before = CountOf("sql.forwarded");
    CHECK(universe_.RunUntil([&played] { return played->ended; }, 120s)) << universe_.violation();
    played->forwarded = CountOf("sql.forwarded") - before;
    return *played;
  }
  Played Play(Script script) { return Await(Start(std::move(script))); }
  std::string Ask(const std::string& text, int node = 1) { return Play({{text}, node}).last; }
  void Must(const std::string& text) {
    // The class of an error is not 00, which is that of a notice.
    ASSERT_THAT(Ask(text), testing::Not(ContainsRegex("([1-9A-Z][0-9A-Z]|0[1-9A-Z])[0-9A-Z]{3}/")))
        << text;
  }

  // Waits until eu leads all tables, and those named `*_inside` have no replica elsewhere. Then
  // lets nodes find the leaders of `tables`.
  void AwaitPlacement(const std::vector<std::string>& tables) {
    const std::string misplaced =
        absl::StrCat("SELECT count(*) FROM unnest('{", absl::StrJoin(tables, ","),
                     "}'::text[]) t WHERE NOT EXISTS (",
                     "SELECT FROM isochron.shards WHERE tables = t AND leader IN (2, 4, 5) AND ",
                     "(tables NOT LIKE '%inside') = (nodes::text ~ '[13]'))");
    // A statement stays at home while its shard changes its leader.
    const std::string moves =
        "SELECT count(*) FROM isochron.operations WHERE began > now() - interval '10s'";
    for (int seconds = 0, calm = 0; calm < 4; ++seconds) {
      ASSERT_LT(seconds, 120) << Ask("TABLE isochron.shards");
      universe_.RunFor(1s);
      calm = Ask(misplaced) == "0\nSELECT 1\n" && Ask(moves) == "0\nSELECT 1\n" ? calm + 1 : 0;
    }
    for (const std::string& table : tables) {
      for (const int node : {1, 2, 4, 5})
        Play({{"BEGIN", "SELECT FROM " + table + " LIMIT 1", "ROLLBACK"}, node});
    }
  }

  ServerFounding founding_;
  simulated::Universe universe_{/*seed=*/1, ThreeRegions()};
  ClusterFrame frame_{&universe_};
};

// --- Round trips ---

class ForwardedTrips : public RegionalCluster {
 protected:
  void CreateShop(const std::string& kind, const std::string& parameters) {
    for (const char* const text :
         {"CREATE TABLE accounts_$k (id int PRIMARY KEY, v int) WITH ($p)",
          ("CREATE TABLE orders_$k (id int PRIMARY KEY, code int UNIQUE, day int, "
           "account int REFERENCES accounts_$k) WITH ($p)"),
          "CREATE INDEX ON orders_$k (day)",
          "INSERT INTO accounts_$k SELECT generate_series(1, 50), 0",
          "INSERT INTO orders_$k SELECT i, i, i, i FROM generate_series(1, 50) i",
          R"(CREATE PROCEDURE buy_$k(who int) LANGUAGE plpgsql AS $$ BEGIN
               FOR i IN 1..5 LOOP
                 UPDATE accounts_$k SET v = v + (SELECT day FROM orders_$k WHERE code = i) WHERE id = who;
               END LOOP;
               INSERT INTO orders_$k VALUES (2000 + who, 2000 + who, 1, who);
             END $$)",
          R"(CREATE PROCEDURE look_up_$k(wanted int) LANGUAGE plpgsql AS $$
             DECLARE who int := (SELECT account FROM orders_$k WHERE code = wanted);
             BEGIN UPDATE accounts_$k SET v = 0 WHERE id = who; END $$)"}) {
      Must(absl::StrReplaceAll(text, {{"$k", kind}, {"$p", parameters}}));
    }
  }
  // In `text`, $n is a new number for each run.
  Played Run(const std::string& text, const std::string& kind, bool extended) {
    universe_.RunFor(200ms);
    const int64_t number = ++runs_;
    Script script{{absl::StrReplaceAll(
        text, {{"$k", kind}, {"$n", extended ? "$1" : absl::StrCat(number)}})}};
    if (extended) script.parameters = sql::Row{sql::Datum(number)};
    return Play(std::move(script));
  }

  int64_t runs_ = 0;
};

TEST_F(ForwardedTrips, AreOnePlusTheReplication) {
  CreateShop("inside", "zones = 'eu'");
  CreateShop("across", "leader_zone = 'eu'");
  AwaitPlacement({"accounts_inside", "orders_inside", "accounts_across", "orders_across"});
  struct Shape {
    const char* text;
    const char* tag;
    bool writes = true;
  };
  const Shape shapes[] = {
      {"SELECT v FROM accounts_$k WHERE id = $n", "SELECT 1", false},
      {"SELECT a.v FROM orders_$k o JOIN accounts_$k a ON a.id = account WHERE code = $n",
       "SELECT 1", false},
      {"UPDATE accounts_$k SET v = v + 1 WHERE id = $n", "UPDATE 1"},
      {"INSERT INTO orders_$k VALUES (1000 + $n, 1000 + $n, $n, $n)", "INSERT 0 1"},
      {"UPDATE orders_$k SET day = day + 1 WHERE code = $n", "UPDATE 1"},
      {"CALL buy_$k($n)", "CALL"},
      {"CALL look_up_$k($n)", "CALL"},  // Its coordinator has no writes.
  };
  for (const std::string kind : {"inside", "across"}) {
    for (const Shape& shape : shapes) {
      SCOPED_TRACE(absl::StrCat(kind, ": ", shape.text));
      Run(shape.text, kind, /*extended=*/false);  // The planners count the tables.
      for (const bool extended : {false, true}) {
        const Played played = Run(shape.text, kind, extended);
        EXPECT_THAT(played.last, testing::EndsWith(absl::StrCat(shape.tag, "\n")));
        EXPECT_EQ(played.trips, shape.writes && kind == "across" ? 2 : 1);
      }
    }
  }
  const Played at_home = Play({{"SET isochron.forward = off", "CALL buy_inside(50)"}});
  EXPECT_EQ(at_home.forwarded, 0);
  EXPECT_GT(at_home.trips, 5);
  // Within a region, nothing is forwarded.
  for (const int node : {2, 4, 5}) {
    const Played near = Play({{"CALL look_up_inside(49)"}, node});
    EXPECT_EQ(near.forwarded, 0);
    EXPECT_EQ(near.trips, 0);
  }
}

TEST_F(ForwardedTrips, AreFewForTheFirstSerialKeyOfANode) {
  Must("CREATE TABLE far (id serial PRIMARY KEY) WITH (leader_zone = 'eu')");
  AwaitPlacement({"far"});
  Play({{"SELECT 'far'::regclass"}, 3});
  for (const char* const id : {"1", "2"}) {
    const Played played = Play({{"INSERT INTO far DEFAULT VALUES RETURNING id"}, 3});
    EXPECT_THAT(played.last, testing::StartsWith(id));
    EXPECT_EQ(played.forwarded, 1);
    // The first one also replicates the reservation of its values.
    EXPECT_LE(played.trips, *id == '1' ? 4 : 2);
  }
}

TEST_F(ForwardedTrips, AreFewForCreateTable) {
  const std::string leader = Ask("SELECT leader FROM isochron.shards WHERE shard = 1");
  const int far = leader.starts_with("3") ? 1 : 3;
  const Played at_home = Play({{"SET isochron.forward = off", "CREATE TABLE a (n int)"}, far});
  EXPECT_GE(at_home.trips, 6);
  Play({{"CREATE TABLE first (n int)"}, far});  // The leader's node reserves ids.
  universe_.RunFor(1s);
  const Played sent = Play({{"CREATE TABLE b (id serial PRIMARY KEY, n int UNIQUE)"}, far});
  EXPECT_EQ(sent.forwarded, 1);
  EXPECT_LE(sent.trips, 3);
  const Played used = Play({{"CREATE SCHEMA s", "SET search_path = s", "CREATE TABLE b (n int)",
                             "CREATE TABLE IF NOT EXISTS b (n int)", "CREATE TABLE b (n int)",
                             "SELECT count(*) + 7 FROM s.b"},
                            far});
  EXPECT_THAT(used.all,
              testing::AllOf(testing::HasSubstr("skipping"), testing::HasSubstr("42P07")));
  EXPECT_THAT(used.last, testing::StartsWith("7"));
  for (const char* const own : {"CREATE TEMP TABLE c (n int)", "CREATE TABLE pg_temp.c (n int)"})
    EXPECT_EQ(Play({{own}, far}).forwarded, 0);
  const std::string folded = "SELECT set_config('search_path', 'PG_TEMP', false)";
  EXPECT_EQ(Play({{folded, "CREATE TABLE c (n int)"}, far}).forwarded, 0);
}

// --- What the client sees ---

class Forwarding : public RegionalCluster {
 protected:
  Forwarding() {
    Must("CREATE TYPE mood AS ENUM ('sad', 'glad')");
    Must(
        "CREATE TABLE notes (id serial PRIMARY KEY, code int UNIQUE, m mood, body text, "
        "owner text DEFAULT current_user) WITH (leader_zone = 'eu')");
    Must("INSERT INTO notes (code, m) SELECT i, 'glad' FROM generate_series(1, 5) i");
    AwaitPlacement({"notes"});
  }

  // The statements must give the same results with and without forwarding.
  void ExpectAlike(std::vector<std::string> statements, uint64_t forwarded) {
    SCOPED_TRACE(statements.back());
    std::vector<std::string> transcripts;
    statements.insert(statements.begin(), "");
    for (const std::string mode : {"off", "on"}) {
      Play({{"SET isochron.forward = off", "DELETE FROM notes WHERE id > 5",
             "UPDATE notes SET body = NULL", "SELECT setval('notes_id_seq', 5)"}});
      statements.front() = "SET isochron.forward = " + mode;
      const Played played = Play({statements});
      EXPECT_EQ(played.forwarded, mode == "on" ? forwarded : 0) << played.all;
      transcripts.push_back(played.all);
    }
    EXPECT_EQ(transcripts[1], transcripts[0]);
  }
  // Another session holds the lock of the first note for a while.
  void LockFirstNote() {
    Start({{"BEGIN", "SELECT FROM notes WHERE id = 1 FOR UPDATE", "SELECT pg_sleep(4)", "COMMIT"},
           2});
    universe_.RunFor(500ms);
  }
};

TEST_F(Forwarding, GivesTheSameResultsErrorsAndNotices) {
  ExpectAlike({"SELECT n, m, ARRAY[1.50, id], tableoid::regclass FROM notes n WHERE code < 3"}, 1);
  ExpectAlike({"SELECT FROM notes WHERE code > 100"}, 1);
  ExpectAlike({"INSERT INTO notes (code) VALUES (1)", "SELECT currval('notes_id_seq')"}, 1);
  ExpectAlike({"UPDATE notes SET code = 1 / (code - 3) RETURNING id"}, 1);
  ExpectAlike({"INSERT INTO notes (code) VALUES (10), (11) RETURNING id, lastval()",
               "UPDATE notes SET body = currval('notes_id_seq') WHERE code = 1 RETURNING body",
               "INSERT INTO notes (code) VALUES (12)", "SELECT lastval()"},
              3);
  ExpectAlike({"SET TimeZone = 'Asia/Tokyo'", "SET app.tenant = 'x'",
               "SELECT '2020-01-01 00:00Z'::timestamptz::text, current_setting('app.tenant'), "
               "now() = statement_timestamp() FROM notes WHERE code = 1"},
              1);
  ExpectAlike({"PREPARE p (int) AS UPDATE notes SET m = 'glad' WHERE code = $1 RETURNING id",
               "EXECUTE p (2)"},
              1);
  ExpectAlike({R"(DO $$ BEGIN
                    RAISE NOTICE 'before';
                    UPDATE notes SET body = 'x' WHERE code = 1;
                    RAISE WARNING 'after' USING HINT = 'a hint';
                    BEGIN INSERT INTO notes (code) VALUES (1);
                    EXCEPTION WHEN OTHERS THEN RAISE INFO '%', SQLSTATE; END;
                    RAISE 'the end' USING ERRCODE = '40001';
                  END $$)",
               "SELECT count(body) FROM notes"},
              2);
  EXPECT_EQ(
      Play({{"SELECT set_config('app.pid', pg_backend_pid()::text, false)",
             "SELECT pg_backend_pid()::text = current_setting('app.pid') FROM notes LIMIT 1"}})
          .last,
      "t\nSELECT 1\n");

  Must("CREATE ROLE ada; GRANT SELECT, INSERT ON notes TO ada; GRANT USAGE ON notes_id_seq TO ada");
  Must("ALTER TABLE notes ENABLE ROW LEVEL SECURITY");
  Must("CREATE POLICY own ON notes USING (owner = current_user)");
  ExpectAlike(
      {"SET ROLE ada", "INSERT INTO notes (code) VALUES (20) RETURNING owner, session_user",
       "SELECT code FROM notes", "DO $$ BEGIN PERFORM FROM notes; DELETE FROM notes; END $$"},
      3);
}

TEST_F(Forwarding, LeavesAtHomeWhatNeedsTheSessionsNode) {
  const std::string update = "UPDATE notes SET body = 'b' WHERE code = 1 RETURNING ";
  ExpectAlike({update + "set_config('app.x', body, false)", "SHOW app.x"}, 1);
  ExpectAlike({update + "pg_try_advisory_lock(id)", update + "id", "SELECT pg_advisory_unlock(1)"},
              1);
  ExpectAlike({"LISTEN c", update + "pg_notify('c', body)"}, 1);
  ExpectAlike(
      {"CREATE TEMP TABLE own (id int)", "INSERT INTO own SELECT id FROM notes", "TABLE own"}, 0);
  ExpectAlike({"BEGIN", update + "id", "COMMIT"}, 0);
  ExpectAlike(
      {"DO $$ BEGIN UPDATE notes SET body = 'c'; COMMIT; UPDATE notes SET body = 'd'; END $$"}, 0);
  // Large results come back without having had an effect, and soon do not leave any more. An id
  // that was drawn after a read is drawn anew at home, so the ids differ.
  const std::string large =
      "INSERT INTO notes (code) SELECT max(code) + 1 FROM notes "
      "RETURNING code, repeat('x', 1100000)";
  const uint64_t declined = CountOf("sql.forward_declined");
  ExpectAlike({large, large, large}, 2);
  EXPECT_EQ(CountOf("sql.forward_declined"), declined + 2);
}

TEST_F(Forwarding, KeepsTheSequenceValuesOfASessionInOrder) {
  for (const std::string increment : {"1", "-1"}) {
    const std::string name = "s" + std::to_string(increment.size());
    // Returns true if the values of a statement follow the session's last one.
    const std::string draw =
        absl::StrCat("SELECT bool_and((value - last) * ", increment, " > 0) FROM (SELECT currval('",
                     name, "') AS last OFFSET 0) l, LATERAL (SELECT nextval('", name,
                     "') AS value FROM generate_series(1, 50 + 0 * last)");
    Script script{{absl::StrCat("CREATE SEQUENCE ", name, " INCREMENT ", increment),
                   absl::StrCat("SELECT nextval('", name, "')")}};
    for (int round = 0; round < 3; ++round) {
      script.statements.push_back(draw + ") d");
      script.statements.push_back(draw + ", notes WHERE code < 3) d");
    }
    const Played played = Play(script);
    EXPECT_EQ(played.forwarded, 3);
    EXPECT_THAT(played.all, testing::Not(HasSubstr("\nf\n")));
    EXPECT_EQ(played.last, "t\nSELECT 1\n");
  }
}

// Each call takes a microsecond of its own, so many calls carry the session ahead of the clock.
TEST_F(Forwarding, KeepsTheUuidsOfASessionInOrder) {
  const Played played = Play(
      {{"SELECT set_config('my.last', max(uuidv7()::text), false) FROM generate_series(1, 300000)",
        "SELECT bool_and(uuidv7()::text > current_setting('my.last')) FROM notes WHERE code < 3"}});
  EXPECT_EQ(played.forwarded, 1);
  EXPECT_EQ(played.last, "t\nSELECT 1\n");
}

TEST_F(Forwarding, ShowsInTheTimelineAndInExplain) {
  const std::string update = "UPDATE notes SET body = 'b' WHERE code = 1";
  EXPECT_THAT(Play({{"SET isochron.keep_timeline = on", update,
                     "SELECT detail, crossed FROM isochron.timeline WHERE crossed LIKE 'us to%'"}})
                  .last,
              testing::MatchesRegex("forwarded to node [245]\\|us to eu\nSELECT 1\n"));
  EXPECT_THAT(
      Ask("EXPLAIN ANALYZE " + update),
      ContainsRegex("Forwarded: from node 1 \\(us\\) to node [245] \\(eu\\)\n.*Commit Time"));
  EXPECT_THAT(Ask("EXPLAIN (ANALYZE, FORMAT JSON) " + update), HasSubstr("\"Forwarded\": \"from"));
  const std::string at_commit =
      "SELECT set_config('isochron.read_timestamp', "
      "(current_setting('isochron.commit_timestamp')::timestamptz + '$d')::text, false) IS NULL";
  for (const auto& [offset, body] : {std::pair("-2 us", "b"), {"2 us", "bc"}}) {
    Must(update);
    EXPECT_EQ(Play({{"UPDATE notes SET body = body || 'c' WHERE code = 1",
                     absl::StrReplaceAll(at_commit, {{"$d", offset}}),
                     "SELECT body FROM notes WHERE code = 1"}})
                  .last,
              absl::StrCat(body, "\nSELECT 1\n"));
  }
}

TEST_F(Forwarding, EndsOnTimeoutsAndCancellation) {
  const std::string update = "UPDATE notes SET body = 'late' WHERE id = 1";
  LockFirstNote();
  const Played timed = Play({{"SET statement_timeout = '300ms'", update}});
  EXPECT_THAT(timed.last, HasSubstr("57014/canceling statement due to statement timeout"));
  EXPECT_EQ(timed.forwarded, 1);
  EXPECT_THAT(Play({.statements = {update}, .cancel_after = 300ms}).last,
              HasSubstr("57014/canceling statement due to user request"));
  EXPECT_THAT(Play({{"SET lock_timeout = '200ms'", update}}).last, HasSubstr("55P03/"));
  universe_.RunFor(5s);
  EXPECT_EQ(Ask("SELECT count(body) FROM notes"), "0\nSELECT 1\n");

  // A long wait is not taken for a failure.
  LockFirstNote();
  const uint64_t called_off = CountOf("sql.forward_called_off");
  EXPECT_EQ(Ask(update), "UPDATE 1\n");
  EXPECT_EQ(CountOf("sql.forward_called_off"), called_off);
  // A cancellation that comes after the commit has begun is too late.
  EXPECT_EQ(Play({.statements = {update}, .cancel_after = 60ms}).last, "UPDATE 1\n");
}

TEST_F(Forwarding, RunsOnceAndAnswersIfTheOtherNodeDies) {
  int count = 0;
  // The request arrives after 40 ms, and is committed 80 ms later.
  for (const runtime::Duration after : {10ms, 110ms}) {
    const int leader = std::stoi(Ask("SELECT leader FROM isochron.shards WHERE tables = 'notes'"));
    const uint64_t forwarded = CountOf("sql.forwarded");
    const auto running =
        Start({{"UPDATE notes SET body = concat(body, 'x') WHERE id = 1 RETURNING length(body)"}});
    universe_.RunFor(after);
    ASSERT_EQ(CountOf("sql.forwarded"), forwarded + 1);
    world(leader).Crash();
    EXPECT_EQ(Await(running).last, absl::StrCat(++count, "\nUPDATE 1\n"));
    world(leader).Restart();
    universe_.RunFor(6s);
    AwaitPlacement({"notes"});
  }
  EXPECT_EQ(CountOf("sql.forward_called_off"), 1);
  EXPECT_EQ(CountOf("sql.forward_found_committed"), 1);
  EXPECT_EQ(Ask("SELECT body FROM notes WHERE id = 1"), "xx\nSELECT 1\n");
}

using ForwardedWrites = RegionalCluster;

// The sender names a coordinator that has no keys any more when the statement arrives.
TEST_F(ForwardedWrites, OutlastSplitsAndMerges) {
  Must("CREATE TABLE t_inside (id int PRIMARY KEY, n int) WITH (zones = 'eu')");
  Must("INSERT INTO t_inside VALUES (20, 0)");
  AwaitPlacement({"t_inside"});
  constexpr int kUpdates = 60;
  const std::shared_ptr<Played> writer =
      Start({std::vector<std::string>(kUpdates, "UPDATE t_inside SET n = n + 1 WHERE id = 20")});
  int merges = 0;
  for (; !writer->ended; ++merges) {
    for (const std::string change : {"split_at", "merge_at"}) {
      ASSERT_THAT(Ask("SELECT isochron." + change + "('t_inside', '10')", 2),
                  testing::EndsWith("SELECT 1\n"));
      universe_.RunFor(1s);
    }
  }
  EXPECT_GE(merges, 2);
  EXPECT_GT(CountOf("txn.coordinator_without_keys"), 0);
  EXPECT_EQ(Ask("SELECT n FROM t_inside"), absl::StrCat(kUpdates, "\nSELECT 1\n")) << writer->all;
}

// --- Bounded staleness ---

using BoundedStaleness = RegionalCluster;

TEST_F(BoundedStaleness, ReadsOneRecentSnapshotWithoutATrip) {
  for (const std::string table : {"busy", "copy", "idle"}) {
    Must("CREATE TABLE " + table +
         " (id int PRIMARY KEY, at timestamptz) WITH (leader_zone = 'eu')");
    Must("INSERT INTO " + table + " VALUES (1, '2020-01-01')");
  }
  AwaitPlacement({"busy", "copy", "idle"});
  Start(
      {std::vector<std::string>(200, "UPDATE busy SET at = now(); UPDATE copy SET at = now()"), 2});
  universe_.RunFor(2s);
  const std::string bound = "SET isochron.max_staleness = '1min'";
  for (int round = 0; round < 10; ++round) {
    universe_.RunFor(170ms);
    const Played one =
        Play({{bound, "SELECT extract(epoch FROM now() - at) FROM busy"}, 1, sql::Row()});
    // The writer's next transaction may be prepared, so the row is up to two of them old. An idle
    // shard would lag by more.
    EXPECT_LT(std::stod(one.last), 0.75);
    EXPECT_EQ(one.trips, 0);
    const Played join =
        Play({{bound, "SELECT b.at = c.at, now() - b.at < '2s' FROM busy b, copy c, idle"}});
    EXPECT_EQ(join.last, "t|t\nSELECT 1\n");
    EXPECT_EQ(join.trips, 0);
  }

  const Played block = Play(
      {{"BEGIN READ ONLY", "SET LOCAL isochron.max_staleness = '1min'",
        "SELECT set_config('app.at', at::text, true) IS NULL FROM busy", "SELECT pg_sleep(0.5)",
        "SELECT c.at::text = current_setting('app.at') FROM copy c, idle"}});
  EXPECT_EQ(block.last, "t\nSELECT 1\n");
  EXPECT_EQ(block.trips, 0);

  // No replica of this region is as recent as this, so the read must wait or travel.
  const Played tight = Play({{"UPDATE idle SET at = NULL", "SET isochron.max_staleness = '10ms'",
                              "SELECT at FROM idle"}});
  EXPECT_EQ(tight.last, "NULL\nSELECT 1\n");
  EXPECT_GT(tight.trips, 0);
  // Writes see the present, and an exact time takes precedence.
  EXPECT_EQ(Play({{bound, "INSERT INTO idle VALUES (2)", "DELETE FROM idle WHERE id = 2"}}).last,
            "DELETE 1\n");
  EXPECT_THAT(Play({{bound, "SET isochron.read_staleness = '1s'", "SELECT at FROM idle"}}).last,
              HasSubstr("2020-01-01"));
  EXPECT_THAT(Ask("SET isochron.max_staleness = 'soon'"), HasSubstr("22023/"));
}

}  // namespace
}  // namespace simulation

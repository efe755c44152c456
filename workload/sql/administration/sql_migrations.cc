#include "workload/sql/administration/sql_migrations.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/sleep.h"
#include "runtime/tasks/task_scope.h"
#include "sql/engine/types/error.h"

namespace workload {

using runtime::Task;
using namespace std::chrono_literals;

namespace {

using Focus = SqlMigrations::Focus;

// Writers give pets to the owners 1 to kOwners. Owner 0 has one pet, which is never written. So
// only the deletion of that owner can tell a new foreign key of the orphan.
constexpr int kOwners = 3;

// `name` is that of the relation, constraint or column that `add` creates.
struct Feature {
  Focus focus;
  const char* name;
  const char* add;
  const char* drop;
};
constexpr Feature kFeatures[] = {
    {Focus::kIndexes, "f_by_owner", "CREATE INDEX f_by_owner ON pets (owner) INCLUDE (tag)",
     "DROP INDEX f_by_owner"},
    {Focus::kIndexes, "f_unique", "CREATE UNIQUE INDEX f_unique ON pets (tag) INCLUDE (owner)",
     "DROP INDEX f_unique"},
    {Focus::kIndexes, "f_partial", "CREATE INDEX f_partial ON pets ((tag % 2)) WHERE owner = 1",
     "DROP INDEX f_partial"},
    {Focus::kForeignKey, "f_reference",
     "ALTER TABLE pets ADD CONSTRAINT f_reference FOREIGN KEY (owner) REFERENCES owners",
     "ALTER TABLE pets DROP CONSTRAINT f_reference"},
    {Focus::kRewrites, "f_check", "ALTER TABLE pets ADD CONSTRAINT f_check CHECK (tag > 20)",
     "ALTER TABLE pets DROP CONSTRAINT f_check"},
    {Focus::kRewrites, "f_token", "ALTER TABLE pets ADD f_token float8 DEFAULT random() UNIQUE",
     "ALTER TABLE pets DROP f_token"},
    {Focus::kRewrites, "f_table",
     "CREATE TABLE f_table AS SELECT * FROM owners; ALTER TABLE pets ALTER tag TYPE bigint",
     "DROP TABLE f_table; ALTER TABLE pets ALTER tag TYPE integer"},
    {Focus::kDependents, "f_base", "CREATE TABLE f_base (id integer)", "DROP TABLE f_base"},
    {Focus::kDependents, "f_view", "CREATE VIEW f_view AS TABLE f_base", "DROP VIEW f_view"},
};

const Feature& DrawFeature(runtime::Random* random, Focus focus) {
  for (;;) {
    const Feature& feature = kFeatures[random->Uniform(0, std::ssize(kFeatures) - 1)];
    if (feature.focus == focus || random->Chance(0.1)) return feature;
  }
}

// Two queries that must return the same rows in any snapshot.
struct Invariant {
  const char* violation;
  const char* expected;
  const char* actual;
};
constexpr Invariant kInvariants[] = {
    {"half a migration is visible", "SELECT name FROM features",
     "SELECT relname FROM pg_class WHERE left(relname, 2) = 'f_' AND right(relname, 4) <> 'pkey' "
     "UNION ALL SELECT conname FROM pg_constraint WHERE left(conname, 2) = 'f_' "
     "UNION SELECT attname FROM pg_attribute WHERE attname = 'f_token'"},
    {"a write is missing in the table", "SELECT * FROM mirror", "SELECT id, owner, tag FROM pets"},
    {"a write is missing in an index", "SELECT * FROM mirror",
     "SELECT id, owner, tag FROM pets WHERE owner IN (0, 1, 2, 3)"},
    {"a write is missing in a unique index", "SELECT * FROM mirror",
     "SELECT id, owner, tag FROM pets WHERE tag BETWEEN 1 AND 1000 ORDER BY tag"},
    {"a write is missing in a partial index",
     "SELECT id FROM mirror WHERE owner = 1 AND tag % 2 = 0",
     "SELECT id FROM pets WHERE owner = 1 AND tag % 2 = 0"},
    {"a row violates a constraint", "SELECT 1 WHERE false",
     "SELECT name, id FROM features, mirror m WHERE (name = 'f_check' AND tag <= 20) "
     "OR (name = 'f_reference' AND owner NOT IN (SELECT id FROM owners)) "
     "OR (name = 'f_unique' AND tag IN (SELECT tag FROM mirror GROUP BY tag HAVING count(*) > 1))"},
    {"a view has lost its table", "SELECT 1 WHERE false",
     "SELECT name FROM features WHERE name = 'f_view' AND 'f_base' NOT IN (TABLE features)"},
};

std::multiset<std::string> LinesOf(const SqlResult& result) {
  std::multiset<std::string> lines;
  for (const auto& row : result.rows) {
    lines.insert(absl::StrJoin(
        row, ":", [](std::string* out, const auto& value) { *out += value.value_or("null"); }));
  }
  return lines;
}

Task<absl::Status> CheckInvariants(PatientClient* client) {
  std::string text;
  for (const Invariant& each : kInvariants)
    absl::StrAppend(&text, each.expected, ";", each.actual, ";");
  CO_ASSIGN_OR_RETURN(const std::vector<SqlResult> results, co_await client->Run(text));
  for (size_t i = 0; i < std::size(kInvariants); ++i) {
    const std::multiset<std::string> expected = LinesOf(results.at(2 * i));
    const std::multiset<std::string> actual = LinesOf(results.at(2 * i + 1));
    if (expected == actual) continue;
    co_return absl::DataLossError(absl::StrCat(kInvariants[i].violation, ": expected {",
                                               absl::StrJoin(expected, " "), "}, found {",
                                               absl::StrJoin(actual, " "), "}"));
  }
  co_return absl::OkStatus();
}

bool IsViolation(const absl::Status& error) {
  return sql::ReportOf(error).sqlstate.starts_with("23");
}

// Whether an object is missing, exists already or has dependents, because of other migrations.
bool IsInapplicable(const absl::Status& error) {
  const std::set<std::string> states = {"2BP01", "42701", "42703", "42704",
                                        "42710", "42P01", "42P07"};
  return states.contains(sql::ReportOf(error).sqlstate);
}

}  // namespace

Task<absl::Status> SqlMigrations::Open() {
  const std::string text = absl::StrCat(
      "CREATE TABLE IF NOT EXISTS features (name text PRIMARY KEY);"
      "CREATE TABLE IF NOT EXISTS attempts (id integer PRIMARY KEY);"
      "CREATE TABLE IF NOT EXISTS owners (id integer PRIMARY KEY);"
      "CREATE TABLE IF NOT EXISTS mirror (id integer PRIMARY KEY, owner integer, tag integer);"
      "CREATE TABLE IF NOT EXISTS pets (id integer PRIMARY KEY, owner integer, tag integer)",
      options_.shards > 1 ? absl::StrCat(" WITH (split_at = '(", options_.rows / 2, ")')") : "",
      ";INSERT INTO pets VALUES (0, 0, 1000) ON CONFLICT DO NOTHING"
      ";INSERT INTO mirror VALUES (0, 0, 1000) ON CONFLICT DO NOTHING");
  PatientClient client(&connector_, options_.patience);
  co_return (co_await client.Run(text)).status();
}

std::string SqlMigrations::DrawWrite() {
  const int64_t id = random_.Uniform(1, options_.rows);
  const int64_t owner = random_.Uniform(1, kOwners);
  const int64_t tag = random_.Uniform(1, 1000);
  std::string write;
  switch (random_.Uniform(0, 15)) {
    case 0:
      if (random_.Chance(0.3)) return absl::StrCat("DELETE FROM owners WHERE id = ", owner, ";");
      [[fallthrough]];
    case 1:
    case 2:
      return "INSERT INTO owners VALUES (1), (2), (3) ON CONFLICT DO NOTHING;";
    case 3:
      write = absl::StrCat("DELETE FROM $table WHERE id = ", id, ";");
      break;
    case 4:
    case 5:
      write = absl::StrCat("UPDATE $table SET tag = ", tag, " WHERE id = ", id, ";");
      break;
    default:
      write = absl::StrCat("INSERT INTO $table (id, owner, tag) VALUES (", id, ", ", owner, ", ",
                           tag, ") ON CONFLICT (id) DO UPDATE SET owner = excluded.owner;");
  }
  return absl::StrReplaceAll(write, {{"$table", "pets"}}) +
         absl::StrReplaceAll(write, {{"$table", "mirror"}});
}

// A pause before a commit lets other transactions begin and end in the meantime.
std::string SqlMigrations::DrawPause(double chance) {
  if (!random_.Chance(chance)) return "";
  return absl::StrCat("SELECT pg_sleep(", random_.Uniform(10, 300), " / 1000.0);");
}

std::string SqlMigrations::DrawMigration(const SqlResult& recorded) {
  std::multiset<std::string> present = LinesOf(recorded);
  std::string text;
  if (random_.Chance(0.6)) text += "SET LOCAL isochron.online_build_rows = 0;";
  for (int64_t steps = random_.Chance(0.3) ? 2 : 1; steps > 0; --steps) {
    const Feature& feature = DrawFeature(&random_, focus_);
    std::string step =
        absl::StrCat(feature.drop, "; DELETE FROM features WHERE name = '", feature.name, "';");
    if (present.erase(feature.name) == 0) {
      present.insert(feature.name);
      step = absl::StrCat(feature.add, "; INSERT INTO features VALUES ('", feature.name, "');");
    }
    if (random_.Chance(0.15)) absl::StrAppend(&text, "SAVEPOINT s;", step, "ROLLBACK TO s;");
    text += step;
    if (random_.Chance(0.2)) text += DrawWrite();
  }
  // The deletion of an owner should fall between the validation of a key and its commit.
  if (focus_ == Focus::kForeignKey && present.contains("f_reference"))
    text += "SELECT pg_sleep(0.3);";
  return text + DrawPause(0.4);
}

Task<absl::Status> SqlMigrations::Migrate(PatientClient* client) {
  CO_ASSIGN_OR_RETURN(const std::vector<SqlResult> recorded,
                      co_await client->Run("TABLE features"));
  if (!LinesOf(recorded.back()).contains("f_reference")) {
    CO_RETURN_IF_ERROR((co_await client->Run(
                            "INSERT INTO owners VALUES (0), (1), (2), (3) ON CONFLICT DO NOTHING"))
                           .status());
  }
  const int attempt = ++attempts_;
  const bool commits = random_.Chance(0.85);
  const std::string text =
      absl::StrCat("BEGIN;", DrawMigration(recorded.back()), "INSERT INTO attempts VALUES (",
                   attempt, ");", commits ? "COMMIT" : "ROLLBACK");
  const absl::Status done = (co_await client->RunOnce(text)).status();
  if (done.ok()) {
    committed_[attempt] = commits;
    figures_.changes += commits ? 1 : 0;
    // Later writes may repair what this migration has missed.
    co_return co_await CheckInvariants(client);
  }
  if (IsBroken(done) || sql::ReportOf(done).sqlstate == "40003") co_return absl::OkStatus();
  committed_[attempt] = false;
  co_return IsPassing(done) || IsViolation(done) || IsInapplicable(done) ? absl::OkStatus() : done;
}

Task<void> SqlMigrations::RunWriter() {
  PatientClient client(&connector_, options_.patience);
  while (working() && (co_await runtime::SleepFor(random_.Exponential(20ms))).ok()) {
    std::string text = DrawWrite();
    text += DrawPause(0.1);
    const absl::Status written = (co_await client.Run(text)).status();
    if (written.ok()) {
      ++figures_.writes;
    } else if (!IsViolation(written)) {
      failure_.Update(written);
    }
  }
}

// The writers soon wait for a migration's locks on the pets. This client does not.
Task<void> SqlMigrations::RunOwnerDeleter() {
  PatientClient client(&connector_, options_.patience);
  while (working() && (co_await runtime::SleepFor(random_.Exponential(400ms))).ok()) {
    const absl::Status deleted = (co_await client.Run("DELETE FROM owners WHERE id = 0")).status();
    if (!deleted.ok() && !IsViolation(deleted)) failure_.Update(deleted);
  }
}

Task<void> SqlMigrations::RunMigrator() {
  PatientClient client(&connector_, options_.patience);
  // After the longer pauses, the writers have a schema lease at any level.
  while (working() && (co_await runtime::SleepFor(random_.Chance(0.15) ? 1500ms : 20ms)).ok()) {
    failure_.Update(co_await Migrate(&client));
  }
}

Task<void> SqlMigrations::RunAuditor() {
  PatientClient client(&connector_, options_.patience);
  while (working() && (co_await runtime::SleepFor(100ms)).ok()) {
    failure_.Update(co_await CheckInvariants(&client));
    ++figures_.audits;
  }
}

Task<absl::Status> SqlMigrations::Work() {
  runtime::TaskScope scope(runtime::Executor::Current(), co_await runtime::CurrentCancelScope());
  for (int i = 0; i < options_.writers; ++i) scope.Spawn(RunWriter());
  for (int i = 0; i < options_.auditors; ++i) scope.Spawn(RunAuditor());
  for (int i = 0; i < options_.changers; ++i) scope.Spawn(RunMigrator());
  if (focus_ == Focus::kForeignKey) scope.Spawn(RunOwnerDeleter());
  co_await scope.Join();
  co_return failure_;
}

Task<absl::Status> SqlMigrations::Close() {
  PatientClient client(&connector_, options_.patience);
  CO_RETURN_IF_ERROR(
      (co_await client.Run("ALTER TABLE pets ADD IF NOT EXISTS last text")).status());
  CO_ASSIGN_OR_RETURN(const std::vector<SqlResult> results, co_await client.Run("TABLE attempts"));
  const std::multiset<std::string> applied = LinesOf(results.front());
  for (const auto& outcome : committed_) {
    const auto [attempt, committed] = outcome;
    if (applied.contains(absl::StrCat(attempt)) == committed) continue;
    co_return absl::DataLossError(absl::StrCat("a client was told the wrong outcome: migration ",
                                               attempt, committed ? " is lost" : " has committed"));
  }
  co_return co_await CheckInvariants(&client);
}

}  // namespace workload

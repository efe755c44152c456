#include "workload/sql/administration/sql_audit.h"

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/sleep.h"
#include "runtime/tasks/task_scope.h"

namespace workload {

using runtime::Task;
using namespace std::chrono_literals;

namespace {

constexpr char kAuditFunctions[] = R"(
  CREATE TABLE IF NOT EXISTS audit (id bigserial PRIMARY KEY, kind text, item int, version int,
                                    token bigint);
  CREATE OR REPLACE FUNCTION number_version() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
    NEW.version := OLD.version + 1;
    RETURN NEW;
  END $$;
  CREATE OR REPLACE FUNCTION record_row() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
    INSERT INTO audit VALUES (DEFAULT, TG_ARGV[0], NEW.id, NEW.version, NEW.token);
    RETURN NULL;
  END $$;
  CREATE OR REPLACE FUNCTION record_rows() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
    INSERT INTO audit (kind, item, version, token) SELECT 'statement', * FROM changed;
    RETURN NULL;
  END $$;)";

constexpr char kAuditTriggers[] = R"(
  CREATE OR REPLACE TRIGGER numbers BEFORE UPDATE ON items
    FOR EACH ROW EXECUTE FUNCTION number_version();
  CREATE OR REPLACE TRIGGER each_row AFTER UPDATE ON items
    FOR EACH ROW EXECUTE FUNCTION record_row('row');
  CREATE OR REPLACE TRIGGER all_rows AFTER UPDATE ON items REFERENCING NEW TABLE AS changed
    EXECUTE FUNCTION record_rows();
  DROP TRIGGER IF EXISTS at_commit ON items;
  CREATE CONSTRAINT TRIGGER at_commit AFTER UPDATE ON items INITIALLY DEFERRED
    FOR EACH ROW EXECUTE FUNCTION record_row('deferred');)";

constexpr char kRecordsOfAChange[] = "6";  // Two rows and three triggers.

}  // namespace

Task<absl::Status> SqlAudit::Open() {
  const std::string text = absl::StrCat(
      "CREATE TABLE IF NOT EXISTS items (id int PRIMARY KEY, version int DEFAULT 0, token bigint) "
      "WITH (split_at = '(2)', audit = writes); INSERT INTO items SELECT generate_series(0, ",
      options_.rows - 1, ") ON CONFLICT DO NOTHING;", kAuditFunctions, kAuditTriggers);
  PatientClient client(&connector_, options_.patience);
  co_return (co_await client.Run(text)).status();
}

std::vector<std::string> SqlAudit::DrawChange(int64_t token) {
  const int64_t a = random_.Uniform(0, options_.rows - 1);
  const int64_t b = (a + random_.Uniform(1, options_.rows - 1)) % options_.rows;
  const auto update = [](int64_t value, const std::string& ids) {
    return absl::StrCat("UPDATE items SET token = ", value, " WHERE id IN (", ids, ")");
  };
  const std::string first = absl::StrCat(a), second = absl::StrCat(b);
  if (random_.Chance(0.3)) return {update(token, absl::StrCat(a, ", ", b))};
  if (random_.Chance(0.3)) {
    return {absl::StrCat("INSERT INTO items (id) VALUES (", a, "), (", b,
                         ") ON CONFLICT (id) DO UPDATE SET token = ", token)};
  }
  // The rollback also takes back the firing of a trigger that was deferred before the savepoint.
  const char* const early = random_.Chance(0.5) ? "; SET CONSTRAINTS ALL IMMEDIATE" : "";
  outcomes_[-token] = false;
  return {"BEGIN; " + update(token, first),
          absl::StrCat("SAVEPOINT s; ", update(-token, second), early, "; ROLLBACK TO s"),
          update(token, second), "COMMIT"};
}

Task<absl::Status> SqlAudit::Attempt(PatientClient* client, std::vector<std::string> texts) {
  for (std::string& text : texts) {
    const absl::Status status = (co_await client->RunOnce(std::move(text))).status();
    if (status.ok()) continue;
    if (IsBroken(status)) co_return status;
    if (!IsPassing(status)) failure_.Update(status);
    (co_await client->Run("ROLLBACK")).IgnoreError();
    co_return status;
  }
  co_return absl::OkStatus();
}

Task<void> SqlAudit::RunWriter() {
  PatientClient client(&connector_, options_.patience);
  while (working() && (co_await runtime::SleepFor(random_.Exponential(300ms))).ok()) {
    const int64_t token = ++tokens_;
    const absl::Status status = co_await Attempt(&client, DrawChange(token));
    if (status.ok() || IsConflict(status)) outcomes_[token] = status.ok();
    if (status.ok()) ++committed_;
  }
}

Task<void> SqlAudit::RunReplacer() {
  PatientClient client(&connector_, options_.patience);
  while (working() && (co_await runtime::SleepFor(random_.Exponential(4s))).ok()) {
    std::vector<std::string> texts = {random_.Chance(0.5) ? kAuditFunctions : kAuditTriggers};
    (co_await Attempt(&client, std::move(texts))).IgnoreError();
  }
}

Task<absl::Status> SqlAudit::CheckVersions(PatientClient* client) {
  CO_ASSIGN_OR_RETURN(const std::vector<SqlResult> results, co_await client->Run(R"(
      SELECT format('row %s has %s versions, and the %s trigger has recorded %s', i.id, i.version,
                    k.kind, array_agg(a.version ORDER BY a.version))
      FROM items i CROSS JOIN (VALUES ('row'), ('statement'), ('deferred')) k (kind)
        LEFT JOIN audit a ON a.item = i.id AND a.kind = k.kind
      GROUP BY i.id, k.kind
      HAVING (count(a.id), count(DISTINCT a.version), coalesce(max(a.version), 0))
        <> (i.version, i.version, i.version))"));
  if (results.front().rows.empty()) co_return absl::OkStatus();
  co_return absl::DataLossError("TX-TRIGGERS: " + results.front().rows[0][0].value_or(""));
}

Task<void> SqlAudit::RunAuditor() {
  PatientClient client(&connector_, options_.patience);
  while (working() && (co_await runtime::SleepFor(random_.Exponential(2s))).ok()) {
    failure_.Update(co_await CheckVersions(&client));
  }
}

Task<absl::Status> SqlAudit::Work() {
  runtime::TaskScope scope(runtime::Executor::Current(), co_await runtime::CurrentCancelScope());
  for (int i = 0; i < options_.writers; ++i) scope.Spawn(RunWriter());
  scope.Spawn(RunReplacer());
  scope.Spawn(RunAuditor());
  co_await scope.Join();
  co_return failure_;
}

Task<absl::Status> SqlAudit::Close() {
  PatientClient client(&connector_, options_.patience);
  CO_RETURN_IF_ERROR(co_await CheckVersions(&client));
  CO_ASSIGN_OR_RETURN(const std::vector<SqlResult> results,
                      co_await client.Run("SELECT token, count(*) FROM audit GROUP BY token"));
  std::map<std::string, std::string> records;
  for (const auto& row : results.front().rows) records[row[0].value_or("")] = row[1].value_or("");
  for (const auto& outcome : outcomes_) {
    const auto [token, committed] = outcome;
    const std::string& found = records.try_emplace(absl::StrCat(token), "0").first->second;
    if (found == (committed ? kRecordsOfAChange : "0")) continue;
    co_return absl::DataLossError(
        absl::StrCat("TX-TRIGGERS: change ", token, committed ? " has" : " has not",
                     " committed, and the triggers have recorded it ", found, " times"));
  }
  co_return co_await CheckTrail(&client);
}

// The triggers' table says which changes have committed, also where their clients do not know.
Task<absl::Status> SqlAudit::CheckTrail(PatientClient* client) {
  CO_ASSIGN_OR_RETURN(const std::vector<SqlResult> results, co_await client->Run(R"(
      SELECT token, a.token IS NOT NULL, t.ids, t.rows
      FROM (SELECT DISTINCT token FROM audit) a FULL JOIN (
        SELECT substring(statement FROM 'token = (-?[0-9]+)')::int8 AS token,
               string_agg(id, ' ') AS ids,
               sum(CASE WHEN statement ~ ' IN [(][0-9]+[)]' THEN 1 ELSE 2 END) AS rows
        FROM isochron.audit_trail WHERE event = 'write' AND statement LIKE '%token = %'
        GROUP BY 1) t USING (token))"));
  for (const auto& row : results.front().rows) {
    const bool committed = row[1] == "t";
    if (!committed || row[3] != "2") {
      co_return absl::DataLossError(absl::StrCat(
          "AUDIT-ATOMIC: change ", row[0].value_or(""), committed ? " has" : " has not",
          " committed, and the audit trail has the statements for ", row[3].value_or("0"),
          " of its 2 rows"));
    }
    const std::string ids = row[2].value_or("");
    for (const absl::string_view id : absl::StrSplit(ids, ' ')) trail_ids_.emplace_back(id);
  }
  co_return absl::OkStatus();
}

}  // namespace workload

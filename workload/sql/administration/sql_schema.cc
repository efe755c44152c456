#include "workload/sql/administration/sql_schema.h"

#include <algorithm>
#include <array>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/executor.h"
#include "runtime/tasks/sleep.h"
#include "runtime/tasks/task_scope.h"
#include "sql/engine/types/error.h"

namespace workload {

using runtime::Duration;
using runtime::Task;
using namespace std::chrono_literals;

namespace {

// Few values, so that the index has several rows for each.
constexpr int kValues = 4;
constexpr char kDefault[] = "7";
constexpr Duration kSchemaPause = 20ms;
constexpr Duration kBetweenChanges = 300ms;

constexpr char kMakeIndex[] = "CREATE INDEX IF NOT EXISTS items_value ON items (value)@";

// Each statement is idempotent, because it is retried if the connection breaks.
constexpr std::array<const char*, 8> kChanges = {
    kMakeIndex, "DROP INDEX IF EXISTS items_value",
    "CREATE UNIQUE INDEX IF NOT EXISTS items_pair ON items (value, id)@",
    "DROP INDEX IF EXISTS items_pair",
    // This index can rarely be built, and then it rejects most writes.
    "CREATE UNIQUE INDEX IF NOT EXISTS items_once ON items (value)@",
    "DROP INDEX IF EXISTS items_once",
    "ALTER TABLE items ADD COLUMN IF NOT EXISTS extra integer NOT NULL DEFAULT 7",
    "ALTER TABLE items DROP COLUMN IF EXISTS extra"};

// Returns true if a unique index rejected the statement.
bool IsTaken(const absl::Status& status) {
  return sql::HasState(status, sql::sqlstate::kUniqueViolation);
}

// A set of rows, each formatted as "value:id".
using Found = std::set<std::string>;

// Each range comes twice. The expressions of the second query keep it from using an index.
constexpr char kOrderedRanges[] =
    "SELECT id FROM items WHERE id BETWEEN 2 AND 25 ORDER BY id DESC LIMIT 12; "
    "SELECT id FROM items WHERE id + 0 BETWEEN 2 AND 25 ORDER BY id + 0 DESC LIMIT 12; "
    "SELECT id FROM items WHERE value > 0 ORDER BY value, id LIMIT 12; "
    "SELECT id FROM items WHERE value + 0 > 0 ORDER BY value + 0, id + 0 LIMIT 12; ";

}  // namespace

SqlSchema::SqlSchema(runtime::Random random, SqlConnector* connector, SqlSchemaOptions options)
    : random_(random), connector_(*connector), options_(options) {}

void SqlSchema::Fail(const absl::Status& why) {
  if (failure_.ok()) failure_ = why;
}

std::string SqlSchema::WithBuckets(const char* text) const {
  const std::string with = absl::StrCat(" WITH (buckets = ", options_.buckets, ")");
  return absl::StrReplaceAll(text, {{"@", options_.buckets > 0 ? with : ""}});
}

Task<absl::Status> SqlSchema::Open() {
  std::vector<std::string> points;
  for (int shard = 1; shard < options_.shards; ++shard) {
    points.push_back(absl::StrCat("(", 1 + options_.rows * shard / options_.shards, ")"));
  }
  std::string text = WithBuckets(
      "CREATE TABLE IF NOT EXISTS items (id integer PRIMARY KEY@, value integer NOT NULL)");
  if (!points.empty() && options_.buckets == 0) {
    absl::StrAppend(&text, " WITH (split_at = '", absl::StrJoin(points, ", "), "')");
  }
  PatientClient client(&connector_, options_.patience);
  co_return (co_await client.Run(std::move(text))).status();
}

Task<void> SqlSchema::Writer() {
  PatientClient client(&connector_, options_.patience);
  while (working()) {
    const int64_t id = random_.Uniform(1, options_.rows);
    const int64_t value = random_.Uniform(0, kValues - 1);
    std::string text;
    switch (random_.Uniform(0, 3)) {
      case 0:
        text = absl::StrCat("DELETE FROM items WHERE id = ", id);
        break;
      case 1:
        text = absl::StrCat("UPDATE items SET value = ", value, " WHERE id = ", id);
        break;
      default:
        text = absl::StrCat("INSERT INTO items (id, value) VALUES (", id, ", ", value,
                            ") ON CONFLICT (id) DO UPDATE SET value = excluded.value");
    }
    const absl::Status written = (co_await client.Run(std::move(text))).status();
    if (!written.ok() && !IsTaken(written)) co_return Fail(written);
    ++figures_.writes;
  }
}

Task<void> SqlSchema::Changer() {
  PatientClient client(&connector_, options_.patience);
  while (working()) {
    const auto change = static_cast<size_t>(random_.Uniform(0, kChanges.size() - 1));
    const absl::Status changed = (co_await client.Run(WithBuckets(kChanges[change]))).status();
    if (!changed.ok() && !IsTaken(changed)) co_return Fail(changed);
    ++figures_.changes;
    if (!(co_await runtime::SleepFor(random_.Exponential(kBetweenChanges))).ok()) co_return;
  }
}

Task<void> SqlSchema::Auditor() {
  PatientClient client(&connector_, options_.patience);
  while (working()) {
    const absl::Status right = co_await Audit(&client);
    if (!right.ok()) co_return Fail(right);
    if (!(co_await runtime::SleepFor(kSchemaPause)).ok()) co_return;
  }
}

// In one snapshot, compares a full scan with lookups by value, which use the index if it exists.
Task<absl::Status> SqlSchema::Audit(PatientClient* client) {
  std::string text = "BEGIN READ ONLY; SELECT * FROM items ORDER BY id; ";
  for (int value = 0; value < kValues; ++value) {
    absl::StrAppend(&text, "SELECT value, id FROM items WHERE value = ", value, "; ");
  }
  CO_ASSIGN_OR_RETURN(const std::vector<SqlResult> seen,
                      co_await client->Run(text + kOrderedRanges + "COMMIT"));
  for (size_t i = 2 + kValues; i + 2 < seen.size(); i += 2) {
    if (seen[i].rows != seen[i + 1].rows)
      co_return absl::DataLossError("a range of an index has other rows, or another order");
  }
  Found rows;
  size_t columns = 0;
  for (const auto& row : seen.at(1).rows) {
    rows.insert(absl::StrCat(*row.at(1), ":", *row.at(0)));
    columns = std::max(columns, row.size());
    if (row.size() == columns && (columns == 2 || row.at(2) == kDefault)) continue;
    co_return absl::DataLossError("a row has half a column: it came with another schema");
  }
  Found found;
  for (size_t value = 0; value < kValues; ++value) {
    for (const auto& row : seen.at(2 + value).rows) {
      found.insert(absl::StrCat(*row.at(0), ":", *row.at(1)));
    }
  }
  ++figures_.audits;
  if (rows == found) co_return absl::OkStatus();
  co_return absl::DataLossError(absl::StrCat("rows are (value:id) ", absl::StrJoin(rows, " "),
                                             ", and by their values are found ",
                                             absl::StrJoin(found, " ")));
}

Task<absl::Status> SqlSchema::Work() {
  runtime::TaskScope scope(runtime::Executor::Current(), co_await runtime::CurrentCancelScope());
  for (int i = 0; i < options_.writers; ++i) scope.Spawn(Writer());
  for (int i = 0; i < options_.auditors; ++i) scope.Spawn(Auditor());
  for (int i = 0; i < options_.changers; ++i) scope.Spawn(Changer());
  co_await scope.Join();
  co_return failure_;
}

Task<absl::Status> SqlSchema::Close() {
  PatientClient client(&connector_, options_.patience);
  CO_RETURN_IF_ERROR(co_await Audit(&client));
  CO_RETURN_IF_ERROR((co_await client.Run(WithBuckets(kMakeIndex))).status());
  co_return co_await Audit(&client);
}

}  // namespace workload

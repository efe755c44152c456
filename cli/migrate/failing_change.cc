#include "cli/migrate/failing_change.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/migrate/schema_copy.h"
#include "cli/migrate/way_back.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/types/error.h"
#include "sql/services/subscriptions/message_fields.h"

namespace cli {

namespace {

using sql::subscriptions::MessageFields;

// A table as pgoutput describes it. All names are quoted.
struct StreamedTable {
  std::string name;
  std::vector<std::string> columns;
  std::vector<bool> is_sent_key;
  std::vector<std::string> own_key;  // The columns by which PostgreSQL finds a row, if any.
};

StreamedTable DescriptionIn(MessageFields* fields) {
  StreamedTable table;
  table.name = QuotedName(std::string(fields->Text()));
  table.name += "." + QuotedName(std::string(fields->Text()));
  fields->Letter();
  for (uint64_t left = fields->Number(2); left > 0 && fields->ok(); --left) {
    table.is_sent_key.push_back(fields->Number(1) != 0);
    table.columns.push_back(QuotedName(std::string(fields->Text())));
    fields->Bytes(8);  // The type and its modifier.
  }
  return table;
}

// Returns a constant for each column.
std::vector<std::string> ConstantsIn(MessageFields* fields) {
  std::vector<std::string> constants;
  for (uint64_t left = fields->Number(2); left > 0 && fields->ok(); --left) {
    constants.push_back(fields->Letter() == 't'
                            ? QuotedText(std::string(fields->Bytes(fields->Number(4))))
                            : "NULL");
  }
  return constants;
}

// Returns the end of a statement that changes one row.
std::string WhereIs(const StreamedTable& table, const std::vector<std::string>& row) {
  std::vector<std::string> tests = {"true"};
  for (size_t i = 0; i < row.size(); ++i) {
    const std::string& column = table.columns.at(i);
    if (std::ranges::count(table.own_key, column) > 0) {
      tests.push_back(absl::StrCat(column, " = ", row[i]));
    } else if (table.own_key.empty() && table.is_sent_key[i]) {
      tests.push_back(absl::StrCat("format('%L', ", column, ") = quote_nullable(", row[i], ")"));
    }
  }
  return absl::StrCat(" WHERE ctid = (SELECT ctid FROM ONLY ", table.name, " WHERE ",
                      absl::StrJoin(tests, " AND "), " LIMIT 1)");
}

std::string StatementOfChange(char action, const StreamedTable& table, MessageFields* fields) {
  const bool has_both = fields->Letter() != 'N' && action == 'U';
  const std::vector<std::string> old = ConstantsIn(fields);
  if (has_both) fields->Letter();
  const std::vector<std::string> now = has_both ? ConstantsIn(fields) : old;
  const std::string columns = absl::StrJoin(table.columns, ", ");
  if (action == 'I') {
    return absl::StrCat("INSERT INTO ", table.name, " (", columns,
                        ") OVERRIDING SYSTEM VALUE VALUES (", absl::StrJoin(now, ", "), ")");
  }
  // Without a key, a subscription compares all columns, as DISTINCT does.
  std::string compares =
      table.own_key.empty()
          ? absl::StrCat("SELECT DISTINCT ", columns, " FROM ONLY ", table.name, " LIMIT 0;")
          : "";
  if (action == 'D') return compares + "DELETE FROM ONLY " + table.name + WhereIs(table, old);
  std::vector<std::string> assignments;
  for (size_t i = 0; i < now.size(); ++i) {
    if (now[i] != old.at(i) || std::ranges::count(table.own_key, table.columns.at(i)) == 0)
      assignments.push_back(absl::StrCat(table.columns[i], " = ", now[i]));
  }
  if (assignments.empty()) return compares;
  return absl::StrCat(compares, "UPDATE ONLY ", table.name, " SET ",
                      absl::StrJoin(assignments, ", "), WhereIs(table, old));
}

// Returns the messages of the slot's next transaction.
absl::StatusOr<std::vector<std::string>> NextTransaction(const Side& isochron,
                                                         const std::string& name) {
  ASSIGN_OR_RETURN(Side session, isochron.NewSession());
  ASSIGN_OR_RETURN(const std::string copy,
                   session.Value(absl::StrCat(
                       "SELECT slot_name FROM pg_copy_logical_replication_slot(", QuotedText(name),
                       ", ", QuotedText(name + "_"), " || pg_backend_pid(), true)")));
  ASSIGN_OR_RETURN(
      std::vector<std::string> messages,
      session.Column(absl::StrCat(
          "SELECT encode(data, 'hex') FROM pg_logical_slot_peek_binary_changes(", QuotedText(copy),
          ", NULL, 1, 'proto_version', '1', 'publication_names', ", QuotedText(name), ")")));
  for (std::string& message : messages) message = absl::HexStringToBytes(message);
  return messages;
}

// Completes the table's description. Returns the error if PostgreSQL lacks the table or a column.
absl::StatusOr<std::string> FindInPostgresql(StreamedTable* table, Side* session) {
  ASSIGN_OR_RETURN(
      std::string lack,
      TryStatement(session, absl::StrCat("SELECT ", absl::StrJoin(table->columns, ", "), " FROM ",
                                         table->name, " LIMIT 0")));
  if (!lack.empty()) return lack;
  ASSIGN_OR_RETURN(table->own_key,
                   session->Column(absl::StrCat(R"(
      SELECT '"' || replace(attname, '"', '""') || '"' FROM pg_attribute, (
        SELECT indrelid, indkey FROM pg_index WHERE indimmediate
        AND (indisreplident OR indisprimary) AND indrelid = )",
                                                QuotedText(table->name), R"(::regclass
        ORDER BY indisreplident DESC LIMIT 1) own
      WHERE attrelid = indrelid AND attnum = ANY (indkey))")));
  for (const std::string& column : table->own_key) {
    if (std::ranges::count(table->columns, column) == 0)
      return "a stream cannot send the generated column " + column + " of the key";
  }
  return "";
}

}  // namespace

absl::StatusOr<std::string> FindFailingChange(const Side& isochron, const Side& postgresql,
                                              const std::string& name) {
  ASSIGN_OR_RETURN(const std::vector<std::string> messages, NextTransaction(isochron, name));
  ASSIGN_OR_RETURN(Side session, postgresql.NewSession());
  // The end of the session takes the block back.
  RETURN_IF_ERROR(session.Run("BEGIN; SET LOCAL lock_timeout = '2s'"));
  std::map<uint64_t, StreamedTable> tables;
  std::map<uint64_t, std::string> faults;
  for (const std::string& message : messages) {
    MessageFields fields(message);
    const char action = fields.Letter();
    if (absl::string_view("RIUD").find(action) == absl::string_view::npos) continue;
    const uint64_t oid = fields.Number(4);
    StreamedTable& table = tables[oid];
    std::string& fault = faults[oid];
    if (action == 'R') {
      table = DescriptionIn(&fields);
      ASSIGN_OR_RETURN(fault, FindInPostgresql(&table, &session));
      if (fault.empty()) RETURN_IF_ERROR(SuspendTriggers({table.name}, &session).status());
      continue;
    }
    // A key with a generated column does not stop an insert.
    if (!fault.empty() && (action != 'I' || table.own_key.empty()))
      return absl::StrCat(fault, " (table ", table.name, ")");
    absl::Status applied = session.Run(StatementOfChange(action, table, &fields));
    // A subscription may set any column, and waits for any lock.
    if (sql::HasState(applied, sql::sqlstate::kGeneratedAlways) ||
        sql::HasState(applied, sql::sqlstate::kLockNotAvailable))
      return "";
    if (IsWorthAnotherTry(applied)) return applied;
    if (!applied.ok()) return absl::StrCat(applied.message(), " (table ", table.name, ")");
  }
  return "";
}

}  // namespace cli

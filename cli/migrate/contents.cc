#include "cli/migrate/contents.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "cli/terminal/progress_line.h"
#include "runtime/status_macros.h"

namespace cli {

namespace {

// Returns a query for `columns` of the user's relations of one kind, in the order of creation.
std::string QueryOfRelations(const std::string& columns, char kind) {
  return absl::StrCat(
      "SELECT format('%I.%I', n.nspname, c.relname), ", columns,
      " FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace WHERE c.relkind = '",
      std::string(1, kind),
      "' AND c.oid >= 16384 AND c.relpersistence <> 't' AND c.oid NOT IN (SELECT objid FROM "
      "pg_depend WHERE classid = 'pg_class'::regclass AND deptype = 'e') ORDER BY c.oid");
}

// Returns the number of rows, and a sum that does not depend on their order.
absl::StatusOr<std::vector<std::string>> ChecksumOfTable(const MovedTable& table, Side* side) {
  ASSIGN_OR_RETURN(TextRows rows, side->Rows(absl::StrCat(
                                      "SELECT count(*), sum(('x' || left(md5(ROW(", table.columns,
                                      ")::text), 15))::bit(60)::bigint) FROM ONLY ", table.name)));
  return std::move(rows.at(0));
}

absl::Status CopyLargeObject(const std::string& oid, Side* from, Side* to) {
  constexpr int64_t kPieceBytes = 1 << 20;
  RETURN_IF_ERROR(to->Run(absl::StrCat("SELECT lo_create(", oid, ")")));
  for (int64_t offset = 0;; offset += kPieceBytes) {
    ASSIGN_OR_RETURN(
        const std::string piece,
        from->Value(absl::StrCat("SELECT lo_get(", oid, ", ", offset, ", ", kPieceBytes, ")")));
    if (piece == "\\x") return absl::OkStatus();
    RETURN_IF_ERROR(
        to->Run(absl::StrCat("SELECT lo_put(", oid, ", ", offset, ", ", QuotedText(piece), ")")));
  }
}

}  // namespace

absl::StatusOr<std::vector<MovedTable>> ListMovedTables(Side* side) {
  ASSIGN_OR_RETURN(const TextRows rows, side->Rows(QueryOfRelations(R"(
      (SELECT string_agg(quote_ident(attname), ', ' ORDER BY attnum) FROM pg_attribute
       WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped),
      c.relpersistence = 'u',
      c.relreplident = 'f',
      EXISTS (
        SELECT FROM pg_index WHERE indrelid = c.oid AND indimmediate AND indisvalid
        AND CASE c.relreplident WHEN 'd' THEN indisprimary WHEN 'i' THEN indisreplident END
        AND NOT EXISTS (SELECT FROM pg_attribute WHERE attrelid = indrelid
                        AND attnum = ANY (indkey) AND attgenerated <> '')),
      EXISTS (SELECT FROM pg_attribute WHERE attrelid = c.oid AND attgenerated = 'v'),
      EXISTS (SELECT FROM pg_index JOIN pg_attribute ON attrelid = indrelid WHERE indrelid = c.oid
              AND indisprimary AND attnum = ANY (indkey) AND attgenerated <> ''))",
                                                                    'r')));
  std::vector<MovedTable> tables;
  for (const std::vector<std::string>& row : rows) {
    const bool is_full = row[3] == "t";
    const bool has_key = row[4] == "t";
    tables.push_back({.name = row[0],
                      .columns = row[1],
                      .unlogged = row[2] == "t",
                      .lacks_identity = !is_full && !has_key,
                      .has_virtual_identity = !has_key && row[5] == "t",
                      .has_generated_key = row[6] == "t"});
  }
  return tables;
}

absl::StatusOr<std::vector<std::string>> ListRelations(Side* side, char kind) {
  ASSIGN_OR_RETURN(const TextRows rows, side->Rows(QueryOfRelations("0", kind)));
  std::vector<std::string> names;
  names.reserve(rows.size());
  for (const std::vector<std::string>& row : rows) names.push_back(row[0]);
  return names;
}

absl::StatusOr<std::string> LineOfChecksum(const MovedTable& table, Side* side) {
  ASSIGN_OR_RETURN(const std::vector<std::string> checksum, ChecksumOfTable(table, side));
  if (checksum[0] == "0") return "";
  return absl::StrCat("\n", table.name, " ", checksum[0], ":", checksum[1], ";");
}

absl::StatusOr<std::string> CompareTables(const std::vector<MovedTable>& tables, Side* from,
                                          Side* to) {
  ProgressLine progress;
  std::string differences;
  int64_t total = 0;
  for (const MovedTable& table : tables) {
    progress.Show("comparing " + table.name);
    ASSIGN_OR_RETURN(const std::vector<std::string> expected, ChecksumOfTable(table, from));
    ASSIGN_OR_RETURN(const std::vector<std::string> found, ChecksumOfTable(table, to));
    if (int64_t rows = 0; absl::SimpleAtoi(expected[0], &rows)) total += rows;
    if (found == expected) continue;
    absl::StrAppend(&differences, differences.empty() ? "" : ", ", table.name, " (", expected[0],
                    " rows, and ", found[0], " in the copy)");
  }
  if (!differences.empty())
    return absl::FailedPreconditionError("the checksums differ in " + differences);
  return absl::StrCat("The checksums are equal. Tables: ", tables.size(), ". Rows: ", total, ".");
}

absl::Status RefreshMovedViews(Side* from, Side* to, const Side* isochron) {
  const std::string query = QueryOfRelations("c.relispopulated", 'm');
  ASSIGN_OR_RETURN(const TextRows theirs, from->Rows(query));
  ASSIGN_OR_RETURN(const TextRows ours, to->Rows(query));
  std::set<std::string> filled;
  for (const std::vector<std::string>& view : theirs) {
    if (view[1] == "t") filled.insert(view[0]);
  }
  std::set<std::string> present;
  for (const std::vector<std::string>& view : ours) present.insert(view[0]);
  // Isochron has created the views in the order of the dump, so each follows those that it reads.
  for (const std::vector<std::string>& view : to == isochron ? ours : theirs) {
    if (!filled.contains(view[0]) || !present.contains(view[0])) continue;
    // The view's functions may rely on the usual path, and its owner may be under policies.
    RETURN_IF_ERROR(
        to->Run(absl::StrCat("SET LOCAL search_path = public; SET LOCAL row_security = ",
                             "on; REFRESH MATERIALIZED VIEW ", view[0])));
  }
  return absl::OkStatus();
}

absl::Status CopyWholeTable(const MovedTable& table, Side* from, Side* to) {
  // A dump puts a child's inherited columns first, so their order may differ between the sides.
  ASSIGN_OR_RETURN(const std::string columns,
                   from->Value(absl::StrCat(
                       "SELECT coalesce(' (' || string_agg(quote_ident(attname), ', ') || ')', '') "
                       "FROM pg_attribute WHERE attnum > 0 AND NOT attisdropped "
                       "AND attgenerated = '' AND attrelid = ",
                       QuotedText(table.name), "::regclass")));
  const std::string copy = absl::StrCat("COPY ", table.name, columns);
  SqlHearer receiver;
  receiver.copy_in = [&](const CopySender& send) {
    absl::Status sent;
    SqlHearer reader;
    reader.copy_out = [&](const std::string& data) {
      if (sent.ok()) sent = send(data);
    };
    RETURN_IF_ERROR(from->client().Run(copy + " TO STDOUT", reader));
    return sent;
  };
  return to->client().Run(
      absl::StrCat("SET LOCAL session_replication_role = replica; DELETE FROM ONLY ", table.name,
                   "; ", copy, " FROM STDIN"),
      receiver);
}

absl::Status CopySequences(Side* from, Side* to, const std::set<std::string>& used) {
  ASSIGN_OR_RETURN(const std::vector<std::string> ours, ListRelations(to, 'S'));
  const std::set<std::string> present(ours.begin(), ours.end());
  ASSIGN_OR_RETURN(const std::vector<std::string> theirs, ListRelations(from, 'S'));
  std::string reads;
  for (const std::string& sequence : theirs) {
    if (!present.contains(sequence)) continue;  // The user has chosen to leave it behind.
    constexpr char kIfBehind[] = R"(FROM %4$s, pg_sequence WHERE seqrelid = %1$L::regclass
        AND (sign(seqincrement::numeric) * last_value, is_called)
          < (sign(seqincrement::numeric) * (%2$s), %3$L::bool))";
    const std::string write = absl::StrCat("SELECT setval(%1$L, %2$s, %3$L) ",
                                           used.contains(sequence) ? kIfBehind : "", ";");
    absl::StrAppend(&reads, "SELECT format(", QuotedText(write), ", ", QuotedText(sequence),
                    ", last_value, is_called, ", QuotedText(sequence), ") FROM ", sequence, ";");
  }
  std::string writes;
  SqlHearer collector;
  collector.answer = [&writes](const SqlAnswer& answer) {
    if (answer.table) writes += answer.table->rows.at(0).at(0).value_or("");
  };
  RETURN_IF_ERROR(from->client().Run(reads, collector));
  return to->Run(writes);
}

absl::Status CopyLargeObjects(Side* from, Side* to) {
  ASSIGN_OR_RETURN(const TextRows objects, from->Rows(R"(
      SELECT oid, format('ALTER LARGE OBJECT %s OWNER TO %I;', oid, pg_get_userbyid(lomowner)), (
        SELECT string_agg(format('GRANT %s ON LARGE OBJECT %s TO %s%s;', privilege_type, m.oid,
          CASE grantee WHEN 0 THEN 'PUBLIC' ELSE quote_ident(pg_get_userbyid(grantee)) END,
          CASE WHEN is_grantable THEN ' WITH GRANT OPTION' END), '')
        FROM aclexplode(lomacl) WHERE grantee <> lomowner)
      FROM pg_largeobject_metadata m)"));
  ASSIGN_OR_RETURN(const TextRows comments, to->Rows(R"(
      SELECT objoid, format('COMMENT ON LARGE OBJECT %s IS %L;', objoid, description)
      FROM pg_description WHERE classoid = 2613)"));  // This is the OID of pg_largeobject.
  std::map<std::string, std::string> comment_of;
  for (const std::vector<std::string>& comment : comments) comment_of[comment[0]] = comment[1];
  RETURN_IF_ERROR(to->Run("SELECT lo_unlink(oid) FROM pg_largeobject_metadata"));
  for (const std::vector<std::string>& object : objects) {
    RETURN_IF_ERROR(CopyLargeObject(object[0], from, to));
    RETURN_IF_ERROR(to->Run(object[1] + object[2] + comment_of[object[0]]));
  }
  return absl::OkStatus();
}

}  // namespace cli

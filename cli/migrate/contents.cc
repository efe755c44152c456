#include "cli/migrate/contents.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/migrate/schema_copy.h"
#include "cli/terminal/progress_line.h"
#include "runtime/base/status_macros.h"

namespace cli {

namespace {

// From this release on, a publication must send the generated columns of a replica identity.
constexpr int kReleaseThatPublishesGenerated = 18;

// Returns a query for `columns` of the user's relations of one kind, in the order of creation.
std::string QueryOfRelations(const std::string& columns, char kind) {
  return absl::StrCat(
      "SELECT format('%I.%I', n.nspname, c.relname), ", columns,
      " FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace WHERE c.relkind = '",
      std::string(1, kind), "' AND c.oid >= 16384 AND c.relpersistence <> 't' ORDER BY c.oid");
}

// Returns the number of rows, and a sum that does not depend on their order.
absl::StatusOr<std::vector<std::string>> ChecksumOfRows(const std::string& columns,
                                                        const std::string& from, Side* side) {
  ASSIGN_OR_RETURN(
      TextRows rows,
      side->Rows(absl::StrCat("SELECT count(*), sum(('x' || left(md5(convert_to(ROW(", columns,
                              ")::text, 'UTF8')), 15))::bit(60)::bigint) FROM ", from)));
  return std::move(rows.at(0));
}

absl::StatusOr<std::vector<std::string>> ChecksumOfTable(const MovedTable& table, Side* side) {
  return ChecksumOfRows(table.columns, "ONLY " + table.name, side);
}

absl::StatusOr<std::vector<std::string>> ChecksumOfLargeObjects(Side* side) {
  return ChecksumOfRows("id, start, hash", R"((
      WITH RECURSIVE pieces (id, start, hash) AS (
        SELECT oid, 0::int8, md5(lo_get(oid, 0, 1048576)) FROM pg_largeobject_metadata
        UNION ALL SELECT id, start + 1048576, md5(lo_get(id, start + 1048576, 1048576))
        FROM pieces WHERE hash <> md5(''))
      SELECT * FROM pieces) all_pieces)",
                        side);
}

// Runs statements that each return one value, and joins these values.
absl::StatusOr<std::string> JoinedAnswers(const std::string& statements, Side* side) {
  std::string joined;
  SqlHearer collector;
  collector.answer = [&joined](const SqlAnswer& answer) {
    if (answer.table && !answer.table->rows.empty())
      joined += answer.table->rows.front().at(0).value_or("");
  };
  RETURN_IF_ERROR(side->client().Run(statements, collector));
  return joined;
}

// Returns a query for a statement that the other side can run. In `pattern`, %1$L is the sequence,
// and %2$s and %3$L are its position on the side that runs the query.
std::string StatementOnSequence(const std::string& pattern, const std::string& sequence) {
  return absl::StrCat("SELECT format(", QuotedText(pattern), ", ", QuotedText(sequence),
                      ", last_value, is_called, ", QuotedText(sequence), ") FROM ", sequence, ";");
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

// Returns the search path with which the sessions of a relation's owner start.
absl::StatusOr<std::string> PathOfOwner(const std::string& relation, Side* side) {
  return side->Value(absl::StrCat(R"(
      SELECT coalesce((
        SELECT substr(one, strpos(one, '=') + 1) FROM pg_db_role_setting, unnest(setconfig) one
        WHERE one ~* '^search_path='
        AND setdatabase IN (0, (SELECT oid FROM pg_database WHERE datname = current_database()))
        AND setrole IN (0, (SELECT relowner FROM pg_class WHERE oid = )",
                                  QuotedText(relation), R"(::regclass))
        ORDER BY setrole DESC, setdatabase DESC LIMIT 1), '"$user", public'))"));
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
              AND indisprimary AND attnum = ANY (indkey) AND attgenerated <> ''),
      c.oid IN (SELECT objid FROM pg_depend
                WHERE classid = 'pg_class'::regclass AND deptype = 'e'),
      NOT EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid AND indimmediate
                  AND (indisprimary OR indisreplident)))",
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
                      .has_generated_key = row[6] == "t",
                      .is_found_by_all_columns = row[8] == "t",
                      .of_extension = row[7] == "t"});
  }
  return tables;
}

absl::StatusOr<std::vector<std::string>> ListRelations(Side* side, char kind) {
  return side->Column(QueryOfRelations("0", kind));
}

absl::Status PublishMovedTables(const std::vector<MovedTable>& tables,
                                const std::string& publication, Side* source) {
  std::vector<std::string> published;
  for (const MovedTable& table : tables) {
    if (!table.IsPublished()) continue;
    published.push_back("ONLY " + table.name);
    if (!table.lacks_identity) continue;
    // The table's users queue behind this statement, so it must not wait long.
    RETURN_IF_ERROR(source->Run(absl::StrCat("SET LOCAL lock_timeout = '2s'; ALTER TABLE ONLY ",
                                             table.name, " REPLICA IDENTITY FULL")));
  }
  ASSIGN_OR_RETURN(
      const std::string exists,
      source->Value("SELECT true FROM pg_publication WHERE pubname = " + QuotedText(publication)));
  if (exists.empty()) RETURN_IF_ERROR(source->Run("CREATE PUBLICATION " + publication));
  const std::string alter = "ALTER PUBLICATION " + publication;
  if (source->release() >= kReleaseThatPublishesGenerated)
    RETURN_IF_ERROR(source->Run(alter + " SET (publish_generated_columns = stored)"));
  if (published.empty()) return absl::OkStatus();
  return source->Run(absl::StrCat(alter, " SET TABLE ", absl::StrJoin(published, ", ")));
}

absl::Status RemoveRowsOfScripts(const std::vector<MovedTable>& tables,
                                 const std::string& subscription, Side* target) {
  for (const MovedTable& table : tables) {
    if (!table.of_extension || !table.IsPublished()) continue;
    ASSIGN_OR_RETURN(
        const std::string is_subscribed,
        target->Value(absl::StrCat("SELECT true FROM pg_subscription_rel JOIN pg_subscription s "
                                   "ON s.oid = srsubid WHERE subname = ",
                                   QuotedText(subscription),
                                   " AND srrelid = ", QuotedText(table.name), "::regclass")));
    if (!is_subscribed.empty()) continue;
    RETURN_IF_ERROR(target->Run("SET LOCAL session_replication_role = replica; DELETE FROM ONLY " +
                                table.name));
  }
  return absl::OkStatus();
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

absl::StatusOr<std::string> CompareContents(Side* from, Side* to) {
  ASSIGN_OR_RETURN(const std::vector<std::string> ours, ListRelations(to, 'r'));
  const std::set<std::string> present(ours.begin(), ours.end());
  ASSIGN_OR_RETURN(std::vector<MovedTable> tables, ListMovedTables(from));
  std::erase_if(tables, [&](const MovedTable& table) { return !present.contains(table.name); });
  ASSIGN_OR_RETURN(std::string verdict, CompareTables(tables, from, to));
  ASSIGN_OR_RETURN(const std::vector<std::string> expected, ChecksumOfLargeObjects(from));
  ASSIGN_OR_RETURN(const std::vector<std::string> found, ChecksumOfLargeObjects(to));
  if (found != expected)
    return absl::FailedPreconditionError("the checksums of the large objects differ");
  if (expected[0] != "0") verdict += " The large objects are equal too.";
  return verdict;
}

absl::Status RefreshMovedViews(Side* from, Side* to, Side* isochron) {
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
    ASSIGN_OR_RETURN(const std::string path, PathOfOwner(view[0], isochron));
    const absl::Status refreshed = to->Run(
        absl::StrCat("SELECT set_config('search_path', ", QuotedText(path),
                     ", true); SET LOCAL row_security = on; REFRESH MATERIALIZED VIEW ", view[0]));
    RETURN_IF_ERROR(Explained(refreshed, "cannot refresh " + view[0]));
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
  return to->client().Run(absl::StrCat("DELETE FROM ONLY ", table.name, "; ", copy, " FROM STDIN"),
                          receiver);
}

absl::Status CopySequences(Side* from, Side* to, const std::set<std::string>& used) {
  ASSIGN_OR_RETURN(const std::vector<std::string> ours, ListRelations(to, 'S'));
  const std::set<std::string> present(ours.begin(), ours.end());
  ASSIGN_OR_RETURN(const std::vector<std::string> theirs, ListRelations(from, 'S'));
  const std::string if_behind = R"(FROM %4$s, pg_sequence WHERE seqrelid = %1$L::regclass
      AND (sign(seqincrement::numeric) * last_value, is_called)
        < (sign(seqincrement::numeric) * (%2$s), %3$L::bool))";
  std::string for_writes;
  std::string for_comparisons;
  for (const std::string& sequence : theirs) {
    if (!present.contains(sequence)) continue;  // The user has chosen to leave it behind.
    for_writes += StatementOnSequence(absl::StrCat("SELECT setval(%1$L, %2$s, %3$L) ",
                                                   used.contains(sequence) ? if_behind : "", ";"),
                                      sequence);
    for_comparisons += StatementOnSequence("SELECT ' ' || %1$L " + if_behind + ";", sequence);
  }
  ASSIGN_OR_RETURN(const std::string writes, JoinedAnswers(for_writes, from));
  RETURN_IF_ERROR(to->Run(writes));
  // A sequence has no snapshot, so only now can the two sides be compared.
  ASSIGN_OR_RETURN(const std::string comparisons, JoinedAnswers(for_comparisons, from));
  ASSIGN_OR_RETURN(const std::string behind, JoinedAnswers(comparisons, to));
  if (behind.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError("these sequences have moved since their copy:" + behind);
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

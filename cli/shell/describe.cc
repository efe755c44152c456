#include "cli/shell/describe.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "absl/strings/substitute.h"
#include "cli/client/sql_client.h"
#include "runtime/base/status_macros.h"

namespace cli {
namespace {

// The query of a command. The object's catalog has the alias o, and its schema the alias n.
struct Listing {
  std::string command;
  std::string columns;
  std::string more_columns;  // Those that + adds.
  std::string from;          // Ends in a WHERE clause.
  std::string name;          // The column that the pattern matches.
  std::string visible = {};  // The test for the search path. Empty if the objects have no schema.
  std::string unless_asked = "true";  // The objects to show without a pattern or S.
};

constexpr char kRelationsFrom[] =
    "pg_class o JOIN pg_namespace n ON n.oid = relnamespace WHERE relkind IN ";
constexpr char kRelationKind[] =
    "CASE relkind WHEN 'r' THEN 'table' WHEN 'v' THEN 'view' WHEN 'm' THEN 'materialized view' "
    "WHEN 'i' THEN 'index' WHEN 'S' THEN 'sequence' WHEN 'p' THEN 'partitioned table' "
    "WHEN 'I' THEN 'partitioned index' ELSE 'composite type' END";
constexpr char kUserSchemas[] = "nspname NOT IN ('pg_catalog', 'information_schema', 'isochron')";

const std::vector<Listing>& OtherListings() {
  static const std::vector<Listing> listings = {
      {"\\dn", "nspname AS schema",
       "pg_get_userbyid(nspowner) AS owner, obj_description(oid, 'pg_namespace') AS description",
       "pg_namespace o WHERE true", "nspname", "",
       "nspname !~ '^pg_' AND nspname <> 'information_schema'"},
      {"\\l", "datname AS database",
       "pg_get_userbyid(datdba) AS owner, pg_encoding_to_char(encoding) AS encoding, "
       "shobj_description(oid, 'pg_database') AS description",
       "pg_database o WHERE true", "datname"},
      {"\\du",
       R"(rolname AS "role", rolcanlogin AS "can log in", CASE WHEN rolpassword = '********' THEN )"
       R"(NULL ELSE rolpassword IS NOT NULL END AS "has a password", )"
       "concat_ws(', ', CASE WHEN rolsuper THEN 'Superuser' END, CASE WHEN NOT rolinherit THEN "
       "'No inheritance' END, CASE WHEN rolcreaterole THEN 'Create role' END, CASE WHEN "
       "rolcreatedb THEN 'Create DB' END, CASE WHEN rolreplication THEN 'Replication' END, CASE "
       "WHEN rolbypassrls THEN 'Bypass RLS' END, CASE WHEN rolconnlimit >= 0 THEN rolconnlimit || "
       "' connections' END, 'Password valid until ' || rolvaliduntil) AS attributes, ARRAY(SELECT "
       "pg_get_userbyid(roleid) FROM pg_auth_members WHERE member = o.oid ORDER BY 1) AS "
       "\"member of\"",
       "shobj_description(oid, 'pg_authid') AS description", "pg_authid o WHERE true", "rolname",
       "", "rolname !~ '^pg_'"},
      {"\\dp",
       "nspname AS schema, relname AS name, array_to_string(relacl, ', ') AS privileges, (SELECT "
       "string_agg(attname || ': ' || array_to_string(attacl, ', '), '; ' ORDER BY attnum) FROM "
       "pg_attribute WHERE attrelid = o.oid AND NOT attisdropped) AS \"column privileges\", "
       "(SELECT "
       "string_agg(polname, ', ' ORDER BY polname) FROM pg_policy WHERE polrelid = o.oid) AS "
       "policies",
       "pg_get_userbyid(relowner) AS owner",
       kRelationsFrom + std::string("('r', 'p', 'v', 'm', 'S')"), "relname",
       "pg_table_is_visible(o.oid)", kUserSchemas},
      {"\\df",
       "nspname AS schema, proname AS function, pg_get_function_arguments(o.oid) AS arguments, "
       "pg_get_function_result(o.oid) AS result",
       "CASE prokind WHEN 'a' THEN 'aggregate' WHEN 'w' THEN 'window' WHEN 'p' THEN 'procedure' "
       "ELSE 'function' END AS kind, "
       "CASE provolatile WHEN 'i' THEN 'immutable' WHEN 's' THEN 'stable' ELSE 'volatile' END AS "
       "volatility",
       "pg_proc o JOIN pg_namespace n ON n.oid = pronamespace WHERE true", "proname",
       "pg_function_is_visible(o.oid)", kUserSchemas},
      {"\\dT", "nspname AS schema, format_type(o.oid, NULL) AS type",
       "(SELECT string_agg(enumlabel, ', ' ORDER BY enumsortorder) FROM pg_enum WHERE enumtypid = "
       "o.oid) AS elements, obj_description(o.oid, 'pg_type') AS description",
       "pg_type o JOIN pg_namespace n ON n.oid = typnamespace WHERE o.oid NOT IN (SELECT typarray "
       "FROM pg_type) AND typrelid NOT IN (SELECT oid FROM pg_class WHERE relkind <> 'c')",
       "typname", "pg_type_is_visible(o.oid)", kUserSchemas},
      {"\\dD",
       "nspname AS schema, typname AS domain, format_type(typbasetype, typtypmod) AS type, NOT "
       "typnotnull AS nullable, typdefault AS default, (SELECT string_agg(pg_get_constraintdef("
       "c.oid), ' ') FROM pg_constraint c WHERE contypid = o.oid) AS check",
       "obj_description(o.oid, 'pg_type') AS description",
       "pg_type o JOIN pg_namespace n ON n.oid = typnamespace WHERE typtype = 'd'", "typname",
       "pg_type_is_visible(o.oid)", kUserSchemas},
      {"\\dx", "extname AS extension, extversion AS version",
       "extnamespace::regnamespace AS schema", "pg_extension o WHERE true", "extname"},
      {"\\dconfig", "name AS setting, current_setting(name) AS value", "short_desc AS description",
       "pg_settings o WHERE true", "lower(name)", "", "source <> 'default'"},
  };
  return listings;
}

struct RelationLetter {
  char letter;
  const char* kinds;
  const char* title;
};
constexpr RelationLetter kRelationLetters[] = {{'t', "'r', 'p'", "table"},
                                               {'v', "'v'", "view"},
                                               {'m', "'m'", "view"},
                                               {'i', "'i', 'I'", "index"},
                                               {'s', "'S'", "sequence"}};

// `letters` selects the kinds of relations, as in \dtv.
std::optional<Listing> RelationListing(absl::string_view letters) {
  std::vector<std::string> kinds;
  std::string name = absl::StrCat("name, ", kRelationKind, " AS type");
  for (const char letter : letters) {
    const auto* const found = std::ranges::find(kRelationLetters, letter, &RelationLetter::letter);
    if (found == std::end(kRelationLetters)) return std::nullopt;
    kinds.emplace_back(found->kinds);
    if (letters.size() == 1) name = QuotedName(found->title);
  }
  return Listing{
      "",
      "nspname AS schema, relname AS " + name,
      absl::StrCat(
          absl::StrContains(letters, 'i')
              ? "(SELECT indrelid::regclass FROM pg_index WHERE indexrelid = o.oid) AS on, "
              : "",
          "pg_get_userbyid(relowner) AS owner, pg_size_pretty(pg_table_size(o.oid)) AS "
          "size, obj_description(o.oid, 'pg_class') AS description"),
      absl::StrCat(kRelationsFrom, "(", absl::StrJoin(kinds, ", "), ")"),
      "relname",
      "pg_table_is_visible(o.oid)",
      kUserSchemas};
}

// A command without its modifiers.
struct DescribeRequest {
  explicit DescribeRequest(absl::string_view command) {
    for (const char c : command) {
      more = more || c == '+';
      system = system || c == 'S';
      if (c != '+' && c != 'S') name.push_back(c);
    }
    if (name == "\\list") name = "\\l";
    if (name == "\\z") name = "\\dp";
    if (name == "\\dg") name = "\\du";
  }

  std::optional<Listing> FindListing() const {
    const auto found = std::ranges::find(OtherListings(), name, &Listing::command);
    if (found != OtherListings().end()) return *found;
    if (!name.starts_with("\\d")) return std::nullopt;
    return RelationListing(name == "\\d" ? "tvms" : name.substr(2));
  }

  std::string name;
  bool more = false;
  bool system = false;
};

absl::StatusOr<std::string> ConditionOf(const std::string& pattern, const Listing& listing) {
  const auto matches = [](const std::string& column, const std::string& part) {
    return absl::StrCat(column, " ~ ", QuotedText(absl::StrCat("^(", part, ")$")));
  };
  const std::vector<std::string> parts = PatternParts(pattern);
  // A dot in the name of a setting separates nothing.
  if (listing.visible.empty()) return matches(listing.name, absl::StrJoin(parts, "\\."));
  if (parts.size() > 3)
    return absl::InvalidArgumentError("the pattern has too many dotted names: " + pattern);
  return absl::StrCat(
      matches(listing.name, parts.back()), " AND ",
      parts.size() == 1 ? listing.visible : matches("nspname", parts[parts.size() - 2]),
      parts.size() == 3 ? " AND " + matches("current_database()", parts[0]) : "");
}

// One table in the description of a relation. $0 stands for the relation's OID.
struct Section {
  absl::string_view kinds;  // The values of relkind that have it.
  const char* title;
  const char* query;
  bool needs_more = false;
};

constexpr char kColumnsQuery[] =
    "SELECT attname AS column, format_type(atttypid, atttypmod) || coalesce((SELECT ' COLLATE ' || "
    "quote_ident(collname) FROM pg_collation c JOIN pg_type t ON t.oid = atttypid WHERE c.oid = "
    "attcollation AND c.oid <> typcollation), '') AS type, CASE WHEN attnotnull THEN "
    "'NO' ELSE 'YES' END AS nullable, CASE WHEN attidentity = 'a' THEN 'generated always as "
    "identity' WHEN attidentity = 'd' THEN 'generated by default as identity' WHEN attgenerated = "
    "'s' THEN 'generated always as (' || pg_get_expr(adbin, adrelid) || ') stored' ELSE "
    "pg_get_expr(adbin, adrelid) END AS default$1 FROM pg_attribute LEFT JOIN pg_attrdef ON "
    "adrelid = attrelid AND adnum = attnum WHERE attrelid = $0 AND attnum > 0 AND NOT attisdropped "
    "ORDER BY attnum";
constexpr char kSequenceQuery[] =
    "SELECT format_type(seqtypid, NULL) AS type, seqstart AS start, seqmin AS minimum, seqmax AS "
    "maximum, seqincrement AS increment, seqcycle AS cycles, seqcache AS cache FROM pg_sequence "
    "WHERE seqrelid = $0";
constexpr Section kSections[] = {
    {"S", "",
     "SELECT format('%s.%I.%I', relnamespace::regnamespace, relname, attname) AS \"owned by\" FROM "
     "pg_depend JOIN pg_class c ON c.oid = refobjid JOIN "
     "pg_attribute ON attrelid = refobjid AND attnum = refobjsubid WHERE objid = $0 AND classid = "
     "'pg_class'::regclass AND deptype IN ('a', 'i')"},
    {"p", "", "SELECT pg_get_partkeydef($0::oid) AS \"partition key\""},
    {"p", "Partitions",
     "SELECT inhrelid::regclass::text AS partition, pg_get_expr(relpartbound, oid) AS bound FROM "
     "pg_inherits JOIN pg_class ON oid = inhrelid WHERE inhparent = $0 ORDER BY 1"},
    {"rp", "",
     "SELECT inhparent::regclass AS \"partition of\", pg_get_expr(relpartbound, oid) AS bound FROM "
     "pg_inherits JOIN pg_class ON oid = inhrelid WHERE inhrelid = $0 AND relispartition"},
    {"r", "",
     "SELECT inhparent::regclass AS inherits FROM pg_inherits JOIN pg_class ON oid = inhrelid "
     "WHERE inhrelid = $0 AND NOT relispartition ORDER BY inhseqno"},
    {"r", "Child tables",
     "SELECT inhrelid::regclass::text AS table FROM pg_inherits WHERE inhparent = $0 ORDER BY 1"},
    {"rpmiI", "Indexes",
     "SELECT relname AS index, pg_get_indexdef(indexrelid) AS definition FROM pg_index JOIN "
     "pg_class c ON c.oid = indexrelid WHERE $0 IN (indrelid, indexrelid) ORDER BY 1"},
    {"rp", "Constraints",
     "SELECT conname AS constraint, pg_get_constraintdef(oid, true) AS definition FROM "
     "pg_constraint WHERE contype IN ('c', 'f', 'p', 'u', 'x') AND conrelid = $0 ORDER BY 1"},
    {"rp", "Referenced by",
     "SELECT conrelid::regclass::text AS table, conname AS constraint, pg_get_constraintdef(oid) "
     "AS definition FROM pg_constraint WHERE contype = 'f' AND conparentid = 0 AND (confrelid = $0 "
     "OR "
     "confrelid IN (SELECT pg_partition_ancestors($0::oid))) ORDER BY 1, 2"},
    {"rp", "",
     "SELECT CASE WHEN NOT relrowsecurity THEN 'disabled' WHEN relforcerowsecurity THEN 'forced' "
     "ELSE 'enabled' END AS \"row security\" FROM pg_class WHERE oid = $0 AND (relrowsecurity OR "
     "oid IN (SELECT polrelid FROM pg_policy))"},
    {"rp", "Policies",
     "SELECT policyname AS policy, permissive AS kind, cmd AS command, roles, qual AS using, "
     "with_check AS \"with check\" FROM pg_policies WHERE format('%I.%I', schemaname, tablename) = "
     "(SELECT format('%s.%I', relnamespace::regnamespace, relname) FROM pg_class WHERE oid = $0) "
     "ORDER BY 1"},
    {"rpv", "Triggers",
     "SELECT tgname AS trigger, pg_get_triggerdef(oid, true) AS definition, CASE tgenabled WHEN "
     "'D' "
     "THEN 'never' WHEN 'R' THEN 'on replicas' WHEN 'A' THEN 'always' ELSE 'on the origin' END AS "
     "fires FROM pg_trigger WHERE tgrelid = $0 AND NOT tgisinternal ORDER BY 1"},
    {"rp", "Publications",
     "SELECT pubname AS publication, attnames AS columns, rowfilter AS where FROM "
     "pg_publication_tables WHERE format('%I.%I', schemaname, tablename) = (SELECT format('%s.%I', "
     "relnamespace::regnamespace, relname) FROM pg_class WHERE oid = $0) ORDER BY 1"},
    {"vm", "", "SELECT pg_get_viewdef($0::oid) AS definition", true},
    {"v", "",
     "SELECT array_to_string(reloptions, ', ') AS options FROM pg_class WHERE oid = $0 AND "
     "reloptions IS NOT NULL",
     true},
    {"rpmiI", "",
     "SELECT pg_size_pretty(pg_table_size(oid)) AS size, array_to_string(reloptions, ', ') AS "
     "options, obj_description(oid, 'pg_class') AS description FROM pg_class WHERE oid = $0",
     true},
};

// Returns the OID, relkind and title of each relation that matches.
absl::StatusOr<ResultTable> FindRelations(const std::string& pattern, const CatalogQuery& ask) {
  const std::string query = absl::StrCat("SELECT o.oid, relkind, format('%s \"%s.%s\"', ",
                                         kRelationKind, ", nspname, relname) FROM ", kRelationsFrom,
                                         "('r', 'p', 'v', 'm', 'i', 'I', 'S', 'c') AND ");
  ASSIGN_OR_RETURN(const std::string condition, ConditionOf(pattern, *RelationListing("t")));
  ASSIGN_OR_RETURN(ResultTable found, ask(query + condition + " ORDER BY nspname, relname"));
  if (!found.rows.empty()) return found;
  // The exact name of a relation finds it in any schema.
  return ask(absl::StrCat(query, QuotedText(pattern),
                          " IN (relname::text, nspname || '.' || relname) ORDER BY nspname"));
}

absl::StatusOr<std::vector<Description>> DescribeRelations(const std::string& pattern, bool more,
                                                           const CatalogQuery& ask) {
  ASSIGN_OR_RETURN(const ResultTable found, FindRelations(pattern, ask));
  if (found.rows.empty())
    return absl::NotFoundError(absl::StrCat("there is no relation ", pattern, "; \\d lists them"));
  std::vector<Description> descriptions;
  for (const auto& row : found.rows) {
    const std::string oid = row[0].value_or("");
    const std::string kind = row[1].value_or("");
    std::string title = row[2].value_or(" ");
    title[0] = absl::ascii_toupper(title[0]);
    const char* const comments = more ? ", col_description(attrelid, attnum) AS description" : "";
    ASSIGN_OR_RETURN(ResultTable columns,
                     ask(kind == "S" ? absl::Substitute(kSequenceQuery, oid)
                                     : absl::Substitute(kColumnsQuery, oid, comments)));
    descriptions.push_back({std::move(title), std::move(columns)});
    for (const Section& section : kSections) {
      if (!absl::StrContains(section.kinds, kind) || (section.needs_more && !more)) continue;
      ASSIGN_OR_RETURN(ResultTable table, ask(absl::Substitute(section.query, oid)));
      if (!table.rows.empty()) descriptions.push_back({section.title, std::move(table)});
    }
  }
  return descriptions;
}

}  // namespace

std::vector<std::string> PatternParts(absl::string_view pattern) {
  std::vector<std::string> parts(1);
  for (bool quoted = false; !pattern.empty();) {
    const char c = pattern.front();
    pattern.remove_prefix(1);
    if (c == '"' && !(quoted && absl::ConsumePrefix(&pattern, "\""))) {
      quoted = !quoted;
    } else if (c == '$' || (quoted && absl::StrContains("|*+?()[]{}.^\\", c)) ||
               (c == '[' && absl::StartsWith(pattern, "]"))) {
      parts.back() += {'\\', c};
    } else if (c == '.') {
      parts.emplace_back();
    } else if (c == '*' || c == '?') {
      parts.back() += c == '*' ? ".*" : ".";
    } else {
      parts.back().push_back(quoted ? c : absl::ascii_tolower(c));
    }
  }
  return parts;
}

bool IsDescribeCommand(absl::string_view command) {
  return DescribeRequest(command).FindListing().has_value();
}

absl::StatusOr<std::vector<Description>> DescribeObjects(absl::string_view command,
                                                         const std::optional<std::string>& pattern,
                                                         const CatalogQuery& ask) {
  const DescribeRequest request(command);
  if (request.name == "\\d" && pattern) return DescribeRelations(*pattern, request.more, ask);
  Listing listing = *request.FindListing();
  if (request.name == "\\du") {
    // Everybody may read pg_roles, but it does not tell who has a password.
    ASSIGN_OR_RETURN(const ResultTable may,
                     ask("SELECT has_table_privilege('pg_authid', 'SELECT')"));
    if (may.rows.at(0).at(0) != "t") listing.from = "pg_roles o WHERE true";
  }
  std::string condition = request.system ? "true" : listing.unless_asked;
  if (pattern) {
    ASSIGN_OR_RETURN(condition, ConditionOf(*pattern, listing));
  }
  ASSIGN_OR_RETURN(
      ResultTable table,
      ask(absl::StrCat("SELECT ", listing.columns, request.more ? ", " + listing.more_columns : "",
                       " FROM ", listing.from, " AND ", condition, " ORDER BY 1",
                       listing.visible.empty() ? "" : ", 2")));
  return std::vector<Description>{{"", std::move(table)}};
}

absl::StatusOr<std::string> DefinitionOfView(const std::string& name, const CatalogQuery& ask) {
  ASSIGN_OR_RETURN(
      const ResultTable found,
      ask(absl::StrCat("SELECT format(E'CREATE OR REPLACE VIEW %I.%I%s AS\\n%s', "
                       "nspname, relname, ' WITH (' || array_to_string(reloptions, ', ') || ')', "
                       "pg_get_viewdef(o.oid)) FROM ",
                       kRelationsFrom, "('v') AND o.oid = ", QuotedText(name), "::regclass")));
  if (found.rows.empty()) return absl::InvalidArgumentError(name + " is not a view");
  return found.rows[0][0].value_or("");
}

absl::StatusOr<std::string> DefinitionOfRoutine(const std::string& name, const CatalogQuery& ask) {
  ASSIGN_OR_RETURN(
      const ResultTable found,
      ask(absl::StrCat("SELECT pg_get_functiondef(", QuotedText(name),
                       absl::StrContains(name, '(') ? "::regprocedure)" : "::regproc)")));
  return std::string(absl::StripSuffix(found.rows.at(0).at(0).value_or(""), "\n"));
}

}  // namespace cli

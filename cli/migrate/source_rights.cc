#include "cli/migrate/source_rights.h"

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"

namespace cli {

namespace {

// A move publishes the tables, gives them triggers, and sets the sequences. Only owners may.
constexpr char kLackingRights[] = R"(
  WITH owned (owner, name) AS (
    SELECT datdba, 'the database' FROM pg_database WHERE datname = current_database()
    UNION ALL SELECT relowner, oid::regclass::text FROM pg_class
    WHERE oid >= 16384 AND relkind IN ('r', 'p', 'S', 'm') AND relpersistence <> 't'
    UNION ALL SELECT lomowner, 'large object ' || oid FROM pg_largeobject_metadata)
  SELECT format('The role %I must belong to the owner of %s%s: %s.', current_user, min(name),
                ' and of ' || nullif(count(*) - 1, 0) || ' other objects',
                CASE WHEN rolsuper THEN 'give them an owner that is no superuser'
                     ELSE format('GRANT %I TO %I', rolname, current_user) END)
  FROM owned JOIN pg_roles r ON r.oid = owner WHERE NOT pg_has_role(owner, 'USAGE')
  GROUP BY rolname, rolsuper
  UNION ALL
  SELECT format('The role %1$I must be able to use the schema %2$I: '
                'GRANT USAGE ON SCHEMA %2$I TO %1$I.', current_user, nspname)
  FROM pg_namespace n WHERE NOT has_schema_privilege(oid, 'USAGE') AND nspname !~ '^pg_'
  AND EXISTS (SELECT FROM pg_class WHERE relnamespace = n.oid)
  UNION ALL
  SELECT format('The role %1$I must pass the forced row level security of %2$s: '
                'ALTER ROLE %1$I BYPASSRLS.', current_user, min(c.oid::regclass::text))
  FROM pg_class c, pg_roles WHERE relrowsecurity AND relforcerowsecurity
  AND rolname = current_user AND NOT rolsuper AND NOT rolbypassrls HAVING count(*) > 0)";

constexpr char kRemarkOnSessions[] = R"(
  SELECT CASE WHEN pg_has_role('pg_signal_backend', 'USAGE')
    THEN 'The cut-over cannot end the sessions of superusers. Their writes will fail.'
    ELSE format('The cut-over cannot end the sessions of other roles, whose writes will fail. To '
                'let it: GRANT pg_signal_backend TO %I.', current_user) END
  WHERE current_setting('is_superuser') = 'off')";

}  // namespace

absl::StatusOr<std::vector<std::string>> ListLackingRights(Side* source,
                                                           std::vector<std::string>* remarks) {
  ASSIGN_OR_RETURN(std::vector<std::string> lacking, source->Column(kLackingRights));
  ASSIGN_OR_RETURN(const std::string has_senders,
                   source->Value("SELECT current_setting('max_wal_senders') <> '0'"));
  // Managed services have their own ways to give this right, so only a try tells.
  const absl::Status replicates =
      has_senders == "t" ? source->NewSession("", /*replication=*/true).status() : absl::OkStatus();
  if (!replicates.ok()) {
    const std::string user = QuotedName(source->client().user());
    lacking.push_back(absl::StrCat("The role must be able to replicate, as after ALTER ROLE ", user,
                                   " REPLICATION: ", replicates.message()));
  }
  ASSIGN_OR_RETURN(const std::string sessions, source->Value(kRemarkOnSessions));
  if (!sessions.empty()) remarks->push_back(sessions);
  return lacking;
}

}  // namespace cli

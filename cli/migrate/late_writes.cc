#include "cli/migrate/late_writes.h"

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/migrate/contents.h"
#include "runtime/base/status_macros.h"

namespace cli {

namespace {

// The state of an object is a text that changes with each write. An unused sequence has none.
constexpr char kWatchingFunctions[] = R"(
  CREATE OR REPLACE FUNCTION isochron_migrate.sequence_states() RETURNS TABLE (key text, value text)
  LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
    DECLARE start int8;
    BEGIN
      FOR key, start IN SELECT seqrelid::regclass, seqstart FROM pg_sequence
        JOIN pg_class c ON c.oid = seqrelid WHERE relpersistence <> 't'
        AND CASE relkind WHEN 'S' THEN has_sequence_privilege(c.oid, 'SELECT') END
      LOOP
        RETURN QUERY EXECUTE format('SELECT $1, concat(last_value, is_called) FROM %s '
                                    'WHERE is_called OR last_value <> $2', key) USING key, start;
      END LOOP;
    END $$;
  CREATE OR REPLACE FUNCTION isochron_migrate.large_object_states()
  RETURNS TABLE (key text, value text) LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
    DECLARE piece bytea; done int8;
    BEGIN
      FOR key, value IN SELECT oid, concat(lomowner, lomacl) FROM pg_largeobject_metadata LOOP
        done := 0;
        LOOP
          piece := lo_get(key::oid, done, 1048576);
          EXIT WHEN piece = '';
          value := left(encode(sha256(convert_to(value, 'UTF8') || piece), 'base64'), 16);
          done := done + length(piece);
        END LOOP;
        RETURN NEXT;
      END LOOP;
    END $$;
  CREATE OR REPLACE FUNCTION isochron_migrate.noted() RETURNS jsonb
  LANGUAGE sql SET search_path = pg_catalog, pg_temp AS $$
    SELECT obj_description('isochron_migrate'::regnamespace, 'pg_namespace')::jsonb $$;
  CREATE OR REPLACE FUNCTION isochron_migrate.note(sequences jsonb) RETURNS void
  LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
    BEGIN
      EXECUTE format('COMMENT ON SCHEMA isochron_migrate IS %L', jsonb_build_object(
        'sequences', sequences,
        'large objects', (SELECT coalesce(jsonb_object_agg(key, value), '{}')
                          FROM isochron_migrate.large_object_states())));
    END $$;
  CREATE OR REPLACE FUNCTION isochron_migrate.late_writes() RETURNS TABLE (kind text, name text)
  LANGUAGE sql SET search_path = pg_catalog, pg_temp AS $$
    SELECT 'sequence', key FROM isochron_migrate.sequence_states() present
    FULL JOIN jsonb_each_text(isochron_migrate.noted() -> 'sequences') noted USING (key)
    WHERE present.value IS DISTINCT FROM noted.value AND to_regclass(key) IS NOT NULL
    UNION ALL
    SELECT 'large object', key FROM isochron_migrate.large_object_states() present
    FULL JOIN jsonb_each_text(isochron_migrate.noted() -> 'large objects') noted USING (key)
    WHERE present.value IS DISTINCT FROM noted.value $$;
  CREATE OR REPLACE FUNCTION isochron_migrate.forget_late_large_objects() RETURNS void
  LANGUAGE sql AS $$ SELECT isochron_migrate.note(isochron_migrate.noted() -> 'sequences') $$;
  SELECT isochron_migrate.note(coalesce(jsonb_object_agg(key, value), '{}'))
  FROM isochron_migrate.sequence_states())";

absl::StatusOr<bool> IsWatchedForLateWrites(Side* side) {
  ASSIGN_OR_RETURN(const std::string found, side->Value(R"(
      SELECT true FROM pg_proc JOIN pg_namespace n ON n.oid = pronamespace
      WHERE nspname = 'isochron_migrate' AND proname = 'late_writes')"));
  return !found.empty();
}

}  // namespace

absl::Status WatchForLateWrites(Side* side) {
  ASSIGN_OR_RETURN(const std::string is_isochron, side->Value("SELECT version() ~ 'Isochron'"));
  return is_isochron == "t" ? absl::OkStatus() : side->Run(kWatchingFunctions);
}

absl::StatusOr<LateWrites> FindLateWrites(Side* side) {
  LateWrites late;
  ASSIGN_OR_RETURN(const bool is_watched, IsWatchedForLateWrites(side));
  if (!is_watched) return late;
  ASSIGN_OR_RETURN(const TextRows rows,
                   side->Rows("SELECT * FROM isochron_migrate.late_writes() ORDER BY 1, 2"));
  if (rows.empty()) return late;
  std::vector<std::string> names;
  names.reserve(rows.size());
  for (const std::vector<std::string>& row : rows) {
    names.push_back(absl::StrCat(row[0], " ", row[1]));
    if (row[0] == "sequence") {
      late.sequences.insert(row[1]);
    } else {
      late.has_large_objects = true;
    }
  }
  late.report = "PostgreSQL has had writes since the cut-over, which Isochron lacks: " +
                absl::StrJoin(names, ", ");
  return late;
}

absl::Status LateWrites::CheckNoneIsLost() const {
  if (!has_large_objects) return absl::OkStatus();
  return absl::FailedPreconditionError(
      "going back would overwrite large objects that have changed in PostgreSQL; save what you "
      "need of them, and run isochron_migrate.forget_late_large_objects() there");
}

absl::Status CopyKeepingLateWrites(Side* from, Side* to) {
  ASSIGN_OR_RETURN(const bool is_watched, IsWatchedForLateWrites(to));
  ASSIGN_OR_RETURN(const LateWrites late, FindLateWrites(to));
  RETURN_IF_ERROR(late.CheckNoneIsLost());
  absl::Status copied = CopyLargeObjects(from, to);
  // The next try must not take these writes for a client's.
  if (is_watched) copied.Update(to->Run("SELECT isochron_migrate.forget_late_large_objects()"));
  RETURN_IF_ERROR(copied);
  return CopySequences(from, to, late.sequences);
}

}  // namespace cli

#include "sql/expression/resolver/missing_functions.h"

#include "absl/algorithm/container.h"
#include "absl/strings/str_split.h"

namespace sql {
namespace {

constexpr char kMissingFunctions[] =
    // These need the type xml.
    "query_to_xml table_to_xml xml_is_well_formed xmlagg xmlcomment xpath xpath_exists "
    // These functions return types that Isochron lacks, such as pg_snapshot.
    "pg_current_snapshot txid_current_snapshot to_regcollation to_regoper "
    // PostgreSQL also refuses this one in a database whose encoding is UTF8.
    "to_ascii "
    // The extension fuzzystrmatch has these in PostgreSQL.
    "dmetaphone dmetaphone_alt "
    // These functions of pgstattuple, amcheck and pg_prewarm concern PostgreSQL's pages.
    "pgstatindex pgstatginindex pgstathashindex verify_heapam autoprewarm_dump_now "
    "autoprewarm_start_worker "
    // No outcome is stored under the number of a transaction.
    "pg_xact_status txid_status "
    // The log of notifications drops its oldest entries, so it never fills.
    "pg_notification_queue_usage "
    // These concern the files, the log and the caches of a single PostgreSQL server.
    "pg_backup_start pg_create_physical_replication_slot pg_ls_dir pg_read_file "
    "pg_relation_filepath pg_reload_conf pg_switch_wal pg_stat_get_recovery_prefetch "
    "pg_stat_get_slru pg_stat_get_wal "
    // Only the statistics views show these.
    "pg_stat_get_activity pg_stat_get_archiver pg_stat_get_backend_client_addr "
    "pg_stat_get_backend_client_port pg_stat_get_progress_info pg_stat_get_subscription "
    "pg_stat_get_wal_receiver pg_stat_get_wal_senders";

}  // namespace

bool IsMissingFunction(absl::string_view name) {
  return absl::c_linear_search(absl::StrSplit(kMissingFunctions, ' '), name);
}

}  // namespace sql

#include "sql/expression/resolver/missing_functions.h"

#include "absl/algorithm/container.h"
#include "absl/strings/str_split.h"

namespace sql {
namespace {

constexpr char kMissingFunctions[] =
    // XML.
    "query_to_xml table_to_xml xml_is_well_formed xmlagg xmlcomment xpath xpath_exists "
    // Geometry and multiranges.
    "area box center circle line lseg point polygon radius datemultirange int4multirange "
    "int8multirange multirange nummultirange range_agg range_intersect_agg tsmultirange "
    "tstzmultirange "
    // Numbers and strings.
    "acosd asind atan2d atand cosd cotd setseed sind tand abbrev "
    "parse_ident timeofday to_ascii unistr "
    // The extension pgcrypto.
    "decrypt encrypt pgp_sym_decrypt pgp_sym_encrypt "
    // Transaction ids, the write-ahead log and replication.
    "pg_current_snapshot pg_xact_status "
    "txid_current_snapshot txid_status "
    "pg_switch_wal "
    "pg_copy_logical_replication_slot pg_create_physical_replication_slot pg_backup_start "
    // The server and its sessions.
    "inet_server_addr inet_server_port "
    "pg_column_size pg_conf_load_time pg_describe_object pg_ls_dir pg_notification_queue_usage "
    "pg_read_file pg_control_system "
    "pg_relation_filepath pg_reload_conf to_regcollation to_regoper to_regoperator";

}  // namespace

bool IsMissingFunction(absl::string_view name) {
  return absl::c_linear_search(absl::StrSplit(kMissingFunctions, ' '), name);
}

}  // namespace sql

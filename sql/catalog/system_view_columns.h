// The columns of each system view (system_views.h), written as "name type" with PostgreSQL's short
// type names. The tables of pg_catalog have the same OIDs as in PostgreSQL.
#ifndef SQL_CATALOG_SYSTEM_VIEW_COLUMNS_H_
#define SQL_CATALOG_SYSTEM_VIEW_COLUMNS_H_

#include <cstdint>

#include "absl/strings/string_view.h"

namespace sql {

struct SystemViewColumns {
  uint32_t id;
  absl::string_view schema;
  absl::string_view name;
  absl::string_view columns;
};

// The columns that several views share.
inline constexpr absl::string_view kTableStatisticsColumns =
    "relid oid, schemaname name, relname name, seq_scan int8, seq_tup_read int8, idx_scan int8, "
    "idx_tup_fetch int8, n_tup_ins int8, n_tup_upd int8, n_tup_del int8, n_tup_hot_upd int8, "
    "n_live_tup int8, n_dead_tup int8, n_mod_since_analyze int8, n_ins_since_vacuum int8, "
    "last_vacuum timestamptz, last_autovacuum timestamptz, last_analyze timestamptz, "
    "last_autoanalyze timestamptz, vacuum_count int8, autovacuum_count int8, analyze_count int8, "
    "autoanalyze_count int8";
inline constexpr absl::string_view kIndexStatisticsColumns =
    "relid oid, indexrelid oid, schemaname name, relname name, indexrelname name, idx_scan int8, "
    "idx_tup_read int8, idx_tup_fetch int8";
inline constexpr absl::string_view kIndexReadColumns =
    "relid oid, indexrelid oid, schemaname name, relname name, indexrelname name, idx_blks_read "
    "int8, idx_blks_hit int8";
inline constexpr absl::string_view kTablePrivilegeColumns =
    "grantor name, grantee name, table_catalog name, table_schema name, table_name name, "
    "privilege_type text, is_grantable text, with_hierarchy text";

inline constexpr SystemViewColumns kSystemViewColumns[] = {
    {1247, "pg_catalog", "pg_type",
     "oid oid, typname name, typnamespace oid, typowner oid, typlen int2, typbyval bool, "
     "typtype char, typcategory char, typispreferred bool, typisdefined bool, typdelim char, "
     "typrelid oid, typsubscript regproc, typelem oid, typarray oid, typinput regproc, "
     "typoutput regproc, typreceive regproc, typsend regproc, typmodin regproc, typmodout "
     "regproc, typanalyze regproc, typalign char, typstorage char, typnotnull bool, "
     "typbasetype oid, typtypmod int4, typndims int4, typcollation oid, typdefaultbin text, "
     "typdefault text, typacl text[]"},
    {1249, "pg_catalog", "pg_attribute",
     "attrelid oid, attname name, atttypid oid, attstattarget int4, attlen int2, attnum int2, "
     "attndims int4, attcacheoff int4, atttypmod int4, attbyval bool, attalign char, "
     "attstorage char, attcompression char, attnotnull bool, atthasdef bool, atthasmissing "
     "bool, attidentity char, attgenerated char, attisdropped bool, attislocal bool, "
     "attinhcount int4, attcollation oid, attacl text[], attoptions text[], attfdwoptions "
     "text[], attmissingval text"},
    {1255, "pg_catalog", "pg_proc",
     "oid oid, proname name, pronamespace oid, proowner oid, prolang oid, procost float4, "
     "prorows float4, provariadic oid, prosupport regproc, prokind char, prosecdef bool, "
     "proleakproof bool, proisstrict bool, proretset bool, provolatile char, proparallel char, "
     "pronargs int2, pronargdefaults int2, prorettype oid, proargtypes oidvector, proallargtypes "
     "oid[], proargmodes char[], proargnames text[], proargdefaults text, protrftypes oid[], "
     "prosrc text, probin text, prosqlbody text, proconfig text[], proacl text[]"},
    {1259, "pg_catalog", "pg_class",
     "oid oid, relname name, relnamespace oid, reltype oid, reloftype oid, relowner oid, relam "
     "oid, relfilenode oid, reltablespace oid, relpages int4, reltuples float4, relallvisible "
     "int4, reltoastrelid oid, relhasindex bool, relisshared bool, relpersistence char, "
     "relkind char, relnatts int2, relchecks int2, relhasrules bool, relhastriggers bool, "
     "relhassubclass bool, relrowsecurity bool, relforcerowsecurity bool, relispopulated bool, "
     "relreplident char, relispartition bool, relrewrite oid, relfrozenxid int8, relminmxid "
     "int8, relacl text[], reloptions text[], relpartbound text"},
    {1260, "pg_catalog", "pg_authid",
     "oid oid, rolname name, rolsuper bool, rolinherit bool, rolcreaterole bool, rolcreatedb "
     "bool, rolcanlogin bool, rolreplication bool, rolbypassrls bool, rolconnlimit int4, "
     "rolpassword text, rolvaliduntil timestamptz"},
    {1261, "pg_catalog", "pg_auth_members",
     "roleid oid, member oid, grantor oid, admin_option bool"},
    {1262, "pg_catalog", "pg_database",
     "oid oid, datname name, datdba oid, encoding int4, datlocprovider char, datistemplate "
     "bool, datallowconn bool, datconnlimit int4, datfrozenxid int8, datminmxid int8, "
     "dattablespace oid, datcollate text, datctype text, daticulocale text, datcollversion "
     "text, datacl text[]"},
    {1213, "pg_catalog", "pg_tablespace",
     "oid oid, spcname name, spcowner oid, spcacl text[], spcoptions text[]"},
    {1417, "pg_catalog", "pg_foreign_server",
     "oid oid, srvname name, srvowner oid, srvfdw oid, srvtype text, srvversion text, srvacl "
     "text[], srvoptions text[]"},
    {2224, "pg_catalog", "pg_sequence",
     "seqrelid oid, seqtypid oid, seqstart int8, seqincrement int8, seqmax int8, seqmin int8, "
     "seqcache int8, seqcycle bool"},
    {2328, "pg_catalog", "pg_foreign_data_wrapper",
     "oid oid, fdwname name, fdwowner oid, fdwhandler oid, fdwvalidator oid, fdwacl text[], "
     "fdwoptions text[]"},
    {2396, "pg_catalog", "pg_shdescription", "objoid oid, classoid oid, description text"},
    {2600, "pg_catalog", "pg_aggregate",
     "aggfnoid regproc, aggkind char, aggnumdirectargs int2, aggtransfn regproc, aggfinalfn "
     "regproc, aggcombinefn regproc, aggserialfn regproc, aggdeserialfn regproc, aggmtransfn "
     "regproc, aggminvtransfn regproc, aggmfinalfn regproc, aggfinalextra bool, aggmfinalextra "
     "bool, aggfinalmodify char, aggmfinalmodify char, aggsortop oid, aggtranstype oid, "
     "aggtransspace int4, aggmtranstype oid, aggmtransspace int4, agginitval text, aggminitval "
     "text"},
    {2601, "pg_catalog", "pg_am", "oid oid, amname name, amhandler regproc, amtype char"},
    {2604, "pg_catalog", "pg_attrdef", "oid oid, adrelid oid, adnum int2, adbin text"},
    {2605, "pg_catalog", "pg_cast",
     "oid oid, castsource oid, casttarget oid, castfunc oid, castcontext char, castmethod char"},
    {2606, "pg_catalog", "pg_constraint",
     "oid oid, conname name, connamespace oid, contype char, condeferrable bool, condeferred "
     "bool, convalidated bool, conrelid oid, contypid oid, conindid oid, conparentid oid, "
     "confrelid oid, confupdtype char, confdeltype char, confmatchtype char, conislocal bool, "
     "coninhcount int4, connoinherit bool, conkey int2[], confkey int2[], conpfeqop oid[], "
     "conppeqop oid[], conffeqop oid[], confdelsetcols int2[], conexclop oid[], conbin text"},
    {2607, "pg_catalog", "pg_conversion",
     "oid oid, conname name, connamespace oid, conowner oid, conforencoding int4, "
     "contoencoding int4, conproc regproc, condefault bool"},
    {2608, "pg_catalog", "pg_depend",
     "classid oid, objid oid, objsubid int4, refclassid oid, refobjid oid, refobjsubid int4, "
     "deptype char"},
    {2609, "pg_catalog", "pg_description",
     "objoid oid, classoid oid, objsubid int4, description text"},
    {2610, "pg_catalog", "pg_index",
     "indexrelid oid, indrelid oid, indnatts int2, indnkeyatts int2, indisunique bool, "
     "indnullsnotdistinct bool, indisprimary bool, indisexclusion bool, indimmediate bool, "
     "indisclustered bool, indisvalid bool, indcheckxmin bool, indisready bool, indislive "
     "bool, indisreplident bool, indkey int2vector, indcollation oidvector, indclass oidvector, "
     "indoption int2vector, indexprs text, indpred text"},
    {2611, "pg_catalog", "pg_inherits",
     "inhrelid oid, inhparent oid, inhseqno int4, inhdetachpending bool"},
    {2612, "pg_catalog", "pg_language",
     "oid oid, lanname name, lanowner oid, lanispl bool, lanpltrusted bool, lanplcallfoid oid, "
     "laninline oid, lanvalidator oid, lanacl text[]"},
    {2615, "pg_catalog", "pg_namespace", "oid oid, nspname name, nspowner oid, nspacl text[]"},
    {2616, "pg_catalog", "pg_opclass",
     "oid oid, opcmethod oid, opcname name, opcnamespace oid, opcowner oid, opcfamily oid, "
     "opcintype oid, opcdefault bool, opckeytype oid"},
    {2617, "pg_catalog", "pg_operator",
     "oid oid, oprname name, oprnamespace oid, oprowner oid, oprkind char, oprcanmerge bool, "
     "oprcanhash bool, oprleft oid, oprright oid, oprresult oid, oprcom oid, oprnegate oid, "
     "oprcode regproc, oprrest regproc, oprjoin regproc"},
    {2618, "pg_catalog", "pg_rewrite",
     "oid oid, rulename name, ev_class oid, ev_type char, ev_enabled char, is_instead bool, "
     "ev_qual text, ev_action text"},
    {2620, "pg_catalog", "pg_trigger",
     "oid oid, tgrelid oid, tgparentid oid, tgname name, tgfoid oid, tgtype int2, tgenabled "
     "char, tgisinternal bool, tgconstrrelid oid, tgconstrindid oid, tgconstraint oid, "
     "tgdeferrable bool, tginitdeferred bool, tgnargs int2, tgattr int2vector, tgargs bytea, "
     "tgqual text, tgoldtable name, tgnewtable name"},
    {2753, "pg_catalog", "pg_opfamily",
     "oid oid, opfmethod oid, opfname name, opfnamespace oid, opfowner oid"},
    {3079, "pg_catalog", "pg_extension",
     "oid oid, extname name, extowner oid, extnamespace oid, extrelocatable bool, extversion "
     "text, extconfig oid[], extcondition text[]"},
    {3118, "pg_catalog", "pg_foreign_table", "ftrelid oid, ftserver oid, ftoptions text[]"},
    {3256, "pg_catalog", "pg_policy",
     "oid oid, polname name, polrelid oid, polcmd char, polpermissive bool, polroles oid[], "
     "polqual text, polwithcheck text"},
    {3350, "pg_catalog", "pg_partitioned_table",
     "partrelid oid, partstrat char, partnatts int2, partdefid oid, partattrs int2vector, "
     "partclass oidvector, partcollation oidvector, partexprs text"},
    {3381, "pg_catalog", "pg_statistic_ext",
     "oid oid, stxrelid oid, stxname name, stxnamespace oid, stxowner oid, stxstattarget int4, "
     "stxkeys int2vector, stxkind char[], stxexprs text"},
    {3456, "pg_catalog", "pg_collation",
     "oid oid, collname name, collnamespace oid, collowner oid, collprovider char, "
     "collisdeterministic bool, collencoding int4, collcollate text, collctype text, "
     "colliculocale text, collversion text"},
    {3466, "pg_catalog", "pg_event_trigger",
     "oid oid, evtname name, evtevent name, evtowner oid, evtfoid oid, evtenabled char, "
     "evttags text[]"},
    {3501, "pg_catalog", "pg_enum", "oid oid, enumtypid oid, enumsortorder float4, enumlabel name"},
    {3541, "pg_catalog", "pg_range",
     "rngtypid oid, rngsubtype oid, rngmultitypid oid, rngcollation oid, rngsubopc oid, "
     "rngcanonical regproc, rngsubdiff regproc"},
    {6104, "pg_catalog", "pg_publication",
     "oid oid, pubname name, pubowner oid, puballtables bool, pubinsert bool, pubupdate bool, "
     "pubdelete bool, pubtruncate bool, pubviaroot bool"},
    {6106, "pg_catalog", "pg_publication_rel",
     "oid oid, prpubid oid, prrelid oid, prqual text, prattrs int2vector"},
    {6237, "pg_catalog", "pg_publication_namespace", "oid oid, pnpubid oid, pnnspid oid"},
    {826, "pg_catalog", "pg_default_acl",
     "oid oid, defaclrole oid, defaclnamespace oid, defaclobjtype char, defaclacl text[]"},
    {1214, "pg_catalog", "pg_shdepend",
     "dbid oid, classid oid, objid oid, objsubid int4, refclassid oid, refobjid oid, deptype "
     "char"},
    {1418, "pg_catalog", "pg_user_mapping", "oid oid, umuser oid, umserver oid, umoptions text[]"},
    {2602, "pg_catalog", "pg_amop",
     "oid oid, amopfamily oid, amoplefttype oid, amoprighttype oid, amopstrategy int2, "
     "amoppurpose char, amopopr oid, amopmethod oid, amopsortfamily oid"},
    {2603, "pg_catalog", "pg_amproc",
     "oid oid, amprocfamily oid, amproclefttype oid, amprocrighttype oid, amprocnum int2, "
     "amproc regproc"},
    {2964, "pg_catalog", "pg_db_role_setting", "setdatabase oid, setrole oid, setconfig text[]"},
    {2995, "pg_catalog", "pg_largeobject_metadata", "oid oid, lomowner oid, lomacl text[]"},
    {3394, "pg_catalog", "pg_init_privs",
     "objoid oid, classoid oid, objsubid int4, privtype char, initprivs text[]"},
    {3576, "pg_catalog", "pg_transform",
     "oid oid, trftype oid, trflang oid, trffromsql regproc, trftosql regproc"},
    {3592, "pg_catalog", "pg_shseclabel", "objoid oid, classoid oid, provider text, label text"},
    {3596, "pg_catalog", "pg_seclabel",
     "objoid oid, classoid oid, objsubid int4, provider text, label text"},
    {3600, "pg_catalog", "pg_ts_dict",
     "oid oid, dictname name, dictnamespace oid, dictowner oid, dicttemplate oid, "
     "dictinitoption text"},
    {3601, "pg_catalog", "pg_ts_parser",
     "oid oid, prsname name, prsnamespace oid, prsstart regproc, prstoken regproc, prsend "
     "regproc, prsheadline regproc, prslextype regproc"},
    {3602, "pg_catalog", "pg_ts_config",
     "oid oid, cfgname name, cfgnamespace oid, cfgowner oid, cfgparser oid"},
    {3603, "pg_catalog", "pg_ts_config_map",
     "mapcfg oid, maptokentype int4, mapseqno int4, mapdict oid"},
    {3764, "pg_catalog", "pg_ts_template",
     "oid oid, tmplname name, tmplnamespace oid, tmplinit regproc, tmpllexize regproc"},
    {6000, "pg_catalog", "pg_replication_origin", "roident oid, roname text"},
    {6100, "pg_catalog", "pg_subscription",
     "oid oid, subdbid oid, subskiplsn text, subname name, subowner oid, subenabled bool, "
     "subbinary bool, substream bool, subtwophasestate char, subdisableonerr bool, subconninfo "
     "text, subslotname name, subsynccommit text, subpublications text[]"},
    {6102, "pg_catalog", "pg_subscription_rel",
     "srsubid oid, srrelid oid, srsubstate char, srsublsn text"},
    {6243, "pg_catalog", "pg_parameter_acl", "oid oid, parname text, paracl text[]"},
    {12001, "pg_catalog", "pg_roles",
     "rolname name, rolsuper bool, rolinherit bool, rolcreaterole bool, rolcreatedb bool, "
     "rolcanlogin bool, rolreplication bool, rolconnlimit int4, rolpassword text, "
     "rolvaliduntil timestamptz, rolbypassrls bool, rolconfig text[], oid oid"},
    {12002, "pg_catalog", "pg_user",
     "usename name, usesysid oid, usecreatedb bool, usesuper bool, userepl bool, usebypassrls "
     "bool, passwd text, valuntil timestamptz, useconfig text[]"},
    {12200, "pg_catalog", "pg_shadow",
     "usename name, usesysid oid, usecreatedb bool, usesuper bool, userepl bool, usebypassrls "
     "bool, passwd text, valuntil timestamptz, useconfig text[]"},
    {12003, "pg_catalog", "pg_tables",
     "schemaname name, tablename name, tableowner name, tablespace name, hasindexes bool, "
     "hasrules bool, hastriggers bool, rowsecurity bool"},
    {12004, "pg_catalog", "pg_views",
     "schemaname name, viewname name, viewowner name, definition text"},
    {12005, "pg_catalog", "pg_matviews",
     "schemaname name, matviewname name, matviewowner name, tablespace name, hasindexes bool, "
     "ispopulated bool, definition text"},
    {12006, "pg_catalog", "pg_indexes",
     "schemaname name, tablename name, indexname name, tablespace name, indexdef text"},
    {12007, "pg_catalog", "pg_sequences",
     "schemaname name, sequencename name, sequenceowner name, data_type regtype, start_value "
     "int8, min_value int8, max_value int8, increment_by int8, cycle bool, cache_size int8, "
     "last_value int8"},
    {12008, "pg_catalog", "pg_settings",
     "name text, setting text, unit text, category text, short_desc text, extra_desc text, "
     "context text, vartype text, source text, min_val text, max_val text, enumvals text[], "
     "boot_val text, reset_val text, sourcefile text, sourceline int4, pending_restart bool"},
    {12009, "pg_catalog", "pg_prepared_statements",
     "name text, statement text, prepare_time timestamptz, parameter_types regtype[], from_sql "
     "bool, generic_plans int8, custom_plans int8"},
    {12010, "pg_catalog", "pg_cursors",
     "name text, statement text, is_holdable bool, is_binary bool, is_scrollable bool, "
     "creation_time timestamptz"},
    {12012, "pg_catalog", "pg_stat_activity",
     "datid oid, datname name, pid int4, leader_pid int4, usesysid oid, usename name, "
     "application_name text, client_addr text, client_hostname text, client_port int4, "
     "backend_start timestamptz, xact_start timestamptz, query_start timestamptz, state_change "
     "timestamptz, wait_event_type text, wait_event text, state text, backend_xid int8, "
     "backend_xmin int8, query_id int8, query text, backend_type text"},
    {12190, "pg_catalog", "pg_stat_progress_copy",
     "pid int4, datid oid, datname name, relid oid, command text, type text, bytes_processed int8, "
     "bytes_total int8, tuples_processed int8, tuples_excluded int8"},
    {12191, "pg_catalog", "pg_stat_progress_create_index",
     "pid int4, datid oid, datname name, relid oid, index_relid oid, command text, phase text, "
     "lockers_total int8, lockers_done int8, current_locker_pid int8, blocks_total int8, "
     "blocks_done int8, tuples_total int8, tuples_done int8, partitions_total int8, "
     "partitions_done int8"},
    {12013, "information_schema", "schemata",
     "catalog_name name, schema_name name, schema_owner name, default_character_set_catalog "
     "name, default_character_set_schema name, default_character_set_name name, sql_path text"},
    {12014, "information_schema", "tables",
     "table_catalog name, table_schema name, table_name name, table_type text, "
     "self_referencing_column_name name, reference_generation text, user_defined_type_catalog "
     "name, user_defined_type_schema name, user_defined_type_name name, is_insertable_into "
     "text, is_typed text, commit_action text"},
    {12015, "information_schema", "columns",
     "table_catalog name, table_schema name, table_name name, column_name name, "
     "ordinal_position int4, column_default text, is_nullable text, data_type text, "
     "character_maximum_length int4, character_octet_length int4, numeric_precision int4, "
     "numeric_precision_radix int4, numeric_scale int4, datetime_precision int4, interval_type "
     "text, interval_precision int4, character_set_catalog name, character_set_schema name, "
     "character_set_name name, collation_catalog name, collation_schema name, collation_name "
     "name, domain_catalog name, domain_schema name, domain_name name, udt_catalog name, "
     "udt_schema name, udt_name name, scope_catalog name, scope_schema name, scope_name name, "
     "maximum_cardinality int4, dtd_identifier name, is_self_referencing text, is_identity "
     "text, identity_generation text, identity_start text, identity_increment text, "
     "identity_maximum text, identity_minimum text, identity_cycle text, is_generated text, "
     "generation_expression text, is_updatable text"},
    {12016, "information_schema", "views",
     "table_catalog name, table_schema name, table_name name, view_definition text, "
     "check_option text, is_updatable text, is_insertable_into text, is_trigger_updatable "
     "text, is_trigger_deletable text, is_trigger_insertable_into text"},
    {12017, "information_schema", "table_constraints",
     "constraint_catalog name, constraint_schema name, constraint_name name, table_catalog "
     "name, table_schema name, table_name name, constraint_type text, is_deferrable text, "
     "initially_deferred text, enforced text, nulls_distinct text"},
    {12018, "information_schema", "key_column_usage",
     "constraint_catalog name, constraint_schema name, constraint_name name, table_catalog "
     "name, table_schema name, table_name name, column_name name, ordinal_position int4, "
     "position_in_unique_constraint int4"},
    {12019, "information_schema", "constraint_column_usage",
     "table_catalog name, table_schema name, table_name name, column_name name, "
     "constraint_catalog name, constraint_schema name, constraint_name name"},
    {12020, "information_schema", "check_constraints",
     "constraint_catalog name, constraint_schema name, constraint_name name, check_clause text"},
    {12021, "information_schema", "referential_constraints",
     "constraint_catalog name, constraint_schema name, constraint_name name, "
     "unique_constraint_catalog name, unique_constraint_schema name, unique_constraint_name "
     "name, match_option text, update_rule text, delete_rule text"},
    {12022, "information_schema", "sequences",
     "sequence_catalog name, sequence_schema name, sequence_name name, data_type text, "
     "numeric_precision int4, numeric_precision_radix int4, numeric_scale int4, start_value "
     "text, minimum_value text, maximum_value text, increment text, cycle_option text"},
    {12023, "pg_catalog", "pg_rules",
     "schemaname name, tablename name, rulename name, definition text"},
    {12024, "pg_catalog", "pg_policies",
     "schemaname name, tablename name, policyname name, permissive text, roles name[], cmd "
     "text, qual text, with_check text"},
    {12025, "pg_catalog", "pg_group", "groname name, grosysid oid, grolist oid[]"},
    {12026, "pg_catalog", "pg_seclabels",
     "objoid oid, classoid oid, objsubid int4, objtype text, objnamespace oid, objname text, "
     "provider text, label text"},
    {12027, "pg_catalog", "pg_locks",
     "locktype text, database oid, relation oid, page int4, tuple int2, virtualxid text, "
     "transactionid int8, classid oid, objid oid, objsubid int2, virtualtransaction text, pid "
     "int4, mode text, granted bool, fastpath bool, waitstart timestamptz"},
    {12028, "pg_catalog", "pg_available_extensions",
     "name name, default_version text, installed_version text, comment text"},
    {12029, "pg_catalog", "pg_prepared_xacts",
     "transaction int8, gid text, prepared timestamptz, owner name, database name"},
    {12030, "information_schema", "domains",
     "domain_catalog name, domain_schema name, domain_name name, data_type text, "
     "character_maximum_length int4, character_octet_length int4, character_set_catalog name, "
     "character_set_schema name, character_set_name name, collation_catalog name, "
     "collation_schema name, collation_name name, numeric_precision int4, "
     "numeric_precision_radix int4, numeric_scale int4, datetime_precision int4, interval_type "
     "text, interval_precision int4, domain_default text, udt_catalog name, udt_schema name, "
     "udt_name name, scope_catalog name, scope_schema name, scope_name name, "
     "maximum_cardinality int4, dtd_identifier name"},
    {12031, "information_schema", "element_types",
     "object_catalog name, object_schema name, object_name name, object_type text, "
     "collection_type_identifier name, data_type text, character_maximum_length int4, "
     "character_octet_length int4, character_set_catalog name, character_set_schema name, "
     "character_set_name name, collation_catalog name, collation_schema name, collation_name "
     "name, numeric_precision int4, numeric_precision_radix int4, numeric_scale int4, "
     "datetime_precision int4, interval_type text, interval_precision int4, domain_default "
     "text, udt_catalog name, udt_schema name, udt_name name, scope_catalog name, scope_schema "
     "name, scope_name name, maximum_cardinality int4, dtd_identifier name"},
    {12032, "information_schema", "triggers",
     "trigger_catalog name, trigger_schema name, trigger_name name, event_manipulation text, "
     "event_object_catalog name, event_object_schema name, event_object_table name, "
     "action_order int4, action_condition text, action_statement text, action_orientation "
     "text, action_timing text, action_reference_old_table name, action_reference_new_table "
     "name, action_reference_old_row name, action_reference_new_row name, created timestamptz"},
    {12033, "information_schema", "routines",
     "specific_catalog name, specific_schema name, specific_name name, routine_catalog name, "
     "routine_schema name, routine_name name, routine_type text, module_catalog name, "
     "module_schema name, module_name name, udt_catalog name, udt_schema name, udt_name name, "
     "data_type text, character_maximum_length int4, character_octet_length int4, "
     "character_set_catalog name, character_set_schema name, character_set_name name, "
     "collation_catalog name, collation_schema name, collation_name name, numeric_precision "
     "int4, numeric_precision_radix int4, numeric_scale int4, datetime_precision int4, "
     "interval_type text, interval_precision int4, type_udt_catalog name, type_udt_schema "
     "name, type_udt_name name, scope_catalog name, scope_schema name, scope_name name, "
     "maximum_cardinality int4, dtd_identifier name, routine_body text, routine_definition "
     "text, external_name text, external_language text, parameter_style text, is_deterministic "
     "text, sql_data_access text, is_null_call text, sql_path text, schema_level_routine text, "
     "max_dynamic_result_sets int4, is_user_defined_cast text, is_implicitly_invocable text, "
     "security_type text, to_sql_specific_catalog name, to_sql_specific_schema name, "
     "to_sql_specific_name name, as_locator text, created timestamptz, last_altered "
     "timestamptz, new_savepoint_level text, is_udt_dependent text, result_cast_from_data_type "
     "text, result_cast_as_locator text, result_cast_char_max_length int4, "
     "result_cast_char_octet_length int4, result_cast_char_set_catalog name, "
     "result_cast_char_set_schema name, result_cast_char_set_name name, "
     "result_cast_collation_catalog name, result_cast_collation_schema name, "
     "result_cast_collation_name name, result_cast_numeric_precision int4, "
     "result_cast_numeric_precision_radix int4, result_cast_numeric_scale int4, "
     "result_cast_datetime_precision int4, result_cast_interval_type text, "
     "result_cast_interval_precision int4, result_cast_type_udt_catalog name, "
     "result_cast_type_udt_schema name, result_cast_type_udt_name name, "
     "result_cast_scope_catalog name, result_cast_scope_schema name, result_cast_scope_name "
     "name, result_cast_maximum_cardinality int4, result_cast_dtd_identifier name"},
    {12034, "information_schema", "parameters",
     "specific_catalog name, specific_schema name, specific_name name, ordinal_position int4, "
     "parameter_mode text, is_result text, as_locator text, parameter_name name, data_type "
     "text, character_maximum_length int4, character_octet_length int4, character_set_catalog "
     "name, character_set_schema name, character_set_name name, collation_catalog name, "
     "collation_schema name, collation_name name, numeric_precision int4, "
     "numeric_precision_radix int4, numeric_scale int4, datetime_precision int4, interval_type "
     "text, interval_precision int4, udt_catalog name, udt_schema name, udt_name name, "
     "scope_catalog name, scope_schema name, scope_name name, maximum_cardinality int4, "
     "dtd_identifier name, parameter_default text"},
    {12035, "information_schema", "view_table_usage",
     "view_catalog name, view_schema name, view_name name, table_catalog name, table_schema "
     "name, table_name name"},
    {12050, "pg_catalog", "pg_statio_all_tables",
     "relid oid, schemaname name, relname name, heap_blks_read int8, heap_blks_hit int8, "
     "idx_blks_read int8, idx_blks_hit int8, toast_blks_read int8, toast_blks_hit int8, "
     "tidx_blks_read int8, tidx_blks_hit int8"},
    {12051, "pg_catalog", "pg_statio_user_tables",
     "relid oid, schemaname name, relname name, heap_blks_read int8, heap_blks_hit int8, "
     "idx_blks_read int8, idx_blks_hit int8, toast_blks_read int8, toast_blks_hit int8, "
     "tidx_blks_read int8, tidx_blks_hit int8"},
    {12052, "pg_catalog", "pg_statio_all_indexes", kIndexReadColumns},
    {12053, "pg_catalog", "pg_statio_user_indexes", kIndexReadColumns},
    {12054, "pg_catalog", "pg_stat_all_tables", kTableStatisticsColumns},
    {12055, "pg_catalog", "pg_stat_user_tables", kTableStatisticsColumns},
    {12056, "pg_catalog", "pg_stat_all_indexes", kIndexStatisticsColumns},
    {12057, "pg_catalog", "pg_stat_user_indexes", kIndexStatisticsColumns},
    {12058, "pg_catalog", "pg_stat_user_functions",
     "funcid oid, schemaname name, funcname name, calls int8, total_time float8, self_time float8"},
    {12059, "pg_catalog", "pg_timezone_names",
     "name text, abbrev text, utc_offset interval, is_dst bool"},
    {12060, "information_schema", "table_privileges", kTablePrivilegeColumns},
    {12061, "information_schema", "role_table_grants", kTablePrivilegeColumns},
    {12201, "pg_catalog", "pg_stat_database",
     "datid oid, datname name, numbackends int4, xact_commit int8, xact_rollback int8, blks_read "
     "int8, "
     "blks_hit int8, tup_returned int8, tup_fetched int8, tup_inserted int8, tup_updated int8, "
     "tup_deleted int8, conflicts int8, temp_files int8, temp_bytes int8, deadlocks int8, "
     "checksum_failures int8, checksum_last_failure timestamptz, blk_read_time float8, "
     "blk_write_time float8, session_time float8, active_time float8, "
     "idle_in_transaction_time float8, sessions int8, sessions_abandoned int8, "
     "sessions_fatal int8, sessions_killed int8, stats_reset timestamptz"},
    {12202, "pg_catalog", "pg_stat_database_conflicts",
     "datid oid, datname name, confl_tablespace int8, confl_lock int8, confl_snapshot int8, "
     "confl_bufferpin int8, confl_deadlock int8"},
    {12203, "pg_catalog", "pg_stat_bgwriter",
     "checkpoints_timed int8, checkpoints_req int8, checkpoint_write_time float8, "
     "checkpoint_sync_time float8, buffers_checkpoint int8, buffers_clean int8, "
     "maxwritten_clean int8, buffers_backend int8, buffers_backend_fsync int8, "
     "buffers_alloc int8, stats_reset timestamptz"},
    {12204, "pg_catalog", "pg_stat_archiver",
     "archived_count int8, last_archived_wal text, last_archived_time timestamptz, "
     "failed_count int8, last_failed_wal text, last_failed_time timestamptz, "
     "stats_reset timestamptz"},
    {12205, "pg_catalog", "pg_stat_replication",
     "pid int4, usesysid oid, usename name, application_name text, client_addr inet, "
     "client_hostname text, client_port int4, backend_start timestamptz, backend_xmin int8, "
     "state text, sent_lsn text, write_lsn text, flush_lsn text, replay_lsn text, "
     "write_lag interval, flush_lag interval, replay_lag interval, sync_priority int4, "
     "sync_state text, reply_time timestamptz"},
    {12206, "pg_catalog", "pg_replication_slots",
     "slot_name name, plugin name, slot_type text, datoid oid, database name, temporary bool, "
     "active bool, active_pid int4, xmin int8, catalog_xmin int8, restart_lsn text, "
     "confirmed_flush_lsn text, wal_status text, safe_wal_size int8, two_phase bool"},
    {15001, "isochron", "nodes",
     "node int8, address text, sql_address text, zone text, live bool, started timestamptz, "
     "version text, suspicion float8, drained bool, replicas int8, leads int8, requests float8"},
    {15002, "isochron", "shards",
     "shard int8, start_key text, end_key text, tables text, nodes int8[], leader int8, bytes "
     "int8, requests float8, not_split text"},
    {15003, "isochron", "groups",
     "node int8, shard int8, role text, leader int8, ballot text, lease_until timestamptz, "
     "applied int8, chosen int8, s_max timestamptz, safe_time timestamptz, safe_time_lag "
     "interval, held_back_by text"},
    {15004, "isochron", "truetime",
     "node int8, state text, earliest timestamptz, latest timestamptz, epsilon interval, "
     "source text, reason text, liars int8[], tainted_commits int8, system_clock timestamptz"},
    {15030, "isochron", "tainted_commits", "node int8, commit_timestamp timestamptz"},
    {15031, "isochron", "slow_statements",
     "node int8, user_name text, application_name text, started timestamptz, duration interval, "
     "query text"},
    {15005, "isochron", "locks",
     "node int8, shard int8, key text, mode text, transaction text, granted bool"},
    {15006, "isochron", "lock_waits",
     "node int8, shard int8, key text, mode text, waiter text, holder text, since interval"},
    {15007, "isochron", "transactions",
     "node int8, transaction text, session int4, state text, started timestamptz, age "
     "interval, coordinator int8, query text"},
    {15008, "isochron", "sessions",
     "node int8, session int4, user_name text, application_name text, client_address text, "
     "state text, since timestamptz, query text, transaction text, database text, replays int8"},
    {15009, "isochron", "settings", "name text, setting text, description text"},
    {15011, "isochron", "placements",
     "shard int8, tables text, replicas int8, zones text[], leader_zone text, bytes_max int8, "
     "unmet "
     "text"},
    {15012, "isochron", "operations",
     "operation int8, kind text, shard int8, node int8, state text, began timestamptz, ended "
     "timestamptz, what text, reason text"},
    {15032, "isochron", "cluster_level",
     "level int8, release text, newest_level int8, nodes_behind int8[], advice text"},
    {15010, "isochron", "timeline",
     "step text, shard int8, began_ms float8, lasted_ms float8, beside bool, detail text"},
};

}  // namespace sql

#endif  // SQL_CATALOG_SYSTEM_VIEW_COLUMNS_H_

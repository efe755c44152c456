#include "sql/engine/expression/resolver/missing_overloads.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "sql/engine/expression/resolver/missing_functions.h"
#include "sql/engine/types/type.h"

namespace sql {
namespace {

// The functions of PostgreSQL 15 that are missing here, or that lack a type or the names of their
// parameters. Most serve its operators, casts and aggregates. A list of parameters holds for the
// names behind it. A parameter is [name:]type, with * if it is variadic and ? if it has a default.
constexpr char kMissingSignatures[] =
    "() RI_FKey_cascade_del RI_FKey_cascade_upd RI_FKey_check_ins RI_FKey_check_upd "
    "RI_FKey_noaction_del RI_FKey_noaction_upd RI_FKey_restrict_del RI_FKey_restrict_upd "
    "RI_FKey_setdefault_del RI_FKey_setdefault_upd RI_FKey_setnull_del RI_FKey_setnull_upd "
    "pg_rotate_logfile_old plpgsql_call_handler unique_key_recheck (_aclitem,aclitem) aclcontains "
    "aclinsert aclremove (_cstring) bittypmodin bpchartypmodin intervaltypmodin numerictypmodin "
    "timestamptypmodin timestamptztypmodin timetypmodin timetztypmodin varbittypmodin "
    "varchartypmodin (_float8) float8_avg float8_corr float8_covar_pop float8_covar_samp "
    "float8_regr_avgx float8_regr_avgy float8_regr_intercept float8_regr_r2 float8_regr_slope "
    "float8_regr_sxx float8_regr_sxy float8_regr_syy float8_stddev_pop float8_stddev_samp "
    "float8_var_pop float8_var_samp (_float8,_float8) float8_combine float8_regr_combine "
    "(_float8,float4) float4_accum (_float8,float8) float8_accum (_float8,float8,float8) "
    "float8_regr_accum (_int8) int2int4_sum int8_avg (_int8,_int8) int4_avg_combine (_int8,int2) "
    "int2_avg_accum int2_avg_accum_inv (_int8,int4) int4_avg_accum int4_avg_accum_inv (_interval) "
    "interval_avg (_interval,_interval) interval_combine (_interval,interval) interval_accum "
    "interval_accum_inv (_text,oid) postgresql_fdw_validator (acl:_aclitem) aclexplode (aclitem) "
    "aclitemout hash_aclitem (aclitem,aclitem) aclitemeq (aclitem,int8) hash_aclitem_extended "
    "(any) any_out (anyarray) anyarray_out anyarray_send array_out hash_array (anyarray,anyarray) "
    "array_eq array_ge array_gt array_larger array_le array_lt array_ne array_smaller "
    "arraycontained arraycontains arrayoverlap btarraycmp (anyarray,int8) hash_array_extended "
    "(anycompatible) anycompatible_out (anycompatiblearray) anycompatiblearray_out "
    "anycompatiblearray_send (anycompatiblemultirange) anycompatiblemultirange_out "
    "(anycompatiblenonarray) anycompatiblenonarray_out (anycompatiblerange) anycompatiblerange_out "
    "(anyelement) anyelement_out (anyenum) anyenum_out enum_out hashenum (anyenum,anyenum) "
    "enum_cmp enum_eq enum_ge enum_gt enum_larger enum_le enum_lt enum_ne enum_smaller "
    "(anyenum,int8) hashenumextended (anymultirange) anymultirange_out hash_multirange "
    "multirange_out (anymultirange,anymultirange) multirange_cmp multirange_eq multirange_ge "
    "multirange_gt multirange_intersect_agg_transfn multirange_le multirange_lt multirange_ne "
    "(anymultirange,int8) hash_multirange_extended (anynonarray) anynonarray_out "
    "(anynonarray,text) anytextcat (anyrange) anyrange_out hash_range range_out "
    "(anyrange,anyrange) range_cmp range_eq range_ge range_gt range_intersect_agg_transfn range_le "
    "range_lt range_ne (anyrange,int8) hash_range_extended "
    "(base:anyelement,from_json:json,use_json_as_text:bool?) json_populate_record "
    "json_populate_recordset (bit) bit_and bit_or bit_out bit_xor bitnot int4 int8 (bit,bit) "
    "bitand bitcmp biteq bitge bitgt bitle bitlt bitne bitor bitxor (bit,int4) bitshiftleft "
    "bitshiftright (bit,int4,bool) bit (bool) binary_upgrade_set_record_init_privs boolout int4 "
    "text (bool,bool) booland_statefunc boolor_statefunc btboolcmp (box) box_center box_out "
    "(box,box) box_above box_above_eq box_below box_below_eq box_contain box_contained "
    "box_distance box_eq box_ge box_gt box_intersect box_le box_left box_lt box_overabove "
    "box_overbelow box_overlap box_overleft box_overright box_right box_same (box,lseg) dist_bs "
    "(box,point) box_add box_contain_pt box_div box_mul box_sub dist_bp (bpchar) bpcharout "
    "hashbpchar name text (bpchar,bpchar) bpchar_larger bpchar_pattern_ge bpchar_pattern_gt "
    "bpchar_pattern_le bpchar_pattern_lt bpchar_smaller bpcharcmp bpchareq bpcharge bpchargt "
    "bpcharle bpcharlt bpcharne btbpchar_pattern_cmp (bpchar,int4,bool) bpchar (bpchar,int8) "
    "hashbpcharextended (bpchar,text) bpchariclike bpcharicnlike bpcharicregexeq bpcharicregexne "
    "bpcharlike bpcharnlike bpcharregexeq bpcharregexne (bytea) byteaout (bytea,bytea) byteacat "
    "byteacmp byteaeq byteage byteagt byteale bytealike bytealt byteane byteanlike like "
    "like_escape notlike (bytea,name) length (bytea,name,name) convert (char) bpchar charout "
    "hashchar int4 text (char,char) btcharcmp chareq charge chargt charle charlt charne "
    "(char,int8) hashcharextended (cid) cidout (cid,cid) cideq (cidr) cidr_out (circle) "
    "circle_center circle_out (circle,circle) circle_above circle_below circle_contain "
    "circle_contained circle_distance circle_eq circle_ge circle_gt circle_le circle_left "
    "circle_lt circle_ne circle_overabove circle_overbelow circle_overlap circle_overleft "
    "circle_overright circle_right circle_same (circle,point) circle_add_pt circle_contain_pt "
    "circle_div_pt circle_mul_pt circle_sub_pt dist_cpoint (circle,polygon) dist_cpoly "
    "(config:regconfig,document:text) ts_debug (cstring) aclitemin any_in anyarray_in "
    "anycompatible_in anycompatiblearray_in anycompatiblenonarray_in anyelement_in anyenum_in "
    "anynonarray_in boolin box_in brin_bloom_summary_in brin_minmax_multi_summary_in byteain "
    "cash_in charin cidin cidr_in circle_in cstring_in cstring_out cstring_send date_in "
    "event_trigger_in fdw_handler_in float4in float8in gtsvectorin index_am_handler_in inet_in "
    "int2in int2vectorin int4in int8in internal_in json_in jsonb_in jsonpath_in "
    "language_handler_in line_in lseg_in macaddr8_in macaddr_in namein oidin oidvectorin path_in "
    "pg_ddl_command_in pg_dependencies_in pg_lsn_in pg_mcv_list_in pg_ndistinct_in pg_node_tree_in "
    "pg_snapshot_in point_in poly_in regclassin regcollationin regconfigin regdictionaryin "
    "regnamespacein regoperatorin regoperin regprocedurein regprocin regrolein regtypein shell_in "
    "table_am_handler_in textin tidin trigger_in tsm_handler_in tsqueryin tsvectorin "
    "txid_snapshot_in unknownin uuid_in void_in xid8in xidin xml_in (cstring,oid) enum_in "
    "(cstring,oid,int4) anycompatiblemultirange_in anycompatiblerange_in anymultirange_in "
    "anyrange_in array_in bit_in bpcharin domain_in interval_in multirange_in numeric_in range_in "
    "record_in time_in timestamp_in timestamptz_in timetz_in varbit_in varcharin (date) date_out "
    "timestamp timestamptz (date,date) date_cmp date_eq date_ge date_gt date_larger date_le "
    "date_lt date_mi date_ne date_smaller (date,date,interval,bool,bool) in_range (date,int4) "
    "date_mii date_pli (date,interval) date_mi_interval date_pl_interval (date,time) datetime_pl "
    "timestamp timestamptz (date,timestamp) date_cmp_timestamp date_eq_timestamp date_ge_timestamp "
    "date_gt_timestamp date_le_timestamp date_lt_timestamp date_ne_timestamp (date,timestamptz) "
    "date_cmp_timestamptz date_eq_timestamptz date_ge_timestamptz date_gt_timestamptz "
    "date_le_timestamptz date_lt_timestamptz date_ne_timestamptz (date,timetz) datetimetz_pl "
    "timestamptz (daterange) daterange_canonical (document:text) ts_debug (event_trigger) "
    "event_trigger_out (fdw_handler) fdw_handler_out (float4) float4abs float4out float4um "
    "float4up float8 hashfloat4 int2 int4 int8 numeric stddev stddev_pop stddev_samp var_pop "
    "var_samp variance (float4,float4) btfloat4cmp float4div float4eq float4ge float4gt "
    "float4larger float4le float4lt float4mi float4mul float4ne float4pl float4smaller "
    "(float4,float4,float8,bool,bool) in_range (float4,float8) btfloat48cmp float48div float48eq "
    "float48ge float48gt float48le float48lt float48mi float48mul float48ne float48pl "
    "(float4,int8) hashfloat4extended (float4,money) flt4_mul_cash (float8) dcbrt dexp dlog1 "
    "dlog10 dround dsqrt dtrunc float4 float8abs float8out float8um float8up hashfloat8 int2 int4 "
    "int8 numeric (float8,float4) btfloat84cmp float84div float84eq float84ge float84gt float84le "
    "float84lt float84mi float84mul float84ne float84pl (float8,float8) btfloat8cmp dpow float8div "
    "float8larger float8smaller (float8,float8,float8,bool,bool) in_range (float8,int8) "
    "hashfloat8extended (float8,interval) mul_d_interval (float8,money) flt8_mul_cash "
    "(from_json:json) json_array_elements json_array_elements_text json_each json_each_text "
    "(from_json:json,element_index:int4) json_array_element json_array_element_text "
    "(from_json:json,field_name:text) json_object_field json_object_field_text "
    "(from_json:json,path_elems:_text*) json_extract_path json_extract_path_text (from_json:jsonb) "
    "jsonb_array_elements jsonb_array_elements_text jsonb_each jsonb_each_text "
    "(from_json:jsonb,element_index:int4) jsonb_array_element jsonb_array_element_text "
    "(from_json:jsonb,field_name:text) jsonb_object_field jsonb_object_field_text "
    "(from_json:jsonb,path_elems:_text*) jsonb_delete jsonb_extract_path jsonb_extract_path_text "
    "(gtsvector) gtsvectorout (index_am_handler) index_am_handler_out (inet) cidr hashinet "
    "inet_out inetnot text (inet,inet) inetand inetmi inetor network_cmp network_eq network_ge "
    "network_gt network_larger network_le network_lt network_ne network_overlap network_smaller "
    "network_sub network_subeq network_sup network_supeq (inet,int8) hashinetextended inetmi_int8 "
    "inetpl (int2) float4 float8 hashint2 int2abs int2not int2out int2um int2up int4 int8 numeric "
    "(int2,int2) btint2cmp int2and int2div int2larger int2mi int2mod int2mul int2or int2pl "
    "int2smaller int2xor (int2,int2,int2,bool,bool) in_range (int2,int2,int4,bool,bool) in_range "
    "(int2,int2,int8,bool,bool) in_range (int2,int4) btint24cmp int24div int24eq int24ge int24gt "
    "int24le int24lt int24mi int24mul int24ne int24pl int2shl int2shr (int2,int8) btint28cmp "
    "hashint2extended int28div int28eq int28ge int28gt int28le int28lt int28mi int28mul int28ne "
    "int28pl (int2,money) int2_mul_cash (int2vector) int2vectorout int2vectorsend (int4) "
    "bittypmodout bool bpchartypmodout char float4 float8 hashint4 int2 int4abs int4inc int4not "
    "int4out int4um int4up int8 intervaltypmodout money numeric numerictypmodout "
    "timestamptypmodout timestamptztypmodout timetypmodout timetztypmodout varbittypmodout "
    "varchartypmodout (int4,date) integer_pl_date (int4,int2) btint42cmp int42div int42eq int42ge "
    "int42gt int42le int42lt int42mi int42mul int42ne int42pl (int4,int4) bit btint4cmp int4div "
    "int4larger int4mod int4shl int4shr int4smaller int4xor (int4,int4,int2,bool,bool) in_range "
    "(int4,int4,int4,bool,bool) in_range (int4,int4,int8,bool,bool) in_range (int4,int8) "
    "btint48cmp hashint4extended int48div int48eq int48ge int48gt int48le int48lt int48mi int48mul "
    "int48ne int48pl (int4,money) int4_mul_cash (int4range) int4range_canonical (int8) float4 "
    "float8 hashint8 int2 int4 int8abs int8dec int8inc int8not int8out int8um int8up money numeric "
    "oid (int8,any) int8dec_any int8inc_any (int8,float8,float8) int8inc_float8_float8 (int8,inet) "
    "int8pl_inet (int8,int2) btint82cmp int2_sum int82div int82eq int82ge int82gt int82le int82lt "
    "int82mi int82mul int82ne int82pl (int8,int4) bit btint84cmp int4_sum int84div int84eq int84ge "
    "int84gt int84le int84lt int84mi int84mul int84ne int84pl int8shl int8shr (int8,int8) "
    "btint8cmp hashint8extended int8and int8div int8larger int8mod int8or int8smaller int8xor "
    "(int8,int8,int8,bool,bool) in_range (int8,money) int8_mul_cash (int8range) "
    "int8range_canonical (interval) interval_hash interval_out interval_um time (interval,date) "
    "interval_pl_date (interval,float8) interval_div interval_mul (interval,int4) interval "
    "(interval,int8) interval_hash_extended (interval,interval) interval_cmp interval_eq "
    "interval_ge interval_gt interval_larger interval_le interval_lt interval_ne interval_smaller "
    "(interval,interval,interval,bool,bool) in_range (interval,time) interval_pl_time "
    "(interval,timestamp) interval_pl_timestamp (interval,timestamptz) interval_pl_timestamptz "
    "(interval,timetz) interval_pl_timetz (json) json_out (jsonb) bool float4 float8 int2 int4 "
    "int8 jsonb_hash jsonb_out numeric (jsonb,int4) jsonb_delete (jsonb,int8) jsonb_hash_extended "
    "(jsonb,jsonb) jsonb_cmp jsonb_eq jsonb_ge jsonb_gt jsonb_le jsonb_lt jsonb_ne "
    "(jsonb,jsonpath) jsonb_path_exists_opr jsonb_path_match_opr (jsonpath) jsonpath_out "
    "(language_handler) language_handler_out (line) line_horizontal line_out line_vertical "
    "(line,box) inter_lb (line,line) line_distance line_eq line_interpt line_intersect "
    "line_parallel line_perp (line,lseg) close_ls dist_ls (line,point) dist_lp (lseg) lseg_center "
    "lseg_horizontal lseg_length lseg_out lseg_vertical (lseg,box) close_sb dist_sb inter_sb on_sb "
    "(lseg,line) dist_sl inter_sl on_sl (lseg,lseg) close_lseg lseg_distance lseg_eq lseg_ge "
    "lseg_gt lseg_interpt lseg_intersect lseg_le lseg_lt lseg_ne lseg_parallel lseg_perp "
    "(lseg,point) dist_sp (macaddr) hashmacaddr macaddr8 macaddr_not macaddr_out (macaddr,int8) "
    "hashmacaddrextended (macaddr,macaddr) macaddr_and macaddr_cmp macaddr_eq macaddr_ge "
    "macaddr_gt macaddr_le macaddr_lt macaddr_ne macaddr_or (macaddr8) hashmacaddr8 macaddr "
    "macaddr8_not macaddr8_out (macaddr8,int8) hashmacaddr8extended (macaddr8,macaddr8) "
    "macaddr8_and macaddr8_cmp macaddr8_eq macaddr8_ge macaddr8_gt macaddr8_le macaddr8_lt "
    "macaddr8_ne macaddr8_or (money) cash_out numeric (money,float4) cash_div_flt4 cash_mul_flt4 "
    "(money,float8) cash_div_flt8 cash_mul_flt8 (money,int2) cash_div_int2 cash_mul_int2 "
    "(money,int4) cash_div_int4 cash_mul_int4 (money,int8) cash_div_int8 cash_mul_int8 "
    "(money,money) cash_cmp cash_div_cash cash_eq cash_ge cash_gt cash_le cash_lt cash_mi cash_ne "
    "cash_pl (name) bpchar hashname nameout pg_tablespace_size text varchar (name,int8) "
    "hashnameextended (name,name) btnamecmp nameeq namege namegt namele namelt namene (name,oid) "
    "nameconcatoid (name,text) btnametextcmp like nameeqtext namegetext namegttext nameiclike "
    "nameicnlike nameicregexeq nameicregexne nameletext namelike namelttext namenetext namenlike "
    "nameregexeq nameregexne notlike (name:name) pg_extension_update_paths (numeric) float4 float8 "
    "hash_numeric int2 int4 int8 money numeric_abs numeric_exp numeric_inc numeric_ln numeric_out "
    "numeric_sqrt numeric_uminus numeric_uplus (numeric,int4) numeric (numeric,int8) "
    "hash_numeric_extended int8_sum (numeric,numeric) numeric_cmp numeric_div numeric_div_trunc "
    "numeric_larger numeric_log numeric_mod numeric_power numeric_smaller "
    "(numeric,numeric,numeric,bool,bool) in_range (numeric,pg_lsn) numeric_pl_pg_lsn (oid) "
    "amvalidate binary_upgrade_set_next_array_pg_type_oid "
    "binary_upgrade_set_next_heap_pg_class_oid binary_upgrade_set_next_heap_relfilenode "
    "binary_upgrade_set_next_index_pg_class_oid binary_upgrade_set_next_index_relfilenode "
    "binary_upgrade_set_next_multirange_array_pg_type_oid "
    "binary_upgrade_set_next_multirange_pg_type_oid binary_upgrade_set_next_pg_authid_oid "
    "binary_upgrade_set_next_pg_enum_oid binary_upgrade_set_next_pg_tablespace_oid "
    "binary_upgrade_set_next_pg_type_oid binary_upgrade_set_next_toast_pg_class_oid "
    "binary_upgrade_set_next_toast_relfilenode btequalimage btvarstrequalimage fmgr_c_validator "
    "fmgr_internal_validator fmgr_sql_validator hashoid int8 oidout plpgsql_validator (oid,int8) "
    "hashoidextended (oid,oid) btoidcmp oideq oidge oidgt oidlarger oidle oidlt oidne oidsmaller "
    "(oid,text,text) binary_upgrade_set_missing_value (oidvector) hashoidvector oidvectorout "
    "oidvectorsend (oidvector,int8) hashoidvectorextended (oidvector,oidvector) btoidvectorcmp "
    "oidvectoreq oidvectorge oidvectorgt oidvectorle oidvectorlt oidvectorne (options_array:_text) "
    "pg_options_to_table (parser_name:text) ts_token_type (parser_name:text,txt:text) ts_parse "
    "(parser_oid:oid) ts_token_type (parser_oid:oid,txt:text) ts_parse (partitionid:regclass) "
    "pg_partition_ancestors (path) path_length path_npoints path_out (path,path) path_add "
    "path_distance path_inter path_n_eq path_n_ge path_n_gt path_n_le path_n_lt (path,point) "
    "dist_pathp path_add_pt path_contain_pt path_div_pt path_mul_pt path_sub_pt "
    "(pg_brin_bloom_summary) brin_bloom_summary_out brin_bloom_summary_send "
    "(pg_brin_minmax_multi_summary) brin_minmax_multi_summary_out brin_minmax_multi_summary_send "
    "(pg_ddl_command) pg_ddl_command_out pg_ddl_command_send (pg_dependencies) pg_dependencies_out "
    "pg_dependencies_send (pg_lsn) pg_lsn_hash pg_lsn_out (pg_lsn,int8) pg_lsn_hash_extended "
    "(pg_lsn,numeric) pg_lsn_mii pg_lsn_pli (pg_lsn,pg_lsn) pg_lsn_cmp pg_lsn_eq pg_lsn_ge "
    "pg_lsn_gt pg_lsn_larger pg_lsn_le pg_lsn_lt pg_lsn_mi pg_lsn_ne pg_lsn_smaller (pg_mcv_list) "
    "pg_mcv_list_out pg_mcv_list_send (pg_ndistinct) pg_ndistinct_out pg_ndistinct_send "
    "(pg_node_tree) pg_node_tree_out pg_node_tree_send (pg_snapshot) pg_snapshot_out (pid:int4) "
    "pg_stat_get_activity (pid:int4,timeout:int8?) pg_terminate_backend (point) point_out "
    "(point,box) close_pb dist_pb on_pb (point,circle) dist_pc pt_contained_circle (point,line) "
    "close_pl dist_pl on_pl (point,lseg) close_ps dist_ps on_ps (point,path) dist_ppath on_ppath "
    "(point,point) point_above point_add point_below point_distance point_div point_horiz "
    "point_left point_mul point_ne point_right point_sub point_vert (point,polygon) dist_ppoly "
    "pt_contained_poly (polygon) poly_center poly_npoints poly_out spg_poly_quad_compress "
    "(polygon,circle) dist_polyc (polygon,point) dist_polyp poly_contain_pt (polygon,polygon) "
    "poly_above poly_below poly_contain poly_contained poly_distance poly_left poly_overabove "
    "poly_overbelow poly_overlap poly_overleft poly_overright poly_right poly_same (pubname:text) "
    "pg_get_publication_tables (query:text) ts_stat (query:text,weights:text) ts_stat (record) "
    "hash_record record_out (record,int8) hash_record_extended (record,record) btrecordcmp "
    "btrecordimagecmp record_eq record_ge record_gt record_image_eq record_image_ge "
    "record_image_gt record_image_le record_image_lt record_image_ne record_le record_lt record_ne "
    "(regclass) regclassout (regcollation) regcollationout (regconfig) regconfigout "
    "(regdictionary) regdictionaryout (regnamespace) regnamespaceout (regoper) regoperout "
    "(regoperator) regoperatorout (regproc) regprocout (regprocedure) regprocedureout (regrole) "
    "regroleout (regtype) regtypeout (rootrelid:regclass) pg_partition_tree "
    "(slot_name:name,upto_lsn:pg_lsn) pg_replication_slot_advance "
    "(slot_name:name,upto_lsn:pg_lsn,upto_nchanges:int4,options:_text*?) "
    "pg_logical_slot_get_binary_changes pg_logical_slot_get_changes "
    "pg_logical_slot_peek_binary_changes pg_logical_slot_peek_changes "
    "(src_slot_name:name,dst_slot_name:name) pg_copy_logical_replication_slot "
    "(src_slot_name:name,dst_slot_name:name,temporary:bool) pg_copy_logical_replication_slot "
    "(src_slot_name:name,dst_slot_name:name,temporary:bool,plugin:name) "
    "pg_copy_logical_replication_slot (subid:oid) pg_stat_get_subscription (table_am_handler) "
    "table_am_handler_out (text) char name regclass textlen textout xml (text,anynonarray) "
    "textanycat (text,int8,int8) pg_read_file_old (text,name) bttextnamecmp texteqname textgename "
    "textgtname textlename textltname textnename (text,text) bttext_pattern_cmp bttextcmp "
    "gin_cmp_tslexeme gin_compare_jsonb like notlike similar_escape text_larger text_pattern_ge "
    "text_pattern_gt text_pattern_le text_pattern_lt text_smaller texticlike texticnlike "
    "texticregexeq texticregexne textlike textnlike textregexeq textregexne ts_match_tt "
    "(text,text,bool,text,_oid,_text,_text) binary_upgrade_create_empty_extension (text,tsquery) "
    "ts_match_tq (tid) hashtid tidout (tid,int8) hashtidextended (tid,tid) bttidcmp tideq tidge "
    "tidgt tidlarger tidle tidlt tidne tidsmaller (time) interval time_hash time_out timetz "
    "(time,date) timedate_pl (time,int4) time (time,int8) time_hash_extended (time,interval) "
    "time_mi_interval time_pl_interval (time,time) time_cmp time_eq time_ge time_gt time_larger "
    "time_le time_lt time_mi_time time_ne time_smaller (time,time,interval,bool,bool) in_range "
    "(timestamp) date time timestamp_hash timestamp_out timestamptz (timestamp,date) "
    "timestamp_cmp_date timestamp_eq_date timestamp_ge_date timestamp_gt_date timestamp_le_date "
    "timestamp_lt_date timestamp_ne_date (timestamp,int4) timestamp (timestamp,int8) "
    "timestamp_hash_extended (timestamp,interval) timestamp_mi_interval timestamp_pl_interval "
    "(timestamp,timestamp) timestamp_cmp timestamp_eq timestamp_ge timestamp_gt timestamp_larger "
    "timestamp_le timestamp_lt timestamp_mi timestamp_ne timestamp_smaller "
    "(timestamp,timestamp,interval,bool,bool) in_range (timestamp,timestamptz) "
    "timestamp_cmp_timestamptz timestamp_eq_timestamptz timestamp_ge_timestamptz "
    "timestamp_gt_timestamptz timestamp_le_timestamptz timestamp_lt_timestamptz "
    "timestamp_ne_timestamptz (timestamptz) date time timestamp timestamptz_out timetz "
    "(timestamptz,date) timestamptz_cmp_date timestamptz_eq_date timestamptz_ge_date "
    "timestamptz_gt_date timestamptz_le_date timestamptz_lt_date timestamptz_ne_date "
    "(timestamptz,int4) timestamptz (timestamptz,interval) timestamptz_mi_interval "
    "timestamptz_pl_interval (timestamptz,timestamp) timestamptz_cmp_timestamp "
    "timestamptz_eq_timestamp timestamptz_ge_timestamp timestamptz_gt_timestamp "
    "timestamptz_le_timestamp timestamptz_lt_timestamp timestamptz_ne_timestamp "
    "(timestamptz,timestamptz) timestamptz_cmp timestamptz_eq timestamptz_ge timestamptz_gt "
    "timestamptz_larger timestamptz_le timestamptz_lt timestamptz_mi timestamptz_ne "
    "timestamptz_smaller (timestamptz,timestamptz,interval,bool,bool) in_range (timetz) time "
    "timetz_hash timetz_out (timetz,date) timetzdate_pl (timetz,int4) timetz (timetz,int8) "
    "timetz_hash_extended (timetz,interval) timetz_mi_interval timetz_pl_interval (timetz,timetz) "
    "timetz_cmp timetz_eq timetz_ge timetz_gt timetz_larger timetz_le timetz_lt timetz_ne "
    "timetz_smaller (timetz,timetz,interval,bool,bool) in_range (trigger) trigger_out "
    "(tsm_handler) tsm_handler_out (tsquery) tsqueryout (tsquery,tsquery) tsq_mcontained "
    "tsq_mcontains tsquery_cmp tsquery_eq tsquery_ge tsquery_gt tsquery_le tsquery_lt tsquery_ne "
    "(tsvector) tsvectorout (tsvector,tsvector) tsvector_cmp tsvector_eq tsvector_ge tsvector_gt "
    "tsvector_le tsvector_lt tsvector_ne (tsvector:tsvector) unnest (txid_snapshot) "
    "txid_snapshot_out (unknown) unknownout unknownsend (uuid) uuid_hash uuid_out (uuid,int8) "
    "uuid_hash_extended (uuid,uuid) uuid_cmp (varbit) varbit_out (varbit,int4,bool) varbit "
    "(varbit,varbit) bitcat varbitcmp varbiteq varbitge varbitgt varbitle varbitlt varbitne "
    "(varchar) name varcharout (varchar,int4,bool) varchar (void) shell_out void_out void_send "
    "(xid) mxid_age xidout (xid,int4) xideqint4 xidneqint4 (xid,xid) xideq xidneq (xid8) xid "
    "xid8out (xid8,xid8) xid8_larger xid8_smaller xid8eq xid8ge xid8gt xid8le xid8lt xid8ne (xml) "
    "text xml_out (xml,text) xmlvalidate (xml,xml) xmlconcat2";

// Further functions that tools and administrators call. These fail as unknown ones.
constexpr char kUnlistedFunctions[] =
    "brin_desummarize_range pg_control_init pg_copy_physical_replication_slot "
    "pg_get_backend_memory_contexts pg_get_catalog_foreign_keys pg_get_multixact_members "
    "pg_get_shmem_allocations pg_get_wal_resource_managers pg_hba_file_rules "
    "pg_ident_file_mappings pg_import_system_collations pg_indexam_progress_phasename "
    "pg_ls_logicalmapdir pg_ls_logicalsnapdir pg_ls_replslotdir pg_mcv_list_items pg_nextoid "
    "pg_settings_get_flags pg_stat_have_stats pg_stop_making_pinned_objects "
    "satisfies_hash_partition";

uint32_t OidOfMissingParameter(absl::string_view type) {
  constexpr std::pair<absl::string_view, uint32_t> kPseudoTypes[] = {
      {"any", pseudo_type::kAnyElement},          {"anyarray", pseudo_type::kAnyArray},
      {"anyelement", pseudo_type::kAnyElement},   {"anyenum", pseudo_type::kAnyEnum},
      {"anynonarray", pseudo_type::kAnyNonArray}, {"anymultirange", pseudo_type::kAnyMultirange},
      {"anyrange", pseudo_type::kAnyRange},       {"record", pseudo_type::kRecord}};
  for (const auto& [name, oid] : kPseudoTypes) {
    if (name == type) return oid;
  }
  if (absl::StartsWith(type, "anycompatible")) return pseudo_type::kAnyElement;
  const bool is_array = absl::ConsumePrefix(&type, "_");
  // A value of a type that Isochron lacks, such as cstring, can only be a text here.
  const Type element{FindType(type).value_or(TypeId::kText)};
  return OidOf(is_array ? ArrayTypeOf(element) : element);
}

Routine::Parameter ParseMissingParameter(absl::string_view text) {
  Routine::Parameter parameter;
  if (absl::ConsumeSuffix(&text, "?")) parameter.default_value.text = "NULL";
  if (absl::ConsumeSuffix(&text, "*")) parameter.mode = Routine::Parameter::Mode::kVariadic;
  if (const size_t colon = text.find(':'); colon != absl::string_view::npos) {
    parameter.name = std::string(text.substr(0, colon));
    text.remove_prefix(colon + 1);
  }
  parameter.type = OidOfMissingParameter(text);
  return parameter;
}

using MissingByName = std::map<std::string, std::vector<std::unique_ptr<Routine>>>;

MissingByName ParseMissingSignatures() {
  MissingByName all;
  std::vector<Routine::Parameter> parameters;
  for (absl::string_view word : absl::StrSplit(kMissingSignatures, ' ')) {
    if (absl::ConsumePrefix(&word, "(")) {
      parameters.clear();
      for (const absl::string_view one :
           absl::StrSplit(absl::StripSuffix(word, ")"), ',', absl::SkipEmpty())) {
        parameters.push_back(ParseMissingParameter(one));
      }
      continue;
    }
    Routine& routine = *all[std::string(word)].emplace_back(std::make_unique<Routine>());
    routine.schema = "pg_catalog";
    routine.parameters = parameters;
  }
  return all;
}

}  // namespace

absl::Span<const std::unique_ptr<Routine>> MissingSignaturesOf(const std::string& name) {
  static const auto* const kAll = new MissingByName(ParseMissingSignatures());
  const auto found = kAll->find(name);
  if (found == kAll->end()) return {};
  return found->second;
}

bool StandsForMissingFunction(const Routine& routine) {
  if (IsMissingFunction(routine.name) ||
      absl::c_linear_search(absl::StrSplit(kUnlistedFunctions, ' '), routine.name))
    return true;
  return std::ranges::any_of(MissingSignaturesOf(routine.name), [&routine](const auto& missing) {
    return missing->InputTypes() == routine.InputTypes();
  });
}

}  // namespace sql

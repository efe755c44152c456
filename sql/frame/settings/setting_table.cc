#include "sql/frame/settings/setting_table.h"

#include <algorithm>
#include <cfloat>
#include <cmath>
#include <cstdint>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "runtime/status_macros.h"
#include "sql/catalog/text_search.h"
#include "sql/expression/functions/identifier.h"
#include "sql/expression/registered.h"
#include "sql/frame/settings/exact_time.h"
#include "sql/frame/settings/search_path.h"
#include "sql/plan/rewrites.h"
#include "sql/types/error.h"
#include "sql/types/format.h"
#include "sql/types/time/time_zone.h"

namespace sql {
namespace {

using Checked = absl::StatusOr<std::string>;
using Values = std::vector<std::string>;

absl::Status Invalid(const SettingDefinition& setting, absl::string_view value,
                     absl::string_view hint = {}) {
  return SqlError({.sqlstate = sqlstate::kInvalidParameter,
                   .message = absl::StrCat("invalid value for parameter \"", setting.name, "\": \"",
                                           value, "\""),
                   .hint = std::string(hint)});
}

Checked One(const SettingDefinition& setting, const Values& values) {
  if (values.size() == 1) return values.front();
  return SqlError(sqlstate::kInvalidParameter,
                  absl::StrCat("SET ", setting.name, " takes only one argument"));
}

// Accepts any text.
Checked Text(const SettingDefinition& setting, const Values& values) {
  return One(setting, values);
}

Checked SchemaList(const SettingDefinition& setting, const Values& values) {
  std::string value = absl::StrJoin(values, ", ");
  if (ParseSearchPath(value).has_value()) return value;
  return Invalid(setting, value, "List syntax is invalid.");
}

Checked Boolean(const SettingDefinition& setting, const Values& values) {
  ASSIGN_OR_RETURN(std::string value, One(setting, values));
  absl::AsciiStrToLower(&value);
  for (const absl::string_view on : {"on", "true", "yes", "1", "t", "y"}) {
    if (value == on) return "on";
  }
  for (const absl::string_view off : {"off", "false", "no", "0", "f", "n"}) {
    if (value == off) return "off";
  }
  return SqlError(sqlstate::kInvalidParameter,
                  absl::StrCat("parameter \"", setting.name, "\" requires a Boolean value"));
}

// Accepts only the setting's initial value.
Checked Fixed(const SettingDefinition& setting, const Values& values) {
  ASSIGN_OR_RETURN(const std::string value, One(setting, values));
  if (absl::EqualsIgnoreCase(value, setting.initial)) return std::string(setting.initial);
  return NotSupported(
      absl::StrCat("SET ", setting.name, " to a value other than ", setting.initial));
}

Checked FixedBoolean(const SettingDefinition& setting, const Values& values) {
  ASSIGN_OR_RETURN(const std::string value, Boolean(setting, values));
  return Fixed(setting, {value});
}

template <int64_t low, int64_t high>
Checked Integer(const SettingDefinition& setting, const Values& values) {
  ASSIGN_OR_RETURN(const std::string value, One(setting, values));
  int64_t number = 0;
  if (!absl::SimpleAtoi(value, &number)) return Invalid(setting, value);
  if (number >= low && number <= high) return absl::StrCat(number);
  return SqlError(sqlstate::kInvalidParameter,
                  absl::StrCat(number, " is outside the valid range for parameter \"", setting.name,
                               "\" (", low, " .. ", high, ")"));
}

Checked Real(const SettingDefinition& setting, const Values& values) {
  ASSIGN_OR_RETURN(const std::string value, One(setting, values));
  double number = 0;
  if (!absl::SimpleAtod(value, &number) || std::isnan(number)) return Invalid(setting, value);
  if (number >= setting.low && number <= setting.high) return absl::StrCat(number);
  return SqlError(sqlstate::kInvalidParameter,
                  absl::StrCat(number, " is outside the valid range for parameter \"", setting.name,
                               "\" (", setting.low, " .. ", setting.high, ")"));
}

// A setting that is a whole number of a base unit, and is shown in the largest unit that fits.
struct Scale {
  absl::string_view name;
  double size;  // The unit's size as a multiple of the base unit.
};
constexpr Scale kTimeScales[] = {{"d", 864e5}, {"h", 36e5}, {"min", 6e4},
                                 {"s", 1e3},   {"ms", 1},   {"us", 1e-3}};
constexpr Scale kMemoryScales[] = {
    {"TB", 1 << 30}, {"GB", 1 << 20}, {"MB", 1 << 10}, {"kB", 1}, {"B", 1.0 / 1024}};

std::optional<double> ParseQuantity(absl::string_view text, absl::Span<const Scale> scales) {
  text = absl::StripAsciiWhitespace(text);
  const size_t digits = std::min(text.size(), text.find_first_not_of("+-0123456789.e"));
  double number = 0;
  if (!absl::SimpleAtod(text.substr(0, digits), &number)) return std::nullopt;
  const absl::string_view unit = absl::StripLeadingAsciiWhitespace(text.substr(digits));
  if (unit.empty()) return number;
  for (const Scale& scale : scales) {
    if (unit == scale.name) return number * scale.size;
  }
  return std::nullopt;
}

Checked Quantity(const SettingDefinition& setting, const Values& values,
                 absl::Span<const Scale> scales) {
  constexpr double kQuantityMax = 3e12;  // As milliseconds, about a hundred years.
  ASSIGN_OR_RETURN(const std::string value, One(setting, values));
  const std::optional<double> number = ParseQuantity(value, scales);
  if (number.has_value() && *number >= 0 && *number <= kQuantityMax) {
    if (*number == 0) return "0";
    // A short timeout must not be rounded to 0, which turns it off.
    const double whole = std::max(1.0, std::rint(*number));
    for (const Scale& scale : scales) {
      if (std::fmod(whole, scale.size) != 0) continue;
      return absl::StrCat(static_cast<int64_t>(whole / scale.size), scale.name);
    }
  }
  std::vector<absl::string_view> units;
  for (const Scale& scale : scales) units.push_back(scale.name);
  return Invalid(
      setting, value,
      absl::StrCat("Valid units for this parameter are ", absl::StrJoin(units, ", "), "."));
}

Checked Time(const SettingDefinition& setting, const Values& values) {
  return Quantity(setting, values, kTimeScales);
}

// A time whose base unit is the second. It is shown without a unit.
Checked Seconds(const SettingDefinition& setting, const Values& values) {
  ASSIGN_OR_RETURN(std::string value, One(setting, values));
  if (double bare = 0; absl::SimpleAtod(value, &bare)) value += "s";
  ASSIGN_OR_RETURN(value, Time(setting, {value}));
  const double milliseconds = ParseQuantity(value, kTimeScales).value_or(0);
  return absl::StrCat(static_cast<int64_t>(std::ceil(milliseconds / 1000)));
}

Checked Memory(const SettingDefinition& setting, const Values& values) {
  return Quantity(setting, values, kMemoryScales);
}

// A size whose base unit is PostgreSQL's page of 8 kB.
Checked Pages(const SettingDefinition& setting, const Values& values) {
  ASSIGN_OR_RETURN(const std::string value, One(setting, values));
  int pages = 0;
  return Memory(setting,
                {absl::SimpleAtoi(value, &pages) ? absl::StrCat(int64_t{pages} * 8) : value});
}

Checked Zone(const SettingDefinition& setting, const Values& values) {
  ASSIGN_OR_RETURN(const std::string value, One(setting, values));
  absl::string_view offset = value;
  if (absl::ConsumePrefix(&offset, "INTERVAL '") && absl::ConsumeSuffix(&offset, "'")) {
    ASSIGN_OR_RETURN(const Datum read, FromText({TypeId::kInterval}, offset, {}));
    const Interval& interval = read.interval();
    const int64_t seconds = interval.microseconds / 1'000'000;
    if (interval.months != 0 || interval.days != 0 || std::abs(seconds) / 3600 >= 24) {
      return Invalid(setting, value, "The offset has to be less than a day.");
    }
    return TimeZone::OfOffset(static_cast<int>(seconds)).name();
  }
  const absl::StatusOr<TimeZone> zone = TimeZone::FromSetting(value);
  if (!zone.ok()) return Invalid(setting, value);
  return zone->name();
}

Checked Encoding(const SettingDefinition& setting, const Values& values) {
  ASSIGN_OR_RETURN(const std::string value, One(setting, values));
  std::string plain;
  for (const char c : value) {
    if (absl::ascii_isalnum(static_cast<unsigned char>(c))) plain += absl::ascii_tolower(c);
  }
  if (plain == "utf8" || plain == "unicode") return "UTF8";
  return NotSupported(absl::StrCat("the encoding ", value, " of clients"));
}

// Output is always ISO 8601. Returns "ISO" or "DEFAULT" if the values name no order for input: the
// order then stays, or is reset.
Checked DateStyle(const SettingDefinition& setting, const Values& values) {
  const std::string value = absl::StrJoin(values, ", ");
  std::string order;
  bool resets = false;
  for (const absl::string_view part : absl::StrSplit(value, ',')) {
    std::string word = absl::AsciiStrToUpper(absl::StripAsciiWhitespace(part));
    if (word == "SQL" || word == "GERMAN" || absl::StartsWith(word, "POSTGRES")) {
      return NotSupported(absl::StrCat("the date style ", value));
    }
    resets |= word == "DEFAULT";
    if (word == "ISO" || word == "DEFAULT") continue;
    if (absl::StartsWith(word, "EURO")) word = "DMY";
    if (word == "US" || absl::StartsWith(word, "NONEURO")) word = "MDY";
    if ((word != "MDY" && word != "DMY" && word != "YMD") || (!order.empty() && word != order)) {
      return Invalid(setting, value, "Name one order of MDY, DMY and YMD.");
    }
    order = word;
  }
  if (!order.empty()) return absl::StrCat("ISO, ", order);
  return resets ? "DEFAULT" : "ISO";
}

// In the order of enum Isolation.
constexpr absl::string_view kIsolationNames[] = {"serializable", "repeatable read",
                                                 "read committed", "read uncommitted"};

Checked IsolationLevel(const SettingDefinition& setting, const Values& values) {
  ASSIGN_OR_RETURN(std::string value, One(setting, values));
  absl::AsciiStrToLower(&value);
  if (!FindIsolation(value).has_value()) return Invalid(setting, value);
  return value;
}

Checked Choice(const SettingDefinition& setting, const Values& values) {
  ASSIGN_OR_RETURN(const std::string value, One(setting, values));
  const std::string word = Boolean(setting, values).value_or(absl::AsciiStrToLower(value));
  for (const absl::string_view choice : absl::StrSplit(setting.choices, ", ")) {
    if (word == choice) return word;
  }
  return Invalid(setting, value, absl::StrCat("Available values: ", setting.choices, "."));
}

// PostgreSQL takes some levels that it does not list.
Checked MessageLevel(const SettingDefinition& setting, const Values& values) {
  ASSIGN_OR_RETURN(std::string value, One(setting, values));
  absl::AsciiStrToLower(&value);
  if (value == "fatal" || value == "panic") return "error";
  if (value == "debug") return "debug2";
  if (value == "info") return value;
  return Choice(setting, values);
}

// The name of a built-in configuration gets its schema. Any other is looked up when it is used.
Checked SearchConfigurationName(const SettingDefinition& setting, const Values& values) {
  ASSIGN_OR_RETURN(std::string value, One(setting, values));
  if (!SplitIdentifiers(value).ok()) return Invalid(setting, value);
  const absl::StatusOr<int64_t> oid = ReadSearchName(TypeId::kRegconfig, value, nullptr);
  const Object* const built_in = FindSearchObject(nullptr, oid.value_or(0));
  return built_in != nullptr ? "pg_catalog." + built_in->name : value;
}

Checked Tablespace(const SettingDefinition& setting, const Values& values) {
  ASSIGN_OR_RETURN(std::string value, One(setting, values));
  if (value.empty() || value == "pg_default") return value;
  return Invalid(setting, value, "The only tablespace is pg_default.");
}

Checked Staleness(const SettingDefinition& setting, const Values& values) {
  if (values.size() == 1 && values.front().empty()) return "";
  RETURN_IF_ERROR(Time(setting, values).status());
  return values.front();
}

Checked PastTimestamp(const SettingDefinition& setting, const Values& values) {
  ASSIGN_OR_RETURN(std::string value, One(setting, values));
  if (value.empty()) return value;
  RETURN_IF_ERROR(ParseExactTime(value).status());
  return value;
}

Checked RewriteList(const SettingDefinition& setting, const Values& values) {
  std::string value = absl::StrJoin(values, ", ");
  if (RewriteSet::Parse(value).has_value()) return value;
  std::vector<std::string> names;
  for (const RewriteName& rewrite : RewriteNames()) names.emplace_back(rewrite.name);
  return Invalid(setting, value,
                 absl::StrCat("Available values: ", absl::StrJoin(names, ", "), "."));
}

// Drivers and tools set these to tune PostgreSQL's planner. They never change a query's result.
constexpr absl::string_view kForPlanner = "No effect; tunes PostgreSQL's planner";

constexpr SettingDefinition PlannerNumber(absl::string_view name, absl::string_view initial,
                                          double low = 0, double high = DBL_MAX) {
  return {name, initial, kForPlanner, Real, false, {}, low, high};
}

constexpr SettingDefinition Similarity(absl::string_view name, absl::string_view initial,
                                       absl::string_view description) {
  return {name, initial, description, Real, false, {}, 0, 1};
}

// A time that -1 turns off.
Checked TimeOrOff(const SettingDefinition& setting, const Values& values) {
  return values == Values{"-1"} ? Checked("-1") : Time(setting, values);
}

constexpr absl::string_view kForLog = "No effect, with a warning: the log has no such lines";
constexpr absl::string_view kForStorage = "No effect; tunes PostgreSQL's storage";
constexpr absl::string_view kForSnapshots = "No effect: conflicts never abort a snapshot";
constexpr absl::string_view kForVectors = "No effect: a search goes on until it has enough rows";
constexpr absl::string_view kLogLevels =
    "debug5, debug4, debug3, debug2, debug1, info, notice, warning, error, log, fatal, panic";

// Ordered by name, ignoring case.
constexpr SettingDefinition kSettings[] = {
    {"application_name", "", "The name of the client application", Text, true},
    {"archive_mode", "off", "Backups need no archive of the log", nullptr},
    {"array_nulls", "on", "NULL in the text of an array is a null", FixedBoolean},
    {"autovacuum", "on", "Old versions are removed, and tables analyzed, unasked", nullptr},
    {"autovacuum_freeze_max_age", "200000000", kForStorage, nullptr},
    {"backslash_quote", "safe_encoding", "E'...' may contain \\'", Fixed},
    {"block_size", "8192", "The bytes of a page, in settings that count pages", nullptr},
    {"bytea_output", "hex", "How bytea is written: hex or escape", Choice, false, "escape, hex"},
    {"check_function_bodies", "on", "Checks the body of a routine when it is created", Boolean},
    {"client_encoding", "UTF8", "Always UTF8", Encoding, true},
    {"client_min_messages", "notice", "The lowest severity of notices sent to the client",
     MessageLevel, false, "debug5, debug4, debug3, debug2, debug1, log, notice, warning, error"},
    {"commit_delay", "0", kForStorage, Integer<0, 100000>},
    {"constraint_exclusion", "partition", kForPlanner, Choice, false, "partition, on, off"},
    PlannerNumber("cpu_index_tuple_cost", "0.005"),
    PlannerNumber("cpu_operator_cost", "0.0025"),
    PlannerNumber("cpu_tuple_cost", "0.01"),
    PlannerNumber("cursor_tuple_fraction", "0.1", 0, 1),
    {"data_checksums", "on", "Stored data always has checksums", nullptr},
    {"data_directory_mode", "0700", "The mode that pg_recvlogical gives its files", nullptr},
    {"DateStyle", "ISO, MDY", "The order of month, day and year in input; output is ISO 8601",
     DateStyle, true},
    {"deadlock_timeout", "1s", "No effect: deadlocks are found within milliseconds", Time},
    {"default_statistics_target", "100", kForPlanner, Integer<1, 10000>},
    {"default_tablespace", "", "The only tablespace is pg_default", Tablespace},
    {"default_table_access_method", "heap", "The only access method is heap", Fixed},
    {"default_text_search_config", "pg_catalog.english",
     "The configuration of text search functions that name none", SearchConfigurationName},
    {"default_toast_compression", "pglz", kForStorage, Choice, false, "pglz, lz4"},
    {"default_transaction_deferrable", "off", kForSnapshots, Boolean},
    {"default_transaction_isolation", "serializable", "The isolation level of new transactions",
     IsolationLevel},
    {"default_transaction_read_only", "off", "Whether new transactions are read-only", Boolean,
     true},
    {"default_with_oids", "off", "Rows have no OIDs", FixedBoolean},
    {"effective_cache_size", "4GB", kForPlanner, Pages},
    {"effective_io_concurrency", "1", kForPlanner, Integer<0, 1000>},
    {"enable_async_append", "on", kForPlanner, Boolean},
    {"enable_bitmapscan", "on", kForPlanner, Boolean},
    {"enable_gathermerge", "on", kForPlanner, Boolean},
    {"enable_hashagg", "on", kForPlanner, Boolean},
    {"enable_hashjoin", "on", kForPlanner, Boolean},
    {"enable_incremental_sort", "on", kForPlanner, Boolean},
    {"enable_indexonlyscan", "on", kForPlanner, Boolean},
    {"enable_indexscan", "on", "If off, searches for the nearest vectors are exact", Boolean},
    {"enable_material", "on", kForPlanner, Boolean},
    {"enable_memoize", "on", kForPlanner, Boolean},
    {"enable_mergejoin", "on", kForPlanner, Boolean},
    {"enable_nestloop", "on", kForPlanner, Boolean},
    {"enable_parallel_append", "on", kForPlanner, Boolean},
    {"enable_parallel_hash", "on", kForPlanner, Boolean},
    {"enable_partition_pruning", "on", kForPlanner, Boolean},
    {"enable_partitionwise_aggregate", "off", kForPlanner, Boolean},
    {"enable_partitionwise_join", "off", kForPlanner, Boolean},
    {"enable_seqscan", "on", kForPlanner, Boolean},
    {"enable_sort", "on", kForPlanner, Boolean},
    {"enable_tidscan", "on", kForPlanner, Boolean},
    {"escape_string_warning", "on", "No effect while strings conform to the standard", Boolean},
    {"extra_float_digits", "1", "Above 0: floating-point numbers are written exactly",
     Integer<-15, 3>},
    {"force_parallel_mode", "off", kForPlanner, Choice, false, "off, on, regress"},
    {"from_collapse_limit", "8", kForPlanner, Integer<1, INT32_MAX>},
    {"geqo", "on", kForPlanner, Boolean},
    {"geqo_effort", "5", kForPlanner, Integer<1, 10>},
    {"geqo_generations", "0", kForPlanner, Integer<0, INT32_MAX>},
    {"geqo_pool_size", "0", kForPlanner, Integer<0, INT32_MAX>},
    PlannerNumber("geqo_seed", "0", 0, 1),
    PlannerNumber("geqo_selection_bias", "2", 1.5, 2),
    {"geqo_threshold", "12", kForPlanner, Integer<2, INT32_MAX>},
    {"gin_fuzzy_search_limit", "0", "A GIN index returns all matches", Fixed},
    {"gin_pending_list_limit", "4MB", kForStorage, Memory},
    PlannerNumber("hash_mem_multiplier", "2", 1, 1000),
    {"hnsw.ef_search", "40", "How much of an hnsw index a search reads", Integer<1, 1000>},
    {"hnsw.iterative_scan", "off", kForVectors, Choice, false, "off, relaxed_order, strict_order"},
    {"hnsw.max_scan_tuples", "20000", kForVectors, Integer<1, INT32_MAX>},
    {"hnsw.scan_mem_multiplier", "1", kForVectors, Real, false, {}, 1, 1000},
    {"idle_in_transaction_session_timeout", "0",
     "How long a client may be idle within a transaction; 0 turns the limit off", Time},
    {"idle_session_timeout", "0",
     "How long a client may be idle outside of transactions; 0 turns the limit off", Time},
    {"in_hot_standby", "off", "Whether the cluster is a standby", nullptr, true},
    {"integer_datetimes", "on", "Times are integers in the binary format", nullptr, true},
    {"IntervalStyle", "postgres", "How intervals are written", Choice, true,
     "postgres, postgres_verbose, sql_standard, iso_8601"},
    {"is_superuser", "on", "Whether the current user is a superuser", nullptr, true},
    {"isochron.commit_timestamp", "", "The timestamp of the session's last commit", nullptr},
    {"isochron.defer_locks", "off",
     "Whether a block reads tables that seldom change on its own node, and locks the rows later",
     Boolean},
    {"isochron.disabled_rewrites", "",
     "The rewrites that the planner leaves out, separated by commas", RewriteList},
    {"isochron.forward", "on",
     "Whether a statement whose rows are led in another region runs on a node there", Boolean},
    {"isochron.history_hold_limit", "2d",
     "How long a reader may hold old versions; ALTER DATABASE sets it", nullptr},
    {"isochron.history_retention", "",
     "How long old versions stay readable; ALTER DATABASE sets it", nullptr},
    {"isochron.isolation_levels", "off",
     "Whether a transaction gets the isolation level that it names, or always serializable",
     Boolean},
    {"isochron.job_login", "", "In a job, the session user that has started it", nullptr},
    {"isochron.keep_timeline", "off",
     "Whether isochron.timeline says where the time of the last commit went", Boolean},
    {"isochron.learn_locks", "on",
     "Whether a SELECT locks for update if blocks often fail when they write what it read",
     Boolean},
    {"isochron.max_staleness", "",
     "How old the data of reads outside of read-write transactions may be, if that saves a trip",
     Staleness},
    {"isochron.online_build_rows", "1000",
     "From this many rows on, a schema change works on a table without blocking its writers",
     Integer<0, INT32_MAX>},
    {"isochron.placement", "", "The placement of the database; ALTER DATABASE sets it", nullptr},
    {"isochron.postgres_fdw", "auto", "Whether ctid and EXPLAIN have the forms for postgres_fdw",
     Choice, false, "auto, on, off"},
    {"isochron.priority", "short", "The highest class in which the session's statements run",
     Choice, false, "short, report, job"},
    {"isochron.priority_limit", "short",
     "The highest priority that the session may set; ALTER ROLE sets it with the priority",
     nullptr},
    {"isochron.queue_timeout", "30s",
     "How long a new transaction may wait on an overloaded node; 0 turns the limit off", Time},
    {"isochron.read_staleness", "",
     "How long ago reads outside of read-write transactions see the data", Staleness},
    {"isochron.read_timestamp", "",
     "At which time reads outside of read-write transactions see the data", PastTimestamp},
    {"isochron.rebalance_vectors", "on", "Whether searches get crowded indexes rebuilt", Boolean},
    {"isochron.serial_ids", "sequence",
     "Whether new serial and identity columns count from 1 or spread over shards", Choice, false,
     "sequence, spread"},
    {"isochron.replay", "on", "Whether the node runs an aborted transaction block again", Boolean},
    {"isochron.track_transactions", "auto",
     "Whether the database lists its open transaction ids; ALTER DATABASE sets it", nullptr},
    {"isochron.transaction_id", "", "The ID of the current or last transaction", nullptr},
    {"ivfflat.iterative_scan", "off", kForVectors, Choice, false, "off, relaxed_order"},
    {"ivfflat.max_probes", "32768", kForVectors, Integer<1, 32768>},
    {"ivfflat.probes", "1", "How many of an index's lists a search reads", Integer<1, 32768>},
    {"jit", "off", "No effect: queries are not compiled to machine code", Boolean},
    PlannerNumber("jit_above_cost", "100000", -1),
    PlannerNumber("jit_inline_above_cost", "500000", -1),
    PlannerNumber("jit_optimize_above_cost", "500000", -1),
    {"join_collapse_limit", "8", kForPlanner, Integer<1, INT32_MAX>},
    {"lc_collate", "C", "The locale of the database's default collation", nullptr},
    {"lc_ctype", "C.UTF-8", "The locale for character classes", nullptr},
    {"lc_messages", "C", "Messages are in English", Fixed},
    {"lc_monetary", "C", "The locale for amounts of money", Fixed},
    {"lc_numeric", "C", "The locale for numbers", Fixed},
    {"lc_time", "C", "The locale for dates and times", Fixed},
    {"lock_timeout", "0", "How long a statement may wait for a lock; 0 turns the limit off", Time},
    {"log_duration", "off", kForLog, Boolean},
    {"log_lock_waits", "off", kForLog, Boolean},
    {"log_min_duration_statement", "-1",
     "Statements that take this long go to the node's log; -1 turns that off", TimeOrOff},
    {"log_min_error_statement", "error", kForLog, Choice, false, kLogLevels},
    {"log_min_messages", "warning", kForLog, Choice, false, kLogLevels},
    {"log_statement", "none", "Which kinds of statements go to the node's log", Choice, false,
     "none, ddl, mod, all"},
    {"maintenance_io_concurrency", "10", kForPlanner, Integer<0, 1000>},
    {"maintenance_work_mem", "64MB", "No effect; accepted for migrations", Memory},
    {"max_connections", "1000", "The most sessions of this node, from --max-connections", nullptr},
    {"max_identifier_length", "63", "The maximum length of a name in bytes", nullptr},
    {"max_index_keys", "32", "The maximum number of columns in an index", nullptr},
    {"max_parallel_maintenance_workers", "2", kForPlanner, Integer<0, 1024>},
    {"max_parallel_workers", "8", kForPlanner, Integer<0, 1024>},
    {"max_parallel_workers_per_gather", "2", kForPlanner, Integer<0, 1024>},
    {"max_prepared_transactions", "0", "PREPARE TRANSACTION is not supported", nullptr},
    {"max_replication_slots", "262143", "Slots have no limit; PostgreSQL's highest value", nullptr},
    {"max_wal_senders", "1000", "The same as max_connections: any session may send", nullptr},
    {"min_parallel_index_scan_size", "512kB", kForPlanner, Pages},
    {"min_parallel_table_scan_size", "8MB", kForPlanner, Pages},
    {"parallel_leader_participation", "on", kForPlanner, Boolean},
    PlannerNumber("parallel_setup_cost", "1000"),
    PlannerNumber("parallel_tuple_cost", "0.1"),
    {"password_encryption", "scram-sha-256", "How passwords are kept", Fixed},
    Similarity("pg_trgm.similarity_threshold", "0.3", "The least similarity for the operator %"),
    Similarity("pg_trgm.strict_word_similarity_threshold", "0.5",
               "The least similarity for the operator <<%"),
    Similarity("pg_trgm.word_similarity_threshold", "0.6",
               "The least similarity for the operator <%"),
    {"plan_cache_mode", "auto", kForPlanner, Choice, false,
     "auto, force_generic_plan, force_custom_plan"},
    {"quote_all_identifiers", "off", "Names are quoted only where they must be", FixedBoolean},
    PlannerNumber("random_page_cost", "4"),
    PlannerNumber("recursive_worktable_factor", "10", 0.001, 1e6),
    {"role", "none", "The current user, or none for the session user", Text},
    {"row_security", "on", "If off, a query fails rather than obey a policy", Boolean},
    {"search_path", "\"$user\", public", "The schemas searched for unqualified table names",
     SchemaList},
    PlannerNumber("seq_page_cost", "1"),
    {"server_encoding", "UTF8", "Always UTF8", nullptr, true},
    {"server_version", "15.8", "The PostgreSQL whose dialect and protocol this is", nullptr, true},
    {"server_version_num", "150008", "server_version as a number", nullptr},
    {"session_authorization", "", "The session user", Text, true},
    {"session_replication_role", "origin", "With replica, writes ignore foreign keys", Choice,
     false, "origin, replica, local"},
    {"standard_conforming_strings", "on", "Backslashes in '...' are ordinary characters",
     FixedBoolean, true},
    {"statement_timeout", "0", "How long a statement may take; 0 turns the limit off", Time},
    {"synchronous_commit", "on", "No effect: commits are always durable", Choice, false,
     "local, remote_write, remote_apply, on, off"},
    {"synchronize_seqscans", "off", "No effect; accepted for pg_dump", Boolean},
    {"tcp_keepalives_count", "0", "How many TCP probes a client may miss; 0 means 6",
     Integer<0, INT32_MAX>},
    {"tcp_keepalives_idle", "0", "The silence before the first TCP probe; 0 means 60 s", Seconds},
    {"tcp_keepalives_interval", "0", "The time between TCP probes; 0 means 20 s", Seconds},
    {"tcp_user_timeout", "0",
     "How long a client may leave TCP unanswered; 2 min if all four TCP settings are 0", Time},
    {"temp_buffers", "8MB", "No effect: temporary tables are stored like others", Pages},
    {"temp_tablespaces", "", "The only tablespace is pg_default", Tablespace},
    {"TimeZone", "UTC", "The zone in which timestamptz is read and written", Zone, true},
    {"track_activities", "on", "pg_stat_activity shows each statement", FixedBoolean},
    {"track_commit_timestamp", "off", "Only the xmin of a row has a commit timestamp",
     FixedBoolean},
    {"track_counts", "on", "pg_stat_user_tables counts scans and rows", FixedBoolean},
    {"track_functions", "none", "Calls of functions are not counted", Fixed},
    {"track_io_timing", "off", kForStorage, Boolean},
    {"transaction_deferrable", "off", kForSnapshots, Boolean},
    {"transaction_isolation", "serializable", "The isolation level of the current transaction",
     IsolationLevel},
    {"transaction_read_only", "off", "Whether the current transaction is read-only", Boolean},
    {"transform_null_equals", "off", "x = NULL is null", FixedBoolean},
    {"vacuum_cost_delay", "0", kForStorage, Time},
    {"vacuum_cost_limit", "200", kForStorage, Integer<1, 10000>},
    {"wal_block_size", "8192", kForStorage, nullptr},
    {"wal_level", "logical", "Logical replication is always possible", nullptr},
    {"wal_sender_timeout", "1min",
     "How long the consumer of a slot may be silent; 0 turns the limit off", Time},
    {"work_mem", "4MB", "Memory of a sort or hash table before it uses a temporary file", Memory},
    {"xmlbinary", "base64", "How XML shows a bytea", Choice, false, "base64, hex"},
    {"xmloption", "content", "What the input of the type xml must be", Choice, false,
     "content, document"},
};

}  // namespace

absl::Span<const SettingDefinition> SettingDefinitions() { return kSettings; }

std::optional<size_t> FindSetting(absl::string_view name) {
  for (size_t i = 0; i < std::size(kSettings); ++i) {
    const absl::string_view own = kSettings[i].name;
    if (own.size() == name.size() && absl::EqualsIgnoreCase(own, name)) return i;
  }
  return std::nullopt;
}

std::optional<Isolation> FindIsolation(absl::string_view name) {
  for (size_t i = 0; i < std::size(kIsolationNames); ++i) {
    if (kIsolationNames[i] == name) return static_cast<Isolation>(i);
  }
  return std::nullopt;
}

absl::string_view IsolationName(Isolation isolation) {
  return kIsolationNames[static_cast<size_t>(isolation)];
}

SettingDisplay DisplayOf(const SettingDefinition& setting, absl::string_view value) {
  const auto count = [value](absl::Span<const Scale> scales) {
    return absl::StrCat(static_cast<int64_t>(ParseQuantity(value, scales).value_or(0)));
  };
  if (setting.check == Time) return {count(kTimeScales), "integer", "ms"};
  if (setting.check == Seconds) return {std::string(value), "integer", "s"};
  if (setting.check == Memory) return {count(kMemoryScales), "integer", "kB"};
  if (setting.check == Pages) {
    return {absl::StrCat(MemoryBytesOf(value) >> 13), "integer", "8kB"};
  }
  if (setting.check == Real) return {std::string(value), "real"};
  if (!setting.choices.empty()) return {std::string(value), "enum"};
  if (setting.initial == "on" || setting.initial == "off") return {std::string(value), "bool"};
  int number = 0;
  return {std::string(value), absl::SimpleAtoi(setting.initial, &number) ? "integer" : "string"};
}

Checked CheckDuration(const SettingDefinition& setting, const std::string& value) {
  return Time(setting, {value});
}

std::optional<runtime::Duration> ParseDuration(absl::string_view text) {
  const std::optional<double> milliseconds = ParseQuantity(text, kTimeScales);
  // Durations are limited to about a hundred years.
  if (!milliseconds.has_value() || !(std::abs(*milliseconds) < 3.2e12)) return std::nullopt;
  return runtime::Duration(std::llround(*milliseconds * 1e6));
}

size_t MemoryBytesOf(absl::string_view value) {
  return static_cast<size_t>(ParseQuantity(value, kMemoryScales).value_or(0)) << 10;
}

}  // namespace sql

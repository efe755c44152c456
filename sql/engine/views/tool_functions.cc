// The smaller functions with which desktop tools and scripts ask about the catalog and the server.
#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/expression/functions/objects/object_lookup.h"
#include "sql/engine/expression/functions/objects/object_text.h"
#include "sql/engine/expression/registered.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/print/names.h"
#include "sql/engine/rows/index_classes.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/text/collation.h"
#include "sql/engine/views/catalog_rows.h"

namespace sql {
namespace tool_functions {
namespace {

// Finds a relation of the session's database.
CatalogObject RelationWith(const Evaluation& in, int64_t oid) {
  const Catalog& catalog = *in.catalog();
  const CatalogObject found = FindObject(catalog, static_cast<uint32_t>(oid));
  if (!IsInPgClass(found) || found.table->kind == Table::Kind::kSystemView ||
      found.table->database != catalog.scope().database)
    return {};
  return found;
}

Datum Nothing(Arguments) { return {}; }
bool Never(Arguments) { return false; }
Datum NoElements(Arguments) { return Datum(Array()); }

std::string NameOfUser(const Evaluation& in) { return in.session->user(); }

std::string NamesOfTypes(const Evaluation& in, const Array& oids) {
  std::vector<std::string> names;
  for (const Datum& element : oids.elements) {
    const Datum oid = element.is_null() ? Datum(int64_t{0}) : element;
    const std::optional<Type> type = TypeOfOid(*in.catalog(), static_cast<uint32_t>(oid.integer()));
    const auto pseudo = NameOfTypeWithoutValues(*in.catalog(), oid.integer());
    names.push_back(pseudo ? std::string(*pseudo) : type ? ShownName(*in.catalog(), *type) : "???");
  }
  return absl::StrJoin(names, ", ");
}

std::optional<int64_t> LongestCharacter(int64_t encoding) {
  if (encoding == kUtf8) return 4;
  return encoding == 0 ? std::optional<int64_t>(1) : std::nullopt;
}

absl::StatusOr<Datum> CollationVersionOfDatabase(const Evaluation& in, int64_t oid) {
  const DatabaseDefinition* const database =
      in.catalog()->FindDatabase(ObjectId(static_cast<uint64_t>(oid)));
  if (database == nullptr) {
    return SqlError(sqlstate::kUndefinedObject,
                    absl::StrCat("database with OID ", oid, " does not exist"));
  }
  if (database->locale().icu.empty()) return Datum();
  ASSIGN_OR_RETURN(std::string version, VersionOfLocale(database->locale().icu));
  return Datum(std::move(version));
}

// The file node of a relation with rows is its OID, as in pg_class.
std::optional<int64_t> FileNodeOf(const Evaluation& in, int64_t oid) {
  const Table* const table = RelationWith(in, oid).table;
  if (table == nullptr || table->partitioning ||
      (table->kind != Table::Kind::kStored && !table->sequence))
    return std::nullopt;
  return oid;
}

std::optional<int64_t> RelationOfFileNode(const Evaluation& in, int64_t tablespace, int64_t node) {
  return tablespace == 0 || tablespace == kDefaultTablespace ? FileNodeOf(in, node) : std::nullopt;
}

Datum DatabasesInTablespace(const Evaluation& in, int64_t tablespace) {
  std::vector<int64_t> oids;
  ForEachDatabase(*in.session, [&](const Object& database, const std::string&) {
    if (tablespace == kDefaultTablespace) oids.push_back(OidOf(database));
  });
  return Numbers(oids);
}

// These two give PostgreSQL's answers, because tools decide by them which statements to offer.
std::optional<bool> PropertyOfMethod(int64_t oid, const std::string& written) {
  const absl::Span<const AccessMethod> methods = AccessMethods();
  const auto* const method = std::ranges::find(methods, oid, &AccessMethod::oid);
  if (method == methods.end()) return std::nullopt;
  const std::string name = absl::AsciiStrToLower(written);
  if (name == "can_order" || name == "can_unique") return method->method == IndexMethod::kBtree;
  if (name == "can_multi_col") return method->takes_several_columns;
  if (name == "can_exclude") return method->can_exclude;
  if (name == "can_include") return method->takes_include;
  return std::nullopt;
}

std::optional<bool> PropertyOfIndex(const Evaluation& in, int64_t oid, const std::string& written) {
  using enum IndexMethod;
  const Index* const index = RelationWith(in, oid).index;
  if (index == nullptr) return std::nullopt;
  const std::string name = absl::AsciiStrToLower(written);
  const IndexMethod method = index->method;
  if (name == "clusterable") return method == kBtree || method == kGist;
  if (name == "index_scan") return method != kGin && method != kBrin && method != kBloom;
  if (name == "bitmap_scan") return !index->of_vectors();
  if (name == "backward_scan") return method == kBtree || method == kHash;
  return std::nullopt;
}

// An index is always complete, so maintenance finds no work in it.
template <IndexMethod kMethod>
absl::StatusOr<int64_t> PendingWorkOf(const Evaluation& in, Arguments arguments) {
  const CatalogObject found = RelationWith(in, arguments[0].integer());
  if (found.index == nullptr || found.index->method != kMethod) {
    return SqlError(sqlstate::kWrongObjectType,
                    absl::StrCat("the relation is not a ",
                                 absl::AsciiStrToUpper(AccessMethodOf(kMethod).name), " index"));
  }
  RETURN_IF_ERROR(Rights(*in.catalog()).RequireOwner(*found.table));
  return 0;
}

absl::StatusOr<Datum> ParametersOfSequence(const Function& self, const Evaluation& in,
                                           int64_t oid) {
  const Table* const table = RelationWith(in, oid).table;
  if (table == nullptr || !table->sequence)
    return SqlError(sqlstate::kWrongObjectType, "the relation is not a sequence");
  RETURN_IF_ERROR(
      Rights(*in.catalog())
          .Require(*table, privilege::kSelect | privilege::kUpdate | privilege::kUsage));
  const SequenceDefinition& sequence = *table->sequence;
  return Datum(Record{self.result,
                      {Number(sequence.start), Number(sequence.min), Number(sequence.max),
                       Number(sequence.increment), Datum(sequence.cycle), Number(sequence.cache),
                       Number(OidOf(Type{sequence.type}))}});
}

absl::StatusOr<std::string> MakeAclItem(const Evaluation& in, int64_t grantee, int64_t grantor,
                                        const std::string& word, bool grantable) {
  const PrivilegeSet one = FindPrivilege(absl::AsciiStrToLower(absl::StripAsciiWhitespace(word)));
  if (one == 0) {
    return SqlError(sqlstate::kInvalidParameter,
                    absl::StrCat("unrecognized privilege type: \"", word, "\""));
  }
  const auto name_of = [&in](int64_t oid) {
    const std::string* const name =
        NameOfRole(*in.catalog(), static_cast<uint32_t>(oid), in.session->user());
    return name != nullptr ? *name : absl::StrCat(oid);
  };
  const Grant grant{{}, {}, one, grantable ? one : PrivilegeSet{0}};
  return AclItemText(grantee == 0 ? "" : name_of(grantee), grant, name_of(grantor));
}

// A standby cannot be paused.
absl::StatusOr<Datum> PauseOfReplay(const Function& self, const Evaluation& in) {
  if (in.session->Setting("in_hot_standby") != "on") {
    return SqlError({.sqlstate = sqlstate::kNotInPrerequisiteState,
                     .message = "recovery is not in progress",
                     .hint = "Recovery control functions can only be executed during recovery."});
  }
  return self.result.id == TypeId::kBoolean ? Datum(false) : Datum("not paused");
}

constexpr FunctionEntry kToolFunctions[] = {
    {"getpgusername() name", Wrap<NameOfUser>, kStable},
    {"oidvectortypes(oid[]) text", Wrap<NamesOfTypes>, kStable},
    {"pg_encoding_max_length(int4) int4", Wrap<LongestCharacter>},
    {"pg_database_collation_actual_version(oid) text", Wrap<CollationVersionOfDatabase>, kStable},
    {"pg_relation_filenode(regclass) oid", Wrap<FileNodeOf>, kStable},
    {"pg_filenode_relation(oid, oid) regclass", Wrap<RelationOfFileNode>, kStable},
    {"pg_tablespace_databases(oid) setof oid", Wrap<DatabasesInTablespace>, kStable},
    {"pg_indexam_has_property(oid, text) bool", Wrap<PropertyOfMethod>, kStable},
    {"pg_index_has_property(regclass, text) bool", Wrap<PropertyOfIndex>, kStable},
    {"gin_clean_pending_list(regclass) int8", Wrap<PendingWorkOf<IndexMethod::kGin>>,
     kStable | kReadsRoles},
    {"brin_summarize_new_values(regclass) int4", Wrap<PendingWorkOf<IndexMethod::kBrin>>,
     kStable | kReadsRoles},
    {"brin_summarize_range(regclass, int8) int4", Wrap<PendingWorkOf<IndexMethod::kBrin>>,
     kStable | kReadsRoles},
    {"pg_sequence_parameters(sequence_oid oid) start_value int8, minimum_value int8, "
     "maximum_value int8, increment int8, cycle_option bool, cache_size int8, data_type oid",
     Wrap<ParametersOfSequence>, kStable | kReadsRoles},
    {"makeaclitem(oid, oid, text, bool) text", Wrap<MakeAclItem>, kStable | kReadsRoles},
    {"pg_is_wal_replay_paused() bool", Wrap<PauseOfReplay>, kVolatile},
    {"pg_get_wal_replay_pause_state() text", Wrap<PauseOfReplay>, kVolatile},

    // PostgreSQL answers so too where the thing in question is turned off, or does not exist.
    {"pg_jit_available() bool", Wrap<Never>, kStable},
    {"pg_current_logfile(text?) text", Wrap<Nothing>, kStable | kForSuperusers},
    {"pg_column_compression(any) text", Wrap<Nothing>, kStable},
    {"pg_get_statisticsobjdef(oid) text", Wrap<Nothing>, kStable},
    {"pg_get_statisticsobjdef_expressions(oid) text[]", Wrap<Nothing>, kStable},
    {"pg_stat_get_snapshot_timestamp() timestamptz", Wrap<Nothing>, kStable},
    {"pg_safe_snapshot_blocking_pids(int4) int4[]", Wrap<NoElements>, kStable},
    {"pg_replication_origin_oid(text) oid", Wrap<Nothing>, kStable | kForSuperusers},
    {"pg_replication_origin_session_is_setup() bool", Wrap<Never>, kStable | kForSuperusers},
};

}  // namespace
}  // namespace tool_functions

FunctionEntries ToolFunctions() { return tool_functions::kToolFunctions; }

}  // namespace sql

#include "sql/engine/catalog/records/record_level.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <limits>
#include <vector>

#include "absl/strings/str_cat.h"
#include "google/protobuf/descriptor.h"
#include "google/protobuf/message.h"
#include "sql/engine/catalog/builtins/former_results.h"
#include "sql/engine/catalog/catalog.pb.h"
#include "sql/engine/catalog/features.h"
#include "sql/engine/catalog/layout/buckets.h"
#include "sql/engine/catalog/object_kinds.h"
#include "sql/engine/catalog/rights/cluster_privileges.h"

namespace sql {
namespace {

using google::protobuf::FieldDescriptor;
using runtime::Level;

// The nodes of level `since` read the fields `first` to `last` of a message, or can ignore them.
struct KnownFields {
  Level since;
  absl::string_view message;
  int first;
  int last;
  const char* what = nullptr;  // What a user knows the fields as.
  // The highest value that those nodes know, if the field is the number of an option.
  uint32_t value_max = std::numeric_limits<uint32_t>::max();
};

constexpr const char* kTree = "a definition as a tree";

// The first line that fits a field counts. The lines of a release never change.
constexpr auto kKnownFields = std::to_array<KnownFields>({
    // Release 0.1.0 reads these.
    {Level::k1, "Check", 1, 5},
    {Level::k1, "Column", 1, 12},
    {Level::k1, "Dependency", 1, 2},
    {Level::k1, "ForeignKey", 1, 13},
    {Level::k1, "Index", 1, 12},
    {Level::k1, "IndexColumn", 1, 4},
    {Level::k1, "NotNull", 1, 2},
    {Level::k1, "PendingChange", 1, 4},
    {Level::k1, "Sequence", 1, 12},
    {Level::k1, "Table", 1, 23},
    {Level::k1, "View", 1, 4},

    // It can ignore these.
    {Level::k1, "Dependency", 3, 3},
    {Level::k1, "ForeignKey", 14, 14},
    {Level::k1, "Index", 20, 20},
    {Level::k1, "Index", 70, 70, nullptr, /*value_max=*/1},
    {Level::k1, "IndexColumn", 70, 71},
    {Level::k1, "IndexColumn", 74, 74},
    {Level::k1, "RepeatedColumn", 1, 6},

    // Level 1 stores these in rows of their own (SC-TAKEOVER).
    {Level::k1, "Comment", 1, 2},
    {Level::k1, "Role", 1, 12},
    {Level::k1, "Table", 27, 27},
    {Level::k1, "Table", 29, 30},

    // Release 0.2.0.
    {Level::k2, "Acl", 1, 2},
    {Level::k2, "Check", 6, 6, kTree},
    {Level::k2, "Collation", 1, 4},
    {Level::k2, "Column", 13, 14, kTree},
    {Level::k2, "DatabaseLocale", 1, 4},
    {Level::k2, "Expiry", 1, 5},
    {Level::k2, "ForeignKey", 60, 60, "a partitioned table"},
    {Level::k2, "Grant", 1, 4},
    {Level::k2, "InRegion", 1, 2},
    {Level::k2, "Index", 13, 13, kTree},
    {Level::k2, "Index", 50, 50, "a named placement"},
    {Level::k2, "Index", 60, 61, "a partitioned table"},
    {Level::k2, "Index", 62, 62, "an interleaved index"},
    {Level::k2, "Index", 70, 70, "an index method other than btree and GIN", /*value_max=*/5},
    {Level::k2, "Index", 71, 71, "NULLS NOT DISTINCT"},
    {Level::k2, "IndexColumn", 72, 72, "an index for overlaps"},
    {Level::k2, "IndexColumn", 73, 73, "EXCLUDE"},
    {Level::k2, "Listing", 1, 4},
    {Level::k2, "Mapping", 1, 2},
    {Level::k2, "Membership", 1, 3, "a privilege statement"},
    {Level::k2, "Parameter", 1, 4},
    {Level::k2, "PartitionBound", 1, 9},
    {Level::k2, "Partitioning", 1, 4},
    {Level::k2, "Placement", 1, 6},
    {Level::k2, "Policy", 1, 7},
    {Level::k2, "Publication", 1, 4},
    {Level::k2, "Range", 1, 2},
    {Level::k2, "Resolved", 1, 2},
    {Level::k2, "Routine", 1, 22},
    {Level::k2, "RowSecurity", 1, 3},
    {Level::k2, "Sequence", 13, 13, "a counter that is stored with its table"},
    {Level::k2, "StoredSetting", 1, 4},
    {Level::k2, "Support", 1, 2},
    {Level::k2, "Table", 24, 24, "a stored setting"},
    {Level::k2, "Table", 28, 28, "a privilege statement"},
    {Level::k2, "Table", 31, 31, "CREATE TRIGGER"},
    {Level::k2, "Table", 40, 40, "a function, a procedure or an aggregate"},
    {Level::k2, "Table", 50, 50, "row level security"},
    {Level::k2, "Table", 51, 52, "a named placement"},
    {Level::k2, "Table", 60, 61, "a partitioned table"},
    {Level::k2, "Table", 65, 65, "local_reads"},
    {Level::k2, "Table", 70, 70, "CREATE COLLATION"},
    {Level::k2, "Table", 71, 71, "the locale of a database"},
    {Level::k2, "Table", 75, 75, "the expiry of rows"},
    {Level::k2, "Table", 80, 80, "a text search dictionary or configuration"},
    {Level::k2, "Table", 101, 102, "a publication"},
    {Level::k2, "Table", 103, 106, "logical replication"},
    {Level::k2, "TextSearch", 1, 5},
    {Level::k2, "Trigger", 1, 16},
    {Level::k2, "Trigger", 60, 60},
    {Level::k2, "View", 5, 5, kTree},
    {Level::k2, "View", 6, 7, "security_barrier or security_invoker"},

    // It can ignore these.
    {Level::k2, "Table", 107, 107, "logical replication"},

    // Release 0.3.0.
    {Level::k3, "Index", 70, 70, "a vector index", /*value_max=*/7},
    {Level::k3, "Index", 70, 70, "a bloom index", /*value_max=*/8},
    {Level::k3, "Index", 80, 80, runtime::feature::kKeyLibraries.name},
    {Level::k3, "KeyLibrary", 1, 3},
    {Level::k3, "Index", 90, 91, "a vector index"},
    {Level::k3, "IndexParameter", 1, 2},
    {Level::k3, "Check", 62, 62, "table inheritance"},
    {Level::k3, "Column", 62, 62, "table inheritance"},
    {Level::k3, "Table", 62, 62, "table inheritance"},
    {Level::k3, "Index", 81, 81, "a key across partitions"},
    {Level::k3, "MovingMode", 1, 6},
    {Level::k3, "Routine", 23, 23, "the moving mode of an aggregate"},
    {Level::k3, "OperatorOrCast", 1, 16},
    {Level::k3, "Table", 41, 41, "an operator or a cast"},
    {Level::k3, "Table", 72, 72, runtime::feature::kDatabaseConnectionLimits.name},
    {Level::k3, "Table", 120, 120, runtime::feature::kAuditTrail.name, /*value_max=*/2},
    {Level::k3, "Table", 130, 130, runtime::feature::kStandby.name},
    {Level::k3, "Table", 135, 135, runtime::feature::kSubscriptions.name},
    {Level::k3, "Subscription", 1, 7},
    {Level::k3, "Table", 145, 145, "an extension with scripts or members"},
    {Level::k3, "Extension", 1, 5},
    {Level::k3, "Member", 1, 2},
    {Level::k3, "Dumped", 1, 2},

    // Release 0.4.0.
    {Level::k4, "Index", 92, 92, runtime::feature::kMeasuredRecall.name},
    {Level::k4, "Table", 66, 66, runtime::feature::kBarredLocalReads.name},
    {Level::k4, "Index", 93, 93, "a deferrable primary key"},
});

// Release 0.2.0 cannot call a routine that has one of these, and warns of it at each login.
constexpr auto kSettingsOfLevel3 = std::to_array<const char*>(
    {"isochron.defer_locks", "isochron.disabled_rewrites", "isochron.postgres_fdw", "track_counts",
     "isochron.priority", "isochron.queue_timeout", "isochron.rebalance_vectors"});
// The same holds for release 0.3.0 and these.
constexpr auto kSettingsOfLevel4 =
    std::to_array<const char*>({"isochron.disabled_shortcuts", "isochron.yield_reads_after"});

void AddNeedOfSetting(const isochron::sql::StoredSetting& setting, LevelNeed* need) {
  if (std::ranges::count(kSettingsOfLevel3, setting.name()) > 0)
    need->Add(Level::k3, "a stored value of " + setting.name());
  if (std::ranges::count(kSettingsOfLevel4, setting.name()) > 0)
    need->Add(Level::k4, "a stored value of " + setting.name());
  if (setting.name() == kFormerResultsSetting) need->Add(runtime::feature::kCorrectedResults);
}

// Release 0.3.0 reads the parameters of an index, but would not put its buckets into the keys.
void AddNeedOfBuckets(const isochron::sql::IndexParameter& parameter, LevelNeed* need) {
  if (parameter.name() == kBucketsParameter) need->Add(Level::k4, "an index with buckets");
}

// Returns null if no release knows the field with this value.
const KnownFields* FindKnown(const FieldDescriptor& field, uint32_t value) {
  const auto* const found = std::ranges::find_if(kKnownFields, [&](const KnownFields& known) {
    return known.first <= field.number() && field.number() <= known.last &&
           value <= known.value_max && known.message == field.containing_type()->name();
  });
  return found == kKnownFields.end() ? nullptr : found;
}

std::string NameOfField(const FieldDescriptor& field) {
  return absl::StrCat(field.containing_type()->name(), ".", field.name());
}

void AddNeedOfFields(const google::protobuf::Message& message, LevelNeed* need) {
  if (message.GetDescriptor() == isochron::sql::IndexParameter::descriptor())
    AddNeedOfBuckets(static_cast<const isochron::sql::IndexParameter&>(message), need);
  const google::protobuf::Reflection& reflection = *message.GetReflection();
  std::vector<const FieldDescriptor*> fields;
  reflection.ListFields(message, &fields);
  for (const FieldDescriptor* const field : fields) {
    const bool is_number =
        field->cpp_type() == FieldDescriptor::CPPTYPE_UINT32 && !field->is_repeated();
    const KnownFields* const known =
        FindKnown(*field, is_number ? reflection.GetUInt32(message, field) : 0);
    const Level level = known == nullptr ? runtime::kNewestLevel : known->since;
    if (level > need->level) {
      const bool named = known != nullptr && known->what != nullptr;
      *need = {level, named ? known->what : "the stored field " + NameOfField(*field)};
    }
    if (field->message_type() == nullptr) continue;
    if (!field->is_repeated()) {
      AddNeedOfFields(reflection.GetMessage(message, field), need);
      continue;
    }
    for (int i = 0; i < reflection.FieldSize(message, field); ++i)
      AddNeedOfFields(reflection.GetRepeatedMessage(message, field, i), need);
  }
}

}  // namespace

LevelNeed NeedOfRecord(absl::string_view record) {
  isochron::sql::Table message;
  if (!message.ParseFromArray(record.data(), static_cast<int>(record.size())))
    return {runtime::kNewestLevel, "a record that cannot be parsed"};
  LevelNeed need;
  AddNeedOfFields(message, &need);
  if (message.kind() >= KindRecords().size())
    return {runtime::kNewestLevel, "an unknown kind of object"};
  const KindRecord& kind = KindRecords()[message.kind()];
  need.Add(kind.since, absl::StrCat("this ", kind.noun));
  for (const auto& setting : message.settings()) AddNeedOfSetting(setting, &need);
  for (const auto& setting : message.routine().settings()) AddNeedOfSetting(setting, &need);
  for (const isochron::sql::Acl& acl : message.acls()) {
    for (const ClusterPrivilege which : kAllClusterPrivileges) {
      if (acl.key() == WithheldKey(which)) need.Add(FeatureOfWithholding(which));
    }
  }
  return need;
}

}  // namespace sql

#include "sql/rows/index_classes.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "sql/rows/key_datum.h"

namespace sql {
namespace {

constexpr AccessMethod kAccessMethods[] = {
    {.name = "btree",
     .oid = 403,
     .method = IndexMethod::kBtree,
     .takes_include = true,
     .can_exclude = true},
    {.name = "gin", .oid = 2742, .method = IndexMethod::kGin},
    {.name = "hash",
     .oid = 405,
     .method = IndexMethod::kHash,
     .takes_several_columns = false,
     .can_exclude = true},
    {.name = "gist",
     .oid = 783,
     .method = IndexMethod::kGist,
     .takes_include = true,
     .can_exclude = true},
    {.name = "spgist",
     .oid = 4000,
     .method = IndexMethod::kSpgist,
     .takes_several_columns = false,
     .takes_include = true,
     .can_exclude = true},
    {.name = "brin", .oid = 3580, .method = IndexMethod::kBrin},
    {.name = "hnsw",
     .oid = 14'910,
     .method = IndexMethod::kHnsw,
     .takes_several_columns = false,
     .extension = "vector"},
    {.name = "ivfflat",
     .oid = 14'911,
     .method = IndexMethod::kIvfflat,
     .takes_several_columns = false,
     .extension = "vector"},
    {.name = "bloom", .oid = 14'934, .method = IndexMethod::kBloom, .extension = "bloom"},
};

constexpr Type kAnyArrayClassType{TypeId::kUnknown, /*array=*/true};
constexpr Type kAnyRangeClassType{TypeId::kRange};

// The classes that are named after their type, such as int4_ops and gist_int4_ops.
void AddScalarClasses(TypeId id, std::vector<IndexClass>* classes) {
  using enum IndexMethod;
  const Type type = ClassTypeOf({id});
  const std::string name(id == TypeId::kEnum ? "enum" : ShortTypeName(id));
  const bool is_default = type.id == id;
  const absl::string_view extension = ExtensionOf(id);
  for (const IndexMethod method : {kBtree, kHash}) {
    const char* const prefix = id != TypeId::kHstore ? "" : method == kBtree ? "btree_" : "hash_";
    classes->push_back({absl::StrCat(prefix, name, "_ops"), method, type, is_default, extension});
    // The pattern classes compare bytes, as the default collation does.
    if (IsText(id) || id == TypeId::kCitext)
      classes->push_back({name + "_pattern_ops", method, type, false, extension});
  }
  if (!is_default || !extension.empty() || id == TypeId::kJsonb || id == TypeId::kTsvector) return;
  classes->push_back({name + "_ops", kGin, type, true, "btree_gin", IndexClass::Entries::kByTerms});
  classes->push_back({absl::StrCat("gist_", name, "_ops"), kGist, type, true, "btree_gist"});
  if (id == TypeId::kBoolean || id == TypeId::kEnum) return;
  classes->push_back({name + "_minmax_ops", kBrin, type, id != TypeId::kInet});
  classes->push_back({name + "_minmax_multi_ops", kBrin, type, false});
  classes->push_back({name + "_bloom_ops", kBrin, type, false});
}

struct MetricName {
  absl::string_view name;
  absl::string_view symbol;
  VectorMetric metric;
  bool for_bits = false;
  bool in_ivfflat = true;
};
constexpr MetricName kMetricNames[] = {
    {"l2", "<->", VectorMetric::kL2},
    {"ip", "<#>", VectorMetric::kInnerProduct},
    {"cosine", "<=>", VectorMetric::kCosine},
    {"l1", "<+>", VectorMetric::kL1, /*for_bits=*/false, /*in_ivfflat=*/false},
    {"hamming", "<~>", VectorMetric::kHamming, /*for_bits=*/true},
    {"jaccard", "<%>", VectorMetric::kJaccard, /*for_bits=*/true, /*in_ivfflat=*/false},
};

void AddVectorClasses(TypeId id, std::vector<IndexClass>* classes) {
  for (const MetricName& each : kMetricNames) {
    if (each.for_bits != (id == TypeId::kBit)) continue;
    IndexClass added{.name = absl::StrCat(ShortTypeName(id), "_", each.name, "_ops"),
                     .method = IndexMethod::kHnsw,
                     .type = {id},
                     .is_default = false,
                     .extension = "vector",
                     .entries = IndexClass::Entries::kByTerms,
                     .terms = 0,
                     .metric = each.metric};
    classes->push_back(added);
    added.method = IndexMethod::kIvfflat;
    added.is_default = id == TypeId::kVector && each.metric == VectorMetric::kL2;
    if (each.in_ivfflat && id != TypeId::kSparsevec) classes->push_back(std::move(added));
  }
}

void AddModuleClasses(std::vector<IndexClass>* classes) {
  using enum IndexMethod;
  using enum IndexClass::Entries;
  const Type paths{TypeId::kLtree, /*array=*/true}, integers{TypeId::kInteger, /*array=*/true};
  classes->insert(
      classes->end(),
      {{"gist_ltree_ops", kGist, {TypeId::kLtree}, true, "ltree", kByTerms},
       {"gist__ltree_ops", kGist, paths, true, "ltree", kByTerms, kPathTerms},
       {"gist__int_ops", kGist, integers, true, "intarray", kByTerms, kElementTerms},
       {"gist__intbig_ops", kGist, integers, false, "intarray", kByTerms, kElementTerms},
       {"gin__int_ops", kGin, integers, false, "intarray", kByTerms, kElementTerms},
       {"int4_ops", kBloom, kIntegerType, true, "bloom", kByTerms},
       {"text_ops", kBloom, kTextType, true, "bloom", kByTerms}});
}

std::vector<IndexClass> ListIndexClasses() {
  using enum IndexMethod;
  using enum IndexClass::Entries;
  std::vector<IndexClass> classes = {
      {"array_ops", kBtree, kAnyArrayClassType},
      {"range_ops", kBtree, kAnyRangeClassType},
      {"array_ops", kHash, kAnyArrayClassType},
      {"range_ops", kHash, kAnyRangeClassType},
      {"array_ops", kGin, kAnyArrayClassType, true, "", kByTerms, kElementTerms},
      {"jsonb_ops", kGin, kJsonbType, true, "", kByTerms, kScalarTerms | kKeyTerms},
      {"jsonb_path_ops", kGin, kJsonbType, false, "", kByTerms, kScalarTerms},
      {"tsvector_ops", kGin, {TypeId::kTsvector}, true, "", kByTerms, kLexemeTerms},
      {"gin_trgm_ops", kGin, kTextType, false, "pg_trgm", kByTerms, kTrigramTerms},
      {"gin_hstore_ops",
       kGin,
       {TypeId::kHstore},
       true,
       "hstore",
       kByTerms,
       kScalarTerms | kKeyTerms},
      {"varchar_ops", kGin, kTextType, false, "btree_gin", kByTerms},
      {"range_ops", kGist, kAnyRangeClassType, true, "", kByExtent},
      {"inet_ops", kGist, {TypeId::kInet}, false, "", kByExtent},
      {"tsvector_ops", kGist, {TypeId::kTsvector}, true, "", kByTerms, kLexemeTerms},
      {"gist_trgm_ops", kGist, kTextType, false, "pg_trgm", kByTerms, kTrigramTerms},
      {"gist_hstore_ops",
       kGist,
       {TypeId::kHstore},
       true,
       "hstore",
       kByTerms,
       kScalarTerms | kKeyTerms},
      {"point_ops", kGist, {TypeId::kPoint}, true, "", kByExtent},
      {"box_ops", kGist, {TypeId::kBox}, true, "", kByExtent},
      {"poly_ops", kGist, {TypeId::kPolygon}, true, "", kByExtent},
      {"circle_ops", kGist, {TypeId::kCircle}, true, "", kByExtent},
      {"gist_cube_ops", kGist, {TypeId::kCube}, true, "cube", kByExtent},
      {"quad_point_ops", kSpgist, {TypeId::kPoint}, true, "", kByExtent},
      {"kd_point_ops", kSpgist, {TypeId::kPoint}, false, "", kByExtent},
      {"box_ops", kSpgist, {TypeId::kBox}, true, "", kByExtent},
      {"poly_ops", kSpgist, {TypeId::kPolygon}, true, "", kByExtent},
      {"box_inclusion_ops", kBrin, {TypeId::kBox}, true, "", kByExtent},
      {"text_ops", kSpgist, kTextType},
      {"range_ops", kSpgist, kAnyRangeClassType, true, "", kByExtent},
      {"inet_ops", kSpgist, {TypeId::kInet}, true, "", kByExtent},
      {"range_inclusion_ops", kBrin, kAnyRangeClassType, true, "", kByExtent},
      {"multirange_ops", kBtree, {TypeId::kMultirange}},
      {"multirange_ops", kHash, {TypeId::kMultirange}},
      {"multirange_ops", kGist, {TypeId::kMultirange}, true, "", kByExtent},
      {"record_ops", kBtree, {TypeId::kRecord}},
      {"record_ops", kHash, {TypeId::kRecord}},
      {"inet_inclusion_ops", kBrin, {TypeId::kInet}, true, "", kByExtent},
  };
  for (int number = 0; number <= static_cast<int>(kLastTypeId); ++number) {
    const auto id = static_cast<TypeId>(number);
    if (IsKeyType({id}) && !IsMultirange(id) && id != TypeId::kRange)
      AddScalarClasses(id, &classes);
  }
  for (const TypeId id : {TypeId::kVector, TypeId::kHalfvec, TypeId::kSparsevec, TypeId::kBit})
    AddVectorClasses(id, &classes);
  AddModuleClasses(&classes);
  for (uint32_t oid = 10'000; IndexClass & each : classes) each.oid = oid++;
  return classes;
}

}  // namespace

absl::Span<const AccessMethod> AccessMethods() { return kAccessMethods; }

absl::string_view OperatorOf(VectorMetric metric) {
  return std::ranges::find(kMetricNames, metric, &MetricName::metric)->symbol;
}

const std::vector<IndexClass>& IndexClasses() {
  static const auto* const classes = new std::vector<IndexClass>(ListIndexClasses());
  return *classes;
}

Type ClassTypeOf(const Type& type) {
  if (type.array) return kAnyArrayClassType;
  if (IsRange(type.id)) return kAnyRangeClassType;
  if (IsMultirange(type.id)) return {TypeId::kMultirange};
  if (IsRegistered(type.id)) return {TypeId::kOid};
  if (type.id == TypeId::kCidr) return {TypeId::kInet};
  return type.id == TypeId::kVarchar ? kTextType : Type{type.id};
}

bool IndexClass::Accepts(const Type& column) const {
  return type == ClassTypeOf(column) || (type.array && column.array && type.id == column.id);
}

const IndexClass* FindIndexClass(IndexMethod method, absl::string_view name, const Type& type) {
  const auto found = std::ranges::find_if(IndexClasses(), [&](const IndexClass& each) {
    return each.method == method &&
           (name.empty() ? each.is_default && each.Accepts(type) : each.name == name);
  });
  return found == IndexClasses().end() ? nullptr : &*found;
}

}  // namespace sql

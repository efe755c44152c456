#include "sql/engine/rows/index_classes.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "sql/engine/rows/key_datum.h"
#include "sql/engine/types/extension_registrar.h"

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
    classes->push_back({name + "_ops", method, type, is_default, extension});
    // The pattern classes compare bytes, as the default collation does.
    if (IsCollatable({id}))
      classes->push_back({name + "_pattern_ops", method, type, false, extension});
  }
  if (!is_default || !extension.empty() || id == TypeId::kJsonb) return;
  classes->push_back({name + "_ops", kGin, type, true, "btree_gin", IndexClass::Entries::kByTerms});
  classes->push_back({absl::StrCat("gist_", name, "_ops"), kGist, type, true, "btree_gist"});
  if (id == TypeId::kBoolean || id == TypeId::kEnum) return;
  classes->push_back({name + "_minmax_ops", kBrin, type, id != TypeId::kInet});
  classes->push_back({name + "_minmax_multi_ops", kBrin, type, false});
  classes->push_back({name + "_bloom_ops", kBrin, type, false});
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
      {"range_ops", kGist, kAnyRangeClassType, true, "", kByExtent},
      {"inet_ops", kGist, {TypeId::kInet}, false, "", kByExtent},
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
  const std::vector<IndexClass>& registered = RecordsOfExtensions<IndexClass>();
  for (int number = 0; number <= static_cast<int>(kLastTypeId); ++number) {
    const auto id = static_cast<TypeId>(number);
    const bool has_own = std::ranges::any_of(registered, [id](const IndexClass& each) {
      return each.method == kBtree && each.type == Type{id};
    });
    if (IsKeyType({id}) && !IsMultirange(id) && id != TypeId::kRange && !has_own)
      AddScalarClasses(id, &classes);
  }
  for (uint32_t oid = 10'000; IndexClass & each : classes) {
    while (std::ranges::count(registered, oid, &IndexClass::oid) > 0) ++oid;
    each.oid = oid++;
  }
  classes.insert(classes.end(), registered.begin(), registered.end());
  std::ranges::sort(classes, {}, &IndexClass::oid);
  return classes;
}

}  // namespace

absl::Span<const AccessMethod> AccessMethods() { return kAccessMethods; }

absl::string_view OperatorOf(VectorMetric metric) {
  constexpr absl::string_view kSymbols[] = {"<->", "<#>", "<=>", "<+>", "<~>", "<%>"};
  return kSymbols[static_cast<size_t>(metric)];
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

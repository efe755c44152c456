// pg_type, pg_proc and the related views of built-in objects.
#include <algorithm>
#include <string>
#include <vector>

#include "sql/catalog/oids.h"
#include "sql/expression/casts.h"
#include "sql/expression/function.h"
#include "sql/expression/numbered_functions.h"
#include "sql/expression/registry.h"
#include "sql/views/catalog_rows.h"

namespace sql {
namespace {

// PostgreSQL's OIDs of the collations "default" and "C".
constexpr int64_t kDefaultCollation = 100, kBytesCollation = 950;
// pg_proc.oid of array_in(), by which drivers recognize array types.
constexpr int64_t kArrayInput = 750;
constexpr int64_t kInternalLanguage = 12;

// A type's typcategory, typispreferred and typinput in pg_type.
struct TypeUse {
  const char* category;
  bool preferred;
  int64_t input;  // pg_proc.oid of its input function.
};

struct TypeRow {
  TypeId id;
  TypeUse use;
};

constexpr TypeRow kTypes[] = {
    {TypeId::kUnknown, {"X", false, 109}},
    {TypeId::kBoolean, {"B", true, 1242}},
    {TypeId::kSmallint, {"N", false, 38}},
    {TypeId::kInteger, {"N", false, 42}},
    {TypeId::kBigint, {"N", false, 460}},
    {TypeId::kReal, {"N", false, 200}},
    {TypeId::kDouble, {"N", true, 214}},
    {TypeId::kNumeric, {"N", false, 1701}},
    {TypeId::kText, {"S", true, 46}},
    {TypeId::kVarchar, {"S", false, 1046}},
    {TypeId::kBpchar, {"S", false, 1044}},
    {TypeId::kName, {"S", false, 34}},
    {TypeId::kChar, {"Z", false, 1245}},
    {TypeId::kBytea, {"U", false, 1244}},
    {TypeId::kDate, {"D", false, 1084}},
    {TypeId::kTime, {"D", false, 1143}},
    {TypeId::kTimestamp, {"D", false, 1312}},
    {TypeId::kTimestamptz, {"D", true, 1150}},
    {TypeId::kInterval, {"T", true, 1160}},
    {TypeId::kUuid, {"U", false, 2952}},
    {TypeId::kOid, {"N", true, 1798}},
    {TypeId::kRegclass, {"N", false, 2218}},
    {TypeId::kRegtype, {"N", false, 2220}},
    {TypeId::kRegproc, {"N", false, 44}},
    {TypeId::kRegprocedure, {"N", false, 2212}},
    {TypeId::kRegnamespace, {"N", false, 4084}},
    {TypeId::kRecord, {"P", false, 2290}},
    {TypeId::kVoid, {"P", false, 2298}},
};

// Returns the type's alignment code for pg_type.typalign.
const char* AlignmentOf(const Type& type) {
  if (type.array) return *AlignmentOf({type.id}) == 'd' ? "d" : "i";
  switch (type.id) {
    case TypeId::kUnknown:
    case TypeId::kName:
    case TypeId::kUuid:
      return "c";
    case TypeId::kRecord:
    case TypeId::kInterval:
      return "d";
    default:
      break;
  }
  const int16_t length = LengthOf(type);
  return length == 1 ? "c" : length == 2 ? "s" : length == 8 ? "d" : "i";
}

bool IsPseudo(TypeId id) {
  return id == TypeId::kUnknown || id == TypeId::kRecord || id == TypeId::kVoid;
}

void AddType(const Type& type, const std::string& name, const TypeUse& use, ViewRows* rows) {
  const int16_t length = LengthOf(type);
  // PostgreSQL gives the type name an element type, "char".
  const bool is_name = type.id == TypeId::kName && !type.array;
  const Type element{is_name ? TypeId::kChar : type.id};
  const uint32_t array = type.array ? 0 : OidOf(Type{type.id, /*array=*/true});
  rows->Add({{"oid", Number(OidOf(type))},
             {"typname", Text(name)},
             {"typnamespace", Number(OidOfSchema("pg_catalog"))},
             {"typowner", Number(kOwnerOid)},
             {"typlen", Number(length)},
             {"typbyval", Datum(length > 0 && length <= 8)},
             {"typtype", Datum(IsPseudo(type.id) ? "p" : "b")},
             {"typcategory", Datum(use.category)},
             {"typispreferred", Datum(use.preferred)},
             {"typisdefined", Datum(true)},
             {"typdelim", Datum(",")},
             {"typelem", Number(type.array || is_name ? OidOf(element) : 0)},
             {"typarray", Number(array)},
             {"typinput", Number(use.input)},
             {"typalign", Datum(AlignmentOf(type))},
             {"typstorage", Datum(StorageOf(type))},
             {"typtypmod", Number(-1)},
             {"typcollation", Number(CollationOf(type))}});
}

void FillType(const SessionFacts&, ViewRows* rows) {
  for (const TypeRow& row : kTypes) {
    const std::string name(ShortTypeName(row.id));
    AddType({row.id}, name, row.use, rows);
    const Type array{row.id, /*array=*/true};
    const char* const category = IsPseudo(row.id) ? "P" : "A";
    if (OidOf(array) != 0) AddType(array, "_" + name, {category, false, kArrayInput}, rows);
  }
  AddType(kInt2VectorType, "int2vector", {"A", false, 40}, rows);
  AddType(kOidVectorType, "oidvector", {"A", false, 54}, rows);
}

// Returns the function's volatility code for pg_proc.provolatile.
const char* VolatilityOf(const Function* function) {
  if (function == nullptr || function->volatility == Volatility::kImmutable) return "i";
  return function->volatility == Volatility::kStable ? "s" : "v";
}

void FillProc(const SessionFacts&, ViewRows* rows) {
  for (const NumberedFunction& function : NumberedFunctions()) {
    std::vector<int64_t> types;
    for (const Type& type : function.arguments) types.push_back(OidOf(type));
    const bool is_aggregate = function.function == nullptr;
    rows->Add({{"oid", Number(function.oid)},
               {"proname", Text(function.name)},
               {"pronamespace", Number(OidOfSchema("pg_catalog"))},
               {"proowner", Number(kOwnerOid)},
               {"prolang", Number(kInternalLanguage)},
               {"procost", Datum(1.0)},
               {"prokind", Datum(is_aggregate ? "a" : "f")},
               {"proisstrict", Datum(!is_aggregate && function.function->strict)},
               {"provolatile", Datum(VolatilityOf(function.function))},
               {"proparallel", Datum("s")},
               {"pronargs", Number(static_cast<int64_t>(function.arguments.size()))},
               {"prorettype", Number(OidOf(function.result))},
               {"proargtypes", Numbers(types)},
               {"prosrc", Text(function.name)}});
  }
}

// Operators and casts have no fixed oids, so they are numbered consecutively.
constexpr int64_t kFirstOperator = 10'000;

void FillOperator(const SessionFacts&, ViewRows* rows) {
  int64_t number = 0;
  for (const Function& function : AllFunctions()) {
    // PostgreSQL does not treat subscripting as an operator.
    if (!function.is_operator || function.name == "[]") continue;
    const bool is_prefix = function.arguments.size() == 1;
    rows->Add({{"oid", Number(kFirstOperator + number++)},
               {"oprname", Text(function.name)},
               {"oprnamespace", Number(OidOfSchema("pg_catalog"))},
               {"oprowner", Number(kOwnerOid)},
               {"oprkind", Datum(is_prefix ? "l" : "b")},
               {"oprleft", Number(is_prefix ? 0 : OidOf(function.arguments.front()))},
               {"oprright", Number(OidOf(function.arguments.back()))},
               {"oprresult", Number(OidOf(function.result))}});
  }
}

const char* ContextOf(CastContext context) {
  switch (context) {
    case CastContext::kImplicit:
      return "i";
    case CastContext::kAssignment:
      return "a";
    case CastContext::kExplicit:
      return "e";
  }
  return "e";
}

void FillCast(const SessionFacts&, ViewRows* rows) {
  int64_t number = 0;
  for (const TypeId from : ElementTypes()) {
    for (const TypeId to : ElementTypes()) {
      const CastPath& path = FindCast({from}, {to});
      if (from == to || path.kind == CastPath::Kind::kNone) continue;
      const bool is_relabel = path.kind == CastPath::Kind::kRelabel;
      rows->Add({{"oid", Number(kFirstOperator + number++)},
                 {"castsource", Number(OidOf({from}))},
                 {"casttarget", Number(OidOf({to}))},
                 {"castcontext", Datum(ContextOf(path.context))},
                 {"castmethod", Datum(is_relabel ? "b" : "f")}});
    }
  }
}

void FillCollation(const SessionFacts&, ViewRows* rows) {
  struct Collation {
    int64_t oid;
    const char* name;
    const char* provider;
  };
  constexpr Collation kCollations[] = {
      {kDefaultCollation, "default", "d"}, {kBytesCollation, "C", "c"}, {951, "POSIX", "c"}};
  for (const Collation& collation : kCollations) {
    const bool is_default = collation.oid == kDefaultCollation;
    rows->Add({{"oid", Number(collation.oid)},
               {"collname", Datum(collation.name)},
               {"collnamespace", Number(OidOfSchema("pg_catalog"))},
               {"collowner", Number(kOwnerOid)},
               {"collprovider", Datum(collation.provider)},
               {"collisdeterministic", Datum(true)},
               {"collencoding", Number(-1)},
               {"collcollate", is_default ? Datum() : Datum(collation.name)},
               {"collctype", is_default ? Datum() : Datum(collation.name)}});
  }
}

void FillAccessMethods(const SessionFacts&, ViewRows* rows) {
  rows->Add({{"oid", Number(2)}, {"amname", Datum("heap")}, {"amtype", Datum("t")}});
  rows->Add({{"oid", Number(403)}, {"amname", Datum("btree")}, {"amtype", Datum("i")}});
}

void FillLanguages(const SessionFacts&, ViewRows* rows) {
  rows->Add({{"oid", Number(kInternalLanguage)},
             {"lanname", Datum("internal")},
             {"lanowner", Number(kOwnerOid)}});
}

}  // namespace

int64_t CollationOf(const Type& type) {
  if (type.id == TypeId::kName) return kBytesCollation;
  return IsText(type.id) ? kDefaultCollation : 0;
}

const char* StorageOf(const Type& type) {
  if (LengthOf(type) != -1 || IsVector(type)) return "p";
  return type.id == TypeId::kNumeric && !type.array ? "m" : "x";
}

absl::Span<const CatalogView> TypeViews() {
  static constexpr CatalogView kViews[] = {
      {"pg_catalog", "pg_type", FillType},           {"pg_catalog", "pg_proc", FillProc},
      {"pg_catalog", "pg_collation", FillCollation}, {"pg_catalog", "pg_am", FillAccessMethods},
      {"pg_catalog", "pg_language", FillLanguages},  {"pg_catalog", "pg_operator", FillOperator},
      {"pg_catalog", "pg_cast", FillCast},
  };
  return kViews;
}

}  // namespace sql

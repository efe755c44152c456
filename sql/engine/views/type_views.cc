// pg_type and the related views of types and operators.
#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "sql/engine/catalog/builtins/extensions.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/objects/range_parts.h"
#include "sql/engine/catalog/oids.h"
#include "sql/engine/expression/casts/casts.h"
#include "sql/engine/expression/function.h"
#include "sql/engine/expression/function_library.h"
#include "sql/engine/expression/functions/objects/object_lookup.h"
#include "sql/engine/expression/functions/objects/object_text.h"
#include "sql/engine/expression/operator_lookup.h"
#include "sql/engine/expression/registered.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/expression/resolver/range_calls.h"
#include "sql/engine/expression/type_category.h"
#include "sql/engine/rows/index_classes.h"
#include "sql/engine/types/absent_types.h"
#include "sql/engine/types/containers/range.h"
#include "sql/engine/types/enum_value.h"
#include "sql/engine/types/standard_domains.h"
#include "sql/engine/types/text/collation.h"
#include "sql/engine/types/type_definition.h"
#include "sql/engine/types/type_record.h"
#include "sql/engine/views/catalog_rows.h"

namespace sql {
namespace {

// pg_proc.oid of array_in(), by which drivers recognize array types.
constexpr int64_t kArrayInput = 750;

// A type's typcategory, typispreferred and typinput in pg_type.
struct TypeUse {
  char category;
  bool preferred;
  int64_t input;  // pg_proc.oid of its input function.
};

Datum LetterOf(char letter) { return Datum(std::string(1, letter)); }

// Returns the type's alignment code for pg_type.typalign.
char AlignmentOf(const Type& type) {
  if (HasBounds(type.id)) return AlignmentOf(SubtypeOf(type)) == 'd' ? 'd' : 'i';
  const char own = RecordOf(type.id).listing.alignment;
  return type.array && own != 'd' ? 'i' : own;
}

bool IsPseudo(TypeId id) {
  return id == TypeId::kUnknown || id == TypeId::kRecord || id == TypeId::kVoid;
}

// Returns pg_type.typtype.
char TypeKindCode(const Type& type) {
  if (IsPseudo(type.id)) return 'p';
  if (type.array || !HasBounds(type.id)) return 'b';
  return IsRange(type.id) ? 'r' : 'm';
}

void AddType(const Type& type, const std::string& name, const TypeUse& use, ViewRows* rows) {
  const int16_t length = LengthOf(type);
  // PostgreSQL gives the type name an element type, "char".
  const TypeListing& listing = RecordOf(type.id).listing;
  const TypeId part = type.id == TypeId::kName ? TypeId::kChar : listing.part;
  const Type element{type.array ? type.id : part};
  const uint32_t array = type.array ? 0 : OidOf(Type{type.id, /*array=*/true});
  rows->Add({{"oid", Number(OidOf(type))},
             {"typname", Text(name)},
             {"typnamespace", Number(OidOfSchema("pg_catalog"))},
             {"typowner", Number(kOwnerOid)},
             {"typlen", Number(length)},
             {"typbyval", Datum(length > 0 && length <= (AlignmentOf(type) == 'd' ? 8 : 4))},
             {"typtype", LetterOf(TypeKindCode(type))},
             {"typcategory", LetterOf(use.category)},
             {"typispreferred", Datum(use.preferred)},
             {"typisdefined", Datum(true)},
             {"typdelim", LetterOf(listing.delimiter)},
             {"typelem", Number(element != kUnknownType ? OidOf(element) : 0)},
             {"typarray", Number(array)},
             {"typinput", Number(use.input)},
             {"typalign", LetterOf(AlignmentOf(type))},
             {"typstorage", Datum(StorageOf(type))},
             {"typtypmod", Number(-1)},
             {"typcollation", Number(CollationOidOf(type))}});
}

char CategoryCode(const Type& type) { return static_cast<char>(CategoryOf(type)); }

constexpr int64_t kRecordInput = 2290, kDomainInput = 2597;

// No value has this type, but tools expect every relation to have one.
void AddRowOfSystemView(const SessionFacts& session, const Table& view, ViewRows* rows) {
  AddType({TypeId::kRecord}, view.name, {'C', false, kRecordInput}, rows);
  rows->Amend({{"oid", Number(OidOf(view))},
               {"typnamespace", SchemaOidOf(session, view)},
               {"typtype", Datum("c")},
               {"typrelid", Number(OidOf(view))},
               {"typarray", Number(0)}});
}

void AddAbsentType(const AbsentType& type, bool array, ViewRows* rows) {
  const std::string name(type.name);
  if (array) {
    AddType({TypeId::kBytea, /*array=*/true}, "_" + name, {'A', false, kArrayInput}, rows);
    rows->Amend({{"oid", Number(type.array_oid)},
                 {"typelem", Number(type.oid)},
                 {"typalign", LetterOf(type.alignment == 'd' ? 'd' : 'i')}});
  } else {
    // The types for internal use have a collation, like text.
    AddType({type.category == 'Z' ? TypeId::kText : TypeId::kBytea}, name,
            {type.category, false, type.input}, rows);
    rows->Amend({{"oid", Number(type.oid)},
                 {"typlen", Number(type.length)},
                 {"typbyval", Datum(type.length == (type.alignment == 'd' ? 8 : 4))},
                 {"typtype", LetterOf(type.kind)},
                 {"typelem", Number(type.element)},
                 {"typarray", Number(type.array_oid)},
                 {"typalign", LetterOf(type.alignment)},
                 {"typstorage", LetterOf(type.storage)}});
  }
}

// Adds the type that `object` defines, and its array type.
void AddDefinedType(const SessionFacts& session, const Table& object, ViewRows* rows) {
  constexpr int64_t kEnumInput = 3506;
  const Type type = object.is_type() ? object.type : Type{TypeId::kRecord};
  const std::initializer_list<ViewRows::Field> place = {
      {"typnamespace", SchemaOidOf(session, object)}, {"typowner", OwnerOidOf(session, object)}};
  AddType(type, object.name, {CategoryCode(type), false, kRecordInput}, rows);
  rows->Amend(place);
  rows->Amend({{"oid", Number(OidOf(object))},
               {"typelem", Number(0)},
               {"typarray", Number(OidOfArrayType(object))}});
  if (object.is_type()) rows->Amend({{"typacl", PrivilegesOf(session, object)}});
  if (object.is_relation()) {
    rows->Amend({{"typtype", Datum("c")}, {"typrelid", Number(OidOf(object))}});
  } else if (object.kind == Table::Kind::kRange) {
    rows->Amend({{"typinput", Number(RecordOf(type.id).listing.input_oid)}});
  } else if (object.kind == Table::Kind::kEnum) {
    rows->Amend({{"typtype", Datum("e")}, {"typinput", Number(kEnumInput)}});
  } else {
    const Column& value = object.columns.front();
    const Datum initial = TextOrNull(ShownDefault(DisplayFor(session), object, value));
    rows->Amend({{"typtype", Datum("d")},
                 {"typinput", Number(kDomainInput)},
                 {"typnotnull", Datum(value.not_null)},
                 {"typbasetype", Number(OidOf(value.type))},
                 {"typtypmod", Number(value.type.definition ? -1 : value.type.modifier)},
                 {"typndims", Number(value.type.array ? 1 : 0)},
                 {"typdefaultbin", initial},
                 {"typdefault", initial}});
  }
  AddType({.id = type.id, .array = true, .collation = type.collation}, "_" + object.name,
          {'A', false, kArrayInput}, rows);
  rows->Amend(place);
  rows->Amend({{"oid", Number(OidOfArrayType(object))},
               {"typtype", Datum("b")},
               {"typelem", Number(OidOf(object))}});
}

// `type` is such a domain, or its array type.
void AddStandardDomain(const Type& type, ViewRows* rows) {
  const TypeDefinition& domain = *type.definition;
  AddType(type, InternalNameOf(type),
          {CategoryCode(type), false, type.array ? kArrayInput : kDomainInput}, rows);
  rows->Amend({{"typnamespace", Number(OidOfSchema(domain.schema))},
               {"typelem", Number(type.array ? domain.oid : 0)}});
  if (type.array) return;
  rows->Amend({{"typtype", Datum("d")},
               {"typarray", Number(domain.array_oid)},
               {"typbasetype", Number(OidOf(domain.base))},
               {"typtypmod", Number(domain.base.modifier)}});
}

ViewLookup::Objects TypeWithOid(const Catalog& catalog, const Datum& oid) {
  const auto number = static_cast<uint32_t>(oid.integer());
  if (const Table* const object = catalog.FindTable(TableId(number))) return std::vector{object};
  const std::optional<Type> array = TypeOfOid(catalog, number);
  return std::vector{
      array ? catalog.FindTable(TableId(OidOf(Type{array->id, false, -1, array->definition})))
            : nullptr};
}

// The name of an array type is that of its element type after an underscore.
ViewLookup::Objects TypesNamed(const Catalog& catalog, const Datum& name) {
  ViewLookup::Objects found = ObjectsNamed(catalog, name);
  if (name.text().starts_with('_')) {
    const ViewLookup::Objects elements = ObjectsNamed(catalog, Datum(name.text().substr(1)));
    found->insert(found->end(), elements->begin(), elements->end());
  }
  return found;
}

void FillType(const SessionFacts& session, ViewRows* rows) {
  const Row* const oids = rows->KeysOf("oid");
  const Row* const names = rows->KeysOf("typname");
  const auto wanted = [&](int64_t oid, const std::string& name) {
    if (oids != nullptr) return std::ranges::count(*oids, oid, &Datum::integer) > 0;
    return names == nullptr || std::ranges::count(*names, name, &Datum::text) > 0;
  };
  for (const TypeRecord* record : AllTypeRecords()) {
    const TypeId id = record->id;
    if (IsPolymorphicId(id)) continue;  // kSignatureTypes has it.
    const std::string name(ShortTypeName(id));
    const absl::string_view extension = ExtensionOf(id);
    const Object* const created = CreatedExtension(session.catalog(), extension);
    const auto add = [&](const Type& type, const std::string& type_name, const TypeUse& use) {
      if (OidOf(type) == 0 || !wanted(OidOf(type), type_name)) return;
      AddType(type, type_name, use, rows);
      if (created != nullptr) rows->Amend({{"typnamespace", SchemaOidOf(session, *created)}});
    };
    if (!extension.empty() && created == nullptr) continue;
    add({id}, name,
        {id == TypeId::kRecord ? 'P' : CategoryCode({id}), record->listing.preferred,
         record->listing.input_oid});
    add({id, /*array=*/true}, "_" + name, {IsPseudo(id) ? 'P' : 'A', false, kArrayInput});
  }
  for (const AbsentType& type : AbsentTypes()) {
    const std::string name(type.name);
    if (wanted(type.oid, name)) AddAbsentType(type, /*array=*/false, rows);
    if (type.array_oid != 0 && wanted(type.array_oid, "_" + name))
      AddAbsentType(type, /*array=*/true, rows);
  }
  for (const Type& domain : StandardDomains()) {
    for (const Type& type : {domain, ArrayTypeOf(domain)}) {
      if (wanted(OidOf(type), InternalNameOf(type))) AddStandardDomain(type, rows);
    }
  }
  for (const SignatureType& type : kSignatureTypes) {
    const std::string name = absl::StrReplaceAll(type.name, {{"\"", ""}});
    if (!wanted(type.oid, name)) continue;
    AddType({TypeId::kVoid}, name, {'P', false, type.input}, rows);
    rows->Amend({{"oid", Number(type.oid)},
                 {"typlen", Number(type.length)},
                 {"typbyval", Datum(type.length > 0)},
                 {"typalign", Datum(type.length == 4 ? "i" : "d")},
                 {"typstorage", Datum(type.length > 0 ? "p" : "x")}});
  }
  for (const Table* view : rows->ListedSystemViews()) AddRowOfSystemView(session, *view, rows);
  for (const auto* object : rows->ListedObjects()) {
    if (DefinesType(*object)) AddDefinedType(session, *object, rows);
  }
}

void FillEnum(const SessionFacts& session, ViewRows* rows) {
  int64_t oid = kFirstTableId;
  for (const auto* object : session.catalog().database_objects()) {
    if (object->kind != Table::Kind::kEnum) continue;
    const std::vector<float> orders = EnumSortOrders(LabelsOf(object->type));
    auto order = orders.begin();
    for (const EnumLabel& label : LabelsOf(object->type)) {
      rows->Add({{"oid", Number(oid++)},
                 {"enumtypid", Number(OidOf(*object))},
                 {"enumsortorder", Datum(double{*order++})},
                 {"enumlabel", Text(label.name)}});
    }
  }
}

void FillRange(const SessionFacts& session, ViewRows* rows) {
  const Catalog& catalog = session.catalog();
  const auto add = [&](const Type& range, const Function* difference) {
    const Type subtype = SubtypeOf(range);
    rows->Add({{"rngtypid", Number(OidOf(range))},
               {"rngsubtype", Number(OidOf(subtype))},
               {"rngmultitypid", Number(OidOf(MultirangeTypeOf(catalog, range)))},
               {"rngcollation", Number(CollationOidOf(subtype))},
               {"rngsubopc", Number(OperatorClassOf(IndexMethod::kBtree, "", subtype))},
               {"rngsubdiff", Number(difference != nullptr ? difference->oid : 0)}});
  };
  for (const RangeFamily& family : kRangeFamilies) {
    if (family.range == TypeId::kRange) continue;
    const std::string name = absl::StrCat(ShortTypeName(family.range), "_subdiff");
    add({family.range}, CoreFunctions().Named("pg_catalog", name).front());
  }
  for (const Table* object : catalog.database_objects()) {
    if (object->kind != Table::Kind::kRange || !IsRange(object->type.id)) continue;
    const Definition& call = object->columns.back().default_value;
    add(object->type,
        call.empty() ? nullptr : SubtypeDiffOf(catalog, call, SubtypeOf(object->type)));
  }
}

void FillOperatorClasses(const SessionFacts& session, ViewRows* rows) {
  constexpr int64_t kAnyArray = 2277;
  for (const IndexClass& each : IndexClasses()) {
    const Catalog& catalog = session.catalog();
    const Object* const schema =
        catalog.FindSchema(std::string(SchemaOfMember(catalog, each.extension)));
    if (schema == nullptr) continue;
    rows->Add(
        {{"oid", Number(each.oid)},
         {"opcmethod", Number(AccessMethodOf(each.method).oid)},
         {"opcname", Text(each.name)},
         {"opcnamespace", Number(OidOf(*schema))},
         {"opcowner", Number(kOwnerOid)},
         {"opcintype", Number(each.type.id == TypeId::kUnknown ? kAnyArray : OidOf(each.type))},
         {"opcdefault", Datum(each.is_default)}});
  }
}

const Object* SchemaObjectOf(const Catalog& catalog, const Function& function) {
  return catalog.FindSchema(std::string(SchemaOf(catalog, function)));
}

void AddUserOperators(const SessionFacts& session, ViewRows* rows) {
  const Catalog& catalog = session.catalog();
  for (const auto* const own : catalog.OfKind<UserOperator>(Object::Kind::kOperator)) {
    const bool is_prefix = own->types.size() == 1;
    rows->Add({{"oid", Number(OidOf(*own))},
               {"oprname", Text(own->name)},
               {"oprnamespace", SchemaOidOf(session, *own)},
               {"oprowner", OwnerOidOf(session, *own)},
               {"oprkind", Datum(is_prefix ? "l" : "b")},
               {"oprcanmerge", Datum(own->merges)},
               {"oprcanhash", Datum(own->hashes)},
               {"oprleft", Number(is_prefix ? 0 : own->types.front())},
               {"oprright", Number(own->types.back())},
               {"oprresult", Number(own->result)},
               {"oprcom", Number(CommutatorOf(catalog, *own))},
               {"oprnegate", Number(NegatorOf(catalog, *own))},
               {"oprcode", Number(OidOfCallee(catalog, own->function))},
               {"oprrest", Number(own->restriction)},
               {"oprjoin", Number(own->join)}});
  }
}

void FillOperator(const SessionFacts& session, ViewRows* rows) {
  int64_t oid = kFirstOperator - 1;
  for (const Function* const listed : CoreFunctions().operators()) {
    const Function& function = *listed;
    const Object* const schema = SchemaObjectOf(session.catalog(), function);
    ++oid;
    // PostgreSQL does not treat subscripting as an operator.
    if (function.name == "[]" || schema == nullptr) continue;
    const bool is_prefix = function.arguments.size() == 1;
    rows->Add({{"oid", Number(oid)},
               {"oprname", Text(function.name)},
               {"oprnamespace", Number(OidOf(*schema))},
               {"oprowner", Number(kOwnerOid)},
               {"oprkind", Datum(is_prefix ? "l" : "b")},
               {"oprleft", Number(is_prefix ? 0 : OidOf(function.arguments.front()))},
               {"oprright", Number(OidOf(function.arguments.back()))},
               {"oprresult", Number(OidOf(function.result))}});
  }
  AddUserOperators(session, rows);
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

void FillCast(const SessionFacts& session, ViewRows* rows) {
  const auto is_absent = [&session](TypeId id) {
    return SchemaOfMember(session.catalog(), ExtensionOf(id)).empty();
  };
  int64_t number = 0;
  for (const TypeId from : ElementTypes()) {
    for (const TypeId to : ElementTypes()) {
      const CastPath& path = FindCast({from}, {to});
      if (from == to || !HasSpecificCast({from}, {to}) || is_absent(from) || is_absent(to))
        continue;
      const bool is_relabel = path.kind == CastPath::Kind::kRelabel;
      rows->Add({{"oid", Number(kFirstOperator + number++)},
                 {"castsource", Number(OidOf({from}))},
                 {"casttarget", Number(OidOf({to}))},
                 {"castcontext", Datum(ContextOf(path.context))},
                 {"castmethod", Datum(is_relabel ? "b" : "f")}});
    }
  }
  for (const auto* const cast : session.catalog().OfKind<UserCast>(Object::Kind::kCast)) {
    rows->Add({{"oid", Number(OidOf(*cast))},
               {"castsource", Number(cast->source())},
               {"casttarget", Number(cast->target())},
               {"castfunc", Number(OidOfCallee(session.catalog(), cast->function))},
               {"castcontext", Text(std::string(1, static_cast<char>(cast->context)))},
               {"castmethod", Text(std::string(1, static_cast<char>(cast->method)))}});
  }
}

void FillCollation(const SessionFacts& session, ViewRows* rows) {
  const Row* const oids = rows->KeysOf("oid");
  const auto add = [&](uint32_t oid, const CollationSpec& spec) {
    if (oids != nullptr && std::ranges::count(*oids, oid, &Datum::integer) == 0) return false;
    const Datum libc = spec.icu ? Datum() : TextOrNull(spec.locale);
    rows->Add({{"oid", Number(oid)},
               {"collname", Text(spec.name)},
               {"collnamespace", Number(OidOfSchema("pg_catalog"))},
               {"collowner", Number(kOwnerOid)},
               {"collprovider", Datum(spec.icu                      ? "i"
                                      : oid == kDefaultCollationOid ? "d"
                                                                    : "c")},
               {"collisdeterministic", Datum(spec.deterministic)},
               {"collencoding", Number(-1)},
               {"collcollate", libc},
               {"collctype", libc},
               {"colliculocale", spec.icu ? Text(spec.locale) : Datum()}});
    if (spec.icu && rows->Wants("collversion"))
      rows->Amend({{"collversion", TextOrNull(Collation::Of(spec)->spec().version)}});
    return true;
  };
  for (const BuiltInCollation& built_in : BuiltInCollations()) add(built_in.oid, built_in.spec);
  for (const CollationDefinition* const created : session.catalog().collations()) {
    if (!add(OidOf(*created), CollationDefinedBy(*created)->spec())) continue;
    rows->Amend({{"collnamespace", SchemaOidOf(session, *created)},
                 {"collowner", OwnerOidOf(session, *created)}});
  }
}

void FillAccessMethods(const SessionFacts& session, ViewRows* rows) {
  const auto add = [&](int64_t oid, absl::string_view name, const char* type,
                       const std::string& handler) {
    const FunctionLibrary::List found = LibraryOf(&session.catalog()).Named("pg_catalog", handler);
    rows->Add({{"oid", Number(oid)},
               {"amname", Text(name)},
               {"amtype", Datum(type)},
               {"amhandler", Number(found.empty() ? 0 : found.front()->oid)}});
  };
  add(kHeap, "heap", "t", "heap_tableam_handler");
  for (const AccessMethod& method : AccessMethods()) {
    if (SchemaOfMember(session.catalog(), method.extension).empty()) continue;
    const absl::string_view stem = method.method == IndexMethod::kBtree    ? "bt"
                                   : method.method == IndexMethod::kSpgist ? "spg"
                                                                           : method.name;
    add(method.oid, method.name, "i", absl::StrCat(stem, "handler"));
  }
}

// clang-format off
constexpr SystemView kTypeViews[] = {
    {1247, "pg_catalog", "pg_type",
     "oid oid, typname name, typnamespace oid, typowner oid, typlen int2, typbyval bool, "
     "typtype char, typcategory char, typispreferred bool, typisdefined bool, typdelim char, "
     "typrelid oid, typsubscript regproc, typelem oid, typarray oid, typinput regproc, "
     "typoutput regproc, typreceive regproc, typsend regproc, typmodin regproc, "
     "typmodout regproc, typanalyze regproc, typalign char, typstorage char, typnotnull bool, "
     "typbasetype oid, typtypmod int4, typndims int4, typcollation oid, typdefaultbin text, "
     "typdefault text, typacl text[]",
     FillType, kReadsOwners, {{"oid", TypeWithOid}, {"typname", TypesNamed}}},
    {3456, "pg_catalog", "pg_collation",
     "oid oid, collname name, collnamespace oid, collowner oid, collprovider char, "
     "collisdeterministic bool, collencoding int4, collcollate text, collctype text, "
     "colliculocale text, collversion text",
     FillCollation, kReadsOwners, {{"oid", NoTables}}},
    {2601, "pg_catalog", "pg_am",
     "oid oid, amname name, amhandler regproc, amtype char",
     FillAccessMethods},
    {2617, "pg_catalog", "pg_operator",
     "oid oid, oprname name, oprnamespace oid, oprowner oid, oprkind char, oprcanmerge bool, "
     "oprcanhash bool, oprleft oid, oprright oid, oprresult oid, oprcom oid, oprnegate oid, "
     "oprcode regproc, oprrest regproc, oprjoin regproc",
     FillOperator, kReadsOwners},
    {2605, "pg_catalog", "pg_cast",
     "oid oid, castsource oid, casttarget oid, castfunc oid, castcontext char, castmethod char",
     FillCast},
    {3501, "pg_catalog", "pg_enum",
     "oid oid, enumtypid oid, enumsortorder float4, enumlabel name",
     FillEnum},
    {3541, "pg_catalog", "pg_range",
     "rngtypid oid, rngsubtype oid, rngmultitypid oid, rngcollation oid, rngsubopc oid, "
     "rngcanonical regproc, rngsubdiff regproc",
     FillRange},
    {2616, "pg_catalog", "pg_opclass",
     "oid oid, opcmethod oid, opcname name, opcnamespace oid, opcowner oid, opcfamily oid, "
     "opcintype oid, opcdefault bool, opckeytype oid",
     FillOperatorClasses},
};
// clang-format on

}  // namespace

SystemViews TypeViews() { return kTypeViews; }

std::string InternalNameOf(const Type& type) {
  if (!type.definition) return (type.array ? "_" : "") + std::string(ShortTypeName(type.id));
  return (OidOf(type) == type.definition->oid ? "" : "_") + type.definition->name;
}

int64_t OperatorClassOf(IndexMethod method, const std::string& name, const Type& type) {
  const IndexClass* const found = FindIndexClass(method, name, type);
  return found != nullptr ? found->oid : 0;
}

const char* StorageOf(const Type& type) {
  if (LengthOf(type) != -1 || IsVector(type)) return "p";
  return type.id == TypeId::kNumeric && !type.array ? "m" : "x";
}

}  // namespace sql

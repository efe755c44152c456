#include "sql/engine/expression/registered.h"

#include <algorithm>
#include <limits>
#include <optional>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/builtins/extensions.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/objects/text_search.h"
#include "sql/engine/catalog/oids.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/expression/function_library.h"
#include "sql/engine/expression/function_text.h"
#include "sql/engine/expression/functions/objects/object_lookup.h"
#include "sql/engine/expression/functions/objects/object_text.h"
#include "sql/engine/expression/functions/texts/identifier.h"
#include "sql/engine/expression/functions/texts/name_quoting.h"
#include "sql/engine/expression/operator_lookup.h"
#include "sql/engine/expression/routine_text.h"
#include "sql/engine/print/names.h"
#include "sql/engine/types/absent_types.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/text/collation.h"

namespace sql {
namespace {

// The arguments of an input function: the text, then the type's OID, then its modifier.
enum class Takes : uint8_t { kText, kType, kModifier };

struct KnownFunction {
  int64_t oid;
  absl::string_view name;
  Takes takes = Takes::kText;
};

std::string SignatureOf(const KnownFunction& function) {
  return absl::StrCat(function.name, "(cstring", function.takes >= Takes::kType ? ",oid" : "",
                      function.takes == Takes::kModifier ? ",integer" : "", ")");
}

// pg_type.typinput, by which drivers tell arrays from other types.
constexpr KnownFunction kKnownFunctions[] = {
    {34, "namein"},
    {38, "int2in"},
    {42, "int4in"},
    {44, "regprocin"},
    {46, "textin"},
    {48, "tidin"},
    {50, "xidin"},
    {52, "cidin"},
    {886, "cash_in"},
    {2214, "regoperin"},
    {2893, "xml_in"},
    {2939, "txid_snapshot_in"},
    {4110, "macaddr8_in"},
    {4193, "regcollationin"},
    {5055, "pg_snapshot_in"},
    {109, "unknownin"},
    {117, "point_in"},
    {119, "lseg_in"},
    {121, "path_in"},
    {123, "box_in"},
    {347, "poly_in"},
    {1450, "circle_in"},
    {1490, "line_in"},
    {200, "float4in"},
    {214, "float8in"},
    {460, "int8in"},
    {750, "array_in", Takes::kModifier},
    {1044, "bpcharin", Takes::kModifier},
    {1046, "varcharin", Takes::kModifier},
    {1084, "date_in"},
    {1143, "time_in", Takes::kModifier},
    {1150, "timestamptz_in", Takes::kModifier},
    {1160, "interval_in", Takes::kModifier},
    {1242, "boolin"},
    {1244, "byteain"},
    {1245, "charin"},
    {1312, "timestamp_in", Takes::kModifier},
    {1701, "numeric_in", Takes::kModifier},
    {1798, "oidin"},
    {2218, "regclassin"},
    {2220, "regtypein"},
    {2290, "record_in", Takes::kModifier},
    {2298, "void_in"},
    {2952, "uuid_in"},
    {3806, "jsonb_in"},
    {321, "json_in"},
    {436, "macaddr_in"},
    {910, "inet_in"},
    {1267, "cidr_in"},
    {1350, "timetz_in", Takes::kModifier},
    {1564, "bit_in", Takes::kModifier},
    {1579, "varbit_in", Takes::kModifier},
    {2597, "domain_in", Takes::kModifier},
    {3506, "enum_in", Takes::kType},
    {3834, "range_in", Takes::kModifier},
    {4231, "multirange_in", Takes::kModifier},
    {4001, "jsonpath_in"},
    {3610, "tsvectorin"},
    {3612, "tsqueryin"},
    {3736, "regconfigin"},
    {3771, "regdictionaryin"},
    {267, "table_am_handler_in"},
    {326, "index_am_handler_in"},
    {2294, "any_in"},
    {2296, "anyarray_in"},
    {2300, "trigger_in"},
    {2302, "language_handler_in"},
    {2304, "internal_in"},
    {2312, "anyelement_in"},
    {2777, "anynonarray_in"},
    {3116, "fdw_handler_in"},
    {3311, "tsm_handler_in"},
    {3504, "anyenum_in"},
    {3594, "event_trigger_in"},
    {3832, "anyrange_in", Takes::kModifier},
    {4226, "anycompatiblemultirange_in", Takes::kModifier},
    {4229, "anymultirange_in", Takes::kModifier},
    {5086, "anycompatible_in"},
    {5088, "anycompatiblearray_in"},
    {5092, "anycompatiblenonarray_in"},
    {5094, "anycompatiblerange_in", Takes::kModifier},
};

absl::StatusOr<int64_t> FindRelation(const SessionFacts& session, absl::string_view text) {
  ASSIGN_OR_RETURN(const std::vector<std::string> name, SplitIdentifiers(text));
  ASSIGN_OR_RETURN(const CatalogObject found, RequireRelation(name, session));
  return found.index == nullptr ? OidOf(*found.table) : OidOf(*found.table, *found.index);
}

absl::StatusOr<int64_t> FindProcedure(const Catalog& catalog, absl::string_view text) {
  if (!absl::StrContains(text, '(')) {
    return SqlError(sqlstate::kInvalidText, "expected a left parenthesis");
  }
  // No value can have the type cstring, so input functions are matched by their text.
  const std::string signature = absl::StrReplaceAll(
      absl::AsciiStrToLower(text), {{" ", ""}, {"pg_catalog.", ""}, {"int4)", "integer)"}});
  for (const KnownFunction& function : kKnownFunctions) {
    if (SignatureOf(function) == signature) return function.oid;
  }
  return FindFunctionOid(catalog, text);
}

// regprocedure shows the argument types. regproc shows the schema if the name is overloaded.
std::string RegisteredName(const Catalog& catalog, TypeId type, const Function& function) {
  std::string name = QuoteIdentifier(function.name);
  if (function.schema != "pg_catalog") name = absl::StrCat(function.schema, ".", name);
  if (type == TypeId::kRegproc) {
    if (FindFunctionOid(catalog, name).ok()) return name;
    const std::string schema(SchemaOfMember(catalog, function.extension));
    return absl::StrCat(schema.empty() ? "pg_catalog" : QuoteIdentifier(schema), ".", name);
  }
  return absl::StrCat(
      name, "(", absl::StrReplaceAll(ArgumentsText(function), {{", ", ","}, {"VARIADIC ", ""}}),
      ")");
}

absl::StatusOr<int64_t> FindFunction(const Catalog& catalog, absl::string_view text) {
  absl::string_view name = text;
  absl::ConsumePrefix(&name, "pg_catalog.");
  for (const KnownFunction& function : kKnownFunctions) {
    if (function.name == name) return function.oid;
  }
  for (const AbsentType& absent : AbsentTypes()) {
    if (absent.input_name == name) return absent.input;
  }
  return FindFunctionOid(catalog, text);
}

absl::StatusOr<int64_t> FindSchema(const Catalog& catalog, absl::string_view text) {
  ASSIGN_OR_RETURN(const std::vector<std::string> parts, SplitIdentifiers(text));
  const Object* const schema = parts.size() == 1 ? catalog.FindSchema(parts[0]) : nullptr;
  if (schema != nullptr) return OidOf(*schema);
  return SqlError(sqlstate::kInvalidSchema, absl::StrCat("schema \"", text, "\" does not exist"));
}

absl::StatusOr<int64_t> FindRoleOid(const SessionFacts& session, absl::string_view text) {
  ASSIGN_OR_RETURN(const std::vector<std::string> name, SplitIdentifiers(text));
  if (name.size() != 1) return SqlError("42602", "invalid name syntax");
  RETURN_IF_ERROR(RequireRole(name[0], session));
  return OidOfRole(session.catalog(), session.catalog().FindRole(name[0]), session.user());
}

std::string SearchObjectName(const Catalog& catalog, int64_t oid) {
  const Object* const object = FindSearchObject(&catalog, oid);
  if (object == nullptr) return absl::StrCat(oid);
  std::string name = QuoteIdentifier(object->name);
  if (FindSearchObject(catalog, object->kind, "", object->name) == object) return name;
  return QuoteIdentifier(std::string(SchemaOfSearchObject(catalog, *object))) + "." + name;
}

absl::StatusOr<int64_t> FindOnlyOperator(const Catalog& catalog, absl::string_view text) {
  ASSIGN_OR_RETURN(const std::vector<std::string> parts, SplitIdentifiers(text));
  const std::string& name = parts.back();
  const std::string schema = parts.size() > 1 ? parts[parts.size() - 2] : "";
  if (!schema.empty()) RETURN_IF_ERROR(Rights(catalog).RequireOnSchema(schema, privilege::kUsage));
  std::vector<int64_t> found;
  for (const UserOperator* const own : FindUserOperators(catalog, schema, name))
    found.push_back(OidOf(*own));
  for (int64_t oid = kFirstOperator; const Function* const each : CoreFunctions().operators()) {
    const absl::string_view home = each->name == name ? SchemaOf(catalog, *each) : "";
    if (!home.empty() && (schema.empty() || schema == home)) found.push_back(oid);
    ++oid;
  }
  if (found.size() == 1) return found.front();
  if (found.empty())
    return SqlError(sqlstate::kUndefinedFunction, absl::StrCat("operator does not exist: ", text));
  return SqlError(sqlstate::kAmbiguousFunction,
                  absl::StrCat("more than one operator named ", text));
}

// regoper shows the schema if the name is overloaded.
std::string NameOfOperator(const Catalog& catalog, int64_t oid) {
  if (const UserOperator* const own = UserOperatorWithOid(catalog, oid)) {
    if (FindOnlyOperator(catalog, own->name).value_or(0) == oid) return own->name;
    return absl::StrCat(QuoteIdentifier(own->schema), ".", own->name);
  }
  const std::string signature = OperatorSignatureText(catalog, oid);
  const std::string name = signature.substr(0, signature.find('('));
  return name == signature || FindOnlyOperator(catalog, name).ok() ? name : "pg_catalog." + name;
}

absl::StatusOr<int64_t> FindCollationOid(const Catalog& catalog, absl::string_view text) {
  ASSIGN_OR_RETURN(const std::vector<std::string> name, SplitIdentifiers(text));
  ASSIGN_OR_RETURN(const CollationPtr collation, RequireCollation(name, catalog));
  return CollationOidOf(WithCollation(kTextType, collation));
}

std::string NameOfCollation(const Catalog& catalog, int64_t oid) {
  for (const BuiltInCollation& built_in : BuiltInCollations()) {
    if (built_in.oid == oid) return QuoteIdentifier(built_in.spec.name);
  }
  for (const CollationDefinition* const created : catalog.collations()) {
    if (OidOf(*created) != oid) continue;
    const std::string name = QuoteIdentifier(created->name);
    return FindCollationOid(catalog, name).value_or(0) == oid
               ? name
               : QuoteQualified(created->schema, created->name);
  }
  return absl::StrCat(oid);
}

std::string RelationName(const Catalog& catalog, int64_t oid) {
  const CatalogObject object = FindObject(catalog, static_cast<uint32_t>(oid));
  return IsInPgClass(object) ? ShownName(catalog, object) : absl::StrCat(oid);
}

// Without a session, only the built-in objects have names.
const Catalog& NamingCatalog(const Evaluation& in) {
  static const Catalog* const built_in = new Catalog(0, {});
  return in.session != nullptr ? in.session->catalog() : *built_in;
}

}  // namespace

const SignatureType* FindSignatureType(int64_t oid) {
  const SignatureType* const found = std::ranges::find(kSignatureTypes, oid, &SignatureType::oid);
  return found == std::end(kSignatureTypes) ? nullptr : found;
}

std::optional<std::string> NameOfTypeWithoutValues(const Catalog& catalog, int64_t oid) {
  if (const SignatureType* const known = FindSignatureType(oid)) return std::string(known->name);
  if (oid >= int64_t{kFirstTableId} || TypeOfOid(static_cast<uint32_t>(oid))) return std::nullopt;
  if (std::optional<std::string> name = NameOfAbsentType(oid)) return name;
  if (catalog.FindTable(TableId(static_cast<uint64_t>(oid))) == nullptr) return std::nullopt;
  return RelationName(catalog, oid);
}

absl::StatusOr<int64_t> ReadSearchName(TypeId type, absl::string_view text,
                                       const Catalog* catalog) {
  uint32_t number = 0;
  if (text == "-" || absl::SimpleAtoi(text, &number)) return number;
  ASSIGN_OR_RETURN(const std::vector<std::string> name, SplitIdentifiers(text));
  ASSIGN_OR_RETURN(
      const Object* const found,
      RequireSearchObject(type == TypeId::kRegconfig ? Object::Kind::kSearchConfiguration
                                                     : Object::Kind::kSearchDictionary,
                          name, catalog != nullptr ? *catalog : NamingCatalog({})));
  return OidOf(*found);
}

absl::StatusOr<int64_t> FindTypeOid(const Catalog& catalog, absl::string_view text) {
  const absl::StatusOr<uint32_t> type = ParseTypeOid(text, catalog);
  if (type.ok()) return *type;
  const auto name = SplitIdentifiers(text).value_or(std::vector<std::string>());
  if (name.size() == 1 || (name.size() == 2 && name.front() == "pg_catalog")) {
    const NameQuoting as_in_signatures(/*all=*/false);
    for (const SignatureType& known : kSignatureTypes) {
      if (known.name == QuoteIdentifier(name.back())) return known.oid;
    }
  }
  return type.status();
}

absl::StatusOr<int64_t> ReadRegistered(TypeId type, absl::string_view text, const Evaluation& in) {
  uint32_t number = 0;
  if (text == "-") return 0;
  if (absl::SimpleAtoi(text, &number)) return number;
  if (IsSearchName(type)) {
    ASSIGN_OR_RETURN(const int64_t oid, ReadSearchName(type, text, in.catalog()));
    const Catalog& catalog = NamingCatalog(in);
    if (const Object* const stored = catalog.Find(ObjectId(static_cast<uint64_t>(oid))))
      RETURN_IF_ERROR(Rights(catalog).RequireOnSchema(stored->schema, privilege::kUsage));
    return oid;
  }
  if (type == TypeId::kRegtype) return FindTypeOid(NamingCatalog(in), text);
  if (type == TypeId::kRegoper) return FindOnlyOperator(NamingCatalog(in), text);
  if (type == TypeId::kRegcollation) return FindCollationOid(NamingCatalog(in), text);
  if (type == TypeId::kRegproc) return FindFunction(NamingCatalog(in), text);
  if (type == TypeId::kRegprocedure) return FindProcedure(NamingCatalog(in), text);
  if (type == TypeId::kRegnamespace) return FindSchema(NamingCatalog(in), text);
  if (type == TypeId::kRegoperator) return ReadOperatorSignature(NamingCatalog(in), text);
  if (type == TypeId::kRegrole) return FindRoleOid(*in.session, text);
  return FindRelation(*in.session, text);
}

std::string WriteRegistered(TypeId type, int64_t oid, const Catalog& catalog) {
  if (oid == 0) return type == TypeId::kRegoper || type == TypeId::kRegoperator ? "0" : "-";
  if (type == TypeId::kRegoper) return NameOfOperator(catalog, oid);
  if (type == TypeId::kRegcollation) return NameOfCollation(catalog, oid);
  if (IsSearchName(type)) return SearchObjectName(catalog, oid);
  if (type == TypeId::kRegoperator) return OperatorSignatureText(catalog, oid);
  if (type == TypeId::kRegtype) {
    if (const auto name = NameOfTypeWithoutValues(catalog, oid)) return *name;
    const std::optional<Type> named = TypeOfOid(catalog, static_cast<uint32_t>(oid));
    return named ? ShownName(catalog, *named) : absl::StrCat(oid);
  }
  if (type == TypeId::kRegnamespace) {
    for (const Object* const schema : catalog.schemas()) {
      if (OidOf(*schema) == oid) return QuoteIdentifier(schema->name);
    }
    return absl::StrCat(oid);
  }
  if (type == TypeId::kRegproc || type == TypeId::kRegprocedure) {
    const auto* const found =
        std::find_if(std::begin(kKnownFunctions), std::end(kKnownFunctions),
                     [&](const KnownFunction& function) { return function.oid == oid; });
    if (found != std::end(kKnownFunctions)) {
      return type == TypeId::kRegproc ? std::string(found->name) : SignatureOf(*found);
    }
    for (const AbsentType& absent : AbsentTypes()) {
      if (type == TypeId::kRegproc && absent.input == oid) return std::string(absent.input_name);
    }
    for (const SelectivityFunction& known : SelectivityFunctions()) {
      if (known.oid != oid) continue;
      if (type == TypeId::kRegproc) return std::string(known.name);
      return absl::StrCat(std::string(known.name), "(internal,oid,internal,",
                          known.is_for_joins() ? "smallint,internal)" : "integer)");
    }
    if (const Routine* const routine = catalog.FindRoutine(ObjectId(static_cast<uint64_t>(oid)))) {
      if (type == TypeId::kRegprocedure) return SignatureText(catalog, *routine);
      const std::string name = QuoteIdentifier(routine->name);
      return FindFunctionOid(catalog, name).value_or(0) == oid
                 ? name
                 : QuoteQualified(routine->schema, routine->name);
    }
    const Function* const numbered = LibraryOf(&catalog).Find(oid);
    return numbered == nullptr ? absl::StrCat(oid) : RegisteredName(catalog, type, *numbered);
  }
  return type == TypeId::kRegrole ? absl::StrCat(oid) : RelationName(catalog, oid);
}

std::string WriteRegistered(TypeId type, int64_t oid, const Evaluation& in) {
  const NameQuoting quoting(QuotesAllNames(in.session));
  const std::string* const role =
      type == TypeId::kRegrole && in.session != nullptr
          ? NameOfRole(in.session->catalog(), static_cast<uint32_t>(oid), in.session->user())
          : nullptr;
  return role != nullptr ? QuoteIdentifier(*role) : WriteRegistered(type, oid, NamingCatalog(in));
}

}  // namespace sql

#include "sql/engine/expression/functions/objects/object_lookup.h"

#include <algorithm>
#include <optional>
#include <variant>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/builtins/extensions.h"
#include "sql/engine/catalog/builtins/newer_names.h"
#include "sql/engine/catalog/object_kinds.h"
#include "sql/engine/catalog/objects/text_search.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/expression/functions/objects/job_login.h"
#include "sql/engine/syntax/parse.h"
#include "sql/engine/types/absent_types.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/modifier.h"
#include "sql/engine/types/standard_domains.h"
#include "sql/engine/types/text/collation.h"
#include "sql/engine/types/type_definition.h"

namespace sql {
namespace {

absl::Status NoSuchObject(absl::string_view state, absl::string_view kind, absl::string_view name) {
  return SqlError(state, absl::StrCat(kind, " \"", name, "\" does not exist"));
}

std::string SchemaPart(const syntax::Name& name) {
  return name.size() > 1 ? name[name.size() - 2] : "";
}

// The schema may be empty, for a name without one.
absl::Status RequireUsage(const std::string& schema, const Catalog& catalog) {
  if (schema.empty() || schema == "pg_catalog") return absl::OkStatus();
  return Rights(catalog).RequireOnSchema(schema, privilege::kUsage);
}

std::optional<Type> FindStandardDomain(const std::string& schema, absl::string_view name,
                                       const Catalog* catalog) {
  for (const Type& domain : StandardDomains()) {
    if (domain.definition->name != name) continue;
    const std::string& own = domain.definition->schema;
    if (schema == own || (schema.empty() && catalog != nullptr &&
                          std::ranges::count(catalog->search_path(), own) > 0))
      return domain;
  }
  return std::nullopt;
}

// Returns 0 if no absent type has this name.
uint32_t OidOfAbsentType(const syntax::TypeName& type) {
  const std::string schema = SchemaPart(type.name);
  absl::string_view name = type.name.back();
  const bool array = type.array || absl::ConsumePrefix(&name, "_");
  const AbsentType* const absent = FindAbsentType(name);
  if (absent == nullptr || (!schema.empty() && schema != "pg_catalog")) return 0;
  return array ? absent->array_oid : absent->oid;
}

}  // namespace

absl::Status CheckQualifiedName(const syntax::Name& name, const SessionFacts& session) {
  if (name.size() > 3) {
    return SqlError(
        sqlstate::kSyntaxError,
        absl::StrCat("improper relation name (too many dotted names): ", absl::StrJoin(name, ".")));
  }
  if (name.size() < 3 || name.front() == session.database()) return absl::OkStatus();
  return SqlError(sqlstate::kFeatureNotSupported,
                  absl::StrCat("cross-database references are not implemented: \"",
                               absl::StrJoin(name, "."), "\""));
}

absl::StatusOr<CatalogObject> RequireRelation(const syntax::Name& name,
                                              const SessionFacts& session) {
  RETURN_IF_ERROR(CheckQualifiedName(name, session));
  const std::string schema = SchemaPart(name);
  if (!schema.empty()) {
    RETURN_IF_ERROR(RequireSchema(schema, session.catalog()));
    RETURN_IF_ERROR(Rights(session.catalog()).RequireOnSchema(schema, privilege::kUsage));
  }
  if (const Table* const table = session.catalog().FindTable(schema, name.back())) {
    return CatalogObject{.table = table};
  }
  if (const Table* const owner = session.catalog().FindIndexOwner(schema, name.back())) {
    return CatalogObject{.table = owner, .index = owner->FindIndex(name.back())};
  }
  return NoSuchObject(sqlstate::kUndefinedTable, "relation", absl::StrJoin(name, "."));
}

absl::Status RequireSchema(absl::string_view name, const Catalog& catalog) {
  if (catalog.HasSchema(std::string(name))) return absl::OkStatus();
  return NoSuchObject(sqlstate::kInvalidSchema, "schema", name);
}

absl::Status RequireSchema(absl::string_view name) {
  if (OidOfSchema(name) != 0) return absl::OkStatus();
  return NoSuchObject(sqlstate::kInvalidSchema, "schema", name);
}

absl::StatusOr<const Object*> RequireSearchObject(Object::Kind kind, const syntax::Name& name,
                                                  const Catalog& catalog) {
  const std::string schema = SchemaPart(name);
  if (!schema.empty()) RETURN_IF_ERROR(RequireSchema(schema, catalog));
  if (const Object* const found = FindSearchObject(catalog, kind, schema, name.back()))
    return found;
  return NoSuchObject(sqlstate::kUndefinedObject, RecordOf(kind).noun, absl::StrJoin(name, "."));
}

absl::Status RequireDatabase(absl::string_view name, const SessionFacts& session) {
  if (name == session.database() || session.catalog().FindDatabase(std::string(name)) != nullptr)
    return absl::OkStatus();
  return NoSuchObject(sqlstate::kInvalidDatabase, "database", name);
}

std::string SessionUser(const SessionFacts& session) {
  if (std::string login = session.Setting(kJobLoginSetting).value_or(""); !login.empty())
    return login;
  return session.Setting("session_authorization").value_or(session.user());
}

absl::Status RequireRole(const std::string& name, const SessionFacts& session) {
  if (name == session.user() || name == SessionUser(session) ||
      session.catalog().FindRole(name) != nullptr) {
    return absl::OkStatus();
  }
  return NoSuchObject(sqlstate::kUndefinedObject, "role", name);
}

absl::StatusOr<Type> RequireType(const syntax::TypeName& name, const Catalog* catalog) {
  const std::string schema = SchemaPart(name.name);
  if (catalog != nullptr) RETURN_IF_ERROR(RequireUsage(schema, *catalog));
  const bool may_be_built_in = schema.empty() || schema == "pg_catalog";
  const auto find = [&](absl::string_view wanted) -> std::optional<Type> {
    if (const std::optional<TypeId> id = FindType(wanted); id && may_be_built_in) {
      if (!schema.empty() || catalog == nullptr || !IsHiddenType(*catalog, *id)) return Type{*id};
    }
    const Table* const object =
        catalog != nullptr ? catalog->FindType(schema, std::string(wanted)) : nullptr;
    if (object != nullptr && (!schema.empty() || !HasNameOfBuiltInType(*catalog, *object) ||
                              MayHideNewerName(*catalog, *object)))
      return TypeDefinedBy(*object);
    const std::optional<TypeId> id = FindExtensionType(wanted);
    if (id && catalog != nullptr && HasExtensionIn(*catalog, ExtensionOf(*id), schema))
      return Type{*id};
    return FindStandardDomain(schema, wanted, catalog);
  };
  absl::string_view element = name.name.back();
  if (const std::optional<Type> type = find(element)) {
    if (name.array && type->array && IsDomain(*type))
      return NotSupported("an array of a domain over an array");
    return name.array ? ArrayTypeOf(*type) : *type;
  }
  if (may_be_built_in && (element == "int2vector" || element == "oidvector")) {
    if (name.array) return NotSupported(absl::StrCat("an array of ", element));
    return element == "oidvector" ? kOidVectorType : kInt2VectorType;
  }
  const Table* const view =
      catalog != nullptr ? catalog->FindTable(schema, name.name.back()) : nullptr;
  if (view != nullptr && view->kind == Table::Kind::kSystemView) {
    if (name.array) return NotSupported(absl::StrCat("an array of ", element));
    return TypeDefinedBy(*view);
  }
  // "_int4" is the internal name of int4[].
  if (absl::ConsumePrefix(&element, "_")) {
    if (const std::optional<Type> type = find(element)) return ArrayTypeOf(*type);
  }
  if (may_be_built_in && FindAbsentType(element) != nullptr) {
    return NotSupported(absl::StrCat("type ", element));
  }
  if (catalog != nullptr && !schema.empty()) RETURN_IF_ERROR(RequireSchema(schema, *catalog));
  return NoSuchObject(sqlstate::kUndefinedObject, "type", absl::StrJoin(name.name, "."));
}

absl::StatusOr<CollationPtr> RequireCollation(const syntax::Name& name, const Catalog& catalog) {
  const std::string schema = SchemaPart(name);
  const bool yields =
      IsLibcCollationName(name.back()) && catalog.FindCollation(schema, name.back()) != nullptr;
  if (!yields && (schema.empty() || schema == "pg_catalog")) {
    if (name.back() == "default" && catalog.default_collation()) return catalog.default_collation();
    if (const BuiltInCollation* const built_in = FindBuiltInCollation(name.back()))
      return Collation::Of(built_in->spec);
  }
  RETURN_IF_ERROR(RequireUsage(schema, catalog));
  if (const CollationDefinition* const created = catalog.FindCollation(schema, name.back()))
    return CollationDefinedBy(*created);
  if (!schema.empty()) RETURN_IF_ERROR(RequireSchema(schema, catalog));
  // The C library's names look like "en_US.utf8".
  const std::string icu =
      absl::StrReplaceAll(name.back().substr(0, name.back().find('.')), {{"_", "-"}}) + "-x-icu";
  return SqlError({.sqlstate = sqlstate::kUndefinedObject,
                   .message = absl::StrCat("collation \"", absl::StrJoin(name, "."),
                                           R"(" for encoding "UTF8" does not exist)"),
                   .hint = FindBuiltInCollation(icu) == nullptr
                               ? ""
                               : absl::StrCat("Use the ICU collation \"", icu, "\".")});
}

CollationPtr CollationDefinedBy(const CollationDefinition& object) {
  return Collation::Of({object.name, OidOf(object), object.locale, object.icu, object.deterministic,
                        object.version});
}

bool DefinesType(const Table& object) {
  return object.is_type() || object.kind == Table::Kind::kStored ||
         object.kind == Table::Kind::kView;
}

Type TypeDefinedBy(const Table& object) {
  if (object.is_type()) return object.type;
  TypeDefinition row{.oid = OidOf(object),
                     .array_oid = object.kind == Table::Kind::kSystemView
                                      ? OidOf(ArrayTypeOf({TypeId::kRecord}))
                                      : OidOfArrayType(object),
                     .schema = object.schema,
                     .name = object.name};
  for (const Column& column : object.columns) {
    if (!column.hidden) row.fields.push_back({column.name, column.type, column.id.value()});
  }
  return DefinedType(std::move(row));
}

std::optional<Type> TypeOfOid(const Catalog& catalog, uint32_t oid) {
  if (std::optional<Type> built_in = TypeOfOid(oid)) return built_in;
  if (const Table* const object = catalog.FindTable(TableId(oid))) {
    if (!DefinesType(*object) && object->kind != Table::Kind::kSystemView) return std::nullopt;
    return TypeDefinedBy(*object);
  }
  for (const Table* object : catalog.objects().Listed<Table>(ObjectSet::List::NearOid(oid))) {
    if (DefinesType(*object) && OidOfArrayType(*object) == oid)
      return ArrayTypeOf(TypeDefinedBy(*object));
  }
  return std::nullopt;
}

absl::StatusOr<uint32_t> ParseTypeOid(absl::string_view text, const Catalog& catalog) {
  const absl::StatusOr<syntax::ExpressionPtr> parsed =
      syntax::ParseExpression(absl::StrCat("CAST(NULL AS ", text, "\n)"));
  const auto* const cast = parsed.ok() ? std::get_if<syntax::Cast>(&(*parsed)->node) : nullptr;
  if (cast == nullptr || !std::holds_alternative<syntax::Literal>(cast->operand->node)) {
    return SqlError(sqlstate::kSyntaxError, absl::StrCat("invalid type name \"", text, "\""));
  }
  const absl::StatusOr<Type> type = RequireType(cast->type, &catalog);
  if (type.ok()) {
    RETURN_IF_ERROR(MakeModifier(type->id, cast->type.modifiers).status());
    return OidOf(*type);
  }
  const uint32_t oid = OidOfAbsentType(cast->type);
  if (oid == 0) return type.status();
  if (cast->type.modifiers.empty()) return oid;
  return SqlError(sqlstate::kSyntaxError, absl::StrCat("type modifier is not allowed for type \"",
                                                       cast->type.name.back(), "\""));
}

}  // namespace sql

#include "sql/engine/define/collations.h"

#include <algorithm>
#include <map>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/define/commands.h"
#include "sql/engine/define/errors.h"
#include "sql/engine/define/extension_members.h"
#include "sql/engine/define/features.h"
#include "sql/engine/define/names.h"
#include "sql/engine/expression/functions/objects/object_lookup.h"
#include "sql/engine/expression/resolver/collations.h"
#include "sql/engine/types/text/collation.h"

namespace sql::define {
namespace {

bool ComparesBytes(const std::string& locale) {
  const std::string lower = absl::AsciiStrToLower(locale);
  return lower == "c" || lower == "posix" || lower == "c.utf8" || lower == "c.utf-8";
}

// Returns ICU's name for a locale of the C library, such as "en-US" for "en_US.UTF-8".
absl::StatusOr<std::string> IcuNameOfLocale(const std::string& locale) {
  if (ComparesBytes(locale)) return "";
  const size_t dot = std::min(locale.find('.'), locale.size());
  const std::string encoding = absl::AsciiStrToLower(locale.substr(dot));
  std::string name = absl::StrReplaceAll(locale.substr(0, dot), {{"_", "-"}});
  const std::string language = name.substr(0, name.find('-'));
  if ((encoding.empty() || encoding == ".utf8" || encoding == ".utf-8") &&
      FindBuiltInCollation(language + "-x-icu") != nullptr) {
    return name;
  }
  return Error(sqlstate::kWrongObjectType, "invalid locale name: ", Quoted(locale));
}

absl::Status ReadLocale(std::map<std::string, std::string> given, CollationSpec* spec) {
  if (given.contains("locale") && (given.contains("lc_collate") || given.contains("lc_ctype")))
    return Error(sqlstate::kSyntaxError, "conflicting or redundant options");
  for (const char* const needed :
       {spec->icu ? "locale" : "lc_collate", spec->icu ? "locale" : "lc_ctype"}) {
    if (!given.contains("locale") && !given.contains(needed))
      return Error(sqlstate::kInvalidObjectDefinition, "parameter ", Quoted(needed),
                   " must be specified");
    spec->locale = given.contains("locale") ? given["locale"] : given[needed];
    if (spec->icu || ComparesBytes(spec->locale)) continue;
    return SqlError({.sqlstate = sqlstate::kFeatureNotSupported,
                     .message = absl::StrCat("the locale ", Quoted(spec->locale),
                                             " of provider libc is not supported"),
                     .hint = "Use PROVIDER = icu."});
  }
  return spec->icu ? VersionOfLocale(spec->locale).status() : absl::OkStatus();
}

absl::StatusOr<CollationSpec> SpecOf(const Editor& editor, const syntax::CreateCollation& written) {
  if (!written.from.empty()) {
    if (!written.options.empty())
      return Error(sqlstate::kSyntaxError, "conflicting or redundant options");
    ASSIGN_OR_RETURN(const CollationPtr copied, RequireCollation(written.from, editor.catalog()));
    if (copied->spec().name != "default") return copied->spec();
    return Error(sqlstate::kInvalidObjectDefinition, "collation \"default\" cannot be copied");
  }
  CollationSpec spec;
  std::map<std::string, std::string> locales;
  for (const auto& [name, value, position] : written.options) {
    if (name == "locale" || name == "lc_collate" || name == "lc_ctype") {
      locales[name] = value;
    } else if (name == "deterministic") {
      const absl::StatusOr<Datum> on = FromText(kBooleanType, value, {});
      if (!on.ok()) return Error(sqlstate::kSyntaxError, "deterministic requires a Boolean value");
      spec.deterministic = on->boolean();
    } else if (name == "provider") {
      spec.icu = absl::AsciiStrToLower(value) == "icu";
      if (!spec.icu && absl::AsciiStrToLower(value) != "libc")
        return Error(sqlstate::kInvalidObjectDefinition,
                     "unrecognized collation provider: ", value);
    } else if (name == "version") {
      spec.version = value;
    } else {
      return SqlError(sqlstate::kSyntaxError,
                      absl::StrCat("collation attribute ", Quoted(name), " not recognized"),
                      position);
    }
  }
  if (!spec.icu && !spec.deterministic)
    return Error(sqlstate::kFeatureNotSupported,
                 "nondeterministic collations not supported with this provider");
  RETURN_IF_ERROR(ReadLocale(std::move(locales), &spec));
  return spec;
}

}  // namespace

absl::StatusOr<CollationPtr> CollationOfColumn(const Editor& editor, const syntax::Name& name,
                                               const Type& type) {
  ASSIGN_OR_RETURN(const CollationPtr collation, RequireCollation(name, editor.catalog()));
  RETURN_IF_ERROR(CheckCollatable(type));
  // A record of level 1 has no collations. It needs none for those that compare bytes.
  const bool implied =
      collation.compares_bytes() && (collation->spec().name == "default" ||
                                     !editor.context().Allows(runtime::feature::kCollations));
  return implied ? CollationPtr() : collation;
}

Type WithDatabaseCollation(const Editor& editor, Type type) {
  if (type.collation || type.id == TypeId::kName) return type;
  return WithCollation(std::move(type), editor.catalog().default_collation());
}

absl::StatusOr<DatabaseDefinition::Locale> LocaleOfDatabase(const syntax::CreateDatabase& written) {
  std::map<std::string, std::string> given;
  for (const syntax::StorageParameter& option : written.options) given[option.name] = option.value;
  const auto value = [&given](const char* name, const std::string& otherwise) {
    return given.contains(name)       ? given[name]
           : given.contains("locale") ? given["locale"]
                                      : otherwise;
  };
  const DatabaseDefinition::Locale initial;
  DatabaseDefinition::Locale locale{value("lc_collate", initial.collate),
                                    value("lc_ctype", initial.ctype)};
  if (ComparesBytes(locale.collate)) locale.collate = initial.collate;
  if (ComparesBytes(locale.ctype)) locale.ctype = initial.ctype;
  RETURN_IF_ERROR(IcuNameOfLocale(locale.ctype).status());
  ASSIGN_OR_RETURN(locale.icu, IcuNameOfLocale(locale.collate));
  const std::string provider = absl::AsciiStrToLower(given["locale_provider"]);
  locale.provided_by_icu = provider == "icu";
  if (!locale.provided_by_icu) {
    if (!provider.empty() && provider != "libc")
      return Error(sqlstate::kInvalidObjectDefinition, "unrecognized locale provider: ", provider);
    if (!given.contains("icu_locale")) return locale;
    return Error(sqlstate::kInvalidObjectDefinition,
                 "ICU locale cannot be specified unless locale provider is ICU");
  }
  locale.icu = given["icu_locale"];
  if (locale.icu.empty()) return Error(sqlstate::kInvalidParameter, "ICU locale must be specified");
  RETURN_IF_ERROR(VersionOfLocale(locale.icu).status());
  return locale;
}

absl::StatusOr<const Object*> ResolveCollation(const Editor& editor, const syntax::Name& name) {
  ASSIGN_OR_RETURN(const CollationPtr collation, RequireCollation(name, editor.catalog()));
  if (collation->spec().oid != 0) return editor.FindObject(ObjectId(collation->spec().oid));
  return Error(sqlstate::kInsufficientPrivilege, "permission denied: collation ",
               Quoted(name.back()), " is built in");
}

absl::Status Apply(const syntax::CreateCollation& written, Editor* editor) {
  ASSIGN_OR_RETURN(const std::string schema,
                   CreationSchema(written.name, /*temporary=*/false, editor));
  ASSIGN_OR_RETURN(const CollationSpec spec, SpecOf(*editor, written));
  const absl::Status free =
      CheckNameFree(*editor, Object::Kind::kCollation, schema, written.name.back());
  if (written.if_not_exists) {
    RETURN_IF_ERROR(
        CheckScriptMayReuse(*editor, editor->catalog().FindCollation(schema, written.name.back())));
  }
  if (!free.ok()) return editor->SkipIf(written.if_not_exists, free);
  ASSIGN_OR_RETURN(Object* const object,
                   editor->CreateObject(Object::Kind::kCollation, schema, written.name.back()));
  auto* const collation = object->As<CollationDefinition>();
  collation->locale = spec.locale;
  collation->icu = spec.icu;
  collation->deterministic = spec.deterministic;
  if (written.from.empty()) collation->version = spec.version;
  return absl::OkStatus();
}

}  // namespace sql::define

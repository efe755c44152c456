#include "sql/engine/define/namespaces.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/builtins/former_results.h"
#include "sql/engine/catalog/features.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/objects/comments.h"
#include "sql/engine/define/collations.h"
#include "sql/engine/define/commands.h"
#include "sql/engine/define/errors.h"
#include "sql/engine/define/extension_members.h"
#include "sql/engine/define/names.h"
#include "sql/engine/define/publications.h"
#include "sql/engine/define/rights/grants.h"
#include "sql/engine/define/rights/roles.h"
#include "sql/engine/define/subscriptions.h"

namespace sql::define {
namespace {

bool IsInitialSchema(const Object& object) {
  return object.kind == Object::Kind::kSchema && object.id.value() < kFirstTableId;
}

constexpr char kConnectionLimitOption[] = "connection_limit";

// Apart from the locale and the connection limit, all databases have the same properties. An option
// can only confirm them.
absl::Status CheckDatabaseOption(const syntax::StorageParameter& option) {
  const std::set<std::string> of_locale = {"locale", "lc_collate", "lc_ctype", "locale_provider",
                                           "icu_locale"};
  if (of_locale.contains(option.name)) return absl::OkStatus();
  const std::map<std::string, std::set<std::string>> supported = {
      {"template", {"template0", "template1"}},
      {"encoding", {"utf8", "utf-8", "unicode", "6"}},
      {"strategy", {"wal_log", "file_copy"}},
      {"tablespace", {"pg_default"}},
      {"allow_connections", {"true", "on"}},
      {"is_template", {"false", "off"}},
      {"collation_version", {}},
      {"oid", {}}};
  const auto values = supported.find(option.name);
  if (values == supported.end()) {
    return Error(sqlstate::kSyntaxError, "option ", Quoted(option.name), " not recognized");
  }
  if (values->second.contains(absl::AsciiStrToLower(option.value))) return absl::OkStatus();
  return NotSupported(absl::StrCat("a database with ", absl::AsciiStrToUpper(option.name), " ",
                                   Quoted(option.value)),
                      option.position);
}

// Superusers are exempt, so a limit turns the rights on, as that of a role does.
absl::Status SetConnectionLimit(const syntax::StorageParameter& option, Object* database,
                                Editor* editor) {
  int32_t limit = -1;
  if (!option.value.empty() && !absl::SimpleAtoi(option.value, &limit))
    return Error(sqlstate::kSyntaxError, option.name, " requires an integer value");
  if (limit < -1) return Error(sqlstate::kInvalidParameter, "invalid connection limit: ", limit);
  database->As<DatabaseDefinition>()->connection_limit = limit;
  if (limit < 0) return absl::OkStatus();
  editor->result().need.Add(runtime::feature::kDatabaseConnectionLimits);
  return EnforceRights(editor);
}

absl::Status AlterDatabaseOptions(const std::vector<syntax::StorageParameter>& options,
                                  Object* database, Editor* editor) {
  for (const syntax::StorageParameter& option : options) {
    if (option.name == kConnectionLimitOption) {
      RETURN_IF_ERROR(SetConnectionLimit(option, database, editor));
    } else if (option.name != "allow_connections" && option.name != "is_template" &&
               option.name != "tablespace") {
      return Error(sqlstate::kSyntaxError, "option ", Quoted(option.name), " not recognized");
    } else if (!option.value.empty()) {
      RETURN_IF_ERROR(CheckDatabaseOption(option));
    }
  }
  return absl::OkStatus();
}

// The case of letters follows the collation. Only these languages have rules of their own for it.
void WarnOfUnusedCtype(const DatabaseDefinition::Locale& locale, Editor* editor) {
  for (const char* const language : {"az", "lt", "tr"}) {
    if (locale.provided_by_icu ||
        locale.ctype.starts_with(language) == locale.collate.starts_with(language))
      continue;
    editor->result().notices.push_back(
        {.sqlstate = sqlstate::kWarning,
         .message = "LC_CTYPE has no effect",
         .detail = "lower(), upper() and ILIKE follow the rules of LC_COLLATE."});
    return;
  }
}

bool NamesAsciiCtype(const syntax::CreateDatabase& written) {
  for (const char* const name : {"lc_ctype", "locale"}) {
    const auto option = std::ranges::find(written.options, name, &syntax::StorageParameter::name);
    if (option != written.options.end()) return option->value == "C" || option->value == "POSIX";
  }
  return false;
}

absl::Status CheckSchemaNameFree(const Editor& editor, const std::string& name) {
  if (name.starts_with("pg_")) {
    return SqlError({.sqlstate = sqlstate::kReservedName,
                     .message = absl::StrCat("unacceptable schema name ", Quoted(name)),
                     .detail = "The prefix \"pg_\" is reserved for system schemas."});
  }
  if (!editor.catalog().HasSchema(name)) return absl::OkStatus();
  return Error(sqlstate::kDuplicateSchema, "schema ", Quoted(name), " already exists");
}

// Warns if clients could reach the initial database under this name until now.
absl::Status CheckDatabaseNameFree(const std::string& name, Editor* editor) {
  const std::vector<std::string>& aliases = editor->context().database_aliases;
  if (editor->catalog().FindDatabase(name) != nullptr || name == editor->session().database() ||
      std::ranges::count(aliases, name) > 0 || name == "template0" || name == "template1") {
    return Error(sqlstate::kDuplicateDatabase, "database ", Quoted(name), " already exists");
  }
  if (std::ranges::count(aliases, "*") > 0) {
    editor->result().notices.push_back(
        {.sqlstate = sqlstate::kWarning,
         .message =
             absl::StrCat("the name ", Quoted(name), " no longer leads to database \"isochron\""),
         .hint = "List the names that must lead there with --database-names."});
  }
  return absl::OkStatus();
}

// Fails for the session's own database and the built-in ones. `verb` is "drop" or "rename".
absl::Status CheckDatabaseUnused(const Editor& editor, const Object& database, const char* verb) {
  if (database.id == editor.original().scope().database) {
    return Error(sqlstate::kObjectInUse, "cannot ", verb, " the currently open database");
  }
  if (database.id.value() >= kFirstTableId) return absl::OkStatus();
  return Error(sqlstate::kWrongObjectType, "cannot ", verb, " built-in database ",
               Quoted(database.name));
}

absl::Status RequireCreateOnDatabase(const Editor& editor) {
  const Catalog& catalog = editor.original();
  return editor.rights().Require(*catalog.Find(catalog.scope().database), privilege::kCreate);
}

absl::Status RequireCreateDb(const Editor& editor, const char* verb) {
  if (editor.rights().Has(&Role::Attributes::creates_databases)) return absl::OkStatus();
  return Error(sqlstate::kInsufficientPrivilege, "permission denied to ", verb, " database");
}

absl::Status RenameSchema(const std::string& name, Object* schema, Editor* editor) {
  RETURN_IF_ERROR(CheckSchemaNameFree(*editor, name));
  RETURN_IF_ERROR(RequireCreateOnDatabase(*editor));
  if (schema->temporary()) return NotSupported("renaming a temporary schema");
  for (const Object* object : editor->ObjectsIn(schema->name))
    editor->Edit<Object>(object->id)->schema = name;
  // A definition that is recorded as text may have the schema's name in a constant.
  for (const Table* user : editor->UsersOf(schema->id)) editor->Edit(user->id);
  RenamePublishedSchema(schema->name, name, editor);
  schema->name = name;
  return absl::OkStatus();
}

absl::Status RenameDatabase(const std::string& name, Object* database, Editor* editor) {
  RETURN_IF_ERROR(RequireCreateDb(*editor, "rename"));
  RETURN_IF_ERROR(CheckDatabaseUnused(*editor, *database, "rename"));
  RETURN_IF_ERROR(CheckDatabaseNameFree(name, editor));
  database->name = name;
  return absl::OkStatus();
}

}  // namespace

absl::Status AlterUnqualified(const AlterTable& written, Editor* editor) {
  const absl::StatusOr<const Object*> found = ResolvePlain(*editor, written.kind, written.table);
  if (!found.ok()) return editor->SkipIf(written.if_exists, found.status());
  RETURN_IF_ERROR(RefuseSystemObject(**found));
  RETURN_IF_ERROR(editor->rights().RequireOwner(**found));
  ASSIGN_OR_RETURN(Object* const object, EditObject(**found, editor));
  // The grammar allows one action, which is one of these four.
  const AlterTable::Action& action = written.actions.front();
  if (const auto* const rename = std::get_if<AlterTable::RenameTable>(&action)) {
    if (object->kind == Object::Kind::kSchema) return RenameSchema(rename->to, object, editor);
    if (object->kind == Object::Kind::kDatabase) return RenameDatabase(rename->to, object, editor);
    object->name = rename->to;
    return CheckNameFree(*editor, object->kind, object->schema, object->name);
  }
  if (const auto* const options = std::get_if<AlterTable::SetStorage>(&action))
    return AlterDatabaseOptions(options->storage, object, editor);
  if (const auto* const set = std::get_if<AlterTable::SetOwner>(&action)) {
    return editor->SetOwner(set->owner, object);
  }
  ASSIGN_OR_RETURN(object->schema,
                   TargetSchema(*editor, std::get<AlterTable::SetSchema>(action), *object));
  if (object->schema == (*found)->schema) return absl::OkStatus();
  if (const auto* const extension = (*found)->As<ExtensionDefinition>())
    return MoveMembers(*extension, object->schema, editor);
  return CheckNameFree(*editor, object->kind, object->schema, object->name);
}

absl::Status Apply(const syntax::CreateSchema& written, Editor* editor) {
  const std::string name = written.name.empty() ? editor->NameOf(written.owner) : written.name;
  RETURN_IF_ERROR(RequireCreateOnDatabase(*editor));
  if (const absl::Status free = CheckSchemaNameFree(*editor, name); !free.ok()) {
    if (written.if_not_exists)
      RETURN_IF_ERROR(CheckScriptMayReuse(*editor, editor->catalog().FindSchema(name)));
    return editor->SkipIf(written.if_not_exists && HasState(free, sqlstate::kDuplicateSchema),
                          free);
  }
  ASSIGN_OR_RETURN(Object* const schema, editor->CreateObject(Object::Kind::kSchema, "", name));
  return editor->SetOwner(written.owner, schema);
}

absl::StatusOr<Object*> EditObject(const Object& object, Editor* editor) {
  if (!IsInitialSchema(object)) return editor->Edit<Object>(object.id);
  ASSIGN_OR_RETURN(Object* const schema,
                   editor->CreateObject(Object::Kind::kSchema, "", object.name));
  MoveAclsOfSchema(object, schema, editor);
  RemoveObject(object, editor);
  const CommentPlace place = PlaceOfComment(object, schema->database);
  if (const std::string* const text = FindComment(editor->original(), place)) {
    schema->comments[CommentKey()] = *text;
  }
  return schema;
}

void RemoveObject(const Object& object, Editor* editor) {
  if (object.kind == Object::Kind::kSchema) MoveAclsOfSchema(object, nullptr, editor);
  if (IsInitialSchema(object)) {
    auto* const database = editor->Edit<DatabaseDefinition>(editor->original().scope().database);
    database->initial_schema = false;
    database->comments.erase(PlaceOfComment(object, database->id).key);
  } else {
    editor->Remove(object.id);
  }
}

absl::Status Apply(const syntax::CreateDatabase& written, Editor* editor) {
  RETURN_IF_ERROR(RequireCreateDb(*editor, "create"));
  RETURN_IF_ERROR(CheckDatabaseNameFree(written.name, editor));
  ASSIGN_OR_RETURN(Object* const database,
                   editor->CreateObject(Object::Kind::kDatabase, "", written.name));
  database->database = database->id;
  for (const syntax::StorageParameter& option : written.options) {
    if (option.name == "owner") {
      RETURN_IF_ERROR(editor->SetOwner(option.value, database));
    } else if (option.name != kConnectionLimitOption) {
      RETURN_IF_ERROR(CheckDatabaseOption(option));
    }
  }
  ASSIGN_OR_RETURN(DatabaseDefinition::Locale locale, LocaleOfDatabase(written));
  WarnOfUnusedCtype(locale, editor);
  database->As<DatabaseDefinition>()->set_locale(std::move(locale));
  if (editor->context().Allows(runtime::feature::kCorrectedResults))
    SetResults({.ascii_letters = NamesAsciiCtype(written)}, database->As<DatabaseDefinition>());
  const auto limit =
      std::ranges::find(written.options, kConnectionLimitOption, &syntax::StorageParameter::name);
  return limit == written.options.end() ? absl::OkStatus()
                                        : SetConnectionLimit(*limit, database, editor);
}

absl::Status DropDatabase(const Object& database, Editor* editor) {
  RETURN_IF_ERROR(CheckDatabaseUnused(*editor, database, "drop"));
  RETURN_IF_ERROR(CheckNoSubscriptions(*editor, database));
  for (const Object* object : editor->original().objects().Listed()) {
    if (object->database == database.id) editor->Remove(object->id);
  }
  return absl::OkStatus();
}

}  // namespace sql::define

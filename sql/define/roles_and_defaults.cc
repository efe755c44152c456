// The stored defaults of settings, and the names of roles in the catalog. The session changes the
// roles themselves, which are not part of the catalog.
#include <algorithm>
#include <string>

#include "runtime/status_macros.h"
#include "sql/define/commands.h"
#include "sql/define/names.h"

namespace sql::define {
namespace {

// Returns the database that keeps the defaults. It may be named by an alias.
absl::StatusOr<const Object*> KeeperOfDefaults(const Editor& editor, const std::string& name) {
  const Catalog& catalog = editor.original();
  if (name == editor.session().database()) return catalog.Find(catalog.scope().database);
  if (name.empty() || std::ranges::count(editor.context().database_aliases, name) > 0) {
    return catalog.Find(kInitialDatabase);
  }
  return ResolveUnqualified(editor, syntax::ObjectKind::kDatabase, name);
}

}  // namespace

absl::Status Apply(const syntax::AlterDefaults& written, Editor* editor) {
  ASSIGN_OR_RETURN(const Object* const keeper, KeeperOfDefaults(*editor, written.database));
  StoredSetting setting;
  if (!written.setting.empty()) {
    ASSIGN_OR_RETURN(setting, editor->context().check_setting(written));
  }
  if (written.role) setting.role = written.role->empty() ? editor->session().user() : *written.role;
  setting.every_database = written.database.empty();
  const auto is_named = [&setting](const StoredSetting& other) {
    return other.role == setting.role && other.every_database == setting.every_database &&
           (setting.name.empty() || other.name == setting.name);
  };
  if (written.resets()) {
    if (std::ranges::any_of(keeper->As<DatabaseDefinition>()->settings, is_named)) {
      std::erase_if(editor->Edit<DatabaseDefinition>(keeper->id)->settings, is_named);
    }
    return absl::OkStatus();
  }
  std::vector<StoredSetting>& settings = editor->Edit<DatabaseDefinition>(keeper->id)->settings;
  const auto old = std::ranges::find_if(settings, is_named);
  (old != settings.end() ? *old : settings.emplace_back()) = setting;
  return absl::OkStatus();
}

absl::Status Apply(const syntax::RenameRole& written, Editor* editor) {
  for (const Object* object : editor->original().objects().Listed()) {
    if (object->owner == written.from) editor->Edit<Object>(object->id)->owner = written.to;
  }
  for (const DatabaseDefinition* database : editor->original().databases()) {
    for (size_t i = 0; i < database->settings.size(); ++i) {
      if (database->settings[i].role != written.from) continue;
      editor->Edit<DatabaseDefinition>(database->id)->settings[i].role = written.to;
    }
  }
  return absl::OkStatus();
}

}  // namespace sql::define

#include "sql/services/backup/restored_results.h"

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "sql/engine/catalog/builtins/former_results.h"
#include "sql/engine/plan/definitions/stored_results.h"
#include "sql/engine/types/error.h"
#include "sql/services/backup/rights/merging.h"

namespace sql::backup {

absl::Status SettleResults(const Timeline& time, const Returning& objects, const Renumbering& ids,
                           CatalogChanges* changes, Notes* notes) {
  std::set<ObjectId> databases;
  for (const CatalogChanges* returning : {&objects.created, &objects.merged}) {
    for (const auto& [id, object] : *returning) databases.insert(object->database);
  }
  for (const ObjectId id : databases) {
    const DatabaseDefinition* const saved = time.then->FindDatabase(id);
    const DatabaseDefinition* const existing = time.now->FindDatabase(ids.Map(id));
    if (saved == nullptr || existing == nullptr || objects.created.contains(id) ||
        ResultsOf(*saved) == ResultsOf(*existing)) {
      continue;
    }
    if (time.scope != Timeline::Scope::kRecovery && IsEmptyDatabase(*time.now, existing->id)) {
      std::shared_ptr<const Object>& changed = (*changes)[existing->id];
      const std::shared_ptr<Object> record = CopyObject(changed != nullptr ? *changed : *existing);
      SetResults(ResultsOf(*saved), record->As<DatabaseDefinition>());
      changed = record;
      continue;
    }
    std::vector<const Table*> tables;
    for (const auto& [old, object] : objects.created) {
      const Table* const table = time.then->FindTable(old);
      if (table != nullptr && table->database == id) tables.push_back(table);
    }
    const std::string difference = absl::StrCat(
        "some functions have other results in database \"", existing->name, "\", because of ",
        ResultsOf(*saved).former != ResultsOf(*existing).former ? kFormerResultsSetting
                                                                : "LC_CTYPE");
    const std::vector<std::string> users =
        DescribeUsersOfResults(*time.then, *saved, tables, ResultsOf(*existing));
    if (!users.empty()) {
      return SqlError({.sqlstate = sqlstate::kNotInPrerequisiteState,
                       .message = absl::StrCat(difference, ", and ", absl::StrJoin(users, ", "),
                                               " may depend on them"),
                       .hint = "Restore a backup into a new or an empty database."});
    }
    if (!tables.empty()) notes->push_back(difference);
  }
  return absl::OkStatus();
}

}  // namespace sql::backup

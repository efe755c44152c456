#include "sql/backup/left_out.h"

#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "sql/backup/rights/timeline.h"

namespace sql::backup {
namespace {

// Adds a phrase for each part of `user` that refers to `table`.
void NameUses(const Catalog& backup, const Object& user, const Table& table,
              std::set<std::string>* uses) {
  const std::string whole = Mention(backup, user);
  const Table* const other = user.As<Table>();
  if (user.kind != Object::Kind::kStored || other->interleave_in == table.id) {
    uses->insert(whole);
    return;
  }
  bool by_key = false;
  for (const ForeignKey& key : other->foreign_keys) {
    if (key.referenced_table != table.id) continue;
    by_key = true;
    if (key.parent.empty()) uses->insert(absl::StrCat("foreign key \"", key.name, "\" of ", whole));
  }
  if (!by_key) uses->insert(whole);
}

}  // namespace

void NameLeftOut(const Catalog& backup, const RestorePlan& plan, const pb::Scope& scope,
                 Notes* notes) {
  if (scope.database().empty()) {
    notes->emplace_back(
        "no backup has schedules, replication slots, statistics, or the replicas and zones that "
        "were set for a table");
  }
  std::set<std::string> uses;
  for (const auto& [id, object] : plan.created()) {
    const Table* const old = backup.FindTable(id);
    const Table* const table = object->As<Table>();
    if (old == nullptr || table == nullptr || table->is_type() || table->sequence) continue;
    if (old->partition && !table->partition)
      notes->push_back(Mention(backup, *old) + " is no longer a partition");
    for (const TableId parent : old->parents) {
      if (plan.created().contains(parent)) continue;
      notes->push_back(Mention(backup, *old) + " no longer inherits from " +
                       Mention(backup, *backup.FindTable(parent)));
    }
    if (old->expiry && !table->expiry)
      notes->push_back("left out the expiry of the rows of " + Mention(backup, *old));
    for (const Object* user : backup.objects().Listed(ObjectSet::List::UsersOf(id))) {
      if (!plan.created().contains(user->id) && !plan.reused().Has(user->id))
        NameUses(backup, *user, *old, &uses);
    }
  }
  if (!uses.empty())
    notes->push_back("left out what uses the restored tables: " + absl::StrJoin(uses, ", "));
}

}  // namespace sql::backup

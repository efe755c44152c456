#include "sql/services/backup/left_out.h"

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "sql/engine/catalog/objects/user_operator.h"
#include "sql/engine/expression/functions/objects/object_lookup.h"
#include "sql/services/backup/rights/timeline.h"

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

std::string MentionCastOrOperator(const Catalog& old, const CallingObject& object) {
  const Catalog catalog(old, {.database = object.database});
  const auto name = [&catalog](std::string* text, uint32_t oid) {
    const std::optional<Type> type = TypeOfOid(catalog, oid);
    text->append(type ? TypeName(*type) : absl::StrCat(oid));
  };
  if (object.kind == Object::Kind::kCast)
    return absl::StrCat("cast (", absl::StrJoin(object.types, " AS ", name), ")");
  return absl::StrCat("operator ", object.name, " (", absl::StrJoin(object.types, ", ", name), ")");
}

}  // namespace

std::vector<std::string> CastsAndOperatorsLeft(const Catalog& old, const CatalogChanges& created) {
  std::set<std::string> left;
  for (const auto& [id, object] : created) {
    if (object->As<Table>() == nullptr) continue;
    for (const Object* user : old.objects().Listed(ObjectSet::List::UsersOf(id))) {
      const auto* const calling = user->As<CallingObject>();
      if (calling != nullptr && !created.contains(user->id))
        left.insert(MentionCastOrOperator(old, *calling));
    }
  }
  return {left.begin(), left.end()};
}

void NameLooseOids(const Catalog& backup, const RestorePlan& plan, Notes* notes) {
  std::vector<std::string> columns;
  for (const auto& [id, object] : plan.created()) {
    const Table* const table = backup.FindTable(id);
    if (object->kind != Object::Kind::kStored || object->As<Table>()->partition) continue;
    for (const Column& column : table->columns) {
      if (!column.hidden && HoldsOids(column.type))
        columns.push_back(absl::StrCat(table->name, ".", column.name));
    }
  }
  if (columns.empty()) return;
  notes->push_back("values that name an object outside the restore keep its old OID in " +
                   absl::StrJoin(columns, ", "));
}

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
      if (!plan.created().contains(user->id) && !plan.reused().Has(user->id) &&
          !CallingObject::HasKind(user->kind))
        NameUses(backup, *user, *old, &uses);
    }
  }
  if (!uses.empty())
    notes->push_back("left out what uses the restored tables: " + absl::StrJoin(uses, ", "));
  const std::vector<std::string> left = CastsAndOperatorsLeft(backup, plan.created());
  if (!left.empty())
    notes->push_back("left out what uses the restored types: " + absl::StrJoin(left, ", "));
}

}  // namespace sql::backup

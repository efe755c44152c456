#include "sql/engine/catalog/snapshot_rights.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "sql/engine/catalog/object_kinds.h"
#include "sql/engine/catalog/objects/routine.h"
#include "sql/engine/catalog/records/catalog_records.h"
#include "sql/engine/catalog/rights/privileges.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/types/error.h"

namespace sql {
namespace {

// Nobody can revoke a right on a dropped object, so a read of the past allows only its owner.
// A routine without SECURITY DEFINER lends no rights, so its old callers may still call it.
Acls AclsOfDropped(const Catalog& seen, const Object& object) {
  const Routine* const routine = object.As<Routine>();
  if (routine == nullptr) return {};
  if (!routine->security_definer) return object.acls;
  Securable securable = SecurableOf(seen, object);
  securable.granted = 0;  // Without an ACL, PUBLIC could call it.
  return {{securable.key, InitialAcl(securable)}};
}

std::shared_ptr<const Object> WithRightsOf(const Catalog& seen, const Object& then,
                                           const Object* now) {
  const std::shared_ptr<Object> object = CopyObject(then);
  object->acls = now != nullptr ? now->acls : AclsOfDropped(seen, then);
  if (now != nullptr) object->owner = now->owner;
  if (const Table* const table = ObjectAs<Table>(now)) {
    object->As<Table>()->row_security = table->row_security;
  }
  return object;
}

bool LendsRights(const Object& object) {
  if (const Routine* const routine = object.As<Routine>()) return routine->security_definer;
  const Table* const table = object.As<Table>();
  return object.kind == Object::Kind::kView && table->view.has_value() &&
         !table->view->security_invoker.value_or(false);
}

// Returns the record of a routine, without what cannot change its results.
std::string RecordOfCode(const Object& routine) {
  const std::shared_ptr<Object> code = CopyObject(routine);
  code->owner = {};
  code->acls.clear();
  code->comments.clear();
  code->revision = 0;
  RoutineBody& body = *code->As<Routine>();
  body.parallel = RoutineBody::Parallel::kUnsafe;
  body.cost = body.rows = 0;
  return EncodeObject(*code);
}

bool IsSameView(const Table& then, const Table& now) {
  if (!then.view.has_value() || !now.view.has_value()) return false;
  const Definition& query = then.view->query;
  return (query.resolved() ? query.tree == now.view->query.tree
                           : query.text == now.view->query.text) &&
         then.view->security_barrier == now.view->security_barrier &&
         then.view->security_invoker == now.view->security_invoker && then.name == now.name &&
         then.schema == now.schema;
}

// Routines find routines, operators and casts by name, so a new one can replace a dropped one.
bool HasSuccessor(const Object& dropped, const Catalog& newest) {
  return !newest.objects().FindAll(MainNameOf(dropped)).empty();
}

bool IsRedefined(const Object& then, const Object* now, const Catalog& newest) {
  if (then.kind == Object::Kind::kStored) {
    const Table* const table = ObjectAs<Table>(now);
    const auto is_dropped = [table](const Column& column) {
      return !column.is_index_expression() && !table->FindColumn(column.id).has_value();
    };
    return table != nullptr && std::ranges::any_of(then.As<Table>()->columns, is_dropped);
  }
  if (then.kind == Object::Kind::kView)
    return now == nullptr || !IsSameView(*then.As<Table>(), *now->As<Table>());
  if (!IsOverloaded(then)) return false;
  if (now != nullptr && then.kind != Object::Kind::kRoutine) return then.schema != now->schema;
  if (now != nullptr) return RecordOfCode(then) != RecordOfCode(*now);
  return LendsRights(then) || HasSuccessor(then, newest);
}

SnapshotRights::Change ChangeOf(const Catalog& committed, const Object& then,
                                const Catalog& newest) {
  const Object* const now = newest.Find(then.id);
  SnapshotRights::Change change{.lends_rights = LendsRights(then),
                                .definition = IsRedefined(then, now, newest)};
  if (!change.lends_rights) return change;
  // A dropped object passes to the built-in owner if its owner is dropped too.
  const ObjectId owner = OwnerOf(newest, now != nullptr ? *now : then);
  change.owner = owner != OwnerOf(committed.enforces_rights() ? committed : newest, then);
  return change;
}

// Returns the objects that a view's query and a table's policies use.
std::vector<ObjectId> UsedByReaders(const Table& then, const Table* now) {
  std::vector<ObjectId> used;
  const auto add = [&used](const Definition& definition) {
    for (const Dependency& use : definition.uses) used.push_back(use.object);
  };
  if (then.kind == Object::Kind::kView && then.view.has_value()) add(then.view->query);
  for (const Policy& policy : (now != nullptr ? *now : then).row_security.policies) {
    add(policy.visible);
    add(policy.check);
  }
  return used;
}

// Whether a view or a routine that has changed since may decide what `guarded` shows.
bool ReliesOnOldCode(const SnapshotRights& rights, const Object& guarded) {
  std::set<ObjectId> old_code;
  for (const auto& [id, change] : rights.changes) {
    const Object& old = *rights.then->Find(id);
    if (change.definition && old.kind != Object::Kind::kStored && !old.temporary() &&
        old.database == guarded.database) {
      old_code.insert(id);
    }
  }
  if (old_code.empty()) return false;
  std::set<ObjectId> visited;
  for (std::vector<ObjectId> pending = {guarded.id}; !pending.empty();) {
    const Object* const object = rights.then->Find(pending.back());
    pending.pop_back();
    if (object == nullptr || !visited.insert(object->id).second) continue;
    if (old_code.contains(object->id)) return true;
    std::vector<ObjectId> used;
    if (const Routine* const routine = object->As<Routine>()) {
      if (!routine->statements.has_value()) return true;  // A body in a string may use anything.
      used = routine->UsedObjects();
    } else if (const Table* const table = object->As<Table>()) {
      used = UsedByReaders(*table, ObjectAs<Table>(rights.now->Find(table->id)));
    }
    pending.insert(pending.end(), used.begin(), used.end());
  }
  return false;
}

}  // namespace

bool SnapshotRights::Decides(ObjectId object) const {
  if (is_past) return true;
  if (changes.empty()) return false;
  const auto change = changes.find(object);
  if (change != changes.end() && change->second.definition) return true;
  const Object* const old = then->Find(object);
  return old != nullptr && (old->is_relation() || LendsRights(*old)) &&
         ReliesOnOldCode(*this, *old);
}

std::shared_ptr<const Catalog> WithPresentRights(const Catalog& seen, const Catalog& committed,
                                                 const Catalog& newest, ObjectId database,
                                                 bool is_past, uint64_t version) {
  const NameScope scope{.database = database};
  SnapshotRights rights{.then = std::make_shared<const Catalog>(committed, scope),
                        .now = std::make_shared<const Catalog>(newest, scope),
                        .is_past = is_past};
  CatalogChanges changes;
  for (const auto& [id, now] : newest.objects().ChangesSince(committed.objects())) {
    const Object* const then = committed.Find(id);
    const bool is_role = id >= IdOfRole(0);
    if (then != nullptr && !is_role) {
      const SnapshotRights::Change change = ChangeOf(committed, *then, newest);
      if (change.definition || change.owner) rights.changes[id] = change;
    }
    if (seen.is_draft() && seen.Find(id) != then) continue;
    if (is_role) {
      changes[id] = now;
    } else if (const Object* const object = seen.Find(id)) {
      changes[id] = WithRightsOf(seen, *object, now.get());
    }
  }
  return std::make_shared<const Catalog>(version, seen.objects().With(changes), seen.scope(),
                                         std::make_shared<const SnapshotRights>(std::move(rights)));
}

absl::Status CheckOldDefinition(const Catalog& catalog, std::string_view user, ObjectId object,
                                bool guards) {
  const SnapshotRights* const snapshot = catalog.snapshot_rights();
  if (snapshot == nullptr) return absl::OkStatus();
  const auto found = snapshot->changes.find(object);
  if (found == snapshot->changes.end()) return absl::OkStatus();
  const SnapshotRights::Change& change = found->second;
  const Object& then = *snapshot->then->Find(object);
  if (then.kind == Object::Kind::kStored) return absl::OkStatus();
  // Otherwise the old definition would act with the rights of an owner who never had it.
  if (!change.definition || !change.owner) {
    if (!snapshot->is_past || (!change.lends_rights && !guards)) return absl::OkStatus();
    const Rights rights(catalog, user);
    const Object* const now = snapshot->now->Find(object);
    if (rights.Owns(now != nullptr ? *now : then) && rights.InSnapshot().Owns(then))
      return absl::OkStatus();
  }
  ErrorReport report = ReportOf(PermissionDenied(SecurableOf(*snapshot->then, then)));
  report.detail = absl::StrCat("Its ", change.definition ? "definition" : "owner",
                               " has changed since the time that the statement reads.");
  return SqlError(std::move(report));
}

}  // namespace sql

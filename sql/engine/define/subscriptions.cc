// What CREATE, ALTER and DROP SUBSCRIPTION do to the catalog. sql/services/subscriptions does the
// rest.
#include "sql/engine/define/subscriptions.h"

#include <algorithm>
#include <set>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/features.h"
#include "sql/engine/catalog/objects/subscription.h"
#include "sql/engine/define/commands.h"
#include "sql/engine/define/errors.h"
#include "sql/engine/define/names.h"

namespace sql::define {
namespace {

using syntax::ChangeSubscription;

absl::Status CheckSubscribedSlotName(const std::string& name) {
  constexpr size_t kSlotNameBytesMax = 63;
  if (name.size() > kSlotNameBytesMax)
    return Error("42622", "replication slot name ", Quoted(name), " is too long");
  const auto is_allowed = [](char c) {
    return absl::ascii_islower(c) || absl::ascii_isdigit(c) || c == '_';
  };
  if (std::ranges::all_of(name, is_allowed)) return absl::OkStatus();
  return SqlError(
      {.sqlstate = sqlstate::kInvalidName,
       .message =
           absl::StrCat("replication slot name ", Quoted(name), " contains invalid character"),
       .hint = "Replication slot names may only contain lower case letters, numbers, and the "
               "underscore character."});
}

absl::Status ChangeSubscribedPublications(const ChangeSubscription& written,
                                          Subscription* subscription) {
  using Kind = ChangeSubscription::Kind;
  std::vector<std::string>& names = subscription->publications;
  if (written.kind == Kind::kSetPublications) names.clear();
  std::set<std::string> seen;
  for (const std::string& name : written.publications) {
    if (!seen.insert(name).second) {
      return Error(sqlstate::kDuplicateObject, "publication name ", Quoted(name),
                   " used more than once");
    }
    if (written.kind == Kind::kDropPublications) {
      if (std::erase(names, name) > 0) continue;
      return Error(sqlstate::kInvalidObjectDefinition, "publication ", Quoted(name),
                   " is not in subscription ", Quoted(written.name));
    }
    if (std::ranges::count(names, name) > 0) {
      return Error(sqlstate::kDuplicateObject, "publication ", Quoted(name),
                   " is already in subscription ", Quoted(written.name));
    }
    names.push_back(name);
  }
  if (!names.empty()) return absl::OkStatus();
  return Error(sqlstate::kInvalidObjectDefinition,
               "cannot drop all the publications from a subscription");
}

absl::Status SetSubscriptionOptions(const ChangeSubscription& written, Subscription* subscription) {
  subscription->connection = written.connection.value_or(subscription->connection);
  subscription->slot = written.slot.value_or(subscription->slot);
  subscription->enabled = written.enabled.value_or(subscription->enabled);
  subscription->binary = written.binary.value_or(subscription->binary);
  subscription->disable_on_error =
      written.disable_on_error.value_or(subscription->disable_on_error);
  subscription->synchronous_commit =
      written.synchronous_commit.value_or(subscription->synchronous_commit);
  if (subscription->enabled && subscription->slot.empty()) {
    return Error(sqlstate::kNotInPrerequisiteState,
                 written.slot ? "cannot set slot_name = NONE for enabled subscription"
                              : "cannot enable subscription that does not have a slot name");
  }
  if (written.refreshes && written.kind != ChangeSubscription::Kind::kCreate &&
      !subscription->enabled) {
    return Error(sqlstate::kNotInPrerequisiteState,
                 written.kind == ChangeSubscription::Kind::kAlter
                     ? "ALTER SUBSCRIPTION ... REFRESH"
                     : "ALTER SUBSCRIPTION with refresh",
                 " is not allowed for disabled subscriptions");
  }
  return CheckSubscribedSlotName(subscription->slot);
}

}  // namespace

absl::Status CheckSubscriptionOwner(const Object& subscription, const Role& owner) {
  if (owner.attributes.superuser) return absl::OkStatus();
  return SqlError({.sqlstate = sqlstate::kInsufficientPrivilege,
                   .message = absl::StrCat("permission denied to change owner of subscription ",
                                           Quoted(subscription.name)),
                   .hint = "The owner of a subscription must be a superuser."});
}

absl::Status CheckNoSubscriptions(const Editor& editor, const Object& database) {
  if (std::ranges::count(AllSubscriptions(editor.catalog()), database.id, &Object::database) == 0)
    return absl::OkStatus();
  return Error(sqlstate::kObjectInUse, "database ", Quoted(database.name),
               " is being used by logical replication subscription");
}

absl::Status Apply(const ChangeSubscription& written, Editor* editor) {
  const Object* found = nullptr;
  if (written.kind == ChangeSubscription::Kind::kCreate) {
    RETURN_IF_ERROR(editor->rights().RequireSuperuser("create subscriptions"));
    RETURN_IF_ERROR(CheckNameFree(*editor, Object::Kind::kSubscription, "", written.name));
    editor->result().need.Add(runtime::feature::kSubscriptions);
    ASSIGN_OR_RETURN(found, editor->CreateObject(Object::Kind::kSubscription, "", written.name));
  } else {
    const absl::StatusOr<const Object*> named =
        ResolveUnqualified(*editor, syntax::ObjectKind::kSubscription, written.name);
    if (!named.ok()) return editor->SkipIf(written.if_exists, named.status());
    found = *named;
    RETURN_IF_ERROR(editor->rights().RequireOwner(*found));
    RETURN_IF_ERROR(editor->rights().RequireSuperuser("change subscriptions"));
  }
  if (written.kind == ChangeSubscription::Kind::kDrop) {
    editor->Remove(found->id);
    return absl::OkStatus();
  }
  auto* const subscription = editor->Edit<Subscription>(found->id);
  RETURN_IF_ERROR(ChangeSubscribedPublications(written, subscription));
  return SetSubscriptionOptions(written, subscription);
}

}  // namespace sql::define

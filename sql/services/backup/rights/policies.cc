#include "sql/services/backup/rights/policies.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "sql/engine/catalog/objects/comments.h"
#include "sql/engine/catalog/oids.h"

namespace sql::backup {
namespace {

bool SameRule(const Policy& a, const Policy& b) {
  return a.command == b.command && a.permissive == b.permissive &&
         a.visible.tree == b.visible.tree && a.check.tree == b.check.tree;
}

// Returns an OID of the table's block that none of its parts has, or 0.
uint32_t FreePartOid(Table* table) {
  std::set<uint32_t> used;
  for (const uint32_t* oid : PartOids(table)) used.insert(*oid);
  for (const Index& index : table->indexes) used.insert(OidOf(*table, index));
  const uint32_t block = OidOfArrayType(*table);
  for (uint32_t oid = block + 1; oid < block + kOidsPerObject; ++oid) {
    if (!used.contains(oid)) return oid;
  }
  return 0;
}

class PolicyNarrower {
 public:
  PolicyNarrower(const PolicyLimit* limit, Table* table, Notes* notes)
      : limit_(*limit), table_(*table), notes_(*notes) {}

  void Narrow();

 private:
  // A policy of the newer table. Its roles have the new ids, and so have its trees if it fits.
  struct Newer {
    const Policy* original;
    Policy policy;
    bool fits = false;
    bool matched = false;
  };

  bool Fits(const Dependency& use) const;
  Newer Translate(const Policy& original) const;
  // Returns the roles for which the newer table has the same rule.
  std::set<ObjectId> Match(const Policy& policy);
  void NarrowRoles(Policy* policy);
  // Returns whether the table now has the policy.
  bool Adopt(Newer newer);
  void Note(const char* verb, const Policy& policy, const char* rest) {
    notes_.push_back(absl::StrCat(verb, " policy \"", policy.name, "\" on ",
                                  Mention(*limit_.draft, table_), rest));
  }

  const PolicyLimit& limit_;
  Table& table_;
  Notes& notes_;
  std::vector<Newer> newer_;
};

void PolicyNarrower::Narrow() {
  RowSecurity& security = table_.row_security;
  const RowSecurity& wanted = limit_.newer->row_security;
  for (const Policy& policy : wanted.policies) newer_.push_back(Translate(policy));
  const bool was_enabled = std::exchange(security.enabled, true);
  if (!was_enabled || (wanted.forced && !security.forced)) {
    notes_.push_back(absl::StrCat(Mention(*limit_.draft, table_), " has the row level security ",
                                  "that was ", was_enabled ? "forced" : "enabled", " since"));
  }
  security.forced = wanted.forced || (was_enabled && security.forced);
  if (!was_enabled) security.policies.clear();
  for (Policy& policy : security.policies) NarrowRoles(&policy);
  std::erase_if(security.policies, [](const Policy& policy) { return policy.roles.empty(); });
  bool closes = false;
  for (const Newer& newer : newer_) {
    const bool permissive = newer.policy.permissive;
    if (newer.matched || newer.policy.roles.empty()) continue;
    if (was_enabled && permissive) continue;
    if (!Adopt(newer) && !permissive) closes = true;
  }
  std::erase_if(security.policies, [&](const Policy& policy) {
    if (!closes || !policy.permissive) return false;
    Note("left out", policy, ", because a restrictive policy is missing");
    return true;
  });
  std::ranges::sort(security.policies, {}, &Policy::name);
  DropOrphanedComments(&table_);
}

bool PolicyNarrower::Fits(const Dependency& use) const {
  const bool is_own = use.object == limit_.newer->id;
  const Object* const used = is_own ? limit_.newer : limit_.now->Find(use.object);
  const Object* const present = limit_.draft->Find(limit_.ids->Map(use.object));
  if (used == nullptr || present == nullptr || present->database != table_.database) return false;
  const Table* const from = used->As<Table>();
  const Table* const to = present->As<Table>();
  return from == nullptr || std::ranges::all_of(use.columns, [&](ColumnId id) {
           const std::optional<size_t> before = from->FindColumn(id);
           const std::optional<size_t> after = to->FindColumn(id);
           if (!before || !after) return false;
           const Column& a = from->columns[*before];
           const Column& b = to->columns[*after];
           return (limit_.newer->id == limit_.old->id || a.name == b.name) &&
                  ReadsAlike(a.type, b.type);
         });
}

PolicyNarrower::Newer PolicyNarrower::Translate(const Policy& original) const {
  Table alone;
  Policy& policy = alone.row_security.policies.emplace_back(original);
  for (ObjectId& role : policy.roles) role = limit_.ids->Map(role);
  std::erase_if(policy.roles, [this](ObjectId role) {
    return role != ObjectId() && limit_.draft->Find(role) == nullptr;
  });
  const auto use_fits = [this](const Dependency& use) { return Fits(use); };
  const Catalog from(*limit_.now, {.database = limit_.newer->database});
  const Catalog to(*limit_.draft, {.database = table_.database});
  const bool fits = std::ranges::all_of(policy.visible.uses, use_fits) &&
                    std::ranges::all_of(policy.check.uses, use_fits) &&
                    limit_.ids->ApplyToTrees(from, to, &alone).ok();
  return {.original = &original, .policy = std::move(policy), .fits = fits};
}

std::set<ObjectId> PolicyNarrower::Match(const Policy& policy) {
  const std::vector<Policy>& olds = limit_.old->row_security.policies;
  const auto old = std::ranges::find(olds, policy.name, &Policy::name);
  // A policy whose functions were dropped with the table has no translation.
  const bool compares_originals = limit_.newer->id == limit_.old->id && old != olds.end();
  std::set<ObjectId> roles;
  for (Newer& newer : newer_) {
    if (!(newer.fits && SameRule(policy, newer.policy)) &&
        !(compares_originals && SameRule(*old, *newer.original)))
      continue;
    newer.matched = true;
    roles.insert(newer.policy.roles.begin(), newer.policy.roles.end());
  }
  return roles;
}

void PolicyNarrower::NarrowRoles(Policy* policy) {
  std::set<ObjectId> newer = Match(*policy);
  std::vector<ObjectId>& roles = policy->roles;
  const bool was_public = std::ranges::count(roles, ObjectId()) > 0;
  const bool is_public = newer.contains(ObjectId());
  if (!policy->permissive) {
    for (const ObjectId role : roles) newer.erase(role);
    if (was_public || newer.empty()) return;
    if (is_public) roles.clear();
    roles.insert(roles.end(), newer.begin(), is_public ? std::next(newer.begin()) : newer.end());
    Note("extended", *policy, " to the roles that it restricts now");
    return;
  }
  if (is_public) return;
  if (was_public) {
    roles.assign(newer.begin(), newer.end());
  } else if (std::erase_if(roles, [&newer](ObjectId role) { return !newer.contains(role); }) == 0) {
    return;
  }
  Note("left out", *policy,
       roles.empty() ? ", which was changed or dropped since" : " for the roles that lost it");
}

bool PolicyNarrower::Adopt(Newer newer) {
  std::vector<Policy>& policies = table_.row_security.policies;
  newer.policy.oid = FreePartOid(&table_);
  if (!newer.fits || newer.policy.oid == 0 ||
      std::ranges::count(policies, newer.policy.name, &Policy::name) > 0) {
    Note("left out the newer", newer.policy, ", which does not fit the old definition");
    return false;
  }
  Note("added the newer", newer.policy, "");
  policies.push_back(std::move(newer.policy));
  return true;
}

}  // namespace

void NarrowPolicies(const PolicyLimit& limit, Table* table, Notes* notes) {
  if (limit.newer->row_security.enabled) PolicyNarrower(&limit, table, notes).Narrow();
}

}  // namespace sql::backup

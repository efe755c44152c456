#include "sql/engine/catalog/objects/routine.h"

#include <algorithm>
#include <set>
#include <utility>

namespace sql {

bool IsPolymorphic(uint32_t type) {
  return type == pseudo_type::kAnyElement || type == pseudo_type::kAnyArray ||
         type == pseudo_type::kAnyNonArray || type == pseudo_type::kAnyEnum || IsAnyRange(type) ||
         IsAnyMultirange(type) || IsAnyCompatible(type);
}

bool IsAnyRange(uint32_t type) {
  return type == pseudo_type::kAnyRange || type == pseudo_type::kAnyCompatibleRange;
}

bool IsAnyMultirange(uint32_t type) {
  return type == pseudo_type::kAnyMultirange || type == pseudo_type::kAnyCompatibleMultirange;
}

bool IsAnyCompatible(uint32_t type) {
  return type == pseudo_type::kAnyCompatibleMultirange ||
         (type >= pseudo_type::kAnyCompatible && type <= pseudo_type::kAnyCompatibleRange);
}

DerivedList::~DerivedList() {
  for (const Item* item = first(); item != nullptr;) delete std::exchange(item, item->next);
}

bool DerivedList::AddBefore(const Item* seen, std::unique_ptr<Item> item) const {
  item->next = seen;
  const Item* const added = item.release();
  if (first_.compare_exchange_strong(seen, added, std::memory_order_acq_rel)) return true;
  delete added;
  return false;
}

std::vector<uint32_t> RoutineBody::InputTypes() const {
  std::vector<uint32_t> types;
  for (const Parameter& parameter : parameters) {
    if (parameter.is_input()) types.push_back(parameter.type);
  }
  return types;
}

std::vector<ObjectId> RoutineBody::SupportRoutines() const {
  std::set<ObjectId> ids;
  for (const Aggregate* const mode : {&aggregate, &moving})
    ids.insert({mode->transition.routine, mode->inverse.routine, mode->final.routine});
  ids.erase(ObjectId());
  return {ids.begin(), ids.end()};
}

bool RoutineBody::is_variadic() const {
  return std::ranges::count(parameters, Parameter::Mode::kVariadic, &Parameter::mode) > 0;
}

bool RoutineBody::is_range_constructor() const {
  return language == Language::kInternal &&
         (source.starts_with("range_constructor") || source.starts_with("multirange_constructor"));
}

std::vector<ObjectId> Routine::UsedObjects() const {
  std::set<ObjectId> ids(used_types.begin(), used_types.end());
  for (const ObjectId support : SupportRoutines()) ids.insert(support);
  ForEachDefinitionOfRoutine(*this, [&ids](const Definition& definition) {
    for (const Dependency& used : definition.uses) ids.insert(used.object);
  });
  return {ids.begin(), ids.end()};
}

}  // namespace sql

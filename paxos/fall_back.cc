#include "paxos/fall_back.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "storage/repair/generation_writer.h"
#include "storage/store/guards/generation.h"

namespace paxos {
namespace {

using storage::Damage;
using storage::GroupId;
using storage::KeyRange;
using storage::KeySet;
using storage::StoredGroup;

// The rows that each group has or claims in a store.
using HeldRows = std::map<GroupId, KeySet>;

absl::StatusOr<HeldRows> RowsHeldBy(const std::vector<StoredGroup>& stored) {
  HeldRows held;
  for (const StoredGroup& one : stored) {
    ASSIGN_OR_RETURN(held[one.group], KeysOf(one));
  }
  return held;
}

bool IsTouched(const Damage& damage, const std::vector<KeyRange>& stored) {
  return std::ranges::any_of(
      stored, [&damage](const KeyRange& keys) { return !storage::DamageIn(damage, keys).empty(); });
}

// Returns nullopt unless `from` has all of the group outside of `damage`.
absl::StatusOr<std::optional<SetAsideCopy>> ReadCopy(storage::Salvage* from, const Damage& damage,
                                                     GroupId id) {
  if (IsTouched(damage, {storage::OneStoredKey(storage::AppliedKey(id)),
                         storage::OneStoredKey(storage::GroupKey(id)), storage::StoredState(id)})) {
    return std::nullopt;
  }
  ASSIGN_OR_RETURN(const StoredGroup stored, ReadStoredGroup(from, id));
  if (stored.applied.empty() || stored.install) return std::nullopt;
  SetAsideCopy copy;
  copy.horizon = stored.horizon;
  ASSIGN_OR_RETURN(copy.state, DecodeAppliedState(stored.applied));
  if (!storage::CheckAllRows(damage, copy.state.keys).ok()) return std::nullopt;
  return copy;
}

bool LogContinues(const ReplicaCensus& census, GroupId id, Slot slot) {
  const auto found = census.replicas.find(id);
  if (found == census.replicas.end()) return false;
  const ReplicaCensus::Entry& replica = found->second;
  // A replica that joined and has had no snapshot never had state. The copy is its predecessor's.
  if (replica.founding == nullptr && replica.truncated_before <= Slot(1)) return false;
  return Next(slot) >= replica.truncated_before;
}

// `stored` is null if the store has no record of the group.
absl::StatusOr<bool> IsBetter(const SetAsideCopy& copy, const StoredGroup* stored,
                              const Damage& damage) {
  if (stored == nullptr || stored->applied.empty()) return true;
  if (stored->install) return false;  // A snapshot is complete, and about to be opened.
  ASSIGN_OR_RETURN(const AppliedState state, DecodeAppliedState(stored->applied));
  if (state.slot < copy.state.slot) return true;
  // A replay over a split or a merge would need rows that another group has changed since.
  return state.keys == copy.state.keys && !storage::CheckAllRows(damage, state.keys).ok();
}

// Whether the keys of `id` may belong to a group that has no record in the store and is about to
// replay its log from the start. That replay would write old rows over the copy.
bool AwaitsReplay(const ReplicaCensus& census, const HeldRows& held, GroupId id) {
  const auto replays = [&](const auto& one) {
    return census.HasWholeHistory(one.first) && one.second.founding->parent == GroupId() &&
           !held.contains(one.first);
  };
  auto ancestor = census.replicas.find(id);
  while (ancestor != census.replicas.end() && ancestor->second.founding != nullptr) {
    const GroupId parent = ancestor->second.founding->parent;
    if (parent == GroupId()) return replays(*ancestor);
    ancestor = census.replicas.find(parent);
  }
  return std::ranges::any_of(census.replicas, replays);
}

// Returns a copy that cannot be taken back along with the others. Of two that overlap, it is the
// older one.
std::optional<GroupId> FindMisfit(const SetAsideCopies& copies, const ReplicaCensus& census,
                                  HeldRows held) {
  for (const auto& [id, copy] : copies) held[id] = copy.state.keys;
  for (const auto& [id, copy] : copies) {
    if (AwaitsReplay(census, held, id)) return id;
    for (const auto& [other, rows] : held) {
      if (other == id || !rows.Overlaps(copy.state.keys)) continue;
      const auto rival = copies.find(other);
      const bool newer =
          rival != copies.end() && rival->second.state.timestamp < copy.state.timestamp;
      return newer ? other : id;
    }
  }
  return std::nullopt;
}

// The group counts as not installed, and claims `rows`.
void Mark(GroupId id, const KeySet& rows, storage::GenerationWriter* to) {
  to->Put(storage::GroupKey(id),
          storage::EncodeGroupRecord({.install = storage::InstallMark{0, rows, ""}}));
  to->Delete(storage::AppliedKey(id));
}

// The groups that have nothing but a rescue's mark, and that one of `copies` has yet to split off.
// The mark would keep the split from writing their first state.
std::vector<GroupId> MarkedBeforeBirth(const SetAsideCopies& copies, const ReplicaCensus& census,
                                       const std::vector<StoredGroup>& stored) {
  std::vector<GroupId> marked;
  for (const StoredGroup& one : stored) {
    if (!one.applied.empty() || !one.install || one.install->snapshot != 0) continue;
    const auto replica = census.replicas.find(one.group);
    if (replica == census.replicas.end() || replica->second.founding == nullptr) continue;
    const Founding& founding = *replica->second.founding;
    const auto parent = copies.find(founding.parent);
    if (parent != copies.end() && parent->second.state.slot < founding.parent_slot &&
        one.install->keys.empty() && !copies.contains(one.group)) {
      marked.push_back(one.group);
    }
  }
  return marked;
}

absl::Status WriteCopies(const SetAsideCopies& copies, const HeldRows& held,
                         const std::vector<GroupId>& unborn, storage::GenerationWriter* to) {
  Damage damage = to->recorded_damage();
  const auto erase = [&](const KeyRange& stored) {
    damage = storage::DamageOutside(damage, stored);
    return to->DeleteRange(stored);
  };
  for (const auto& [id, rows] : held) {
    if (!copies.contains(id)) continue;
    Mark(id, rows, to);
    for (const KeyRange& range : rows) RETURN_IF_ERROR(erase(storage::StoredData(range)));
  }
  // All claims change in one batch, so that no two of them ever overlap.
  for (const auto& [id, copy] : copies) Mark(id, copy.state.keys, to);
  for (const auto& [id, copy] : copies) {
    for (const KeyRange& stored : storage::StoredStateAndRows(id, copy.state.keys)) {
      RETURN_IF_ERROR(erase(stored));
      RETURN_IF_ERROR(to->Copy(copy.files.get(), stored));
    }
  }
  for (const GroupId id : unborn) RETURN_IF_ERROR(erase(storage::StoredState(id)));
  // The copies take effect with this last batch.
  for (const GroupId id : unborn) to->Delete(storage::GroupKey(id));
  for (const auto& [id, copy] : copies) {
    to->Put(storage::GroupKey(id), storage::EncodeGroupRecord({copy.horizon, std::nullopt}));
    to->Put(storage::AppliedKey(id), EncodeAppliedState(copy.state));
  }
  return to->Finish(damage);
}

}  // namespace

absl::StatusOr<SetAsideCopies> FindSetAsideCopies(leveldb::Env* files, const std::string& directory,
                                                  const ReplicaCensus& census) {
  ASSIGN_OR_RETURN(const auto generations, storage::SetAsideGenerations(files, directory));
  SetAsideCopies copies;
  for (const std::string& generation : generations) {
    ASSIGN_OR_RETURN(const std::shared_ptr<storage::Salvage> from,
                     storage::Salvage::Open(files, generation, storage::Salvage::Logs::kPrefix));
    ASSIGN_OR_RETURN(const Damage damage, AllDamage(from.get(), generation == generations.front()));
    for (const auto& [id, replica] : census.replicas) {
      ASSIGN_OR_RETURN(std::optional<SetAsideCopy> copy, ReadCopy(from.get(), damage, id));
      if (!copy || !LogContinues(census, id, copy->state.slot)) continue;
      if (copies.contains(id) && copy->state.slot < copies.at(id).state.slot) continue;
      copy->generation = generation;
      copy->files = from;
      copies[id] = *std::move(copy);
    }
  }
  return copies;
}

absl::StatusOr<SetAsideCopies> ChooseCopies(SetAsideCopies copies, const ReplicaCensus& census,
                                            const std::vector<StoredGroup>& stored,
                                            const Damage& damage) {
  SetAsideCopies chosen;
  for (auto& [id, copy] : copies) {
    const auto there = std::ranges::find(stored, id, &StoredGroup::group);
    ASSIGN_OR_RETURN(const bool better,
                     IsBetter(copy, there == stored.end() ? nullptr : &*there, damage));
    if (better && LogContinues(census, id, copy.state.slot)) chosen.emplace(id, std::move(copy));
  }
  ASSIGN_OR_RETURN(const HeldRows held, RowsHeldBy(stored));
  while (const std::optional<GroupId> misfit = FindMisfit(chosen, census, held)) {
    chosen.erase(*misfit);
  }
  return chosen;
}

absl::StatusOr<TakenBack> TakeBack(leveldb::Env* files, const storage::StoreOptions& options,
                                   const ReplicaCensus& census, SetAsideCopies copies) {
  ASSIGN_OR_RETURN(const std::string newest, storage::NewestGeneration(files, options.directory));
  ASSIGN_OR_RETURN(auto to, storage::GenerationWriter::Open(files, newest, options));
  ASSIGN_OR_RETURN(const std::vector<StoredGroup> stored, to.Groups());
  ASSIGN_OR_RETURN(copies, ChooseCopies(std::move(copies), census, stored, to.recorded_damage()));
  ASSIGN_OR_RETURN(const HeldRows held, RowsHeldBy(stored));
  const std::vector<GroupId> unborn = MarkedBeforeBirth(copies, census, stored);
  if (!copies.empty()) RETURN_IF_ERROR(WriteCopies(copies, held, unborn, &to));
  TakenBack taken;
  for (const auto& [id, copy] : copies) taken[id] = copy.generation;
  return taken;
}

absl::StatusOr<TakenBack> FallBack(leveldb::Env* files, const storage::StoreOptions& options,
                                   const ReplicaCensus& census) {
  ASSIGN_OR_RETURN(const std::string newest, storage::NewestGeneration(files, options.directory));
  ASSIGN_OR_RETURN(const bool set_aside, storage::IsSetAside(files, newest));
  if (set_aside) return absl::DataLossError(absl::StrCat(newest, " is set aside as damaged"));
  ASSIGN_OR_RETURN(SetAsideCopies copies, FindSetAsideCopies(files, options.directory, census));
  if (copies.empty()) return TakenBack();
  RETURN_IF_ERROR(storage::CheckWriteAheadLogs(files, newest));
  return TakeBack(files, options, census, std::move(copies));
}

}  // namespace paxos

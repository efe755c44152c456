#include "cluster/recovery/survivor.h"

#include <algorithm>
#include <variant>

#include "absl/strings/str_cat.h"
#include "paxos/fall_back.h"
#include "paxos/records.h"
#include "runtime/base/status_macros.h"
#include "runtime/world/world.h"
#include "storage/repair/verify.h"
#include "storage/store/database.h"
#include "storage/store/guards/generation.h"
#include "storage/store/read_errors.h"
#include "txn/kernel/stamp.h"

namespace cluster {

using runtime::Task;
using runtime::Timestamp;
using storage::GroupId;
using storage::Slot;

namespace {

constexpr size_t kLogPageBytes = 4 << 20;
constexpr size_t kRecentOutcomes = 1024;

Slot SlotAfter(Slot slot) { return Slot(slot.value() + 1); }

// A repair without consent gives nothing up, and copies what is intact.
absl::Status NeedsRepair(const absl::Status& error) {
  if (!absl::IsDataLoss(error)) return error;
  return absl::DataLossError(absl::StrCat(error.message(), "; run isochron repair first"));
}

// PX-PASSING: a replica that reads well in a generation that was set aside has survived too.
absl::StatusOr<paxos::TakenBack> TakeBack(leveldb::Env* files, const std::string& directory,
                                          const std::vector<storage::RecoveredGroup>& in_log) {
  ASSIGN_OR_RETURN(const auto set_aside, storage::SetAsideGenerations(files, directory));
  if (set_aside.empty()) return paxos::TakenBack();
  RETURN_IF_ERROR(storage::ProbeDisk(files, directory));
  paxos::ReplicaCensus census;
  for (const storage::RecoveredGroup& found : in_log) RETURN_IF_ERROR(census.Add(found));
  absl::StatusOr<paxos::TakenBack> taken = paxos::FallBack(files, {.directory = directory}, census);
  RETURN_IF_ERROR(NeedsRepair(taken.status()));
  return taken;
}

// Whether every outcome in `command` agrees with `state`. A disagreement means that an earlier
// entry was accepted here but never chosen. ShardState would abort the process on it.
absl::StatusOr<bool> OutcomesFit(const txn::ShardCommand& command, txn::ShardState* state) {
  for (const auto& [id, outcome, early] : OutcomesIn(command)) {
    if (const auto at = state->prepared().find(id); at != state->prepared().end()) {
      if (outcome.committed && *outcome.committed < at->second->timestamp) return false;
      continue;
    }
    ASSIGN_OR_RETURN(const std::optional<txn::Outcome> known, state->OutcomeOf(id));
    if (known && known->committed != outcome.committed) return false;
    if (!known && outcome.committed && !state->outcomes().TooOld(id)) return false;
  }
  return true;
}

// A merged shard still has its rows, but the neighbour that took them must rank higher.
SurvivingReplica::Extent OwnExtent(const SurvivingReplica& replica) {
  const txn::ShardDescriptor& shard = replica.state->descriptor();
  const uint64_t generation = shard.generation - (shard.keys.empty() ? 1 : 0);
  return {{replica.state->rows(), generation}, replica.through};
}

}  // namespace

std::vector<txn::Resolve> OutcomesIn(const txn::ShardCommand& command) {
  if (const auto* const one = std::get_if<txn::Resolve>(&command)) return {*one};
  if (const auto* const one = std::get_if<txn::Decide>(&command)) return {{one->id, one->outcome}};
  const auto* const batch = std::get_if<txn::OutcomeBatch>(&command);
  if (batch == nullptr) return {};
  std::vector<txn::Resolve> outcomes = batch->resolves;
  for (const txn::Decide& one : batch->decides) outcomes.push_back({one.id, one.outcome});
  return outcomes;
}

Task<absl::Status> Survivor::Open(runtime::World* world, std::shared_ptr<const DataDirectory> data,
                                  int loop) {
  leveldb::Env* const files = &world->files();
  data_ = std::move(data);
  const std::string path = FolderOfLoop(data_->path(), loop);
  CO_ASSIGN_OR_RETURN(std::string log, storage::NewestGeneration(files, path + "/log"));
  CO_ASSIGN_OR_RETURN(log_, co_await storage::LogStore::Open(world, std::move(log), {}));
  std::vector<storage::RecoveredGroup> in_log = log_->TakeRecovered();
  CO_ASSIGN_OR_RETURN(taken_back_, TakeBack(files, path + "/store", in_log));
  CO_ASSIGN_OR_RETURN(set_aside_, storage::SetAsideGenerations(files, path + "/store"));
  auto opened = co_await storage::Store::Open(world, {.directory = path + "/store"});
  CO_RETURN_IF_ERROR(NeedsRepair(opened.status()));
  store_ = *std::move(opened);
  CO_RETURN_IF_ERROR(FindDamage());
  CO_ASSIGN_OR_RETURN(const std::vector<storage::StoredGroup> stored, co_await store_->Groups());
  if (!data_->known().shards().empty()) last_group_ = data_->known().shards().rbegin()->first;
  for (storage::RecoveredGroup& group : in_log) {
    if (group.group == paxos::kGivenVotes) continue;
    last_group_ = std::max(last_group_, group.group);
    const auto at = std::ranges::find(stored, group.group, &storage::StoredGroup::group);
    CO_RETURN_IF_ERROR(co_await AddReplica(std::move(group), at == stored.end() ? nullptr : &*at));
  }
  co_return absl::OkStatus();
}

absl::Status Survivor::FindDamage() {
  ASSIGN_OR_RETURN(const std::shared_ptr<storage::Database> database, store_->database());
  ASSIGN_OR_RETURN(const auto parts, storage::ListFileParts(database.get(), {}));
  for (const storage::FilePart& part : parts) {
    if (part.is_table) {
      ASSIGN_OR_RETURN(const storage::Verified table,
                       storage::VerifyFilePart(database.get(), part));
      RETURN_IF_ERROR(NeedsRepair(table.fault));
    } else {
      RETURN_IF_ERROR(storage::InspectRowFile(database.get(), part.number, part.keys).status());
    }
  }
  if (const auto known = database->damage().current())
    damaged_ = storage::DamagedRows(known->All());
  return absl::OkStatus();
}

Task<void> Survivor::Close() {
  replicas_.clear();
  if (store_ != nullptr) co_await store_->Close();
  if (log_ != nullptr) co_await log_->Close();
}

Task<absl::Status> Survivor::AddReplica(storage::RecoveredGroup log,
                                        const storage::StoredGroup* stored) {
  CO_ASSIGN_OR_RETURN(const paxos::GroupMeta meta, paxos::DecodeGroupMeta(log.meta));
  if (meta.hard_state.witness) {
    witnessed_[log.group] = log.last;
    co_return absl::OkStatus();
  }
  if (meta.ended || (stored != nullptr && stored->install)) co_return absl::OkStatus();
  paxos::AppliedState applied;
  txn::ShardDescriptor founding;
  if (stored != nullptr && !stored->applied.empty()) {
    CO_ASSIGN_OR_RETURN(applied, paxos::DecodeAppliedState(stored->applied));
    if (applied.witness) co_return absl::OkStatus();  // An earlier replica has left it.
  } else if (meta.founding != nullptr && data_->founded().contains(log.group) &&
             log.truncated_before <= Slot(1)) {
    founding = data_->founded().at(log.group).shard.descriptor;
  } else {
    co_return absl::OkStatus();
  }
  SurvivingReplica replica{
      .node = this,
      .group = log.group,
      .members = meta.hard_state.configuration,
      .first = std::max(log.first, Slot(1)),
      .last = applied.slot,
      .through = applied.timestamp,
      .extents = {},
      .prepared = {},
      .state = std::make_unique<txn::ShardState>(log.group, founding, kRecentOutcomes)};
  CO_RETURN_IF_ERROR(replica.state->Restore(store_.get()));
  replica.prepared = replica.state->prepared();
  CO_RETURN_IF_ERROR(co_await ReadLog(
      log.group, SlotAfter(applied.slot), log.last,
      [this, &replica](const paxos::AcceptedEntry& entry) { return Replay(entry, &replica); }));
  replica.extents.push_back(OwnExtent(replica));
  replicas_.push_back(std::move(replica));
  co_return absl::OkStatus();
}

Task<absl::Status> Survivor::ContinueFrom(Survivor* other) {
  for (SurvivingReplica& replica : replicas_) {
    const bool of_witness = other->witnessed_.contains(replica.group);
    const std::optional<Slot> last =
        of_witness ? other->witnessed_.at(replica.group) : other->LastOfDamaged(replica.group);
    if (!last || other == this) continue;
    replica.extents.pop_back();
    CO_RETURN_IF_ERROR(co_await Borrow(other, *last, &replica));
    if (of_witness && replica.last >= *last) ++replica.witnesses;
    replica.extents.push_back(OwnExtent(replica));
  }
  co_return absl::OkStatus();
}

std::optional<Slot> Survivor::LastOfDamaged(GroupId group) const {
  const auto replica = std::ranges::find(replicas_, group, &SurvivingReplica::group);
  if (replica == replicas_.end() || !damaged_.Overlaps(replica->state->rows())) return std::nullopt;
  return Slot(replica->last.value() - replica->borrowed.size());
}

Task<absl::Status> Survivor::Borrow(Survivor* lender, Slot last, SurvivingReplica* replica) {
  const auto visit = [this, replica](const paxos::AcceptedEntry& one) -> absl::StatusOr<bool> {
    // If the logs differ in the replica's last slot, they do not continue each other.
    if (one.slot == replica->last) return one.entry.timestamp == replica->through;
    ASSIGN_OR_RETURN(const bool continues, Replay(one, replica));
    if (continues) replica->borrowed.push_back(one);
    return continues;
  };
  co_return co_await lender->ReadLog(replica->group, std::max(replica->last, Slot(1)), last, visit);
}

Task<absl::Status> Survivor::ReadLog(GroupId group, Slot first, Slot last, EntryVisitor visit) {
  while (first <= last) {
    CO_ASSIGN_OR_RETURN(const std::vector<storage::LogEntry> page,
                        co_await log_->Read(group, first, SlotAfter(last), kLogPageBytes));
    if (page.empty()) break;
    for (const storage::LogEntry& one : page) {
      CO_ASSIGN_OR_RETURN(const paxos::AcceptedEntry entry,
                          paxos::DecodeLogEntry(one.slot, one.bytes));
      CO_ASSIGN_OR_RETURN(const bool more, visit(entry));
      if (!more) co_return absl::OkStatus();
    }
    first = SlotAfter(page.back().slot);
  }
  co_return absl::OkStatus();
}

absl::StatusOr<bool> Survivor::Replay(const paxos::AcceptedEntry& accepted,
                                      SurvivingReplica* replica) {
  const Timestamp t = accepted.entry.timestamp;
  // PX-MONOTONE: a timestamp that goes back is a leftover of an earlier leader.
  if (accepted.slot != SlotAfter(replica->last) || t <= replica->through) return false;
  if (accepted.entry.kind == paxos::EntryKind::kCommand) {
    txn::ShardState& state = *replica->state;
    ASSIGN_OR_RETURN(txn::ShardCommand command, txn::DecodeCommand(*accepted.entry.command));
    ASSIGN_OR_RETURN(const bool fits, OutcomesFit(command, &state));
    if (!fits) return false;
    storage::ApplyBatch discarded(store_->epoch());
    RETURN_IF_ERROR(state.Apply(std::move(command), t, &discarded).status());
    state.EndBatch();
    if (const std::optional<paxos::Birth> child = state.TakeBirth()) {
      replica->extents.push_back({{child->keys, state.descriptor().generation}, t});
    }
    for (const txn::ShardChange& change : state.Written()) NoteChange(change, replica);
  }
  replica->last = accepted.slot;
  replica->through = t;
  return true;
}

void Survivor::NoteChange(const txn::ShardChange& change, SurvivingReplica* replica) {
  if (const auto* const prepared = std::get_if<txn::BecamePrepared>(&change)) {
    replica->prepared.emplace(prepared->transaction->id, prepared->transaction);
  } else if (const auto* const deleted = std::get_if<txn::RangeDeleted>(&change)) {
    deleted_.push_back(*deleted);
  } else if (const auto* const ended = std::get_if<txn::Ended>(&change)) {
    // The replay discards installed parts, so AddPrepared() must add them.
    if (ended->installing != nullptr) {
      replica->prepared[ended->id] = ended->installing;
      return;
    }
    const auto whole = replica->prepared.extract(ended->id);
    if (!ended->outcome.committed || ended->written == nullptr) return;
    AddWrites(whole ? whole.mapped()->writes : *ended->written, *ended->outcome.committed);
  }
}

absl::Status Survivor::AddPrepared(const SurvivingReplica& replica,
                                   const txn::PreparedTransaction& prepared, Timestamp committed) {
  ASSIGN_OR_RETURN(storage::View view, store_->NewView(replica.group));
  ASSIGN_OR_RETURN(const std::vector<txn::Write> staged,
                   replica.state->staging().ReadWrites(prepared.id, committed, &view));
  AddWrites(staged, committed);
  AddWrites(prepared.writes, committed);
  return absl::OkStatus();
}

void Survivor::AddWrites(const std::vector<txn::Write>& writes, Timestamp committed) {
  for (const txn::Write& write : writes) {
    std::optional<std::string>& value = replayed_[{write.key, committed}];
    value = write.value ? std::optional(txn::Stamped(*write.value, committed)) : std::nullopt;
  }
}

absl::StatusOr<storage::ScanResult> Survivor::Scan(GroupId group, storage::KeyRange range,
                                                   Timestamp at) {
  ASSIGN_OR_RETURN(storage::View view, store_->NewView(group));
  ASSIGN_OR_RETURN(storage::ScanResult page, view.Scan({.range = range, .at = at}));
  if (page.rest) range.end = page.rest->start;
  std::map<storage::Key, storage::Version> rows;
  for (storage::Row& row : page.rows) rows[row.key] = {row.timestamp, std::move(row.value)};
  for (auto version = replayed_.lower_bound({range.start, Timestamp::Min()});
       version != replayed_.end() && range.Contains(version->first.first); ++version) {
    const auto& [key, timestamp] = version->first;
    if (timestamp > at) continue;
    ASSIGN_OR_RETURN(const std::vector<storage::Version> stored, view.Versions(key, at, 1));
    if (stored.empty() || stored[0].timestamp <= timestamp) {
      rows[key] = {timestamp, version->second};
    }
  }
  for (const txn::RangeDeleted& deleted : deleted_) {
    if (deleted.at > at) continue;
    std::erase_if(rows, [&deleted](const auto& row) {
      return row.second.timestamp < deleted.at && deleted.keys.Contains(row.first);
    });
  }
  page.rows.clear();
  for (auto& [key, row] : rows) {
    if (row.value) page.rows.push_back({key, row.timestamp, *std::move(row.value)});
  }
  return page;
}

}  // namespace cluster

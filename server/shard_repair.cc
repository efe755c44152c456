#include "server/shard_repair.h"

#include <algorithm>
#include <set>
#include <utility>
#include <variant>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "paxos/store_rescue.h"
#include "runtime/base/status_macros.h"
#include "storage/store/stored_key.h"
#include "txn/shard/outcome_records.h"
#include "txn/shard/shard_records.h"
#include "txn/shard/vacant_state.h"

namespace server {
namespace {

// A transaction starts by its gateway's clock, which may be ahead of the shard's timestamps.
constexpr runtime::Duration kClockMargin = std::chrono::minutes(1);

// A summary of the commands that will be replayed from the log.
struct ReplayedCommands {
  void Add(const txn::Commit& commit) { AddWrites(commit.writes); }
  void Add(const txn::Prepare& prepare) {
    prepared.insert(prepare.id);
    AddWrites(prepare.writes);
  }
  void Add(const txn::Offer& offer) {
    prepared.insert(offer.id);
    reshapes = true;
  }
  void Add(const txn::Split&) { reshapes = true; }
  void Add(const txn::Divide&) { reshapes = true; }
  void Add(const txn::Merge&) { reshapes = true; }
  void Add(const txn::Decide& decide) { outcomes.emplace(decide.id, decide.outcome); }
  void Add(const txn::Resolve& resolve) { outcomes.emplace(resolve.id, resolve.outcome); }
  void Add(const txn::OutcomeBatch& batch) {
    for (const txn::Decide& one : batch.decides) Add(one);
    for (const txn::Resolve& one : batch.resolves) Add(one);
  }
  // The other commands are valid in any state.
  template <typename Command>
  void Add(const Command&) {}
  void AddWrites(const std::vector<txn::Write>& writes) {
    for (const txn::Write& write : writes) written.insert(write.key);
  }

  std::set<txn::TransactionId> prepared;
  std::map<txn::TransactionId, txn::Outcome> outcomes;
  std::set<storage::Key> written;
  bool reshapes = false;
};

class ShardRepairPlanner {
 public:
  ShardRepairPlanner(const StrandedReplica* replica, storage::Salvage* from)
      : replica_(*replica), group_(replica->group), from_(*from) {}

  absl::StatusOr<ShardRepair> Run() {
    ASSIGN_OR_RETURN(const storage::StoredGroup stored, paxos::ReadStoredGroup(&from_, group_));
    RETURN_IF_ERROR(PlaceInLog(stored));
    RETURN_IF_ERROR(ChooseRange());
    RETURN_IF_ERROR(CoverOutcomePages());
    RETURN_IF_ERROR(from_.ForEach(
        storage::StoredState(group_, txn::PreparedKeys()),
        [this](const std::string& key, absl::string_view value) { return Review(key, value); }));
    RETURN_IF_ERROR(RestorePrepared());
    RETURN_IF_ERROR(AddMissingOutcomes());
    RETURN_IF_ERROR(CountDamagedStagings());
    // A prepare may be gone from both the store and the log, and its commit may still arrive. All
    // prepares were below the end of the last lease.
    meta_.repaired_through =
        std::max(applied_.timestamp, replica_.hard_state.vote.expiry) + kClockMargin;
    plan_.rows = applied_.keys;
    plan_.changes[storage::StateKey(group_, txn::kShardMetaKey)] = txn::EncodeShardMeta(meta_);
    // TX-JOURNAL: the store may have rows of lost entries, which no replay will list.
    plan_.changes[storage::StateKey(group_, txn::kJournalHeadKey)] = std::nullopt;
    plan_.changes[storage::AppliedKey(group_)] = paxos::EncodeAppliedState(applied_);
    plan_.changes[storage::GroupKey(group_)] =
        storage::EncodeGroupRecord({stored.horizon, std::nullopt});
    return std::move(plan_);
  }

 private:
  // Chooses the slot from which the replica resumes.
  absl::Status PlaceInLog(const storage::StoredGroup& stored) {
    if (!stored.applied.empty()) {
      ASSIGN_OR_RETURN(applied_, paxos::DecodeAppliedState(stored.applied));
    }
    const paxos::Slot before_log(std::max<uint64_t>(replica_.truncated_before.value(), 1) - 1);
    if (stored.applied.empty() || applied_.slot < before_log) {
      // If the record itself is lost, the rows may well be up to date.
      const storage::KeyRange record = storage::OneStoredKey(storage::AppliedKey(group_));
      if (storage::DamageIn(from_.damage(), record).empty()) {
        plan_.lost_entries = before_log.value() - applied_.slot.value();
      }
      applied_.slot = before_log;
      applied_.configuration = replica_.hard_state.configuration;
      applied_.configuration_slot = std::min(replica_.hard_state.configuration_slot, before_log);
      applied_.timestamp = replica_.log.empty()
                               ? std::max(applied_.timestamp, replica_.hard_state.vote.expiry)
                               : replica_.log.front().entry.timestamp - runtime::Duration(1);
    }
    for (const paxos::AcceptedEntry& one : replica_.log) {
      if (one.slot <= applied_.slot || one.entry.kind != paxos::EntryKind::kCommand) continue;
      ASSIGN_OR_RETURN(const txn::ShardCommand command, txn::DecodeCommand(*one.entry.command));
      std::visit([this](const auto& each) { replayed_.Add(each); }, command);
    }
    return absl::OkStatus();
  }

  absl::Status ChooseRange() {
    ASSIGN_OR_RETURN(const auto bytes, from_.Find(storage::StateKey(group_, txn::kShardMetaKey)));
    if (bytes) {
      ASSIGN_OR_RETURN(meta_, txn::DecodeShardMeta(*bytes));
    }
    const bool missed_change =
        replica_.known.generation > meta_.descriptor.generation && !replayed_.reshapes;
    if (!bytes || missed_change) meta_.descriptor = replica_.known;
    if (meta_.descriptor.generation == 0) {
      return absl::DataLossError(
          absl::StrCat("no file says which keys belong to shard ", group_.value()));
    }
    applied_.keys = meta_.descriptor.keys;
    return absl::OkStatus();
  }

  // Keeps a prepared transaction unless it has ended, or the log prepares it again.
  absl::Status Review(const std::string& key, absl::string_view value) {
    ASSIGN_OR_RETURN(const txn::PreparedTransaction prepared, txn::DecodePrepared(value));
    ASSIGN_OR_RETURN(const bool ended, HasOutcome(prepared.id));
    const bool overwritten = std::ranges::any_of(prepared.writes, [&](const txn::Write& one) {
      return replayed_.written.contains(one.key);
    });
    if ((ended && !prepared.committed) || replayed_.prepared.contains(prepared.id)) {
      plan_.changes[key] = std::nullopt;
    } else if (overwritten && !replayed_.outcomes.contains(prepared.id)) {
      plan_.changes[key] = std::nullopt;
      ++plan_.lost_transactions;
    } else {
      replayed_.prepared.insert(prepared.id);
    }
    return absl::OkStatus();
  }

  // Takes lost prepare records from the applied part of the log: their outcomes may still arrive.
  absl::Status RestorePrepared() {
    ReplayedCommands later;
    for (size_t i = replica_.log.size(); i-- > 0;) {
      const paxos::AcceptedEntry& one = replica_.log[i];
      if (one.slot > applied_.slot || one.entry.kind != paxos::EntryKind::kCommand) continue;
      ASSIGN_OR_RETURN(const txn::ShardCommand command, txn::DecodeCommand(*one.entry.command));
      const auto* const prepare = std::get_if<txn::Prepare>(&command);
      if (prepare != nullptr && !later.outcomes.contains(prepare->id)) {
        RETURN_IF_ERROR(Restore(*prepare, one.entry.timestamp));
      }
      std::visit([&later](const auto& each) { later.Add(each); }, command);
    }
    return absl::OkStatus();
  }

  absl::Status Restore(const txn::Prepare& prepare, runtime::Timestamp at) {
    const std::string key = storage::StateKey(group_, txn::PreparedKey(prepare.id));
    const bool lost = !replayed_.prepared.contains(prepare.id) && !plan_.changes.contains(key) &&
                      !storage::DamageIn(from_.damage(), storage::OneStoredKey(key)).empty();
    if (!lost || at > prepare.valid_through) return absl::OkStatus();
    txn::PreparedTransaction prepared;
    prepared.id = prepare.id;
    prepared.age = prepare.age;
    prepared.coordinator = prepare.coordinator;
    prepared.participants = prepare.participants;
    prepared.timestamp = at;
    prepared.locks = prepare.locks;
    prepared.parts = prepare.parts;
    prepared.valid_through = prepare.valid_through;
    for (const txn::Write& write : prepare.writes) {
      if (applied_.keys.Contains(write.key)) prepared.writes.push_back(write);
    }
    const std::string value = txn::EncodePrepared(prepared);
    plan_.changes[key] = value;
    return Review(key, value);
  }

  // A shard must never receive a commit for a transaction that it has no record of (TX-2PC).
  absl::Status AddMissingOutcomes() {
    for (const auto& [id, outcome] : replayed_.outcomes) {
      if (!outcome.committed || replayed_.prepared.contains(id)) continue;
      meta_.marks.newest = std::max(meta_.marks.newest, id);
      ASSIGN_OR_RETURN(const bool known, HasOutcome(id));
      if (known) continue;
      plan_.changes[StoredOutcomeKey(id)] = txn::EncodeOutcome(outcome);
      ++plan_.lost_transactions;
    }
    return absl::OkStatus();
  }

  // The staged parts of one transaction lie between two vacant ranges.
  absl::Status CountDamagedStagings() {
    ASSIGN_OR_RETURN(const auto vacant, txn::FindVacantState(&from_, group_));
    for (size_t i = 1; i < vacant.size(); ++i) {
      const storage::KeyRange parts{vacant[i - 1].end, vacant[i].start};
      if (!storage::DamageIn(from_.damage(), parts).empty()) ++plan_.damaged_stagings;
    }
    return absl::OkStatus();
  }

  // New pages of outcomes must begin above the stored ones, even if the shard's record is lost.
  absl::Status CoverOutcomePages() {
    const auto cover = [this](const std::string& stored, absl::string_view) -> absl::Status {
      ASSIGN_OR_RETURN(const storage::Key key, storage::KeyOfStateKey(stored));
      ASSIGN_OR_RETURN(meta_.marks.newest, txn::IdOfKey(key));
      return absl::OkStatus();
    };
    return from_.ForEach(StoredPagesFrom(meta_.marks.newest), cover);
  }

  absl::StatusOr<bool> HasOutcome(const txn::TransactionId& id) {
    ASSIGN_OR_RETURN(const auto own_record, from_.Find(StoredOutcomeKey(id)));
    if (own_record) return true;
    if (id < meta_.marks.swept_before) return false;
    std::optional<std::string> page;
    const absl::Status read =
        from_.ForEach(StoredPagesFrom(id), [&page](const std::string&, absl::string_view value) {
          page = std::string(value);
          return absl::CancelledError("only the first page is needed");
        });
    if (!page) {
      RETURN_IF_ERROR(read);
      return false;
    }
    ASSIGN_OR_RETURN(const std::optional<txn::Outcome> outcome, txn::FindInPage(*page, id));
    return outcome.has_value();
  }

  storage::KeyRange StoredPagesFrom(const txn::TransactionId& id) const {
    return storage::StoredState(group_, txn::OutcomePageKeys(id));
  }

  std::string StoredOutcomeKey(const txn::TransactionId& id) const {
    return storage::StateKey(group_, txn::OutcomeKey(id));
  }

  const StrandedReplica& replica_;
  const storage::GroupId group_;
  storage::Salvage& from_;
  paxos::AppliedState applied_;
  txn::ShardMeta meta_;
  ReplayedCommands replayed_;
  ShardRepair plan_;
};

}  // namespace

absl::StatusOr<ShardRepair> PlanShardRepair(const StrandedReplica& replica,
                                            storage::Salvage* from) {
  return ShardRepairPlanner(&replica, from).Run();
}

}  // namespace server

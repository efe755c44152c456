#include "paxos/group.h"

#include <algorithm>
#include <sstream>
#include <tuple>
#include <utility>

#include "paxos/catch_up.h"
#include "paxos/errors.h"
#include "paxos/features.h"
#include "paxos/instruments.h"
#include "runtime/base/check.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/metrics/log.h"
#include "runtime/world/experiments.h"
#include "runtime/world/world.h"

namespace paxos {
namespace {

constexpr size_t kNodesMax = 4 * Configuration::kMembersMax;

// The limit on Replica::Tick() calls in one turn, when the kernel keeps asking for another.
constexpr int kTicksMax = 4;
// How long a node may lack its replica of a split's child, because its parent replica is behind.
constexpr Duration kBirthMax = std::chrono::seconds(10);

ReplicaOptions WithSelf(ReplicaOptions options, ReplicaId self) {
  options.self = self;
  options.asks_to_stand = true;
  return options;
}

Slot LastAccepted(const Recovered& recovered) {
  return recovered.accepted.empty() ? recovered.applied : recovered.accepted.back().slot;
}

std::string Text(Ballot ballot) {
  std::ostringstream text;
  text << ballot;
  return text.str();
}

}  // namespace

Group::Group(GroupHome* home, Start start, std::unique_ptr<StateMachine> machine)
    : home_(*home),
      id_(start.group),
      founding_(std::move(start.founding)),
      machine_(std::move(machine)),
      replica_(WithSelf(home->options().replica, start.recovered.hard_state.self), start.recovered,
               start.seed),
      scope_(runtime::Executor::Current()),
      applier_(home, id_,
               {.state = std::move(start.applied),
                .installed = start.recovered.installed,
                .founding = founding_,
                .self = start.recovered.hard_state.self,
                .witness = start.recovered.hard_state.witness},
               machine_.get(), this, &scope_),
      garbage_collector_(home, id_),
      log_meter_(home->options().log_retained_bytes, LastAccepted(start.recovered),
                 start.log_bytes),
      truncated_before_(start.recovered.truncated_before),
      begun_snapshot_(start.snapshot) {
  CHECK(replica_.installed() == applier_.installed());
  NoteMembers();
}

Group::~Group() = default;

void Group::Begin() {
  applier_.Begin();
  Changed();
}

runtime::Task<void> Group::End() {
  if (!std::exchange(ended_, true)) {
    if (std::exchange(serving_, false)) machine_->LeadershipLost(*lead_);
    if (std::exchange(lead_, std::nullopt)) home_.instruments().leaders.Add(-1);
    AbandonOutcomes(Slot(~uint64_t{0}), "the replica has ended");
    changed_.Raise();
  }
  (co_await garbage_collector_.Stop()).IgnoreError();
  co_await scope_.Close();
}

MonotonicTime Group::In(Duration length) const {
  return runtime::Executor::Current().Now() + length;
}

// --- Events ---

void Group::Receive(runtime::NodeId sender, const Message& message, const Moment& moment) {
  if (ended_) return;
  NoteNode(message.from, sender);
  absent_.erase(message.from);
  const auto* const release = std::get_if<Release>(&message.body);
  if (release != nullptr && !release->bequest.empty()) inherited_ = *release;
  replica_.Step(message, moment);
  Changed();
}

void Group::Saved(SaveId save, const Moment& moment) {
  if (ended_) return;
  while (!saves_.empty() && saves_.front().id <= save) {
    NoteTime(saves_.front().last, &ProposalTimes::saved);
    saves_.pop_front();
  }
  replica_.Saved(save, moment);
  GiveToApply();
  Changed();
}

void Group::Drive(const Moment& moment) {
  if (ended_) return;
  if (serving_ && replica_.role() == Role::kAbdicating) {
    replica_.ShortenGuard(machine_->GuardNeeded(), moment);
  }
  HandOut(replica_.TakeReady(moment));
  for (int i = 0; i < kTicksMax && replica_.wake() <= moment.monotonic; ++i) {
    replica_.Tick(moment);
    HandOut(replica_.TakeReady(moment));
  }
  WatchLead();
  changed_.Raise();
  const bool gone = replica_.role() == Role::kRemoved || (current() && machine_->IsOver());
  if (gone && !std::exchange(erased_, true)) home_.Erase(id_);
}

void Group::NoteMembers() {
  nodes_noted_ = replica_.hard_state().configuration_slot;
  for (const Member& member : replica_.configuration().members()) {
    NoteNode(member.replica, member.node);
  }
  std::erase_if(absent_, [this](const auto& one) {
    return replica_.configuration().Find(one.first) == nullptr;
  });
}

void Group::NoteAbsent(ReplicaId replica, runtime::NodeId node) {
  const Member* const member = replica_.configuration().Find(replica);
  if (member != nullptr && member->node == node) absent_.emplace(replica, home_.Now().monotonic);
}

void Group::NoteNode(ReplicaId replica, runtime::NodeId node) {
  if (!nodes_.emplace(replica, node).second) return;
  if (nodes_.size() <= kNodesMax) return;
  nodes_.erase(std::find_if(nodes_.begin(), nodes_.end(), [this](const auto& one) {
    return replica_.configuration().Find(one.first) == nullptr;
  }));
}

std::string Group::BequestFor(const Release& release) {
  if (serving_) return lead_ == release.released.ballot ? machine_->Bequeath() : "";
  // This leader hands over before it has served, so it passes on what it would have inherited.
  if (inherited_ && Next(inherited_->last_slot) == release.last_slot) return inherited_->bequest;
  return release.last_slot == Slot(1) && current() ? machine_->Bequeath() : "";
}

void Group::Send(Message message) {
  auto* const release = std::get_if<Release>(&message.body);
  if (release != nullptr && release->successor == message.to)
    release->bequest = BequestFor(*release);
  // The flag is set this late so that a reply which waited for the disk cannot undo KeepUp().
  if (auto* const accepted = std::get_if<Accepted>(&message.body)) {
    accepted->may_lag =
        MayLag() && home_.world().level().Allows(runtime::feature::kLaggingFollowers);
    lags_in_ = accepted->may_lag ? std::optional(accepted->ballot) : std::nullopt;
  }
  const auto node = nodes_.find(message.to);
  if (node != nodes_.end()) home_.Send(node->second, id_, message);
}

void Group::HandOut(Ready ready) {
  if (nodes_noted_ != replica_.hard_state().configuration_slot) NoteMembers();
  for (Message& message : ready.messages) Send(std::move(message));
  if (ready.save) {
    SaveUnderWay save{ready.save->id, std::nullopt};
    for (const AcceptedEntry& accepted : ready.save->entries) {
      save.first = std::min(save.first.value_or(accepted.slot), accepted.slot);
      save.last = std::max(save.last, accepted.slot);
      log_meter_.Wrote(accepted.slot, accepted.entry.bytes());
      const Entry& entry = accepted.entry;
      if (entry.kind != EntryKind::kCommand || !machine_->OnlyReadsAwait(*entry.command)) KeepUp();
    }
    saves_.push_back(save);
    home_.Save({id_, founding_, *std::move(ready.save)});
  }
  if (!ready.apply.empty()) {
    NoteTime(ready.apply.back().slot, &ProposalTimes::chosen);
    SettleOutcomes(Until::kChosen, ready.apply.back().slot, ready.apply);
    std::move(ready.apply.begin(), ready.apply.end(), std::back_inserter(chosen_));
  }
  GiveToApply();
  if (ready.fetch && !std::exchange(catching_up_, true)) scope_.Spawn(RunCatchUp(*ready.fetch));
}

void Group::GiveToApply() {
  Slot end = chosen_.empty() ? Slot() : Next(chosen_.back().slot);
  for (const SaveUnderWay& save : saves_) {
    if (save.first) end = std::min(end, *save.first);
  }
  std::vector<Chosen> durable;
  while (!chosen_.empty() && chosen_.front().slot < end) {
    durable.push_back(std::move(chosen_.front()));
    chosen_.pop_front();
  }
  applier_.Add(std::move(durable));
  if (ApplyAtOnce()) applier_.Hurry();
  if (applier_.lags() && !MayLag()) applier_.EndLag();
}

bool Group::ApplyAtOnce() {
  const ReplicaOptions& options = home_.options().replica;
  const LogWindow& window = replica_.window();
  return !slot_waiters_[Until::kApplied].empty() || (lead_ && !serving_) ||
         window.open_slots() > options.open_slots_max / 2 ||
         window.open_bytes() > options.open_bytes_max / 2;
}

void Group::WatchLead() {
  const std::optional<Ballot> now = replica_.leading_ballot();
  runtime::Log& log = home_.world().log();
  if (lead_ && now != lead_) {
    log.Write(runtime::Severity::kInfo, "paxos.lead_lost",
              {{"group", id_.value()}, {"ballot", Text(*lead_)}});
    home_.instruments().leads_lost.Add();
    home_.instruments().leaders.Add(-1);
    if (std::exchange(serving_, false)) machine_->LeadershipLost(*lead_);
    lead_.reset();
  }
  if (now && !lead_) {
    log.Write(runtime::Severity::kInfo, "paxos.lead_gained",
              {{"group", id_.value()}, {"ballot", Text(*now)}});
    home_.instruments().leads_gained.Add();
    home_.instruments().leaders.Add(1);
    lead_ = now;
    lead_after_ = replica_.chosen_through();
  }
  if (lead_ && !serving_ && applier_.current() && applier_.applied() >= lead_after_) {
    serving_ = true;
    machine_->LeadershipGained(*lead_);
    // Each leader fills a slot before it serves. If this leader's slot directly follows the
    // predecessor's last, no other leader has served since.
    const std::optional<Release> release = std::exchange(inherited_, std::nullopt);
    if (release && Next(release->last_slot) == lead_after_) machine_->Inherit(release->bequest);
  }
}

// --- Held proposals ---

void Group::HoldLast() {
  home_.world().experiments().Probe("paxos.proposal_held");
  replica_.HoldLast(In(Duration(0)));
}

void Group::SendHeld() {
  if (!ended_ && replica_.SendHeld()) Changed();
}

// --- Lagging (PX-LAG) ---

bool Group::MayLag() const {
  if (replica_.role() != Role::kFollower) return false;
  const MonotonicTime now = runtime::Now();
  return now >= keeps_up_until_ && home_.IsBusy(now);
}

void Group::KeepUp() {
  if (ended_ || lead_) return;
  keeps_up_until_ = In(home_.options().read_lasts);
  if (applier_.lags() || lags_in_) applier_.EndLag();
  if (!lags_in_) return;
  home_.world().experiments().Probe("paxos.lag_ended");
  replica_.EndLag(*lags_in_);
  lags_in_.reset();
  Changed();
}

// --- Applying ---

void Group::AppliedThrough(Slot slot, const std::vector<Chosen>& chosen) {
  replica_.Applied(slot);
  SettleOutcomes(Until::kApplied, slot, chosen);
  CameNearer();
}

void Group::CameNearer() {
  changed_.Raise();
  Changed();
}

void Group::StateLost() {
  home_.instruments().states_lost.Add();
  home_.world().log().Write(runtime::Severity::kWarning, "paxos.state_lost",
                            {{"group", id_.value()}, {"replica", replica_.self().value()}});
  chosen_.clear();
  replica_.Uninstalled(home_.Now());
  CameNearer();
}

void Group::CollectAgain() {
  // Collection stays stopped while the state is being removed or replaced.
  if (!ended_ && begun_snapshot_ == 0) garbage_collector_.Resume();
}

std::optional<storage::KeySet> Group::keys() const {
  if (ended_ || !applier_.installed()) return std::nullopt;
  return applier_.state().keys;
}

// --- Catching up ---

runtime::Task<void> Group::RunCatchUp(Fetch fetch) {
  co_await CatchUp(this, fetch.source);
  catching_up_ = false;
  replica_.FetchEnded();
  Changed();
}

bool Group::HasRoom() const {
  const ReplicaOptions& options = home_.options().replica;
  const LogWindow& window = replica_.window();
  const uint64_t unapplied = window.chosen_through().value() - window.base().value();
  return unapplied < options.open_slots_max && !window.IsFull(2 * options.open_bytes_max);
}

void Group::Learn(std::vector<AcceptedEntry> chosen) {
  home_.instruments().fetched.Add(static_cast<double>(chosen.size()));
  replica_.Learn(std::move(chosen), home_.Now());
  Changed();
}

std::vector<runtime::NodeId> Group::Teachers(ReplicaId first) const {
  std::vector<Member> others;
  for (const Member& member : replica_.configuration().members()) {
    if (member.replica != replica_.self()) others.push_back(member);
  }
  const auto order = [first](const Member& member) {
    return std::tuple(member.replica != first, !member.voter, member.replica);
  };
  std::sort(others.begin(), others.end(),
            [&](const Member& a, const Member& b) { return order(a) < order(b); });
  std::vector<runtime::NodeId> nodes;
  // Also try a source outside the known configuration: all known members may have been replaced.
  const auto heard = nodes_.find(first);
  if (heard != nodes_.end() && replica_.configuration().Find(first) == nullptr) {
    nodes.push_back(heard->second);
  }
  for (const Member& member : others) nodes.push_back(member.node);
  return nodes;
}

runtime::Task<absl::Status> Group::BeginInstall(uint64_t snapshot) {
  begun_snapshot_ = snapshot;
  if (replica_.installed()) {
    chosen_.clear();
    replica_.Uninstalled(home_.Now());
    Changed();
  }
  CO_RETURN_IF_ERROR(co_await garbage_collector_.Stop());
  co_return co_await applier_.Stop();
}

void Group::Installed(const AppliedState& state) {
  AppliedState reached = state;
  if (const LogWindow& window = replica_.window(); state.slot < window.base()) {
    // The kernel cannot go back. The applier finds the older state, and replays the log up to here.
    reached.slot = window.base();
    reached.timestamp = window.base_timestamp();
  }
  begun_snapshot_ = 0;
  home_.instruments().snapshots_installed.Add();
  home_.world().log().Write(runtime::Severity::kInfo, "paxos.snapshot_installed",
                            {{"group", id_.value()}, {"slot", reached.slot.value()}});
  AbandonOutcomes(reached.slot, "a snapshot went past it");
  replica_.Installed(reached.slot, reached.timestamp, state.configuration, state.configuration_slot,
                     home_.Now());
  applier_.Installed(reached);
  garbage_collector_.Resume();
  Changed();
}

// --- Garbage collection and log truncation ---

bool Group::MayHaveGarbage() const {
  return !ended_ && applier_.current() && garbage_collector_.HasWork(Horizon());
}

runtime::Task<absl::Status> Group::CollectGarbage() {
  if (ended_ || !applier_.current()) co_return absl::OkStatus();
  const AppliedState& state = applier_.state();
  co_return co_await garbage_collector_.Collect(Horizon(), state.timestamp, state.keys);
}

bool Group::MayFoldRows() const {
  return !ended_ && applier_.current() && !witness() && garbage_collector_.IsFoldDue();
}

runtime::Task<absl::Status> Group::FoldRows() {
  if (!MayFoldRows()) co_return absl::OkStatus();
  co_return co_await garbage_collector_.Fold(
      Horizon(), std::min(machine_->settled(), PaxosSafeTime()), applier_.state().keys);
}

std::optional<Slot> Group::CutPoint(std::optional<Slot> given) const {
  if (ended_ || !applier_.current()) return std::nullopt;
  const Slot checkpoint = applier_.checkpoint();
  const Slot needed = std::min(NeededAfter(), given.value_or(checkpoint));
  std::optional<Slot> aged = Next(std::min({aged_through_, checkpoint, needed}));
  if (*aged <= std::max(truncated_before_, Slot(1))) aged.reset();
  const HostOptions& options = home_.options();
  if (witness()) {
    return std::max(aged, log_meter_.CutPoint(checkpoint, needed, options.log_witness_bytes_max));
  }
  if (!given) return std::max(aged, log_meter_.CutPoint(checkpoint));
  return std::max(aged, log_meter_.CutPoint(checkpoint, *given, options.log_given_bytes_max));
}

bool Group::HasAgedLog(size_t bytes_min) const {
  return log_meter_.bytes() > bytes_min && held_earlier_ > aged_through_;
}

void Group::AgeLog(size_t bytes_min) {
  if (HasAgedLog(bytes_min)) aged_through_ = held_earlier_;
  if (std::exchange(held_earlier_, held_by_all_) < held_by_all_) log_meter_.EndMark();
}

bool Group::HasExpiredLog() const {
  return applied_earlier_ > aged_through_ && applied_earlier_ >= truncated_before_;
}

void Group::ExpireLog() {
  if (HasExpiredLog()) aged_through_ = applied_earlier_;
  if (std::exchange(applied_earlier_, applied()) < applied()) log_meter_.EndMark();
}

// A leader renews jointly only while every member has all chosen entries.
std::optional<Renewal> Group::RenewTogether(const JointRequest& request, const Moment& moment) {
  if (ended_) return std::nullopt;
  const std::optional<Renewal> renewal = replica_.RenewTogether(request, moment);
  if (renewal) held_by_all_ = renewal->chosen_through;
  return renewal;
}

bool Group::Extend(const Renewal& renewal, const JointRequest& request, const Moment& moment) {
  if (ended_ || !replica_.Extend(renewal, request, moment)) return false;
  held_by_all_ = renewal.chosen_through;
  return true;
}

void Group::Wake() {
  if (!ended_) Wake(In(Duration(0)));
}

void Group::Wake(MonotonicTime now) {
  if (ended_) return;
  home_.NoteUse(now);
  if (!replica_.Wake()) return;
  home_.world().experiments().Probe("paxos.leader_woken");
  Changed();
}

bool Group::rests() const { return !ended_ && home_.Rests(); }

bool Group::NeedsSavedRenewal() const { return !ended_ && replica_.NeedsSavedRenewal(home_.Now()); }

runtime::Task<absl::Status> Group::AwaitSavedRenewal() {
  if (ended_) co_return NoSuchGroup(id_);
  const MonotonicTime end = HandOverDeadline();
  for (Wake(); NeedsSavedRenewal(); Wake()) {
    if (In(Duration(0)) >= end) co_return NotNow(id_, "the lease is being renewed");
    CO_RETURN_IF_ERROR(co_await changed_.Wait(end));
  }
  co_return absl::OkStatus();
}

void Group::WasCut(Slot before) {
  truncated_before_ = std::max(truncated_before_, before);
  log_meter_.Cut(before);
  replica_.Truncated(Previous(truncated_before_));
}

// PX-WITNESS-LOG: after a crash, a full member knows only the slots in its store to be chosen. It
// may then have to fetch all others from the witness.
Slot Group::NeededAfter() const {
  return witness() ? std::min(applied(), replica_.acceptor().truncated_by_all()) : applied();
}

// --- Accessors ---

std::optional<runtime::NodeId> Group::leader_node() const {
  const Member* const leader = replica_.configuration().Find(replica_.leader_hint());
  if (leader != nullptr) return leader->node;
  // The leader may have joined in a configuration that this replica has not seen.
  const auto heard = nodes_.find(replica_.leader_hint());
  return heard == nodes_.end() ? std::nullopt : std::optional(heard->second);
}

bool Group::IsAbsent(ReplicaId replica) const {
  const auto reported = absent_.find(replica);
  if (reported == absent_.end()) return false;
  const bool from_split = founding_ != nullptr && founding_->parent != storage::GroupId() &&
                          founding_->configuration.Find(replica) != nullptr;
  return !from_split || home_.Now().monotonic >= reported->second + kBirthMax;
}

std::vector<runtime::NodeId> Group::absent() const {
  std::vector<runtime::NodeId> nodes;
  for (const Member& member : replica_.configuration().members()) {
    if (member.voter && IsAbsent(member.replica)) nodes.push_back(member.node);
  }
  return nodes;
}

bool Group::NeedsNoSnapshot(const Member& member) const {
  if (member.replica == replica_.self()) return true;
  const Peer* const peer = replica_.FindPeer(member.replica);
  return peer != nullptr && peer->has_state && Next(peer->durable_through) >= truncated_before_;
}

std::vector<runtime::NodeId> Group::outrun() const {
  const std::vector<Member>& members = replica_.configuration().members();
  std::optional<Slot> discarded;
  for (const Member& member : members) {
    const Peer* const peer = replica_.FindPeer(member.replica);
    if (member.has_rows() || peer == nullptr) continue;
    if (!discarded || peer->truncated_through < *discarded) discarded = peer->truncated_through;
  }
  std::vector<runtime::NodeId> nodes;
  if (!discarded) return nodes;
  for (const Member& member : members) {
    const Peer* const peer = replica_.FindPeer(member.replica);
    // Nothing is known of a member that has not reported to this leader.
    if (!member.may_lead() || peer == nullptr || peer->durable_through == Slot()) continue;
    const bool silent = peer->heard_at + home_.options().replica.lease < home_.Now().monotonic;
    if (silent && peer->durable_through < *discarded) nodes.push_back(member.node);
  }
  return nodes;
}

GroupStatus Group::status() const {
  return {.group = id_,
          .self = replica_.self(),
          .role = replica_.role(),
          .installed = applier_.installed(),
          .promised = replica_.hard_state().promised,
          .leader = replica_.leader_hint(),
          .lease_end = replica_.lease_end(),
          .chosen_through = replica_.chosen_through(),
          .applied = applier_.applied(),
          .applied_timestamp = applier_.state().timestamp,
          .safe_time = PaxosSafeTime(),
          .open_slots = replica_.window().open_slots(),
          .open_bytes = replica_.window().open_bytes(),
          .log_bytes = log_meter_.bytes(),
          .configuration = replica_.configuration()};
}

}  // namespace paxos

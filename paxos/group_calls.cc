// The public calls of Group: proposals, reads, membership changes and hand-overs.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "paxos/errors.h"
#include "paxos/features.h"
#include "paxos/group.h"
#include "paxos/instruments.h"
#include "paxos/store_rescue.h"
#include "runtime/admission/memory_gauge.h"
#include "runtime/base/status_macros.h"
#include "runtime/base/threshold.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/tasks/event.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/experiments.h"
#include "runtime/world/world.h"
#include "storage/faults.h"
#include "storage/log/log_store.h"
#include "storage/store/database.h"
#include "storage/store/store.h"

namespace paxos {
namespace {

// The polling interval for conditions that raise no signal.
constexpr Duration kLook = std::chrono::milliseconds(5);
// A membership change alternately blocks and admits proposals for this period. It doubles each
// time, because an overloaded leader needs longer to choose its open slots.
constexpr Duration kHold = std::chrono::milliseconds(250);
constexpr Duration kHoldMax = std::chrono::seconds(1);
// A successor counts as caught up if it lags by at most this time, beyond its distance.
constexpr Duration kKeepsUp = std::chrono::milliseconds(50);
// A new voter counts as nearly caught up if it lacks fewer slots than this.
constexpr runtime::Threshold kNearlySlots{256, 4};
// How long a proposal waits for room in the window. The only try of a commit lasts longer, so its
// gateway learns of the refusal.
constexpr Duration kRoomWaitMax = std::chrono::milliseconds(1500);
// The proposals that wait may fill this number of windows, or one while memory is full.
constexpr runtime::Threshold kQueuedWindowsMax{16, 4};

}  // namespace

// Waits for the outcome of a proposal. It lives in the proposer's coroutine frame.
class Group::SlotWaiter {
 public:
  SlotWaiter(Group* group, Proposed proposed, Until until)
      : proposed_(proposed),
        others_(group->slot_waiters_[until]),
        place_(others_.emplace(proposed.slot, this)) {}
  SlotWaiter(const SlotWaiter&) = delete;
  SlotWaiter& operator=(const SlotWaiter&) = delete;
  ~SlotWaiter() { Unlink(); }

  // The result, or why the wait was cancelled.
  runtime::Task<absl::Status> Wait() {
    CO_RETURN_IF_ERROR(co_await settled_.Wait());
    co_return result_;
  }

  const Proposed& proposed() const { return proposed_; }
  // Unregisters the waiter and wakes it with `result`.
  void Settle(absl::Status result) {
    Unlink();
    result_ = std::move(result);
    settled_.Set();
  }
  bool settled() const { return settled_.is_set(); }

 private:
  void Unlink() {
    if (place_) others_.erase(*place_);
    place_.reset();
  }

  const Proposed proposed_;
  std::multimap<Slot, SlotWaiter*>& others_;
  std::optional<std::multimap<Slot, SlotWaiter*>::iterator> place_;
  absl::Status result_;
  runtime::Event settled_;
};

// Registers a proposal's ProposalTimes with the group while the proposer waits.
class Group::Timing {
 public:
  Timing(Group* group, Slot slot, ProposalTimes* times)
      : others_(group->timed_), place_(others_.emplace(slot, times)) {
    times->assigned = group->In(Duration(0));
  }
  Timing(const Timing&) = delete;
  Timing& operator=(const Timing&) = delete;
  ~Timing() { others_.erase(place_); }

 private:
  std::multimap<Slot, ProposalTimes*>& others_;
  const std::multimap<Slot, ProposalTimes*>::iterator place_;
};

void Group::NoteTime(Slot slot, MonotonicTime ProposalTimes::* what) {
  for (auto& [timed, times] : timed_) {
    if (timed > slot) break;
    if (times->*what == MonotonicTime::Min()) times->*what = In(Duration(0));
  }
}

// --- Proposals ---

absl::Status Group::CheckWritable() const {
  if (ended_) return NoSuchGroup(id_);
  if (const absl::Status log = home_.log().Check(); !log.ok()) return DiskTrouble(log);
  storage::Store* const store = home_.store();
  if (store == nullptr) return DiskTrouble(absl::UnavailableError("the store is being replaced"));
  if (const absl::Status stored = store->status(); !stored.ok()) return DiskTrouble(stored);
  return absl::OkStatus();
}

absl::Status Group::CheckSpace(storage::Room needed) const {
  if (ended_) return absl::OkStatus();  // Propose() reports that the group has ended.
  const Configuration& configuration = replica_.configuration();
  std::vector<uint32_t> full;
  const auto has_room = [&](const Member& voter) {
    if (home_.RoomOn(voter.node) >= needed) return true;
    full.push_back(voter.node.value());
    return false;
  };
  if (configuration.HasMajorityOf(has_room)) return absl::OkStatus();
  std::ranges::sort(full);
  return DiskTrouble(absl::ResourceExhaustedError(
      absl::StrCat(storage::kDiskFullPhrase, " on node ", absl::StrJoin(full, " and node "))));
}

absl::Status Group::CheckOnlyCopy() const {
  if (ended_ || installed() || !IsLone(replica_.hard_state())) return absl::OkStatus();
  std::string file = home_.options().store.directory;
  if (storage::Store* const store = home_.store(); store != nullptr && store->status().ok()) {
    const storage::Damage damage =
        storage::DamageIn((*store->database())->RecordedDamage(), storage::StoredState(id_));
    if (!damage.empty()) file = damage.front().file;
  }
  return storage::OnlyCopyDamaged(file, absl::StrCat("shard ", id_.value()));
}

absl::Status Group::NotLeading() const {
  std::optional<runtime::NodeId> leader = leader_node();
  if (leader == home_.world().node()) leader.reset();
  return NotLeader(id_, leader);
}

MonotonicTime Group::HandOverDeadline() const {
  return In(home_.options().hand_over_max + 4 * home_.round_trip());
}

bool Group::NobodyLeads() const {
  const ReplicaId hint = replica_.leader_hint();
  return !ended_ && (hint == ReplicaId() || hint == replica_.self());
}

absl::Status Group::Judge(const absl::Status& refusal) const {
  switch (refusal.code()) {
    case absl::StatusCode::kFailedPrecondition:
      return NotLeading();
    case absl::StatusCode::kResourceExhausted:
      return Overloaded(id_);
    case absl::StatusCode::kInvalidArgument:
      return BadChange(id_, refusal.message());
    default:
      return absl::OkStatus();
  }
}

absl::StatusOr<Proposed> Group::Assign(const std::string& command, Timestamp at_least,
                                       bool may_take_room) {
  if (lead_ && !serving_) {
    return absl::UnavailableError("the new leader is still applying earlier entries");
  }
  if (!may_take_room && serving_) return absl::ResourceExhaustedError("others wait for room");
  if (hold_until_ > In(Duration(0))) return absl::UnavailableError("the members are to be changed");
  return replica_.Propose(command, at_least, home_.Now());
}

runtime::Task<absl::Status> Group::AwaitRoom(std::optional<ProposalQueue::Place>* place,
                                             size_t bytes, MonotonicTime end) {
  if (!place->has_value()) {
    const size_t window = home_.options().replica.open_bytes_max;
    const bool lacks_memory = runtime::LastMemoryPressure() >= runtime::MemoryPressure::kFull;
    const size_t windows = lacks_memory ? 1 : size_t{kQueuedWindowsMax};
    if (bytes > window || queue_.bytes() + bytes > windows * window) co_return Overloaded(id_);
    home_.world().experiments().Probe("paxos.waits_for_room");
    place->emplace(&queue_, bytes);
  }
  if (In(Duration(0)) >= end) co_return Overloaded(id_);
  if ((*place)->first()) {
    CO_RETURN_IF_ERROR(co_await changed_.Wait(end));
  } else {
    CO_RETURN_IF_ERROR(co_await (*place)->WaitForTurn(end));
  }
  // The hand-over may wait for the proposer's read guard, so the proposer must not wait for it.
  if (replica_.role() == Role::kAbdicating) co_return NotNow(id_, "the lead is being handed over");
  co_return absl::OkStatus();
}

runtime::Task<absl::StatusOr<Proposed>> Group::Propose(std::string command, Timestamp at_least,
                                                       Until until, std::optional<Ballot> under,
                                                       ProposalTimes* times,
                                                       std::function<void(Proposed)> assigned) {
  if (command.size() > kCommandBytesMax) {
    co_return absl::InvalidArgumentError(
        absl::StrCat("a command has at most ", kCommandBytesMax, " bytes"));
  }
  // Check before using home_: an ended group may outlive its host.
  if (ended_) co_return NoSuchGroup(id_);
  const MonotonicTime begin = In(Duration(0));
  MonotonicTime end = HandOverDeadline();
  std::optional<ProposalQueue::Place> place;
  while (true) {
    CO_RETURN_IF_ERROR(CheckWritable());
    if (under && replica_.leading_ballot() != under) co_return NotLeading();
    Wake();
    const absl::StatusOr<Proposed> proposed =
        Assign(command, at_least, /*may_take_room=*/place ? place->first() : queue_.empty());
    if (proposed.ok()) {
      place.reset();
      home_.instruments().proposals.Add();
      std::optional<Timing> timing;
      if (times != nullptr) timing.emplace(this, proposed->slot, times);
      if (assigned) assigned(*proposed);
      Changed();
      const absl::StatusOr<Proposed> waiter = co_await WaitForOutcome(*proposed, until);
      if (waiter.ok()) home_.instruments().commit_time.Record(In(Duration(0)) - begin);
      co_return waiter;
    }
    const absl::Status& refusal = proposed.status();
    if (absl::IsResourceExhausted(refusal)) {
      const absl::Status waited =
          co_await AwaitRoom(&place, sizeof(Entry) + command.size(), begin + kRoomWaitMax);
      if (!waited.ok() && !ended_) home_.instruments().proposals_refused.Add();
      CO_RETURN_IF_ERROR(waited);
      if (ended_) co_return NoSuchGroup(id_);
      end = HandOverDeadline();
      continue;
    }
    absl::Status judged = Judge(refusal);
    // A lapsed lease is soon renewed or lost.
    const bool late = In(Duration(0)) >= end && !replica_.lapsed(home_.Now());
    // After a hand-over, wait briefly so that the error can name the new leader.
    if (absl::IsFailedPrecondition(refusal) && NobodyLeads() && !late) judged = absl::OkStatus();
    if (judged.ok() && late) judged = NotNow(id_, refusal.message());
    if (!judged.ok()) {
      home_.instruments().proposals_refused.Add();
      co_return judged;
    }
    CO_RETURN_IF_ERROR(co_await changed_.Wait(In(kLook)));
  }
}

runtime::Task<absl::StatusOr<Proposed>> Group::WaitForOutcome(Proposed proposed, Until until) {
  SlotWaiter waiter(this, proposed, until);
  const absl::Status waited = co_await waiter.Wait();
  if (waited.ok()) co_return proposed;
  if (!waiter.settled()) co_return OutcomeUnknown(id_, proposed.slot, waited.message());
  co_return waited;
}

void Group::SettleOutcomes(Until until, Slot slot, const std::vector<Chosen>& chosen) {
  const std::multimap<Slot, SlotWaiter*>& waiting = slot_waiters_[until];
  while (!waiting.empty() && waiting.begin()->first <= slot) {
    SlotWaiter& waiter = *waiting.begin()->second;
    const Proposed& proposed = waiter.proposed();
    if (chosen.empty() || proposed.slot < chosen.front().slot) {
      waiter.Settle(OutcomeUnknown(id_, proposed.slot, "it was applied unseen"));
      continue;
    }
    // PX-MONOTONE, PX-CEILING: a timestamp identifies a proposal. The exception is a no-op that
    // fills a lost proposal's slot, which may get the same timestamp.
    const Entry& entry = chosen[proposed.slot.value() - chosen.front().slot.value()].entry;
    const bool same = entry.kind != EntryKind::kNoOp && entry.timestamp == proposed.timestamp;
    waiter.Settle(same ? absl::OkStatus() : NotLeading());
  }
}

void Group::AbandonOutcomes(Slot slot, absl::string_view why) {
  for (const auto& [until, waiting] : slot_waiters_) {
    while (!waiting.empty() && waiting.begin()->first <= slot) {
      SlotWaiter& waiter = *waiting.begin()->second;
      waiter.Settle(OutcomeUnknown(id_, waiter.proposed().slot, why));
    }
  }
}

// --- Reads ---

runtime::Task<absl::StatusOr<Ballot>> Group::ReadBarrier() {
  if (ended_) co_return NoSuchGroup(id_);
  const Slot before = replica_.chosen_through();
  const MonotonicTime end = HandOverDeadline();
  while (true) {
    if (ended_) co_return NoSuchGroup(id_);
    const bool leads = replica_.leads(home_.Now());
    if (!leads && replica_.lapsed(home_.Now())) {
      CO_RETURN_IF_ERROR(co_await changed_.Wait(In(kLook)));
      continue;
    }
    const bool late = In(Duration(0)) >= end;
    if (!leads && (!NobodyLeads() || late)) co_return NotLeading();
    const bool current = applier_.current() && applier_.applied() >= before;
    if (leads && serving_ && current) co_return *lead_;
    if (late) co_return NotNow(id_, "the leader is still applying chosen entries");
    applier_.Hurry();
    CO_RETURN_IF_ERROR(co_await changed_.Wait(end));
  }
}

absl::Status Group::CheckLease(Ballot ballot) const {
  if (ended_) return NoSuchGroup(id_);
  return leading() == ballot ? absl::OkStatus() : NotLeading();
}

std::optional<Ballot> Group::leading(const Moment& moment) const {
  const bool leads =
      !ended_ && serving_ && replica_.leading_ballot() == lead_ && replica_.leads(moment);
  return leads ? lead_ : std::nullopt;
}

absl::Status Group::Pin(Timestamp timestamp) {
  if (ended_) return NoSuchGroup(id_);
  Wake();
  return ToPromiseError(replica_.Pin(timestamp, home_.Now()));
}

absl::Status Group::PromiseToAll(Timestamp timestamp) {
  if (ended_) return NoSuchGroup(id_);
  Wake();
  const absl::Status promised = replica_.PromiseToAll(timestamp, home_.Now());
  Changed();
  return ToPromiseError(promised);
}

absl::Status Group::Guard(Timestamp timestamp, const Moment& moment) {
  if (ended_) return NoSuchGroup(id_);
  Wake(moment.monotonic);
  return ToPromiseError(replica_.Guard(timestamp, moment));
}

void Group::GuardEnded() {
  if (!ended_ && replica_.role() == Role::kAbdicating) Changed();
}

absl::Status Group::ToPromiseError(const absl::Status& promised) const {
  if (promised.ok()) return promised;
  const absl::Status judged = Judge(promised);
  return judged.ok() ? NotNow(id_, promised.message()) : judged;
}

Timestamp Group::PaxosSafeTime() const {
  if (ended_ || !applier_.current()) return Timestamp::Min();
  const SafeTimePromise& newest = replica_.safe_time();
  const SafeTimePromise& promise =
      newest.slot <= applier_.applied() ? newest : replica_.earlier_safe_time();
  Timestamp safe = applier_.state().timestamp;
  if (promise.slot <= applier_.applied()) safe = std::max(safe, promise.timestamp);
  // PX-MONOTONE: nothing comes below a chosen entry, which may still wait for its timestamp.
  if (const Slot next = Next(applier_.applied());
      next > replica_.window().base() && next <= replica_.chosen_through()) {
    safe = std::max(safe, replica_.window().Find(next)->entry.timestamp - Duration(1));
  }
  if (serving_) safe = std::max(safe, replica_.LeaderSafeTime(applier_.applied()));
  return safe;
}

runtime::Task<absl::Status> Group::WaitUntilApplied(Slot slot) {
  while (!ended_) {
    if (applier_.current() && applier_.applied() >= slot) co_return absl::OkStatus();
    KeepUp();
    applier_.Hurry();
    CO_RETURN_IF_ERROR(co_await changed_.Wait());
  }
  co_return NoSuchGroup(id_);
}

// --- Members ---

bool Group::NearlyHaveLog(const Configuration& next) const {
  for (const Member& member : next.members()) {
    if (!member.voter || replica_.configuration().IsVoter(member.replica)) continue;
    const Peer* const peer = replica_.FindPeer(member.replica);
    if (peer == nullptr ||
        peer->durable_through.value() + kNearlySlots < replica_.chosen_through().value()) {
      return false;
    }
  }
  return true;
}

// SH-SPLIT: a member removed before it applies a split never creates its child replica. So
// membership is frozen until the child has a majority, which also keeps the leader among the
// child's founders.
bool Group::ChildrenHaveBegun() const {
  return applier_.applied() >= replica_.chosen_through() && home_.HaveBegun(applier_.children());
}

absl::Status Group::CheckMembersSince(std::optional<Slot> since) const {
  if (!since || replica_.hard_state().configuration_slot == *since) return absl::OkStatus();
  return BadChange(id_, "its members have changed since that was ordered");
}

runtime::Task<absl::Status> Group::ChangeMembers(std::optional<Slot> since, Step step) {
  MonotonicTime hold_again = MonotonicTime::Min();
  Duration hold = kHold;
  while (true) {
    CO_RETURN_IF_ERROR(CheckWritable());
    Wake();
    absl::Status refusal;
    if (serving_ || !lead_) {
      if (!replica_.leads(home_.Now())) co_return NotLeading();
      CO_RETURN_IF_ERROR(CheckMembersSince(since));
      if (!machine_->MembersMayChange()) {
        co_return BadChange(id_, "its keys have moved, or are moving, to another group");
      }
      Configuration next = replica_.configuration();
      if (const absl::Status made = step(&next); !made.ok()) {
        co_return BadChange(id_, made.message());
      }
      const absl::StatusOr<Proposed> proposed =
          ChildrenHaveBegun()
              ? replica_.Reconfigure(next, home_.Now())
              : absl::AbortedError("a group that was split off has no majority yet");
      Changed();
      if (proposed.ok()) co_return (co_await WaitForOutcome(*proposed, Until::kApplied)).status();
      if (!absl::IsResourceExhausted(proposed.status())) {
        CO_RETURN_IF_ERROR(Judge(proposed.status()));
      }
      // Under load, the pipeline drains only if new proposals are held back briefly.
      const MonotonicTime now = In(Duration(0));
      if (now >= hold_again && NearlyHaveLog(next)) {
        hold_until_ = now + hold;
        hold_again = now + 2 * hold;
        hold = std::min(2 * hold, kHoldMax);
      }
    }
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(kLook));
  }
}

runtime::Task<absl::StatusOr<ReplicaId>> Group::AddLearner(runtime::NodeId node,
                                                           std::optional<Slot> since,
                                                           MemberRole role) {
  if (ended_) co_return NoSuchGroup(id_);
  if (role != MemberRole::kFull && !home_.world().level().Allows(runtime::feature::kMemberRoles)) {
    co_return BadChange(id_, absl::StrCat("a ", MemberRoleName(role), " needs level 2"));
  }
  CO_RETURN_IF_ERROR(co_await ChangeMembers(since, [node, role](Configuration* configuration) {
    return configuration->AddLearner(node, role);
  }));
  hold_until_ = MonotonicTime::Min();
  const Member* const member = replica_.configuration().FindNode(node);
  if (member == nullptr) co_return BadChange(id_, "the new member was removed again");
  co_return member->replica;
}

runtime::Task<absl::Status> Group::Promote(ReplicaId learner, std::optional<Slot> since,
                                           ReplicaId replaced) {
  if (!home_.world().level().Allows(runtime::feature::kJointConfigurations)) replaced = ReplicaId();
  const absl::Status done = co_await ChangeMembers(
      since, [learner, replaced](Configuration* next) { return next->Promote(learner, replaced); });
  hold_until_ = MonotonicTime::Min();
  co_return done;
}

runtime::Task<absl::Status> Group::Remove(ReplicaId replica, std::optional<Slot> since) {
  if (ended_) co_return NoSuchGroup(id_);
  if (replica == replica_.self() && replica_.leads(home_.Now())) {
    CO_RETURN_IF_ERROR(CheckMembersSince(since));
    ReplicaId successor;
    Slot most;
    for (const Member& member : replica_.configuration().members()) {
      const Peer* const peer = replica_.FindPeer(member.replica);
      if (!member.may_lead() || member.replica == replica || peer == nullptr) continue;
      if (successor != ReplicaId() && peer->durable_through <= most) continue;
      successor = member.replica;
      most = peer->durable_through;
    }
    if (successor == ReplicaId())
      co_return BadChange(id_, "no other voter can take over as leader");
    CO_RETURN_IF_ERROR(co_await Abdicate(successor));
    co_return NotLeading();
  }
  const absl::Status done = co_await ChangeMembers(
      since, [replica](Configuration* configuration) { return configuration->Remove(replica); });
  hold_until_ = MonotonicTime::Min();
  co_return done;
}

// --- Handing over ---

runtime::Task<absl::Status> Group::AwaitSuccessor(ReplicaId successor) {
  const MonotonicTime end = HandOverDeadline();
  MonotonicTime asked = In(Duration(0));
  Slot chosen = replica_.chosen_through();
  AnnounceChosen();
  while (!ended_ && replica_.leads(home_.Now()) && replica_.configuration().MayLead(successor)) {
    const Peer* const peer = replica_.FindPeer(successor);
    const MonotonicTime now = In(Duration(0));
    const bool answers = peer != nullptr && peer->heard_at >= asked;
    if (answers && peer->durable_through >= chosen) {
      if (now - asked <= kKeepsUp + home_.round_trip() * 3 / 2) break;
      // The successor is still catching up. Measure its lag again from the current slot.
      asked = now;
      chosen = replica_.chosen_through();
      AnnounceChosen();
    }
    if (now >= end) {
      co_return NotNow(id_, answers ? "the successor does not have the log yet"
                                    : "the successor does not answer");
    }
    CO_RETURN_IF_ERROR(co_await changed_.Wait(std::min(end, In(kLook))));
  }
  co_return absl::OkStatus();
}

runtime::Task<absl::Status> Group::Abdicate(ReplicaId successor) {
  // Do all waiting first, because the group serves no requests during the hand-over.
  const MonotonicTime end = In(home_.options().hand_over_max);
  while (!ended_ && serving_ && !machine_->PrepareHandOver() && In(Duration(0)) < end) {
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(kLook));
  }
  CO_RETURN_IF_ERROR(co_await AwaitSuccessor(successor));
  while (true) {
    if (ended_) co_return NoSuchGroup(id_);
    const absl::Status begun = replica_.Abdicate(successor, home_.Now());
    Changed();
    if (begun.ok()) break;
    CO_RETURN_IF_ERROR(Judge(begun));
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(kLook));
  }
  const Ballot ballot = *replica_.leading_ballot();
  while (!ended_) {
    const bool leading = replica_.leading_ballot() == ballot;
    if (leading && replica_.role() != Role::kAbdicating) {
      co_return NotNow(id_, "the successor did not take the lead");
    }
    if (!leading && replica_.leader_hint() == successor) co_return absl::OkStatus();
    if (!leading && replica_.leading_ballot()) {
      co_return NotNow(id_, "the successor did not keep the lead");
    }
    CO_RETURN_IF_ERROR(co_await changed_.Wait());
  }
  co_return NoSuchGroup(id_);
}

void Group::AnnounceChosen() {
  replica_.AnnounceChosen();
  Changed();
}

runtime::Task<absl::StatusOr<bool>> Group::MajorityCanApply() {
  const auto is_ready = [this](const Member& one) { return !one.voter || NeedsNoSnapshot(one); };
  if (std::ranges::all_of(replica_.configuration().members(), is_ready)) co_return true;
  const MonotonicTime asked = In(Duration(0));
  const MonotonicTime end = HandOverDeadline();
  const auto applies = [this, asked](const Member& one) {
    return one.replica == replica_.self() ||
           (NeedsNoSnapshot(one) && replica_.FindPeer(one.replica)->heard_at >= asked);
  };
  AnnounceChosen();
  while (!ended_ && replica_.leading_ballot()) {
    if (replica_.configuration().HasMajorityOf(applies)) co_return true;
    if (In(Duration(0)) >= end) co_return false;
    CO_RETURN_IF_ERROR(co_await changed_.Wait(std::min(end, In(kLook))));
  }
  co_return ended_ ? NoSuchGroup(id_) : NotLeading();
}

void Group::SetPreferredLeader(ReplicaId replica) {
  replica_.SetPreferredLeader(replica);
  Changed();
}

void Group::OnReportedMembers(const Configuration& said, Slot since) {
  const bool is_news = since > replica_.hard_state().configuration_slot;
  if (ended_ || !is_news || said.Find(replica_.self()) != nullptr) return;
  for (const Member& member : said.members()) NoteNode(member.replica, member.node);
  replica_.OnReportedMembers(said);
  Changed();
}

void Group::SetFirstCandidate(ReplicaId first) {
  replica_.SetFirstCandidate(first, home_.Now());
  Changed();
}

}  // namespace paxos

#include "txn/leader/shard_server.h"

#include <algorithm>
#include <concepts>
#include <map>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "paxos/errors.h"
#include "paxos/host.h"
#include "runtime/admission/throttle.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/tasks/borrow.h"
#include "runtime/tasks/executor.h"
#include "runtime/tasks/rest.h"
#include "runtime/tasks/run_on.h"
#include "runtime/tasks/sleep.h"
#include "runtime/tasks/task_scope.h"
#include "txn/calls/bills.h"
#include "txn/calls/call_parts.h"
#include "txn/calls/calls.h"
#include "txn/calls/no_memory.h"
#include "txn/features.h"
#include "txn/leader/local_reads.h"
#include "txn/leader/locked_read.h"
#include "txn/leader/memory_checks.h"
#include "txn/leader/read_requests.h"
#include "txn/leader/replica_reads.h"
#include "txn/leader/shard.h"

namespace txn {

using runtime::NodeId;
using runtime::Task;
using storage::GroupId;

namespace {

// The interval of the shards' periodic work.
constexpr runtime::Duration kLookEvery = LocalReads::kEvery;
constexpr runtime::Duration kIdlePause = std::chrono::milliseconds(2);
// Freeing this number of entries of the row cache takes about a millisecond.
constexpr size_t kFreedPerLook = 10'000;

template <typename Request>
concept IsWrite =
    std::same_as<Request, proto::CommitRequest> || std::same_as<Request, proto::PrepareRequest> ||
    std::same_as<Request, proto::StageRequest>;

// A read waits for a commit that it finds, so the outcome is then logged without delay.
UnderWay FindUnderWay(Participant* participant, const KeyRange& range) {
  const LockTable* const locks = participant->lock_table();
  if (locks == nullptr) return UnderWay::kChangeOfOwner;
  if (locks->IsBeingCommitted(range) || participant->proposed().WritesIn(range)) {
    participant->outcomes().Hurry();
    return UnderWay::kCommit;
  }
  const std::optional<KeySet>& closed = participant->closed();
  return closed && closed->Overlaps(range) ? UnderWay::kChangeOfOwner : UnderWay::kNothing;
}

}  // namespace

class ShardServer::Core {
 public:
  Core(runtime::World* world, truetime::TrueTime* truetime, ShardMap* map,
       ShardServerOptions options, int host)
      : options_(std::move(options)),
        host_number_(host),
        world_(*world),
        truetime_(*truetime),
        caller_(world, map, options_.calls),
        context_{*world, *truetime, caller_, options_},
        reads_(world, truetime),
        scope_(runtime::Executor::Current()) {
    reads_.SetUnderWay([this](GroupId group, const KeyRange& range) {
      Shard* const shard = FindShard(group);
      return shard == nullptr ? UnderWay::kChangeOfOwner
                              : FindUnderWay(&shard->participant(), range);
    });
    ServeAll();
    scope_.Spawn(RunPeriodicWork());
  }

  std::unique_ptr<paxos::StateMachine> MakeMachine(GroupId group, ShardDescriptor founding);
  void SetHost(paxos::Host* host) {
    host_ = host;
    reads_.SetHost(host);
  }
  Task<void> AwaitIdle();
  Task<void> Close();
  Task<absl::Status> Split(GroupId group, SplitOrder order);
  Task<absl::Status> Divide(GroupId group, txn::Divide order);
  Task<absl::Status> Merge(GroupId group, MergeOrder order);
  Task<absl::Status> Release(GroupId group, TransactionId id, runtime::Timestamp committed);
  // Passes a call of a local gateway to `answer(shard, group, call)`.
  template <typename Reply, typename Call, typename Answer>
  Task<absl::StatusOr<Reply>> HandleLocal(Answer answer, Call call);
  bool TryAccess(const LockedRead& read, LockedRows* rows);
  void ShareCacheWith(size_t servers) {
    rows_->set_bytes_max(options_.machine.row_cache_bytes / servers);
  }
  runtime::Executor* loop() const { return loop_; }
  const runtime::LoopBorrower& borrower() const { return borrower_; }
  ReplicaReads& reads() { return reads_; }
  LocalReads& local_reads() { return local_reads_; }
  const std::map<GroupId, std::shared_ptr<Shard>>& all() const { return shards_; }
  Shard* FindShard(GroupId group) {
    const auto found = shards_.find(group);
    return found == shards_.end() ? nullptr : found->second.get();
  }

 private:
  using ShardPtr = std::shared_ptr<Shard>;
  struct Here {
    GroupPtr group;
    ShardPtr shard;
  };

  // Returns the local replica of a shard, or an error if this node has none.
  absl::StatusOr<Here> Find(uint64_t group) const;
  // Serves a method with `answer(shard, group, request)`.
  template <typename Request, typename Reply, typename Answer>
  void Serve(runtime::Method<Request, Reply> method, Answer answer);
  template <typename Request, typename Reply, typename Answer>
  static Task<absl::StatusOr<Reply>> Handle(Core* core, Answer answer, Request request);
  Task<absl::StatusOr<proto::FetchReply>> AnswerFetch(proto::FetchRequest request);
  void ServeAll();
  Task<void> RunPeriodicWork();

  const ShardServerOptions options_;
  const int host_number_;
  runtime::Executor* const loop_ = &runtime::Executor::Current();
  const runtime::LoopBorrower borrower_{loop_};
  runtime::World& world_;
  truetime::TrueTime& truetime_;
  GroupCaller caller_;
  const ShardContext context_;
  ReplicaReads reads_;
  LocalReads local_reads_{&context_};
  ValueShelf shelf_;
  const std::shared_ptr<RowCachePool> rows_ =
      std::make_shared<RowCachePool>(options_.machine.row_cache_bytes);
  runtime::Gauge& cached_bytes_ = world_.metrics().GetGauge(
      "isochron_row_cache_bytes", "The part of --cache that the newest rows take", {});
  double reported_bytes_ = 0;  // This loop's part of `cached_bytes_`.
  paxos::Host* host_ = nullptr;
  std::map<GroupId, ShardPtr> shards_;
  std::vector<ShardPtr> retired_;  // Shards of removed replicas, kept until their tasks finish.
  runtime::TaskScope scope_;
  std::vector<runtime::Network::Registration> served_;
};

std::unique_ptr<paxos::StateMachine> ShardServer::Core::MakeMachine(GroupId group,
                                                                    ShardDescriptor founding) {
  auto machine = std::make_unique<ShardMachine>(&world_, &truetime_, group, std::move(founding),
                                                options_.machine, rows_);
  // UP-LEVEL: a replica of an earlier release would keep the journal without adding to it.
  machine->journal().StoreIf(
      [world = &world_] { return world->level().Allows(runtime::feature::kChangeScans); });
  machine->outcome_records().PageIf(
      [world = &world_] { return world->level().Allows(runtime::feature::kOutcomePages); });
  auto shard = std::make_shared<Shard>(&context_, group);
  shard->SetMachine(machine.get());
  machine->SetListener(shard);
  ShardPtr& here = shards_[group];
  if (here != nullptr) {
    here->Stop();
    retired_.push_back(std::move(here));
  }
  here = std::move(shard);
  return machine;
}

Task<void> ShardServer::Core::AwaitIdle() {
  const auto idle = [](const auto& one) { return one.second->idle(); };
  while (!std::all_of(shards_.begin(), shards_.end(), idle)) {
    if (!(co_await runtime::SleepFor(kIdlePause)).ok()) co_return;
  }
}

Task<void> ShardServer::Core::Close() {
  served_.clear();
  co_await scope_.Close();
  for (auto& [group, shard] : std::exchange(shards_, {})) retired_.push_back(std::move(shard));
  for (const ShardPtr& shard : retired_) co_await shard->Join();
  retired_.clear();
}

absl::StatusOr<ShardServer::Core::Here> ShardServer::Core::Find(uint64_t id) const {
  const GroupId group(id);
  // A shard closes only when no participant needs its outcomes, so kTooOld is a safe answer.
  if (host_ != nullptr && host_->IsOver(group)) {
    return Refuse(Refusal::Kind::kTooOld,
                  absl::StrCat("shard ", id, " was merged with its neighbour so long ago that ",
                               "nothing is known of its transactions any more"));
  }
  const auto shard = shards_.find(group);
  GroupPtr here = host_ == nullptr ? nullptr : host_->FindGroup(group);
  if (here == nullptr || shard == shards_.end()) return paxos::NoSuchGroup(group);
  RETURN_IF_ERROR(here->CheckOnlyCopy());
  return Here{std::move(here), shard->second};
}

namespace {

absl::Status CheckLeads(const GroupPtr& group) {
  if (group->leading()) return absl::OkStatus();
  return paxos::NotLeader(group->id(), group->leader_node());
}

}  // namespace

Task<absl::Status> ShardServer::Core::Split(GroupId group, SplitOrder order) {
  CO_ASSIGN_OR_RETURN(const Here here, Find(group.value()));
  CO_RETURN_IF_ERROR(CheckLeads(here.group));
  if (order.within != KeySet("", "") &&
      !context_.world.level().Allows(runtime::feature::kSplitsIntoSets)) {
    co_return absl::FailedPreconditionError("the cluster's level allows a split only at one key");
  }
  co_return co_await here.shard->Split(here.group, std::move(order));
}

Task<absl::Status> ShardServer::Core::Merge(GroupId group, MergeOrder order) {
  CO_ASSIGN_OR_RETURN(const Here left, Find(group.value()));
  CO_RETURN_IF_ERROR(CheckLeads(left.group));
  CO_ASSIGN_OR_RETURN(const Here right, Find(order.right.value()));
  CO_RETURN_IF_ERROR(CheckMerge({.group = group,
                                 .shard = MachineOf(left.group).descriptor(),
                                 .members = left.group->replica().configuration()},
                                {.group = order.right,
                                 .shard = MachineOf(right.group).descriptor(),
                                 .members = right.group->replica().configuration()},
                                order,
                                context_.world.level().Allows(runtime::feature::kRangeSets)));
  co_return co_await left.shard->Merge(left.group, order);
}

Task<absl::Status> ShardServer::Core::Divide(GroupId group, txn::Divide order) {
  if (!context_.world.level().Allows(runtime::feature::kRangeSets)) {
    co_return absl::FailedPreconditionError("the cluster's level allows a shard only one range");
  }
  CO_ASSIGN_OR_RETURN(const Here here, Find(group.value()));
  CO_RETURN_IF_ERROR(CheckLeads(here.group));
  co_return co_await Shard::Divide(here.group, std::move(order));
}

template <typename Reply, typename Call, typename Answer>
Task<absl::StatusOr<Reply>> ShardServer::Core::HandleLocal(Answer answer, Call call) {
  const absl::StatusOr<Here> here = Find(call.group.value());
  if (!here.ok()) co_return ToStatus(Translate(here.status()));
  absl::StatusOr<Reply> reply = co_await answer(here->shard.get(), here->group, std::move(call));
  if (!reply.ok()) co_return ToStatus(Translate(reply.status()));
  co_return reply;
}

bool ShardServer::Core::TryAccess(const LockedRead& read, LockedRows* rows) {
  Shard* const shard = FindShard(read.group);
  const GroupPtr group = host_ == nullptr ? nullptr : host_->FindGroup(read.group);
  return shard != nullptr && group != nullptr && shard->participant().TryAccess(group, read, rows);
}

Task<absl::Status> ShardServer::Core::Release(GroupId group, TransactionId id,
                                              runtime::Timestamp committed) {
  const absl::StatusOr<Here> here = Find(group.value());
  const absl::Status released =
      here.ok() ? here->shard->participant().Release(here->group, id, committed) : here.status();
  co_return released.ok() ? released : ToStatus(Translate(released));
}

template <typename Request, typename Reply, typename Answer>
Task<absl::StatusOr<Reply>> ShardServer::Core::Handle(Core* core, Answer answer, Request request) {
  absl::StatusOr<Here> here = core->Find(request.group());
  absl::Status error = here.status();
  if (IsWrite<Request> && here.ok()) error = CheckMemoryForRequest(request);
  if (error.ok()) {
    [[maybe_unused]] bool may_shelve = false;
    if constexpr (HasCells<Reply>) may_shelve = request.may_shelve();
    absl::StatusOr<Reply> reply = co_await answer(here->shard, here->group, std::move(request));
    if constexpr (HasCells<Reply>) {
      if (reply.ok()) error = CheckMemoryForReply(*reply);
      if (!error.ok()) reply = error;
      if (reply.ok() && may_shelve) {
        const auto ticket = core->shelf_.Shelve(reply->mutable_cells(), &core->world_.random());
        reply->set_shelf(ticket.value_or(0));
        if (!ticket.ok()) reply = ticket.status();
      }
    }
    if (reply.ok()) co_return reply;
    error = std::move(reply).status();
  }
  if (std::same_as<Request, proto::AccessRequest> && IsNoMemory(error))
    error = NoMemory(Refusal::Kind::kOverloaded);
  Reply refused;
  Encode(Translate(error), refused.mutable_refusal());
  co_return refused;
}

template <typename Request, typename Reply, typename Answer>
void ShardServer::Core::Serve(runtime::Method<Request, Reply> method, Answer answer) {
  served_.push_back(paxos::ServeReplicas(
      &world_.network(), method, host_number_,
      [this, answer](NodeId, Request request) -> Task<absl::StatusOr<Reply>> {
        return Handle<Request, Reply, Answer>(this, answer, std::move(request));
      }));
}

namespace {

Task<absl::StatusOr<proto::AccessReply>> AnswerAccess(std::shared_ptr<Shard> shard, GroupPtr group,
                                                      proto::AccessRequest request) {
  CO_ASSIGN_OR_RETURN(LockedRead read, wire::Decode(&request));
  CO_RETURN_IF_ERROR(
      CheckMemoryForLocks(shard->participant().lock_table(), read.attempt, read.locks.size()));
  const std::optional<runtime::Timestamp> pin = read.pin;
  CO_ASSIGN_OR_RETURN(LockedRows rows,
                      co_await shard->participant().Access(group, std::move(read)));
  if (pin) rows.log_end = PinLogEnd(group.get(), *pin);
  co_return wire::Encode(std::move(rows), request.may_pack());
}

Task<absl::StatusOr<proto::PrepareReply>> AnswerPrepare(std::shared_ptr<Shard> shard,
                                                        GroupPtr group,
                                                        proto::PrepareRequest request) {
  CO_ASSIGN_OR_RETURN(PrepareCall call, wire::Decode(&request));
  co_return co_await shard->participant().Prepare(std::move(group), std::move(call));
}

Task<absl::StatusOr<proto::CommitReply>> AnswerCommit(std::shared_ptr<Shard> shard, GroupPtr group,
                                                      proto::CommitRequest request) {
  CO_ASSIGN_OR_RETURN(CommitCall call, wire::Decode(&request));
  co_return co_await shard->coordinator().Commit(std::move(group), std::move(call));
}

Task<absl::StatusOr<proto::ReportReply>> AnswerReport(std::shared_ptr<Shard> shard, GroupPtr group,
                                                      proto::ReportRequest request) {
  co_return co_await shard->coordinator().Report(std::move(group), std::move(request));
}

Task<absl::StatusOr<proto::ReclaimReply>> AnswerReclaim(std::shared_ptr<Shard> shard,
                                                        GroupPtr group,
                                                        proto::ReclaimRequest request) {
  CO_RETURN_IF_ERROR(CheckMemoryForLocks(shard->participant().lock_table(), AttemptOf(request),
                                         static_cast<size_t>(request.locks_size())));
  co_return co_await shard->participant().Reclaim(std::move(group), std::move(request));
}

Task<absl::StatusOr<proto::StageReply>> AnswerStage(std::shared_ptr<Shard> shard, GroupPtr group,
                                                    proto::StageRequest request) {
  co_return co_await shard->stager().Stage(std::move(group), std::move(request));
}

Task<absl::StatusOr<proto::AwaitInstallReply>> AnswerAwaitInstall(
    std::shared_ptr<Shard> shard, GroupPtr group, proto::AwaitInstallRequest request) {
  co_return co_await shard->stager().AwaitInstall(std::move(group), std::move(request));
}

Task<absl::StatusOr<proto::VoteReply>> AnswerVote(std::shared_ptr<Shard> shard, GroupPtr group,
                                                  proto::VoteRequest request) {
  co_return co_await shard->participant().Vote(std::move(group), std::move(request));
}

Task<absl::StatusOr<proto::ResolveReply>> AnswerResolve(std::shared_ptr<Shard> shard,
                                                        GroupPtr group,
                                                        proto::ResolveRequest request) {
  CO_RETURN_IF_ERROR(co_await shard->Resolve(std::move(group), std::move(request)));
  co_return proto::ResolveReply();
}

Task<absl::StatusOr<proto::ConcludeReply>> AnswerConclude(std::shared_ptr<Shard> shard,
                                                          GroupPtr group,
                                                          proto::ConcludeRequest request) {
  co_return co_await shard->coordinator().Conclude(std::move(group), std::move(request));
}

Task<absl::StatusOr<proto::ReleaseReply>> AnswerRelease(std::shared_ptr<Shard> shard,
                                                        GroupPtr group,
                                                        proto::ReleaseRequest request) {
  CO_RETURN_IF_ERROR(shard->participant().Release(group, wire::Decode(request.id()),
                                                  runtime::Timestamp(request.committed())));
  co_return proto::ReleaseReply();
}

Task<absl::StatusOr<proto::KeepAliveReply>> AnswerKeepAlive(std::shared_ptr<Shard> shard,
                                                            GroupPtr group,
                                                            proto::KeepAliveRequest request) {
  co_return shard->participant().KeepAlive(group, request);
}

Task<absl::StatusOr<proto::ProbeReply>> AnswerProbe(std::shared_ptr<Shard> shard, GroupPtr group,
                                                    proto::ProbeRequest request) {
  // A deposed leader's table shows waits that are over.
  CO_RETURN_IF_ERROR(CheckLeads(group));
  CO_RETURN_IF_ERROR(shard->participant().CheckLeads(group));
  shard->participant().deadlocks().Receive(request);
  co_return proto::ProbeReply();
}

Task<absl::StatusOr<proto::OfferReply>> AnswerOffer(std::shared_ptr<Shard> shard, GroupPtr group,
                                                    proto::OfferRequest request) {
  co_return co_await shard->Offer(std::move(group), std::move(request));
}

Task<absl::StatusOr<proto::DeleteRangeReply>> AnswerDeleteRange(std::shared_ptr<Shard> shard,
                                                                GroupPtr group,
                                                                proto::DeleteRangeRequest request) {
  // An absent set would read as all keys.
  if (!request.has_keys()) co_return Refuse(Refusal::Kind::kInvalid, "it names no keys to delete");
  CO_ASSIGN_OR_RETURN(KeySet keys, wire::Decode(request.keys()));
  CO_ASSIGN_OR_RETURN(keys, co_await shard->DeleteRange(std::move(group), std::move(keys)));
  proto::DeleteRangeReply reply;
  wire::Encode(keys, reply.mutable_deleted());
  co_return reply;
}

Task<absl::StatusOr<proto::ConfirmLeaderReply>> AnswerConfirmLeader(std::shared_ptr<Shard>,
                                                                    GroupPtr group,
                                                                    proto::ConfirmLeaderRequest) {
  CO_RETURN_IF_ERROR(CheckLeads(group));
  co_return proto::ConfirmLeaderReply();
}

// A function object, used instead of a capturing lambda that could be taken for a coroutine.
struct ReadAnswerer {
  ReplicaReads* reads;
  const RowProgramReader* programs;
  runtime::Throttle* throttle;
  Task<absl::StatusOr<proto::ReadReply>> operator()(std::shared_ptr<Shard>, GroupPtr,
                                                    proto::ReadRequest request) const {
    if (wire::DecodePriority(request.priority()) <= runtime::Priority::kShort)
      throttle->NoteShortWork(1);
    return AnswerRead(reads, programs, std::move(request));
  }
};

}  // namespace

void ShardServer::Core::ServeAll() {
  Serve(kAccess, &AnswerAccess);
  Serve(kPrepare, &AnswerPrepare);
  Serve(kCommit, &AnswerCommit);
  Serve(kReport, &AnswerReport);
  Serve(kVote, &AnswerVote);
  Serve(kResolve, &AnswerResolve);
  Serve(kConclude, &AnswerConclude);
  Serve(kRelease, &AnswerRelease);
  Serve(kKeepAlive, &AnswerKeepAlive);
  Serve(kProbe, &AnswerProbe);
  Serve(kOffer, &AnswerOffer);
  Serve(kDeleteRange, &AnswerDeleteRange);
  Serve(kConfirmLeader, &AnswerConfirmLeader);
  Serve(kRead, ReadAnswerer{&reads_, &options_.programs, &runtime::ThrottleOf(&world_.blocking())});
  Serve(kReclaim, &AnswerReclaim);
  Serve(kStage, &AnswerStage);
  Serve(kAwaitInstall, &AnswerAwaitInstall);
  served_.push_back(paxos::ServeReplicas(
      &world_.network(), kFetch, host_number_,
      [this](NodeId, proto::FetchRequest request) { return AnswerFetch(std::move(request)); }));
  served_.push_back(paxos::ServeReplicas(&world_.network(), kReadEach, host_number_,
                                         [this](NodeId, proto::ReadEachRequest request) {
                                           return AnswerReadEach(&reads_, std::move(request));
                                         }));
}

Task<absl::StatusOr<proto::FetchReply>> ShardServer::Core::AnswerFetch(
    proto::FetchRequest request) {
  proto::FetchReply reply;
  reply.set_slice(shelf_.Fetch(request.shelf(), request.offset()));
  co_return reply;
}

Task<void> ShardServer::Core::RunPeriodicWork() {
  runtime::Duration rest = kLookEvery;
  while ((co_await runtime::SleepFor(rest)).ok()) {
    const runtime::MonotonicTime begin = runtime::Now();
    shelf_.DropAbandoned();
    rows_->FreeCleared(kFreedPerLook);
    const auto bytes = static_cast<double>(rows_->bytes());
    cached_bytes_.Add(bytes - std::exchange(reported_bytes_, bytes));
    std::erase_if(retired_,
                  [](const ShardPtr& shard) { return shard->idle() && shard.use_count() == 1; });
    for (const auto& [group, shard] : shards_) {
      if (host_ == nullptr || !shard->participant().ballot()) continue;
      const GroupPtr here = host_->FindGroup(group);
      if (here == nullptr) continue;
      shard->RunPeriodicWork(here);
      local_reads_.Promise(here);
    }
    rest = runtime::RestAfter(begin, kLookEvery);
  }
}

// --- ShardServer ---

ShardServer::ShardServer(runtime::World* world, truetime::TrueTime* truetime, ShardMap* map,
                         ShardServerOptions options, int host)
    : core_(std::make_unique<Core>(world, truetime, map, std::move(options), host)),
      network_(world->network()) {}

ShardServer::~ShardServer() = default;

paxos::StateMachineFactory ShardServer::Factory(std::function<ShardDescriptor(GroupId)> founding) {
  return [this, founding = std::move(founding)](GroupId group) {
    return core_->MakeMachine(group, founding(group));
  };
}

void ShardServer::SetHost(paxos::Host* host) { core_->SetHost(host); }

void ShardServer::SetLocalReads(std::vector<KeyRange> ranges) {
  core_->local_reads().SetRanges(std::move(ranges));
}

Task<void> ShardServer::AwaitIdle() { co_await core_->AwaitIdle(); }

Task<void> ShardServer::Close() { co_await core_->Close(); }

Task<absl::Status> ShardServer::Split(GroupId group, SplitOrder order) {
  return core_->Split(group, std::move(order));
}

Task<absl::Status> ShardServer::Merge(GroupId group, MergeOrder order) {
  return core_->Merge(group, order);
}

Task<absl::Status> ShardServer::Divide(GroupId group, txn::Divide order) {
  return core_->Divide(group, std::move(order));
}

void ShardServer::AddSibling(int host, ShardServer* sibling) {
  siblings_.at(host) = sibling;
  std::vector<ShardServer*> servers = {this};
  for (ShardServer* const other : siblings_) {
    if (other != nullptr && other != this) servers.push_back(other);
  }
  for (ShardServer* const server : servers) server->core_->ShareCacheWith(servers.size());
}

ShardServer& ShardServer::ServerOf(GroupId group) {
  const std::optional<int> host = paxos::OtherHostOf(&network_, group.value(), 0);
  ShardServer* const sibling = host ? siblings_.at(*host).load() : nullptr;
  return sibling == nullptr ? *this : *sibling;
}

runtime::Executor* ShardServer::loop() const { return core_->loop(); }

Task<absl::StatusOr<LockedRows>> ShardServer::Access(LockedRead read) {
  Core& core = *ServerOf(read.group).core_;
  const auto answer = [](Shard* shard, const GroupPtr& group, LockedRead&& one) {
    return shard->participant().Access(group, std::move(one));
  };
  return runtime::RunOn(core.loop(), core.HandleLocal<LockedRows>(answer, std::move(read)));
}

Task<absl::StatusOr<proto::CommitReply>> ShardServer::Commit(CommitCall call) {
  Core& core = *ServerOf(call.group).core_;
  const auto answer = [](Shard* shard, const GroupPtr& group, CommitCall&& one) {
    return shard->coordinator().Commit(group, std::move(one));
  };
  return runtime::RunOn(core.loop(), core.HandleLocal<proto::CommitReply>(answer, std::move(call)));
}

Task<absl::StatusOr<proto::PrepareReply>> ShardServer::Prepare(PrepareCall call) {
  Core& core = *ServerOf(call.group).core_;
  const auto answer = [](Shard* shard, const GroupPtr& group, PrepareCall&& one) {
    return shard->participant().Prepare(group, std::move(one));
  };
  return runtime::RunOn(core.loop(),
                        core.HandleLocal<proto::PrepareReply>(answer, std::move(call)));
}

Task<absl::Status> ShardServer::Release(GroupId group, TransactionId id,
                                        runtime::Timestamp committed) {
  Core& core = *ServerOf(group).core_;
  return runtime::RunOn(core.loop(), core.Release(group, id, committed));
}

bool ShardServer::TryAccess(const LockedRead& read, LockedRows* rows) {
  Core& core = *ServerOf(read.group).core_;
  bool served = false;
  return core.borrower().TryRun([&] { served = core.TryAccess(read, rows); }) && served;
}

std::optional<ReplicaRows> ShardServer::TryRead(const ReplicaRead& read) {
  Core& core = *ServerOf(read.group).core_;
  std::optional<ReplicaRows> rows;
  core.borrower().TryRun([&] { rows = core.reads().TryRead(read); });
  return rows;
}

const std::map<GroupId, std::shared_ptr<Shard>>& ShardServer::all() const { return core_->all(); }

ReplicaReads& ShardServer::reads() { return core_->reads(); }

Shard* ShardServer::FindShard(GroupId group) { return core_->FindShard(group); }

}  // namespace txn

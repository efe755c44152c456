#include "simulation/protocol/transactions/transaction_cluster.h"

#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/metrics/metrics.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/blocking.h"
#include "simulation/protocol/frame/drawn_options.h"
#include "simulation/protocol/frame/pending_work.h"
#include "simulation/protocol/story/testimony.h"
#include "storage/store/store.h"
#include "txn/gateway/session_errors.h"
#include "txn/leader/replica_reads.h"
#include "workload/keys/answers/varied_reads.h"
#include "workload/keys/recorded.h"

namespace simulation {
namespace {

using runtime::Duration;
using runtime::NodeId;
using runtime::Random;
using runtime::Task;
using namespace std::chrono_literals;
using simulated::Universe;
using storage::GroupId;

constexpr Duration kBeginning = 60s;
// The time allowed for the clients' last transactions, including those with long think times.
constexpr Duration kClientsEnd = 60s;
constexpr Duration kConcluded = 20s;
constexpr Duration kReplicasSettle = 20s;
// Extra time for clients that, one after another, hold locks during long think times.
constexpr Duration kThoughts = 20s;
constexpr int kMessagesInLine = 100;
constexpr int kMessagesInTurn = 20;
// The largest clock error that LyingHarms() injects.
constexpr Duration kLargestLie = 3s;
constexpr int kReadAttempts = 10;
constexpr Duration kDataCentreDown = 4s;
constexpr Duration kPause = 200ms;
constexpr Duration kLookEvery = 50ms;

Task<void> PrepareRows(TransactionTruth* truth, TransactionNode* node) {
  workload::WorkloadClient client = node->NewClient();
  while (!(co_await truth->workload->Prepare(&client)).ok()) {
    if (!(co_await runtime::SleepFor(kPause)).ok()) co_return;
  }
  truth->open = true;
}

// A message keeps the speed that its link had when it was sent. So a window full of staged parts
// can block a slow link for minutes after it has healed.
Duration LinkBacklog(const TransactionClusterOptions& options) {
  return options.workload == "huge" ? 240s : 0s;
}

LockWatcher::Faults FaultsOf(const TransactionClusterOptions& options) {
  if (options.clocks_lie) return LockWatcher::Faults::kLyingClocks;
  return options.faultless ? LockWatcher::Faults::kNone : LockWatcher::Faults::kTolerated;
}

bool MayComeLater(const absl::Status& status) {
  return absl::IsUnavailable(status) || absl::IsResourceExhausted(status);
}

// Returns one key per shard that no workload uses.
std::vector<txn::Key> LifeKeys(const TransactionTruth& truth, NodeId node) {
  const workload::KeySpace space(static_cast<int>(truth.shards.size()));
  std::vector<txn::Key> keys;
  keys.reserve(static_cast<size_t>(space.shards()));
  for (int shard = 0; shard < space.shards(); ++shard) {
    keys.push_back(space.At(shard, absl::StrCat("~life", node.value())));
  }
  return keys;
}

Task<absl::Status> WriteAll(std::vector<txn::Key> keys, txn::Transaction* transaction) {
  CO_RETURN_IF_ERROR((co_await transaction->Get(keys, txn::LockMode::kShared)).status());
  for (const txn::Key& key : keys) CO_RETURN_IF_ERROR(transaction->Put(key, "alive"));
  co_return absl::OkStatus();
}

}  // namespace

TransactionCluster::TransactionCluster(Universe* universe, TransactionClusterOptions options)
    : universe_(*universe),
      options_(std::move(options)),
      truth_(universe, options_.clocks_lie),
      locks_(universe, FaultsOf(options_)) {
  const int fewest = options_.roles ? 4 : 3;
  const int nodes = universe_.random().Chance(0.7) ? fewest : 5;
  const auto groups = static_cast<int>(universe_.random().Uniform(2, 4));
  for (int i = 1; i <= nodes; ++i) nodes_.emplace_back(static_cast<uint32_t>(i));
  DrawOptions();
  // Every fourth seed goes without some shortcuts, and every sixteenth without all.
  if (const uint64_t seed = universe_.seed(); seed % 4 == 0) {
    node_options_.client.timing.disabled =
        seed % 16 == 0 ? txn::ShortcutSet::All() : txn::ShortcutSet(runtime::Random(seed).Next());
  }
  if (options_.adjust) options_.adjust(&node_options_);
  AddGroups(groups);
  if (options_.interleaved) Interleave();
  if (!options_.clocks_lie) {
    locks_.ShowLeadersTo(&truth_.journal.answers(), /*on_request=*/options_.workload == "varied");
  }
  if (options_.always_available) truth_.journal.answers().ExpectNoFault();
  truth_.workload = workload::MakeWorkload(options_.workload, &truth_.journal, groups);
  for (const NodeId node : nodes_) {
    for (txn::Key& key : LifeKeys(truth_, node)) truth_.journal.answers().LeaveOut(std::move(key));
  }
  AddNodes();
  if (options_.sizes != TransactionClusterOptions::Sizes::kDefault) DrawDistances();
  if (options_.distance) frame_.SetDistance(*options_.distance);
  if (options_.reshapes) watcher_.emplace(&universe_);
}

void TransactionCluster::DrawDistances() {
  const simulated::LinkFaults usual;
  frame_.SetDistance(OneOf<Duration>(&universe_.random(), {usual.delay_mean, 5ms, 40ms}));
}

void TransactionCluster::DrawOptions() {
  Random& random = universe_.random();
  node_options_.of_host.nodes = nodes_;
  node_options_.of_host.host = DrawHostOptions(&random);
  node_options_.of_host.host.log_given_bytes_max = OneOf<size_t>(&random, {0, 4 << 10, 1 << 30});
  node_options_.clients = static_cast<int>(random.Uniform(1, 4));
  node_options_.client.rest = OneOf<Duration>(&random, {20ms, 60ms, 200ms});
  DrawGatewayOptions(&random, &node_options_.gateway);
  DrawShardOptions(&random, &node_options_.shards, &node_options_.gateway);
  DrawBuffers();
  if (options_.reshapes) {
    node_options_.reshaping =
        ShardOperatorOptions{.nodes = nodes_,
                             .rest = OneOf<Duration>(&random, {200ms, 500ms, 2s}),
                             .roles = options_.roles};
  }
}

void TransactionCluster::DrawBuffers() {
  using enum TransactionClusterOptions::Sizes;
  Random& random = universe_.random();
  txn::GatewayOptions& gateway = node_options_.gateway;
  if (options_.sizes == kDefault) {
    node_options_.of_host.host = {};
    node_options_.shards = {};
    gateway = {};
  } else if (options_.sizes == kSmallBuffers || random.Chance(0.25)) {
    gateway.write_bytes_max =
        options_.sizes == kSmallBuffers ? OneOf<size_t>(&random, {100, 500, 4000}) : 100;
    gateway.part_bytes = OneOf<size_t>(&random, {100, 400, 4000});
    gateway.lock_bytes_max = OneOf<size_t>(&random, {200, 4000, 1 << 20});
  }
  gateway.scratch = &scratch_;
}

void TransactionCluster::AddGroups(int count) {
  const workload::KeySpace space(count);
  for (int i = 0; i < count; ++i) {
    std::vector<NodeId> members;
    const auto first = universe_.random().Uniform(0, static_cast<int64_t>(nodes_.size()) - 1);
    const size_t voters = universe_.random().Chance(0.5) && !options_.together ? 3 : nodes_.size();
    members.reserve(voters);
    for (size_t j = 0; j < voters; ++j) {
      members.push_back(nodes_[(static_cast<size_t>(first) + j) % nodes_.size()]);
    }
    const GroupId group(static_cast<uint64_t>(i) + 1);
    truth_.beginning.groups.emplace(
        group, options_.roles ? TwoDataCentres() : paxos::Configuration::Initial(members));
    truth_.shards.push_back(
        {.group = group, .range = space.RangeOf(i), .generation = 1, .nodes = members});
    truth_.keys.emplace_back(space.RangeOf(i));
    truth_.last_group = group;
  }
}

void TransactionCluster::Interleave() {
  Random& random = universe_.random();
  const size_t count = truth_.keys.size();
  const std::vector<txn::Key> keys = workload::VariedKeys(static_cast<int>(count));
  std::vector<std::vector<storage::KeyRange>> ranges(count);
  storage::Key start;
  for (size_t dealt = 0, next = 0; next < keys.size(); ++dealt) {
    next += static_cast<size_t>(random.Uniform(1, 6));
    const storage::Key end = next < keys.size() ? keys[next] : storage::Key();
    // Each shard gets a range. Two later ones that touch may be of the same shard.
    const auto any = static_cast<size_t>(random.Uniform(0, std::ssize(ranges) - 1));
    ranges[dealt < count ? dealt : any].push_back({std::exchange(start, end), end});
  }
  for (size_t i = 0; i < count; ++i) truth_.keys[i] = storage::KeySet::Of(std::move(ranges[i]));
}

void TransactionCluster::AddNodes() {
  for (const NodeId id : nodes_) {
    simulated::NodeOptions options;
    options.program = [this](runtime::World& world) {
      return std::make_unique<TransactionNode>(
          &universe_, static_cast<simulated::NodeWorld*>(&world), &truth_, node_options_);
    };
    frame_.AddNode(id, options);
  }
}

std::vector<TransactionNode*> TransactionCluster::Programs() const {
  std::vector<TransactionNode*> programs;
  for (const NodeId id : nodes_) {
    TransactionNode* const program = FindTransactionNode(universe_.node(id));
    if (program != nullptr) programs.push_back(program);
  }
  return programs;
}

std::vector<txn::ShardLocation> TransactionCluster::Shards() const {
  if (!options_.reshapes) return truth_.shards;
  cluster::Directory all;
  for (const TransactionNode* const program : Programs()) all.Merge(program->known());
  std::vector<txn::ShardLocation> shards;
  for (const auto& [group, shard] : all.shards()) {
    txn::ShardLocation location{
        .group = group, .range = {}, .generation = shard.descriptor.generation};
    std::vector<paxos::Member> members = shard.configuration.members();
    std::ranges::sort(members, {}, [](const paxos::Member& member) {
      return std::pair(!member.has_rows(), member.replica);
    });
    for (const paxos::Member& member : members) location.nodes.push_back(member.node);
    for (const storage::KeyRange& range : shard.descriptor.keys)
      shards.emplace_back(location).range = range;
  }
  std::ranges::sort(shards, {}, [](const txn::ShardLocation& one) { return one.range.start; });
  return shards;
}

void TransactionCluster::DemandCover() {
  storage::Key end;
  const std::vector<txn::ShardLocation> shards = Shards();
  for (const txn::ShardLocation& shard : shards) {
    if (shard.range.start != end) break;
    end = shard.range.end;
    if (end.empty() && &shard == &shards.back()) return;
  }
  universe_.Fail(absl::StrCat("SH-COVER: the shards do not cover all keys once: see '", end, "'"));
}

bool TransactionCluster::OnEveryNode(const std::function<Task<void>(TransactionNode*)>& task,
                                     Duration limit) {
  const std::vector<TransactionNode*> programs = Programs();
  const auto all = static_cast<int>(programs.size());
  int ended = 0;
  for (TransactionNode* const program : programs) program->Spawn(CountUp(task(program), &ended));
  const auto have_ended = [&] { return ended == all; };
  const Duration paused = truth_.workload->long_pauses();
  return universe_.RunUntil(have_ended, limit) ||
         universe_.RunUntil(have_ended, truth_.workload->long_pauses() - paused);
}

void TransactionCluster::Open() {
  truth_.members_stay = options_.roles;
  if (!frame_.Open()) return;
  TransactionNode* const first = Programs().front();
  first->Spawn(PrepareRows(&truth_, first));
  if (!universe_.RunUntil([this] { return truth_.open; }, kBeginning)) {
    frame_.FailLiveness("what there has to be in the beginning cannot be written");
  }
  if (options_.clocks_lie) universe_.Spawn(LookForContradictions());
}

void TransactionCluster::LoseEachDataCentre() {
  if (!universe_.violation().ok()) return;
  const bool first_lags = universe_.random().Chance(0.5);
  simulated::NodeWorld& lagging = universe_.node(NodeId(first_lags ? 1 : 2));
  simulated::NodeWorld& lost = universe_.node(NodeId(first_lags ? 2 : 1));
  simulated::NodeWorld& witness = universe_.node(NodeId(3));
  simulated::NodeWorld& read_only = universe_.node(NodeId(4));
  universe_.RunFor(kDataCentreDown);
  lagging.Crash();
  universe_.RunFor(kDataCentreDown);
  lost.Crash();
  read_only.Crash();  // It could supply the entries too.
  lagging.Restart();
  const auto leads_all = [&lagging] {
    TransactionNode* const node = FindTransactionNode(lagging);
    return node != nullptr && node->host() != nullptr &&
           std::ranges::all_of(node->host()->groups(),
                               [](const auto& group) { return group->leading().has_value(); });
  };
  // A witness that has fallen behind and taken a snapshot has no entries before that.
  const auto& snapshots =
      witness.metrics().GetCounter("isochron_paxos_snapshots_installed_total", "", {});
  if (universe_.RunUntil(leads_all, kReplicasSettle)) {
    universe_.experiments().Probe("simulation.caught_up_from_witness");
    universe_.RunFor(kDataCentreDown);
  } else if (snapshots.value() == 0) {
    frame_.FailLiveness("PX-WITNESS-LOG: a full voter does not catch up from the witness");
  }
  lost.Restart();
  read_only.Restart();
}

void TransactionCluster::Chaos(std::vector<Harm> harms, Duration length) {
  truth_.members_stay = false;
  frame_.Chaos(std::move(harms), length);
}

void TransactionCluster::Settle() {
  if (!universe_.violation().ok()) return;
  truth_.calm = true;
  // Wait for the next readings, which expose a clock that was wrong.
  if (options_.clocks_lie) universe_.RunFor(2 * node_options_.of_host.truetime.poll_period);
  if (!frame_.Settle()) return;
  // A commit with a future timestamp becomes visible only once that time has passed.
  if (options_.clocks_lie) universe_.RunFor(kLargestLie);
}

Task<void> TransactionCluster::ProveAlive(TransactionNode* node) {
  const std::vector<txn::Key> keys = LifeKeys(truth_, node->node());
  std::optional<txn::Age> age;
  while (true) {
    const absl::StatusOr<runtime::Timestamp> written = co_await node->gateway().Run(
        [keys](txn::Transaction* transaction) { return WriteAll(keys, transaction); }, &age);
    if (written.ok()) break;
    // A full shard or gateway refuses transactions of any age, so busy clients could take every
    // place that becomes free.
    truth_.making_room |= txn::IsOverload(written.status()) &&
                          HasRefusingLimits(node_options_.shards, node_options_.gateway);
    if (!(co_await runtime::SleepFor(kPause)).ok()) co_return;
  }
  while (true) {
    const auto reads = node->gateway().BeginReadOnly(txn::ReadBound::Strong());
    const absl::StatusOr<txn::Values> values = co_await reads->Get(keys);
    if (values.ok()) {
      const bool all = std::all_of(values->begin(), values->end(),
                                   [](const auto& value) { return value.has_value(); });
      if (!all) universe_.Fail("TX-EXTERNAL: a strong read misses what was acknowledged");
      co_return;
    }
    if (!(co_await runtime::SleepFor(kPause)).ok()) co_return;
  }
}

void TransactionCluster::DemandLife() {
  if (!universe_.violation().ok()) return;
  const auto prove = [this](TransactionNode* node) { return ProveAlive(node); };
  Duration limit = 3 * lease() + node_options_.shards.participant.silence_max;
  if (truth_.workload->locks_ranges()) {
    // Range locks serialize the clients, so allow one full transaction for each.
    const auto clients = node_options_.clients * static_cast<int64_t>(nodes_.size());
    limit += kThoughts + clients * kMessagesInTurn * frame_.distance();
  }
  // Allow for queueing when the Paxos pipeline is short and the network is slow.
  limit += kMessagesInLine * frame_.distance() + LinkBacklog(options_);
  if (!OnEveryNode(prove, limit)) {
    frame_.FailLiveness(
        "three leases after all was well, a node has not written and read all shards");
  }
  truth_.making_room = false;
}

bool TransactionCluster::AllIdle() const {
  const std::vector<TransactionNode*> programs = Programs();
  return std::all_of(programs.begin(), programs.end(),
                     [](const TransactionNode* program) { return program->busy() == 0; });
}

std::string TransactionCluster::PendingWork() const {
  std::string text;
  for (TransactionNode* const program : Programs()) absl::StrAppend(&text, program->PendingWork());
  return text;
}

Task<void> TransactionCluster::Conclude(TransactionNode* node) {
  for (const workload::TransactionJournal::Doubt& doubt : truth_.journal.doubts()) {
    const auto may_be_forgotten = [&] {
      return doubt.id.begun + node_options_.shards.machine.outcome_retention <
             universe_.true_time();
    };
    absl::StatusOr<txn::Outcome> outcome =
        co_await node->gateway().Conclude(doubt.id, doubt.coordinator);
    while (MayComeLater(outcome.status()) && !may_be_forgotten()) {
      if (!(co_await runtime::SleepFor(kPause)).ok()) co_return;
      outcome = co_await node->gateway().Conclude(doubt.id, doubt.coordinator);
    }
    // A gateway with an old map may have sent the commit to a closed shard, which cannot answer.
    // A shard with so recent a commit must not close, so the history has to show an abort.
    const auto saw_it_close = [&](TransactionNode* one) {
      return one->host() != nullptr && one->host()->IsOver(doubt.coordinator);
    };
    if (!outcome.ok() && !may_be_forgotten() && std::ranges::any_of(Programs(), saw_it_close)) {
      outcome = txn::Outcome::Aborted("its shard had closed");
    }
    if (outcome.ok()) {
      truth_.journal.Concluded(doubt, *outcome);
    } else if (!may_be_forgotten()) {
      universe_.Fail(absl::StrCat("TX-ONCE: nobody knows what came of a transaction: ",
                                  outcome.status().ToString()));
    }
  }
}

Task<void> TransactionCluster::ReadAll(TransactionNode* node) const {
  workload::WorkloadClient client = node->NewClient();
  while (!(co_await truth_.workload->ReadAll(&client)).ok()) {
    if (!(co_await runtime::SleepFor(kPause)).ok()) co_return;
  }
}

void TransactionCluster::DemandRest() {
  if (!universe_.violation().ok()) return;
  truth_.quiet = true;
  if (!universe_.RunUntil([this] { return AllIdle(); }, kClientsEnd)) {
    return frame_.FailLiveness("a client waits for an answer long after all has healed");
  }
  universe_.Note(truth_.journal.doubts().size());
  if (!OnEveryNode([this](TransactionNode* node) { return Conclude(node); }, kConcluded)) {
    return frame_.FailLiveness("outcomes cannot be found out");
  }
  const txn::ShardServerOptions& shards = node_options_.shards;
  // A lagging replica keeps its stale transactions until a snapshot arrives, so allow time for one.
  const Duration limit = shards.participant.silence_max + shards.participant.guard_length +
                         2 * lease() + 5s + LinkBacklog(options_) +
                         SnapshotMax(node_options_.of_host.host, frame_.distance());
  const auto rests = [this] { return PendingWork().empty(); };
  if (!universe_.RunUntil(rests, limit) &&
      !(HasOnlyStagedParts(PendingWork()) &&
        universe_.RunUntil(rests, std::ssize(nodes_) * shards.participant.parts_kept_for()))) {
    return frame_.FailLiveness(
        "locks, prepared transactions or outcomes stay when nothing goes on");
  }
  const Duration read_max = 3 * lease() + options_.full_read_messages * frame_.distance();
  if (!OnEveryNode([this](TransactionNode* node) { return ReadAll(node); }, read_max)) {
    return frame_.FailLiveness("what was written cannot be read");
  }
  DemandEquality();
}

bool TransactionCluster::HasDeletedRanges() const {
  for (const txn::ShardLocation& shard : Shards()) {
    for (const NodeId id : shard.nodes) {
      TransactionNode* const node = FindTransactionNode(universe_.node(id));
      if (node == nullptr || node->host() == nullptr || node->host()->store() == nullptr) continue;
      if (node->host()->store()->HasDeletedToErase(shard.group, runtime::Timestamp::Max())) {
        return true;
      }
    }
  }
  return false;
}

void TransactionCluster::DemandErasure() {
  if (!universe_.violation().ok() || !HasDeletedRanges()) return;
  const paxos::HostOptions& host = node_options_.of_host.host;
  // A replica collects nothing while it keeps a snapshot for a peer that may not come back.
  const Duration limit = node_options_.shards.machine.version_retention + kReplicasSettle +
                         host.snapshot_idle_max + (2 * host.collect_period);
  for (Duration waited{}; HasDeletedRanges(); waited += 1s) {
    if (waited > limit) return frame_.FailLiveness("TX-DROP: an idle replica erases no range");
    universe_.RunFor(1s);
  }
  DemandRest();
}

Task<void> TransactionCluster::ReadReplicas(TransactionNode* node, NodeId id,
                                            AllContents* contents) {
  for (const txn::ShardLocation& shard : Shards()) {
    if (node->host() == nullptr || node->host()->store() == nullptr) co_return;
    const std::shared_ptr<paxos::Group> group = node->host()->FindGroup(shard.group);
    // Until the checkpoint catches up, the store has rows newer than its recorded slot.
    if (group == nullptr || group->checkpoint() < group->applied()) continue;
    // All ranges of a shard are read at once.
    if (contents->contains({shard.group, id})) continue;
    const storage::KeySet keys = group->applied_state().keys;
    absl::StatusOr<storage::View> view = node->host()->store()->NewView(shard.group);
    if (!view.ok()) co_return;
    const txn::ReplicaRead read{.group = shard.group, .at = txn::ReplicaRead::At::kAtLeast};
    if (group->witness() && (co_await node->shards().reads().Read(read)).ok()) {
      universe_.Fail(absl::StrCat("PX-WITNESS: the witness on node ", id.value(), " serves reads"));
    }
    auto shared = std::make_shared<storage::View>(*std::move(view));
    absl::StatusOr<ReplicaContents> found =
        co_await runtime::RunBlocking(&universe_.node(id).blocking(),
                                      [shared, keys] { return ReadContents(shared.get(), keys); });
    read_error_.Update(found.status());
    if (found.ok()) (*contents)[{shard.group, id}] = *std::move(found);
  }
}

bool TransactionCluster::CaughtUp(const txn::ShardLocation& shard) const {
  std::set<storage::Slot> applied;
  for (const NodeId node : shard.nodes) {
    TransactionNode* const program = FindTransactionNode(universe_.node(node));
    if (program == nullptr || program->host() == nullptr) return false;
    const std::shared_ptr<paxos::Group> group = program->host()->FindGroup(shard.group);
    if (group == nullptr || group->checkpoint() < group->applied()) return false;
    applied.insert(group->applied());
  }
  return applied.size() == 1;
}

bool TransactionCluster::AllReadable(AllContents* contents) {
  contents->clear();
  read_error_ = absl::OkStatus();
  // Reading is costly, and of no use while a replica lags.
  const auto caught_up = [this](const txn::ShardLocation& shard) { return CaughtUp(shard); };
  if (!std::ranges::all_of(Shards(), caught_up)) return false;
  const auto read = [this, contents](TransactionNode* node) {
    return ReadReplicas(node, node->node(), contents);
  };
  if (!OnEveryNode(read, kReplicasSettle)) return false;
  for (const txn::ShardLocation& shard : Shards()) {
    const auto first = contents->find({shard.group, shard.nodes.front()});
    for (const NodeId node : shard.nodes) {
      const auto found = contents->find({shard.group, node});
      if (first == contents->end() || found == contents->end()) return false;
      if (found->second.applied != first->second.applied) return false;
    }
  }
  return true;
}

void TransactionCluster::DemandEquality() {
  AllContents contents;
  // A lagging replica may need a snapshot first.
  const int64_t attempts = kReadAttempts + LinkBacklog(options_) / 1s +
                           SnapshotMax(node_options_.of_host.host, frame_.distance()) / 1s;
  for (int64_t attempt = 0; !AllReadable(&contents); ++attempt) {
    if (!universe_.violation().ok()) return;
    if (attempt == attempts) {
      return frame_.FailLiveness(read_error_.ok()
                                     ? "a replica does not catch up long after all has healed"
                                     : "a replica cannot be read: " + read_error_.ToString());
    }
    universe_.RunFor(1s);
  }
  if (options_.reshapes) DemandCover();
  for (const txn::ShardLocation& shard : Shards()) {
    for (const NodeId node : shard.nodes) Compare(contents, shard.group, shard.nodes.front(), node);
  }
}

void TransactionCluster::Compare(const AllContents& contents, GroupId group, NodeId first,
                                 NodeId other) {
  const ReplicaContents& found = contents.at({group, other});
  if (found.witness) {
    if (found.versions.empty()) return;
    return universe_.Fail(
        absl::StrCat("PX-WITNESS: node ", other.value(), " stores rows of group ", group.value()));
  }
  const std::string difference = Difference(contents.at({group, first}), found);
  if (difference.empty()) return;
  universe_.Fail(absl::StrCat("replicas differ: group ", group.value(), " on nodes ", first.value(),
                              " and ", other.value(), ": ", difference));
}

void TransactionCluster::Judge() {
  if (universe_.violation().ok()) JudgeWorkload();
  if (universe_.violation().ok() || !universe_.tracing() || !truth_.journal.HasOperations()) return;
  // Whichever check has failed, the clients may have seen an anomaly.
  const checker::History history = truth_.journal.History();
  if (options_.clocks_lie) {
    Testify(&universe_, history, {.model = *checker::FindModel("serializable")});
  } else if (!Testify(&universe_, history, {})) {
    Testify(&universe_, history, {.timestamps = true});
  }
}

void TransactionCluster::JudgeWorkload() {
  universe_.Note(truth_.journal.committed());
  universe_.Note(truth_.journal.read_only());
  absl::Status judged = truth_.workload->Judge();
  if (judged.ok() && !options_.clocks_lie) judged = truth_.journal.answers().Judge();
  if (!judged.ok()) return universe_.Fail(std::string(judged.message()));
  if (options_.clocks_lie) JudgeLiars();
}

Task<void> TransactionCluster::LookForContradictions() {
  while ((co_await runtime::SleepFor(kLookEvery)).ok()) {
    for (TransactionNode* const program : Programs()) {
      contradiction_seen_ |= program->truetime().peers().contradiction_count() > 0;
    }
  }
}

void TransactionCluster::JudgeLiars() {
  if (contradiction_seen_) universe_.experiments().Probe("simulation.contradiction_seen");
  const absl::Status strict = truth_.journal.JudgeRealTime();
  if (strict.ok()) return;
  universe_.experiments().Probe("simulation.real_time_lost");
  if (contradiction_seen_) return;
  universe_.Fail(absl::StrCat("TT-CONTRADICTION: no clock was found to lie, and yet: ",
                              std::string(strict.message())));
}

}  // namespace simulation

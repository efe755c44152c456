#include "simulation/protocol/story/group_stage.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "simulation/protocol/story/captions.h"

namespace simulation {

using runtime::NodeId;
using namespace std::chrono_literals;

namespace {

constexpr storage::GroupId kStagedGroup(1);
using AppliedTexts = std::map<paxos::Slot, std::string>;

// A state machine that only tells the stage what it applies.
class TextMachine final : public paxos::StateMachine {
 public:
  explicit TextMachine(AppliedTexts* applied) : applied_(*applied) {}

  storage::KeySet keys() const override { return {"a", "b"}; }
  runtime::Task<absl::Status> Restored(storage::Store*, paxos::Slot, runtime::Timestamp) override {
    co_return absl::OkStatus();
  }
  runtime::Task<absl::Status> Apply(std::vector<paxos::Command> commands,
                                    storage::ApplyBatch*) override {
    for (const paxos::Command& command : commands) applied_[command.slot] = *command.bytes;
    co_return absl::OkStatus();
  }
  void Applied(paxos::Slot, runtime::Timestamp) override {}
  void StateLost() override {}
  void LeadershipGained(paxos::Ballot) override {}
  void LeadershipLost(paxos::Ballot) override {}

 private:
  AppliedTexts& applied_;
};

class TextNode final : public HostNode {
 public:
  TextNode(simulated::Universe* universe, simulated::NodeWorld* world, Foundings* foundings,
           HostNodeOptions options, AppliedTexts* applied)
      : HostNode(universe, world, world, foundings, std::move(options)), applied_(applied) {
    Begin();
  }
  ~TextNode() override { DropHost(); }

 private:
  paxos::StateMachineFactory Factory() override {
    return [this](storage::GroupId) { return std::make_unique<TextMachine>(applied_); };
  }
  void LostLog(const absl::Status& why) override {
    universe().Fail(absl::StrCat("PX-DURABLE: ", why.message()));
  }

  AppliedTexts* const applied_;
};

}  // namespace

GroupStage::GroupStage(simulated::Universe* universe, GroupCast cast)
    : Voice(universe), universe_(*universe) {
  universe_.experiments().SetBuggify(false);
  HostNodeOptions options;
  options.compares_clocks = cast.compares_clocks;
  options.host.support_length = 0s;  // The plays show the leases of the paper.
  options.host.tick_period = 1ms;
  options.host.replica.election_jitter = 200ms;
  options.host.replica.retransmit_after = 450ms;
  for (uint32_t node = 1; node <= cast.nodes; ++node) options.nodes.emplace_back(node);
  if (cast.has_group)
    foundings_.groups[kStagedGroup] = paxos::Configuration::Initial(options.nodes);
  for (const NodeId node : options.nodes) {
    if (node > NodeId(2)) options.host.candidacies_max = 0;
    const auto program = [this, options](runtime::World& world) {
      return std::make_unique<TextNode>(&universe_, static_cast<simulated::NodeWorld*>(&world),
                                        &foundings_, options, &applied_[world.node().value()]);
    };
    frame_.AddNode(node, {.program = program});
    // Each link has its own delay, so that answers come one after the other.
    for (const NodeId peer : options.nodes)
      universe_.link(node, peer).delay_min = 6ms + (node.value() + peer.value()) * 1ms;
  }
  // Each replica puts off its first election as soon as it exists.
  for (std::vector<NodeId> late = options.nodes; cast.has_group && !late.empty();) {
    const auto exists = [this](NodeId node) { return GroupOn(node.value()) != nullptr; };
    if (!frame_.Demand([&] { return std::ranges::any_of(late, exists); }, 5s, "no replica starts"))
      return;
    const NodeId node = *std::ranges::find_if(late, exists);
    On(node.value(), [&] { GroupOn(node.value())->SetFirstCandidate(paxos::ReplicaId()); });
    std::erase(late, node);
  }
  frame_.Open();
}

HostNode* GroupStage::ProgramOf(uint32_t node) {
  return static_cast<HostNode*>(universe_.node(NodeId(node)).program());
}

std::shared_ptr<paxos::Group> GroupStage::GroupOn(uint32_t node) {
  const HostNode* const program = ProgramOf(node);
  if (program == nullptr || program->host() == nullptr) return nullptr;
  return program->host()->FindGroup(kStagedGroup);
}

truetime::TrueTime& GroupStage::ClockOf(uint32_t node) { return ProgramOf(node)->truetime(); }

void GroupStage::On(uint32_t node, const std::function<void()>& work) {
  if (!universe_.violation().ok()) return;
  static_cast<simulated::SimulatedExecutor&>(universe_.node(NodeId(node)).loop(0)).Do(work);
}

void GroupStage::Stand(uint32_t node) {
  On(node, [&] { GroupOn(node)->SetFirstCandidate(paxos::ReplicaId(node)); });
}

void GroupStage::AwaitLeader(uint32_t node) {
  frame_.Demand([&] { return GroupOn(node) != nullptr && GroupOn(node)->leading(); }, 15s,
                absl::StrCat("node ", node, " is not elected"));
  universe_.RunFor(40ms);
}

void GroupStage::AwaitCatchUp(uint32_t node, uint32_t leader) {
  const auto caught_up = [&] {
    return GroupOn(node) != nullptr && GroupOn(node)->applied() >= GroupOn(leader)->applied();
  };
  frame_.Demand(caught_up, 10s, absl::StrCat("node ", node, " does not catch up"));
  universe_.RunFor(40ms);
}

runtime::Task<void> GroupStage::Propose(Write* write) {
  const std::shared_ptr<paxos::Group> group = GroupOn(write->node);
  const absl::StatusOr<paxos::Proposed> proposed = co_await group->Propose(
      write->value, ClockOf(write->node).Now().latest, paxos::Until::kChosen, std::nullopt, nullptr,
      [write](paxos::Proposed assigned) { write->proposed = assigned; });
  write->answer = proposed.ok() ? "ok" : "an error";
  ShowArrow(LaneOf(NodeId(write->node)), write->client, write->answer);
}

const GroupStage::Write* GroupStage::Send(std::string client, uint32_t node, std::string value) {
  Write* const write = &writes_.emplace_back(std::move(client), node, std::move(value));
  ShowArrow(write->client, LaneOf(NodeId(node)), "write " + write->value);
  universe_.RunFor(100us);
  On(node, [&] { ProgramOf(node)->Spawn(Propose(write)); });
  return write;
}

const GroupStage::Write* GroupStage::Await(const Write* write) {
  universe_.RunUntil([write] { return write->answer != "no answer"; }, 1s);
  universe_.RunFor(100us);
  return write;
}

bool GroupStage::Pin(const std::string& client, uint32_t node, runtime::Timestamp at) {
  bool pinned = false;
  ShowArrow(client, LaneOf(NodeId(node)), "read at " + CaptionOf(at));
  On(node, [&] { pinned = GroupOn(node)->Pin(at).ok(); });
  ShowArrow(LaneOf(NodeId(node)), client, pinned ? "x is not set" : "refused");
  universe_.RunFor(100us);
  return pinned;
}

std::string GroupStage::ValueAt(uint32_t node, paxos::Slot slot) {
  if (applied_[node].contains(slot)) return applied_[node][slot];
  return GroupOn(node) != nullptr && GroupOn(node)->applied() >= slot ? "a no-op" : "nothing";
}

void GroupStage::Crash(uint32_t node) {
  ShowFault(node, "crashes");
  universe_.node(NodeId(node)).Crash();
}

void GroupStage::Restart(uint32_t node) {
  ShowFault(node, "restarts");
  universe_.node(NodeId(node)).Restart();
}

void GroupStage::SetCut(uint32_t a, uint32_t b, bool cut) {
  universe_.link(NodeId(a), NodeId(b)).cut = universe_.link(NodeId(b), NodeId(a)).cut = cut;
}

void GroupStage::ShiftClock(uint32_t node, runtime::Duration offset) {
  On(node, [&] { ClockOf(node).Inject({.offset = offset}); });
}

}  // namespace simulation

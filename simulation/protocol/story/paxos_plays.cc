// The plays about one Paxos group.
#include <string>

#include "absl/strings/str_cat.h"
#include "simulation/protocol/story/captions.h"
#include "simulation/protocol/story/group_stage.h"
#include "simulation/protocol/story/plays.h"

namespace simulation {
namespace {

using absl::StrCat;
using runtime::NodeId;
using simulated::Universe;
using namespace std::chrono_literals;
using StagedWrite = GroupStage::Write;

void ElectFirst(GroupStage* stage) {
  stage->Stand(1);
  stage->AwaitLeader(1);
}

// Writes a value that must succeed, and waits until the followers know that it is chosen.
const StagedWrite* WriteThrough(Universe* universe, GroupStage* stage, const char* client,
                                uint32_t node, const char* value) {
  const StagedWrite* const write = stage->Await(stage->Send(client, node, value));
  if (write->answer != "ok") universe->Fail(StrCat("LIVENESS: ", client, " gets ", write->answer));
  universe->RunFor(40ms);
  return write;
}

// Tells what `node` has in the slot of `write`, and fails if an acknowledged value is not there.
void JudgeSlot(Universe* universe, GroupStage* stage, const StagedWrite& write, uint32_t node) {
  const std::string value = stage->ValueAt(node, write.proposed.slot);
  stage->Say(StrCat(write.client, " got ", write.answer, " for ", write.value, " in slot ",
                    write.proposed.slot.value(), ". Node ", node, " has ", value, " there."));
  if (write.answer != "ok" || value == write.value) return;
  universe->Fail("PX-ONE-VALUE: one slot has two values, and an acknowledged write is lost.");
}

void PlayElection(Universe* universe) {
  GroupStage stage(universe);
  stage.Say(
      "Three replicas must agree on one log, though any of them may crash. First they need a "
      "leader. Node 1 is the first to try.");
  universe->RunFor(1ms);
  ElectFirst(&stage);
  stage.Say("Node 1 leads. Alice writes x=1, and is answered when two of the three have it.");
  WriteThrough(universe, &stage, "Alice", 1, "x=1");
  stage.Say(
      "Node 1 crashes. The others cannot tell that from a slow network, so they wait until their "
      "lease votes for it have run out.");
  stage.Crash(1);
  stage.AwaitLeader(2);
  stage.Say("Node 2 leads in a higher ballot. Two replicas are a majority, so Bob can write x=2.");
  const StagedWrite* const write = WriteThrough(universe, &stage, "Bob", 2, "x=2");
  stage.Say("Node 1 comes back. It hears of the higher ballot, and fetches what it has missed.");
  stage.Restart(1);
  stage.AwaitCatchUp(1, 2);
  JudgeSlot(universe, &stage, *write, 1);
}

void PlayDuel(Universe* universe) {
  GroupStage stage(universe);
  // Node 2 is nearer to node 3, whose vote decides.
  universe->link(NodeId(1), NodeId(3)).delay_min = 30ms;
  stage.Say(
      "Nodes 1 and 2 stand for election at the same moment. Both use round 1, so their own "
      "numbers order the ballots: 1.2 is above 1.1.");
  universe->RunFor(1ms);
  stage.Stand(1);
  stage.Stand(2);
  stage.AwaitLeader(2);
  stage.Say("Only one of them could get a majority. Alice writes x=1 through the winner.");
  const StagedWrite* const write = WriteThrough(universe, &stage, "Alice", 2, "x=1");
  stage.AwaitCatchUp(1, 2);
  JudgeSlot(universe, &stage, *write, 1);
}

void PlayInheritedValue(Universe* universe) {
  GroupStage stage(universe);
  ElectFirst(&stage);
  stage.Say(
      "Node 1 leads, but cannot reach node 2. Alice writes x=1, and nodes 1 and 3 accept it.");
  stage.ShowFault(1, "loses its link to node 2");
  stage.SetCut(1, 2, true);
  const StagedWrite* const write = stage.Await(stage.Send("Alice", 1, "x=1"));
  stage.Say(
      "Node 1 crashes before it tells the others that x=1 is chosen. Node 2, which has never seen "
      "the value, will be the next leader. Watch the promise of node 3.");
  stage.Crash(1);
  stage.AwaitLeader(2);
  JudgeSlot(universe, &stage, *write, 2);
}

void PlayMinority(Universe* universe) {
  GroupStage stage(universe, {.nodes = 5});
  ElectFirst(&stage);
  stage.Say(
      "Node 1 leads five replicas. The network splits, and leaves it only node 5. Alice writes x=1 "
      "on that side.");
  stage.ShowFault(1, "is cut off with node 5");
  universe->Partition({{NodeId(1), NodeId(5)}, {NodeId(2), NodeId(3), NodeId(4)}});
  const StagedWrite* const write = stage.Await(stage.Send("Alice", 1, "x=1"));
  stage.Say(StrCat("Alice gets ", write->answer,
                   ". The other three elect node 2, and none of them has heard of x=1."));
  stage.AwaitLeader(2);
  stage.Say("The network heals, and the two sides meet.");
  stage.ShowFault(1, "is connected again");
  universe->Partition({});
  stage.AwaitCatchUp(1, 2);
  stage.AwaitCatchUp(5, 2);
  JudgeSlot(universe, &stage, *write, 2);
}

void PlayLateAccept(Universe* universe) {
  GroupStage stage(universe);
  ElectFirst(&stage);
  stage.Say("Node 1 leads, and proposes Alice's x=1. One Accept is lost, and the other is slow.");
  stage.ShowFault(1, "loses its link to node 2");
  stage.SetCut(1, 2, true);
  universe->Clog(NodeId(1), NodeId(3), 300ms);
  const StagedWrite* const write = stage.Send("Alice", 1, "x=1");
  universe->RunFor(50ms);
  stage.Say(
      "The clocks of nodes 2 and 3 jump ahead, so they take the lease for over and elect node 2. "
      "Paxos must agree even with two leaders.");
  for (const uint32_t node : {2, 3}) {
    stage.ShowFault(node, "its clock jumps by 4 s");
    stage.ShiftClock(node, 4s);
  }
  universe->RunFor(1ms);
  stage.Stand(2);
  stage.AwaitLeader(2);
  stage.Say("Now the Accept of the old ballot reaches node 3, which has promised the new one.");
  universe->RunFor(250ms);
  JudgeSlot(universe, &stage, *write, 2);
}

// Crashes node 1. Returns the timestamp of a write through its successor.
runtime::Timestamp WriteAfterFailover(Universe* universe, GroupStage* stage) {
  stage->Say("Node 1 crashes, and node 2 is elected.");
  stage->Crash(1);
  stage->AwaitLeader(2);
  const runtime::Timestamp at = WriteThrough(universe, stage, "Bob", 2, "x=2")->proposed.timestamp;
  stage->Say(StrCat("Bob writes x=2 through node 2. It gets the timestamp ", CaptionOf(at), "."));
  return at;
}

void PlayBeyondTheLease(Universe* universe) {
  GroupStage stage(universe);
  ElectFirst(&stage);
  const runtime::Timestamp at = universe->true_time() + 5s;
  stage.Say(StrCat("Node 1 has a lease of 3 s. Alice asks it for the snapshot at ", CaptionOf(at),
                   ", which lies after the end of that lease."));
  const bool served = stage.Pin("Alice", 1, at);
  stage.Say(served ? "It answers, and promises to write only above that timestamp."
                   : "It refuses: it cannot speak for the leaders that follow it.");
  if (WriteAfterFailover(universe, &stage) <= at && served)
    universe->Fail("PX-WITHIN-LEASE: Bob's write changes the snapshot that Alice has read.");
}

void PlayFastClock(Universe* universe) {
  GroupStage stage(universe);
  stage.ShiftClock(1, 5s);
  ElectFirst(&stage);
  universe->RunFor(1500ms);
  stage.Say("Node 1 leads. Its clock is 5 s fast, far beyond its error bound.");
  const runtime::Timestamp at = stage.ClockOf(1).Now().latest;
  if (!stage.Pin("Alice", 1, at)) return universe->Fail("LIVENESS: the leader serves no read.");
  stage.Say(StrCat("Alice reads the snapshot at ", CaptionOf(at),
                   ". No log records that, but the lease votes end above it."));
  if (WriteAfterFailover(universe, &stage) <= at)
    universe->Fail("PX-CEILING: Bob's write changes the snapshot that Alice has read.");
}

void PlayBackwardLog(Universe* universe) {
  GroupStage stage(universe);
  stage.ShiftClock(1, 5s);
  ElectFirst(&stage);
  stage.Say("Node 1 leads. Its clock is 5 s fast, far beyond its error bound.");
  const runtime::Timestamp at =
      WriteThrough(universe, &stage, "Alice", 1, "x=1")->proposed.timestamp;
  stage.Say(StrCat("Alice writes x=1. It gets the timestamp ", CaptionOf(at), "."));
  if (WriteAfterFailover(universe, &stage) <= at)
    universe->Fail("PX-MONOTONE: the later write has the lower timestamp, so x=1 hides it.");
}

void PlayPowerCut(Universe* universe) {
  GroupStage stage(universe);
  ElectFirst(&stage);
  stage.Say("Alice writes x=1. Each acceptor answers only when its disk has the value.");
  const StagedWrite* const write = stage.Await(stage.Send("Alice", 1, "x=1"));
  stage.Say("All three nodes lose power. Two come back, with their promises, votes and values.");
  for (const uint32_t node : {1, 2, 3}) stage.Crash(node);
  universe->RunFor(100ms);
  for (const uint32_t node : {2, 3}) stage.Restart(node);
  stage.AwaitLeader(2);
  JudgeSlot(universe, &stage, *write, 2);
}

void PlayGap(Universe* universe) {
  GroupStage stage(universe);
  ElectFirst(&stage);
  stage.Say("Node 1 proposes Alice's x=1, but its messages are lost.");
  for (const uint32_t peer : {2, 3}) stage.SetCut(1, peer, true);
  const StagedWrite* const first = stage.Send("Alice", 1, "x=1");
  universe->RunFor(30ms);
  for (const uint32_t peer : {2, 3}) stage.SetCut(1, peer, false);
  stage.Say("Bob's x=2 does not wait for it. It is chosen, but cannot be applied behind a gap.");
  const StagedWrite* const second = stage.Send("Bob", 1, "x=2");
  universe->RunFor(60ms);
  stage.Say("Node 1 crashes. Its successor keeps x=2, and fills the gap with a no-op.");
  stage.Crash(1);
  stage.AwaitLeader(2);
  JudgeSlot(universe, &stage, *first, 2);
  if (stage.ValueAt(2, second->proposed.slot) != second->value)
    universe->Fail("PX-ONE-VALUE: x=2 was chosen, and is lost.");
}

}  // namespace

std::vector<Play> PaxosPlays() {
  return {
      {{"election", "three replicas elect a leader, lose it, and elect another", PlayElection},
       {"PX-ONE-VALUE"}},
      {{"duel", "two candidates stand at the same moment", PlayDuel}, {}},
      {{"inherited-value", "a new leader has never seen a chosen value", PlayInheritedValue},
       {"PX-ADOPT"}},
      {{"minority", "a partition leaves the leader with two of five", PlayMinority}, {"PX-QUORUM"}},
      {{"late-accept", "an old leader's Accept arrives after an election", PlayLateAccept},
       {"PX-PROMISE"}},
      {{"gap", "a slot is chosen before the one below it", PlayGap}, {"PX-PIPELINE"}},
      {{"power-cut", "all replicas crash just after a write", PlayPowerCut}, {"PX-DURABLE"}},
      {{"beyond-the-lease", "Alice reads at a time after the leader's lease", PlayBeyondTheLease},
       {"PX-WITHIN-LEASE"}},
      {{"fast-clock", "a leader with a wrong clock serves a read, and crashes", PlayFastClock},
       {"PX-CEILING"}},
      {{"backward-log", "a leader with a wrong clock writes, and crashes", PlayBackwardLog},
       {"PX-MONOTONE"}},
  };
}

}  // namespace simulation

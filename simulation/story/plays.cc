#include "simulation/story/plays.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "runtime/format.h"
#include "simulation/rules.h"
#include "simulation/story/stage.h"

namespace simulation {
namespace {

using absl::StrCat;
using runtime::NodeId;
using simulated::Universe;
using namespace std::chrono_literals;

constexpr char kReadTotal[] = "SELECT sum(balance) FROM accounts";
constexpr char kReadFirst[] = "SELECT balance FROM accounts WHERE id = 1";
constexpr char kDeposit[] = "UPDATE accounts SET balance = balance + 50 WHERE id = 1";
constexpr char kWideClocks[] = "SELECT isochron.set_epsilon(node, '40ms') FROM isochron.nodes";

std::string TimeSince(const Universe* universe, runtime::MonotonicTime start) {
  return runtime::FormatDuration(universe->now() - start);
}

void PlayPhoneCall(Universe* universe) {
  Stage stage(universe);
  stage.Arrange(kWideClocks);
  stage.Arrange("SELECT isochron.set_offset(1, '30ms')");
  stage.Arrange("SELECT isochron.set_offset(2, '-30ms')");
  stage.PlaceLeaders(1, 1);
  Stage::Client* const alice = stage.Connect("Alice", 1);
  Stage::Client* const bob = stage.Connect("Bob", 2);
  stage.Say(
      "Alice and Bob have 200 in the bank. The clock of node 1 is 30 ms fast and that of node 2 is "
      "30 ms slow, both within their epsilon of 40 ms.");
  const runtime::MonotonicTime start = universe->now();
  stage.Expect(alice, "deposit 50", kDeposit, "ok");
  stage.Say(StrCat("Alice deposits 50 through node 1, and her commit is acknowledged after ",
                   TimeSince(universe, start), "."));
  stage.ShowArrow("Alice", "Bob", "\"The money is there.\"");
  stage.Say("She phones Bob and tells him.");
  const std::string total = stage.Run(bob, "read the total", kReadTotal);
  stage.Say(StrCat("Bob reads the total through node 2, and sees ", total, "."));
  if (total == "250") return;
  universe->Fail(
      "TX-EXTERNAL: Bob began after Alice's write was acknowledged, and does not see it.");
}

void PlayHalfTransfer(Universe* universe) {
  Stage stage(universe);
  stage.PlaceLeaders(1, 2);
  Stage::Client* const alice = stage.Connect("Alice", 1);
  Stage::Client* const bob = stage.Connect("Bob", 3);
  stage.Say(
      "Two accounts hold 100 each. Node 1 leads the shard of the first, and node 2 that of the "
      "second.");
  stage.Expect(alice, "move 30 from account 1 to account 2",
               "UPDATE accounts SET balance = balance + CASE id WHEN 1 THEN -30 ELSE 30 END WHERE "
               "id IN (1, 2)",
               "ok");
  stage.Say("Alice moves 30 between them. Both shards prepare, and her commit is acknowledged.");
  stage.ShowFault(1, "its link to node 2 stalls");
  universe->Clog(NodeId(1), NodeId(2), 400ms);
  universe->RunFor(150ms);
  stage.Say("Bob asks for the total while the outcome is on its way to the second shard.");
  const runtime::MonotonicTime start = universe->now();
  const std::string total = stage.Run(bob, "read the total", kReadTotal);
  stage.Say(StrCat("After ", TimeSince(universe, start), " he sees ", total, "."));
  if (total != "200") universe->Fail("TX-SAFE-TIME: Bob's snapshot does not add up to 200.");
}

void PlayDeadlock(Universe* universe) {
  const auto lock = [](int id) {
    return StrCat("SELECT 'locked' FROM accounts WHERE id = ", id, " FOR UPDATE");
  };
  Stage stage(universe);
  stage.PlaceLeaders(1, 2);
  Stage::Client* const alice = stage.Connect("Alice", 1);
  Stage::Client* const bob = stage.Connect("Bob", 2);
  stage.Say("Alice begins a transaction and locks account 1.");
  stage.Expect(alice, "lock account 1", "BEGIN; " + lock(1), "locked");
  universe->RunFor(20ms);
  stage.Say("Bob begins later, locks account 2, and then asks for account 1.");
  stage.Expect(bob, "lock account 2", "BEGIN; " + lock(2), "locked");
  stage.Send(bob, "lock account 1, commit", lock(1) + "; COMMIT");
  universe->RunFor(20ms);
  stage.Say("Alice asks for account 2, which closes the cycle. Neither shard sees both waits.");
  const std::string older = stage.Run(alice, "lock account 2, commit", lock(2) + "; COMMIT");
  const std::string younger = alice->answer ? stage.Await(bob) : bob->answer.value_or("no answer");
  stage.Say(StrCat("Alice gets ", older == "locked" ? "her lock and commits" : older, ". Bob gets ",
                   younger, "."));
  if (!alice->answer)
    return universe->Fail("TX-LOCKS: Alice and Bob wait for each other in a deadlock.");
  if (older != "locked" || younger != "error 40001")
    universe->Fail("TX-LOCKS: the older transaction must commit, and the younger one must abort.");
}

void PlayLostUpdate(Universe* universe) {
  Stage stage(universe);
  stage.PlaceLeaders(3, 1);
  Stage::Client* const alice = stage.Connect("Alice", 1);
  Stage::Client* const bob = stage.Connect("Bob", 1);  // His deposit shows her node the new leader.
  stage.Say("Alice locks an account, reads 100, and adds 50. She does not commit yet.");
  stage.Expect(alice, "lock, read, add 50", StrCat("BEGIN; ", kDeposit, " RETURNING balance"),
               "150");
  stage.Say("The shard's leader crashes. Her lock was only in its memory.");
  stage.ShowFault(3, "crashes");
  universe->node(NodeId(3)).Crash();
  stage.AwaitSuccessorsOf(3);
  stage.Expect(bob, "deposit 50", kDeposit, "ok");
  stage.Say("Bob gets the lock from the new leader, deposits 50, and commits.");
  const std::string commit = stage.Run(alice, "commit", "COMMIT");
  const std::string balance = stage.Run(bob, "read the balance", kReadFirst);
  stage.Say(StrCat("Alice's commit returns ", commit, ", and the balance is ", balance, "."));
  if (balance == (commit == "ok" ? "200" : "150")) return;
  universe->Fail("TX-EPOCH: an acknowledged deposit is lost.");
}

void PlayTwoLeaders(Universe* universe) {
  Stage stage(universe, /*lease=*/10s);
  stage.PlaceLeaders(1, 1);
  Stage::Client* const alice = stage.Connect("Alice", 1);
  Stage::Client* const bob = stage.Connect("Bob", 2);
  // A vote still arrives before the next renewal, so the leader keeps its lease.
  const runtime::Duration delay = 3s;
  for (const NodeId peer : {NodeId(2), NodeId(3)})
    universe->link(peer, NodeId(1)).delay_min = delay;
  universe->RunFor(stage.lease());
  stage.Say(StrCat("Node 1 leads a shard with a balance of 100. Its lease votes last ",
                   runtime::FormatDuration(stage.lease()), ", and take ",
                   runtime::FormatDuration(delay), " to reach it."));
  stage.ShowFault(1, "can no longer send");
  for (const NodeId peer : {NodeId(2), NodeId(3)}) universe->link(NodeId(1), peer).cut = true;
  stage.Say(
      "Its outgoing links fail. The other nodes let their votes expire and elect a new leader.");
  stage.AwaitSuccessorsOf(1);
  stage.Expect(bob, "deposit 50", kDeposit, "ok");
  stage.ShowArrow("Bob", "Alice", "\"The money is there.\"");
  stage.Say("Bob deposits 50 through the new leader, and tells Alice.");
  const std::string balance = stage.Run(alice, "read the balance", kReadFirst);
  stage.Say(StrCat("Alice asks node 1 for the balance, and gets ", balance, "."));
  if (balance == "100")
    universe->Fail("PX-DISJOINT: two nodes lead at once, and the old one serves a stale read.");
}

void PlayLostReply(Universe* universe) {
  Stage stage(universe);
  stage.Arrange("CREATE TABLE IF NOT EXISTS payments (id int PRIMARY KEY)");
  stage.Arrange(kWideClocks);
  stage.PlaceLeaders(3, 3);
  Stage::Client* const alice = stage.Connect("Alice", 1);
  Stage::Client* const again = stage.Connect("Alice", 2);
  const std::string payment = StrCat("BEGIN; INSERT INTO payments VALUES (7); ", kDeposit);
  stage.Say("Alice adds 50 to a balance of 100, and records payment 7 in the same transaction.");
  stage.Expect(alice, "payment 7: deposit 50", payment, "ok");
  stage.Send(alice, "commit", "COMMIT");
  universe->RunFor(60ms);
  stage.ShowFault(1, "crashes");
  universe->node(NodeId(1)).Crash();
  stage.Say(StrCat(
      "Her node crashes during commit wait. All that she learns is: ", stage.Await(alice), "."));
  const std::string retry = stage.Run(again, "payment 7 again, commit", payment + "; COMMIT");
  stage.Say(StrCat("She repeats the transaction through node 2, and gets ", retry,
                   retry == "error 23505" ? ": payment 7 exists already." : "."));
  stage.Run(again, "roll back", "ROLLBACK");
  const std::string balance = stage.Run(again, "read the balance", kReadFirst);
  stage.Say(StrCat("The balance is ", balance, "."));
  if (balance != "150") universe->Fail("TX-ONCE: the payment was not made exactly once.");
}

}  // namespace

const std::vector<Play>& Plays() {
  static const auto* const plays = new std::vector<Play>{
      {{"phone-call", "Alice commits and phones Bob, who must see her write", PlayPhoneCall},
       "TX-COMMIT-WAIT"},
      {{"half-transfer", "Bob adds up two shards during a two-phase commit", PlayHalfTransfer},
       "TX-SAFE-TIME"},
      {{"deadlock", "Alice and Bob lock two rows in opposite orders", PlayDeadlock}, "TX-LOCKS"},
      {{"lost-update", "a leader crashes with Alice's lock in its memory", PlayLostUpdate},
       "TX-EPOCH"},
      {{"two-leaders", "a leader with delayed lease votes is cut off", PlayTwoLeaders}, "PX-LEASE"},
      {{"lost-reply", "Alice repeats a payment whose outcome is unknown", PlayLostReply}, ""},
  };
  return *plays;
}

const Scenario* FindScenarioOrPlay(absl::string_view name) {
  for (const Play& play : Plays()) {
    if (name == play.scenario.name) return &play.scenario;
  }
  return FindScenario(name);
}

const Scenario* ScenarioThatShows(absl::string_view rule) {
  for (const Play& play : Plays()) {
    if (!rule.empty() && rule == play.rule) return &play.scenario;
  }
  for (const RuleSwitch& known : RuleSwitches()) {
    if (rule == known.name) return FindScenario(known.scenario);
  }
  return nullptr;
}

}  // namespace simulation

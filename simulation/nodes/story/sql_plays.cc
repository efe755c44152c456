// The plays in which two SQL clients meet a classic anomaly.
#include <string>

#include "absl/strings/str_cat.h"
#include "runtime/base/format.h"
#include "simulation/nodes/story/node_plays.h"
#include "simulation/nodes/story/stage.h"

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
  // Otherwise his node would repeat his transaction, and hide the abort.
  stage.Expect(bob, "lock account 2", "BEGIN; SET isochron.replay = off; " + lock(2), "locked");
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

void PlayWound(Universe* universe) {
  Stage stage(universe, {.wound_wait = true});
  stage.PlaceLeaders(1, 2);
  Stage::Client* const alice = stage.Connect("Alice", 1);
  Stage::Client* const bob = stage.Connect("Bob", 2);
  stage.Say("The leaders use wound-wait. Alice begins a transaction and reads account 2.");
  stage.Expect(alice, "look at account 2", "BEGIN; SELECT balance FROM accounts WHERE id = 2",
               "100");
  universe->RunFor(20ms);
  stage.Say("Bob begins later, and adds 50 to account 1. He does not commit yet.");
  stage.Expect(bob, "lock, read, add 50", StrCat("BEGIN; ", kDeposit, " RETURNING balance"), "150");
  const std::string older = stage.Run(alice, "add 50, commit", StrCat(kDeposit, "; COMMIT"));
  stage.Say(StrCat("Alice does the same and commits. There is no cycle. She gets ", older, "."));
  if (older != "ok")
    return universe->Fail("TX-LOCKS: under wound-wait, the older one never waits.");
  const std::string younger = stage.Run(bob, "commit", "COMMIT");
  stage.Say(StrCat("Bob's commit returns ", younger, "."));
  if (younger != "error 40001") universe->Fail("TX-LOCKS: a wounded transaction must abort.");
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
  // At level 1 an idle node writes nothing. At level 2, node 1 would renew its schema lease, and
  // Alice's read would wait for that write.
  Stage stage(universe, {.lease = 10s, .level = runtime::Level::k1});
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
  stage.Show(Stage::kSystemShard);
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

void PlayStalledDisk(Universe* universe) {
  Stage stage(universe);
  stage.PlaceLeaders(1, 2);
  Stage::Client* const alice = stage.Connect("Alice", 2);
  Stage::Client* const bob = stage.Connect("Bob", 3);
  stage.Say("Node 1 leads a shard with a balance of 100.");
  stage.ShowFault(1, "its disk stalls");
  universe->node(NodeId(1)).disk().Stall(1h);
  stage.Say("Its disk stops, but it still answers the other nodes. Three leases pass.");
  universe->RunFor(3 * stage.lease());
  const runtime::MonotonicTime start = universe->now();
  const std::string deposit = stage.Run(alice, "deposit 50", kDeposit);
  stage.Say(StrCat("Alice deposits 50 through node 2, and gets ", deposit, " after ",
                   TimeSince(universe, start), "."));
  // Bob uses a block, because a lone write would not wait for Alice's commit (TX-FOLLOW).
  const std::string balance =
      stage.Run(bob, "deposit 50", StrCat("BEGIN; ", kDeposit, " RETURNING balance; COMMIT"));
  stage.Say(StrCat("Bob deposits 50 too and asks for the balance. He gets ", balance, "."));
  if (balance != "200")
    universe->Fail("PX-STALL: two of three replicas are healthy, and the shard takes no writes.");
}

void PlayHastyHandOver(Universe* universe) {
  Stage stage(universe);
  stage.PlaceLeaders(1, 1);
  const storage::GroupId shard = stage.FirstShard();
  Stage::Client* const alice = stage.Connect("Alice", 1);
  Stage::Client* const bob = stage.Connect("Bob", 2);
  stage.Arrange("SELECT isochron.set_epsilon(1, '100ms')");
  if (!universe->violation().ok()) return;
  stage.Say("Node 1 leads a shard. Its epsilon is 100 ms, so its timestamps lie in the future.");
  stage.Say("Bob asks for a hand-over to node 2.");
  stage.Send(bob, "hand over to node 2",
             StrCat("SELECT isochron.transfer_leader(", shard.value(), ", 2)"));
  universe->RunFor(200ms);  // The order is committed first, which waits for twice epsilon.
  stage.Send(alice, "read the total", kReadTotal);
  const auto pinned = [&] {
    return stage.ReplicaOn(1, shard)->last_timestamp() > universe->true_time() + 70ms;
  };
  if (!universe->RunUntil(pinned, 1s))
    return universe->Fail("LIVENESS: the read gets no timestamp.");
  const runtime::Timestamp last = stage.ReplicaOn(1, shard)->last_timestamp();
  stage.Say(StrCat("Alice reads a snapshot. The leader's last timestamp is now ",
                   runtime::FormatDuration(last - universe->true_time()), " ahead of true time."));
  const auto leads = [&] { return stage.ReplicaOn(2, shard)->leading().has_value(); };
  if (!universe->RunUntil(leads, stage.lease()))
    return universe->Fail("LIVENESS: the hand-over does not end.");
  const runtime::Duration margin = universe->true_time() - last;
  stage.Say(StrCat("Node 2 starts to lead ", runtime::FormatDuration(std::chrono::abs(margin)),
                   margin > 0s ? " after" : " before", " that timestamp."));
  if (margin <= 0s) universe->Fail("PX-ABDICATE: the terms of two leaders overlap in time.");
}

void PlayBrokenLink(Universe* universe) {
  Stage stage(universe);
  stage.PlaceLeaders(1, 3);
  Stage::Client* const alice = stage.Connect("Alice", 2);
  Stage::Client* const bob = stage.Connect("Bob", 3);
  stage.Say("Node 1 leads the shard of an account. The link between nodes 1 and 2 breaks.");
  stage.ShowFault(1, "loses its link to node 2");
  universe->link(NodeId(1), NodeId(2)).cut = universe->link(NodeId(2), NodeId(1)).cut = true;
  universe->RunFor(3 * stage.lease());
  stage.Say("Both still reach node 3, so every leader keeps its majority.");
  stage.Expect(bob, "deposit 50", kDeposit, "ok");
  stage.Say("Bob deposits 50 through node 3.");
  const std::string answer = stage.Run(alice, "deposit 50", kDeposit);
  stage.Say(StrCat("Alice does the same through node 2, and gets ", answer, "."));
  if (answer != "ok")
    universe->Fail("NET-RELAY: all nodes are up and connected, and Alice cannot reach her row.");
}

void PlayTwoOwners(Universe* universe) {
  const std::string lock = "BEGIN; SELECT 'the lock' FROM accounts WHERE id = 1 FOR UPDATE NOWAIT";
  Stage stage(universe);
  stage.PlaceLeaders(1, 2);
  Stage::Client* const alice = stage.Connect("Alice", 1);
  Stage::Client* const bob = stage.Connect("Bob", 2);
  stage.Say("Alice locks account 1, and keeps her transaction open.");
  stage.Expect(alice, "lock account 1", lock, "the lock");
  stage.Say("Her shard splits, and the account goes to the new shard.");
  stage.ShowFault(1, "splits the shard");
  stage.Arrange("SELECT isochron.split_at('accounts', '1')");
  const std::string answer = stage.Run(bob, "lock account 1, do not wait", lock);
  stage.Say(StrCat("Bob asks the new shard for the same lock, and gets ", answer, "."));
  if (answer == "the lock")
    return universe->Fail("SH-SPLIT: two shards have each granted an exclusive lock on one row.");
  stage.Expect(alice, "deposit 50, commit", StrCat(kDeposit, "; COMMIT"), "ok");
  stage.Say("Alice's lock has moved with the row, and she commits.");
}

void PlayOldSchema(Universe* universe) {
  Stage stage(universe);
  stage.Show(Stage::kSystemShard);
  stage.PlaceLeaders(3, 3);
  universe->RunFor(3s);
  // A change of its own makes node 1 read the catalog now, whenever its background work last did.
  stage.Run(stage.Connect("", 1), "", "CREATE SCHEMA spare");
  Stage::Client* const alice = stage.Connect("Alice", 1);
  Stage::Client* const bob = stage.Connect("Bob", 2);
  stage.Say("Node 1 has the definition of the table in its cache.");
  stage.Expect(bob, "create an index", "CREATE INDEX ON accounts (balance)", "ok");
  stage.Say("Bob creates an index on the balances through node 2.");
  stage.Expect(alice, "open an account with 70", "INSERT INTO accounts VALUES (3, 70)", "ok");
  stage.Say("Then Alice opens an account with a balance of 70 through node 1.");
  universe->RunFor(3s);
  const std::string found =
      stage.Run(bob, "read: how many have 70?", "SELECT count(*) FROM accounts WHERE balance = 70");
  stage.Say(StrCat("Later Bob counts the accounts with that balance, and finds ", found, "."));
  if (found != "1") universe->Fail("SC-VERSIONED: Alice's row is missing from the index.");
}

}  // namespace

std::vector<Play> SqlPlays() {
  return {
      {{"phone-call", "Alice commits and phones Bob, who must see her write", PlayPhoneCall},
       {"TX-COMMIT-WAIT", "TX-COMMIT-TS", "TX-EXTERNAL"}},
      {{"half-transfer", "Bob adds up two shards during a two-phase commit", PlayHalfTransfer},
       {"TX-SAFE-TIME", "TX-2PC"}},
      {{"deadlock", "Alice and Bob lock two rows in opposite orders", PlayDeadlock},
       {"TX-LOCKS", "TX-DEADLOCK"}},
      {{"wound", "under wound-wait, Alice takes the lock of the younger Bob", PlayWound}, {}},
      {{"lost-update", "a leader crashes with Alice's lock in its memory", PlayLostUpdate},
       {"TX-EPOCH"}},
      {{"two-leaders", "a leader with delayed lease votes is cut off", PlayTwoLeaders},
       {"PX-LEASE", "PX-DISJOINT"}},
      {{"stalled-disk", "a leader's disk stops, and its network does not", PlayStalledDisk},
       {"PX-STALL"}},
      {{"hasty-successor", "a leader hands over with timestamps in the future", PlayHastyHandOver},
       {"PX-ABDICATE"}},
      {{"broken-link", "Alice's node cannot reach a healthy leader", PlayBrokenLink},
       {"NET-RELAY"}},
      {{"two-owners", "a shard splits while Alice holds a lock in it", PlayTwoOwners},
       {"SH-SPLIT", "SH-COVER"}},
      {{"old-schema", "Alice inserts a row just after Bob creates an index", PlayOldSchema},
       {"SC-VERSIONED"}},
      {{"lost-reply", "Alice repeats a payment whose outcome is unknown", PlayLostReply},
       {"TX-ONCE"}},
  };
}

}  // namespace simulation

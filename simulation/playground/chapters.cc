#include "simulation/playground/chapters.h"

#include <string>
#include <vector>

namespace simulation::playground {
namespace {

Chapter OneSlotChapter() {
  const std::string both_prepare =
      "propose:alice,deliver:alice:1,deliver:alice:2,deliver:1:alice,deliver:2:alice,"
      "propose:bob,deliver:bob:2,deliver:bob:3,deliver:2:bob,deliver:3:bob,";
  return {
      "one-slot",
      "One slot",
      "Can you get two values chosen?",
      "Alice wants tea, and Bob coffee. A value is chosen when two of the three acceptors have "
      "accepted it in the same ballot, which is a numbered attempt. This is Lamport's Paxos, and "
      "you are the network.",
      "The acceptors are the database's paxos::Acceptor, without clocks. The model checker's "
      "invariant gives the verdict.",
      {"propose"},
      MakeOneSlotGame,
      {{"PX-ADOPT", "Proposers ignore reports",
        "Let Alice finish. Then let Bob begin, and read the promises that he gets.",
        "Any two majorities share an acceptor, so phase 1 always hears of a chosen value. A "
        "proposer that adopts the highest report can only choose that value again.",
        "cut:alice:3,propose:alice,all,cut:bob:1,propose:bob,all"},
       {"PX-PROMISE", "Acceptors break promises",
        "Let both finish phase 1 before any Accept arrives. Then neither hears of a value.",
        "A report covers only the past. The promise covers the future: no lower ballot can still "
        "win behind the proposer's back.",
        both_prepare + "deliver:alice:1,deliver:alice:2,deliver:bob:2,deliver:bob:3"},
       {"PX-QUORUM", "One acceptor is enough",
        "Let Alice's Accept reach one acceptor only, and let Bob ask the other two.",
        "Phase 1 may miss any one acceptor. It cannot miss all of a majority.",
        both_prepare + "deliver:alice:1,deliver:bob:3"},
       {"PX-DURABLE", "A crash wipes the disk",
        "Get tea chosen by two acceptors only. Which of them will Bob ask?",
        "Two majorities may share just one acceptor, and all depends on its memory. So it writes "
        "to its disk before it answers.",
        "cut:alice:3,propose:alice,all,crash:2,restart:2,cut:bob:1,propose:bob,all"}}};
}

Chapter LogChapter() {
  return {"log",
          "The log",
          "Can you make a new leader overwrite a write?",
          "A log is one Paxos for each slot. A leader runs phase 1 once for all of them, so each "
          "write needs only phase 2. Every node is both proposer and acceptor, and may stand for "
          "leader at any time.",
          "Each node is the database's paxos::Replica, with its leases out of the way. The model "
          "checker's invariant gives the verdict.",
          {"write", "renew", "stand"},
          MakeLogGame,
          {{"PX-ADOPT", "New leaders ignore reports",
            "Get a write chosen without node 2. Crash node 1 before its next heartbeat, and let "
            "node 2 stand.",
            "A new leader cannot tell which open slots are chosen. So it proposes every reported "
            "value again, before any of its own.",
            "write:1,drop:1:2,all,crash:1,stand:2,all"},
           {"PX-QUORUM", "One acceptor is enough",
            "Cut node 1 off, and let it write. The other two can still elect a leader.",
            "A leader that is cut off does not know it. Because it needs a majority for each "
            "write, it can do no harm.",
            "cut:1:2,cut:1:3,write:1,stand:2,all"}}};
}

Chapter LeaseChapter() {
  return {
      "leases",
      "Leases",
      "Can you get two leaders at the same time?",
      "The log survives two leaders, but a leader that answers reads by itself must be the "
      "only one. So each node lends its vote for 10 s, and two votes are a lease. A clock gives "
      "an interval of ±ε, which should contain true time.",
      "Each node is the database's paxos::Replica, and says itself whether it leads.",
      {"write", "renew", "stand"},
      MakeLeaseGame,
      {{"PX-LEASE", "Votes count from their arrival",
        "Renew, and deliver both votes as late as the lease allows. Then cut node 1 off, and wait "
        "until "
        "the others' votes are free.",
        "A leader counts a vote from before it asked, and the voter from after it answered. "
        "However slow the messages are, the lease ends before the votes are free.",
        "wait:2,renew:1,deliver:1:2,deliver:1:3,wait:5,all,cut:1:2,cut:1:3,wait:8,stand:2,all"}}};
}

Chapter CommitWaitChapter() {
  return {"commit-wait",
          "Commit wait",
          "Can you make Bob miss a write that Alice has told him of?",
          "A write gets its timestamp from the shard's clock. Bob reads the snapshot at a "
          "timestamp from his own clock, and sees all writes up to it. The two clocks may differ, "
          "each by up to ε.",
          "The database's txn::ShardState applies the log, and txn::ShownAt() says what each entry "
          "waits for. The shard stands for a whole Paxos group.",
          {"write", "read"},
          MakeCommitWaitGame,
          {{"TX-COMMIT-WAIT", "Commits do not wait",
            "Make the shard's clock fast, or Bob's slow, by less than ε. Then be quick.",
            "The shard answers only when the timestamp has certainly passed, which takes 2ε. After "
            "that, every true clock gives a later one.",
            "skew:shard:4,write:alice,all,wait:11,all"}}};
}

Chapter TwoPhaseChapter() {
  const std::string prepare = "write:alice,deliver:alice:a,deliver:a:b,";
  return {"two-phase-commit",
          "Two-phase commit",
          "Can you make half of a transfer happen?",
          "Alice moves money between two shards. Both log a prepare, and then the coordinator logs "
          "the outcome and tells the other. Bob adds the accounts up in a snapshot, without locks.",
          "The database's txn::ShardState applies each log, and txn::PreparedTable computes the "
          "safe time. Each shard stands for a whole Paxos group. The messages are the textbook's: "
          "in Isochron, a transaction has committed once all its prepares are logged.",
          {"write", "read", "timeout"},
          MakeTwoPhaseGame,
          {{"TX-SAFE-TIME", "Reads overlook prepares",
            "Let shard A commit, and hold the outcome on its way to shard B. Now let Bob read.",
            "A prepared shard does not know whether the transfer has committed. So a read at or "
            "above the prepare timestamp waits for the outcome.",
            prepare + "deliver:b:a,wait:5,hold:a:b,read:bob,all,deliver:a:b,all"},
           {"TX-2PC", "A prepared shard may give up", "Let shard B vote yes, and then time out.",
            "After its yes, a participant cannot know whether the coordinator has committed. It "
            "must wait, however long. That is why each shard is a Paxos group, which stays up.",
            prepare + "timeout:b,all,wait:5,all"}}};
}

}  // namespace

const std::vector<Chapter>& Chapters() {
  static const auto* const chapters = new std::vector<Chapter>{
      OneSlotChapter(), LogChapter(), LeaseChapter(), CommitWaitChapter(), TwoPhaseChapter()};
  return *chapters;
}

}  // namespace simulation::playground

// The tests of part 0 of the Paxos lab.
#include "labs/one_slot.h"

#include <gtest/gtest.h>

#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <set>
#include <string>

#include "runtime/base/random.h"

namespace one_slot {
namespace {

TEST(OneSlot, APromiseShutsOutLowerBallots) {
  SlotAcceptor acceptor;
  ASSERT_TRUE(acceptor.OnPrepare(2));
  EXPECT_FALSE(acceptor.OnPrepare(1));
  EXPECT_FALSE(acceptor.OnAccept({1, "tea"}));
  EXPECT_TRUE(acceptor.OnAccept({2, "coffee"}));
}

TEST(OneSlot, AnAcceptanceIsAPromiseToo) {
  SlotAcceptor acceptor;
  ASSERT_TRUE(acceptor.OnAccept({2, "coffee"})) << "the Prepare may have been lost";
  EXPECT_FALSE(acceptor.OnAccept({1, "tea"}));
}

TEST(OneSlot, APromiseReportsTheLastAcceptance) {
  SlotAcceptor acceptor;
  acceptor.OnAccept({1, "tea"});
  acceptor.OnAccept({2, "coffee"});
  const std::optional<Promise> promise = acceptor.OnPrepare(3);
  ASSERT_TRUE(promise);
  EXPECT_EQ(promise->ballot, 3);
  EXPECT_TRUE(promise->accepted == Proposal(2, "coffee"));
}

TEST(OneSlot, AProposerWaitsForAMajorityAndProposesOnce) {
  SlotProposer proposer(4, 5, "tea");
  EXPECT_FALSE(proposer.OnPromise(0, {5, {}}));
  EXPECT_FALSE(proposer.OnPromise(0, {5, {}})) << "this promise is a repetition";
  EXPECT_FALSE(proposer.OnPromise(3, {4, {}})) << "this promise is for another ballot";
  EXPECT_FALSE(proposer.OnPromise(1, {5, {}})) << "half is no majority";
  EXPECT_TRUE(proposer.OnPromise(2, {5, {}}) == Proposal(5, "tea"));
  EXPECT_FALSE(proposer.OnPromise(3, {5, Proposal(1, "coffee")})) << "a ballot has one value";
}

TEST(OneSlot, AProposerAdoptsTheHighestReport) {
  SlotProposer proposer(5, 9, "tea");
  proposer.OnPromise(0, {9, Proposal(1, "milk")});
  proposer.OnPromise(1, {9, Proposal(7, "coffee")});
  EXPECT_TRUE(proposer.OnPromise(2, {9, Proposal(3, "milk")}) == Proposal(9, "coffee"));
}

TEST(OneSlot, AValueIsChosenByAMajorityOfOneBallot) {
  SlotLearner learner(3);
  EXPECT_FALSE(learner.OnAccepted(0, {1, "tea"}));
  EXPECT_FALSE(learner.OnAccepted(0, {1, "tea"})) << "this acceptance is a repetition";
  EXPECT_FALSE(learner.OnAccepted(1, {3, "tea"})) << "the ballots differ";
  EXPECT_TRUE(learner.OnAccepted(2, {3, "tea"}));
}

// Four proposers, whose messages arrive in any order, many times or never.
std::set<std::string> ValuesChosenInARace(uint64_t seed) {
  constexpr int kAcceptors = 3;
  std::array<SlotAcceptor, kAcceptors> acceptors;
  std::deque<SlotProposer> proposers;
  SlotLearner learner(kAcceptors);
  std::deque<std::function<void()>> messages;
  std::set<std::string> chosen;
  const auto send_accepts = [&](const Proposal& proposal) {
    for (int to = 0; to < kAcceptors; ++to) {
      messages.emplace_back([&, to, proposal] {
        if (acceptors[to].OnAccept(proposal) && learner.OnAccepted(to, proposal))
          chosen.insert(proposal.value);
      });
    }
  };
  runtime::Random random(seed);
  for (int ballot = 1; ballot <= 4; ++ballot) {
    SlotProposer* const proposer =
        &proposers.emplace_back(kAcceptors, ballot, std::to_string(ballot));
    for (int to = 0; to < kAcceptors; ++to) {
      messages.emplace_back([&, to, ballot, proposer] {
        const std::optional<Promise> promise = acceptors[to].OnPrepare(ballot);
        if (!promise) return;
        messages.emplace_back([&, to, proposer, promise] {
          if (const auto proposal = proposer->OnPromise(to, *promise)) send_accepts(*proposal);
        });
      });
    }
    for (int64_t left = random.Uniform(0, 60); left > 0; --left)
      messages[random.Uniform(0, static_cast<int64_t>(messages.size()) - 1)]();
  }
  return chosen;
}

TEST(OneSlot, NoOrderOfMessagesChoosesTwoValues) {
  int decided = 0;
  for (uint64_t seed = 1; seed <= 1000; ++seed) {
    const std::set<std::string> chosen = ValuesChosenInARace(seed);
    ASSERT_LE(chosen.size(), 1) << "with seed " << seed;
    decided += static_cast<int>(chosen.size());
  }
  EXPECT_GT(decided, 500) << "too few races choose a value";
}

}  // namespace
}  // namespace one_slot

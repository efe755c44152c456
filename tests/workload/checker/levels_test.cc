// Tests failed transactions with results, and histories with an isolation level for each
// transaction: on small histories, and on those of a model database that implements the levels.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/base/random.h"
#include "workload/checker/check.h"
#include "workload/checker/history_builder.h"
#include "workload/checker/history_format.h"
#include "workload/checker/report.h"

namespace checker {
namespace {

using ::testing::HasSubstr;
using enum Isolation;

constexpr std::array kIsolations = {kSerializable, kRepeatableRead, kReadCommitted};

struct Told {
  std::string operations;
  Isolation isolation = kSerializable;
  std::string end = ":type :ok";
};

std::string EventText(size_t process, const Told& told, const std::string& type) {
  return absl::StrCat("{", type, " :process ", process, " :value [", told.operations,
                      "] :isolation-level :", IsolationName(told.isolation), "}\n");
}

// The first `earlier` transactions run one after the other, and then the rest run concurrently.
History HistoryOf(const std::vector<Told>& all, size_t earlier = 0) {
  std::string text;
  std::string ends;
  for (size_t i = 0; i < all.size(); ++i) {
    text += EventText(i, all[i], ":type :invoke");
    (i < earlier ? text : ends) += EventText(i, all[i], all[i].end);
  }
  absl::StatusOr<History> history = ReadHistory(text + ends, HistoryFormat::kEdn);
  EXPECT_TRUE(history.ok()) << history.status();
  return *std::move(history);
}

std::string FoundIn(const History& history, const CheckOptions& options = {}) {
  const absl::StatusOr<Verdict> verdict = Check(history, options);
  if (!verdict.ok()) return std::string(verdict.status().message());
  EXPECT_EQ(verdict->undecided, 0u);
  std::vector<std::string> names;
  for (const auto& [name, found] : verdict->anomalies) names.push_back(name);
  return absl::StrJoin(names, " ");
}

std::string Found(const std::vector<Told>& all, size_t earlier = 0) {
  return FoundIn(HistoryOf(all, earlier));
}

Told FailedAfter(int answered, std::string operations, Isolation isolation = kSerializable) {
  return {std::move(operations), isolation, absl::StrCat(":type :fail :answered ", answered)};
}

// --- Failed transactions ---

TEST(FailedReaders, AreShownOneState) {
  const Told lists{"[:append x 1] [:append y 1]"};
  EXPECT_EQ(Found({lists, FailedAfter(2, "[:r x []] [:r y [1]]")}), "inconsistent-read");
  EXPECT_EQ(Found({lists, FailedAfter(2, "[:r x [1]] [:r y [1]]")}), "");
  EXPECT_EQ(Found({lists, FailedAfter(2, "[:r x []] [:r y []]")}), "");
  const Told registers{"[:w x 1] [:w y 1]"};
  EXPECT_EQ(Found({registers, FailedAfter(2, "[:r x nil] [:r y 1]")}), "inconsistent-read");
  EXPECT_EQ(Found({registers, FailedAfter(2, "[:r x 1] [:r y 1]")}), "");
}

TEST(FailedReaders, AreJudgedOnlyByWhatWasAnswered) {
  const Told writer{"[:append x 1] [:append y 1]"};
  EXPECT_EQ(Found({writer, FailedAfter(1, "[:r x []] [:r y [1]]")}), "");
  EXPECT_EQ(Found({writer, {"[:r x []] [:r y [1]]", kSerializable, ":type :fail"}}), "");
}

TEST(FailedReaders, SeeTheirOwnWritesWhichNobodyElseDoes) {
  const Told failed = FailedAfter(3, "[:r x []] [:append x 2] [:r x [2]]");
  EXPECT_EQ(Found({failed, {"[:r x []] [:append x 1]"}, {"[:r x [1]]"}}), "");
  EXPECT_EQ(Found({failed, FailedAfter(1, "[:r x [2]]")}), "G1a");
  EXPECT_EQ(Found({FailedAfter(2, "[:append x 2] [:r x []]")}), "internal");
  EXPECT_EQ(Found({FailedAfter(3, "[:r x nil] [:w x 2] [:r x 2]"), {"[:r x nil] [:w x 1]"}}), "");
  EXPECT_EQ(Found({{"[:w x 1]"}, FailedAfter(2, "[:r x nil] [:r x 1]")}), "internal");
}

TEST(FailedReaders, SeeWhatWasAcknowledgedBeforeTheyBegan) {
  const History history = HistoryOf({{"[:append x 1]"}, FailedAfter(1, "[:r x []]")}, 1);
  EXPECT_EQ(FoundIn(history), "inconsistent-read-realtime");
  EXPECT_EQ(FoundIn(history, {.model = *FindModel("serializable")}), "");
}

TEST(FailedReaders, DoNotHideAnAnomalyOfTheOthers) {
  EXPECT_EQ(Found({{"[:r x []] [:append y 1] [:append z 1]"},
                   {"[:r y []] [:append x 1]"},
                   FailedAfter(2, "[:r y []] [:r z [1]]")}),
            "G2-item inconsistent-read");
}

TEST(FailedReaders, AreExplained) {
  const History history = HistoryOf(
      {{"[:append x 1] [:append y 1]"}, FailedAfter(2, "[:r x []] [:r y [1]] [:r z nil]")});
  const std::string report(Judge("TX-EXTERNAL", history, {}).message());
  EXPECT_THAT(report, HasSubstr("TX-TRUE-READS: inconsistent-read"));
  EXPECT_THAT(report, HasSubstr("did not commit was shown a state that never existed"));
  EXPECT_THAT(report, HasSubstr("failed: r x [], r y [1], r z ?"));
  EXPECT_THAT(report, HasSubstr("T1 -rw-> T0: T1 read x = [], without the 1 that T0 appended"));
}

TEST(FailedReaders, AreRightAtOneTimestamp) {
  const auto at = [](int timestamp, std::string operations) {
    return Told{std::move(operations), kSerializable,
                absl::StrCat(":type :ok :commit-timestamp ", timestamp)};
  };
  const auto found = [&](const std::string& reads) {
    return FoundIn(HistoryOf({at(10, "[:w x 5] [:w y 5]"), at(20, "[:w x 4] [:w y 6]"),
                              at(30, "[:w x 5] [:w y 7]"), FailedAfter(2, reads)}),
                   {.timestamps = true});
  };
  EXPECT_EQ(found("[:r x 5] [:r y 5]"), "");
  EXPECT_EQ(found("[:r x 5] [:r y 7]"), "");
  EXPECT_EQ(found("[:r x 5] [:r y 6]"), "inconsistent-read");
  EXPECT_EQ(found("[:r x nil] [:r y 5]"), "inconsistent-read");
  EXPECT_EQ(found("[:r x 9] [:r y 5]"), "inconsistent-read");
}

// --- Levels ---

// The checker's findings for each isolation level of the anomaly's transaction, strongest first.
using ByLevel = std::array<std::string, 3>;

ByLevel FoundAtEachLevel(std::vector<Told> all, size_t earlier = 0) {
  ByLevel found;
  for (size_t i = 0; i < kIsolations.size(); ++i) {
    all.back().isolation = kIsolations[i];
    found[i] = Found(all, earlier);
  }
  return found;
}

TEST(Levels, AllForbidDirtyWritesAndReads) {
  const auto always = [](const std::string& name) { return ByLevel{name, name, name}; };
  EXPECT_EQ(FoundAtEachLevel({{"[:r x [1 2]] [:r y [2 1]]", kReadCommitted},
                              {"[:append x 1] [:append y 1]"},
                              {"[:append x 2] [:append y 2]"}}),
            always("G0"));
  EXPECT_EQ(FoundAtEachLevel({FailedAfter(0, "[:append x 1]"), {"[:r x [1]]"}}), always("G1a"));
  EXPECT_EQ(FoundAtEachLevel({{"[:w x 1] [:r y 1]"}, {"[:w y 1] [:r x 1]"}}), always("G1c"));
  EXPECT_EQ(FoundAtEachLevel({{"[:append x 1] [:r x []]"}}), always("internal"));
  EXPECT_EQ(FoundAtEachLevel({{"[:append x 1] [:append x 2]"}, {"[:r x [1]]"}}),
            (ByLevel{"G-single G1b", "G-single G1b", "G1b"}));
}

TEST(Levels, OnlyReadCommittedAllowsReadSkewAndLostUpdates) {
  const Told writer{"[:append x 1] [:append y 1]", kReadCommitted};
  EXPECT_EQ(FoundAtEachLevel({writer, {"[:r x []] [:r y [1]]"}}),
            (ByLevel{"G-single", "G-single", ""}));
  EXPECT_EQ(FoundAtEachLevel({writer, FailedAfter(2, "[:r x []] [:r y [1]]")}),
            (ByLevel{"inconsistent-read", "inconsistent-read", ""}));
  EXPECT_EQ(FoundAtEachLevel({writer, {"[:r x []] [:r x [1]]"}}),
            (ByLevel{"internal", "internal", ""}));
  EXPECT_EQ(FoundAtEachLevel({{"[:w x 1]"}, {"[:r x nil] [:r x 1]"}}),
            (ByLevel{"internal", "internal", ""}));
  EXPECT_EQ(FoundAtEachLevel(
                {{"[:r x [1 2]]"}, {"[:r x []] [:append x 1]"}, {"[:r x []] [:append x 2]"}}),
            (ByLevel{"G-single lost-update", "G-single lost-update", ""}));
  // The update at READ COMMITTED came first, so the serializable one has lost it.
  EXPECT_EQ(Found({{"[:r x [1 2]]"},
                   {"[:r x []] [:append x 1]", kReadCommitted},
                   {"[:r x []] [:append x 2]"}}),
            "G-single");
}

TEST(Levels, EveryReadAtReadCommittedIsJudged) {
  EXPECT_EQ(Found({FailedAfter(0, "[:append x 1]"), {"[:r x []] [:r x [1]]", kReadCommitted}}),
            "G1a");
  EXPECT_EQ(Found({FailedAfter(0, "[:w x 1]"), {"[:r x nil] [:r x 1]", kReadCommitted}}), "G1a");
  const History history =
      HistoryOf({{"[:w x 1] [:r y 1]"}, {"[:w y 1] [:r x nil] [:r x 1]", kReadCommitted}});
  EXPECT_THAT(std::string(Judge("", history, {}).message()),
              HasSubstr("T0 -wr-> T1: T1 read x = 1, which T0 wrote"));
}

TEST(Levels, OnlyReadCommittedAllowsALongFork) {
  EXPECT_EQ(FoundAtEachLevel({{"[:append x 1]", kRepeatableRead},
                              {"[:append y 1]", kRepeatableRead},
                              {"[:r x [1]] [:r y []]", kRepeatableRead},
                              {"[:r x []] [:r y [1]]"}}),
            (ByLevel{"G-nonadjacent", "G-nonadjacent", ""}));
}

TEST(Levels, WriteSkewNeedsOneWeakTransactionAtThePivot) {
  EXPECT_EQ(FoundAtEachLevel({{"[:r x []] [:append y 1]"}, {"[:r y []] [:append x 1]"}}),
            (ByLevel{"G2-item", "", ""}));
  // The read-only anomaly: rw edges enter and leave only the second transaction.
  const Told deposit{"[:append x 1]"};
  const Told report{"[:r x [1]] [:r y []]"};
  const Told withdrawal{"[:r x []] [:append y 1]"};
  EXPECT_EQ(FoundAtEachLevel({deposit, report, withdrawal}), (ByLevel{"G2-item", "", ""}));
  EXPECT_EQ(FoundAtEachLevel({deposit, withdrawal, report}), (ByLevel{"G2-item", "G2-item", ""}));
  EXPECT_EQ(FoundAtEachLevel({report, withdrawal, deposit}),
            (ByLevel{"G2-item", "G2-item", "G2-item"}));
}

TEST(Levels, RealTimeOrdersOnlySerializableTransactions) {
  EXPECT_EQ(FoundAtEachLevel({{"[:append x 1]"}, {"[:r x []]"}}, 1),
            (ByLevel{"G-single-realtime", "", ""}));
  EXPECT_EQ(FoundAtEachLevel({{"[:w x 1]"}, {"[:w x 2]"}, {"[:r x 1]"}}, 2),
            (ByLevel{"G-single-realtime", "", ""}));
  // The first transaction depends on the weak one, which the last must therefore see.
  EXPECT_EQ(Found({{"[:append x 1]", kReadCommitted}, {"[:r x [1]]"}, {"[:r x []]"}}, 2),
            "G-single-realtime");
}

TEST(Levels, HaveNoOrderOfTimestamps) {
  EXPECT_EQ(FoundIn(HistoryOf({{"[:r x 1]", kReadCommitted}}), {.timestamps = true}),
            "timestamps define a serial order, which T0 at read-committed was not promised");
}

TEST(Levels, AndAnswersSurviveBothFormats) {
  const History history = HistoryOf({{"[:append x 1]", kReadCommitted},
                                     FailedAfter(1, "[:r x [1]] [:r y nil]", kRepeatableRead)});
  const std::string edn = WriteHistory(history, HistoryFormat::kEdn);
  EXPECT_THAT(edn, HasSubstr("[[:r :x [1]] [:r :y nil]], :process 1, :index 3, :answered 1, "
                             ":isolation-level :repeatable-read}"));
  const std::string json = WriteHistory(history, HistoryFormat::kJson);
  EXPECT_EQ(WriteHistory(*ReadHistory(json, HistoryFormat::kAuto), HistoryFormat::kEdn), edn);
  EXPECT_EQ(WriteHistory(*ReadHistory(edn, HistoryFormat::kAuto), HistoryFormat::kJson), json);
}

TEST(Levels, AndAnswersAreValidated) {
  const auto error = [](const std::string& end) {
    const std::string text = "{:type :invoke :process 0 :value [[:r x nil]]}\n{:process 0 " + end;
    return std::string(ReadHistory(text + "}", HistoryFormat::kEdn).status().message());
  };
  EXPECT_THAT(error(":type :fail :isolation-level :chaos"), HasSubstr("is serializable, "));
  EXPECT_THAT(error(":type :info :answered 1"), HasSubstr("only an event of the type fail"));
  EXPECT_THAT(error(":type :fail :answered -1"), HasSubstr("is a number of operations"));
  EXPECT_THAT(error(":type :fail :answered 1"), HasSubstr("has no value"));
  EXPECT_THAT(error(":type :fail :answered 2 :value [[:r x 1]]"), HasSubstr("lists only 1"));
  EXPECT_THAT(error(":type :fail :answered 1 :value [[:r y 1]]"), HasSubstr("is not 'r x ?'"));
}

// --- A model database ---

// Runs interleaved transactions on versioned lists. A register is the last element of its list.
// Serializable and repeatable-read transactions read a snapshot. At the commit, the former abort if
// anything that they used has changed, and the latter if anything that they wrote has.
class LevelledDatabase {
 public:
  // Runs each transaction as `run_as` says for the level that it asks for.
  LevelledDatabase(uint64_t seed, Datatype datatype, std::array<Isolation, 3> run_as)
      : random_(seed), datatype_(datatype), run_as_(run_as) {}

  History Run() {
    std::array<std::optional<Running>, 4> clients;
    for (int step = 0; step < 300; ++step) {
      std::optional<Running>& client = clients[static_cast<size_t>(random_.Uniform(0, 3))];
      if (!client) {
        client = Begin(step);
      } else if (client->next < client->operations.size() && !random_.Chance(0.05)) {
        Step(&*client);
      } else {
        End(*client);
        client.reset();
      }
    }
    return recorder_.Take();
  }

 private:
  using Lists = std::map<Key, std::vector<int64_t>>;
  struct Running {
    int64_t process;
    Isolation isolation;
    Lists snapshot;
    std::vector<EventOperation> operations = {};
    size_t next = 0;
    Lists own = {};
  };

  Running Begin(int64_t process) {
    const auto level = static_cast<size_t>(random_.Uniform(0, 2));
    Running running{process, run_as_[level], lists_};
    for (int64_t left = random_.Uniform(1, 4); left > 0; --left) {
      const int64_t key = random_.Uniform(1, 4);
      running.operations.push_back(random_.Chance(0.6)             ? Read(key)
                                   : datatype_ == Datatype::kLists ? Append(key, ++last_value_)
                                                                   : Write(key, ++last_value_));
    }
    recorder_.Invoke(process, running.operations, kUntold, kIsolations[level]);
    return running;
  }

  void Step(Running* running) {
    EventOperation& operation = running->operations[running->next++];
    const Key key = operation.key;
    // At READ COMMITTED, a key stays as it is from the first write to it, as under a lock.
    if (running->isolation == kReadCommitted && !running->own.contains(key)) {
      running->snapshot[key] = lists_[key];
    }
    if (operation.kind != OperationKind::kRead) {
      running->own[key].push_back(operation.value);
      return;
    }
    std::vector<int64_t> list = running->snapshot[key];
    if (const auto own = running->own.find(key); own != running->own.end()) {
      list.insert(list.end(), own->second.begin(), own->second.end());
    }
    operation = datatype_ == Datatype::kLists ? ReadList(key, list)
                                              : Read(key, list.empty() ? kNil : list.back());
  }

  void End(Running running) {
    bool commits = running.next == running.operations.size();
    running.operations.resize(running.next);
    for (const EventOperation& operation : running.operations) {
      const bool checked =
          running.isolation == kSerializable || running.own.contains(operation.key);
      if (checked && running.snapshot[operation.key] != lists_[operation.key]) commits = false;
    }
    if (!commits) return recorder_.FailAfter(running.process, running.operations);
    for (const auto& [key, own] : running.own) {
      lists_[key].insert(lists_[key].end(), own.begin(), own.end());
    }
    recorder_.Ok(running.process, running.operations);
  }

  runtime::Random random_;
  const Datatype datatype_;
  const std::array<Isolation, 3> run_as_;
  Lists lists_;
  int64_t last_value_ = 0;
  HistoryRecorder recorder_;
};

class ModelDatabase : public testing::TestWithParam<Datatype> {
 protected:
  static constexpr uint64_t kRuns = 200;

  static std::map<std::string, uint64_t> AnomaliesOfRuns(std::array<Isolation, 3> run_as) {
    std::map<std::string, uint64_t> runs;
    for (uint64_t seed = 1; seed <= kRuns; ++seed) {
      const absl::StatusOr<Verdict> verdict =
          Check(LevelledDatabase(seed, GetParam(), run_as).Run(), {});
      EXPECT_EQ(verdict->undecided, 0u);
      for (const auto& [name, found] : verdict->anomalies) ++runs[name];
    }
    return runs;
  }
};

TEST_P(ModelDatabase, PassesIfEachTransactionGetsAtLeastItsLevel) {
  EXPECT_THAT(AnomaliesOfRuns(kIsolations), testing::IsEmpty());
  EXPECT_THAT(AnomaliesOfRuns({kSerializable, kSerializable, kRepeatableRead}), testing::IsEmpty());
}

TEST_P(ModelDatabase, FailsIfOneLevelIsWeakened) {
  std::map<std::string, uint64_t> runs =
      AnomaliesOfRuns({kRepeatableRead, kRepeatableRead, kReadCommitted});
  EXPECT_GT(runs["G2-item"], 0u);
  EXPECT_EQ(runs["G-single"] + runs["lost-update"] + runs["internal"], 0u);
  runs = AnomaliesOfRuns({kSerializable, kReadCommitted, kReadCommitted});
  for (const char* const name : {"G-single", "internal", "inconsistent-read"}) {
    EXPECT_GT(runs[name], 0u) << name;
  }
}

INSTANTIATE_TEST_SUITE_P(Both, ModelDatabase,
                         testing::Values(Datatype::kLists, Datatype::kRegisters));

}  // namespace
}  // namespace checker

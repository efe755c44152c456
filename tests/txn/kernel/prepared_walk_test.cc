// Random walks that compare PreparedTable with a linear search. Set ISOCHRON_WALK_SEEDS=FROM-TO to
// run more seeds.
#include <gtest/gtest.h>

#include <algorithm>
#include <set>
#include <sstream>
#include <string>
#include <vector>

#include "runtime/base/random.h"
#include "tests/trials.h"
#include "tests/walk_seeds.h"
#include "txn/kernel/prepared_table.h"

namespace txn {
namespace {

using namespace std::chrono_literals;

constexpr uint64_t kPreparedSeeds = tests::Trials(400);
constexpr int kPreparedSteps = 400;

template <typename Walk>
void WalkAll() {
  tests::WalkSeeds(kPreparedSeeds, [](uint64_t seed) { return Walk(seed).Run(kPreparedSteps); });
}

Key KeyOf(int64_t number) {
  std::string key = std::to_string(number);
  return std::string(3 - key.size(), '0') + key;
}

KeyRange SomeRange(runtime::Random* random, int64_t keys) {
  if (random->Chance(0.3)) return PointRange(KeyOf(random->Uniform(0, keys - 1)));
  if (random->Chance(0.1)) return {};
  const int64_t from = random->Uniform(0, keys - 1);
  const int64_t to = random->Uniform(0, keys);
  return {KeyOf(std::min(from, to)), random->Chance(0.2) ? "" : KeyOf(std::max(from, to))};
}

class PreparedWalk {
 public:
  explicit PreparedWalk(uint64_t seed) : random_(seed), keys_(random_.Uniform(1, 300)) {}

  std::string Run(int steps) {
    for (int step = 0; step < steps; ++step) {
      if (random_.Chance(0.55)) {
        Add();
      } else if (!model_.empty()) {
        Remove(static_cast<size_t>(random_.Uniform(0, static_cast<int64_t>(model_.size()) - 1)));
      }
      const KeyRange range = SomeRange(&random_, keys_);
      if (const std::string wrong = Ask(range); !wrong.empty()) {
        return wrong + " in step " + std::to_string(step);
      }
    }
    while (!model_.empty()) Remove(0);
    return Ask({});
  }

 private:
  void Add() {
    now_ = now_ + runtime::Duration(random_.Uniform(1, 5));
    PreparedTransaction one{.id = {now_, NodeId(1), ++sequence_},
                            .age = {},
                            .timestamp = now_,
                            .coordinator = GroupId(1)};
    std::set<Key> keys;
    for (int64_t count = random_.Uniform(0, 10); count > 0; --count) {
      const Key key = KeyOf(random_.Uniform(0, keys_ - 1));
      if (taken_.insert(key).second) keys.insert(key);
    }
    for (const Key& key : keys) one.writes.push_back({key, "v"});
    table_.Add(std::make_shared<const PreparedTransaction>(one));
    model_.push_back(std::move(one));
  }

  void Remove(size_t place) {
    const PreparedTransaction& one = model_[place];
    for (const Write& write : one.writes) taken_.erase(write.key);
    table_.Remove(one.id);
    model_.erase(model_.begin() + static_cast<ptrdiff_t>(place));
  }

  std::string Ask(const KeyRange& range) {
    Timestamp expected = Timestamp::Max();
    Timestamp of_all = Timestamp::Max();
    for (const PreparedTransaction& one : model_) {
      of_all = std::min(of_all, one.timestamp - 1ns);
      for (const Write& write : one.writes) {
        if (range.Contains(write.key)) expected = std::min(expected, one.timestamp - 1ns);
      }
    }
    if (table_.size() != model_.size()) return "TX-SAFE-TIME: other transactions are prepared";
    if (table_.SafeTime() != of_all) return "TX-SAFE-TIME: of the whole group";
    const Timestamp safe = table_.SafeTime(range);
    if (safe == expected) return "";
    std::ostringstream wrong;
    wrong << "TX-SAFE-TIME: [" << range.start << ", " << range.end << ") is safe at " << safe
          << ", not at " << expected;
    return wrong.str();
  }

  runtime::Random random_;
  const int64_t keys_;
  PreparedTable table_;
  std::vector<PreparedTransaction> model_;
  std::set<Key> taken_;
  Timestamp now_;
  uint64_t sequence_ = 0;
};

TEST(PreparedWalk, SafeTimeMatchesAnExhaustiveSearch) { WalkAll<PreparedWalk>(); }

}  // namespace
}  // namespace txn

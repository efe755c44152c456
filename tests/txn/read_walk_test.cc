// Tests that a read at a safe time is repeatable (TX-SAFE-TIME). Random transactions run on three
// replicas, with crashes and full disks. Random replicas are read at their safe times, and at the
// end every read is repeated on every replica.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdio>
#include <map>
#include <sstream>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "tests/trials.h"
#include "tests/txn/shard_cluster.h"
#include "tests/walk_seeds.h"

namespace txn {
namespace {

using namespace std::chrono_literals;

constexpr uint64_t kReadSeeds = tests::Trials(60);
constexpr int kReadSteps = 400;
constexpr int kReadKeys = 6;

class ReadWalk {
 public:
  explicit ReadWalk(uint64_t seed)
      : random_(seed), cluster_(seed, {.epsilon = random_.Uniform(1ms, 10ms)}) {
    // Reads happen between any two events, including while a batch is being written.
    cluster_.universe().AddWatcher([this] {
      if (random_.Chance(0.1)) Look(static_cast<int>(random_.Uniform(1, 3)));
    });
  }

  std::string Run() {
    cluster_.AwaitLeader();
    for (int step = 0; step < kReadSteps; ++step) {
      cluster_.RunFor(random_.Uniform(1us, 2ms));
      Act();
      if (!cluster_.universe().violation().ok()) break;
    }
    EndAll();
    if (!cluster_.universe().violation().ok()) return cluster_.universe().violation().ToString();
    return ReadAllAgain();
  }
  size_t reads() const { return reads_.size(); }

 private:
  struct Read {
    int node;
    Key key;
    Timestamp at;
    std::string value;
  };
  struct Pending {
    TransactionId id;
    Key key;
  };

  Key SomeKey() { return Key(1, static_cast<char>('b' + random_.Uniform(0, kReadKeys - 1))); }
  TransactionId Begins() { return {cluster_.universe().true_time(), NodeId(1), ++sequence_}; }
  // Returns the current leader's node, or 0.
  int Leader() {
    for (int node = 1; node <= 3; ++node) {
      const auto group = cluster_.group(node);
      if (group != nullptr && group->leading()) return node;
    }
    return 0;
  }
  bool IsLocked(const Key& key) const {
    return std::ranges::any_of(pending_, [&](const Pending& one) { return one.key == key; });
  }

  void Act() {
    simulated::NodeWorld& world = cluster_.world(static_cast<int>(random_.Uniform(1, 3)));
    if (random_.Chance(0.005)) world.Restart();
    // A temporarily full disk forces the store to reopen, even at a leader.
    if (random_.Chance(0.01)) world.disk().SetCapacity(world.disk().used_bytes() + 100);
    if (random_.Chance(0.1)) GiveRoom();
    const int leader = Leader();
    if (leader == 0) {
      cluster_.RunFor(100ms);
      return;
    }
    const double what = random_.Fraction();
    const Key key = SomeKey();
    if (what < 0.4 && !IsLocked(key)) {
      cluster_.Begin(leader, Commit{.id = Begins(), .writes = {{key, absl::StrCat(sequence_)}}});
    } else if (what < 0.6 && !IsLocked(key)) {
      pending_.push_back({Begins(), key});
      cluster_.Begin(leader, PrepareOf(pending_.back()));
    } else if (what < 0.8 && !pending_.empty()) {
      TellOutcome(leader, static_cast<size_t>(
                              random_.Uniform(0, static_cast<int64_t>(pending_.size()) - 1)));
    }
  }

  void GiveRoom() {
    for (int node = 1; node <= 3; ++node) {
      cluster_.world(node).disk().SetCapacity(simulated::DiskOptions().capacity_bytes);
    }
  }

  Prepare PrepareOf(const Pending& one) {
    return {.id = one.id,
            .age = Age::Of(one.id),
            .coordinator = GroupId(9),
            .writes = {{one.key, absl::StrCat("p", one.id.sequence)}}};
  }

  // Resolves a transaction that is prepared at the leader, at or above its prepare timestamp.
  void TellOutcome(int leader, size_t place) {
    const TransactionId id = pending_[place].id;
    const PreparedTransaction* const found = cluster_.machine(leader).prepared().Find(id);
    if (found == nullptr) return;
    const Timestamp now = cluster_.program(leader)->truetime().Now().latest;
    const Timestamp s = random_.Chance(0.5) ? found->timestamp : std::max(found->timestamp, now);
    const Outcome outcome =
        random_.Chance(0.8) ? Outcome::Committed(s) : Outcome::Aborted("given up");
    // A repeated Resolve reuses the first outcome.
    cluster_.Begin(leader, Resolve{id, decided_.emplace(id, outcome).first->second});
  }

  // Reads a random key at the replica's safe time.
  void Look(int node) {
    const auto group = cluster_.group(node);
    if (group == nullptr) return;
    // A transaction's lock is free once the listener has seen its outcome.
    std::erase_if(pending_, [&](const Pending& one) {
      return cluster_.program(node)->witness().ended.contains(one.id);
    });
    const Key key = SomeKey();
    const ShardMachine& machine = cluster_.machine(node);
    const Timestamp at = machine.SafeTime(PointRange(key), group->PaxosSafeTime());
    absl::StatusOr<ShardRead> read = machine.NewRead({PointRange(key)}, at, group->PaxosSafeTime());
    if (!read.ok()) return;
    const auto cells = read->Get({key});
    if (!cells.ok()) return;
    reads_.push_back({node, key, at, (*cells)[0] ? (*cells)[0]->value : "-"});
  }

  void EndAll() {
    GiveRoom();
    cluster_.RunFor(5000ms);  // A node that finds room again reopens its store.
    for (const Pending& one : std::exchange(pending_, {})) {
      const CommandResult known = cluster_.Do(PrepareOf(one));
      if (known.kind != CommandResult::Kind::kPrepared) continue;
      const auto decided = decided_.find(one.id);
      cluster_.Do(Resolve{one.id, decided != decided_.end() ? decided->second
                                                            : Outcome::Committed(known.timestamp)});
    }
    cluster_.AwaitApplied({1, 2, 3});
  }

  std::string ReadAllAgain() {
    for (const int node : {1, 2, 3}) {
      for (const Read& read : reads_) {
        absl::StatusOr<storage::View> view =
            cluster_.program(node)->host()->store()->NewView(kShardGroup);
        if (!view.ok()) return view.status().ToString();
        const auto cell = view->Get(read.key, read.at);
        const std::string now = cell.ok() && *cell ? (*cell)->value : "-";
        if (now == read.value) continue;
        std::ostringstream wrong;
        wrong << "TX-SAFE-TIME: key " << read.key << " at " << read.at << " was " << read.value
              << " on node " << read.node << ", and is " << now << " on node " << node;
        return wrong.str();
      }
    }
    return "";
  }

  runtime::Random random_;
  ShardCluster cluster_;
  uint64_t sequence_ = 0;
  std::vector<Pending> pending_;  // Possibly prepared transactions, each with a lock on its key.
  std::map<TransactionId, Outcome> decided_;
  std::vector<Read> reads_;
};

TEST(ReadWalk, AReadAtASafeTimeIsRepeatable) {
  size_t reads = 0;
  tests::WalkSeeds(kReadSeeds, [&reads](uint64_t seed) {
    ReadWalk walk(seed);
    std::string wrong = walk.Run();
    reads += walk.reads();
    return wrong;
  });
  std::printf("%zu reads\n", reads);
}

}  // namespace
}  // namespace txn

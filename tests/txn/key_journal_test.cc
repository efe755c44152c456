// Tests that a read through the journal finds what a pass over all keys finds, and costs only what
// was written (TX-JOURNAL).
#include "txn/shard/key_journal.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_format.h"
#include "runtime/random.h"
#include "storage/store/key_list.h"
#include "storage/store/key_order.h"
#include "tests/storage/store_rig.h"
#include "txn/shard/shard_records.h"

namespace txn {
namespace {

using namespace std::chrono_literals;

class Journal : public testing::Test {
 protected:
  using Versions = std::vector<storage::KeyVersion>;
  static constexpr storage::GroupId kGroup = storage::StoreRig::kGroup;

  Journal() {
    EXPECT_TRUE(rig_.Open().ok());
    Restart();
  }

  static Key KeyOf(int64_t number) { return absl::StrFormat("k%07d", number); }

  // Loads the journal as after a restart right behind a checkpoint.
  void Restart(storage::GroupId group = kGroup) {
    group_ = group;
    journal_.emplace(group);
    journal_->StoreIf([this] { return may_store_; });
    EXPECT_TRUE(journal_->Restore(&rig_.store(), now_).ok());
  }
  // Writes the keys in one batch, `early` before the present.
  void Write(const std::vector<Key>& keys, runtime::Duration early = {}, bool listed = true) {
    now_ = now_ + 1s;
    storage::ApplyBatch batch = rig_.NewBatch();
    for (const Key& key : keys) batch.Put(key, now_ - early, "row");
    if (listed) journal_->Add(batch);
    EXPECT_TRUE(rig_.Write(std::move(batch)).ok());
  }
  void Fill(int64_t count) {
    std::vector<Key> keys;
    keys.reserve(static_cast<size_t>(count));
    for (int64_t i = 0; i < count; ++i) keys.push_back(KeyOf(i));
    Write(keys);
    Checkpoint();
  }
  void Checkpoint(Timestamp horizon = Timestamp::Min()) {
    storage::ApplyBatch batch = rig_.NewBatch();
    journal_->Checkpoint(&rig_.store(), horizon, &batch);
    EXPECT_TRUE(rig_.Write(std::move(batch)).ok());
  }
  // Goes on as the child that gets `range`.
  void Split(const KeyRange& range) {
    paxos::Birth child{.group = storage::GroupId(group_.value() + 1),
                       .slot = {},
                       .timestamp = now_,
                       .floor = now_,
                       .range = range,
                       .state = rig_.NewBatch()};
    journal_->HandOn(&rig_.store(), &child);
    EXPECT_TRUE(rig_.Write(std::move(child.state)).ok());
    range_ = range;
    Restart(child.group);
  }

  Versions Read(Timestamp after, bool with_journal = true, size_t rows_max = 1000) {
    Versions all;
    storage::View view = rig_.NewView(group_);
    std::optional query =
        storage::VersionQuery{.ranges = {range_}, .after = after, .rows_max = rows_max};
    while (query) {
      JournalReader reader = with_journal ? journal_->ReaderAfter(after) : JournalReader();
      storage::VersionPage page = reader.Scan(&view, *query, now_).value();
      all.insert(all.end(), page.versions.begin(), page.versions.end());
      query = std::move(page.rest);
    }
    return all;
  }
  // Returns the comparisons of keys that a read of so many versions takes.
  uint64_t CostOfReading(Timestamp after, size_t versions) {
    const uint64_t before = storage::KeyComparisons();
    EXPECT_EQ(Read(after).size(), versions);
    return storage::KeyComparisons() - before;
  }
  std::vector<storage::StateEntry> StoredEntries() {
    return rig_.NewView(group_)
        .ScanState({Key(kJournalPrefix), Key(kJournalHeadKey)}, std::numeric_limits<size_t>::max())
        .value();
  }
  void TakeRandomStep(runtime::Random* random);

  storage::StoreRig rig_{1};
  Timestamp now_{1'000'000'000'000};
  bool may_store_ = true;
  storage::GroupId group_ = kGroup;
  KeyRange range_;
  std::optional<KeyJournal> journal_;
};

void Journal::TakeRandomStep(runtime::Random* random) {
  const auto some_key = [&] { return std::max(KeyOf(random->Uniform(0, 99)), range_.start); };
  const double kind = random->Fraction();
  if (kind < 0.6) {
    // A commit of several shards is applied late.
    Write({some_key(), some_key()}, random->Chance(0.3) ? random->Uniform(1, 900) * 7ms : 0ms);
  } else if (kind < 0.8) {
    Checkpoint(random->Chance(0.2) ? now_ - random->Uniform(5, 60) * 1s : Timestamp::Min());
  } else if (kind < 0.9) {
    Checkpoint();
    Restart(group_);
  } else if (kind < 0.93) {
    Split({KeyOf(random->Uniform(0, 3)) > range_.start ? KeyOf(3) : range_.start, ""});
  } else if (kind < 0.96) {
    // A merge brings rows that this journal has not seen.
    Write({KeyOf(95), KeyOf(120)}, 0s, /*listed=*/false);
    journal_->AddAllFrom(KeyOf(90), now_);
  } else if (const std::vector<storage::StateEntry> stored = StoredEntries(); !stored.empty()) {
    // Damage has taken an entry.
    storage::ApplyBatch batch = rig_.NewBatch();
    batch.DeleteState(group_, stored[random->Next() % stored.size()].key);
    EXPECT_TRUE(rig_.Write(std::move(batch)).ok());
  }
}

TEST_F(Journal, MissesNoVersion) {
  runtime::Random random(1);
  for (int step = 0; step < 600; ++step) {
    may_store_ = step >= 150;
    TakeRandomStep(&random);
    const Timestamp after = now_ - random.Exponential(8s);
    ASSERT_EQ(Read(after, true, random.Chance(0.2) ? 3 : 1000), Read(after, false)) << step;
  }
}

TEST_F(Journal, SparesTheUnchangedKeysAfterHoursARestartAndASplit) {
  Fill(20'000);
  const Timestamp backup = now_;
  EXPECT_EQ(journal_->bound(), backup);
  for (const int64_t number : {17, 9000, 15'000, 19'999}) {
    now_ = now_ + 1h;
    Write({KeyOf(number)});
    Checkpoint();
  }
  EXPECT_LT(CostOfReading(backup, 4), 1000U);
  Restart();
  EXPECT_LT(CostOfReading(backup, 4), 1000U);
  Split({KeyOf(10'000), ""});
  EXPECT_LT(CostOfReading(backup, 2), 1000U);
  EXPECT_EQ(Read(backup - 1s).size(), 10'002U);
}

TEST_F(Journal, StoresNothingUntilItMay) {
  may_store_ = false;
  Fill(10);
  EXPECT_TRUE(rig_.NewView().ScanState({}, 1)->empty());
  may_store_ = true;
  Checkpoint();
  EXPECT_EQ(StoredEntries().size(), 1U);
}

TEST_F(Journal, KeepsOneMegabyteAndNothingBelowTheHorizon) {
  const Timestamp start = now_;
  for (int i = 0; i < 30; ++i) {
    Write({KeyOf(i) + std::string(100'000, 'x')});
    Checkpoint();
  }
  EXPECT_LE(StoredEntries().size(), 11U);
  EXPECT_GE(StoredEntries().size(), 10U);
  EXPECT_EQ(Read(start).size(), 30U);
  Checkpoint(/*horizon=*/now_);
  EXPECT_TRUE(StoredEntries().empty());
}

TEST(KeyLists, RefuseMalformedBytes) {
  const auto ignore = [](absl::string_view) {};
  EXPECT_TRUE(absl::IsDataLoss(storage::ForEachKey(std::string("\1\0", 2), ignore)));
  EXPECT_TRUE(absl::IsDataLoss(storage::ForEachKey(std::string("\0\5a", 3), ignore)));
}

}  // namespace
}  // namespace txn

// Tests that a read through the journal finds what a pass over all keys finds, and costs only what
// was written (TX-JOURNAL).
#include "txn/shard/key_journal.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_format.h"
#include "runtime/base/random.h"
#include "storage/store/guards/key_order.h"
#include "storage/store/key_list.h"
#include "tests/storage/store_rig.h"
#include "txn/kernel/lock.h"
#include "txn/shard/coarse_keys.h"
#include "txn/shard/shard_records.h"
#include "txn/shard/wire.h"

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
    journal_ = std::make_unique<KeyJournal>(group);
    journal_->StoreIf([this] { return may_store_; });
    EXPECT_TRUE(journal_->Restore(&rig_.store(), now_).ok());
  }
  // Writes the keys in one batch, `early` before the present.
  void Write(const std::vector<Key>& keys, runtime::Duration early = {}) {
    now_ = now_ + 1s;
    storage::ApplyBatch batch = rig_.NewBatch();
    for (const Key& key : keys) batch.Put(key, now_ - early, "row");
    journal_->Add(batch);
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
    paxos::Birth child{.group = storage::GroupId(++groups_),
                       .slot = {},
                       .timestamp = now_,
                       .floor = now_,
                       .keys = range,
                       .state = rig_.NewBatch()};
    journal_->HandOn(&rig_.store(), &child);
    EXPECT_TRUE(rig_.Write(std::move(child.state)).ok());
    range_ = range;
    Restart(child.group);
  }
  // Splits off the keys from `first` on, and merges them back after `work` has run in the child.
  template <typename Work>
  void SplitAndMerge(const Key& first, Work work) {
    Checkpoint();
    const storage::GroupId left = group_;
    const KeyRange all = range_;
    Split({first, ""});
    work();
    Checkpoint();
    const storage::GroupId right = group_;
    range_ = all;
    Restart(left);
    journal_->AddMerged(right, {first, ""}, now_);
    Checkpoint();
  }
  // Returns a key that takes 4 kB in a journal, so that a few hundred fill it.
  static Key LongKeyOf(int64_t number) { return KeyOf(number) + std::string(4000, 'x'); }
  size_t StoredBytes() {
    size_t bytes = 0;
    for (const storage::StateEntry& entry : StoredEntries()) bytes += entry.value.size();
    return bytes;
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
  std::unique_ptr<KeyJournal> journal_;
  uint64_t groups_ = kGroup.value();  // The highest number that a shard has had.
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
    SplitAndMerge(KeyOf(90), [&] {
      Write({KeyOf(95), KeyOf(120)}, random->Uniform(0, 900) * 7ms);
      Checkpoint(random->Chance(0.3) ? now_ : Timestamp::Min());
      Write({KeyOf(random->Uniform(90, 130))});
    });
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

TEST_F(Journal, MissesNoVersionOnceEntriesAreJoined) {
  runtime::Random random(1);
  const Timestamp start = now_;
  // Two keys that differ only in their last byte cannot be shortened before they are joined.
  const auto write_from = [&](int64_t first) {
    std::vector<Key> keys;
    for (int i = 0; i < 20; ++i) {
      const Key stem = LongKeyOf(random.Uniform(first, 99'999));
      keys.insert(keys.end(), {stem + "a", stem + "b"});
    }
    Write(keys, random.Chance(0.3) ? random.Uniform(1, 900) * 7ms : 0ms);
  };
  for (int step = 1; step <= 48; ++step) {
    write_from(0);
    if (step % 3 != 0) Checkpoint();
    if (step % 3 == 1) Restart(group_);
    if (step % 14 == 0) {
      const int64_t first = random.Uniform(1, 90'000);
      SplitAndMerge(KeyOf(first), [&] { write_from(first); });
    }
    if (step < 24 || step % 6 != 0) continue;
    for (const Timestamp after : {start, start + random.Uniform(0, int64_t{1000} * step) * 1ms}) {
      ASSERT_TRUE(Read(after) == Read(after, /*with_journal=*/false)) << "step " << step;
    }
  }
  // The reads did rely on joined entries: the chain is unbroken, and has ranges.
  JournalReader all = journal_->ReaderAfter(start);
  storage::View view = rig_.NewView(group_);
  ASSERT_TRUE(all.Load(&view, start).ok());
  EXPECT_LE(all.start(), start);
  EXPECT_TRUE(std::ranges::any_of(all.entries(), [](const auto& entry) {
    return entry->ranges.size() > ListOfRange({KeyOf(0), ""}).size();
  }));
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

TEST_F(Journal, KeepsTwoMegabytesAndNothingBelowTheHorizon) {
  const Timestamp start = now_;
  for (int i = 0; i < 40; ++i) {
    Write({KeyOf(i) + std::string(100'000, 'x')});
    Checkpoint();
  }
  EXPECT_LE(StoredBytes(), (2U << 20) + 101'000);
  for (const int seconds : {0, 7, 22, 39}) {
    EXPECT_EQ(Read(start + seconds * 1s).size(), static_cast<size_t>(40 - seconds));
  }
  Checkpoint(/*horizon=*/now_);
  EXPECT_TRUE(StoredEntries().empty());
}

TEST_F(Journal, SparesTheUnchangedKeysOfABusyShard) {
  Fill(30'000);
  const Timestamp backup = now_;
  // Each checkpoint has new keys, and one old key. The last has more than a megabyte by itself.
  size_t written = 0;
  for (int64_t round = 0; round < 20; ++round) {
    std::vector<Key> keys = {KeyOf(round * 1400)};
    for (int64_t i = 0; i < (round == 19 ? 300 : 40); ++i) {
      keys.push_back(LongKeyOf(100'000 + round * 40 + i));
    }
    written += keys.size();
    Write(keys);
    Checkpoint();
  }
  // A pass over all keys takes more than one comparison for each.
  constexpr uint64_t kCostMax = 15'000;
  EXPECT_LT(CostOfReading(backup, written), kCostMax);
  Restart();
  EXPECT_LT(CostOfReading(backup, written), kCostMax);
  SplitAndMerge(KeyOf(500), [this] { Write({KeyOf(777)}); });
  EXPECT_LT(CostOfReading(backup, written + 1), kCostMax);
  Split({KeyOf(1), ""});
  EXPECT_LT(CostOfReading(backup, written), kCostMax);
  EXPECT_EQ(Read(backup + 3s, true, 100), Read(backup + 3s, false));
}

TEST_F(Journal, SparesTheUnchangedKeysThatAMergeBrings) {
  Fill(20'000);
  const Timestamp backup = now_;
  Write({KeyOf(5), KeyOf(5000)});
  SplitAndMerge(KeyOf(100), [this] { Write({KeyOf(9000)}); });
  const Timestamp merged = now_;
  EXPECT_EQ(journal_->bound(), merged);
  EXPECT_LT(CostOfReading(backup, 3), 1000U);
  Write({KeyOf(19'000)});
  Checkpoint();
  Restart();
  EXPECT_LT(CostOfReading(backup, 4), 1000U);
  EXPECT_LT(CostOfReading(merged, 1), 1000U);
}

TEST_F(Journal, PagesThroughManyKeysAndRanges) {
  const Timestamp start = now_;
  Fill(9000);
  storage::KeyList keys;
  JournalEntry entry{.previous = start, .bound = now_};
  size_t listed = 0;
  for (int64_t i = 8990; i >= 0; i -= 5, listed += 3) {
    keys.Add(KeyOf(i));
    entry.ranges += ListOfRange({KeyOf(i + 2), KeyOf(i + 4)});
  }
  entry.keys = keys.bytes();
  JournalReader reader({std::make_shared<const JournalEntry>(entry)}, start, Timestamp::Max());
  storage::View view = rig_.NewView();
  size_t found = 0;
  std::optional query = storage::VersionQuery{.ranges = {KeyRange{}}, .after = start};
  while (query) {
    storage::VersionPage page = reader.Scan(&view, *query, now_).value();
    found += page.versions.size();
    query = std::move(page.rest);
  }
  EXPECT_EQ(found, listed);
}

TEST(JournalRecords, StaySafeForAReaderWithoutRanges) {
  const JournalEntry entry{
      .previous = Timestamp(1), .bound = Timestamp(2), .ranges = ListOfRange({"c", "d"})};
  storage::StateEntry stored{JournalKey(entry.bound), EncodeJournalEntry(entry)};
  EXPECT_EQ(DecodeJournalEntry(stored)->ranges, entry.ranges);
  auto record = wire::Parse<wire::proto::JournalRecord>(stored.value).value();
  record.DiscardUnknownFields();
  stored.value = record.SerializeAsString();
  EXPECT_EQ(DecodeJournalEntry(stored)->ranges, ListOfRange({}));
}

// Coarsens an entry with these keys, checks that it still lists each, and returns what it lists.
std::vector<KeyRange> Coarsened(const std::vector<Key>& keys, size_t bytes_max) {
  storage::KeyList list;
  for (const Key& key : keys) list.Add(key);
  JournalEntry entry{.previous = {}, .bound = {}, .keys = list.bytes()};
  EXPECT_TRUE(Coarsen(bytes_max, &entry).ok());
  EXPECT_LE(entry.keys.size() + entry.ranges.size(), bytes_max);
  std::vector<KeyRange> ranges;
  const auto add_key = [&](absl::string_view key) { ranges.push_back(PointRange(Key(key))); };
  EXPECT_TRUE(storage::ForEachKey(entry.keys, add_key).ok());
  EXPECT_TRUE(ForEachRange(entry.ranges, [&](const KeyRange& one) { ranges.push_back(one); }).ok());
  UniteRanges(&ranges);
  for (const Key& key : keys) {
    const auto behind = std::ranges::upper_bound(ranges, key, {}, &KeyRange::start);
    EXPECT_TRUE(behind != ranges.begin() && behind[-1].Contains(key));
  }
  return ranges;
}

Key RandomBytes(runtime::Random* random, int64_t count) {
  Key key;
  for (int64_t i = 0; i < count; ++i) key.push_back(static_cast<char>(random->Next()));
  return key;
}

TEST(CoarseKeys, ListFewOtherKeysThanThoseWritten) {
  runtime::Random random(1);
  // One table gets random UUIDs. Another has two keys, which share a longer prefix than those.
  const Key far = "b-long-common-prefix-";
  std::vector<Key> keys = {far + "1", far + "9"};
  for (int i = 0; i < 2000; ++i) keys.push_back("a" + RandomBytes(&random, 16));
  const std::vector<KeyRange> ranges = Coarsened(keys, 17'000);
  const auto is_listed = [&ranges](const Key& key) {
    const auto behind = std::ranges::upper_bound(ranges, key, {}, &KeyRange::start);
    return behind != ranges.begin() && behind[-1].Contains(key);
  };
  EXPECT_FALSE(is_listed(far + "5"));
  int others = 0;
  for (int i = 0; i < 1000; ++i) others += is_listed("a" + RandomBytes(&random, 16)) ? 1 : 0;
  EXPECT_LT(others, 20);
}

TEST(CoarseKeys, FitAndListEveryKey) {
  runtime::Random random(2);
  for (int round = 0; round < 40; ++round) {
    const Key prefix(random.Chance(0.2) ? 3000 : 0, random.Chance(0.5) ? '\xff' : 'p');
    std::vector<Key> keys(static_cast<size_t>(random.Uniform(1, 300)), prefix);
    for (Key& key : keys) {
      key.append(static_cast<size_t>(random.Uniform(0, 9)), random.Chance(0.5) ? '\xff' : '\0');
      key += RandomBytes(&random, random.Uniform(0, 30));
    }
    Coarsened(keys, 1024);
  }
}

TEST(KeyLists, RefuseMalformedBytes) {
  const auto ignore = [](absl::string_view) {};
  EXPECT_TRUE(absl::IsDataLoss(storage::ForEachKey(std::string("\1\0", 2), ignore)));
  EXPECT_TRUE(absl::IsDataLoss(storage::ForEachKey(std::string("\0\5a", 3), ignore)));
}

}  // namespace
}  // namespace txn

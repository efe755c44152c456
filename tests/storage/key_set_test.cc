// Compares KeySet with a plain set of keys, and tests its boundaries and its encoding.
#include "storage/key_set.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "runtime/base/random.h"

namespace storage {
namespace {

// Every boundary of a drawn set is one of these keys, so they tell two sets apart.
const std::vector<Key> kSetKeys = {"", "a", "b", "c", "d", "e", "f", "g"};

KeyRange RangeOfSetKeys(size_t first, size_t end) {
  return {kSetKeys[first], end < kSetKeys.size() ? kSetKeys[end] : ""};
}

KeySet DrawKeySet(runtime::Random* random) {
  std::vector<KeyRange> ranges;
  for (size_t first = 0; first < kSetKeys.size();) {
    const size_t end = first + static_cast<size_t>(random->Uniform(1, 3));
    if (random->Chance(0.6)) ranges.push_back(RangeOfSetKeys(first, end));
    first = end;
  }
  return KeySet::Of(ranges);
}

bool IsListed(const KeySet& set, const Key& key) {
  return std::ranges::any_of(set, [&key](const KeyRange& range) { return range.Contains(key); });
}

TEST(KeySetTest, AgreesWithItsKeys) {
  runtime::Random random(1);
  for (int round = 0; round < 500; ++round) {
    const KeySet a = DrawKeySet(&random);
    const KeySet b = DrawKeySet(&random);
    ASSERT_EQ(KeySet::Decode(a.span(), a.EncodeInner()).value_or(b), a);
    EXPECT_EQ(a.ContainsAll(b), b.Without(a).empty());
    for (size_t first = 0; first < kSetKeys.size(); ++first) {
      const Key& key = kSetKeys[first];
      EXPECT_EQ(a.Contains(key), IsListed(a, key));
      EXPECT_EQ(a.Within(b).Contains(key), IsListed(a, key) && IsListed(b, key));
      EXPECT_EQ(a.Without(b).Contains(key), IsListed(a, key) && !IsListed(b, key));
      EXPECT_EQ(a.Without(b).With(b).Contains(key), IsListed(a, key) || IsListed(b, key));
      bool all = true;
      for (size_t end = first + 1; end <= kSetKeys.size(); ++end) {
        all = all && IsListed(a, kSetKeys[end - 1]);
        EXPECT_EQ(a.Contains(RangeOfSetKeys(first, end)), all);
      }
    }
  }
}

TEST(KeySetTest, KeepsItsOwnBoundariesButNotThoseWithAnotherSet) {
  const KeySet divided = *KeySet("a", "m").DividedAt("f");
  EXPECT_EQ(divided, KeySet::Of({{"a", "f"}, {"f", "m"}}));
  EXPECT_EQ(divided.UnitedAt("f"), KeySet("a", "m"));
  EXPECT_EQ(divided.With(KeySet::Of({{"m", "p"}, {"t", ""}})),
            KeySet::Of({{"a", "f"}, {"f", "p"}, {"t", ""}}));
  for (const char* const at : {"", "a", "f", "m"}) EXPECT_FALSE(divided.DividedAt(at)) << at;
  for (const char* const at : {"a", "c", "m"}) EXPECT_FALSE(divided.UnitedAt(at)) << at;
  EXPECT_FALSE(KeySet::Of({{"a", "c"}, {"f", "m"}}).UnitedAt("f"));
}

TEST(KeySetTest, RefusesMalformedBytes) {
  const std::string inner = KeySet::Of({{"a", "c"}, {"f", "m"}}).EncodeInner();
  EXPECT_TRUE(KeySet::Decode({"a", "m"}, inner).ok());
  EXPECT_FALSE(KeySet::Decode({"c", "m"}, inner).ok());
  EXPECT_FALSE(KeySet::Decode({"a", "f"}, inner).ok());
  EXPECT_FALSE(KeySet::Decode({"a", "m"}, inner.substr(0, 2)).ok());
  EXPECT_FALSE(KeySet::Decode({"a", "m"}, inner + inner).ok());
}

}  // namespace
}  // namespace storage

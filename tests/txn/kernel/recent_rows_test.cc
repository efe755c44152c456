// Tests the cache of recently written rows.
#include "txn/kernel/recent_rows.h"

#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"

namespace txn {
namespace {

std::string Find(const RecentRows& rows, const Key& key) {
  const RecentRows::Row* const row = rows.Find(key);
  if (row == nullptr) return "unknown";
  return *row ? absl::StrCat((*row)->value, " at ", (*row)->timestamp.nanoseconds()) : "no row";
}

TEST(RecentRows, TheLastWriteCounts) {
  RecentRows rows(1 << 20);
  EXPECT_EQ(Find(rows, "a"), "unknown");
  rows.Add({"a", "1"}, Timestamp(10));
  rows.Add({"a", "2"}, Timestamp(20));
  EXPECT_EQ(Find(rows, "a"), "2 at 20");
  rows.Add({"a", std::nullopt}, Timestamp(30));
  EXPECT_EQ(Find(rows, "a"), "no row");
  rows.Clear();
  EXPECT_EQ(Find(rows, "a"), "unknown");
}

TEST(RecentRows, OldWritesAreEvicted) {
  RecentRows rows(1000);
  rows.Add({"a", "1"}, Timestamp(1));
  for (int i = 2; i < 100; ++i) {
    rows.Add({"b", absl::StrCat(i)}, Timestamp(i));
    EXPECT_EQ(Find(rows, "b"), absl::StrCat(i, " at ", i));
  }
  EXPECT_EQ(Find(rows, "a"), "unknown");
  // Even a row larger than the whole cache can be found right after it is added.
  rows.Add({"c", std::string(5000, 'c')}, Timestamp(100));
  EXPECT_EQ(Find(rows, "c"), std::string(5000, 'c') + " at 100");
}

}  // namespace
}  // namespace txn

// Pages of versions end within one key's history, and among keys that have not changed.
#include "storage/store/scans/version_scan.h"

#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <utility>

#include "tests/storage/store_rig.h"

namespace storage {
namespace {

TEST(VersionPages, CoverAHotRowBehindManyUnchangedOnes) {
  constexpr int kVersions = 100'000;
  StoreRig rig(1);
  ASSERT_TRUE(rig.Open().ok());
  ApplyBatch batch = rig.NewBatch();
  for (int i = 0; i < 40'000; ++i) batch.Put(std::to_string(i), runtime::Timestamp(1), "");
  for (int i = 1; i <= kVersions; ++i) batch.Put("hot", runtime::Timestamp(i), std::to_string(i));
  ASSERT_TRUE(rig.Write(std::move(batch)).ok());

  View view = rig.NewView();
  int next = kVersions - 1;
  std::optional<VersionQuery> query =
      VersionQuery{.ranges = {KeyRange()}, .after = runtime::Timestamp(1), .with_previous = true};
  while (query) {
    const VersionPage page = ScanVersions(&view, *query, runtime::Timestamp(kVersions - 1)).value();
    ASSERT_LE(page.versions.size(), query->rows_max);
    for (const KeyVersion& version : page.versions) {
      ASSERT_EQ(version, (KeyVersion{"hot", runtime::Timestamp(next), std::to_string(next),
                                     std::to_string(next - 1)}));
      --next;
    }
    query = page.rest;
  }
  EXPECT_EQ(next, 1);
}

}  // namespace
}  // namespace storage

// Tests LogIndex, the in-memory index of the log's files.
#include "storage/log/log_index.h"

#include <gtest/gtest.h>

#include <string>

#include "storage/log/log_format.h"

namespace storage {
namespace {

constexpr GroupId kGroup{7};
constexpr uint64_t kMoved = 200'000;

// A batch with an entry of one byte in each slot of [from, to).
void Apply(LogIndex* index, uint64_t from, uint64_t to) {
  std::string payload;
  for (uint64_t slot = from; slot < to; ++slot) {
    AppendRecord({RecordKind::kEntry, kGroup, Slot(slot), "x"}, &payload);
  }
  ASSERT_TRUE(index->Apply(payload, {.segment = 1}, /*metas=*/nullptr).ok());
}

// At recovery, relocated entries arrive after entries of higher slots. Inserting them must not take
// quadratic time.
TEST(LogIndex, RelocatedEntriesMayArriveAfterHigherSlots) {
  LogIndex index;
  index.AddSegment(1, /*first_sequence=*/1);
  Apply(&index, kMoved, 2 * kMoved);
  Apply(&index, 1, kMoved);
  const LogGroup& group = index.groups().at(kGroup);
  EXPECT_EQ(LogIndex::FirstSlot(group), Slot(1));
  EXPECT_EQ(LogIndex::LastSlot(group), Slot(2 * kMoved - 1));
  const auto found = index.Find(kGroup, Slot(kMoved - 1), Slot(kMoved + 2), /*bytes_max=*/100);
  ASSERT_EQ(found.size(), 3u);
  for (size_t i = 0; i < found.size(); ++i) EXPECT_EQ(found[i].slot, Slot(kMoved - 1 + i));
}

}  // namespace
}  // namespace storage

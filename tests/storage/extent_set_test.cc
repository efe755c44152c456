// Tests ExtentSet against a plain list, and counts what it costs among 100,000 files.
#include "storage/store/extents/extent_set.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_format.h"
#include "runtime/base/random.h"

namespace storage {
namespace {

Key NumberedKey(int64_t number) { return absl::StrFormat("%07d", number); }

std::shared_ptr<const StoredFile> FileOfKeys(uint64_t number, int64_t from, int64_t to) {
  return std::make_shared<const StoredFile>(
      StoredFile{.number = number, .bytes = number, .keys = {NumberedKey(from), NumberedKey(to)}});
}

ExtentSet AfterEdit(const ExtentSet& set, const FileEdit& edit) {
  std::map<uint64_t, ExtentSet::Changed> changed;
  return set.Edited(edit, &changed);
}

// The size of the whole files in `range`. `measured` counts the extents that were examined.
uint64_t BytesOfWholeFiles(const ExtentSet& set, const KeyRange& range, size_t* measured) {
  uint64_t bytes = 0;
  for (const ExtentLayer& layer : set.layers()) {
    bytes += layer.Bytes(range, [&](const Extent& extent) {
      ++*measured;
      return extent.Within(range) == extent.file->keys ? extent.file->bytes : 0;
    });
  }
  return bytes;
}

class ExtentModel {
 public:
  explicit ExtentModel(uint64_t seed) : random_(seed) {}

  void Edit() {
    FileEdit edit;
    while (random_.Chance(0.4)) edit.cuts.push_back(DrawCut());
    while (random_.Chance(0.5)) {
      const auto [from, to] = DrawKeys();
      edit.added.push_back(FileOfKeys(++last_file_, from, to));
      for (int64_t key = from; key < to; ++key) files_at_[key].insert(last_file_);
    }
    std::map<uint64_t, ExtentSet::Changed> changed;
    set_ = set_.Edited(edit, &changed);
    for (auto& [number, one] : changed) records_[number] = std::move(one.extents);
    std::erase_if(records_, [](const auto& record) { return record.second.empty(); });
  }

  void Check() {
    for (int64_t key = 0; key < kKeys; ++key) {
      std::set<uint64_t> found;
      for (const ExtentLayer& layer : set_.layers()) {
        const Extent* const extent = layer.At(NumberedKey(key));
        if (extent != nullptr) found.insert(extent->file->number);
      }
      ASSERT_EQ(found, files_at_[key]) << key;
    }
    std::map<uint64_t, std::vector<KeyRange>> listed;
    for (const auto& extent : set_.all()) listed[extent->file->number].push_back(extent->keys);
    ASSERT_EQ(listed, records_);
    const auto [from, to] = DrawKeys();
    CheckRange({NumberedKey(from), random_.Chance(0.2) ? "" : NumberedKey(to)});
  }

 private:
  static constexpr int64_t kKeys = 200;

  std::pair<int64_t, int64_t> DrawKeys() {
    const int64_t from = random_.Uniform(0, kKeys - 1);
    return {from, std::min(kKeys, from + random_.Uniform(1, random_.Chance(0.2) ? 100 : 6))};
  }

  FileCut DrawCut() {
    const auto [from, to] = DrawKeys();
    FileCut cut{{NumberedKey(from), NumberedKey(to)}};
    if (random_.Chance(0.7) && !files_at_[from].empty()) cut.file = *files_at_[from].begin();
    for (int64_t key = from; key < to; ++key) {
      std::erase_if(files_at_[key], [&](uint64_t file) { return cut.file.value_or(file) == file; });
    }
    return cut;
  }

  void CheckRange(const KeyRange& range) const {
    Extents expected = set_.all();
    std::erase_if(expected, [&](const auto& extent) { return extent->Within(range).empty(); });
    ASSERT_EQ(set_.Overlapping(range), expected);
    uint64_t bytes = 0;
    for (const auto& extent : expected) {
      bytes += extent->Within(range) == extent->file->keys ? extent->file->bytes : 0;
    }
    size_t measured = 0;
    ASSERT_EQ(BytesOfWholeFiles(set_, range, &measured), bytes);
  }

  runtime::Random random_;
  ExtentSet set_;
  uint64_t last_file_ = 0;
  std::map<int64_t, std::set<uint64_t>> files_at_;
  std::map<uint64_t, std::vector<KeyRange>> records_;  // As the edits have reported them.
};

TEST(ExtentSetTest, AgreesWithAPlainList) {
  for (uint64_t seed = 1; seed <= 5; ++seed) {
    ExtentModel model(seed);
    for (int step = 0; step < 150; ++step) {
      model.Edit();
      ASSERT_NO_FATAL_FAILURE(model.Check()) << "seed " << seed << ", step " << step;
    }
  }
}

TEST(ExtentSetTest, LayersGoWhenTheirOverlapHasGone) {
  const ExtentSet two = AfterEdit({}, {{}, {FileOfKeys(1, 0, 10), FileOfKeys(2, 5, 15)}});
  const ExtentSet three = AfterEdit(two, {{}, {FileOfKeys(3, 12, 20), FileOfKeys(4, 30, 40)}});
  const ExtentSet apart = AfterEdit(three, {{{{}, 1}, {{}, 3}}, {}});
  EXPECT_EQ(three.layers().size(), 2U);
  EXPECT_EQ(apart.layers().size(), 1U);
  EXPECT_EQ(three.all().size(), 4U) << "an edit leaves the older edition as it was";
}

// Each copy of a list or of a node holds one more reference to its extents.
TEST(ExtentSetTest, AnEditAmongManyFilesCopiesFewOfThem) {
  constexpr int64_t kFiles = 100'000;
  ExtentSet set;
  for (int64_t file = 1; file <= kFiles; ++file) {
    set = AfterEdit(set, {{}, {FileOfKeys(static_cast<uint64_t>(file), 2 * file, 2 * file + 1)}});
  }
  const ExtentSet edited = AfterEdit(set, {{{{NumberedKey(1000), NumberedKey(1003)}}},
                                           {FileOfKeys(kFiles + 1, kFiles + 1, kFiles + 2)}});
  const Extents all = set.all();
  ASSERT_EQ(std::ssize(all), kFiles);
  EXPECT_EQ(std::ssize(edited.all()), kFiles - 1);
  EXPECT_LT(std::ranges::count_if(all, [](const auto& one) { return one.use_count() > 2; }), 100);

  size_t measured = 0;
  EXPECT_EQ(BytesOfWholeFiles(set, {}, &measured), uint64_t{kFiles} * (kFiles + 1) / 2);
  EXPECT_EQ(measured, 0U);
  EXPECT_EQ(BytesOfWholeFiles(set, {NumberedKey(20), NumberedKey(kFiles)}, &measured),
            uint64_t{kFiles / 2} * (kFiles / 2 - 1) / 2 - 45);
  EXPECT_LT(measured, 100U);
}

}  // namespace
}  // namespace storage

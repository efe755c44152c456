// Tests where the pages of a program end, over rows in files and in LevelDB.
#include "txn/calls/program_page.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_format.h"
#include "storage/files/row_file_builder.h"
#include "storage/store/database.h"
#include "storage/store/extents/row_files.h"
#include "tests/storage/store_rig.h"

namespace txn {
namespace {

using ::testing::ElementsAre;

// Outputs all rows, and pretends that each takes some bytes.
struct CopyRows final : RowProgram {
  struct Copier final : Pass {
    explicit Copier(const CopyRows* of) : program(*of) {}
    void Add(absl::string_view key, absl::string_view value) override {
      ++program.seen;
      if (program.Wants(key)) rows.push_back({Key(key), std::string(value)});
    }
    bool is_costly() const override { return program.costly; }
    size_t output_bytes() const override { return rows.size() * program.row_bytes; }
    std::vector<ScannedRow> Finish() override { return std::move(rows); }

    const CopyRows& program;
    std::vector<ScannedRow> rows;
  };

  std::unique_ptr<Pass> Begin() const override { return std::make_unique<Copier>(this); }
  std::string ToBytes() const override { return {}; }
  bool wants_large_pages() const override { return large_pages; }
  std::vector<KeyRange> PartsOf(const KeyRange& range) const override {
    std::vector<KeyRange> within;
    for (const KeyRange& part : parts) {
      if (!Intersection(part, range).empty()) within.push_back(Intersection(part, range));
    }
    return within;
  }
  bool Wants(absl::string_view key) const {
    return std::ranges::any_of(parts, [key](const KeyRange& part) { return part.Contains(key); });
  }

  std::vector<KeyRange> parts = {KeyRange()};
  mutable size_t seen = 0;
  bool large_pages = false;
  bool costly = false;
  size_t row_bytes = 0;
};

// The rows up to 1,000 lie in a file with blocks of 100. The next 50 lie in LevelDB.
class ProgramPages : public testing::Test {
 protected:
  ProgramPages() {
    rig_.world().level().Set(runtime::Level::k4);
    CHECK(rig_.Open().ok());
    storage::RowFileBuilder builder({.block_rows = 100}, {.format = storage::FileFormat::kPages});
    storage::ApplyBatch batch = rig_.NewBatch();
    for (int row = 0; row < 1000; ++row) CHECK(builder.Add(KeyOf(row), "file").ok());
    CHECK(batch.AdoptFile(builder.Finish(), runtime::Timestamp(10)).ok());
    for (int row = 1000; row < 1050; ++row) batch.Put(KeyOf(row), runtime::Timestamp(10), "later");
    batch.SetApplied(storage::StoreRig::kGroup, "applied");
    CHECK(rig_.Write(std::move(batch)).ok());
  }
  static Key KeyOf(int row) { return absl::StrFormat("%06d", row); }

  // Returns the number of rows in each page, and checks that they are the rows of a plain scan.
  std::vector<size_t> Pages(size_t rows_max, size_t bytes_max = 1 << 20) {
    storage::View view = rig_.NewView();
    storage::ScanRequest request{.range = {"0", "9"}, .at = runtime::Timestamp(99)};
    request.rows_max = 2000;
    std::vector<ScannedRow> expected;
    storage::ScanResult all = view.Scan(request).value();
    expected.reserve(all.rows.size());
    for (storage::Row& row : all.rows) {
      if (program_.Wants(row.key)) expected.push_back({std::move(row.key), std::move(row.value)});
    }
    request.rows_max = rows_max;
    request.bytes_max = bytes_max;
    std::vector<ScannedRow> rows;
    std::vector<size_t> sizes;
    for (std::optional<KeyRange> rest = request.range; rest;) {
      request.range = *rest;
      ProgramPage page(&program_, request, &rig_.world().loop(0));
      storage::ScanResult result = page.RunOn(&view, [](auto, auto, auto) {}).value();
      for (storage::Row& row : result.rows) rows.push_back({row.key, row.value});
      sizes.push_back(result.rows.size());
      rest = std::move(result.rest);
    }
    EXPECT_EQ(rows, expected);
    return sizes;
  }

  storage::StoreRig rig_{1};
  CopyRows program_;
};

TEST_F(ProgramPages, KeepToTheLimitOfRows) {
  EXPECT_THAT(Pages(430), ElementsAre(430, 430, 190));
  program_.costly = true;
  EXPECT_THAT(Pages(430), ElementsAre(430, 430, 190));
}

// Reads the rows of a block only at its end, and ignores all errors.
struct ReadsLate final : RowProgram {
  struct Reader final : Pass {
    void Add(absl::string_view, absl::string_view) override {}
    void AddBlock(const std::shared_ptr<const storage::RowBlock>& block,
                  absl::Span<const uint16_t>) override {
      blocks.push_back(block);
    }
    std::vector<ScannedRow> Finish() override {
      std::string buffer;
      for (const auto& block : blocks) block->ReadValue(0, &buffer).IgnoreError();
      return {};
    }

    std::vector<std::shared_ptr<const storage::RowBlock>> blocks;
  };

  std::unique_ptr<Pass> Begin() const override { return std::make_unique<Reader>(); }
  std::string ToBytes() const override { return {}; }
};

TEST_F(ProgramPages, ReportAPageThatTheProgramCouldNotRead) {
  storage::View view = rig_.NewView();
  const storage::FileOpener& opener = view.database().row_files().opener();
  const storage::StoredFile& stored = *view.extents().all().front()->file;
  // The last byte of a block is one of its values.
  const uint64_t end_of_block = opener.Open(stored).value()->blocks()[5].offset;
  ASSERT_TRUE(rig_.disk().FlipBit(opener.PathOf(stored.number), (8 * end_of_block) - 1));
  const ReadsLate program;
  ProgramPage page(&program, {.range = {}, .at = runtime::Timestamp(99)}, &rig_.world().loop(0));
  EXPECT_TRUE(absl::IsDataLoss(page.RunOn(&view, [](auto, auto, auto) {}).status()));
  EXPECT_TRUE(absl::IsDataLoss(view.Get(KeyOf(450), runtime::Timestamp(99)).status()));
}

TEST_F(ProgramPages, AreLargeOnlyOverFiles) {
  program_.large_pages = true;
  EXPECT_THAT(Pages(30), ElementsAre(480, 480, 40 + 28, 22));
}

TEST_F(ProgramPages, EndWhenTheirOutputIsLarge) {
  program_.large_pages = true;
  program_.row_bytes = 100;
  EXPECT_THAT(Pages(1000, 35'000), ElementsAre(400, 400, 250));
  // A costly program takes 64 rows at a time, and so stops within a block.
  program_.costly = true;
  EXPECT_THAT(Pages(1000, 35'000), ElementsAre(384, 384, 282));
}

TEST_F(ProgramPages, HaveEachRowOfAFileThatIsPartlyOverwritten) {
  storage::ApplyBatch batch = rig_.NewBatch();
  for (int row = 3; row < 1000; row += 17) batch.Put(KeyOf(row), runtime::Timestamp(20), "new");
  for (int row = 5; row < 1000; row += 51) batch.Delete(KeyOf(row), runtime::Timestamp(21));
  ASSERT_TRUE(rig_.Write(std::move(batch)).ok());
  program_.row_bytes = 10;
  for (const int traits : {0, 1, 2, 3}) {
    program_.costly = traits % 2 == 1;
    program_.large_pages = traits >= 2;
    for (const size_t rows_max : {1, 7, 300}) EXPECT_GT(Pages(rows_max, 900).size(), 5U);
  }
}

TEST_F(ProgramPages, ReadOnlyThePartsThatTheProgramWants) {
  program_.parts = {{KeyOf(10), KeyOf(30)},
                    {"000500x", "000500y"},
                    {KeyOf(590), KeyOf(610)},
                    {KeyOf(995), KeyOf(1005)},
                    {KeyOf(1040), "9"}};
  EXPECT_THAT(Pages(1000), ElementsAre(60));
  EXPECT_EQ(program_.seen, 60);
  for (const bool costly : {false, true}) {
    program_.costly = costly;
    for (const size_t rows_max : {1, 7, 20}) EXPECT_GE(Pages(rows_max).size(), 2U);
  }

  // The row cache must not take such a page for all rows of the range.
  program_.parts = {{KeyOf(1010), KeyOf(1012)}};
  storage::View view = rig_.NewView();
  ProgramPage page(&program_, {.range = {KeyOf(1005), "9"}, .at = runtime::Timestamp(99)},
                   &rig_.world().loop(0));
  EXPECT_EQ(page.RunOn(&view, [](auto, auto, auto) {})->rows.size(), 2);
  EXPECT_FALSE(page.has_shown_all());
}

TEST_F(ProgramPages, EndAtTheGatewayWhenTheirOutputIsLarge) {
  program_.row_bytes = 1 << 20;
  const auto expect_rest = [this](ScanPage page, const std::optional<KeyRange>& rest) {
    const std::vector<ScannedRow> first(page.rows.begin(), page.rows.begin() + 2);
    ASSERT_TRUE(RunOnFetchedPage(program_, &page).ok());
    EXPECT_EQ(page.rows, first);
    EXPECT_EQ(page.rest, rest);
  };
  const std::vector<ScannedRow> up = {{"b", ""}, {"c", ""}, {"d", ""}};
  const std::vector<ScannedRow> down(up.rbegin(), up.rend());
  expect_rest({up, KeyRange{"e", "z"}}, KeyRange{storage::KeyAfter("c"), "z"});
  expect_rest({up, std::nullopt}, KeyRange{storage::KeyAfter("c"), storage::KeyAfter("d")});
  expect_rest({down, KeyRange{"a", "b"}}, KeyRange{"a", "c"});
  expect_rest({down, std::nullopt}, KeyRange{"b", "c"});
  expect_rest({{up[0], up[1]}, std::nullopt}, std::nullopt);
}

}  // namespace
}  // namespace txn

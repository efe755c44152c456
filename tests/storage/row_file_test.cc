// Tests that row files give back their rows, and what they cost in bytes, reads and cache.
#include "storage/files/row_file.h"

#include <gtest/gtest.h>
#include <leveldb/cache.h>
#include <leveldb/env.h>

#include <atomic>
#include <iterator>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "runtime/base/random.h"
#include "runtime/base/threshold.h"
#include "storage/files/block_writer.h"
#include "storage/files/key_filter.h"
#include "tests/storage/row_file_rig.h"
#include "tests/trials.h"

namespace storage {
namespace {

using runtime::Timestamp;

const LetterCutter kLetterCutter;

// Gives advice at random.
class WildCutter final : public RowCutter {
 public:
  explicit WildCutter(runtime::Random* random) : random_(*random) {}

  KeyCut CutKey(absl::string_view) const override {
    return {random_.Next() % (random_.Chance(0.9) ? 2 : 40), random_.Next() % 12,
            random_.Next() % 12};
  }
  void CutValue(absl::string_view, std::vector<FieldCut>* fields) const override {
    uint32_t tag = 0;
    for (uint64_t left = random_.Next() % 4; left > 0; --left) {
      tag += random_.Next() % 4;
      fields->push_back({tag, static_cast<uint8_t>(random_.Next() % (random_.Chance(0.9) ? 3 : 12)),
                         static_cast<FieldCoding>(random_.Next() % 7)});
    }
    if (random_.Chance(0.8)) fields->push_back({UINT32_MAX, 0, FieldCoding::kRest});
  }

 private:
  runtime::Random& random_;
};

std::string RandomFileBytes(size_t size_max, runtime::Random* random) {
  static constexpr char kCommon[] = {0, 1, 3, 0x7f, '\x80', '\xff'};
  std::string bytes(random->Next() % (size_max + 1), '\0');
  for (char& byte : bytes)
    byte = random->Chance(0.7) ? kCommon[random->Next() % 6] : static_cast<char>(random->Next());
  return bytes;
}

FileRows RandomFileRows(runtime::Random* random) {
  FileRows rows;
  const std::string prefix = RandomFileBytes(random->Chance(0.8) ? 3 : 100, random);
  const size_t key_bytes = random->Chance(0.8) ? 12 : 150;
  const bool same_size = random->Chance(0.4);
  const int time_bits = static_cast<int>(random->Uniform(0, 63));
  for (int64_t left = random->Uniform(0, 150); left > 0; --left) {
    std::string key = RandomFileBytes(key_bytes, random);
    if (same_size) key.resize(key_bytes, 'k');
    const Timestamp timestamp(static_cast<int64_t>(random->Next()) >> time_bits);
    rows[prefix + key] = {random->Chance(0.02) ? kNoTimestamp : timestamp,
                          RandomFileBytes(random->Chance(0.9) ? 20 : 300, random)};
  }
  return rows;
}

void ExpectSeeksAgree(const RowFile& file, const FileRows& rows, const std::string& key) {
  const auto next = rows.lower_bound(key);
  RowFileIterator it(&file, BlockCaching::kFill);
  it.Seek(key);
  ASSERT_EQ(it.valid(), next != rows.end());
  if (it.valid()) EXPECT_EQ(it.key(), next->first);
  it.SeekBefore(it.valid() ? it.key() : key);
  ASSERT_EQ(it.valid(), next != rows.begin());
  if (it.valid()) {
    EXPECT_EQ(it.key(), std::prev(next)->first);
    it.Next();
    EXPECT_EQ(it.valid(), next != rows.end());
  }
  EXPECT_TRUE(it.status().ok());
  EXPECT_EQ(file.Get(key)->has_value(), rows.contains(key));
}

TEST(RowFile, AnyRowsComeBackWhateverTheCutterSays) {
  for (uint64_t seed = 1; seed <= tests::Trials(150); ++seed) {
    SCOPED_TRACE(seed);
    runtime::Random random(seed);
    const FileRows rows = RandomFileRows(&random);
    const WildCutter wild(&random);
    const RowCutter* const cutters[] = {nullptr, &wild, &wild, &kLetterCutter};
    const runtime::SmallThresholds small_pages(random.Next());
    const auto file = MustOpenRowFile(
        BuildRowFile(rows, {.cutter = cutters[seed % 4], .block_rows = 1 + (random.Next() % 100)},
                     seed % 3 == 0 ? FileFormat::kWholeBlocks : FileFormat::kPages),
        {.cache = std::shared_ptr<leveldb::Cache>(leveldb::NewLRUCache(200'000))});
    ASSERT_TRUE(ReadInEveryWay(*file));
    ASSERT_TRUE(*ScanRowFile(*file) == rows);
    ExpectSeeksAgree(*file, rows, "");
    for (const auto& [key, row] : rows) {
      if (!random.Chance(0.1)) continue;
      for (const std::string& near : {key, KeyAfter(key), key.substr(0, key.size() / 2)})
        ExpectSeeksAgree(*file, rows, near);
    }
  }
}

void ExpectIntegersComeBack(const std::vector<int64_t>& integers, FileFormat format,
                            bool take_no_space) {
  BlockWriter writer(format);
  AppendVarint(integers.size(), writer.head());
  writer.BeginGroup(BlockWriter::Use::kValues, integers.size());
  PackedIntegers::Pack(integers, &writer);
  BlockBytes bytes = writer.Finish();
  SealBlock(&bytes);
  HeadReader head(absl::string_view(bytes.head).substr(0, bytes.head.size() - 4));
  const PackedIntegers packed(head.TakeCount(1, kBlockRowsMax), &head);
  const BodyLayout layout = head.TakeLayout();
  ASSERT_TRUE(head.ok() && head.at_end() && layout.bytes == bytes.body.size());
  if (take_no_space) EXPECT_EQ(bytes.body, "");
  const BlockBody body(layout.pages.size(), FetchFrom(layout, bytes.body));
  std::vector<int64_t> back(integers.size());
  for (size_t i = 0; i < back.size(); ++i) ASSERT_TRUE(packed.At(body, i, &back[i]));
  ASSERT_EQ(back, integers);
  std::ranges::fill(back, 0);
  ASSERT_TRUE(packed.ReadAll(body, back.data()).ok());
  ASSERT_EQ(back, integers);
  EXPECT_EQ(packed.min(), *std::ranges::min_element(integers));
  EXPECT_EQ(packed.max(), *std::ranges::max_element(integers));
}

TEST(RowFile, IntegersOfEveryWidthAndSlopeComeBack) {
  runtime::Random random(1);
  for (int bits = 0; bits <= 64; ++bits) {
    for (const uint64_t step : {uint64_t{0}, uint64_t{3}, ~uint64_t{1000}, uint64_t{1} << 44}) {
      const uint64_t start = random.Next();
      std::vector<int64_t> integers(1 + (random.Next() % 60));
      for (size_t i = 0; i < integers.size(); ++i) {
        const uint64_t noise = bits == 0 ? 0 : random.Next() >> (64 - bits);
        integers[i] = static_cast<int64_t>(start + (step * i) + noise);
      }
      const runtime::SmallThresholds small_pages(random.Next());
      for (const FileFormat format : kFileFormats)
        ExpectIntegersComeBack(integers, format, bits == 0);
    }
  }
}

TEST(RowFile, TakesTheLargestRowsAndRefusesLargerOnes) {
  const std::string half(kFileRowBytesMax / 2, 'x');
  FileRows rows = {{"", {Timestamp(1), half + half}}, {half + half, {Timestamp(2), ""}}};
  // These keys differ so little that only their whole size ends a block.
  for (char last = 'a'; last < 'u'; ++last) rows[half + last] = {Timestamp(3), "v"};
  for (const FileFormat format : kFileFormats) {
    const auto file = MustOpenRowFile(BuildRowFile(rows, {}, format));
    EXPECT_TRUE(file->Verify().ok());
    EXPECT_TRUE(*ScanRowFile(*file) == rows);
  }

  RowFileBuilder builder({});
  EXPECT_TRUE(absl::IsInvalidArgument(builder.Add("k", half + half)));
  EXPECT_TRUE(builder.Add("k", "v").ok());
  EXPECT_TRUE(absl::IsInvalidArgument(builder.Add("k", "again")));
  EXPECT_TRUE(absl::IsInvalidArgument(builder.Add("j", "before")));
  EXPECT_TRUE(*ScanRowFile(*MustOpenRowFile(builder.Finish())) ==
              (FileRows{{"k", {kNoTimestamp, "v"}}}));
}

// Each byte of a value is a field, and no two rows have a column in common.
class RaggedCutter final : public RowCutter {
 public:
  KeyCut CutKey(absl::string_view) const override { return {}; }
  void CutValue(absl::string_view value, std::vector<FieldCut>* fields) const override {
    for (size_t i = 0; i < value.size(); ++i) fields->push_back({next_tag_++, 1});
  }

 private:
  mutable uint32_t next_tag_ = 1;
};

TEST(RowFile, RowsWithoutCommonColumnsStayWithinTheLimits) {
  FileRows rows;
  for (size_t i = 0; i < 8; ++i)
    rows[absl::StrCat(i)] = {Timestamp(1), std::string(i == 7 ? 3000 : 2048, 'x')};
  const RaggedCutter cutter;
  for (const FileFormat format : kFileFormats) {
    const auto file = MustOpenRowFile(BuildRowFile(rows, {.cutter = &cutter}, format));
    EXPECT_GT(file->blocks().size(), 2);
    EXPECT_TRUE(*ScanRowFile(*file) == rows);
  }
}

TEST(RowFile, CopiedBlocksKeepTheirBytesAndTheirAdoption) {
  const FileRows loaded = {{"a", {kNoTimestamp, "1"}}, {"b", {kNoTimestamp, "2"}}};
  const auto adopted = MustOpenRowFile(BuildRowFile(loaded, {}), {.adopted = Timestamp(50)});
  FileRows rows = SampleFileRows();
  const auto folded = MustOpenRowFile(BuildRowFile(rows, {&kLetterCutter, 10}), {Timestamp(60)});
  EXPECT_TRUE(absl::IsInvalidArgument(RowFileBuilder({}).AddBlock(*adopted, 0)))
      << "another format";
  RowFileBuilder builder({}, adopted->form());
  ASSERT_TRUE(builder.AddBlock(*adopted, 0).ok());
  ASSERT_TRUE(builder.Add("c", "3").ok());
  std::string bytes;
  for (size_t i = 0; i < folded->blocks().size(); ++i) {
    ASSERT_TRUE(builder.AddBlock(*folded, i).ok());
    bytes += builder.TakeBytes();
  }
  EXPECT_TRUE(absl::IsInvalidArgument(builder.AddBlock(*adopted, 0)));
  bytes += builder.Finish();
  EXPECT_EQ(builder.bytes(), bytes.size());

  const auto joined = MustOpenRowFile(bytes, {.adopted = Timestamp(70)});
  rows.insert(
      {{"a", {Timestamp(50), "1"}}, {"b", {Timestamp(50), "2"}}, {"c", {Timestamp(70), "3"}}});
  EXPECT_TRUE(ReadInEveryWay(*joined));
  EXPECT_TRUE(*ScanRowFile(*joined) == rows);
  ASSERT_EQ(joined->blocks().size(), 5);
  EXPECT_EQ(joined->blocks()[0].checksum, adopted->blocks()[0].checksum);
  EXPECT_EQ(joined->blocks()[1].newest, Timestamp(70));
  EXPECT_EQ(joined->blocks()[2].oldest, Timestamp(1000));
  EXPECT_EQ(joined->blocks()[4].checksum, folded->blocks()[2].checksum);
}

class CountedRowFileSource final : public leveldb::RandomAccessFile {
 public:
  explicit CountedRowFileSource(std::string bytes) : content(std::move(bytes)) {}

  leveldb::Status Read(uint64_t offset, size_t size, leveldb::Slice* result,
                       char* scratch) const override {
    if (failing) return leveldb::Status::IOError("the disk");
    *result = {scratch, content.copy(scratch, size, std::min<size_t>(offset, content.size()))};
    bytes_read += result->size();
    ++reads;
    return leveldb::Status::OK();
  }

  std::string content;
  bool failing = false;
  mutable std::atomic<size_t> bytes_read = 0;
  mutable std::atomic<size_t> reads = 0;
};

// Ten blocks. A row has a number, one of three words, and a long text.
class LargeRowFile : public ::testing::Test {
 protected:
  static constexpr int kRows = 5000;

  static std::string KeyAt(int i) { return absl::StrFormat("row%06d.", i); }
  static std::string MakeBytes() {
    RowFileBuilder builder({.cutter = &kLetterCutter, .block_rows = kRows / 10},
                           {.format = FileFormat::kPages});
    for (int i = 0; i < kRows; ++i) {
      std::string value = "a1";
      AppendVarint(ToZigzag(i + (i % 7)), &value);
      AppendBytes(std::string(1 + (i % 3), 'w'), &value.append("b4"));
      AppendBytes(absl::StrCat("the long text of the row with the number ", i),
                  &value.append("c4"));
      CHECK(builder.Add(KeyAt(i), value).ok());
    }
    return builder.Finish();
  }
  std::shared_ptr<const RowFile> Open(RowFile::Options options) const {
    return *RowFile::Open(source_, source_->content.size(), std::move(options));
  }
  size_t TakeBytesRead() const { return source_->bytes_read.exchange(0); }

  const std::shared_ptr<CountedRowFileSource> source_ =
      std::make_shared<CountedRowFileSource>(MakeBytes());
  const std::shared_ptr<leveldb::Cache> cache_{leveldb::NewLRUCache(8 << 20)};
};

TEST_F(LargeRowFile, AReadFetchesOnlyThePagesThatItNeeds) {
  EXPECT_LT(source_->content.size(), 10 * kRows);
  const auto block = *Open({})->ReadBlock(1, BlockCaching::kLeave);
  const SectionOutline& section = block->outline().sections().front();
  source_->reads = 0;
  std::vector<int64_t> numbers(section.rows);
  ASSERT_TRUE(section.FindColumn('a')->numbers->ReadAll(block->body(), numbers.data()).ok());
  EXPECT_EQ(numbers[0], 503);
  EXPECT_EQ(section.FindColumn('b')->strings->entries(), 3);
  EXPECT_EQ(section.FindColumn('d'), nullptr);
  EXPECT_EQ(source_->reads.exchange(0), 1);
  std::string buffer;
  ASSERT_TRUE(block->ReadValue(300, &buffer).ok());
  EXPECT_EQ(source_->reads.exchange(0), 2) << "the dictionary, and one page of the long text";
  ASSERT_TRUE(block->ReadValue(301, &buffer).ok());
  EXPECT_EQ(source_->reads, 0);
}

TEST_F(LargeRowFile, ABadPageFailsOnlyTheReadsThatNeedIt) {
  const auto file = Open({.cache = cache_});
  const BlockEntry& entry = file->blocks()[0];
  source_->content[entry.head_bytes + entry.body_bytes - 1] ^= 1;
  EXPECT_TRUE(file->Get(KeyAt(0))->has_value());
  EXPECT_TRUE(absl::IsDataLoss(file->Get(KeyAt(499)).status()));
  EXPECT_TRUE(absl::IsDataLoss(file->VerifyBlock(0)));
  const auto failure = std::make_shared<absl::Status>();
  const auto block = *file->ReadBlock(0, BlockCaching::kFill, nullptr, failure);
  std::string buffer;
  EXPECT_TRUE(block->ReadValue(0, &buffer).ok() && failure->ok());
  EXPECT_EQ(block->ReadValue(499, &buffer).status(), file->VerifyBlock(0));
  EXPECT_EQ(*failure, file->VerifyBlock(0));
}

// A file of rows with some numbers of 16 bits, and then one random text.
class CostsOfReads {
 public:
  static constexpr size_t kRows = 2 * kBlockRowsMax;
  struct Cost {
    size_t bytes = 0;
    size_t reads = 0;
  };

  CostsOfReads(int numbers, size_t text_bytes, RowFile::Options options = {}) {
    runtime::Random random(1);
    RowFileBuilder builder({.cutter = &kLetterCutter}, {.format = FileFormat::kPages});
    for (size_t row = 0; row < kRows; ++row) {
      std::string value;
      for (int i = 1; i <= numbers; ++i)
        AppendVarint(random.Next() >> 48, &value.append({static_cast<char>(i), '1'}));
      value += "z5";
      for (size_t i = 0; i < text_bytes; ++i)
        value += static_cast<char>('0' + (random.Next() % 10));
      CHECK(builder.Add(KeyAt(row), value).ok());
    }
    source_ = std::make_shared<CountedRowFileSource>(builder.Finish());
    file_ = *RowFile::Open(source_, source_->content.size(), std::move(options));
    TakeCost();
  }

  const RowFile& file() const { return *file_; }
  Cost OfLookup() {
    CHECK(file_->Get(KeyAt(1000))->has_value());
    return TakeCost();
  }
  Cost OfScanOfOneColumn() {
    std::vector<int64_t> numbers(kBlockRowsMax);
    for (size_t i = 0; i < file_->blocks().size(); ++i) {
      const auto block = *file_->ReadBlock(i, BlockCaching::kLeave);
      const ColumnOutline& column = block->outline().sections().front().columns.front();
      CHECK(column.numbers->ReadAll(block->body(), numbers.data()).ok());
    }
    return TakeCost();
  }

 private:
  static std::string KeyAt(size_t row) {
    return {'k', static_cast<char>(row >> 8), static_cast<char>(row), 0};
  }
  Cost TakeCost() { return {source_->bytes_read.exchange(0), source_->reads.exchange(0)}; }

  std::shared_ptr<CountedRowFileSource> source_;
  std::shared_ptr<const RowFile> file_;
};

TEST(RowFile, ALookupAndAScanOfOneColumnReadLittleAtAnyWidth) {
  struct Case {
    int numbers;
    size_t text_bytes;
    CostsOfReads::Cost lookup;
    size_t scanned_bytes_of_row;
    size_t blocks = 2;  // Long strings end a block early.
  };
  for (const Case& most : {Case{1, 180, {10'000, 3}, 5}, Case{32, 700, {26'000, 6}, 22, 8},
                           Case{100, 100, {24'000, 6}, 56}}) {
    SCOPED_TRACE(most.numbers);
    CostsOfReads costs(most.numbers, most.text_bytes);
    EXPECT_EQ(costs.file().blocks().size(), most.blocks);
    const CostsOfReads::Cost lookup = costs.OfLookup();
    EXPECT_LE(lookup.bytes, most.lookup.bytes);
    EXPECT_LE(lookup.reads, most.lookup.reads);
    const CostsOfReads::Cost scan = costs.OfScanOfOneColumn();
    EXPECT_LE(scan.bytes, most.scanned_bytes_of_row * CostsOfReads::kRows);
    EXPECT_EQ(scan.reads, 2 * most.blocks) << "the head and one run of pages, for each block";
  }
}

TEST(RowFile, ASecondScanOfANarrowColumnNeedsNoPage) {
  const std::shared_ptr<leveldb::Cache> cache(leveldb::NewLRUCache(64 << 20));
  const CostsOfReads costs(100, 100, {.cache = cache});
  // The numbers of a column, and the number of its pages that the block then holds.
  const auto scan = [&](size_t number, size_t column, BlockCaching caching) {
    const auto block = *costs.file().ReadBlock(number, caching);
    const ColumnOutline& outline = block->outline().sections().front().columns[column];
    std::vector<int64_t> numbers(block->rows());
    CHECK(outline.numbers->ReadAll(block->body(), numbers.data()).ok());
    return std::pair(numbers, block->body().fetched_pages());
  };
  // Neighbours share their pages, and two blocks have the same places.
  for (const auto& [number, column] : {std::pair<size_t, size_t>(0, 0), {0, 1}, {1, 1}, {1, 99}}) {
    const auto [numbers, pages] = scan(number, column, BlockCaching::kLeave);
    ASSERT_GT(pages, 4);
    EXPECT_EQ(scan(number, column, BlockCaching::kFill), std::pair(numbers, pages));
    EXPECT_EQ(scan(number, column, BlockCaching::kFill), std::pair(numbers, size_t{0}));
  }
}

TEST_F(LargeRowFile, BoundsAndTheFilterNeedOnlyTheHead) {
  const auto file = Open({.cache = cache_});
  TakeBytesRead();
  const auto outline = *file->ReadOutline(1, BlockCaching::kFill);
  const PackedIntegers& numbers = *outline->sections().front().FindColumn('a')->numbers;
  EXPECT_EQ(numbers.min(), 503);
  EXPECT_EQ(numbers.max(), 1004);
  int passed = 0;
  for (int i = 500; i < 999; ++i) {
    EXPECT_TRUE(*file->MayContain(KeyAt(i)));
    for (const char* const more : {"a", "b", "c", "d"}) {
      if (*file->MayContain(KeyAt(i) + more)) {
        ++passed;
      } else {
        EXPECT_EQ(*file->Get(KeyAt(i) + more), std::nullopt);
      }
    }
  }
  EXPECT_LT(passed, 40);
  EXPECT_EQ(TakeBytesRead(), file->blocks()[1].head_bytes);
}

TEST_F(LargeRowFile, LookupsFillTheCacheAndLongScansDoNot) {
  const RowFile::Options options = {.cache = cache_, .cache_id = cache_->NewId()};
  const auto file = Open(options);
  ASSERT_TRUE(file->Get(KeyAt(1), BlockCaching::kLeave)->has_value());
  EXPECT_EQ(cache_->TotalCharge(), 0);
  ASSERT_EQ(ScanRowFile(*file)->size(), kRows);
  EXPECT_GT(cache_->TotalCharge(), 2 * 500 * 40) << "the charge is that of unpacked pages";
  EXPECT_LT(cache_->TotalCharge(), 3 * file->blocks()[0].row_bytes);

  ASSERT_TRUE(file->Get(KeyAt(4000))->has_value());
  const auto again = Open(options);
  TakeBytesRead();
  EXPECT_TRUE(again->Get(KeyAt(4001))->has_value());
  EXPECT_EQ(TakeBytesRead(), 0);
}

TEST_F(LargeRowFile, AFullCacheTakesFewPagesButSoonThoseThatAreReadOften) {
  const auto roomy = Open({.cache = cache_});
  // To this file the cache is full as soon as it has anything.
  const auto cramped = Open({.cache = cache_, .cache_bytes = 0});
  const auto bytes_kept_by = [this](const RowFile& file) {
    for (size_t i = 0; i < file.blocks().size(); ++i)
      CHECK(file.ReadOutline(i, BlockCaching::kFill).ok());
    const size_t before = cache_->TotalCharge();
    for (int row = 0; row < kRows; row += 250) CHECK(file.Get(KeyAt(row))->has_value());
    return cache_->TotalCharge() - before;
  };
  EXPECT_LT(4 * bytes_kept_by(*cramped), bytes_kept_by(*roomy));
  for (int i = 0; i < 40; ++i) ASSERT_TRUE(cramped->Get(KeyAt(777))->has_value());
  TakeBytesRead();
  EXPECT_TRUE(cramped->Get(KeyAt(777))->has_value());
  EXPECT_EQ(TakeBytesRead(), 0);
}

TEST_F(LargeRowFile, VerifyingReadsTheSourceAndNotTheCache) {
  const auto file = Open({.cache = cache_});
  ASSERT_TRUE(file->Get(KeyAt(0))->has_value());
  source_->content[file->blocks()[0].head_bytes] ^= 1;
  EXPECT_TRUE(absl::IsDataLoss(file->Verify()));
  EXPECT_TRUE(file->VerifyBlock(1).ok());
}

TEST_F(LargeRowFile, AFailedReadIsNoDamageButAShortFileIs) {
  const auto file = Open({});
  const auto converting =
      Open({.convert_error = [](const leveldb::Status&) { return absl::AbortedError("mine"); }});
  source_->failing = true;
  EXPECT_TRUE(absl::IsUnavailable(file->Get(KeyAt(0)).status()));
  EXPECT_TRUE(absl::IsAborted(converting->Get(KeyAt(0)).status()));
  RowFileIterator it(file.get(), BlockCaching::kFill);
  it.SeekToFirst();
  source_->failing = false;
  it.SeekToFirst();
  EXPECT_FALSE(it.valid());
  EXPECT_TRUE(absl::IsUnavailable(it.status()));
  source_->content.resize(100);
  EXPECT_TRUE(absl::IsDataLoss(file->Get(KeyAt(0)).status()));
}

// Never change these bytes: stores hold files like them.
TEST(RowFile, ReadsAFileOfFormat1) {
  const std::string bytes = absl::HexStringToBytes(
      "18f90b40a0100006004112430a8030c0892ea203a42106420811140c020224080b103200008c008c02020882"
      "1a1902c4409803021e0a46020520a3f7587900c2720003420108d00f910480c00b870202010001000014056b"
      "0000000103020201050060aec302310301020042a8de01010302000200000100038040010b03030561020002"
      "61300102613101000100000cbf3e88a401ead0a804e925620200000202623201000100002c08fcffffffffff"
      "030000630103026333f8f201051516000064010402643402010001000001000780e001000b07076501050265"
      "35000600ec0480c00f7708ec041304056b000000f003020201040a64aad5101b0301001e3680800900010000"
      "000000000002808001000b0202056101010261310000d08c018080b81700620200000202623201000100002e"
      "80808004808080feffff0f0000630103026333f8f201001709ffbf0112640104026434010000000000000003"
      "80c001000b030365010502653500040088018080111707880188013bd9525d66db1fb6846e5a48382a1e140c"
      "0602000002060c141e2a38485a6e8420088299be850e11018c418a71915e0d1568b1d6ab2491441249096d6d"
      "6d6ebb0d754952bb2445007076fed62a2b265c71818d6e5880b4b3b1b10a66df6997fedd0d00000000000000"
      "000000000c00000000c00300000000fc00000000c0ff00000000fc3f000000c0ff0f000000fcff030000c0ff"
      "3f000000fcffff0000c0ffff3f0000fcffff0f00c0ffffff0000fcffffff00c0ffffffff00fcffffff3fc0ff"
      "ffffff03fcffffffffc3ffffffffff4bb1d4dc79064622c7a4a1020b4a2905026576656e6f64647c7c7ad6a3"
      "1843000483a13c9677c63c28b52ffd606c014d0000107a7a0100672a80050ef06d6d0e000000000000000000"
      "0000000000fc3f00000000ffffff6f64643c300c7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a"
      "7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a"
      "7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a"
      "7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a8303ad0366db1fb618f90be80300000000000091"
      "04056b00000001076b00696d6d45f069736f6368726f770100000023000000000000004de4cbbe");
  const auto file = MustOpenRowFile(bytes);
  EXPECT_TRUE(ReadInEveryWay(*file));
  EXPECT_TRUE(*ScanRowFile(*file) == SampleFileRows());
  const auto block = *file->ReadBlock(0, BlockCaching::kLeave);
  ASSERT_TRUE(block->Verify().ok());
  EXPECT_EQ(block->outline().sections().size(), 2);
  EXPECT_EQ(std::ranges::count_if(block->outline().layout().slices, &StoredBytes::compressed), 1);
  EXPECT_TRUE(block->outline().sections()[0].FindColumn('d')->strings->has_dictionary());
}

// The same holds for these.
TEST(RowFile, ReadsAFileOfFormat2) {
  const std::string bytes = absl::HexStringToBytes(
      "0008060119190b01171706011a1a04028601860128280801fe04240701030303011a1a07018d018d01160001"
      "020202010303030303030104040501060601070718f90b40a0100006004112430a8030c0892ea203a4210642"
      "0811140c020224080b103200008c008c020208821a1902c4409803021e0a46020520a3f7587900c272000342"
      "0108d00f910480c00b870202010001000014056b0000000103020201050060aec302310301020042a8de0101"
      "030200020000000001802000056102000261300102613101000100000cbf3e88a401ead0a804e92562020000"
      "0202623201000100002c08fcffffffffff030000630103026333f8f201051516000064010402643402010001"
      "000000000480800200650105026535000600c204f89a0f6b04056b000000f003020201040a64aad5101b0301"
      "001e36808009000100000000000000000000056101010261310000d08c018080b81700620200000202623201"
      "000100002e80808004808080feffff0f0000630103026333f8f201001709ffbf011264010402643401000000"
      "000000000000006501050265350003005d80c00f0b8cd054cf13edf8a80ef10e381c22de466378ae178b018e"
      "3d543c93bbf842c460e14d87f1f83e0de618846e5a48382a1e140c0602000002060c141e2a38485a6e840303"
      "0702032008826d6d6d6576656e6f64646d6d6f64640d050599be850e11018c418a71915e0d1568b1d6ab2491"
      "441249021802580a026ebb754952bb2445007076fed62a2b265c71818d6e5880b4b3b1fedd00000000000000"
      "000000000c00000000c00300000000fc00000000c0ff00000000fc3f000000c0ff0f000000fcff030000c0ff"
      "3f000000fcffff0000c0ffff3f0000fcffff0f00c0ffffff0000fcffffff00c0ffffffff004bb1d4dc790646"
      "22c7a44a290106011603010db10a66df69970dfcffffff3fc0ffffffff03fcffffffffc3ffffffffffa1020b"
      "0528b52ffd607e01d50000980fec04363b6a13831442000804d2489ac8de7a0100d154200c020ef001170e00"
      "00000000000000000000000000fc3f00000000ffffff028801060c7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a"
      "7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a"
      "7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a"
      "7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7a7ad007000000000000c903c603f8"
      "3e0de618f90be8030000000000009104056b00000001076b00696d6d45f069736f6368726f77020000002b00"
      "00000000000077b92d09");
  const auto file = MustOpenRowFile(bytes);
  EXPECT_EQ(file->form(), (FileForm{FileFormat::kPages, Timestamp(2000)}));
  EXPECT_TRUE(ReadInEveryWay(*file));
  EXPECT_TRUE(*ScanRowFile(*file) == SampleFileRows());
  const auto outline = *file->ReadOutline(0, BlockCaching::kLeave);
  const auto is_compressed = [](const PageEntry& page) { return page.bytes.compressed(); };
  EXPECT_EQ(outline->layout().pages.size(), 9);
  EXPECT_EQ(std::ranges::count_if(outline->layout().pages, is_compressed), 1);
}

}  // namespace
}  // namespace storage

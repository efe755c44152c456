// Tests that a row file with wrong bytes gives DATA_LOSS, also if its checksums are right.
#include <gtest/gtest.h>

#include "runtime/base/random.h"
#include "storage/files/row_file.h"
#include "tests/storage/row_file_rig.h"
#include "tests/trials.h"

namespace storage {
namespace {

class RowFileDamage : public testing::TestWithParam<FileFormat> {
 protected:
  static std::string SampleRowFile(size_t block_rows) {
    const LetterCutter cutter;
    return BuildRowFile(SampleFileRows(), {.cutter = &cutter, .block_rows = block_rows},
                        GetParam());
  }
};
INSTANTIATE_TEST_SUITE_P(Formats, RowFileDamage, testing::ValuesIn(kFileFormats));

TEST_P(RowFileDamage, EveryWrongByteIsDetected) {
  const std::string good = SampleRowFile(20);
  const FileRows rows = SampleFileRows();
  for (size_t at = 0; at < good.size(); ++at) {
    SCOPED_TRACE(at);
    std::string bytes = good;
    bytes[at] = static_cast<char>(bytes[at] ^ 1 << (at % 8));
    const auto file = RowFile::InMemory(bytes, {});
    if (!file.ok()) {
      ASSERT_TRUE(absl::IsDataLoss(file.status())) << file.status();
      continue;
    }
    ASSERT_TRUE(absl::IsDataLoss((*file)->Verify()));
    ASSERT_TRUE(absl::IsDataLoss(ScanRowFile(**file).status()));
    absl::Status copied = (*file)->ReadStoredBlock(0).status();
    copied.Update((*file)->ReadStoredBlock(1).status());
    ASSERT_TRUE(absl::IsDataLoss(copied));
    for (const auto& [key, row] : {*rows.begin(), *rows.rbegin()}) {
      const auto found = (*file)->Get(key);
      ASSERT_TRUE(found.ok() ? *found == row : absl::IsDataLoss(found.status()));
    }
  }
}

TEST_P(RowFileDamage, EveryPartOfAFileIsRefused) {
  const std::string good = SampleRowFile(20);
  for (size_t cut = 1; cut <= good.size(); ++cut) {
    for (const std::string& part : {good.substr(cut), good.substr(0, good.size() - cut)})
      ASSERT_TRUE(absl::IsDataLoss(RowFile::InMemory(part, {}).status())) << cut;
  }
}

TEST_P(RowFileDamage, TheIntactBlockOfAnotherFileIsDetected) {
  std::string bytes = BuildRowFile({{"k", {kNoTimestamp, "one"}}}, {}, GetParam());
  const std::string other = BuildRowFile({{"k", {kNoTimestamp, "two"}}}, {}, GetParam());
  const auto file = MustOpenRowFile(bytes);
  EXPECT_NE(file->checksum(), MustOpenRowFile(other)->checksum());
  const size_t size = file->blocks()[0].head_bytes + file->blocks()[0].body_bytes;
  bytes.replace(0, size, other, 0, size);
  EXPECT_TRUE(absl::IsDataLoss(MustOpenRowFile(bytes)->Get("k").status()));
}

TEST_P(RowFileDamage, ALaterFormatIsNoDamage) {
  std::string bytes = SampleRowFile(20);
  bytes[bytes.size() - 16] = 3;
  EXPECT_TRUE(absl::IsDataLoss(RowFile::InMemory(bytes, {}).status()));
  EXPECT_TRUE(absl::IsFailedPrecondition(RowFile::InMemory(WithMendedFooter(bytes), {}).status()));
}

void ChangeFileByte(size_t at, runtime::Random* random, std::string* bytes) {
  char& byte = (*bytes)[at];
  const int changed[] = {byte + 1, byte - 1, 0, 0xff, byte ^ 1 << (random->Next() % 8)};
  byte = static_cast<char>(changed[random->Next() % 5]);
}

TEST_P(RowFileDamage, AForgedBlockIsRefusedOrConsistent) {
  const BlockBytes good = UnsealedBlock(*MustOpenRowFile(SampleRowFile(24)), 0);
  runtime::Random random(1);
  size_t refused = 0;
  size_t failed = 0;
  size_t passed = 0;
  for (uint64_t i = 0; i < tests::Trials(3000); ++i) {
    BlockBytes block = good;
    for (uint64_t left = 1 + (i % 2); left > 0; --left) {
      std::string* const part = random.Chance(0.7) ? &block.head : &block.body;
      ChangeFileByte(random.Next() % part->size(), &random, part);
    }
    const auto file = ForgeRowFile(block);
    ++(file == nullptr ? refused : ReadInEveryWay(*file) ? passed : failed);
  }
  EXPECT_GT(std::min({refused, failed, passed}), tests::Trials(300));
}

TEST_P(RowFileDamage, AForgedIndexIsRefusedOrHarmless) {
  const std::string good = SampleRowFile(6);
  const size_t index_bytes =
      *FileIndexBytes(good.substr(good.size() - kRowFileFooterBytes), good.size());
  runtime::Random random(2);
  for (size_t i = 0; i < 3 * index_bytes; ++i) {
    std::string bytes = good;
    ChangeFileByte(good.size() - 1 - (i / 3), &random, &bytes);
    const auto file = RowFile::InMemory(WithMendedFooter(bytes), {});
    if (!file.ok()) {
      ASSERT_TRUE(absl::IsDataLoss(file.status()) || absl::IsFailedPrecondition(file.status()));
    } else if (ReadInEveryWay(**file)) {
      ASSERT_TRUE(*ScanRowFile(**file) == SampleFileRows()) << i;
    }
  }
}

}  // namespace
}  // namespace storage

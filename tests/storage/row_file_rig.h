// Builds, forges and reads row files, for tests and the fuzzer. A broken promise fails a CHECK.
#ifndef TESTS_STORAGE_ROW_FILE_RIG_H_
#define TESTS_STORAGE_ROW_FILE_RIG_H_

#include <leveldb/cache.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/base/check.h"
#include "runtime/base/status_macros.h"
#include "storage/coding.h"
#include "storage/crc32c.h"
#include "storage/files/row_file.h"
#include "storage/files/row_file_builder.h"
#include "storage/files/row_file_iterator.h"

namespace storage {

using FileRows = std::map<std::string, FileRow>;

inline constexpr std::array kFileFormats = {FileFormat::kWholeBlocks, FileFormat::kPages};

inline std::string BuildRowFile(const FileRows& rows, RowFileBuilder::Options options,
                                FileFormat format = FileFormat::kPages) {
  RowFileBuilder builder(options, {.format = format});
  for (const auto& [key, row] : rows) CHECK(builder.Add(key, row.value, row.timestamp).ok());
  return builder.Finish();
}

inline std::shared_ptr<const RowFile> MustOpenRowFile(std::string bytes,
                                                      RowFile::Options options = {}) {
  auto file = RowFile::InMemory(std::move(bytes), std::move(options));
  CHECK(file.ok()) << file.status();
  return *std::move(file);
}

inline absl::StatusOr<FileRows> ScanRowFile(const RowFile& file, bool forward = true) {
  FileRows rows;
  RowFileIterator it(&file, BlockCaching::kFill);
  for (forward ? it.SeekToFirst() : it.SeekToLast(); it.valid(); forward ? it.Next() : it.Prev()) {
    CHECK(rows.empty() ||
          (forward ? it.key() > rows.rbegin()->first : it.key() < rows.begin()->first));
    ASSIGN_OR_RETURN(const absl::string_view value, it.value());
    rows.emplace(it.key(), FileRow{it.timestamp(), std::string(value)});
  }
  RETURN_IF_ERROR(it.status());
  return rows;
}

// Reads every list of a section as a whole. If the block is verified, their bounds must hold.
inline absl::Status ReadAllLists(const SectionOutline& section, const BlockBody& body,
                                 bool verified) {
  std::vector<int64_t> numbers(section.rows);
  std::vector<uint16_t> forms(section.rows);
  std::vector<absl::string_view> strings(section.rows);
  for (size_t offset = 0; offset < std::min<size_t>(section.keys.pattern().size(), 40); ++offset) {
    if (!section.keys.HasWindow(offset)) continue;
    RETURN_IF_ERROR(section.keys.ReadWindows(body, offset, 0, numbers.data()));
    const auto [low, high] = section.keys.WindowBounds(offset);
    for (const int64_t window : numbers)
      CHECK(!verified ||
            (static_cast<uint64_t>(window) >= low && static_cast<uint64_t>(window) <= high));
  }
  for (const ColumnOutline& column : section.columns) {
    RETURN_IF_ERROR(column.ReadForms(body, forms.data()));
    if (column.strings) RETURN_IF_ERROR(column.strings->ReadAll(body, strings.data()));
    if (!column.numbers) continue;
    RETURN_IF_ERROR(column.numbers->ReadAll(body, numbers.data()));
    for (size_t i = 0; i < numbers.size(); ++i) {
      int64_t number = 0;
      CHECK(column.numbers->At(body, i, &number) && number == numbers[i]);
      CHECK(!verified || (number >= column.numbers->min() && number <= column.numbers->max()));
    }
  }
  return absl::OkStatus();
}

// Reads a file in every way, and returns whether it passes Verify(). Each error must be DATA_LOSS.
// In a file that passes, no read may fail, and all reads must agree.
inline bool ReadInEveryWay(const RowFile& file) {
  const absl::Status verified = file.Verify();
  const auto succeeds = [&verified](const absl::Status& status) {
    CHECK(status.ok() || (absl::IsDataLoss(status) && !verified.ok())) << status;
    return status.ok();
  };
  succeeds(verified);
  const absl::StatusOr<FileRows> forward = ScanRowFile(file);
  const absl::StatusOr<FileRows> backward = ScanRowFile(file, false);
  if (succeeds(forward.status()) && succeeds(backward.status())) {
    CHECK(*forward == *backward);
    for (const auto& [key, row] : *forward) {
      const auto found = file.Get(key);
      if (succeeds(found.status())) CHECK(*found == row || (!*found && !verified.ok()));
    }
  }
  for (size_t i = 0; i < file.blocks().size(); ++i) {
    const absl::string_view key = file.blocks()[i].last_key;
    RowFileIterator it(&file, BlockCaching::kLeave);
    it.Seek(key);
    CHECK(!succeeds(it.status()) || (it.valid() && it.key() >= key));
    it.SeekBefore(key);
    CHECK(!succeeds(it.status()) || !it.valid() || it.key() < key);
    succeeds(file.ReadStoredBlock(i).status());
    // If the file has a cache, the second round finds the lists that the first has joined.
    for (const BlockCaching caching : {BlockCaching::kFill, BlockCaching::kLeave}) {
      const auto block = file.ReadBlock(i, caching);
      if (!succeeds(block.status())) continue;
      for (const SectionOutline& section : (*block)->outline().sections())
        succeeds(ReadAllLists(section, (*block)->body(), verified.ok()));
    }
  }
  return verified.ok();
}

// The bytes of a block, without its checksums.
inline BlockBytes UnsealedBlock(const RowFile& file, size_t number) {
  BlockBytes block = *file.ReadStoredBlock(number);
  const size_t pages = (*file.ReadOutline(number, BlockCaching::kLeave))->layout().pages.size();
  block.head.resize(block.head.size() - (4 * (pages + 1)));
  return block;
}

// Fetches pages from a body in memory. Both arguments must outlive the result.
inline BlockBody::Fetch FetchFrom(const BodyLayout& layout, const std::string& body) {
  return [&layout, &body](size_t first, absl::Span<PagePtr> pages) -> absl::Status {
    for (size_t i = 0; i < pages.size(); ++i) {
      if (pages[i] != nullptr) continue;
      const PageEntry& page = layout.pages[first + i];
      const std::string stored = body.substr(page.bytes.offset, page.bytes.stored);
      ASSIGN_OR_RETURN(pages[i], Page::Make(page, stored, layout.slices));
    }
    return absl::OkStatus();
  };
}

// Returns a file that has only this sealed block.
inline absl::StatusOr<std::shared_ptr<const RowFile>> FileOfBlock(const BlockBytes& bytes) {
  ASSIGN_OR_RETURN(const auto outline, BlockOutline::Parse(bytes.head));
  ASSIGN_OR_RETURN(
      const auto block,
      RowBlock::Open(outline, FetchFrom(outline->layout(), bytes.body), kNoTimestamp, nullptr));
  std::string first;
  std::string last;
  const std::optional<PackedIntegers>& times = outline->timestamps();
  BlockEntry entry = {.oldest = times ? runtime::Timestamp(times->min()) : kNoTimestamp,
                      .newest = times ? runtime::Timestamp(times->max()) : kNoTimestamp,
                      .rows = outline->rows(),
                      .row_bytes = outline->row_bytes(),
                      .head_bytes = bytes.head.size(),
                      .body_bytes = bytes.body.size(),
                      .checksum = outline->head_checksum()};
  ASSIGN_OR_RETURN(entry.first_key, block->ReadKey(0, &first));
  ASSIGN_OR_RETURN(entry.last_key, block->ReadKey(block->rows() - 1, &last));
  std::string index;
  AppendBlockEntry(entry, &index);
  FinishFileIndex({.format = outline->layout().format}, &index);
  return RowFile::InMemory(
      bytes.head + bytes.body + index,
      {.cache = std::shared_ptr<leveldb::Cache>(leveldb::NewLRUCache(1 << 20))});
}

// Makes a file of a block that may be malformed. The body gets the size that the head asks for, and
// all checksums are right. Returns null if the block is refused.
inline std::shared_ptr<const RowFile> ForgeRowFile(BlockBytes block) {
  const auto refused = [](const absl::Status& status) {
    CHECK(status.ok() || absl::IsDataLoss(status)) << status;
    return !status.ok();
  };
  BlockBytes trial = block;
  SealBlock(&trial);
  const auto outline = BlockOutline::Parse(trial.head);
  if (refused(outline.status())) return nullptr;
  block.body.resize((*outline)->layout().bytes);
  SealBlock(&block);
  const auto file = FileOfBlock(block);
  return refused(file.status()) ? nullptr : *file;
}

// Gives the footer the right checksum, if it locates an index.
inline std::string WithMendedFooter(std::string file) {
  if (file.size() < kRowFileFooterBytes) return file;
  const auto size = FileIndexBytes(file.substr(file.size() - kRowFileFooterBytes), file.size());
  if (!size.ok()) return file;
  const size_t start = file.size() - *size;
  file.resize(file.size() - 4);
  AppendFixed32(MaskCrc32c(Crc32c(file.substr(start))), &file);
  return file;
}

// Each field of a value starts with two bytes: its tag, and its coding as a digit. The top bit of a
// key's last byte is its family.
class LetterCutter final : public RowCutter {
 public:
  KeyCut CutKey(absl::string_view key) const override {
    return {.family = key.empty() ? 0U : static_cast<uint8_t>(key.back()) / 128U,
            .front_bytes = 3,
            .back_bytes = 2};
  }
  void CutValue(absl::string_view value, std::vector<FieldCut>* fields) const override {
    for (Field field; value.size() >= 2;) {
      fields->push_back(
          {static_cast<uint8_t>(value[0]), 2, static_cast<FieldCoding>(value[1] - '0')});
      if (!TakeField(fields->back(), &value, &field)) return;
    }
  }
};

// Rows that use each coding, a dictionary, compression, two sections and timestamps.
inline FileRows SampleFileRows() {
  FileRows rows;
  for (int i = 0; i < 24; ++i) {
    std::string key = {'k', 0, static_cast<char>(i * i / 5)};
    key.append(i % 3, 'm');
    key += {static_cast<char>(i * 3), i % 6 == 5 ? '\xf0' : '\1'};
    std::string value = i % 4 == 0 ? "a0" : "a1";
    if (i % 4 != 0) AppendVarint(ToZigzag((i * 1000) - 5000), &value);
    if (i % 5 != 0) AppendFixed64(uint64_t{1} << (2 * i), &value.append("b2"));
    value += "c3\3xy";
    value += static_cast<char>(i);
    AppendBytes(i % 2 == 0 ? "even" : "odd", &value.append("d4"));
    value += "e5" + std::string(20 + i, 'z');
    rows[key] = {runtime::Timestamp(1000 + (i * i)), value};
  }
  return rows;
}

}  // namespace storage

#endif  // TESTS_STORAGE_ROW_FILE_RIG_H_

// Fuzzes row files: as a reader of any bytes, and as a store for any rows.
//
// The input is also read as rows, KEY=VALUE with semicolons between them. They must come back from
// a file of each format. Then the input chooses bytes of that file's first block to forge.
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/str_split.h"
#include "runtime/base/check.h"
#include "runtime/base/random.h"
#include "runtime/base/threshold.h"
#include "sql/engine/rows/sql_cutter.h"
#include "tests/fuzz/fuzz_target.h"
#include "tests/storage/row_file_rig.h"

namespace storage {
namespace {

void TryAsFile(const std::string& bytes) {
  const auto file = RowFile::InMemory(WithMendedFooter(bytes), {});
  if (file.ok()) ReadInEveryWay(**file);
}

void TryAsBlock(const BlockBytes& block) {
  if (const auto file = ForgeRowFile(block)) ReadInEveryWay(*file);
}

void TryAsRows(const std::string& input, FileFormat format) {
  FileRows rows;
  for (const absl::string_view text : absl::StrSplit(input, ';')) {
    const std::pair<std::string, std::string> row = absl::StrSplit(text, absl::MaxSplits('=', 1));
    const runtime::Timestamp timestamp(static_cast<int64_t>(row.second.size()));
    if (FitsInRowFile(row.first, row.second)) rows[row.first] = {timestamp, row.second};
  }
  if (rows.empty()) return;
  runtime::Random random(Crc32c(input));
  const runtime::SmallThresholds small_pages(random.Next());
  const auto file = MustOpenRowFile(BuildRowFile(rows, {.cutter = &sql::SqlCutter()}, format));
  CHECK(ReadInEveryWay(*file) && *ScanRowFile(*file) == rows);
  BlockBytes block = UnsealedBlock(*file, 0);
  for (int i = 0; i < 3; ++i) {
    std::string& part = block.body.empty() || random.Chance(0.7) ? block.head : block.body;
    part[random.Next() % part.size()] = input.empty() ? '\0' : input[random.Next() % input.size()];
    TryAsBlock(block);
  }
}

}  // namespace
}  // namespace storage

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string input(data, data + size);
  storage::TryAsFile(input);
  storage::TryAsBlock({.head = input, .body = input});
  for (const storage::FileFormat format : storage::kFileFormats) storage::TryAsRows(input, format);
  return 0;
}

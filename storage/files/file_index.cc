#include "storage/files/file_index.h"

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "storage/coding.h"
#include "storage/crc32c.h"
#include "storage/files/file_limits.h"

namespace storage {
namespace {

constexpr absl::string_view kRowFileMagic = "isochrow";
constexpr auto kNewestFileFormat = static_cast<uint32_t>(FileFormat::kPages);
// The footer has the magic, and then these fields.
constexpr size_t kFooterFormatAt = 8;
constexpr size_t kFooterSizeAt = 12;
constexpr size_t kFooterChecksumAt = 20;

absl::Status MalformedFileIndex() {
  return absl::DataLossError("the index of a row file is malformed");
}

BlockEntry TakeBlockEntry(Decoder* in) {
  BlockEntry entry;
  entry.head_bytes = in->TakeVarint();
  entry.body_bytes = in->TakeVarint();
  entry.checksum = in->TakeFixed32();
  entry.rows = in->TakeVarint();
  entry.row_bytes = in->TakeVarint();
  const uint64_t oldest = in->TakeFixed64();
  entry.oldest = runtime::Timestamp(static_cast<int64_t>(oldest));
  entry.newest = runtime::Timestamp(static_cast<int64_t>(oldest + in->TakeVarint()));
  entry.first_key = in->TakeBytes();
  entry.last_key = in->TakeBytes();
  return entry;
}

bool IsPossibleBlock(const BlockEntry& entry) {
  return entry.head_bytes <= kBlockPartBytesMax && entry.body_bytes <= kBlockPartBytesMax &&
         entry.rows >= 1 && entry.rows <= kBlockRowsMax && entry.row_bytes <= kBlockRowBytesMax &&
         entry.first_key <= entry.last_key && entry.oldest <= entry.newest &&
         (entry.oldest != kNoTimestamp || entry.newest == kNoTimestamp);
}

}  // namespace

void AppendBlockEntry(const BlockEntry& entry, std::string* index) {
  AppendVarint(entry.head_bytes, index);
  AppendVarint(entry.body_bytes, index);
  AppendFixed32(entry.checksum, index);
  AppendVarint(entry.rows, index);
  AppendVarint(entry.row_bytes, index);
  const auto oldest = static_cast<uint64_t>(entry.oldest.nanoseconds());
  AppendFixed64(oldest, index);
  AppendVarint(static_cast<uint64_t>(entry.newest.nanoseconds()) - oldest, index);
  AppendBytes(entry.first_key, index);
  AppendBytes(entry.last_key, index);
}

void FinishFileIndex(const FileForm& form, std::string* index) {
  if (form.format == FileFormat::kPages) {
    std::string replaced;
    AppendFixed64(static_cast<uint64_t>(form.replaced.nanoseconds()), &replaced);
    index->insert(0, replaced);
  }
  const size_t size = index->size();
  index->append(kRowFileMagic.data(), kRowFileMagic.size());
  AppendFixed32(static_cast<uint32_t>(form.format), index);
  AppendFixed64(size, index);
  AppendFixed32(MaskCrc32c(Crc32c(*index)), index);
}

absl::StatusOr<uint64_t> FileIndexBytes(absl::string_view footer, uint64_t file_bytes) {
  if (footer.size() != kRowFileFooterBytes || !absl::StartsWith(footer, kRowFileMagic))
    return absl::DataLossError("a row file lacks its footer");
  const uint64_t size = Decoder(footer.substr(kFooterSizeAt)).TakeFixed64();
  if (size > file_bytes - kRowFileFooterBytes) return MalformedFileIndex();
  return size + kRowFileFooterBytes;
}

absl::StatusOr<std::vector<BlockEntry>> ParseFileIndex(absl::string_view index, uint64_t file_bytes,
                                                       FileForm* form) {
  const size_t footer = index.size() - kRowFileFooterBytes;
  if (MaskCrc32c(Crc32c(index.substr(0, footer + kFooterChecksumAt))) !=
      ReadFixed32(&index[footer + kFooterChecksumAt])) {
    return absl::DataLossError("the index of a row file does not match its checksum");
  }
  const uint32_t format = ReadFixed32(&index[footer + kFooterFormatAt]);
  if (format == 0) return MalformedFileIndex();
  if (format > kNewestFileFormat) {
    return absl::FailedPreconditionError(absl::StrCat(
        "a row file has format ", format, ", and this program reads up to ", kNewestFileFormat));
  }
  Decoder in(index.substr(0, footer));
  FileForm found{.format = static_cast<FileFormat>(format)};
  if (found.format == FileFormat::kPages)
    found.replaced = runtime::Timestamp(static_cast<int64_t>(in.TakeFixed64()));
  std::vector<BlockEntry> entries;
  uint64_t offset = 0;
  while (!in.at_end()) {
    BlockEntry entry = TakeBlockEntry(&in);
    if (in.failed() || !IsPossibleBlock(entry) ||
        (!entries.empty() && entry.first_key <= entries.back().last_key)) {
      return MalformedFileIndex();
    }
    entry.offset = offset;
    offset += entry.head_bytes + entry.body_bytes;
    entries.push_back(entry);
  }
  if (in.failed() || offset != file_bytes - index.size()) return MalformedFileIndex();
  if (form != nullptr) *form = found;
  entries.shrink_to_fit();
  return entries;
}

}  // namespace storage

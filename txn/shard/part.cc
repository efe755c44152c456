#include "txn/shard/part.h"

#include <algorithm>
#include <memory>

#include "runtime/base/status_macros.h"
#include "runtime/world/blocking.h"
#include "storage/files/file_index.h"
#include "storage/files/row_file.h"
#include "storage/files/row_file_builder.h"
#include "storage/files/row_file_iterator.h"
#include "txn/kernel/stamp.h"

namespace txn {

namespace {

// No list of records starts with this byte, which would be a deletion with a number.
constexpr char kFilePartMark = 4;

// The entries point into `file`. There is at least one.
absl::StatusOr<std::vector<storage::BlockEntry>> BlocksOfFilePart(absl::string_view file) {
  const size_t footer = std::min(file.size(), storage::kRowFileFooterBytes);
  ASSIGN_OR_RETURN(const uint64_t index,
                   storage::FileIndexBytes(file.substr(file.size() - footer), file.size()));
  ASSIGN_OR_RETURN(std::vector<storage::BlockEntry> blocks,
                   storage::ParseFileIndex(file.substr(file.size() - index), file.size()));
  if (blocks.empty()) return absl::DataLossError("a staged file has no rows");
  return blocks;
}

absl::StatusOr<std::shared_ptr<const storage::RowFile>> OpenFileOfPart(absl::string_view file) {
  return storage::RowFile::InMemory(std::string(file), {});
}

// Whether the file has the key of one of the writes. Mostly its index tells that it has none.
absl::StatusOr<bool> HasKeyOfAny(absl::string_view file, absl::Span<const Write> writes) {
  if (writes.empty()) return false;
  ASSIGN_OR_RETURN(const auto opened, OpenFileOfPart(file));
  for (const Write& write : writes) {
    ASSIGN_OR_RETURN(const std::optional<storage::FileRow> row, opened->Get(write.key));
    if (row) return true;
  }
  return false;
}

absl::StatusOr<size_t> InstallFilePart(absl::string_view file, const LaterWrites& later,
                                       runtime::Timestamp committed, storage::ApplyBatch* batch) {
  ASSIGN_OR_RETURN(const bool in_prepare, HasKeyOfAny(file, later.in_prepare));
  if (later.in_parts || in_prepare) {
    RETURN_IF_ERROR(VisitRowsOfFile(file, [&](absl::string_view key, absl::string_view value) {
      batch->Put(key, committed, value);
    }));
  } else {
    RETURN_IF_ERROR(batch->AdoptFile(std::string(file), committed));
  }
  ASSIGN_OR_RETURN(const std::vector<storage::BlockEntry> blocks, BlocksOfFilePart(file));
  size_t bytes = 0;
  for (const storage::BlockEntry& block : blocks) bytes += block.row_bytes;
  return bytes;
}

}  // namespace

size_t AppendPartRecord(const PartRecord& record, std::string* part) {
  storage::AppendVarint(uint64_t{record.number} * 4 + static_cast<uint64_t>(record.kind), part);
  storage::AppendBytes(record.key, part);
  const size_t key_at = part->size() - record.key.size();
  storage::AppendBytes(record.value, part);
  return key_at;
}

absl::StatusOr<std::vector<PartRecord>> DecodePart(absl::string_view part) {
  std::vector<PartRecord> records;
  storage::Decoder decoder(part);
  do {
    records.push_back(TakePartRecord(&decoder));
  } while (!decoder.at_end() && !decoder.failed());
  RETURN_IF_ERROR(decoder.Finish("a staged part"));
  return records;
}

absl::StatusOr<std::string> MakeFilePart(absl::string_view records, storage::BuilderOptions options,
                                         storage::FileFormat format) {
  storage::RowFileBuilder builder(options, {.format = format});
  for (storage::Decoder decoder(records); !decoder.at_end();) {
    const PartRecord record = TakePartRecord(&decoder);
    RETURN_IF_ERROR(builder.Add(record.key, record.value));
    if (builder.rows() % storage::kBlockRowsMax == 0) runtime::GiveWay();
  }
  return kFilePartMark + builder.Finish();
}

std::optional<absl::string_view> FileOfPart(absl::string_view part) {
  if (part.empty() || part.front() != kFilePartMark) return std::nullopt;
  return part.substr(1);
}

absl::Status VisitRowsOfFile(absl::string_view file,
                             absl::FunctionRef<void(absl::string_view, absl::string_view)> visit) {
  ASSIGN_OR_RETURN(const auto opened, OpenFileOfPart(file));
  storage::RowFileIterator row(opened.get(), storage::BlockCaching::kLeave);
  for (row.SeekToFirst(); row.valid(); row.Next()) {
    ASSIGN_OR_RETURN(const absl::string_view value, row.value());
    visit(row.key(), value);
  }
  return row.status();
}

absl::Status CheckPart(absl::string_view part) {
  const std::optional<absl::string_view> file = FileOfPart(part);
  if (!file) return DecodePart(part).status();
  ASSIGN_OR_RETURN(const std::vector<storage::BlockEntry> blocks, BlocksOfFilePart(*file));
  for (const storage::BlockEntry& block : blocks) {
    if (block.newest == storage::kNoTimestamp) continue;
    return absl::DataLossError("a staged file has timestamps of its own");
  }
  ASSIGN_OR_RETURN(const auto opened, OpenFileOfPart(*file));
  if (opened->form().is_history()) return absl::DataLossError("a staged file is a history file");
  return opened->Verify();
}

absl::StatusOr<storage::KeyRange> SpanOfPart(absl::string_view part) {
  if (const std::optional<absl::string_view> file = FileOfPart(part)) {
    ASSIGN_OR_RETURN(const std::vector<storage::BlockEntry> blocks, BlocksOfFilePart(*file));
    return storage::KeyRange{storage::Key(blocks.front().first_key),
                             storage::KeyAfter(blocks.back().last_key)};
  }
  ASSIGN_OR_RETURN(const std::vector<PartRecord> records, DecodePart(part));
  const auto [first, last] = std::ranges::minmax(records, {}, &PartRecord::key);
  return storage::KeyRange{storage::Key(first.key), storage::KeyAfter(last.key)};
}

absl::StatusOr<size_t> InstallPart(absl::string_view part, const LaterWrites& later,
                                   runtime::Timestamp committed, storage::ApplyBatch* batch) {
  if (const auto file = FileOfPart(part)) return InstallFilePart(*file, later, committed, batch);
  ASSIGN_OR_RETURN(std::vector<PartRecord> records, DecodePart(part));
  for (PartRecord& record : records) {
    std::string stamped;
    // TX-STAMP: only a whole row or its first piece has the start of a value.
    if (record.number == 0 && HasPendingStamp(record.value)) {
      stamped = Stamped(record.value, committed);
      record.value = stamped;
    }
    switch (record.kind) {
      case PartRecord::Kind::kDeletion:
        batch->Delete(record.key, committed);
        break;
      case PartRecord::Kind::kRow:
        batch->Put(record.key, committed, record.value);
        break;
      case PartRecord::Kind::kRowInPieces:
        batch->PutRowInPieces(record.key, committed, record.number);
        break;
      case PartRecord::Kind::kPiece:
        batch->PutPiece(record.key, committed, record.number, record.value);
        break;
    }
  }
  return part.size();
}

}  // namespace txn

#include "txn/shard/part.h"

#include "runtime/status_macros.h"
#include "storage/coding.h"
#include "txn/kernel/stamp.h"

namespace txn {

void AppendPartRecord(const PartRecord& record, std::string* part) {
  storage::AppendVarint(uint64_t{record.number} * 4 + static_cast<uint64_t>(record.kind), part);
  storage::AppendBytes(record.key, part);
  storage::AppendBytes(record.value, part);
}

absl::StatusOr<std::vector<PartRecord>> DecodePart(absl::string_view part) {
  std::vector<PartRecord> records;
  storage::Decoder decoder(part);
  do {
    const uint64_t head = decoder.TakeVarint();
    records.push_back({.kind = static_cast<PartRecord::Kind>(head % 4),
                       .key = decoder.TakeBytes(),
                       .value = decoder.TakeBytes(),
                       .number = static_cast<uint32_t>(head / 4)});
  } while (!decoder.at_end() && !decoder.failed());
  RETURN_IF_ERROR(decoder.Finish("a staged part"));
  return records;
}

absl::Status InstallPart(absl::string_view part, runtime::Timestamp committed,
                         storage::ApplyBatch* batch) {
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
  return absl::OkStatus();
}

}  // namespace txn

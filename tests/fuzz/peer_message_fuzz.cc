// Fuzzes what nodes send each other inside their messages: relayed calls, packed rows, the staged
// parts of large transactions and the programs of scans. Any bytes must give a value or an error.
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/base/check.h"
#include "runtime/relay/envelope.h"
#include "sql/engine/exec/scan/scan_program.h"
#include "sql/engine/rows/sql_cutter.h"
#include "tests/fuzz/fuzz_target.h"
#include "tests/storage/row_file_rig.h"
#include "txn/calls/packed_rows.h"
#include "txn/shard/part.h"

namespace {

void TryAsEnvelope(const std::string& bytes) {
  const absl::StatusOr<runtime::Envelope> envelope = runtime::Envelope::Decode(bytes);
  if (!envelope.ok()) return;
  const absl::StatusOr<runtime::Envelope> again = runtime::Envelope::Decode(envelope->Encode());
  CHECK(again.ok() && again->Encode() == envelope->Encode());
}

void TryAsPackedRows(const std::string& bytes) {
  const auto rows = txn::wire::UnpackRows(bytes);
  if (!rows.ok() || rows->empty()) return;
  const std::string packed = txn::wire::PackRows(*rows);
  const auto again = txn::wire::UnpackRows(packed);
  CHECK(again.ok() && txn::wire::PackRows(*again) == packed);
}

// A replica relies on this: it can read every part that the leader's check has accepted.
void TryAsPart(const std::string& part) {
  const absl::StatusOr<storage::KeyRange> span = txn::SpanOfPart(part);
  if (!txn::CheckPart(part).ok()) return;
  CHECK(span.ok()) << span.status();
  const std::optional<absl::string_view> file = txn::FileOfPart(part);
  const auto visit = [&span](absl::string_view key, absl::string_view) {
    CHECK(span->Contains(key));
  };
  if (file) CHECK(txn::VisitRowsOfFile(*file, visit).ok());
}

// Makes a file of the records, and forges some bytes of its index and its footer.
void TryAsStagedFile(const std::string& records) {
  if (!txn::DecodePart(records).ok()) return;
  const auto part = txn::MakeFilePart(records, {.cutter = &sql::SqlCutter(), .block_rows = 2},
                                      storage::kFileFormats[records.size() % 2]);
  if (!part.ok()) return;
  CHECK(txn::CheckPart(*part).ok());
  std::string file = part->substr(1);
  uint32_t choice = storage::Crc32c(records);
  for (int i = 0; i < 3; ++i, choice >>= 8) {
    file[file.size() - 1 - ((choice % 128) % file.size())] = records[choice % records.size()];
    TryAsPart(part->front() + storage::WithMendedFooter(file));
  }
}

void TryAsProgram(const std::string& bytes) {
  const absl::StatusOr<txn::RowProgramPtr> program = sql::ScanProgram::Read(bytes);
  if (!program.ok()) return;
  CHECK(!(*program)->ToBytes().empty());
  (*program)->Run({});
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string bytes(data, data + size);
  TryAsEnvelope(bytes);
  TryAsPackedRows(bytes);
  TryAsPart(bytes);
  TryAsStagedFile(bytes);
  TryAsProgram(bytes);
  return 0;
}

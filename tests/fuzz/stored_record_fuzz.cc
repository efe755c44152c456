// Fuzzes the small records that a node stores: entries of the key journal, events of the change
// stream, audit records, jobs, lease marks and the history of metrics. Any bytes must give a record
// or an error. A record that is encoded again must read back alike.
#include <cstddef>
#include <cstdint>
#include <string>
#include <tuple>

#include "runtime/check.h"
#include "server/monitor/heat.h"
#include "server/monitor/history.h"
#include "sql/audit/audit_record.h"
#include "sql/catalog/records/record_level.h"
#include "sql/exec/stream_events.h"
#include "sql/jobs/job_rows.h"
#include "sql/liveness/liveness_rows.h"
#include "sql/system/bulk_job.h"
#include "sql/system/schema_job.h"
#include "storage/store/key_list.h"
#include "tests/fuzz/fuzz_target.h"
#include "txn/shard/journal_reader.h"

namespace {

constexpr runtime::Timestamp kSomeTime(1'700'000'000'000'000'000);

void TryAsKeyList(const std::string& bytes) {
  storage::KeyList list;
  storage::KeyList again;
  if (!storage::ForEachKey(bytes, [&](absl::string_view key) { list.Add(key); }).ok()) return;
  CHECK(storage::ForEachKey(list.bytes(), [&](absl::string_view key) { again.Add(key); }).ok());
  CHECK(again.bytes() == list.bytes());
}

void TryAsJournalEntry(const std::string& bytes) {
  const std::string key = txn::JournalKey(kSomeTime);
  const absl::StatusOr<txn::JournalEntry> entry = txn::DecodeJournalEntry({key, bytes});
  if (!entry.ok()) return;
  TryAsKeyList(entry->keys);
  txn::ForEachRange(entry->ranges, [](const storage::KeyRange&) {}).IgnoreError();
  const absl::StatusOr<txn::JournalEntry> again =
      txn::DecodeJournalEntry({key, txn::EncodeJournalEntry(*entry)});
  CHECK(again.ok() && again->bound == kSomeTime && again->previous == entry->previous &&
        again->keys == entry->keys && again->ranges == entry->ranges);
}

void TryAsEvent(const std::string& bytes) {
  std::ignore = sql::DecodePassingTexts(bytes, kSomeTime);
  std::ignore = sql::PieceOfMark(sql::EventsOf(sql::ObjectId(1)).start + bytes);
  const absl::StatusOr<sql::StreamEvent> event = sql::DecodeEvent(bytes);
  if (!event.ok()) return;
  const std::string encoded = sql::EncodeEvent(*event);
  const absl::StatusOr<sql::StreamEvent> again = sql::DecodeEvent(encoded);
  CHECK(again.ok() && sql::EncodeEvent(*again) == encoded);
}

void TryAsAuditRecord(const std::string& bytes) {
  absl::StatusOr<sql::AuditRecord> record = sql::DecodeAuditRecord(bytes);
  if (!record.ok()) return;
  record->Trim();
  CHECK(sql::AuditLine(*record).find('\n') == std::string::npos);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string bytes(data, data + size);
  TryAsKeyList(bytes);
  TryAsJournalEntry(bytes);
  TryAsEvent(bytes);
  TryAsAuditRecord(bytes);
  std::ignore = sql::DecodeJob(bytes);
  std::ignore = sql::DecodeJobSchedule(bytes);
  std::ignore = sql::BulkJob::Decode(bytes);
  std::ignore = sql::SchemaJob::Decode(bytes);
  std::ignore = sql::DecodeLeaseMark(bytes);
  std::ignore = sql::NeedOfRecord(bytes);
  std::ignore = server::History::Decode(bytes).Encode();
  CHECK(server::DecodeHeat(server::EncodeHeat(server::DecodeHeat(bytes))).size() <=
        server::kHeatCellsMax);
  return 0;
}

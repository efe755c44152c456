// Fuzzes the small records that a node stores: entries of the key journal, events of the change
// stream, audit records, jobs, lease marks, the history of metrics, the extents of row files, sets
// of ranges, the records of vector indexes, definitions and the directory. Any bytes must give a
// record or an error. A record that is encoded again must read back alike.
#include <cstddef>
#include <cstdint>
#include <string>
#include <tuple>
#include <vector>

#include "cluster/directory/records.h"
#include "paxos/records.h"
#include "runtime/base/check.h"
#include "server/monitor/heat.h"
#include "server/monitor/history.h"
#include "sql/engine/catalog/objects/centroid_tree.h"
#include "sql/engine/catalog/records/catalog_records.h"
#include "sql/engine/catalog/records/record_level.h"
#include "sql/engine/coordination/advisory_queue.h"
#include "sql/engine/exec/scan/entry_bounds.h"
#include "sql/engine/exec/stream_events.h"
#include "sql/engine/expression/vectors/grown_leaves.h"
#include "sql/engine/expression/vectors/recall.h"
#include "sql/engine/expression/vectors/vector_index.h"
#include "sql/engine/jobs/job_rows.h"
#include "sql/engine/liveness/liveness_rows.h"
#include "sql/engine/system/bulk_job.h"
#include "sql/engine/system/schema_job.h"
#include "sql/services/audit/audit_record.h"
#include "storage/key_set.h"
#include "storage/store/extents/extent_set.h"
#include "storage/store/guards/damage.h"
#include "storage/store/key_list.h"
#include "storage/store/stored_key.h"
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

void TryAsFileRecord(const std::string& bytes) {
  const absl::StatusOr<storage::Extents> extents = storage::DecodeFileRecord(bytes, 1);
  if (!extents.ok()) return;
  const storage::ExtentSet set(*extents);
  CHECK(set.layers().size() == 1) << "the extents of one file do not overlap";
  std::vector<storage::KeyRange> ranges;
  for (const auto& extent : *extents) {
    CHECK(set.CoverAt(extent->keys).keys == extent->keys);
    ranges.push_back(extent->keys);
  }
  const auto again =
      storage::DecodeFileRecord(storage::EncodeFileRecord(*extents->front()->file, ranges), 1);
  CHECK(again.ok() && again->size() == extents->size());
  CHECK(again->front()->file->form == extents->front()->file->form);
}

void TryAsKeySet(const std::string& bytes) {
  const absl::StatusOr<storage::KeySet> set = storage::KeySet::Decode({"a", "z"}, bytes);
  if (!set.ok()) return;
  CHECK(*storage::KeySet::Decode(set->span(), set->EncodeInner()) == *set);
  for (const storage::KeyRange& range : *set) CHECK(!range.empty() && set->Contains(range));
}

void TryAsVectorRecord(const std::string& bytes) {
  std::ignore = sql::VectorIndex::DecodeAddress(bytes);
  std::ignore = sql::GrownLeaves::DecodeCentroid(bytes, 2);
  if (const auto grown = sql::GrownLeaves::DecodeDirectory(bytes); grown.ok()) {
    for (const sql::GrownLeaves::Leaf& leaf : grown->leaves) CHECK(grown->Find(leaf.number));
    CHECK(sql::GrownLeaves::DecodeDirectory(grown->EncodeDirectory()).ok());
  }
  sql::GrownLeaves measured;
  measured.measure = bytes;
  if (const auto measure = sql::RecallMeasure::Of(nullptr, measured); measure.ok())
    CHECK(measure->LeavesFor(1e6, 1000) <= 1000);
  std::ignore = sql::EntryBounds::Unpack(bytes, [](double, absl::string_view) {});
  const auto tree = sql::CentroidTree::Decode(bytes);
  if (!tree.ok()) return;
  for (const sql::CentroidTree::Branch& branch : (*tree)->branches)
    CHECK(branch.first_leaf < branch.end_leaf && branch.end_leaf <= (*tree)->leaves.size());
  for (const sql::CentroidTree::Leaf& leaf : (*tree)->leaves)
    CHECK(leaf.centroid.size() == (*tree)->dimensions());
}

void TryAsDefinition(const std::string& bytes) {
  std::ignore = sql::DecodeVersion(bytes);
  std::ignore = sql::DecodeRemoved(bytes);
  if (const auto object = sql::DecodeObject(bytes); object.ok())
    CHECK(sql::DecodeObject(sql::EncodeObject(**object)).ok());
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string bytes(data, data + size);
  TryAsKeyList(bytes);
  TryAsJournalEntry(bytes);
  TryAsEvent(bytes);
  TryAsAuditRecord(bytes);
  TryAsFileRecord(bytes);
  TryAsKeySet(bytes);
  TryAsVectorRecord(bytes);
  TryAsDefinition(bytes);
  std::ignore = storage::DecodeDamage(bytes);
  std::ignore = storage::DecodeGroupRecord(bytes);
  std::ignore = paxos::DecodeChild(bytes);
  std::ignore = cluster::DirectoryFromBytes(bytes);
  std::ignore = sql::DecodeAdvisoryKey(bytes);
  std::ignore = sql::DecodeAdvisoryQueue(bytes);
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

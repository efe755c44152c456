#include "sql/services/backup/system_rows.h"

#include <optional>
#include <utility>

#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/records/catalog_records.h"
#include "sql/engine/catalog/records/removals.h"
#include "sql/engine/types/error.h"
#include "sql/services/backup/archive.h"
#include "sql/services/backup/reach.h"
#include "storage/key_encoding.h"
#include "txn/gateway/snapshots/range_reader.h"

namespace sql::backup {

using runtime::Task;
using runtime::Timestamp;

namespace {

storage::Key FenceKey(uint64_t job) { return SystemKey(SystemRows::kRestores, job); }

storage::KeyRange AllSummaries() {
  return storage::PrefixRange(SystemPrefix(SystemRows::kBackups));
}

Task<absl::StatusOr<std::vector<txn::ScannedRow>>> ReadWholeRange(txn::Gateway* gateway,
                                                                  storage::KeyRange range) {
  const std::unique_ptr<txn::ReadOnly> reads = gateway->BeginReadOnly({.single = true});
  co_return co_await txn::ReadAllRows(reads.get(), std::move(range));
}

}  // namespace

pb::Summary Summarize(const pb::Manifest& manifest, const pb::Place& place) {
  pb::Summary summary;
  summary.set_name(manifest.name());
  summary.set_place(NameOfPlace(place));
  summary.set_scope(DescribeContents(manifest));
  if (manifest.since() < manifest.as_of()) summary.set_since(manifest.since());
  summary.set_as_of(manifest.as_of());
  summary.set_encrypted(!place.passphrase().empty());
  const auto add = [&summary](const pb::File& file) {
    summary.set_files(summary.files() + 1);
    summary.set_rows(summary.rows() + file.versions());
    summary.set_bytes(summary.bytes() + file.bytes());
  };
  add(manifest.catalog());
  for (const pb::Span& span : manifest.spans()) {
    for (const pb::File& file : span.files()) add(file);
  }
  return summary;
}

storage::Key SummaryKey(const pb::Summary& summary) {
  return SystemKey(SystemRows::kBackups, static_cast<uint64_t>(summary.as_of())) +
         (summary.has_endpoint() ? summary.place() : "");
}

Task<absl::StatusOr<std::vector<pb::Summary>>> ReadSummaries(txn::Gateway* gateway) {
  CO_ASSIGN_OR_RETURN(const auto rows, co_await ReadWholeRange(gateway, AllSummaries()));
  std::vector<pb::Summary> summaries;
  for (const txn::ScannedRow& row : rows) {
    CO_ASSIGN_OR_RETURN(summaries.emplace_back(), ParseMessage<pb::Summary>(row.value));
  }
  co_return summaries;
}

Task<absl::StatusOr<Timestamp>> ReadLastBackupTime(txn::Gateway* gateway) {
  const std::unique_ptr<txn::ReadOnly> reads = gateway->BeginReadOnly({.single = true});
  const txn::ScanQuery last{.range = AllSummaries(), .backward = true, .rows_max = 1};
  CO_ASSIGN_OR_RETURN(const txn::ScanPage page, co_await reads->Scan(last));
  if (page.rows.empty()) co_return Timestamp();
  CO_ASSIGN_OR_RETURN(const pb::Summary summary,
                      ParseMessage<pb::Summary>(page.rows.front().value));
  co_return Timestamp(summary.as_of());
}

absl::Status OpenFence(txn::Transaction* transaction, uint64_t job,
                       const std::vector<const Object*>& loading) {
  for (const Object* object : loading) {
    RETURN_IF_ERROR(
        transaction->Put(FenceKey(job) + TableRange(object->id).start, EncodeObject(*object)));
  }
  return transaction->Put(FenceKey(job), "");
}

Task<absl::Status> PassFence(txn::Transaction* transaction, uint64_t job) {
  CO_ASSIGN_OR_RETURN(const txn::Values fence,
                      co_await transaction->Get({FenceKey(job)}, txn::LockMode::kShared));
  if (fence.front()) co_return absl::OkStatus();
  co_return SqlError(sqlstate::kNotInPrerequisiteState, "the restore has ended");
}

absl::Status EndLoading(txn::Transaction* transaction, uint64_t job) {
  return transaction->Delete(FenceKey(job));
}

Task<absl::Status> CloseFence(txn::Transaction* transaction, uint64_t job, bool discard) {
  txn::RangeReader fence(transaction, {.range = storage::PrefixRange(FenceKey(job))},
                         txn::LockMode::kExclusive);
  while (!fence.done()) {
    CO_ASSIGN_OR_RETURN(const std::vector<txn::ScannedRow> page, co_await fence.Next());
    for (const txn::ScannedRow& row : page) {
      CO_RETURN_IF_ERROR(transaction->Delete(row.key));
      if (!discard || row.value.empty()) continue;
      CO_ASSIGN_OR_RETURN(const std::shared_ptr<Object> object, DecodeObject(row.value));
      const RemovedIndex removal = RemovalOf(Catalog(0, ObjectSet()), *object, kNoIndex);
      CO_RETURN_IF_ERROR(transaction->Put(RemovalKey(removal), EncodeRemoved(removal)));
    }
  }
  co_return absl::OkStatus();
}

Task<absl::StatusOr<CatalogChanges>> ReadLoadingObjects(txn::Gateway* gateway) {
  const storage::KeyRange all = storage::PrefixRange(SystemPrefix(SystemRows::kRestores));
  CO_ASSIGN_OR_RETURN(const auto rows, co_await ReadWholeRange(gateway, all));
  CatalogChanges loading;
  for (const txn::ScannedRow& row : rows) {
    if (row.value.empty()) continue;
    CO_ASSIGN_OR_RETURN(const std::shared_ptr<Object> object, DecodeObject(row.value));
    loading[object->id] = object;
  }
  co_return loading;
}

}  // namespace sql::backup

#include "sql/engine/frame/transaction/readers/reader.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/key_space.h"
#include "storage/store/scans/version_scan.h"
#include "txn/calls/shard_map.h"
#include "txn/gateway/snapshots/range_reader.h"

namespace sql {

Reader::Reader(TransactionCore* core) : RowAccess(core->options.level()), core_(*core) {
  set_locator(this);
  if (const std::optional<runtime::Timestamp> imported = core_.options.imported)
    import_hold_ = core_.schema.gateway().BeginReadOnly(txn::ReadBound::At(*imported));
}

std::vector<txn::KeyRange> Reader::CutAtShards(std::vector<txn::KeyRange> ranges) const {
  return txn::CutAtShards(core_.schema.gateway().map(), std::move(ranges));
}

absl::Status Reader::Reach(TableId table) const {
  RETURN_IF_ERROR(lease_.CheckKeeps(table));
  core_.Use(table);
  return absl::OkStatus();
}

absl::Status Reader::CheckReach(absl::Span<const txn::Key> keys) const {
  if (lease_.region == nullptr) return absl::OkStatus();
  for (const txn::Key& key : keys) RETURN_IF_ERROR(lease_.CheckKeeps(TableOfKey(key)));
  return absl::OkStatus();
}

std::vector<txn::Key> StartsOf(const std::vector<txn::ScanQuery>& queries) {
  std::vector<txn::Key> starts;
  starts.reserve(queries.size());
  for (const txn::ScanQuery& query : queries) starts.push_back(query.range.start);
  return starts;
}

runtime::Task<absl::StatusOr<bool>> HaveRowsChanged(SchemaService* schema,
                                                    std::vector<txn::KeyRange> ranges,
                                                    runtime::Timestamp since) {
  if (ranges.empty()) co_return false;
  constexpr size_t kVersionsPerPage = 64;
  const runtime::Timestamp now = std::max(since, schema->catalogs().truetime().Now().latest);
  const std::unique_ptr<txn::ReadOnly> newest =
      schema->gateway().BeginReadOnly(txn::ReadBound::At(now));
  txn::VersionReader versions(newest.get(), {.ranges = std::move(ranges),
                                             .after = since,
                                             .with_previous = true,
                                             .rows_max = kVersionsPerPage});
  // A mark deletes a key that has no row.
  const auto changes_row = [](const storage::KeyVersion& version) {
    return version.value.has_value() || version.previous.has_value();
  };
  while (!versions.done()) {
    CO_ASSIGN_OR_RETURN(const std::vector<storage::KeyVersion> page, co_await versions.Next());
    if (std::ranges::any_of(page, changes_row)) co_return true;
  }
  co_return false;
}

}  // namespace sql

#include "sql/services/backup/span_reads.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/levels/release.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/services/backup/chain.h"
#include "storage/store/scans/version_scan.h"
#include "txn/features.h"

namespace sql::backup {

using runtime::Task;
using runtime::Timestamp;

namespace {

// To find the tables that have changed, a backup looks at one small page of each shard. It asks at
// most this number of shards at once.
constexpr size_t kShardsPerLook = 1024;
constexpr size_t kVersionsPerLook = 256;

// Whether a page that starts at or before the read has a version in its range, or ends within it.
bool MayHaveVersions(const pb::Read& read, const storage::VersionPage& page) {
  if (page.rest && page.rest->ranges.front().start < read.end()) return true;
  const auto first =
      std::ranges::lower_bound(page.versions, read.start(), {}, &storage::KeyVersion::key);
  return first != page.versions.end() && first->key < read.end();
}

// Takes one page of each shard, and adds the reads that may find versions to the manifest. Returns
// the reads that lie behind the end of their page. Both lists of reads are in key order.
Task<absl::StatusOr<std::vector<pb::Read>>> AddIfChanged(txn::Gateway* gateway,
                                                         std::vector<pb::Read> reads,
                                                         pb::Manifest* manifest) {
  const std::unique_ptr<txn::ReadOnly> snapshot =
      gateway->BeginReadOnly(txn::ReadBound::At(Timestamp(manifest->as_of())));
  std::vector<pb::Read> unseen;
  for (size_t next = 0; next < reads.size();) {
    size_t first = next;
    std::vector<storage::VersionQuery> queries;  // One for each shard.
    for (std::optional<txn::ShardLocation> shard; next < reads.size(); ++next) {
      if (!shard || !shard->range.Contains(reads[next].start())) {
        if (queries.size() == kShardsPerLook) break;
        shard = gateway->map().Find(reads[next].start());
        queries.push_back(
            {.ranges = {}, .after = Timestamp(manifest->since()), .rows_max = kVersionsPerLook});
      }
      queries.back().ranges.push_back({reads[next].start(), reads[next].end()});
    }
    CO_ASSIGN_OR_RETURN(const std::vector<storage::VersionPage> pages,
                        co_await snapshot->ScanVersionsAtOnce(queries));
    for (size_t i = 0; i < pages.size(); ++i) {
      const std::optional<storage::VersionQuery>& rest = pages[i].rest;
      for (const size_t end = first + queries[i].ranges.size(); first < end; ++first) {
        if (rest && rest->ranges.front().start < reads[first].start()) {
          unseen.push_back(std::move(reads[first]));
        } else if (MayHaveVersions(reads[first], pages[i])) {
          *manifest->add_unread() = std::move(reads[first]);
        }
      }
    }
  }
  co_return unseen;
}

}  // namespace

std::vector<pb::Read> ReadsByShard(const txn::ShardMap& map, pb::Read read) {
  std::vector<pb::Read> reads;
  for (const storage::KeyRange& part : txn::CutAtShards(map, {TableRange(ObjectId(read.span()))})) {
    read.set_start(part.start);
    read.set_end(part.end);
    reads.push_back(read);
  }
  return reads;
}

Task<absl::Status> PlanReads(txn::Gateway* gateway, const pb::Manifest* parent,
                             pb::Manifest* manifest) {
  const bool sums_changes =
      manifest->level() >= runtime::NumberOf(runtime::feature::kChangeScans.level);
  std::vector<pb::Read> of_versions;
  for (pb::Span& span : *manifest->mutable_spans()) {
    const auto add = [&](pb::Read::Kind kind, int64_t at) {
      pb::Read read;
      read.set_kind(kind);
      read.set_span(span.id());
      read.set_at(at);
      read.set_after(manifest->since());
      const bool of_rows = kind == pb::Read::ROWS || kind == pb::Read::CHECKSUM;
      for (pb::Read& part : ReadsByShard(gateway->map(), read))
        (of_rows ? *manifest->add_unread() : of_versions.emplace_back()) = std::move(part);
    };
    if (span.has_base()) add(pb::Read::ROWS, manifest->since());
    if (manifest->since() == manifest->as_of()) continue;
    if (!span.has_base() && sums_changes) {
      *span.mutable_checksum() = FindSpan(*parent, span.id())->checksum();
      add(pb::Read::CHANGES, manifest->as_of());
    } else {
      add(pb::Read::VERSIONS, manifest->as_of());
      add(pb::Read::CHECKSUM, manifest->as_of());
    }
  }
  // One busy table fills the page of its shard, and must not make the tables behind it count too.
  while (!of_versions.empty()) {
    CO_ASSIGN_OR_RETURN(of_versions,
                        co_await AddIfChanged(gateway, std::move(of_versions), manifest));
  }
  co_return absl::OkStatus();
}

}  // namespace sql::backup

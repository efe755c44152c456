#include "storage/store/scans/version_scan.h"

#include <leveldb/iterator.h>

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "runtime/base/status_macros.h"
#include "runtime/base/threshold.h"
#include "runtime/world/blocking.h"
#include "storage/coding.h"
#include "storage/key_set.h"
#include "storage/store/database.h"
#include "storage/store/deleted_ranges.h"
#include "storage/store/stored_key.h"
#include "storage/store/view.h"

namespace storage {
namespace {

// Fills one page. The caller must check the iterator's status afterwards.
class VersionScan {
 public:
  VersionScan(View* view, leveldb::Iterator* iterator, const VersionQuery* query,
              runtime::Timestamp through)
      : view_(*view), it_(*iterator), query_(*query), through_(through) {}

  absl::StatusOr<VersionPage> Run() {
    runtime::Timestamp first = query_.first_key_through;
    for (const KeyRange& range : query_.ranges) {
      const std::string start =
          DataKey(range.start, std::exchange(first, runtime::Timestamp::Max()));
      // The last range often ends at the first key of this one.
      if (&range == &query_.ranges.front() || (it_.Valid() && stored_key() < start)) {
        it_.Seek(start);
      }
      RETURN_IF_ERROR(ReadUntil(StoredData(range).end));
      if (page_.rest) break;
    }
    return std::move(page_);
  }

 private:
  // A page ends after this number of keys, even if none of them has changed.
  static constexpr runtime::Threshold kKeysPerPage{32'768, 2};
  static constexpr size_t kKeysAtAStretch = 2048;
  // After this number of steps, a seek is cheaper.
  static constexpr int kStepsMax = 8;

  absl::string_view stored_key() const { return {it_.key().data(), it_.key().size()}; }
  bool AtKey() const { return it_.Valid() && absl::StartsWith(stored_key(), prefix_); }
  bool IsFull() const {
    return !page_.versions.empty() &&
           (page_.versions.size() >= query_.rows_max || bytes_ >= query_.bytes_max);
  }

  absl::Status ReadUntil(const std::string& end) {
    while (!page_.rest && it_.Valid() && stored_key() < end) {
      ASSIGN_OR_RETURN(const DataKeyParts parts, SplitDataKey(stored_key()));
      if (IsPiecePrefix(parts.prefix)) {
        it_.Seek(StoredPieces(parts.prefix).end);
        continue;
      }
      prefix_.assign(parts.prefix.data(), parts.prefix.size());
      if (++keys_ % kKeysAtAStretch == 0) runtime::GiveWay();
      if (parts.timestamp > through_) it_.Seek(VersionKey(prefix_, through_));
      if (parts.timestamp > query_.after || keys_ > kKeysPerPage) RETURN_IF_ERROR(ReadKey());
      for (int steps = 0; steps < kStepsMax && AtKey(); ++steps) it_.Next();
      if (AtKey()) it_.Seek(PrefixAfter(prefix_));
    }
    return absl::OkStatus();
  }

  absl::Status ReadKey() {
    ASSIGN_OR_RETURN(const Key key, KeyOfDataPrefix(prefix_));
    const auto wanted = [this] {
      return AtKey() && TimestampOfDataKey(stored_key()) > query_.after;
    };
    while (keys_ <= kKeysPerPage && wanted() && !IsFull()) {
      KeyVersion version{.key = key, .timestamp = TimestampOfDataKey(stored_key())};
      ASSIGN_OR_RETURN(version.value, ReadValue(key));
      it_.Next();
      if (query_.with_previous && AtKey()) {
        ASSIGN_OR_RETURN(version.previous, ReadValue(key));
      }
      bytes_ += version.bytes();
      page_.versions.push_back(std::move(version));
    }
    if (keys_ > kKeysPerPage || wanted()) page_.ContinueAt(query_, key);
    return absl::OkStatus();
  }

  absl::StatusOr<std::optional<std::string>> ReadValue(const Key& key) {
    ASSIGN_OR_RETURN(const StoredVersion found,
                     UnsealVersion(stored_key(), {it_.value().data(), it_.value().size()}));
    if (found.kind == VersionKind::kDeletion) return std::nullopt;
    if (found.kind == VersionKind::kRow) return std::string(found.row);
    std::string row;
    for (uint32_t i = 0; i < ReadFixed32(found.row.data()); ++i) {
      RETURN_IF_ERROR(view_.AppendPiece(key, TimestampOfDataKey(stored_key()), i, &row));
    }
    return row;
  }

  View& view_;
  leveldb::Iterator& it_;
  const VersionQuery& query_;
  const runtime::Timestamp through_;
  VersionPage page_;
  std::string prefix_;  // The data prefix of the current key.
  size_t keys_ = 0;
  size_t bytes_ = 0;
};

// Returns the query's first keys that were deleted as a range within its span of time.
std::optional<KeyVersion> FindDeletedRange(const View& view, const VersionQuery& query,
                                           runtime::Timestamp through) {
  for (const KeyRange& range : query.ranges) {
    for (const DeletedRanges::Entry& one : view.deleted_ranges().Overlapping(range)) {
      const std::optional<runtime::Timestamp> deleted = one->FirstBetween(query.after, through);
      if (!deleted) continue;
      const KeyRange both = KeySet(range).Within(one->keys).span();
      return KeyVersion{.key = both.start, .timestamp = *deleted, .end = both.end};
    }
  }
  return std::nullopt;
}

absl::StatusOr<VersionPage> ScanVersionsByKey(View* view, const VersionQuery& query,
                                              runtime::Timestamp through) {
  for (const KeyRange& range : query.ranges) RETURN_IF_ERROR(view->CheckIntact(range));
  ASSIGN_OR_RETURN(leveldb::Iterator* const it, view->iterator(View::Caching::kLeave));
  absl::StatusOr<VersionPage> page = VersionScan(view, it, &query, through).Run();
  RETURN_IF_ERROR(view->IteratorStatus());
  return view->database().Judge(std::move(page));
}

}  // namespace

VersionQuery VersionQuery::Within(const std::vector<KeyRange>& keys) const {
  VersionQuery part = *this;
  part.ranges.clear();
  auto own = ranges.begin();
  auto other = keys.begin();
  while (own != ranges.end() && other != keys.end()) {
    const bool own_ends_first = other->end.empty() || (!own->end.empty() && own->end < other->end);
    auto& ending = own_ends_first ? own : other;
    KeyRange both{std::max(own->start, other->start), ending->end};
    if (!both.empty()) part.ranges.push_back(std::move(both));
    ++ending;
  }
  if (part.ranges.empty() || part.ranges.front().start != ranges.front().start) {
    part.first_key_through = runtime::Timestamp::Max();
  }
  return part;
}

size_t VersionPage::bytes() const {
  size_t sum = 0;
  for (const KeyVersion& version : versions) sum += version.bytes();
  return sum;
}

void VersionPage::ContinueAt(const VersionQuery& query, const Key& key) {
  rest = query.Within({{key, ""}});
  if (!versions.empty() && versions.back().key == key) {
    rest->first_key_through = versions.back().timestamp - runtime::Duration(1);
  }
  if (rest->ranges.empty()) rest.reset();
}

absl::StatusOr<VersionPage> ScanVersions(View* view, const VersionQuery& query,
                                         runtime::Timestamp through) {
  // The version that a read at `through` finds is kept, however old it is.
  const bool wants_current = query.after == runtime::Timestamp::Min() && query.rows_max == 1 &&
                             query.first_key_through == through;
  RETURN_IF_ERROR(view->CheckHorizon(wants_current ? through : query.after));
  const std::optional<KeyVersion> deleted =
      query.whole_ranges ? FindDeletedRange(*view, query, through) : std::nullopt;
  if (!deleted) return ScanVersionsByKey(view, query, through);
  VersionPage page;
  if (deleted->key != query.ranges.front().start) {
    ASSIGN_OR_RETURN(page, ScanVersionsByKey(view, query.Within({{"", deleted->key}}), through));
  }
  if (page.rest) {
    page.ContinueAt(query, Key(page.rest->ranges.front().start));
    return page;
  }
  page.versions.push_back(*deleted);
  if (const Key end = deleted->end.value_or(""); !end.empty()) page.ContinueAt(query, end);
  return page;
}

}  // namespace storage

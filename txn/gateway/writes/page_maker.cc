#include "txn/gateway/writes/page_maker.h"

#include <algorithm>
#include <utility>

#include "runtime/base/check.h"
#include "runtime/base/threshold.h"
#include "txn/gateway/session_errors.h"
#include "txn/gateway/writes/write_reader.h"

namespace txn {
namespace {

// Limit on the buffered writes examined to estimate how many stored rows they hide.
constexpr runtime::Threshold kLookedAtMax{1000, 1};
constexpr runtime::Threshold kStretchesAtOnceMax{32, 2};

}  // namespace

PageMaker::PageMaker(ScanQuery query, const WriteBuffer* writes)
    : query_(std::move(query)), writes_(*writes) {
  // A page always has room for at least one row.
  query_.rows_max = std::max<size_t>(query_.rows_max, 1);
  query_.bytes_max = std::max<size_t>(query_.bytes_max, 1);
  if (!query_.range.empty()) left_ = query_.range;
}

size_t PageMaker::rows_wanted() const {
  const size_t missing = query_.rows_max - rows_.size();
  size_t hidden = 0;
  size_t looked_at = 0;
  WriteReader own(&writes_, *left_, query_.backward);
  // Once the written rows alone would fill the page, later deletions cannot matter.
  while (own.valid() && looked_at < kLookedAtMax && looked_at - hidden < missing) {
    if (own.deleted()) ++hidden;
    own.Next();
    ++looked_at;
  }
  return missing + hidden;
}

void PageMaker::Add(const KeyRange& stretch, std::vector<ScannedRow> rows,
                    const std::optional<KeyRange>& rest) {
  CHECK(left_ && left_->Contains(stretch)) << "a stretch of what was scanned already";
  KeyRange covered = stretch;
  if (rest && query_.backward) covered.start = rest->end;
  if (rest && !query_.backward) covered.end = rest->start;
  // The shard covered no keys. `covered` cannot always show that: an empty end means infinity.
  if (rest && (query_.backward ? rest->end == stretch.end : rest->start == stretch.start)) return;
  WriteReader own(&writes_, covered, query_.backward);
  if (rows_.empty()) rows_.reserve(rows.size());
  for (size_t i = 0; own.valid() || i < rows.size();) {
    ScannedRow row;
    if (!own.valid() || (i < rows.size() && Before(rows[i].key, own.key()))) {
      row = std::move(rows[i++]);
    } else {
      if (i < rows.size() && rows[i].key == own.key()) ++i;
      const bool deleted = own.deleted();
      row.key = own.key();
      if (!deleted && !full()) row.value = own.ReadValue().value_or("");
      own.Next();
      if (deleted) continue;
    }
    status_.Update(own.status());
    if (full()) return LeaveFrom(row.key);
    bytes_ += row.key.size() + row.value.size();
    rows_.push_back(std::move(row));
  }
  status_.Update(own.status());
  LeaveBehind(covered);
}

absl::StatusOr<std::vector<PageMaker::Stretch>> PageMaker::NextStretches(
    const ShardMap& map) const {
  const size_t wanted = rows_wanted();
  size_t count = 1;
  if (finished_stretches_ > 0) {
    const size_t rows_per_shard = rows_.size() / finished_stretches_ + 1;
    count = std::min<size_t>((wanted - 1) / rows_per_shard + 1, kStretchesAtOnceMax);
  }
  std::vector<Stretch> stretches;
  for (KeyRange rest = left(); stretches.size() < count;) {
    const std::optional<ShardLocation> shard =
        backward() ? map.FindBelow(rest.end) : map.Find(rest.start);
    if (!shard && stretches.empty()) return NoShard(rest);
    if (!shard) break;
    stretches.push_back({.group = shard->group,
                         .query = {.range = Intersection(rest, shard->range),
                                   .backward = backward(),
                                   .rows_max = wanted,
                                   .columns = query_.columns}});
    if (shard->range.Contains(rest)) break;
    (backward() ? rest.end : rest.start) = backward() ? shard->range.start : shard->range.end;
  }
  for (Stretch& stretch : stretches) {
    stretch.query.bytes_max = std::max<size_t>(bytes_wanted() / stretches.size(), 1);
  }
  return stretches;
}

void PageMaker::AddAll(std::vector<Stretch> stretches) {
  for (Stretch& stretch : stretches) {
    Add(stretch.query.range, std::move(stretch.rows), stretch.rest);
    // The later stretches would leave a gap. The next read takes this shard alone.
    if (stretch.rest) finished_stretches_ = 0;
    if (stretch.rest || done()) return;
    ++finished_stretches_;
  }
}

void PageMaker::LeaveFrom(const Key& key) {
  if (query_.backward) {
    left_->end = storage::KeyAfter(key);
  } else {
    left_->start = key;
  }
}

void PageMaker::LeaveBehind(const KeyRange& covered) {
  if (query_.backward) {
    left_->end = covered.start;
    if (left_->end <= left_->start) left_.reset();
  } else {
    left_->start = covered.end;
    if (covered.end.empty() || left_->empty()) left_.reset();
  }
}

ScanPage PageMaker::Take() {
  CHECK(done());
  return {.rows = std::move(rows_), .rest = std::move(left_)};
}

}  // namespace txn

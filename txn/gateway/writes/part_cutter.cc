#include "txn/gateway/writes/part_cutter.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "storage/files/file_limits.h"
#include "storage/files/row_cutter.h"
#include "txn/gateway/session_errors.h"
#include "txn/kernel/stamp.h"

namespace txn {

namespace {

// Two keys must fit in a Prepare, beside a full buffer of writes.
constexpr size_t kStagedKeyBytesMax = 256 << 10;

}  // namespace

void PartRows::Add(const PartRecord& record) {
  if (records.empty() || record.key > absl::string_view(last_key)) {
    last_key.assign(record.key.data(), record.key.size());
    if (records.empty()) first_key = last_key;
  } else if (record.key < absl::string_view(first_key)) {
    first_key = Key(record.key);
  }
  AppendPartRecord(record, &records);
}

void PartCutter::Add(WriteReader reader, WriteOrder order, bool makes_files) {
  sources_.push_back({std::move(reader), std::move(order), makes_files});
}

absl::StatusOr<std::optional<PartRows>> PartCutter::Next() {
  while (finished_.empty()) {
    if (sources_.empty()) return std::nullopt;
    Source& source = sources_.front();
    while (source.reader.valid() && finished_.empty()) RETURN_IF_ERROR(TakeWrite(&source));
    RETURN_IF_ERROR(source.reader.status());
    if (source.reader.valid()) break;
    EndStretch();
    End(&list_);
    next_is_ordered_ = true;
    for (const KeyRange& keys : source.order.covered) earlier_.Add(keys);
    sources_.pop_front();
    ++finished_sources_;
  }
  PartRows next = std::move(finished_.front());
  finished_.pop_front();
  return next;
}

absl::Status PartCutter::TakeWrite(Source* source) {
  using enum PartRecord::Kind;
  WriteReader& reader = source->reader;
  const size_t part_bytes = options_.part_bytes;
  const Key& key = reader.key();
  if (key.size() > kStagedKeyBytesMax) {
    return absl::ResourceExhaustedError(absl::StrCat("a key has ", key.size(),
                                                     " bytes; the limit in a large transaction is ",
                                                     kStagedKeyBytesMax));
  }
  if (!large_) {
    const std::optional<absl::string_view> value = reader.ViewValue();
    if (!reader.valid()) return reader.status();
    if (!value) {
      AddToList({kDeletion, key});
    } else if (value->size() > part_bytes) {
      large_ = reader.ReadValue();
      pieces_ = 0;
      return reader.status();
    } else if (source->makes_files && storage::FitsInRowFile(key, *value) &&
               !HasPendingStamp(*value) && !MayBeInEarlierSource(key, source)) {
      AddToStretch({kRow, key, *value}, source);
      ExtendStretch(source);
    } else {
      AddToList({kRow, key, *value});
    }
    reader.Next();
  } else if (const size_t at = pieces_ * part_bytes; at < large_->size()) {
    AddToList({kPiece, key, absl::string_view(*large_).substr(at, part_bytes), pieces_++});
  } else {
    End(&list_);
    next_is_ordered_ = true;
    AddToList({kRowInPieces, key, {}, pieces_});
    large_.reset();
    reader.Next();
  }
  return absl::OkStatus();
}

bool PartCutter::MayBeInEarlierSource(const Key& key, Source* source) const {
  const RecycledMap<Key, Key>& ends = earlier_.ends();
  auto& next = source->next_earlier;
  if (!next || (*next != ends.end() && (*next)->second <= key)) {
    source->passed_earlier = true;
    next = ends.upper_bound(key);
    if (*next != ends.begin() && key < std::prev(*next)->second) --*next;
  }
  return *next != ends.end() && (*next)->first <= key;
}

// A file that reached across other rows would overlap the files and the journal of those.
void PartCutter::AddToStretch(const PartRecord& row, Source* source) {
  const std::vector<Key>& ends = source->order.ends;
  for (; source->next_end < ends.size() && absl::string_view(ends[source->next_end]) < row.key;
       ++source->next_end) {
    EndStretch();
  }
  if (std::exchange(source->passed_earlier, false) || !absl::StartsWith(row.key, index_)) {
    EndStretch();
  }
  if (const storage::RowCutter* const cutter = options_.files.cutter;
      stretch_.records.empty() && cutter != nullptr) {
    index_ = std::string(cutter->IndexOf(row.key));
  }
  stretch_.Add(row);
  if (stretch_.records.size() >= options_.file_bytes_max()) EndStretch();
}

void PartCutter::ExtendStretch(Source* source) {
  const std::optional<WriteRun::PlainRows> rows = source->reader.PlainRowsAhead();
  if (!rows || stretch_.records.empty() || rows->value_bytes_max > options_.part_bytes ||
      rows->records.size() > std::min(storage::kFileRowBytesMax, kStagedKeyBytesMax) ||
      stretch_.records.size() + rows->records.size() >= options_.file_bytes_max() ||
      !absl::StartsWith(rows->last_key, index_)) {
    return;
  }
  const std::vector<Key>& ends = source->order.ends;
  if (source->next_end < ends.size() && ends[source->next_end] < rows->last_key) return;
  const auto earlier = *source->next_earlier;
  if (earlier != earlier_.ends().end() && earlier->first <= rows->last_key) return;
  if (stretch_.records.size() >= options_.part_bytes) {
    stretch_.records.reserve(options_.file_bytes_max() + WriteRun::kSmallValueBytesMax);
  }
  stretch_.records.append(rows->records.data(), rows->records.size());
  stretch_.last_key = Key(rows->last_key);
  source->reader.SkipPlainRows();
}

void PartCutter::AddToList(const PartRecord& record) {
  list_.Add(record);
  if (list_.records.size() >= options_.part_bytes) End(&list_);
}

void PartCutter::EndStretch() {
  if (stretch_.records.size() >= options_.file_bytes_min) {
    stretch_.for_file = true;
    return End(&stretch_);
  }
  for (storage::Decoder rows(stretch_.records); !rows.at_end();) AddToList(TakePartRecord(&rows));
  stretch_.records.clear();
}

void PartCutter::End(PartRows* rows) {
  if (rows->records.empty()) return;
  rows->source = finished_sources_;
  rows->ordered = std::exchange(next_is_ordered_, false);
  finished_.push_back(std::exchange(*rows, {}));
}

absl::StatusOr<std::vector<PartRows>> PartCutter::CutAtShards(const PartRows& rows,
                                                              const ShardMap& map) const {
  std::vector<PartRows> pieces;
  std::optional<ShardLocation> shard;
  for (storage::Decoder decoder(rows.records); !decoder.at_end();) {
    const PartRecord record = TakePartRecord(&decoder);
    if (!shard || !shard->range.Contains(record.key)) {
      const Key key(record.key);
      shard = map.Find(key);
      if (!shard) return NoShard(PointRange(key));
      pieces.emplace_back();
    }
    pieces.back().Add(record);
  }
  for (PartRows& piece : pieces) {
    piece.source = rows.source;
    piece.for_file = rows.for_file && piece.records.size() >= options_.file_bytes_min;
  }
  pieces.front().ordered = rows.ordered;
  return pieces;
}

}  // namespace txn

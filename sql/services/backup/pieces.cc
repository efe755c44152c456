#include "sql/services/backup/pieces.h"

#include <algorithm>
#include <tuple>

#include "sql/engine/catalog/key_space.h"

namespace sql::backup {

std::vector<pb::Load> CutIntoPieces(const pb::Span& span, runtime::Timestamp at, size_t bytes) {
  std::vector<const pb::File*> files;
  for (const pb::File& file : span.files()) files.push_back(&file);
  // A job that goes on at another node must get the same pieces.
  std::ranges::sort(
      files, {}, [](const pb::File* file) { return std::tie(file->first_key(), file->sha256()); });
  pb::Load whole;
  whole.set_span(span.id());
  whole.set_at(at.nanoseconds());
  whole.set_start(TableRange(ObjectId(span.id())).start);
  whole.set_end(TableRange(ObjectId(span.id())).end);
  std::vector<pb::Load> pieces = {whole};
  size_t taken = 0;
  for (const pb::File* file : files) {
    if (taken >= bytes && file->first_key() > pieces.back().start()) {
      pb::Load next = whole;
      next.set_start(file->first_key());
      pieces.back().set_end(next.start());
      for (const pb::File& open : pieces.back().files()) {
        if (open.last_key() >= next.start()) *next.add_files() = open;
      }
      pieces.push_back(std::move(next));
      taken = 0;
    }
    *pieces.back().add_files() = *file;
    taken += file->plain_bytes();
  }
  return pieces;
}

void VersionMerge::Add(const RowVersion& version) {
  if (version.timestamp > at_ || !range_.Contains(version.key)) return;
  const size_t known = rows_.size();
  Newest& newest =
      rows_.try_emplace(rows_.end(), storage::Key(version.key), Newest{version.timestamp})->second;
  if (version.timestamp < newest.timestamp) return;
  if (rows_.size() > known) bytes_ += version.key.size() + sizeof(Newest);
  bytes_ -= newest.value.size();
  newest = {version.timestamp, !version.value, std::string(version.value.value_or(""))};
  bytes_ += newest.value.size();
  while (bytes_ > bytes_max_ && rows_.size() > 1) {
    const auto last = std::prev(rows_.end());
    bytes_ -= last->first.size() + sizeof(Newest) + last->second.value.size();
    range_.end = last->first;
    rows_.erase(last);
  }
}

std::vector<StoredRow> VersionMerge::TakeRows() {
  std::vector<StoredRow> rows;
  rows.reserve(rows_.size());
  for (auto& [key, newest] : std::exchange(rows_, {})) {
    if (!newest.deleted) rows.push_back({key, std::move(newest.value)});
  }
  return rows;
}

}  // namespace sql::backup

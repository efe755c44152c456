#include "storage/repair/mend.h"

#include <leveldb/iterator.h>

#include <algorithm>
#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/base/threshold.h"
#include "storage/store/database.h"
#include "storage/store/extents/merged_iterator.h"
#include "storage/store/extents/row_files.h"
#include "storage/store/stored_key.h"

namespace storage {
namespace {

// A mend ends early when it has passed this much that only the receiver has.
constexpr runtime::Threshold kOwnBytesOfMendMax{4 << 20, 64};

absl::Status CheckMendPage(const MendPage& page) {
  const KeyRange stored = StoredData(page.rows);
  const auto is_sound = [&stored](const auto& entry) {
    const auto& [key, sealed] = entry;
    return stored.Contains(key) && IsDataKey(key) && UnsealVersion(key, sealed).ok();
  };
  if (!page.rows.empty() && page.resume.empty() && std::ranges::all_of(page.entries, is_sound)) {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError("the rows from another replica are malformed");
}

// Walks the receiver's entries, and decides on those that the page lacks. Returns the end of the
// rows that it has passed. The caller must check the iterator's status.
absl::StatusOr<Key> ReviewOwnEntries(MergedIterator* it, const MendPage& page, ApplyBatch* batch) {
  const KeyRange stored = StoredData(page.rows);
  size_t bytes = 0;
  std::string previous;
  for (it->Seek(stored.start); it->Valid() && it->key().compare(stored.end) < 0; it->Next()) {
    std::string key = it->key().ToString();
    if (bytes > kOwnBytesOfMendMax && KeyNear(key) != KeyNear(previous)) return KeyNear(key);
    ASSIGN_OR_RETURN(const DataKeyParts parts, SplitDataKey(key));
    const bool is_open = parts.timestamp > page.settled;
    if (const auto theirs = page.entries.find(key); theirs != page.entries.end()) {
      // A large transaction can write a version twice, and either value may be the later one.
      if (is_open && it->value() != theirs->second) {
        return absl::UnavailableError("a transaction is still writing these rows");
      }
    } else {
      bytes += key.size() + it->value().size();
      // The files lose all of these keys.
      if (is_open && !it->in_leveldb()) batch->changes().Put(key, it->value());
      // The sender has collected this version. Its deletion may be what was lost here.
      if (!is_open && it->in_leveldb()) batch->changes().Delete(key);
    }
    previous = std::move(key);
  }
  return page.rows.end;
}

}  // namespace

absl::StatusOr<MendPage> ReadMendPage(View* view, const KeyRange& rows, const std::string& resume,
                                      size_t bytes_max) {
  RETURN_IF_ERROR(view->CheckIntact(rows));
  // TX-DROP: it shows the tombstones of deleted ranges, which the receiver may have forgotten.
  ASSIGN_OR_RETURN(leveldb::Iterator* const it, view->iterator(View::Caching::kLeave));
  MendPage page{.rows = rows, .horizon = view->horizon()};
  const KeyRange stored = StoredData(rows);
  size_t bytes = 0;
  for (it->Seek(std::max(resume, stored.start)); it->Valid() && it->key().compare(stored.end) < 0;
       it->Next()) {
    if (bytes >= bytes_max && !page.entries.empty()) {
      page.resume = it->key().ToString();
      break;
    }
    bytes += it->key().size() + it->value().size();
    page.entries.emplace_hint(page.entries.end(), it->key().ToString(), it->value().ToString());
  }
  RETURN_IF_ERROR(view->IteratorStatus());
  for (const auto& [key, sealed] : page.entries) {
    RETURN_IF_ERROR(view->database().Judge(Unseal(key, sealed)).status());
  }
  if (page.resume.empty()) return page;
  page.rows.end = KeyNear(page.resume);
  if (page.rows.end == rows.start) {
    page.rows.end = KeyAfter(rows.start);
  } else {
    page.entries.erase(page.entries.lower_bound(DataPrefix(page.rows.end)), page.entries.end());
    page.resume.clear();
  }
  return page;
}

absl::StatusOr<KeyRange> PrepareMend(View* view, const MendPage& page, ApplyBatch* batch) {
  RETURN_IF_ERROR(CheckMendPage(page));
  // A deletion that the sender has yet to apply must not have been collected here.
  if (view->horizon() > page.settled) {
    return absl::UnavailableError("the rows from another replica are older than the horizon");
  }
  ASSIGN_OR_RETURN(leveldb::Iterator* const leveldb, view->leveldb_iterator(View::Caching::kLeave));
  Database& database = view->database();
  MergedIterator it(leveldb, &view->extents(), &database.row_files().opener(),
                    BlockCaching::kLeave);
  absl::StatusOr<Key> end = ReviewOwnEntries(&it, page, batch);
  RETURN_IF_ERROR(database.Judge(it.file_status()));
  RETURN_IF_ERROR(view->IteratorStatus());
  RETURN_IF_ERROR(database.Judge(end.status()));
  KeyRange mended{page.rows.start, *std::move(end)};
  const std::string stored_end = StoredData(mended).end;
  for (const auto& [key, sealed] : page.entries) {
    if (key < stored_end) batch->changes().Put(key, sealed);
  }
  batch->file_edit().cuts.push_back({mended});
  // Reads below the sender's horizon would miss the versions that it has collected.
  if (page.horizon > view->horizon()) batch->SetHorizon(view->group(), page.horizon);
  return mended;
}

}  // namespace storage

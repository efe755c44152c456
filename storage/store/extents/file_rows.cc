#include "storage/store/extents/file_rows.h"

#include <leveldb/env.h>
#include <leveldb/iterator.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "runtime/base/status_macros.h"
#include "runtime/world/blocking.h"
#include "storage/files/row_file_builder.h"
#include "storage/files/row_file_iterator.h"
#include "storage/store/database.h"
#include "storage/store/extents/row_files.h"
#include "storage/store/stored_key.h"

namespace storage {
namespace {

class SharedBytesFile final : public leveldb::RandomAccessFile {
 public:
  explicit SharedBytesFile(std::shared_ptr<const std::string> bytes) : bytes_(std::move(bytes)) {}

  leveldb::Status Read(uint64_t offset, size_t size, leveldb::Slice* result,
                       char* /*scratch*/) const override {
    offset = std::min<uint64_t>(offset, bytes_->size());
    *result = {bytes_->data() + offset, std::min<uint64_t>(size, bytes_->size() - offset)};
    return leveldb::Status::OK();
  }

 private:
  const std::shared_ptr<const std::string> bytes_;
};

// Returns the files that may have a version of `key` within `span`, the newest first.
absl::InlinedVector<const StoredFile*, 8> FilesAround(const ExtentSet& extents,
                                                      absl::string_view key, TimeSpan span) {
  absl::InlinedVector<const StoredFile*, 8> files;
  for (const ExtentLayer& layer : extents.layers()) {
    const Extent* const extent = layer.At(key);
    if (extent == nullptr) continue;
    const StoredFile& file = *extent->file;
    if (span.Overlaps(file.oldest, file.newest)) files.push_back(&file);
  }
  std::ranges::sort(files, [](const StoredFile* a, const StoredFile* b) {
    return a->newest != b->newest ? a->newest > b->newest : a->number > b->number;
  });
  return files;
}

absl::Status PutCurrentRow(RowFileIterator* it, ApplyBatch* batch) {
  RETURN_IF_ERROR(it->status());
  ASSIGN_OR_RETURN(const absl::string_view value, it->value());
  batch->Put(it->key(), it->timestamp(), value);
  return absl::OkStatus();
}

absl::Status PutAllRows(const RowFile& file, ApplyBatch* batch) {
  RowFileIterator it(&file, BlockCaching::kLeave);
  for (it.SeekToFirst(); it.valid(); it.Next()) RETURN_IF_ERROR(PutCurrentRow(&it, batch));
  return it.status();
}

// The first and the last row are fences (fold.h). A history file needs none.
absl::Status PutEndRows(const RowFile& file, ApplyBatch* batch) {
  if (file.form().is_history()) return absl::OkStatus();
  RowFileIterator it(&file, BlockCaching::kLeave);
  it.SeekToFirst();
  RETURN_IF_ERROR(PutCurrentRow(&it, batch));
  it.SeekToLast();
  return PutCurrentRow(&it, batch);
}

bool HasWholeFile(const Extents& extents, const StoredFile& file) {
  return std::ranges::any_of(extents, [&file](const auto& extent) {
    const StoredFile& other = *extent->file;
    return extent->keys == file.keys && other.checksum == file.checksum &&
           other.bytes == file.bytes && other.adopted == file.adopted;
  });
}

absl::Status CopyRowsOfBlock(const RowBlock& block, RowSpan span, RowFileBuilder* builder) {
  std::string key_buffer;
  std::string value_buffer;
  for (size_t row = span.begin; row < span.end; ++row) {
    ASSIGN_OR_RETURN(const absl::string_view key, block.ReadKey(row, &key_buffer));
    ASSIGN_OR_RETURN(const absl::string_view value, block.ReadValue(row, &value_buffer));
    ASSIGN_OR_RETURN(const runtime::Timestamp timestamp, block.ReadTimestamp(row));
    RETURN_IF_ERROR(builder->Add(key, value, timestamp));
  }
  return absl::OkStatus();
}

}  // namespace

// --- Finding ---

absl::StatusOr<std::optional<FileRow>> FindNewestInFiles(View* view, absl::string_view key,
                                                         TimeSpan span) {
  std::optional<FileRow> newest;
  for (const StoredFile* const stored : FilesAround(view->extents(), key, span)) {
    if (stored->newest < span.oldest) break;
    if (stored->form.IsReplacedAt(span.newest)) continue;
    ASSIGN_OR_RETURN(const auto file, view->database().row_files().opener().Open(*stored));
    ASSIGN_OR_RETURN(std::optional<FileRow> row, file->Get(key, BlockCaching::kFill, span));
    if (!row) continue;
    newest = std::move(row);
    if (newest->timestamp == span.newest) break;
    span.oldest = newest->timestamp + runtime::Duration(1);
  }
  return newest;
}

absl::Status VisitFileVersions(View* view, absl::string_view key, runtime::Timestamp oldest,
                               runtime::Timestamp newest, BlockCaching caching,
                               absl::FunctionRef<void(runtime::Timestamp)> visit) {
  const TimeSpan span{oldest, newest};
  for (const StoredFile* const stored : FilesAround(view->extents(), key, span)) {
    ASSIGN_OR_RETURN(const auto file, view->database().row_files().opener().Open(*stored));
    ASSIGN_OR_RETURN(const auto timestamp, file->GetTimestamp(key, caching, span));
    if (timestamp) visit(*timestamp);
  }
  return absl::OkStatus();
}

absl::StatusOr<std::optional<std::vector<LooseVersion>>> ReadLooseVersions(leveldb::Iterator* it,
                                                                           absl::string_view end,
                                                                           size_t count_max) {
  std::vector<LooseVersion> found;
  size_t bytes = 0;
  for (; it->Valid(); it->Next()) {
    const absl::string_view stored_key(it->key().data(), it->key().size());
    if (stored_key >= end) break;
    const absl::string_view sealed(it->value().data(), it->value().size());
    bytes += stored_key.size() + sealed.size();
    if (found.size() == count_max || bytes > kLooseBytesMax) return std::nullopt;
    ASSIGN_OR_RETURN(const DataKeyParts parts, SplitDataKey(stored_key));
    ASSIGN_OR_RETURN(const StoredVersion stored, UnsealVersion(stored_key, sealed));
    const bool is_row = stored.kind == VersionKind::kRow;
    if (!is_row && stored.kind != VersionKind::kDeletion) return std::nullopt;
    ASSIGN_OR_RETURN(Key key, KeyOfDataPrefix(parts.prefix));
    found.push_back({std::move(key), {parts.timestamp, std::nullopt}});
    if (is_row) found.back().version.value.emplace(stored.row);
  }
  return found;
}

// --- Placing ---

absl::StatusOr<UnplacedFile> OpenUnplaced(std::string bytes, runtime::Timestamp adopted) {
  auto shared = std::make_shared<const std::string>(std::move(bytes));
  ASSIGN_OR_RETURN(std::shared_ptr<const RowFile> reader,
                   RowFile::Open(std::make_shared<SharedBytesFile>(shared), shared->size(),
                                 {.adopted = adopted}));
  return UnplacedFile{std::move(shared), std::move(reader), adopted};
}

absl::Status PlaceFiles(Database* database, ApplyBatch* batch) {
  const RowFileOptions& options = database->file_options();
  const std::shared_ptr<const ExtentSet> stored = database->row_files().current().extents;
  std::vector<UnplacedFile> kept;
  Extents kept_extents;
  for (UnplacedFile& file : batch->TakeUnplaced()) {
    const auto described = std::make_shared<StoredFile>(DescribeFile(*file.reader, file.adopted));
    const KeyRange& keys = described->keys;
    Extents others = stored ? stored->Overlapping(keys) : Extents();
    // A cut in the same batch may remove the file that the store has, and so may a mend.
    const bool stays = batch->file_edit().cuts.empty() && database->damage().current() == nullptr;
    if (stays && HasWholeFile(others, *described)) continue;
    others.insert(others.end(), kept_extents.begin(), kept_extents.end());
    if (database->in_memory() ||
        ExtentSet(std::move(others)).OverlapIn(keys) >= options.overlap_max) {
      RETURN_IF_ERROR(PutAllRows(*file.reader, batch));
      continue;
    }
    RETURN_IF_ERROR(PutEndRows(*file.reader, batch));
    kept_extents.push_back(std::make_shared<Extent>(described, keys));
    kept.push_back(std::move(file));
  }
  ASSIGN_OR_RETURN(const auto written, database->row_files().Write(kept));
  batch->file_edit().added.insert(batch->file_edit().added.end(), written.begin(), written.end());
  return absl::OkStatus();
}

// --- Copying ---

absl::StatusOr<std::string> CopyFileRows(const RowFile& file, const RowFileOptions& options,
                                         size_t bytes_max, KeyRange* keys, bool keeps_history) {
  RowFileBuilder builder({.cutter = options.cutter, .block_rows = options.block_rows},
                         keeps_history ? file.form() : FileForm{file.form().format});
  const std::vector<BlockEntry>& blocks = file.blocks();
  size_t next = file.FindBlock(keys->start);
  const auto has_more = [&] { return next < blocks.size() && blocks[next].first_key < keys->end; };
  for (; has_more() && (builder.empty() || builder.bytes() < bytes_max); ++next) {
    runtime::GiveWay();
    if (LiesWithin(blocks[next], *keys)) {
      RETURN_IF_ERROR(builder.AddBlock(file, next));
    } else {
      ASSIGN_OR_RETURN(const auto block, file.ReadBlock(next, BlockCaching::kLeave));
      ASSIGN_OR_RETURN(const RowSpan span, RowsWithin(*block, blocks[next], *keys));
      RETURN_IF_ERROR(CopyRowsOfBlock(*block, span, &builder));
    }
  }
  keys->start = has_more() ? Key(blocks[next].first_key) : keys->end;
  return builder.empty() ? std::string() : builder.Finish();
}

}  // namespace storage

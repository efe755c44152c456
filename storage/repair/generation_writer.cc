#include "storage/repair/generation_writer.h"

#include <leveldb/iterator.h>

#include "runtime/base/status_macros.h"
#include "storage/store/extents/file_rows.h"
#include "storage/store/stored_groups.h"

namespace storage {

absl::StatusOr<GenerationWriter> GenerationWriter::Open(leveldb::Env* files,
                                                        const std::string& generation,
                                                        const StoreOptions& options) {
  constexpr size_t kBatchesPerBuffer = 16;
  ASSIGN_OR_RETURN(std::shared_ptr<Database> database,
                   Database::Open(files, {.directory = generation,
                                          .write_buffer_bytes = options.write_buffer_bytes,
                                          .files = options.files}));
  return GenerationWriter(std::move(database), options.write_buffer_bytes / kBatchesPerBuffer);
}

absl::StatusOr<std::vector<StoredGroup>> GenerationWriter::Groups() const {
  return ReadGroups(database_);
}

absl::Status GenerationWriter::DeleteRange(const KeyRange& stored) {
  if (const std::optional<KeyRange> rows = RowsOfStored(stored)) {
    batch_.file_edit().cuts.push_back({*rows});
  }
  RETURN_IF_ERROR(Flush());
  ASSIGN_OR_RETURN(View view,
                   Database::NewView(database_, GroupId(), Database::Installing::kAllowed));
  ASSIGN_OR_RETURN(leveldb::Iterator* const it, view.leveldb_iterator(View::Caching::kLeave));
  for (it->Seek(stored.start); it->Valid() && it->key().compare(stored.end) < 0; it->Next()) {
    batch_.changes().Delete(it->key());
    if (batch_.bytes() >= batch_bytes_) RETURN_IF_ERROR(Flush());
  }
  return view.IteratorStatus();
}

absl::Status GenerationWriter::Copy(Salvage* from, const KeyRange& stored) {
  RETURN_IF_ERROR(from->ForEachFile(stored, database_->file_options(), [this](std::string file) {
    const absl::Status adopted = batch_.AdoptFile(std::move(file), kNoTimestamp);
    return adopted.ok() ? Flush() : adopted;
  }));
  return from->ForEachInTables(stored, [this](const std::string& key, absl::string_view value) {
    Put(key, value);
    return batch_.bytes() < batch_bytes_ ? absl::OkStatus() : Flush();
  });
}

absl::Status GenerationWriter::Flush() {
  ApplyBatch batch = std::exchange(batch_, ApplyBatch(StoreEpoch()));
  RETURN_IF_ERROR(PlaceFiles(database_.get(), &batch));
  return database_->Write(&batch);
}

absl::Status GenerationWriter::Finish(const Damage& damage) {
  database_->RecordDamage(damage, &batch_);
  RETURN_IF_ERROR(Flush());
  return database_->Sync(database_->TakeUnsynced());
}

}  // namespace storage

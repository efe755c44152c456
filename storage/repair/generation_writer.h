// GenerationWriter: writes stored keys into a generation that no Store has open.
//
// A crash leaves a prefix of the writes. It blocks on the disk and is used by one thread.
#ifndef STORAGE_REPAIR_GENERATION_WRITER_H_
#define STORAGE_REPAIR_GENERATION_WRITER_H_

#include <cstddef>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "storage/repair/salvage.h"
#include "storage/store/apply_batch.h"
#include "storage/store/database.h"
#include "storage/store/store.h"

namespace storage {

class GenerationWriter {
 public:
  // Makes the generation if it does not exist. `files` outlives the writer.
  static absl::StatusOr<GenerationWriter> Open(leveldb::Env* files, const std::string& generation,
                                               const StoreOptions& options);

  // What the generation held when it was opened, as long as nothing has been written.
  absl::StatusOr<std::vector<StoredGroup>> Groups() const;
  Damage recorded_damage() const { return database_->RecordedDamage(); }

  // Changes that no Copy() or DeleteRange() separates are written atomically.
  void Put(const std::string& key, absl::string_view value) { batch_.PutStored(key, value); }
  void Delete(const std::string& key) { batch_.changes().Delete(key); }
  absl::Status Copy(Salvage* from, const KeyRange& stored);
  absl::Status DeleteRange(const KeyRange& stored);
  // Replaces the store's list of damaged ranges, and makes everything durable.
  absl::Status Finish(const Damage& damage);

 private:
  GenerationWriter(std::shared_ptr<Database> database, size_t batch_bytes)
      : database_(std::move(database)), batch_bytes_(batch_bytes) {}
  absl::Status Flush();

  std::shared_ptr<Database> database_;
  size_t batch_bytes_;
  ApplyBatch batch_{StoreEpoch()};
};

}  // namespace storage

#endif  // STORAGE_REPAIR_GENERATION_WRITER_H_

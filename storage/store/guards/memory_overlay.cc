#include "storage/store/guards/memory_overlay.h"

#include <leveldb/helpers/memenv.h>

#include <atomic>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

namespace storage {
namespace {

// Enough for the write buffers and a compaction of level 0.
constexpr uint64_t kOverlayBytesMax = 256 << 20;

class OverlayFile final : public leveldb::WritableFile {
 public:
  // `yield_to` is null unless the file is a write-ahead log.
  OverlayFile(leveldb::WritableFile* file, std::atomic<uint64_t>* used, leveldb::Env* yield_to)
      : file_(file), used_(*used), yield_to_(yield_to) {}

  leveldb::Status Append(const leveldb::Slice& data) override {
    if (used_ + data.size() > kOverlayBytesMax) {
      return leveldb::Status::IOError("no space left for changes in memory");
    }
    used_ += data.size();
    return file_->Append(data);
  }
  // In the simulator compactions have no thread, and run when a writer sleeps.
  leveldb::Status Flush() override {
    if (yield_to_ != nullptr) yield_to_->SleepForMicroseconds(0);
    return file_->Flush();
  }
  leveldb::Status Sync() override { return file_->Sync(); }
  leveldb::Status Close() override { return file_->Close(); }

 private:
  const std::unique_ptr<leveldb::WritableFile> file_;
  std::atomic<uint64_t>& used_;
  leveldb::Env* const yield_to_;
};

// Supports only LevelDB's usage, which renames or appends to files created in the overlay.
class MemoryOverlay final : public leveldb::EnvWrapper {
 public:
  using Status = leveldb::Status;

  explicit MemoryOverlay(leveldb::Env* disk)
      : EnvWrapper(disk), made_(leveldb::NewMemEnv(disk)), removed_(leveldb::NewMemEnv(disk)) {}

  Status NewSequentialFile(const std::string& path, leveldb::SequentialFile** file) override {
    return HomeOf(path).NewSequentialFile(path, file);
  }
  Status NewRandomAccessFile(const std::string& path, leveldb::RandomAccessFile** file) override {
    return HomeOf(path).NewRandomAccessFile(path, file);
  }
  bool FileExists(const std::string& path) override { return HomeOf(path).FileExists(path); }
  Status GetFileSize(const std::string& path, uint64_t* size) override {
    return HomeOf(path).GetFileSize(path, size);
  }
  Status GetChildren(const std::string& directory, std::vector<std::string>* names) override {
    std::vector<std::string> on_disk;
    made_->GetChildren(directory, names);
    const Status status = target()->GetChildren(directory, &on_disk);
    for (const std::string& name : on_disk) {
      if (&HomeOf(absl::StrCat(directory, "/", name)) == target()) names->push_back(name);
    }
    return status;
  }

  Status NewWritableFile(const std::string& path, leveldb::WritableFile** file) override {
    return Counted(made_->NewWritableFile(path, file), path, file);
  }
  Status NewAppendableFile(const std::string& path, leveldb::WritableFile** file) override {
    return Counted(made_->NewAppendableFile(path, file), path, file);
  }
  Status RenameFile(const std::string& from, const std::string& to) override {
    return made_->RenameFile(from, to);
  }
  Status RemoveFile(const std::string& path) override {
    uint64_t size = 0;
    if (made_->GetFileSize(path, &size).ok() && made_->RemoveFile(path).ok()) used_ -= size;
    return leveldb::WriteStringToFile(removed_.get(), "", path);
  }
  Status NewLogger(const std::string& path, leveldb::Logger** logger) override {
    return made_->NewLogger(path, logger);
  }

 private:
  leveldb::Env& HomeOf(const std::string& path) {
    return made_->FileExists(path) || removed_->FileExists(path) ? *made_ : *target();
  }
  Status Counted(const Status& opened, const std::string& path, leveldb::WritableFile** file) {
    leveldb::Env* const yield_to = absl::EndsWith(path, ".log") ? target() : nullptr;
    if (opened.ok()) *file = new OverlayFile(*file, &used_, yield_to);
    return opened;
  }

  const std::unique_ptr<leveldb::Env> made_;
  const std::unique_ptr<leveldb::Env> removed_;  // An empty marker for each removed file.
  std::atomic<uint64_t> used_{0};
};

}  // namespace

std::unique_ptr<leveldb::Env> NewMemoryOverlay(leveldb::Env* disk) {
  return std::make_unique<MemoryOverlay>(disk);
}

}  // namespace storage

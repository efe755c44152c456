#include "storage/store/guards/manifest_twins.h"

#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"

namespace storage {
namespace {

class TwinnedFile final : public leveldb::WritableFile {
 public:
  TwinnedFile(std::unique_ptr<WritableFile> manifest, std::unique_ptr<WritableFile> twin)
      : manifest_(std::move(manifest)), twin_(std::move(twin)) {}

  leveldb::Status Append(const leveldb::Slice& data) override {
    unsynced_.append(data.data(), data.size());
    return manifest_->Append(data);
  }
  leveldb::Status Flush() override { return manifest_->Flush(); }
  // Syncing the MANIFEST also syncs the directory, and with it the name of the twin.
  leveldb::Status Sync() override {
    leveldb::Status status = manifest_->Sync();
    if (status.ok()) status = twin_->Append(std::exchange(unsynced_, {}));
    return status.ok() ? twin_->Sync() : status;
  }
  leveldb::Status Close() override {
    const leveldb::Status status = manifest_->Close();
    return status.ok() ? twin_->Close() : status;
  }

 private:
  const std::unique_ptr<WritableFile> manifest_;
  const std::unique_ptr<WritableFile> twin_;
  std::string unsynced_;
};

}  // namespace

std::optional<std::string> TwinOfManifest(const std::string& path) {
  const size_t name = path.rfind('/') + 1;
  absl::string_view number = absl::string_view(path).substr(name);
  if (!absl::ConsumePrefix(&number, kManifestPrefix)) return std::nullopt;
  return absl::StrCat(path.substr(0, name), kTwinPrefix, number);
}

leveldb::Status ManifestTwins::NewWritableFile(const std::string& path,
                                               leveldb::WritableFile** file) {
  const std::optional<std::string> twin_path = TwinOfManifest(path);
  if (!twin_path) return target()->NewWritableFile(path, file);
  leveldb::Status status = target()->NewWritableFile(path, file);
  if (!status.ok()) return status;
  std::unique_ptr<leveldb::WritableFile> manifest(std::exchange(*file, nullptr));
  status = target()->NewWritableFile(*twin_path, file);
  if (!status.ok()) return status;
  *file = new TwinnedFile(std::move(manifest), std::unique_ptr<leveldb::WritableFile>(*file));
  return status;
}

leveldb::Status ManifestTwins::RemoveFile(const std::string& path) {
  // The result is ignored, because a MANIFEST of an older release has no twin.
  if (const std::optional<std::string> twin = TwinOfManifest(path)) target()->RemoveFile(*twin);
  return target()->RemoveFile(path);
}

}  // namespace storage

#include "runtime/real/objects/object_stores.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "runtime/base/status_macros.h"
#include "runtime/real/file_descriptor.h"
#include "runtime/world/object_store.h"

namespace real {
namespace {

class DirectoryStore final : public runtime::ObjectStore {
 public:
  explicit DirectoryStore(std::filesystem::path root) : root_(std::move(root)) {}

  absl::Status Put(const std::string& name, absl::string_view bytes) override {
    const std::filesystem::path path = root_ / name;
    RETURN_IF_ERROR(MakeFolder(path.parent_path()));
    std::string draft = path.string() + ".XXXXXX";
    const FileDescriptor file(mkostemp(draft.data(), O_CLOEXEC));
    if (!file.open()) return ErrorOf(errno);
    absl::Status written = WriteAndSync(file, bytes);
    if (written.ok() && rename(draft.c_str(), path.c_str()) != 0) written = ErrorOf(errno);
    if (written.ok()) return SyncFolder(path.parent_path());
    unlink(draft.c_str());
    return written;
  }

  absl::StatusOr<std::string> Get(const std::string& name) override {
    const FileDescriptor file(open((root_ / name).c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
    struct stat facts = {};
    if (!file.open() || fstat(file.number(), &facts) != 0) return ErrorOf(errno);
    if (static_cast<size_t>(facts.st_size) > kObjectBytesMax) return ErrorOf(EFBIG);
    std::string bytes(static_cast<size_t>(facts.st_size), '\0');
    for (size_t done = 0; done < bytes.size();) {
      const ssize_t got = read(file.number(), bytes.data() + done, bytes.size() - done);
      if (got < 0 && errno != EINTR) return ErrorOf(errno);
      if (got == 0) bytes.resize(done);
      if (got > 0) done += static_cast<size_t>(got);
    }
    return bytes;
  }

  absl::Status Delete(const std::string& name) override {
    const std::filesystem::path path = root_ / name;
    if (unlink(path.c_str()) != 0) return errno == ENOENT ? absl::OkStatus() : ErrorOf(errno);
    return SyncFolder(rmdir(path.parent_path().c_str()) == 0 ? root_ : path.parent_path());
  }

  absl::StatusOr<std::vector<runtime::ListedFile>> ListFiles(const std::string& folder) override {
    std::vector<runtime::ListedFile> files;
    std::error_code error;
    for (std::filesystem::directory_iterator entry(root_ / folder, error);
         !error && entry != std::filesystem::directory_iterator(); entry.increment(error)) {
      files.push_back(Describe(entry->path()));
    }
    if (error && error.value() != ENOENT) return ErrorOf(error.value());
    return files;
  }

 private:
  // No program can set back the time of a file's last status change. The stamp leaves out the
  // device and the inode, which may differ between the nodes that mount the directory.
  static runtime::ListedFile Describe(const std::filesystem::path& path) {
    struct stat facts = {};
    if (stat(path.c_str(), &facts) != 0) return {path.filename()};
    return {path.filename(), static_cast<uint64_t>(facts.st_size),
            absl::StrCat(facts.st_mtim.tv_sec, ".", facts.st_mtim.tv_nsec, " ",
                         facts.st_ctim.tv_sec, ".", facts.st_ctim.tv_nsec)};
  }

  static absl::Status ErrorOf(int number) {
    const std::string text = std::generic_category().message(number);
    if (number == ENOENT) return absl::NotFoundError(text);
    // A network file system gives most of these while its server is away.
    const bool passes = number == EIO || number == ESTALE || number == EMFILE || number == ENFILE ||
                        number == EAGAIN || number == ETIMEDOUT || number == ENOTCONN ||
                        number == EHOSTDOWN || number == EHOSTUNREACH || number == ECONNABORTED;
    return passes ? absl::UnavailableError(text) : absl::FailedPreconditionError(text);
  }

  static absl::Status WriteAndSync(const FileDescriptor& file, absl::string_view bytes) {
    while (!bytes.empty()) {
      const ssize_t taken = write(file.number(), bytes.data(), bytes.size());
      if (taken < 0 && errno != EINTR) return ErrorOf(errno);
      if (taken > 0) bytes.remove_prefix(static_cast<size_t>(taken));
    }
    return fsync(file.number()) == 0 ? absl::OkStatus() : ErrorOf(errno);
  }

  static absl::Status SyncFolder(const std::filesystem::path& path) {
    const FileDescriptor folder(open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    return folder.open() && fsync(folder.number()) == 0 ? absl::OkStatus() : ErrorOf(errno);
  }

  static absl::Status MakeFolder(const std::filesystem::path& path) {
    if (access(path.c_str(), F_OK) == 0) return absl::OkStatus();
    RETURN_IF_ERROR(MakeFolder(path.parent_path()));
    if (mkdir(path.c_str(), 0700) != 0 && errno != EEXIST) return ErrorOf(errno);
    return SyncFolder(path.parent_path());
  }

  const std::filesystem::path root_;
};

}  // namespace

absl::StatusOr<std::shared_ptr<runtime::ObjectStore>> OpenObjectStore(
    const runtime::ObjectStoreAddress& address) {
  constexpr size_t kUrlBytesMax = 2000;
  if (address.url.size() > kUrlBytesMax)
    return absl::InvalidArgumentError("the name of the place is too long");
  if (address.url.starts_with("s3://")) return OpenBucket(address);
  if (address.url.starts_with('/')) return std::make_shared<DirectoryStore>(address.url);
  return absl::InvalidArgumentError("the place must be an absolute path or s3://bucket/path");
}

}  // namespace real

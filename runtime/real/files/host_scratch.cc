#include "runtime/real/files/host_scratch.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/real/file_descriptor.h"

namespace real {

namespace {

constexpr char kScratchPrefix[] = "isochron-scratch-";

absl::Status ScratchError(int number) {
  const std::string message = std::generic_category().message(number);
  if (number == ENOSPC || number == EDQUOT || number == EFBIG) {
    return absl::ResourceExhaustedError(message);
  }
  return absl::UnknownError(message);
}

class HostScratchFile final : public runtime::ScratchFile {
 public:
  HostScratchFile(FileDescriptor file, std::atomic<size_t>* open_files)
      : file_(std::move(file)), open_files_(*open_files) {}
  ~HostScratchFile() override { --open_files_; }

  absl::Status Write(uint64_t offset, absl::string_view bytes) override {
    RETURN_IF_ERROR(CheckRoom(offset + bytes.size()));
    while (!bytes.empty()) {
      const ssize_t count =
          pwrite(file_.number(), bytes.data(), bytes.size(), static_cast<off_t>(offset));
      if (count < 0 && errno == EINTR) continue;
      if (count < 0) return ScratchError(errno);
      bytes.remove_prefix(count);
      offset += count;
    }
    return absl::OkStatus();
  }

  absl::Status Read(uint64_t offset, absl::Span<char> bytes) override {
    while (!bytes.empty()) {
      const ssize_t count =
          pread(file_.number(), bytes.data(), bytes.size(), static_cast<off_t>(offset));
      if (count < 0 && errno == EINTR) continue;
      if (count <= 0) return ScratchError(count < 0 ? errno : EIO);
      bytes.remove_prefix(count);
      offset += count;
    }
    return absl::OkStatus();
  }

 private:
  // Keeps a quarter of the disk free, but no more than 512 MiB. Checks after each MiB of growth.
  absl::Status CheckRoom(uint64_t size) {
    if (size <= allowed_size_) return absl::OkStatus();
    struct statvfs disk = {};
    if (fstatvfs(file_.number(), &disk) != 0) return ScratchError(errno);
    const uint64_t reserve = std::min<uint64_t>(disk.f_blocks * disk.f_frsize / 4, 512 << 20);
    if (disk.f_bavail * disk.f_frsize < reserve) return ScratchError(ENOSPC);
    allowed_size_ = size + (1 << 20);
    return absl::OkStatus();
  }

  const FileDescriptor file_;
  std::atomic<size_t>& open_files_;
  uint64_t allowed_size_ = 0;
};

}  // namespace

HostScratch::HostScratch(std::string directory, size_t files_max)
    : directory_(std::move(directory)), files_max_(files_max) {
  std::error_code error;
  for (std::filesystem::directory_iterator entry(directory_, error), end; !error && entry != end;
       entry.increment(error)) {
    if (entry->path().filename().string().starts_with(kScratchPrefix))
      unlink(entry->path().c_str());
  }
}

absl::StatusOr<std::unique_ptr<runtime::ScratchFile>> HostScratch::Create() {
  if (mkdir(directory_.c_str(), 0700) != 0 && errno != EEXIST) return ScratchError(errno);
  std::string path = absl::StrCat(directory_, "/", kScratchPrefix, "XXXXXX");
  FileDescriptor descriptor(mkostemp(path.data(), O_CLOEXEC));
  if (!descriptor.open()) return ScratchError(errno);
  unlink(path.c_str());
  auto file = std::make_unique<HostScratchFile>(std::move(descriptor), &open_files_);
  if (++open_files_ > files_max_) {
    return absl::UnavailableError(absl::StrCat(files_max_, " temporary files are open already"));
  }
  return file;
}

}  // namespace real

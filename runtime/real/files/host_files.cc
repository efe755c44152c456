#include "runtime/real/files/host_files.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/resource.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <memory>
#include <thread>
#include <utility>

#include "absl/strings/match.h"
#include "runtime/real/file_descriptor.h"
#include "runtime/real/files/segment_file.h"

namespace real {
namespace {

// The errors of a lookup that are about the path, and not about the disk or the kernel.
constexpr std::array kNoSuchPath = {ENOENT, ENOTDIR, EACCES, ELOOP, ENAMETOOLONG};

// A table that a compaction writes, or a row file. It gives way to more urgent work.
class TableFile final : public leveldb::WritableFile {
 public:
  explicit TableFile(std::unique_ptr<leveldb::WritableFile> file) : file_(std::move(file)) {}

  // Syncs in small steps. One large sync at the end would delay concurrent log syncs.
  leveldb::Status Append(const leveldb::Slice& data) override {
    const leveldb::Status status = file_->Append(data);
    unsynced_ += data.size();
    return status.ok() && unsynced_ >= kStepBytes ? Sync() : status;
  }
  // LevelDB calls this after each block. Yield, or an event loop or log writer could wait
  // milliseconds for the next time slice. No flush is needed, as only complete tables are read.
  leveldb::Status Flush() override {
    std::this_thread::yield();
    return leveldb::Status::OK();
  }
  leveldb::Status Sync() override {
    unsynced_ = 0;
    return file_->Sync();
  }
  leveldb::Status Close() override { return file_->Close(); }

 private:
  static constexpr size_t kStepBytes = 1 << 20;

  const std::unique_ptr<leveldb::WritableFile> file_;
  size_t unsynced_ = 0;
};

leveldb::Status ReadFailure(const std::string& path, int error) {
  if (error == ENOENT) return leveldb::Status::NotFound(path, strerror(error));
  return leveldb::Status::IOError(path, strerror(error));
}

FileDescriptor OpenToRead(const std::string& path) {
  return FileDescriptor(open(path.c_str(), O_RDONLY | O_CLOEXEC));
}

// Tables keep at most a fifth of the process's descriptors. The others are opened for each read.
class TableReader final : public leveldb::RandomAccessFile {
 public:
  TableReader(std::string path, FileDescriptor file) : path_(std::move(path)) {
    rlimit limit{};
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0 || Kept() >= limit.rlim_cur / 5) return;
    ++Kept();
    file_ = std::move(file);
  }
  ~TableReader() override {
    if (file_.open()) --Kept();
  }

  leveldb::Status Read(uint64_t offset, size_t size, leveldb::Slice* result,
                       char* scratch) const override {
    *result = {};
    const FileDescriptor borrowed = file_.open() ? FileDescriptor() : OpenToRead(path_);
    const FileDescriptor& file = file_.open() ? file_ : borrowed;
    if (!file.open()) return ReadFailure(path_, errno);
    for (size_t done = 0; done < size;) {
      const ssize_t more =
          pread(file.number(), scratch + done, size - done, static_cast<off_t>(offset + done));
      if (more < 0 && errno == EINTR) continue;
      if (more < 0) return ReadFailure(path_, errno);
      if (more == 0) return leveldb::Status::Corruption(path_, "the file is too short");
      done += static_cast<size_t>(more);
    }
    *result = {scratch, size};
    return leveldb::Status::OK();
  }

 private:
  static std::atomic<rlim_t>& Kept() {
    static std::atomic<rlim_t> kept{0};
    return kept;
  }

  const std::string path_;
  FileDescriptor file_;
};

class SpareFile final : public leveldb::WritableFile {
 public:
  SpareFile(FileDescriptor file, std::string path)
      : file_(std::move(file)), path_(std::move(path)) {}

  leveldb::Status Append(const leveldb::Slice& data) override {
    const off_t end = lseek(file_.number(), 0, SEEK_END);
    const int error =
        end < 0 ? errno : posix_fallocate(file_.number(), end, static_cast<off_t>(data.size()));
    return error == 0 ? leveldb::Status::OK() : leveldb::Status::IOError(path_, strerror(error));
  }
  leveldb::Status Flush() override { return leveldb::Status::OK(); }
  leveldb::Status Sync() override { return leveldb::Status::OK(); }
  leveldb::Status Close() override { return leveldb::Status::OK(); }

 private:
  const FileDescriptor file_;
  const std::string path_;
};

leveldb::Status AllocateReserve(const std::string& path) {
  constexpr uint64_t kReserveBytes = 32 << 20;
  const FileDescriptor file(open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644));
  struct statvfs disk = {};
  if (!file.open() || fstatvfs(file.number(), &disk) != 0) {
    return leveldb::Status::IOError(path, strerror(errno));
  }
  const uint64_t size = std::min<uint64_t>(kReserveBytes, disk.f_blocks * disk.f_frsize / 8);
  if (size == 0) return leveldb::Status::OK();  // The file system reports no size.
  const bool has_room = disk.f_bavail * disk.f_frsize >= 2 * size;
  const int error = has_room ? posix_fallocate(file.number(), 0, static_cast<off_t>(size)) : ENOSPC;
  if (error == 0) return leveldb::Status::OK();
  unlink(path.c_str());
  return leveldb::Status::IOError(path, strerror(error));
}

}  // namespace

bool HostFiles::FileExists(const std::string& path) {
  if (access(path.c_str(), F_OK) == 0) return true;
  const int error = errno;
  return std::ranges::count(kNoSuchPath, error) == 0;
}

leveldb::Status HostFiles::GetChildren(const std::string& directory,
                                       std::vector<std::string>* names) {
  names->clear();
  DIR* const listing = opendir(directory.c_str());
  if (listing == nullptr) return ReadFailure(directory, errno);
  while (true) {
    errno = 0;
    // NOLINTNEXTLINE(concurrency-mt-unsafe): no other thread has this listing.
    const dirent* const entry = readdir(listing);
    if (entry == nullptr) break;
    names->emplace_back(entry->d_name);
  }
  const int error = errno;
  closedir(listing);
  if (error == 0) return leveldb::Status::OK();
  names->clear();
  return ReadFailure(directory, error);
}

leveldb::Status HostFiles::NewRandomAccessFile(const std::string& path,
                                               leveldb::RandomAccessFile** file) {
  *file = nullptr;
  FileDescriptor opened = OpenToRead(path);
  if (!opened.open()) return ReadFailure(path, errno);
  *file = new TableReader(path, std::move(opened));
  return leveldb::Status::OK();
}

leveldb::Status HostFiles::NewWritableFile(const std::string& path, leveldb::WritableFile** file) {
  if (absl::EndsWith(path, ".segment")) return SegmentFile::Make(path, file);
  if (absl::EndsWith(path, ".reserve")) {
    *file = nullptr;
    const leveldb::Status allocated = AllocateReserve(path);
    return allocated.ok() ? target()->NewAppendableFile(path, file) : allocated;
  }
  leveldb::Status status = target()->NewWritableFile(path, file);
  if (status.ok() && (absl::EndsWith(path, ".ldb") || absl::EndsWith(path, ".rows"))) {
    *file = new TableFile(std::unique_ptr<leveldb::WritableFile>(*file));
  }
  return status;
}

leveldb::Status HostFiles::NewAppendableFile(const std::string& path,
                                             leveldb::WritableFile** file) {
  if (!absl::EndsWith(path, ".spare")) return target()->NewAppendableFile(path, file);
  *file = nullptr;
  FileDescriptor opened(open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0644));
  if (!opened.open()) return leveldb::Status::IOError(path, strerror(errno));
  *file = new SpareFile(std::move(opened), path);
  return leveldb::Status::OK();
}

}  // namespace real

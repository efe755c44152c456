#include "runtime/real/files/segment_file.h"

#include <fcntl.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <memory>
#include <utility>

namespace real {
namespace {

// Only writes below this size add zeros ahead. For larger writes the journal commit is a minor
// cost, and the zeros would double the I/O.
constexpr size_t kSmall = 64 << 10;
// The buffer is written out when it reaches this size.
constexpr size_t kBuffer = 1 << 20;

FileDescriptor Open(const std::string& path, int flags) {
  return FileDescriptor(open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | flags, 0644));
}

// Like pwritev2(). Where a system such as qemu lacks RWF_DSYNC, it writes and then syncs.
ssize_t WriteAt(int file, const iovec& bytes, off_t offset, int flags) {
  ssize_t written = pwritev2(file, &bytes, 1, offset, flags);
  if (written >= 0 || errno != EOPNOTSUPP || flags != RWF_DSYNC) return written;
  written = pwritev(file, &bytes, 1, offset);
  return written >= 0 && fdatasync(file) == 0 ? written : -1;
}

}  // namespace

leveldb::Status SegmentFile::Make(const std::string& path, leveldb::WritableFile** file) {
  *file = nullptr;
  FileDescriptor opened = Open(path, O_DIRECT);
  if (!opened.open() && errno == EINVAL) opened = Open(path, 0);
  if (!opened.open()) return leveldb::Status::IOError(path, strerror(errno));
  *file = new SegmentFile(std::move(opened), path);
  return leveldb::Status::OK();
}

leveldb::Status SegmentFile::Failed(const char* what) const {
  return leveldb::Status::IOError(path_ + ": " + what, strerror(errno));
}

char* SegmentFile::MakeRoom(size_t bytes) {
  if (buffer_.size() < bytes) buffer_.resize(bytes);
  return buffer_.data() + size_;
}

leveldb::Status SegmentFile::Append(const leveldb::Slice& data) {
  std::copy_n(data.data(), data.size(), MakeRoom(size_ + data.size()));
  size_ += data.size();
  return size_ < kBuffer ? leveldb::Status::OK() : Flush();
}

leveldb::Status SegmentFile::Flush() {
  if (size_ == written_) return leveldb::Status::OK();
  unsynced_ = true;
  return Write(0, 0);
}

leveldb::Status SegmentFile::Write(size_t zeros, int flags) {
  const size_t padded = (size_ + zeros + kPageBytes - 1) / kPageBytes * kPageBytes;
  std::fill_n(MakeRoom(padded), padded - size_, '\0');
  for (size_t done = 0; done < padded;) {
    const iovec rest = {buffer_.data() + done, padded - done};
    const ssize_t more = WriteAt(file_.number(), rest, static_cast<off_t>(begin_ + done), flags);
    if (more < 0 && errno == EINTR) continue;
    // A write of less than a page means that the disk is full.
    if (more >= 0 && more < static_cast<ssize_t>(kPageBytes)) errno = ENOSPC;
    if (more < static_cast<ssize_t>(kPageBytes)) {
      size_ = written_;  // Drop the failed data, so that no later write includes it.
      return Failed("write");
    }
    done += static_cast<size_t>(more) / kPageBytes * kPageBytes;
  }
  length_ = std::max(length_, begin_ + padded);
  written_ = size_ % kPageBytes;
  const size_t whole = size_ - written_;
  std::copy_n(buffer_.data() + whole, written_, buffer_.data());
  size_ = written_;
  begin_ += whole;
  return leveldb::Status::OK();
}

leveldb::Status SegmentFile::Sync() {
  const size_t added = size_ - written_;
  const bool in_place = begin_ + size_ <= length_;
  // RWF_DSYNC writes and syncs in one system call, and on some disks in one command.
  if (in_place && added > 0 && !unsynced_) return Write(0, RWF_DSYNC);
  const bool ahead = !in_place && added < kSmall;
  if (leveldb::Status done = Write(ahead ? kZerosAhead - kPageBytes : 0, 0); !done.ok()) {
    return done;
  }
  if (fdatasync(file_.number()) != 0) return Failed("fdatasync");
  unsynced_ = false;
  return leveldb::Status::OK();
}

leveldb::Status SegmentFile::Close() {
  if (!file_.open()) return leveldb::Status::OK();
  leveldb::Status closed = Flush();
  const uint64_t end = begin_ + written_;
  if (closed.ok() && length_ > end && ftruncate(file_.number(), static_cast<off_t>(end)) != 0) {
    closed = Failed("ftruncate");
  }
  file_ = FileDescriptor();
  return closed;
}

}  // namespace real

#include "storage/store/read_errors.h"

#include <algorithm>
#include <cstdint>
#include <initializer_list>
#include <memory>

#include "absl/strings/cord.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "storage/log/write_ahead_log.h"
#include "storage/store/database.h"
#include "storage/store/extents/file_opener.h"

namespace storage {
namespace {

constexpr char kUnreadableFilePayload[] = "isochron/unreadable-file";
constexpr char kBlamedRowFilePayload[] = "isochron/row-file";
constexpr size_t kReadThroughBytes = 256 << 10;

// LevelDB reports the cause of an error only as the text of its errno.
bool HasCause(const leveldb::Status& status, std::initializer_list<absl::string_view> causes) {
  if (!status.IsIOError()) return false;
  const std::string text = status.ToString();
  return std::ranges::any_of(
      causes, [&text](absl::string_view cause) { return absl::StrContains(text, cause); });
}

// EMFILE, ENFILE and ENOMEM. They say nothing about the file or its descriptor.
bool IsShortage(const leveldb::Status& read) {
  return HasCause(read, {"Too many open files", "Cannot allocate memory"});
}

// Reads a file in the way that LevelDB reads a table. Passes each part to `visit`.
leveldb::Status ReadAsTable(leveldb::Env* files, const std::string& path,
                            const std::function<void(const leveldb::Slice&)>& visit) {
  uint64_t size = 0;
  leveldb::RandomAccessFile* opened = nullptr;
  leveldb::Status status = files->GetFileSize(path, &size);
  if (status.ok()) status = files->NewRandomAccessFile(path, &opened);
  const std::unique_ptr<leveldb::RandomAccessFile> file(opened);
  std::string scratch(std::min<uint64_t>(size, kReadThroughBytes), '\0');
  for (uint64_t at = 0; status.ok() && at < size; at += scratch.size()) {
    leveldb::Slice part;
    status = file->Read(at, std::min<uint64_t>(scratch.size(), size - at), &part, scratch.data());
    if (status.ok()) visit(part);
  }
  return status;
}

leveldb::Status WriteAndSync(leveldb::Env* files, const std::string& path,
                             const std::string& bytes) {
  leveldb::WritableFile* opened = nullptr;
  leveldb::Status status = files->NewWritableFile(path, &opened);
  const std::unique_ptr<leveldb::WritableFile> file(opened);
  if (status.ok()) status = file->Append(bytes);
  if (status.ok()) status = file->Sync();
  return status.ok() ? file->Close() : status;
}

class FileInMemory final : public leveldb::SequentialFile {
 public:
  explicit FileInMemory(std::string content) : content_(std::move(content)) {}

  leveldb::Status Read(size_t size, leveldb::Slice* result, char* scratch) override {
    *result = {scratch, content_.copy(scratch, size, position_)};
    position_ += result->size();
    return leveldb::Status::OK();
  }
  leveldb::Status Skip(uint64_t size) override {
    position_ += std::min<uint64_t>(size, content_.size() - position_);
    return leveldb::Status::OK();
  }

 private:
  const std::string content_;
  size_t position_ = 0;
};

}  // namespace

// EIO, and the EBADMSG and EUCLEAN of a file system whose own checksum does not match.
bool IsMediumError(const leveldb::Status& read) {
  return HasCause(read, {"Input/output error", "Bad message", "Structure needs cleaning"});
}

absl::Status FromRead(const leveldb::Status& read, const std::string& path) {
  absl::Status status = FromLevelDb(read);
  if (IsMediumError(read)) status.SetPayload(kUnreadableFilePayload, absl::Cord(path));
  return status;
}

std::optional<std::string> UnreadableFile(const absl::Status& error) {
  const auto path = error.GetPayload(kUnreadableFilePayload);
  if (!path) return std::nullopt;
  return std::string(*path);
}

absl::Status BlameRowFile(const absl::Status& error, uint64_t number, const std::string& path) {
  if (!absl::IsDataLoss(error) && !UnreadableFile(error)) return error;
  absl::Status blamed = error;
  if (absl::IsDataLoss(error) && !absl::StrContains(error.message(), path)) {
    blamed = absl::DataLossError(absl::StrCat(path, ": ", error.message()));
  }
  const std::string digits = absl::StrCat(number);
  blamed.SetPayload(kBlamedRowFilePayload, absl::Cord(digits));
  return blamed;
}

std::optional<uint64_t> BlamedRowFile(const absl::Status& error) {
  const auto payload = error.GetPayload(kBlamedRowFilePayload);
  uint64_t number = 0;
  if (!payload || !absl::SimpleAtoi(std::string(*payload), &number)) return std::nullopt;
  return number;
}

absl::Status ReadThrough(leveldb::Env* files, const std::string& path) {
  std::string content;
  const leveldb::Status read = absl::EndsWith(path, ".ldb") || absl::EndsWith(path, kRowFileSuffix)
                                   ? ReadAsTable(files, path, [](const leveldb::Slice&) {})
                                   : ReadWholeFile(files, path, &content);
  return read.IsIOError() ? FromRead(read, path) : absl::OkStatus();
}

absl::Status ProbeDisk(leveldb::Env* files, const std::string& directory) {
  // The suffix makes the file take the same way to the disk as a table.
  const std::string path = directory + "/probe.ldb";
  std::string written;
  while (written.size() < 16 << 10) absl::StrAppend(&written, written.size(), " ");
  std::string read;
  leveldb::Status status = WriteAndSync(files, path, written);
  if (status.ok()) {
    status = ReadAsTable(files, path, [&read](const leveldb::Slice& part) {
      read.append(part.data(), part.size());
    });
  }
  files->RemoveFile(path);
  if (status.ok() && read != written) status = leveldb::Status::IOError(path, "wrong bytes");
  if (status.ok() || absl::IsResourceExhausted(FromLevelDb(status))) return absl::OkStatus();
  return absl::UnavailableError(
      absl::StrCat("the disk of the store fails, even for a new file: ", status.ToString()));
}

class WatchedReads::Table final : public leveldb::RandomAccessFile {
 public:
  Table(WatchedReads* reads, std::string path, leveldb::RandomAccessFile* file)
      : reads_(*reads), path_(std::move(path)), file_(file) {}

  leveldb::Status Read(uint64_t offset, size_t size, leveldb::Slice* result,
                       char* scratch) const override {
    // An iterator goes on to the next block after an error, and each failure may take seconds.
    if (reads_.failed_.load(std::memory_order_relaxed)) {
      return leveldb::Status::IOError(path_, "an earlier read failed");
    }
    leveldb::Status status = file_->Read(offset, size, result, scratch);
    if (!status.IsIOError()) return status;
    return reads_.Note(file_->Read(offset, size, result, scratch), path_);
  }

 private:
  WatchedReads& reads_;
  const std::string path_;
  const std::unique_ptr<leveldb::RandomAccessFile> file_;
};

leveldb::Status WatchedReads::NewSequentialFile(const std::string& path,
                                                leveldb::SequentialFile** file) {
  std::string content;
  leveldb::Status status = Note(ReadWholeFile(target(), path, &content), path);
  *file = status.ok() ? new FileInMemory(std::move(content)) : nullptr;
  return status;
}

leveldb::Status WatchedReads::NewRandomAccessFile(const std::string& path,
                                                  leveldb::RandomAccessFile** file) {
  leveldb::Status status = target()->NewRandomAccessFile(path, file);
  if (status.ok()) *file = new Table(this, path, *file);
  // After any error LevelDB tries the suffix of its oldest releases, which no store has.
  return absl::EndsWith(path, ".sst") ? status : Note(status, path);
}

leveldb::Status WatchedReads::Note(leveldb::Status read, const std::string& path) {
  if (!read.IsIOError() || IsShortage(read)) return read;
  const bool stays_local =
      IsMediumError(read) && absl::EndsWith(path, kRowFileSuffix) && is_mended_ && is_mended_();
  if (stays_local || claimed_.exchange(true)) return read;
  failure_ = FromRead(read, path);
  failed_.store(true, std::memory_order_release);
  if (on_failure_) on_failure_(failure_);
  return read;
}

}  // namespace storage

#include "runtime/world/unsynced_logs.h"

#include <algorithm>
#include <optional>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/string_view.h"

namespace runtime {
namespace {

// Bytes per write and sync. Small steps let more urgent files use the disk in between.
constexpr size_t kStepBytes = 1 << 20;

// Returns 123 for "store/000123.log", and nullopt for a file that is not a log.
std::optional<uint64_t> LogNumber(absl::string_view path) {
  path.remove_prefix(path.rfind('/') + 1);
  uint64_t number = 0;
  if (!absl::EndsWith(path, ".log")) return std::nullopt;
  if (!absl::SimpleAtoi(path.substr(0, path.size() - 4), &number)) return std::nullopt;
  return number;
}

}  // namespace

// LevelDB's handle to a log. It does not own the data, because LevelDB destroys the handle when it
// switches logs, possibly before the rows are in a table.
class UnsyncedLogs::LogFile final : public leveldb::WritableFile {
 public:
  LogFile(UnsyncedLogs* logs, Log* log, std::unique_ptr<leveldb::WritableFile> file)
      : logs_(*logs), log_(*log), file_(std::move(file)) {}

  leveldb::Status Append(const leveldb::Slice& data) override {
    Steps& steps = log_.unwritten;
    for (absl::string_view rest(data.data(), data.size()); !rest.empty();) {
      if (steps.empty()) steps.emplace_back();
      if (steps.back().size() == kStepBytes) steps.emplace_back().reserve(kStepBytes);
      const size_t size = std::min(rest.size(), kStepBytes - steps.back().size());
      steps.back().append(rest.data(), size);
      rest.remove_prefix(size);
    }
    return leveldb::Status::OK();
  }
  // The file has nothing to flush, but the simulated disk runs compactions in this call.
  leveldb::Status Flush() override { return file_->Flush(); }
  leveldb::Status Sync() override { return logs_.Write(logs_.Take()); }
  leveldb::Status Close() override { return file_->Close(); }

 private:
  UnsyncedLogs& logs_;
  Log& log_;
  const std::unique_ptr<leveldb::WritableFile> file_;
};

UnsyncedLogs::Backlog::~Backlog() {
  if (!pieces_.empty()) logs_->failed_ = true;  // Later writes would leave a gap in the log.
}

leveldb::Status UnsyncedLogs::NewWritableFile(const std::string& path,
                                              leveldb::WritableFile** file) {
  const std::optional<uint64_t> number = LogNumber(path);
  leveldb::Status status = target()->NewWritableFile(path, file);
  if (!number || !status.ok()) return status;
  std::unique_ptr<leveldb::WritableFile> theirs(*file);
  *file = nullptr;
  leveldb::WritableFile* ours = nullptr;
  status = target()->NewAppendableFile(path, &ours);
  if (!status.ok()) return status;
  Forget();
  logs_.push_back(std::make_shared<Log>(*number, std::unique_ptr<leveldb::WritableFile>(ours)));
  *file = new LogFile(this, logs_.back().get(), std::move(theirs));
  ++created_;
  return status;
}

leveldb::Status UnsyncedLogs::RemoveFile(const std::string& path) {
  if (const std::optional<uint64_t> number = LogNumber(path)) {
    removed_through_ = std::max<uint64_t>(removed_through_, *number);
  }
  return target()->RemoveFile(path);
}

void UnsyncedLogs::Forget() {
  while (!logs_.empty() && logs_.front()->number <= removed_through_) logs_.pop_front();
}

UnsyncedLogs::Backlog UnsyncedLogs::Take() {
  Forget();
  Backlog backlog;
  backlog.logs_ = this;
  for (const std::shared_ptr<Log>& log : logs_) {
    if (log->unwritten.empty()) continue;
    backlog.pieces_.emplace_back(log, std::exchange(log->unwritten, {}));
  }
  return backlog;
}

leveldb::Status UnsyncedLogs::Write(Backlog backlog) {
  for (const auto& [log, steps] : backlog.pieces_) {
    const leveldb::Status written = WritePiece(*log, steps);
    if (!written.ok()) return written;
  }
  backlog.pieces_.clear();
  return leveldb::Status::OK();
}

leveldb::Status UnsyncedLogs::WritePiece(const Log& log, const Steps& steps) {
  // Check for removal only before writing. A crash may restore a removed log, and a partial record
  // at its end would make the later logs suspect.
  if (log.number <= removed_through_) return leveldb::Status::OK();
  for (const std::string& step : steps) {
    if (failed_) return leveldb::Status::IOError("a log", "an earlier write failed");
    leveldb::Status status = log.file->Append(step);
    if (status.ok()) status = log.file->Sync();
    if (!status.ok()) return status;
  }
  return leveldb::Status::OK();
}

}  // namespace runtime

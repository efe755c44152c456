// Tests which data UnsyncedLogs writes, and when. simulated/disk_test.cc covers crashes.
#include "runtime/world/unsynced_logs.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace runtime {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

// A fake Env whose files record their writes and syncs. Syncs can be made to fail.
class TellingFiles final : public leveldb::EnvWrapper {
 public:
  TellingFiles() : leveldb::EnvWrapper(nullptr) {}

  leveldb::Status NewWritableFile(const std::string& path, leveldb::WritableFile** file) override {
    *file = new TellingFile(this, path);
    return leveldb::Status::OK();
  }
  leveldb::Status NewAppendableFile(const std::string& path,
                                    leveldb::WritableFile** file) override {
    return NewWritableFile(path, file);
  }
  leveldb::Status RemoveFile(const std::string&) override { return leveldb::Status::OK(); }

  std::vector<std::string> told;
  bool syncs_fail = false;

 private:
  class TellingFile final : public leveldb::WritableFile {
   public:
    TellingFile(TellingFiles* files, std::string path) : files_(*files), path_(std::move(path)) {}
    leveldb::Status Append(const leveldb::Slice& data) override {
      files_.told.push_back(path_ + " " + data.ToString());
      return leveldb::Status::OK();
    }
    leveldb::Status Flush() override { return leveldb::Status::OK(); }
    leveldb::Status Close() override { return leveldb::Status::OK(); }
    leveldb::Status Sync() override {
      if (files_.syncs_fail) return leveldb::Status::IOError(path_, "broken");
      files_.told.push_back(path_ + " synced");
      return leveldb::Status::OK();
    }

   private:
    TellingFiles& files_;
    const std::string path_;
  };
};

class UnsyncedLogsTest : public ::testing::Test {
 protected:
  // Switches logs as LevelDB does: destroys the old handle without calling Close().
  void BeginLog(const std::string& path) {
    leveldb::WritableFile* file = nullptr;
    ASSERT_TRUE(logs_.NewWritableFile(path, &file).ok());
    log_.reset(file);
  }
  void Write(const std::string& record) {
    ASSERT_TRUE(log_->Append(record).ok() && log_->Flush().ok());
  }
  leveldb::Status Sync() { return logs_.Write(logs_.Take()); }

  TellingFiles disk_;
  UnsyncedLogs logs_{&disk_};
  std::unique_ptr<leveldb::WritableFile> log_;
};

TEST_F(UnsyncedLogsTest, ASyncBeginsWithTheOlderLog) {
  BeginLog("db/1.log");
  Write("a");
  Write("b");
  BeginLog("db/2.log");
  Write("c");
  EXPECT_THAT(disk_.told, IsEmpty());
  EXPECT_TRUE(log_->Sync().ok());
  EXPECT_THAT(disk_.told,
              ElementsAre("db/1.log ab", "db/1.log synced", "db/2.log c", "db/2.log synced"));
}

TEST_F(UnsyncedLogsTest, ALogThatIsRemovedIsNeverWritten) {
  BeginLog("db/1.log");
  Write("a");
  BeginLog("db/2.log");
  Write("b");
  UnsyncedLogs::Backlog backlog = logs_.Take();
  logs_.RemoveFile("db/1.log");
  Write("c");
  EXPECT_TRUE(logs_.Write(std::move(backlog)).ok());
  EXPECT_TRUE(Sync().ok());
  EXPECT_THAT(disk_.told,
              ElementsAre("db/2.log b", "db/2.log synced", "db/2.log c", "db/2.log synced"));
}

TEST_F(UnsyncedLogsTest, AfterASyncThatFailedNothingMoreIsWritten) {
  BeginLog("db/1.log");
  Write("a");
  disk_.syncs_fail = true;
  EXPECT_TRUE(Sync().IsIOError());
  disk_.syncs_fail = false;
  Write("b");
  EXPECT_TRUE(Sync().IsIOError());
  EXPECT_THAT(disk_.told, ElementsAre("db/1.log a"));
}

TEST_F(UnsyncedLogsTest, ABacklogThatIsDroppedLeavesNoHole) {
  BeginLog("db/1.log");
  Write("a");
  (void)logs_.Take();
  Write("b");
  EXPECT_TRUE(Sync().IsIOError());
  EXPECT_THAT(disk_.told, IsEmpty());
}

TEST_F(UnsyncedLogsTest, OtherFilesAreLeftAlone) {
  leveldb::WritableFile* file = nullptr;
  ASSERT_TRUE(logs_.NewWritableFile("db/3.ldb", &file).ok());
  file->Append("x");
  delete file;
  EXPECT_THAT(disk_.told, ElementsAre("db/3.ldb x"));
}

}  // namespace
}  // namespace runtime

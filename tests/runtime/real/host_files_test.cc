// Tests the additions of HostFiles to LevelDB's Env: cheap segment syncs and parallel compactions.
#include "runtime/real/files/host_files.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <barrier>
#include <latch>
#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "runtime/real/files/segment_file.h"

namespace real {
namespace {

std::string ReadAll(const std::string& path) {
  std::string content;
  EXPECT_TRUE(leveldb::ReadFileToString(leveldb::Env::Default(), path, &content).ok());
  return content;
}

TEST(HostFiles, ASegmentHasZerosAheadUntilItIsClosed) {
  HostFiles files(1);
  const std::string path = absl::StrCat(::testing::TempDir(), "zeros.", getpid(), ".segment");
  leveldb::WritableFile* opened = nullptr;
  ASSERT_TRUE(files.NewWritableFile(path, &opened).ok());
  std::unique_ptr<leveldb::WritableFile> file(opened);
  std::string content;
  for (int i = 0; i < 100; ++i) {
    const std::string record(5000, static_cast<char>('a' + i % 26));
    content += record;
    ASSERT_TRUE(file->Append(record).ok() && file->Sync().ok());
  }
  const std::string open = ReadAll(path);
  EXPECT_EQ(open.substr(0, content.size()), content);
  EXPECT_GT(open.size(), content.size());
  EXPECT_LE(open.size(), content.size() + SegmentFile::kZerosAhead);
  EXPECT_EQ(open.find_first_not_of('\0', content.size()), std::string::npos);
  ASSERT_TRUE(file->Append("end").ok() && file->Close().ok());
  EXPECT_EQ(ReadAll(path), content + "end");
  leveldb::Env::Default()->RemoveFile(path);
}

TEST(HostFiles, ASegmentThatIsMadeAgainIsEmpty) {
  HostFiles files(1);
  const std::string path = absl::StrCat(::testing::TempDir(), "again.", getpid(), ".segment");
  for (const std::string& content : {std::string(300'000, 'x'), std::string("short")}) {
    leveldb::WritableFile* file = nullptr;
    ASSERT_TRUE(files.NewWritableFile(path, &file).ok());
    ASSERT_TRUE(file->Append(content).ok() && file->Sync().ok());
    delete file;
    EXPECT_EQ(ReadAll(path), content);
  }
  leveldb::Env::Default()->RemoveFile(path);
}

TEST(HostFiles, ASegmentKeepsWhatFollowsInTheSamePage) {
  HostFiles files(1);
  const std::string path = absl::StrCat(::testing::TempDir(), "pages.", getpid(), ".segment");
  leveldb::WritableFile* opened = nullptr;
  ASSERT_TRUE(files.NewWritableFile(path, &opened).ok());
  std::unique_ptr<leveldb::WritableFile> file(opened);
  std::string content;
  // The sizes cover a page's end, one byte past it, whole pages, and an overflow of the buffer.
  for (const size_t bytes : {1, 4094, 1, 1, 8191, 4096, 3, 2'000'000, 5}) {
    const std::string record(bytes, static_cast<char>('a' + content.size() % 26));
    content += record;
    ASSERT_TRUE(file->Append(record).ok());
    ASSERT_TRUE((bytes % 2 == 0 ? file->Flush() : file->Sync()).ok());
    EXPECT_EQ(ReadAll(path).substr(0, content.size()), content) << bytes;
  }
  ASSERT_TRUE(file->Close().ok());
  EXPECT_EQ(ReadAll(path), content);
  leveldb::Env::Default()->RemoveFile(path);
}

// The POSIX Env with a counter of syncs.
class CountingFiles final : public leveldb::EnvWrapper {
 public:
  CountingFiles() : leveldb::EnvWrapper(leveldb::Env::Default()) {}

  leveldb::Status NewWritableFile(const std::string& path, leveldb::WritableFile** file) override {
    const leveldb::Status status = target()->NewWritableFile(path, file);
    if (status.ok()) *file = new File(std::unique_ptr<leveldb::WritableFile>(*file), &syncs);
    return status;
  }

  int syncs = 0;

 private:
  class File final : public leveldb::WritableFile {
   public:
    File(std::unique_ptr<leveldb::WritableFile> file, int* syncs)
        : file_(std::move(file)), syncs_(*syncs) {}
    leveldb::Status Append(const leveldb::Slice& data) override { return file_->Append(data); }
    leveldb::Status Flush() override { return file_->Flush(); }
    leveldb::Status Close() override { return file_->Close(); }
    leveldb::Status Sync() override {
      ++syncs_;
      return file_->Sync();
    }

   private:
    const std::unique_ptr<leveldb::WritableFile> file_;
    int& syncs_;
  };
};

TEST(HostFiles, ATableFileIsSyncedIncrementally) {
  CountingFiles counting;
  HostFiles files(1, &counting);
  const std::string path = absl::StrCat(testing::TempDir(), "table.", getpid(), ".ldb");
  leveldb::WritableFile* opened = nullptr;
  ASSERT_TRUE(files.NewWritableFile(path, &opened).ok());
  const std::unique_ptr<leveldb::WritableFile> file(opened);
  const std::string block(4096, 'x');
  for (int i = 0; i < 1024; ++i) ASSERT_TRUE(file->Append(block).ok());
  EXPECT_EQ(counting.syncs, 4) << "once for each of its megabytes";
  ASSERT_TRUE(file->Close().ok());
  EXPECT_EQ(ReadAll(path).size(), 1024 * block.size());
  files.RemoveFile(path);
}

// The first two jobs meet at a barrier, so they finish only if they run in parallel.
TEST(HostFiles, StoresCompactConcurrentlyUpToALimit) {
  std::barrier<> together(2);
  std::latch done(3);
  struct Both {
    std::barrier<>* together;
    std::latch* done;
  } both{&together, &done};
  HostFiles files(2);
  const auto meet = [](void* argument) {
    static_cast<Both*>(argument)->together->arrive_and_wait();
    static_cast<Both*>(argument)->done->count_down();
  };
  files.Schedule(meet, &both);
  files.Schedule(meet, &both);
  files.Schedule([](void* argument) { static_cast<Both*>(argument)->done->count_down(); }, &both);
  done.wait();
}

}  // namespace
}  // namespace real

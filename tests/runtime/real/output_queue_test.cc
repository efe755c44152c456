// Tests what OutputQueue does with lines that wait. tests/cluster/process_test.py tests nodes.
#include "runtime/real/process/output_queue.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdlib>
#include <fstream>
#include <string>

#include "runtime/base/check.h"
#include "runtime/real/file_descriptor.h"
#include "runtime/real/process/server_process.h"

namespace real {
namespace {

TEST(OutputQueue, EachLineIsWrittenInOrderOrCounted) {
  constexpr uint64_t kLines = 3 * OutputQueue::kBytesMax / 1000;
  const std::string path = testing::TempDir() + "isochron_fifo." + std::to_string(getpid());
  ASSERT_EQ(mkfifo(path.c_str(), 0600), 0);
  const FileDescriptor stalled(open(path.c_str(), O_RDONLY | O_NONBLOCK));
  const std::shared_ptr<OutputQueue> queue = OutputQueue::ToFile(path).value();
  for (uint64_t i = 0; i < kLines; ++i)
    queue->AddLogLine(std::to_string(i) + std::string(999, ' '));
  std::ifstream reader(path);
  uint64_t dropped = 0;
  for (uint64_t next = 0; next < kLines;) {
    std::string time;
    std::string word;
    reader >> time >> word;
    if (word != "warning") {
      ASSERT_EQ(word, std::to_string(next++));
      continue;
    }
    reader >> word >> word;
    const uint64_t gap = std::stoull(word.substr(word.find('=') + 1));
    next += gap;
    dropped += gap;
  }
  EXPECT_GT(dropped, kLines / 2);
  EXPECT_EQ(queue->TakeDropped(), dropped);
  unlink(path.c_str());
}

void QueueManyLines() {
  QueueStandardStreams();
  for (int i = 1; i <= 2000; ++i) OutputQueue::StandardError()->AddLogLine(std::to_string(i));
}

TEST(OutputQueue, NothingIsLostWhenTheProcessEnds) {
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  EXPECT_EXIT((QueueManyLines(), std::exit(0)), testing::ExitedWithCode(0), "Z 2000\n");
  EXPECT_DEATH((QueueManyLines(), CHECK(false) << "why"), "Z 2000\n.*CHECK failed: false why");
}

}  // namespace
}  // namespace real

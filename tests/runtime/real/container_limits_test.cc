// Tests the reading of control groups, on copies of the files in /proc and /sys.
#include "runtime/real/threads/container_limits.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <optional>
#include <string>

namespace real {
namespace {

class ContainerLimitsTest : public testing::Test {
 protected:
  void TearDown() override { std::filesystem::remove_all(root_); }
  void Write(const std::string& path, const std::string& text) const {
    std::filesystem::create_directories(std::filesystem::path(root_ + path).parent_path());
    std::ofstream(root_ + path) << text << "\n";
  }
  void Expect(std::optional<uint64_t> cores, std::optional<uint64_t> bytes) const {
    const ContainerLimits limits = ReadContainerLimits(root_);
    EXPECT_EQ(limits.cores, cores);
    EXPECT_EQ(limits.memory_bytes, bytes);
  }

  const std::string root_ = testing::TempDir() + "isochron_groups." + std::to_string(getpid());
};

TEST_F(ContainerLimitsTest, TheTightestGroupAboveCountsInVersion2) {
  Expect(std::nullopt, std::nullopt);
  Write("/proc/self/cgroup", "0::/pod/a:b");
  Write("/proc/self/mountinfo", R"(30 24 0:26 / /my\040groups rw shared:4 - cgroup2 cgroup2 rw)");
  Write("/my groups/pod/a:b/cpu.max", "max 100000");
  Write("/my groups/pod/a:b/memory.max", "max");
  Write("/my groups/other/memory.max", "1");
  Expect(std::nullopt, std::nullopt);
  Write("/my groups/pod/cpu.max", "250000 100000");
  Write("/my groups/pod/memory.max", "4000");
  Write("/my groups/pod/a:b/memory.max", "5000");
  Expect(3, 4000);
  EXPECT_EQ(ReadContainerLimits(root_).millicores, 2500u);
  Write("/my groups/cpu.max", "1000 100000");
  Write("/my groups/pod/a:b/memory.high", "3000");
  Expect(1, 3000);
}

TEST_F(ContainerLimitsTest, AContainerSeesOnlyItsOwnGroupInVersion1) {
  Write("/proc/self/cgroup", "4:memory:/docker/1/inner\n3:cpu,cpuacct:/docker/1\n0::/");
  Write("/proc/self/mountinfo",
        "37 36 0:33 /docker/1 /c ro - cgroup cgroup rw,cpu,cpuacct\n"
        "40 36 0:36 /docker/1 /m ro - cgroup cgroup rw,memory");
  Write("/c/cpu.cfs_quota_us", "-1");
  Write("/c/cpu.cfs_period_us", "50000");
  Write("/m/memory.limit_in_bytes", "9223372036854771712");
  Expect(std::nullopt, std::nullopt);
  Write("/c/cpu.cfs_quota_us", "100000");
  Write("/m/inner/memory.limit_in_bytes", "8192");
  Expect(2, 8192);
  Write("/m/memory.stat", "cache 0\nhierarchical_memory_limit 4096");
  Expect(2, 4096);
}

}  // namespace
}  // namespace real

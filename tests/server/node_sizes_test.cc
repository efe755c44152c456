// Tests how a node's sizes follow the machine and the flags.
#include "server/node_sizes.h"

#include <gtest/gtest.h>

namespace server {
namespace {

constexpr MachineShare kSmallContainer{.cores = 1, .memory_mb = 512, .descriptors = 1024};
constexpr MachineShare kLargeMachine{.cores = 32, .memory_mb = 256 << 10, .descriptors = 1 << 20};

TEST(NodeSizesTest, ASmallContainerIsNotOvercommitted) {
  const NodeSizes sizes = ChooseSizes(kSmallContainer, {});
  EXPECT_EQ(sizes.shard_loops, 1);
  EXPECT_EQ(sizes.sql_loops, 1);
  EXPECT_EQ(sizes.sql_memory_mb, 128);
  EXPECT_EQ(sizes.cache_mb, 64);
  EXPECT_EQ(sizes.write_buffer_mb, 16);
  EXPECT_EQ(sizes.open_files, 1000);
  EXPECT_LT(sizes.memory_mb(), kSmallContainer.memory_mb / 2);
}

TEST(NodeSizesTest, ALargeMachineIsUsed) {
  const NodeSizes sizes = ChooseSizes(kLargeMachine, {});
  EXPECT_EQ(sizes.shard_loops, 16);
  EXPECT_EQ(sizes.sql_loops, 32);
  EXPECT_EQ(sizes.cache_mb, 32 << 10);
  EXPECT_GT(sizes.write_buffer_mb, 16);
  EXPECT_EQ(sizes.open_files, 50'000);
}

TEST(NodeSizesTest, TheCacheLeavesTheSessionsRoom) {
  MachineShare machine = kSmallContainer;
  machine.memory_mb = 512;
  EXPECT_EQ(ChooseSizes(machine, {.cache = 150}).cache_mb, 150);
  EXPECT_EQ(ChooseSizes(machine, {.cache = 320}).cache_mb, 199);
  EXPECT_EQ(WarningsOfSizes(machine, {.cache = 150}).size(), 0U);
  EXPECT_EQ(WarningsOfSizes(machine, {.cache = 320}).size(), 1U);
}

TEST(NodeSizesTest, FlagsOverrideTheMachine) {
  const NodeSizes sizes = ChooseSizes(
      kLargeMachine,
      {.sql_loops = 3, .sql_memory = 20, .cache = 5, .write_buffer = 2, .open_files = 100});
  EXPECT_EQ(sizes.sql_loops, 3);
  EXPECT_EQ(sizes.sql_memory_mb, 20);
  EXPECT_EQ(sizes.cache_mb, 5);
  EXPECT_EQ(sizes.write_buffer_mb, 2);
  EXPECT_EQ(sizes.open_files, 100);
}

TEST(NodeSizesTest, AFlagOutOfRangeIsNamed) {
  EXPECT_TRUE(CheckSizeFlags({}).ok());
  EXPECT_EQ(CheckSizeFlags({.cache = 0}).message(), "--cache must be at least 1 MB, not 0");
  EXPECT_EQ(CheckSizeFlags({.write_buffer = 2000}).message(),
            "--write-buffer must be from 1 to 1024 MB, not 2000");
  EXPECT_EQ(CheckSizeFlags({.open_files = 3}).message(),
            "--open-files must be from 74 to 50000, not 3");
  EXPECT_EQ(CheckSizeFlags({.sql_loops = -1}).message(),
            "--sql-loops must be from 1 to 256 (0: one per core), not -1");
}

}  // namespace
}  // namespace server

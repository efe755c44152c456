// Tests that a cluster of real nodes in one process keeps committed data across a restart.
#include "server/local_cluster.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"

namespace server {
namespace {

using runtime::Task;

Task<absl::Status> PutAll(txn::Transaction* transaction, std::vector<txn::Key> keys) {
  for (const txn::Key& key : keys) CO_RETURN_IF_ERROR(transaction->Put(key, "here"));
  co_return absl::OkStatus();
}

Task<absl::Status> Write(txn::Gateway* gateway, std::vector<txn::Key> keys) {
  const txn::Gateway::Body body = [&keys](txn::Transaction* transaction) {
    return PutAll(transaction, keys);
  };
  co_return (co_await gateway->Run(body)).status();
}

Task<absl::StatusOr<txn::Values>> Read(txn::Gateway* gateway, std::vector<txn::Key> keys) {
  const std::unique_ptr<txn::ReadOnly> reads = gateway->BeginReadOnly(txn::ReadBound::Strong());
  co_return co_await reads->Get(std::move(keys));
}

// Returns one key in each shard.
std::vector<txn::Key> Keys(RealNode* node) {
  std::vector<txn::Key> keys;
  for (const auto& [group, shard] : node->node()->directory().known().shards()) {
    keys.push_back(shard.descriptor.keys.span().start + "\x01");
  }
  return keys;
}

TEST(LocalClusterTest, KeepsItsDataAcrossARestart) {
  LocalClusterOptions options;
  options.data = absl::StrCat(testing::TempDir(), "isochron_cluster_test.", getpid());
  std::vector<txn::Key> keys;
  {
    const absl::StatusOr<std::unique_ptr<LocalCluster>> cluster = LocalCluster::Start(options);
    ASSERT_TRUE(cluster.ok()) << cluster.status();
    RealNode* const node = (*cluster)->nodes()[1].get();
    keys = Keys(node);
    EXPECT_EQ(keys.size(), 6u);
    const absl::Status written = node->world().RunUntilDone(Write(&node->node()->gateway(), keys));
    ASSERT_TRUE(written.ok()) << written;
  }
  absl::StatusOr<std::unique_ptr<LocalCluster>> cluster = LocalCluster::Start(options);
  ASSERT_TRUE(cluster.ok()) << cluster.status();
  RealNode* const node = (*cluster)->nodes()[2].get();
  const absl::StatusOr<txn::Values> values =
      node->world().RunUntilDone(Read(&node->node()->gateway(), keys));
  ASSERT_TRUE(values.ok()) << values.status();
  for (const auto& value : *values) EXPECT_EQ(value, "here");
  cluster->reset();
  std::filesystem::remove_all(options.data);
}

}  // namespace
}  // namespace server

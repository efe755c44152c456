#include "tests/shardmaster/tenant_work.h"

#include <algorithm>
#include <vector>

#include "absl/strings/str_cat.h"
#include "storage/key_space.h"
#include "tests/shardmaster/followed_picture.h"

namespace shardmaster {

using runtime::NodeId;
using runtime::Random;

storage::KeyRange TableKeys(int64_t table) {
  return storage::IdRange(storage::kFirstIdInPart + static_cast<uint64_t>(table));
}

storage::Key RowKey(int64_t table, int64_t first, int64_t second) {
  storage::Key key = TableKeys(table).start;
  for (const int64_t column : {first, second}) {
    for (int shift = 56; column >= 0 && shift >= 0; shift -= 8)
      key.push_back(static_cast<char>(column >> shift));
  }
  return key;
}

Picture WithTenantTables(uint32_t nodes) {
  std::vector<NodeId> founders;
  for (uint32_t node = 1; node <= std::min(nodes, 3U); ++node) founders.emplace_back(node);
  Picture picture = FoundedBy(founders, 2);
  picture.cuts = {storage::IdPrefix(1)};
  picture.shards[0].keys = {"", picture.cuts[0]};
  picture.shards[1].keys = {picture.cuts[0], ""};
  for (uint32_t node = 1; node <= nodes; ++node)
    picture.nodes.push_back(On(node, absl::StrCat("zone ", node)));
  for (int64_t table = 0; table < kTenantTables; ++table) picture.used.push_back(TableKeys(table));
  picture.range_sets = picture.splits_into_sets = true;
  return picture;
}

txn::LoadSample TransactionOf(int64_t tenant, uint32_t client, Random* random) {
  return {.client = NodeId(client),
          .touches = {{.key = RowKey(0, tenant), .writes = true},
                      {.key = RowKey(1, tenant, random->Uniform(0, 9)), .writes = true},
                      {.key = RowKey(2, tenant, random->Uniform(0, 99'999)), .writes = true},
                      {.key = RowKey(3, tenant, random->Uniform(0, 1 << 30)), .writes = true}}};
}

Work OwnTenants(uint32_t nodes) {
  return [nodes](Random* random) {
    const int64_t tenant = random->Uniform(0, kTenants - 1);
    return TransactionOf(tenant, nodes - static_cast<uint32_t>(tenant * nodes / kTenants), random);
  };
}

Work AnyTenants(uint32_t nodes) {
  return [nodes](Random* random) {
    const int64_t tenant = random->Uniform(0, kTenants - 1);
    return TransactionOf(tenant, static_cast<uint32_t>(random->Uniform(1, nodes)), random);
  };
}

Work RandomTransfers(uint32_t nodes) {
  return [nodes](Random* random) {
    txn::LoadSample sample{.client = NodeId(static_cast<uint32_t>(random->Uniform(1, nodes)))};
    for (int i = 0; i < 2; ++i)
      sample.touches.push_back({.key = RowKey(0, random->Uniform(0, 99'999)), .writes = true});
    return sample;
  };
}

}  // namespace shardmaster

// Random transactions on tables with plain keys, as a shard's leader would sample them.
#ifndef TESTS_SHARDMASTER_TENANT_WORK_H_
#define TESTS_SHARDMASTER_TENANT_WORK_H_

#include <cstdint>
#include <functional>

#include "runtime/base/random.h"
#include "shardmaster/kernel/picture.h"
#include "txn/kernel/load_sample.h"

namespace shardmaster {

using Work = std::function<txn::LoadSample(runtime::Random*)>;

inline constexpr int64_t kTenantTables = 8;
inline constexpr int64_t kTenants = 180;

storage::KeyRange TableKeys(int64_t table);
// The key of a row with one or two integers in its primary key.
storage::Key RowKey(int64_t table, int64_t first, int64_t second = -1);
// Nodes in zones of their own. Shard 2 has all tables, and is on the first three nodes.
Picture WithTenantTables(uint32_t nodes);

// TPC-B on the tables 0 to 3, whose keys begin with the tenant.
txn::LoadSample TransactionOf(int64_t tenant, uint32_t client, runtime::Random* random);
// Each node's clients use their own tenants, and the last node has the first ones.
Work OwnTenants(uint32_t nodes);
// Each node's clients use all tenants.
Work AnyTenants(uint32_t nodes);
// Transfers between two random rows of table 0.
Work RandomTransfers(uint32_t nodes);

}  // namespace shardmaster

#endif  // TESTS_SHARDMASTER_TENANT_WORK_H_

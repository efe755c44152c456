// TenantBank: the SQL of a bank with many tenants. Its tables are plain PostgreSQL, and each key
// begins with the tenant. A transfer changes two accounts, and adds a row to a ledger.
#ifndef CLI_SCALE_TENANT_BANK_H_
#define CLI_SCALE_TENANT_BANK_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/base/random.h"
#include "simulation/nodes/loaded/loaded_cluster.h"

namespace cli {

struct TenantBank {
  struct Audit {
    int64_t money = 0;
    int64_t money_expected = 0;
    int64_t wrong_balances = 0;  // The accounts that differ from the ledger.
    int64_t transfers = 0;       // The rows of the ledger.
    int64_t acknowledged = 0;

    bool ok() const {
      return money == money_expected && wrong_balances == 0 && transfers == acknowledged;
    }
  };

  int tenants;
  double share_across;  // The share of the transfers whose payee may be any tenant's.

  std::string CreateTables() const;
  // Returns the statements of a transfer. Tenants count from 1.
  std::vector<std::string> DrawTransfer(int tenant, runtime::Random* random) const;
  // The clients must have stopped.
  absl::StatusOr<Audit> Check(simulation::LoadedCluster* cluster) const;
};

}  // namespace cli

#endif  // CLI_SCALE_TENANT_BANK_H_

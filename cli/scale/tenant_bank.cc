#include "cli/scale/tenant_bank.h"

#include <limits>

#include "absl/strings/substitute.h"
#include "runtime/base/status_macros.h"

namespace cli {
namespace {

constexpr int64_t kAccountsOfTenant = 20;
constexpr int64_t kOpeningBalance = 1000;

}  // namespace

std::string TenantBank::CreateTables() const {
  return absl::Substitute(
      "CREATE TABLE accounts (tenant int, id int, balance bigint, PRIMARY KEY (tenant, id));"
      "CREATE TABLE transfers (tenant int, id bigint, payer int, payee_tenant int, payee int, "
      "amount int, PRIMARY KEY (tenant, id));"
      "INSERT INTO accounts SELECT tenant, id, $2 "
      "FROM generate_series(1, $0) tenant, generate_series(1, $1) id",
      tenants, kAccountsOfTenant, kOpeningBalance);
}

std::vector<std::string> TenantBank::DrawTransfer(int tenant, runtime::Random* random) const {
  const int64_t other = random->Chance(share_across) ? random->Uniform(1, tenants) : tenant;
  const int64_t payer = random->Uniform(1, kAccountsOfTenant);
  const int64_t payee = random->Uniform(1, kAccountsOfTenant);
  const int64_t amount = random->Uniform(1, 100);
  const int64_t id = random->Uniform(1, std::numeric_limits<int64_t>::max() / 2);
  static constexpr char kAdd[] =
      "UPDATE accounts SET balance = balance $0 $1 WHERE tenant = $2 AND id = $3";
  return {"BEGIN", absl::Substitute(kAdd, "-", amount, tenant, payer),
          absl::Substitute(kAdd, "+", amount, other, payee),
          absl::Substitute("INSERT INTO transfers VALUES ($0, $1, $2, $3, $4, $5)", tenant, id,
                           payer, other, payee, amount),
          "COMMIT"};
}

absl::StatusOr<TenantBank::Audit> TenantBank::Check(simulation::LoadedCluster* cluster) const {
  ASSIGN_OR_RETURN(
      const workload::SqlResult result,
      cluster->Ask(absl::Substitute(
          "SELECT coalesce(sum(balance), 0), "
          "count(*) FILTER (WHERE balance IS DISTINCT FROM $0 + coalesce(moved, 0)), "
          "(SELECT count(*) FROM transfers) FROM accounts FULL JOIN "
          "(SELECT tenant, id, sum(amount) AS moved FROM "
          "(SELECT tenant, payer, -amount FROM transfers UNION ALL "
          "SELECT payee_tenant, payee, amount FROM transfers) entries (tenant, id, amount) "
          "GROUP BY tenant, id) ledger USING (tenant, id)",
          kOpeningBalance)));
  const auto number = [&result](size_t column) -> int64_t {
    return std::stoll(result.rows.at(0).at(column).value_or("0"));
  };
  return Audit{.money = number(0),
               .money_expected = tenants * kAccountsOfTenant * kOpeningBalance,
               .wrong_balances = number(1),
               .transfers = number(2),
               .acknowledged = cluster->commits()};
}

}  // namespace cli

// Random walks: a bank keeps its money under crashes, partitions and lost messages.
#include <gtest/gtest.h>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/sleep.h"
#include "tests/trials.h"
#include "tests/txn/transaction_cluster.h"
#include "tests/walk_seeds.h"

namespace txn {
namespace {

using runtime::Duration;
using runtime::NodeId;
using runtime::Task;
using runtime::Timestamp;
using namespace std::chrono_literals;

constexpr int kAccounts = 8;
constexpr int64_t kBalance = 100;

Key Account(int64_t i) { return absl::StrCat(std::string(1, static_cast<char>('c' + 3 * i)), "x"); }

struct Bank {
  int committed = 0;
  int unknown = 0;
  int failed = 0;
  int checked = 0;
  Duration rest_max{};  // The longest pause of a client between two transactions.
  std::string wrong;
};

Task<absl::Status> TransferOnce(Transaction* transaction, Key from, Key to) {
  CO_ASSIGN_OR_RETURN(const Values values,
                      co_await transaction->Get({from, to}, LockMode::kUpdate));
  int64_t had[2] = {};
  for (size_t i = 0; i < 2; ++i) {
    if (!values[i] || !absl::SimpleAtoi(*values[i], &had[i])) {
      co_return absl::DataLossError("an account is gone");
    }
  }
  CO_RETURN_IF_ERROR(transaction->Put(from, absl::StrCat(had[0] - 1)));
  co_return transaction->Put(to, absl::StrCat(had[1] + 1));
}

Task<void> TransferForEver(Gateway* gateway, runtime::World* world, Bank* bank) {
  while (true) {
    const int64_t from = world->random().Uniform(0, kAccounts - 1);
    const int64_t to = (from + world->random().Uniform(1, kAccounts - 1)) % kAccounts;
    const absl::StatusOr<Timestamp> end =
        co_await gateway->Run([from, to](Transaction* transaction) {
          return TransferOnce(transaction, Account(from), Account(to));
        });
    if (end.ok()) ++bank->committed;
    if (absl::IsUnknown(end.status())) ++bank->unknown;
    if (!end.ok() && !absl::IsUnknown(end.status())) ++bank->failed;
    if (absl::IsDataLoss(end.status()) || absl::IsInternal(end.status())) {
      bank->wrong = end.status().ToString();
    }
    const Duration rest = world->random().Uniform(Duration(0), bank->rest_max);
    if (!(co_await runtime::SleepFor(rest)).ok()) co_return;
  }
}

int64_t Sum(const std::vector<std::string>& balances) {
  int64_t sum = 0;
  for (const std::string& text : balances) {
    int64_t one = 0;
    sum += absl::SimpleAtoi(text, &one) ? one : 1'000'000;
  }
  return sum;
}

// Repeatedly checks the total balance, with locking scans and snapshot scans.
Task<void> CheckForEver(Gateway* gateway, runtime::World* world, Bank* bank) {
  while ((co_await runtime::SleepFor(world->random().Uniform(1ms, bank->rest_max))).ok()) {
    std::vector<std::string> balances;
    if (world->random().Chance(0.3)) {
      const std::unique_ptr<Transaction> transaction = gateway->Begin();
      const absl::StatusOr<ScanPage> page = co_await transaction->Scan({}, LockMode::kShared);
      if (!page.ok() || !(co_await transaction->Commit()).ok()) continue;
      for (const ScannedRow& row : page->rows) balances.push_back(row.value);
    } else {
      const Duration staleness = world->random().Uniform(Duration(0), 300ms);
      const std::unique_ptr<ReadOnly> reads = gateway->BeginReadOnly(
          world->random().Chance(0.5) ? ReadBound::Strong() : ReadBound::Bounded(staleness));
      const absl::StatusOr<ScanPage> page = co_await reads->Scan({});
      if (!page.ok() || page->rows.empty()) continue;
      for (const ScannedRow& row : page->rows) balances.push_back(row.value);
    }
    ++bank->checked;
    if (balances.size() != kAccounts || Sum(balances) != kAccounts * kBalance) {
      bank->wrong = absl::StrCat(balances.size(), " accounts have ", Sum(balances));
    }
  }
}

Task<absl::StatusOr<Timestamp>> OpenAccounts(Gateway* gateway) {
  const std::unique_ptr<Transaction> transaction = gateway->Begin();
  for (int i = 0; i < kAccounts; ++i) {
    CO_RETURN_IF_ERROR(transaction->Put(Account(i), absl::StrCat(kBalance)));
  }
  co_return co_await transaction->Commit();
}

void StartClients(TransactionCluster& cluster, int node, Bank* bank) {
  for (int i = 0; i < 3; ++i) {
    cluster.Begin(node, TransferForEver(cluster.gateway(node), &cluster.world(node), bank));
  }
  cluster.Begin(node, CheckForEver(cluster.gateway(node), &cluster.world(node), bank));
}

int total_committed = 0;
int total_unknown = 0;
int total_checked = 0;

// Runs transfers under crashes, partitions and lost messages, one fault at a time.
std::string WalkBank(uint64_t seed, Duration rest_max) {
  TransactionClusterOptions options;
  options.gateway.call_max = 5s;
  options.gateway.keep_alive_every = 500ms;
  options.shards.participant.silence_max = 2s;
  TransactionCluster cluster(seed, options);
  Bank bank;
  bank.rest_max = rest_max;
  const auto opened = cluster.Await(1, OpenAccounts(cluster.gateway(1)));
  if (!opened || !opened->ok()) return "the accounts were not opened";
  for (int node = 1; node <= 4; ++node) StartClients(cluster, node, &bank);
  runtime::Random& random = cluster.universe().random();
  for (int step = 0; step < 6; ++step) {
    const int node = static_cast<int>(random.Uniform(1, 4));
    const int other = static_cast<int>(random.Uniform(1, 4));
    switch (random.Uniform(0, 3)) {
      case 0:
        cluster.world(node).Restart();
        if (!cluster.RunUntil([&] { return cluster.IsOpen(node); })) {
          return "a node does not come back";
        }
        StartClients(cluster, node, &bank);
        break;
      case 1:
        cluster.universe().Partition({{NodeId(node)}});
        if (node != other) cluster.universe().Partition({{NodeId(node)}, {NodeId(other)}});
        break;
      case 2:
        cluster.universe().link(NodeId(node), NodeId(other)).loss = 0.2;
        break;
      default:
        cluster.universe().link(NodeId(node), NodeId(other)).cut = true;
        break;
    }
    cluster.RunFor(random.Uniform(Duration(100ms), Duration(3s)));
    cluster.universe().Heal();
    cluster.RunFor(random.Uniform(Duration(10ms), Duration(1s)));
    if (!bank.wrong.empty()) return bank.wrong;
    if (!cluster.universe().violation().ok()) return cluster.universe().violation().ToString();
  }
  const int before = bank.committed;
  cluster.RunFor(6s);
  if (bank.committed < before + 8s / rest_max) {
    return absl::StrCat("only ", bank.committed - before, " transfers once all was well");
  }
  total_committed += bank.committed;
  total_unknown += bank.unknown;
  total_checked += bank.checked;
  return bank.wrong;
}

TEST(GatewayWalk, NoMoneyIsMadeOrLost) {
  tests::WalkSeeds(tests::Trials(10), [](uint64_t seed) { return WalkBank(seed, 40ms); });
  std::printf("%d transfers, %d unknown, %d sums\n", total_committed, total_unknown, total_checked);
}

// Shards fall idle between transactions. The labs use this walk, which is quick in any build.
TEST(GatewayWalk, AQuietBankKeepsItsMoneyToo) {
  tests::WalkSeeds(tests::Trials(10), [](uint64_t seed) { return WalkBank(seed, 1s); });
}

}  // namespace
}  // namespace txn

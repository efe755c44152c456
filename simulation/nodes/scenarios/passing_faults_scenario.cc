// Scenario sql-passing-faults: the same disk fault strikes one node, a majority or all nodes at
// once, and then passes. No stored byte changes. The bank runs meanwhile, and in half of the runs
// its shards split, merge and move. Nodes may restart while the fault lasts.
//
// Invariants (PX-PASSING): after each fault every node becomes healthy, serves all accounts, and
// removes what it has set aside. Only a lasting fault of single files makes a node set its store
// aside. In the end the balances match the ledger.
#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/sleep.h"
#include "simulation/nodes/scenarios/scenario_list.h"
#include "simulation/nodes/servers/server_cluster.h"
#include "simulation/nodes/servers/session_connection.h"
#include "simulation/protocol/frame/drawn_options.h"
#include "sql/engine/types/error.h"
#include "storage/faults.h"
#include "workload/sql/administration/sql_meddler.h"
#include "workload/sql/transactions/sql_bank.h"

namespace simulation {
namespace {

using simulated::NodeWorld;
using namespace std::chrono_literals;

constexpr int kFaultsPerRun = 3;
constexpr int kAccountsInBank = 40;
// A node waits longer than this before it takes an unreadable file for a damaged one.
constexpr runtime::Duration kBriefFaultMax = 8s;
constexpr runtime::Duration kLongFault = 25s;
constexpr runtime::Duration kServesAgainWithin = 100s;

using PathFilter = std::function<bool(const std::string&)>;

bool AnyPath(const std::string&) { return true; }
bool IsTablePath(const std::string& path) { return absl::EndsWith(path, ".ldb"); }

// Selects each file that is in a generation of the store now with the probability `share`.
PathFilter PresentFiles(NodeWorld* node, runtime::Random* random, double share, bool only_tables) {
  std::set<std::string> paths;
  for (const std::string& path : node->disk().Paths()) {
    if (!absl::StrContains(path, "/store/0") || (only_tables && !IsTablePath(path))) continue;
    if (random->Chance(share)) paths.insert(path);
  }
  return [paths = std::move(paths)](const std::string& path) { return paths.contains(path); };
}

// The marker that would set the node's generation in use aside.
std::string NextSetAsideMarker(NodeWorld* node) {
  std::string newest;
  for (const std::string& name : node->disk().Children("data/store")) {
    if (std::ranges::all_of(name, absl::ascii_isdigit)) newest = std::max(newest, name);
  }
  return absl::StrCat("data/store/", newest, ".damaged");
}

// When a fault may make a node set its store aside.
enum class SetsAside : uint8_t { kNever, kIfLong, kAtOnce };

struct PassingFault {
  const char* name;
  SetsAside sets_aside;
  void (*inflict)(NodeWorld* node, runtime::Random* random, simulated::DiskFaults* faults);
};

std::vector<PassingFault> PassingFaults() {
  using runtime::Random;
  using simulated::DiskFaults;
  using enum SetsAside;
  return {
      {"unreadable-disk", kNever,
       [](NodeWorld*, Random*, DiskFaults* on) { on->unreadable = AnyPath; }},
      {"unreadable-tables", kNever,
       [](NodeWorld*, Random*, DiskFaults* on) { on->unreadable = IsTablePath; }},
      {"unreadable-files", kIfLong,
       [](NodeWorld* node, Random* random, DiskFaults* on) {
         on->unreadable = PresentFiles(node, random, OneOf<double>(random, {0.5, 1}), false);
       }},
      {"no-descriptors", kNever,
       [](NodeWorld*, Random*, DiskFaults* on) {
         on->unreadable = AnyPath;
         on->unreadable_error = "Too many open files";
       }},
      {"some-failing-reads", kNever,
       [](NodeWorld*, Random*, DiskFaults* on) { on->read_error = 0.1; }},
      {"one-wrong-read", kNever,
       [](NodeWorld*, Random* random, DiskFaults* on) {
         on->reads_zeros = [left = random->Uniform(0, 60)](const std::string&) mutable {
           return left-- == 0;
         };
       }},
      {"wrong-tables", kAtOnce,
       [](NodeWorld* node, Random* random, DiskFaults* on) {
         on->reads_zeros = PresentFiles(node, random, 1, true);
       }},
      {"wrong-row-files", kAtOnce,
       [](NodeWorld* node, Random* random, DiskFaults* on) {
         on->reads_zeros = [present =
                                PresentFiles(node, random, 0.7, false)](const std::string& path) {
           return absl::EndsWith(path, ".rows") && present(path);
         };
       }},
      {"failing-writes", kNever, [](NodeWorld*, Random*, DiskFaults* on) { on->write_error = 1; }},
      {"failing-syncs", kNever, [](NodeWorld*, Random*, DiskFaults* on) { on->sync_error = 1; }},
  };
}

// Asks the node with the index `node` until it answers, and then decrements `*asking`.
runtime::Task<absl::Status> CountAccounts(simulated::Universe* universe, size_t node, int* asking) {
  while (true) {
    SessionConnector connector(universe, node);
    const auto connection = co_await connector.Connect();
    if (connection.ok()) {
      const auto counted = co_await (*connection)->Run("SELECT count(*) FROM bank_accounts");
      if (counted.ok() && counted->front().rows.front().front() != absl::StrCat(kAccountsInBank)) {
        universe->Fail("PX-PASSING: accounts are missing");
      }
      if (counted.ok()) break;
    }
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(500ms));
  }
  --*asking;
  co_return absl::OkStatus();
}

// A shard with one replica refuses reads while its files are set aside. To the clients, that looks
// like a broken connection here, so that they try again.
class RetryingConnector final : public workload::SqlConnector {
 public:
  explicit RetryingConnector(simulated::Universe* universe) : connector_(universe) {}

  runtime::Task<absl::StatusOr<std::unique_ptr<workload::SqlConnection>>> Connect() override {
    CO_ASSIGN_OR_RETURN(auto connection, co_await connector_.Connect());
    co_return std::make_unique<Connection>(std::move(connection));
  }

 private:
  class Connection final : public workload::SqlConnection {
   public:
    explicit Connection(std::unique_ptr<SqlConnection> real) : real_(std::move(real)) {}

    runtime::Task<SessionLine::Answer> Run(std::string text) override {
      SessionLine::Answer answer = co_await real_->Run(std::move(text));
      const bool refused = !answer.ok() && absl::StrContains(sql::ReportOf(answer.status()).detail,
                                                             storage::kOnlyCopyPhrase);
      if (refused) co_return absl::UnavailableError("the only copy is set aside");
      co_return answer;
    }

   private:
    const std::unique_ptr<SqlConnection> real_;
  };

  SessionConnector connector_;
};

class PassingFaultsStory {
 public:
  explicit PassingFaultsStory(simulated::Universe* universe)
      : universe_(*universe),
        random_(universe->random()),
        meddles_(random_.Chance(0.5)),
        cluster_(universe,
                 meddles_ ? ServerCluster::Master::kRestless : ServerCluster::Master::kUsual),
        connector_(universe),
        bank_(random_.Fork(), &connector_,
              {.accounts = kAccountsInBank,
               .clients = 1,
               .auditors = 1,
               .shards = 2,
               .patience = 300s}) {}

  void Run() {
    // Most logs are short, so that they cannot replace a store.
    cluster_.node_options().host.log_retained_bytes =
        OneOf<size_t>(&random_, {0, 2 << 10, 32 << 10});
    cluster_.Open();
    cluster_.Begin(bank_.Open());
    cluster_.DemandEnd("the tables cannot be made although nothing has happened");
    workload::SqlMeddler meddler(random_.Fork(), &connector_,
                                 {.table = "bank_accounts", .nodes = cluster_.nodes()});
    if (meddles_) cluster_.Begin(meddler.Work());
    cluster_.Begin(bank_.Work(3600s));
    // A restart moves the first rows into table files.
    universe_.RunFor(2s);
    for (const auto& [id, node] : universe_.nodes()) node->Restart();
    cluster_.Settle();
    for (int fault = 0; fault < kFaultsPerRun && universe_.violation().ok(); ++fault) {
      universe_.RunFor(random_.Uniform(200ms, 2s));
      Strike();
      DemandAllRows();
    }
    bank_.Stop();
    meddler.Stop();
    cluster_.DemandEnd("a client waits for an answer long after all has healed");
    cluster_.Begin(bank_.Close());
    cluster_.DemandEnd("what was written cannot be read");
    universe_.Note(bank_.figures().transfers);
  }

 private:
  // All nodes in most cases, or else a majority or one.
  std::vector<NodeWorld*> DrawVictims() {
    std::vector<NodeWorld*> victims;
    for (const auto& [id, node] : universe_.nodes()) victims.push_back(node.get());
    const int64_t all = std::ssize(victims);
    const auto count = OneOf<int64_t>(&random_, {all, all, all, all / 2 + 1, 1});
    while (std::ssize(victims) > count) {
      victims.erase(victims.begin() + random_.Uniform(0, std::ssize(victims) - 1));
    }
    return victims;
  }

  void Strike() {
    std::vector<PassingFault> faults = PassingFaults();
    // The faults that lead to a fall-back are drawn more often.
    if (random_.Chance(0.4)) {
      std::erase_if(faults, [](const auto& one) { return one.sets_aside == SetsAside::kNever; });
    }
    const PassingFault* const fault = &faults[random_.Next() % faults.size()];
    const bool is_long = random_.Chance(fault->sets_aside == SetsAside::kIfLong ? 0.7 : 0.2);
    const std::vector<NodeWorld*> victims = DrawVictims();
    if (universe_.tracing()) {
      universe_.Trace(absl::StrCat("nemesis ", fault->name, " on ", victims.size(), " nodes"));
    }
    // A crash can bring back the marker of an older generation, which proves nothing.
    std::vector<std::pair<NodeWorld*, std::string>> markers;
    markers.reserve(victims.size());
    for (NodeWorld* node : victims) markers.emplace_back(node, NextSetAsideMarker(node));
    for (NodeWorld* node : victims) fault->inflict(node, &random_, &node->disk().faults());
    // A running node has little in its files that it does not have in its caches too.
    const auto restarts = OneOf<double>(&random_, {0, 0.6, 1, 1, 1});
    for (NodeWorld* node : victims) {
      if (node->running() && random_.Chance(restarts)) node->Restart();
    }
    universe_.RunFor(is_long ? kLongFault
                             : random_.Uniform(runtime::Duration(10ms), kBriefFaultMax));
    const bool excused = fault->sets_aside == SetsAside::kAtOnce ||
                         (fault->sets_aside == SetsAside::kIfLong && is_long);
    const auto exists = [](const auto& one) { return one.first->disk().Exists(one.second); };
    if (!excused && std::ranges::any_of(markers, exists)) {
      universe_.Fail(absl::StrCat("PX-PASSING: a store is set aside after ", fault->name));
    }
    for (NodeWorld* node : victims) node->disk().faults() = {};
    if (universe_.tracing()) universe_.Trace(absl::StrCat("nemesis ends ", fault->name));
  }

  bool HasSetAside() const {
    return std::ranges::any_of(universe_.nodes(), [](const auto& one) {
      return std::ranges::any_of(one.second->disk().Paths(), [](const std::string& path) {
        return absl::EndsWith(path, ".damaged");
      });
    });
  }

  // Polls `done`, which costs too much to be asked after every event.
  void Demand(const std::function<bool()>& done, const char* complaint) {
    const runtime::MonotonicTime end = universe_.now() + kServesAgainWithin;
    while (universe_.violation().ok() && !done() && universe_.now() < end) universe_.RunFor(200ms);
    if (!universe_.violation().ok() || done()) return;
    std::string text = absl::StrCat("PX-PASSING: long after the fault, ", complaint);
    for (const auto& [id, node] : universe_.nodes()) {
      ServerNode* const server = FindServerNode(*node);
      absl::StrAppend(&text, "; node ", id.value(),
                      server == nullptr ? " down" : server->Describe());
    }
    universe_.Fail(text);
  }

  void DemandAllRows() {
    asking_ = cluster_.nodes();
    for (size_t node = 0; node < universe_.nodes().size(); ++node) {
      cluster_.Begin(CountAccounts(&universe_, node, &asking_));
    }
    Demand([this] { return asking_ == 0; }, "the accounts cannot be read");
    cluster_.Settle();
    Demand([this] { return !HasSetAside(); }, "a generation stays set aside");
  }

  simulated::Universe& universe_;
  runtime::Random& random_;
  const bool meddles_;
  ServerCluster cluster_;
  RetryingConnector connector_;
  workload::SqlBank bank_;
  int asking_ = 0;  // The nodes that have not yet counted the accounts.
};

}  // namespace

void RunSqlPassingFaultsScenario(simulated::Universe* universe) {
  PassingFaultsStory(universe).Run();
}

}  // namespace simulation

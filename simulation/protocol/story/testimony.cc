#include "simulation/protocol/story/testimony.h"

#include <iterator>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "workload/checker/report.h"

namespace simulation {

namespace {

const checker::Anomaly* SmallestAnomaly(const checker::Verdict& verdict) {
  const checker::Anomaly* smallest = nullptr;
  for (const auto& [name, found] : verdict.anomalies) {
    for (const checker::Anomaly& anomaly : found.examples) {
      if (smallest == nullptr || anomaly.transactions.size() < smallest->transactions.size())
        smallest = &anomaly;
    }
  }
  return smallest;
}

std::string Contradiction(const checker::Anomaly& anomaly) {
  if (anomaly.cycle.empty()) return "That must not happen: " + anomaly.sentence + ".";
  std::string text = "No order explains that.";
  for (const checker::AnomalyStep& step : anomaly.cycle) {
    absl::StrAppend(&text, " ", checker::TxnName(step.from), " comes before ",
                    checker::TxnName(step.to), ": ", step.why, ".");
  }
  return text;
}

std::string OperationInWords(const checker::History& history, const checker::Operation& operation) {
  const std::string key = checker::KeyName(history.keys()[operation.key]);
  if (operation.kind == checker::OperationKind::kAppend)
    return absl::StrCat("appends ", operation.value, " to ", key);
  if (operation.kind == checker::OperationKind::kWrite)
    return absl::StrCat("writes ", operation.value, " to ", key);
  if (!operation.known) return "reads " + key;
  return absl::StrCat("reads ", key, " = ",
                      history.datatype() == checker::Datatype::kLists
                          ? checker::DescribeList(history.list(operation))
                          : checker::DescribeValue(operation.value));
}

// Lists a transaction's operations on the keys that `contradiction` names.
std::string RelevantOperations(const checker::History& history, checker::TxnId id,
                               const std::string& contradiction) {
  const std::set<std::string> words = absl::StrSplit(contradiction, absl::ByAnyChar(" ,;"));
  std::vector<std::string> relevant;
  for (const checker::Operation& operation : history.operations(id)) {
    const std::string key = checker::KeyName(history.keys()[operation.key]);
    if (words.contains(key) || words.contains(key + "."))
      relevant.push_back(OperationInWords(history, operation));
  }
  return relevant.empty() ? "runs a transaction" : absl::StrJoin(relevant, ", then ");
}

const char* OutcomeInWords(checker::Outcome outcome) {
  if (outcome == checker::Outcome::kInfo) return "ends without an answer";
  return outcome == checker::Outcome::kOk ? "is acknowledged" : "is aborted";
}

double SecondsOfRun(int64_t true_time) {
  return static_cast<double>(true_time - simulated::UniverseOptions().epoch.nanoseconds()) / 1e9;
}

void TellTransaction(simulated::Universe* universe, const checker::Transaction& transaction,
                     const std::string& client, const std::string& operations) {
  const double begin = SecondsOfRun(transaction.begin_time);
  universe->Trace(absl::StrFormat("testimony arrow|%.9f|%s|cluster|%s", begin, client, operations));
  std::string outcome = OutcomeInWords(transaction.outcome);
  if (transaction.end_time != checker::kUntold) {
    const double end = SecondsOfRun(transaction.end_time);
    universe->Trace(absl::StrFormat("testimony arrow|%.9f|cluster|%s|the transaction %s", end,
                                    client, outcome));
    absl::StrAppendFormat(&outcome, " at %.4f s", end);
  }
  universe->Trace(absl::StrFormat("testimony says|%s begins at %.4f s and %s. The transaction %s.",
                                  client, begin, operations, outcome));
}

}  // namespace

bool Testify(simulated::Universe* universe, const checker::History& history,
             const checker::CheckOptions& options) {
  static constexpr const char* kClients[] = {"Alice", "Bob", "Carol", "Dave", "Erin", "Frank"};
  const absl::StatusOr<checker::Verdict> verdict = checker::Check(history, options);
  const checker::Anomaly* const anomaly = verdict.ok() ? SmallestAnomaly(*verdict) : nullptr;
  if (anomaly == nullptr) return false;
  const std::string contradiction = Contradiction(*anomaly);
  std::map<std::string, std::string> clients;  // By the checker's name of the transaction.
  for (const checker::TxnId id :
       std::set(anomaly->transactions.begin(), anomaly->transactions.end())) {
    const std::string client =
        clients.size() < std::size(kClients) ? kClients[clients.size()] : checker::TxnName(id);
    clients[checker::TxnName(id)] = client;
    TellTransaction(universe, history.transaction(id), client,
                    RelevantOperations(history, id, contradiction));
  }
  // All other names stay. The longest match wins, so "T1" is not replaced inside "T12".
  for (checker::TxnId id = 0; id < history.transactions().size(); ++id)
    clients.try_emplace(checker::TxnName(id), checker::TxnName(id));
  universe->Trace("testimony says|" + absl::StrReplaceAll(contradiction, clients));
  return true;
}

checker::HistoryRecorder TimedRecorder(const simulated::Universe* universe) {
  return checker::HistoryRecorder([universe] { return universe->true_time().nanoseconds(); });
}

void JudgeSqlHistory(simulated::Universe* universe, const checker::History& history) {
  const absl::Status judged = checker::Judge("TX-EXTERNAL", history, {});
  if (judged.ok()) return;
  universe->Fail(judged.message());
  if (universe->tracing()) Testify(universe, history, {});
}

}  // namespace simulation

#include "sql/engine/frame/shared/cluster_sessions.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/random.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/sleep.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/plan/system_view.h"
#include "sql/engine/types/format.h"
#include "sql/engine/views/view_rows.h"

namespace sql {

using runtime::Task;

Task<absl::StatusOr<std::vector<Row>>> SelectFromCluster(std::string name,
                                                         std::vector<std::string> columns,
                                                         const SessionFacts* session,
                                                         ChosenRows chosen) {
  const Table* const view = session->catalog().FindTable("isochron", name);
  const bool takes_all = chosen.column.empty();
  if (view == nullptr || (!takes_all && chosen.keys.empty())) co_return std::vector<Row>();
  const size_t tested = takes_all ? 0 : *view->FindColumn(chosen.column);
  const Type& type = view->columns[tested].type;
  std::set<std::string> keys;
  for (const Datum& key : chosen.keys) keys.insert(ToText(type, key, {}));
  const ViewLookup lookup{.column = chosen.column, .find = NoTables};
  const ViewRequest request{.view = view,
                            .lookup = takes_all ? nullptr : &lookup,
                            .keys = std::move(chosen.keys),
                            .shards = chosen.shards.empty() ? nullptr : &chosen.shards};
  CO_ASSIGN_OR_RETURN(const std::vector<Row> rows, co_await session->ReadView(&request));
  std::vector<Row> selected;
  for (const Row& row : rows) {
    // A node of an earlier release sends all its rows.
    if (!takes_all && (row[tested].is_null() || !keys.contains(ToText(type, row[tested], {}))))
      continue;
    Row values;
    for (const std::string& column : columns) values.push_back(row[*view->FindColumn(column)]);
    if (std::ranges::none_of(values, &Datum::is_null)) selected.push_back(std::move(values));
  }
  co_return selected;
}

namespace {

// Returns the waiter and the blocker of each row lock for which the transactions wait.
Task<absl::StatusOr<std::vector<Row>>> SelectWaitsOf(Row transactions,
                                                     const SessionFacts* session) {
  return SelectFromCluster("lock_waits", {"waiter", "holder"}, session,
                           {.column = "waiter", .keys = std::move(transactions)});
}

// Returns the transaction, the node and the process id of the sessions that have a transaction.
Task<absl::StatusOr<std::vector<Row>>> SelectSessionsBy(std::string column, Row keys,
                                                        const SessionFacts* session) {
  return SelectFromCluster("sessions", {"transaction", "node", "session"}, session,
                           {.column = std::move(column), .keys = std::move(keys)});
}

// Follows the waits for row locks from the holders of advisory locks. A cycle through both kinds of
// lock has no others.
Task<absl::StatusOr<RowLockWaits>> RowLockWaitsOfHolders(const AdvisoryQueues* queues,
                                                         const SessionFacts* session) {
  Row holders;
  for (const auto& [key, queue] : *queues) {
    for (const AdvisoryRequest& request : queue) {
      if (request.granted) holders.emplace_back(int64_t{request.process_id});
    }
  }
  CO_ASSIGN_OR_RETURN(const auto first,
                      co_await SelectSessionsBy("session", std::move(holders), session));
  std::set<std::string> reached;
  Row next;
  for (const Row& row : first) {
    if (reached.insert(row[0].text()).second) next.push_back(row[0]);
  }
  std::vector<Row> waits;
  while (!next.empty()) {
    CO_ASSIGN_OR_RETURN(auto found, co_await SelectWaitsOf(std::exchange(next, {}), session));
    for (Row& wait : found) {
      if (reached.insert(wait[1].text()).second) next.push_back(wait[1]);
      waits.push_back(std::move(wait));
    }
  }
  if (waits.empty()) co_return RowLockWaits();
  for (const std::string& transaction : reached) next.emplace_back(transaction);
  CO_ASSIGN_OR_RETURN(const auto sessions,
                      co_await SelectSessionsBy("transaction", std::move(next), session));
  std::map<std::string, NodeAndProcess> owners;
  for (const Row& row : sessions) owners[row[0].text()] = {row[1].integer(), row[2].integer()};
  RowLockWaits edges;
  for (const Row& wait : waits) {
    const auto waiter = owners.find(wait[0].text()), holder = owners.find(wait[1].text());
    if (waiter != owners.end() && holder != owners.end())
      edges.emplace(waiter->second, holder->second);
  }
  co_return edges;
}

// Returns the process ids of the sessions for whose row locks a session of this node waits.
Task<absl::StatusOr<std::set<int64_t>>> RowLockBlockersOf(int64_t process_id, LoopShared* database,
                                                          const SessionFacts* session) {
  std::set<int64_t> blockers;
  const std::optional<SessionRecord> waiter = co_await database->shared().FindSession(process_id);
  if (!waiter || !waiter->transaction) co_return blockers;
  Row own(1, Datum(txn::ToText(*waiter->transaction)));
  CO_ASSIGN_OR_RETURN(const auto waits, co_await SelectWaitsOf(std::move(own), session));
  Row holders;
  holders.reserve(waits.size());
  for (const Row& wait : waits) holders.push_back(wait[1]);
  CO_ASSIGN_OR_RETURN(const auto sessions,
                      co_await SelectSessionsBy("transaction", std::move(holders), session));
  for (const Row& row : sessions) blockers.insert(row[2].integer());
  co_return blockers;
}

Task<absl::StatusOr<bool>> IsInRowLockDeadlock(LoopShared* database, const SessionFacts* session) {
  CO_ASSIGN_OR_RETURN(const AdvisoryQueues queues,
                      co_await database->coordination().advisory_locks().List());
  CO_ASSIGN_OR_RETURN(const RowLockWaits row_waits,
                      co_await RowLockWaitsOfHolders(&queues, session));
  if (row_waits.empty()) co_return false;
  const auto closes = [&](const AdvisoryRequest& request) {
    return !request.granted && request.node == database->world().node().value() &&
           request.process_id == session->process_id() &&
           ClosesDeadlock(request, queues, row_waits);
  };
  co_return std::ranges::any_of(
      queues, [&](const auto& lock) { return std::ranges::any_of(lock.second, closes); });
}

}  // namespace

// The views are not read at one instant, so a cycle counts only if it is seen twice in a row.
Task<void> WatchForRowLockDeadlock(LoopShared* database, const SessionFacts* session,
                                   runtime::CancelScope* wait) {
  for (int sightings = 0; sightings < 2;) {
    if (!(co_await runtime::SleepFor(std::chrono::milliseconds(sightings == 0 ? 1000 : 100))).ok())
      co_return;
    // Each look reads all queues, so the node's waiters share a number of looks each second.
    constexpr size_t kLooksMax = 50;
    const size_t waiters = co_await database->coordination().advisory_locks().CountWaiters();
    if (sightings == 0 && waiters > kLooksMax &&
        database->world().random().Next() % waiters >= kLooksMax) {
      continue;
    }
    const absl::StatusOr<bool> seen = co_await IsInRowLockDeadlock(database, session);
    sightings = seen.value_or(false) ? sightings + 1 : 0;
  }
  wait->Cancel(
      SqlError({.sqlstate = "40P01",
                .message = "deadlock detected",
                .detail = "Sessions wait for each other's advisory locks and row locks."}));
}

Task<absl::StatusOr<Datum>> FindBlockers(Row arguments, LoopShared* database,
                                         const SessionFacts* session) {
  const NodeAndProcess waiter(database->world().node().value(), arguments[0].integer());
  CO_ASSIGN_OR_RETURN(std::set<int64_t> blockers,
                      co_await RowLockBlockersOf(waiter.second, database, session));
  CO_ASSIGN_OR_RETURN(const AdvisoryQueues queues,
                      co_await database->coordination().advisory_locks().List());
  for (const auto& [key, queue] : queues) {
    for (const AdvisoryRequest& request : queue) {
      if (request.granted || NodeAndProcess(request.node, request.process_id) != waiter) continue;
      for (const AdvisoryRequest& other : BlockersOf(request, queue))
        blockers.insert(other.process_id);
    }
  }
  if (arguments.size() > 1) {
    co_return Datum(std::ranges::any_of(arguments[1].array().elements, [&](const Datum& pid) {
      return !pid.is_null() && blockers.contains(pid.integer());
    }));
  }
  Array pids;
  for (const int64_t pid : blockers) pids.elements.emplace_back(pid);
  co_return Datum(std::move(pids));
}

Task<absl::Status> AwaitNoSessionsIn(std::string name, const SessionFacts* session) {
  const std::vector<std::string> columns = {"database"};
  const runtime::MonotonicTime deadline = runtime::Now() + std::chrono::seconds(5);
  while (true) {
    CO_ASSIGN_OR_RETURN(const auto sessions,
                        co_await SelectFromCluster("sessions", columns, session));
    const auto count =
        std::ranges::count_if(sessions, [&](const Row& row) { return row[0].text() == name; });
    if (count == 0) co_return absl::OkStatus();
    if (runtime::Now() >= deadline) {
      co_return SqlError(
          {.sqlstate = sqlstate::kObjectInUse,
           .message = absl::StrCat("database \"", name, "\" is being accessed by other users"),
           .detail = absl::StrCat("Other sessions that use the database: ", count, ".")});
    }
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(std::chrono::milliseconds(100)));
  }
}

Task<void> TerminateSessionsIn(std::string name, LoopShared* database) {
  for (const SessionRecord& session : co_await database->shared().Sessions()) {
    if (session.database != name) continue;
    std::ignore = co_await database->shared().Signal(session.process_id, SessionSignal::kTerminate);
  }
}

}  // namespace sql

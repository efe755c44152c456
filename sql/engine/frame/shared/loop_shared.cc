#include "sql/engine/frame/shared/loop_shared.h"

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "runtime/metrics/log.h"
#include "sql/engine/frame/settings/exact_time.h"
#include "sql/engine/frame/settings/history_settings.h"

namespace sql {

using runtime::Task;

void LoopShared::StartHistoryKeeper() {
  history_keeper_.emplace(&gateway_, &catalogs_, &liveness(), options_.history,
                          std::bind_front(ClusterHistoryRules, options_.history.retention),
                          std::bind_front(&NodeShared::OldestSnapshot, shared_.get()));
}

Task<absl::StatusOr<HistoryState>> LoopShared::ReadHistory() {
  return ReadHistoryState(&gateway_, &catalogs_,
                          std::bind_front(ClusterHistoryRules, options_.history.retention));
}

void LoopShared::RecordInternalError(const ErrorReport& report) {
  internal_errors_.Add();
  world_.log().Write(runtime::Severity::kError, "sql.internal_error",
                     {{"message", report.message}, {"stack", report.detail}});
}

Task<std::vector<Row>> LoopShared::ReadSessions() {
  const std::vector<SessionRecord> sessions = co_await shared_->Sessions();
  co_return RowsOfSessions(world_.node(), sessions);
}

std::vector<Row> RowsOfSessions(runtime::NodeId node, const std::vector<SessionRecord>& sessions) {
  std::vector<Row> rows;
  for (const SessionRecord& session : sessions) {
    const auto text = [](const std::string& value) {
      return value.empty() ? Datum() : Datum(value);
    };
    rows.push_back({Datum(int64_t{node.value()}), Datum(int64_t{session.process_id}),
                    Datum(session.user), Datum(session.application_name),
                    text(session.client_address), Datum(session.state),
                    Datum(ToTimestamptz(session.since)), Datum(session.query),
                    session.transaction ? Datum(txn::ToText(*session.transaction)) : Datum(),
                    Datum(session.database), Datum(session.replays)});
  }
  return rows;
}

}  // namespace sql

#include "cli/client/server_progress.h"

#include <poll.h>

#include <vector>

#include "absl/strings/substitute.h"

namespace cli {

namespace {

constexpr char kProgressQuery[] =
    "SELECT concat(phase, ', ', tuples_done, ' of ' || nullif(tuples_total, 0), ' rows') "
    "FROM pg_stat_progress_create_index WHERE pid = $0 UNION ALL "
    "SELECT concat(command, ', ', tuples_processed, ' rows') "
    "FROM pg_stat_progress_copy WHERE pid = $0";

PGconn* StartConnectingLike(PGconn* other) {
  std::vector<const char*> names;
  std::vector<const char*> values;
  PQconninfoOption* const options = PQconninfo(other);
  for (const auto* option = options; option != nullptr && option->keyword != nullptr; ++option) {
    names.push_back(option->keyword);
    values.push_back(option->val);
  }
  // Only the host that libpq chose knows the statement. The application name keeps this
  // connection out of the slots that are reserved for shells.
  names.insert(names.end(), {"host", "hostaddr", "port", "application_name", nullptr});
  values.insert(values.end(),
                {PQhost(other), PQhostaddr(other), PQport(other), "isochron progress", nullptr});
  PGconn* const pg = PQconnectStartParams(names.data(), values.data(), /*expand_dbname=*/0);
  PQconninfoFree(options);
  return pg;
}

}  // namespace

ServerProgress::ServerProgress(PGconn* watched)
    : pg_(StartConnectingLike(watched)),
      query_(absl::Substitute(kProgressQuery, PQbackendPID(watched))) {}

void ServerProgress::ContinueConnecting() {
  while (connecting_ == PGRES_POLLING_READING || connecting_ == PGRES_POLLING_WRITING) {
    pollfd ready{PQsocket(pg_), POLLIN, 0};
    if (connecting_ == PGRES_POLLING_WRITING) ready.events = POLLOUT;
    if (poll(&ready, 1, 0) <= 0) return;
    connecting_ = PQconnectPoll(pg_);
  }
}

const std::string& ServerProgress::Poll() {
  ContinueConnecting();
  if (connecting_ != PGRES_POLLING_OK) return latest_;
  while (!refused_ && PQconsumeInput(pg_) == 1 && PQisBusy(pg_) == 0) {
    PGresult* const result = PQgetResult(pg_);
    if (result == nullptr) {
      refused_ = PQsendQuery(pg_, query_.c_str()) == 0;
      break;
    }
    refused_ = PQresultStatus(result) != PGRES_TUPLES_OK;
    latest_ = PQntuples(result) > 0 ? PQgetvalue(result, 0, 0) : "";
    PQclear(result);
  }
  return latest_;
}

}  // namespace cli

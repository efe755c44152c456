#include "sql/services/standby/source.h"

#include <utility>

#include "runtime/base/status_macros.h"
#include "sql/engine/types/error.h"
#include "sql/services/changes/lsn.h"

namespace sql::standby {

absl::StatusOr<subscriptions::PublisherAddress> AddressOfSource(LoopShared* database,
                                                                const std::string& connection) {
  return subscriptions::AddressOf(&database->world(), database->options().dial, connection,
                                  std::string(kBootstrapRole), kStandbyName);
}

runtime::Task<absl::StatusOr<Source>> ConnectToSource(subscriptions::PublisherAddress address,
                                                      std::optional<size_t> only_host) {
  using subscriptions::Publisher;
  Source source;
  auto connecting = only_host ? Publisher::ConnectToHost(std::move(address), *only_host)
                              : Publisher::Connect(std::move(address));
  CO_ASSIGN_OR_RETURN(source.connection, co_await std::move(connecting));
  CO_ASSIGN_OR_RETURN(const auto rows, co_await source.connection->Query("IDENTIFY_SYSTEM", 4));
  if (rows.size() != 1)
    co_return SqlError(sqlstate::kProtocolViolation, "the first cluster did not identify itself");
  source.identifier = rows[0][0].value_or("");
  CO_ASSIGN_OR_RETURN(const changes::Lsn end, changes::ParseLsn(rows[0][2].value_or("")));
  source.now = changes::TimestampAt(end);
  co_return source;
}

absl::Status CheckSameSource(const Source& source, const std::string& identifier) {
  if (source.identifier == identifier) return absl::OkStatus();
  return SqlError(sqlstate::kNotInPrerequisiteState,
                  "the connection leads to another cluster than the one that this standby follows");
}

}  // namespace sql::standby

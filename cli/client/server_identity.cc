#include "cli/client/server_identity.h"

#include <libpq-fe.h>

#include <algorithm>
#include <memory>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "cli/client/sql_target.h"
#include "cli/common/printable.h"
#include "runtime/base/status_macros.h"

namespace cli {
namespace {

constexpr char kOurProduct[] = "Isochron";

absl::StatusOr<std::string> AskProduct(SqlClient* client) {
  // A node shows its settings even without a majority, while version() waits for the catalog.
  const absl::StatusOr<ResultTable> settings = client->Ask("SHOW ALL");
  const auto is_ours = [](const auto& row) { return row.at(0) == "isochron.keep_timeline"; };
  if (settings.ok() && std::ranges::any_of(settings->rows, is_ours))
    return std::string(kOurProduct);
  ASSIGN_OR_RETURN(const ResultTable answer, client->Ask("SELECT version()"));
  const std::string version = answer.rows.empty() ? "" : answer.rows[0].at(0).value_or("");
  if (absl::StrContains(version, kOurProduct)) return std::string(kOurProduct);
  return version.substr(0, version.find(' '));
}

// The options override the variables that describe the other server.
bool NodeAnswersAtDefaultAddress(const SqlClient& other) {
  const std::string address =
      ConnectionInfo(kDefaultSqlPort) + " hostaddr=127.0.0.1 sslmode=prefer";
  const absl::StatusOr<std::unique_ptr<SqlClient>> client =
      SqlClient::Connect(SqlTarget{.address = address, .prompt = SqlTarget::Prompt::kNever});
  // A server that refuses the role counts as a node, unless it may be the other server itself.
  if (!client.ok()) {
    const std::string host = other.host();
    const bool local = host == "localhost" || host == "127.0.0.1" || host.starts_with('/');
    return !(local && other.port() == kDefaultSqlPort) && ServerAnswers(address);
  }
  const absl::StatusOr<ServerIdentity> server = IdentifyServer(client->get());
  return !server.ok() || server->product == kOurProduct;
}

}  // namespace

std::string ServerIdentity::Line() const {
  return Printable(
      absl::StrCat("Connected to ", product, " at ", address, ", database ", database, "."));
}

absl::StatusOr<ServerIdentity> IdentifyServer(SqlClient* client) {
  ASSIGN_OR_RETURN(const std::string product, AskProduct(client));
  return ServerIdentity{
      .product = product, .address = client->address(), .database = client->database()};
}

absl::Status CheckServerIsMeant(SqlClient* client) {
  // If the server refuses even these queries, the command reports its own error.
  const absl::StatusOr<ServerIdentity> server = IdentifyServer(client);
  if (!server.ok() || server->product == kOurProduct || !NodeAnswersAtDefaultAddress(*client))
    return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("PGHOST, PGPORT or PGSERVICE leads to ", server->product, " at ",
                   server->address, ", but a node answers at 127.0.0.1:", kDefaultSqlPort,
                   "; name the one that you mean, with --at or with -h and -p"));
}

bool ServerAnswers(const std::string& address) {
  const PGPing answer = PQping(ConnectionInfo(address).c_str());
  return answer == PQPING_OK || answer == PQPING_REJECT;
}

}  // namespace cli

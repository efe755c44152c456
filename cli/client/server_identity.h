// Finds out which server a client has reached, and whether other servers are up.
#ifndef CLI_CLIENT_SERVER_IDENTITY_H_
#define CLI_CLIENT_SERVER_IDENTITY_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cli/client/sql_client.h"

namespace cli {

struct ServerIdentity {
  std::string product;  // "Isochron", or else the first word of version().
  std::string address;
  std::string database;

  // Returns the first line of a workload's output.
  std::string Line() const;
};

absl::StatusOr<ServerIdentity> IdentifyServer(SqlClient* client);

// For a client that has followed psql's variables. Fails if they have led to a server that is not
// Isochron while a node answers at the default address, because the user may mean either.
absl::Status CheckServerIsMeant(SqlClient* client);

// Whether a server listens there. It need not let this client in.
bool ServerAnswers(const std::string& address);

}  // namespace cli

#endif  // CLI_CLIENT_SERVER_IDENTITY_H_

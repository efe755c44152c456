// ConnectionFlags: how the user of any client command names nodes, a role and a database.
//
// A flag overrides the address. Without an address, psql's variables fill in what the flags omit.
#ifndef CLI_CONNECTION_FLAGS_H_
#define CLI_CONNECTION_FLAGS_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/client/server_identity.h"
#include "cli/client/sql_client.h"
#include "cli/client/sql_target.h"
#include "cli/common/command.h"

namespace cli {

// The heading of these flags in a command's help.
inline constexpr char kConnectionGroup[] = "Connection";

// How one command's connection flags differ from the usual ones.
struct ConnectionRules {
  // The number of addresses that may be given as words. With kNone, see TakeAddresses().
  enum class Words : uint8_t { kNone, kOne, kSeveral };

  Words words = Words::kOne;
  // The command chooses its database itself, so it gets no -d here. PGDATABASE does not apply.
  bool own_database = false;
  // psql's variables describe another server.
  bool foreign_variables = false;
  // The command runs against PostgreSQL too. A URL gets libpq's default database, and commas
  // separate URLs.
  bool workload = false;
};

class ConnectionFlags {
 public:
  explicit ConnectionFlags(ConnectionRules rules = {}) : rules_(rules) {}

  // Call it after the command's own positional arguments are added. -h without a host still prints
  // the help.
  void Describe(CLI::App* command);
  // Takes those of a command's own words that have a port or are URLs.
  void TakeAddresses(std::vector<std::string>* words);
  // Whether the command line has an address or any of the flags.
  bool given() const;

  // Returns a target for each address, and at least one. If psql's variables choose the server,
  // it connects for CheckServerIsMeant().
  absl::StatusOr<std::vector<SqlTarget>> Targets() const;
  // Connects to the first target that answers.
  absl::StatusOr<std::unique_ptr<SqlClient>> Connect() const;
  // Returns the targets if one of them answers. They have the password, if the user had to type it.
  // `reached`, if given, receives the server that has answered.
  absl::StatusOr<std::vector<SqlTarget>> Reach(ServerIdentity* reached = nullptr) const;

 private:
  absl::StatusOr<std::vector<std::string>> SplitAddresses(
      const std::vector<std::string>& lists) const;
  void ApplyVariables(SqlTarget* target) const;

  const ConnectionRules rules_;
  std::string word_;
  std::vector<std::string> words_;
  std::vector<std::string> at_;
  SqlTarget flags_;  // Its address is not used.
};

}  // namespace cli

#endif  // CLI_CONNECTION_FLAGS_H_

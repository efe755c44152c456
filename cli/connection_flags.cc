#include "cli/connection_flags.h"

#include <CLI/CLI.hpp>
#include <cstdio>
#include <cstdlib>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "cli/common/command.h"
#include "cli/common/parse.h"
#include "cli/common/printable.h"
#include "runtime/base/status_macros.h"

namespace cli {
namespace {

void FillFromVariable(const char* name, std::string* part) {
  const char* const value = std::getenv(name);
  if (part->empty() && value != nullptr) *part = value;
}

bool VariablesNameServer() {
  std::string value;
  for (const char* const name : {"PGHOST", "PGHOSTADDR", "PGPORT", "PGSERVICE"})
    FillFromVariable(name, &value);
  return !value.empty();
}

bool HasPortOrKeyword(const std::string& word) {
  return word.find_first_of(":=") != std::string::npos;
}

// In a URL or a connection string, -h and -p replace a part on purpose.
void WarnOfReplacedParts(const std::string& address, const SqlTarget& flags) {
  if (IsConnectionString(address)) return;
  const auto [host, port] = SplitAddress(address);
  if (!host.empty() && !flags.host.empty() && host != flags.host)
    std::fprintf(stderr, "WARNING: the host %s has no effect with -h\n", Printable(host).c_str());
  if (!port.empty() && !flags.port.empty() && port != flags.port)
    std::fprintf(stderr, "WARNING: the port %s has no effect with -p\n", Printable(port).c_str());
}

}  // namespace

void ConnectionFlags::Describe(CLI::App* command) {
  using Prompt = SqlTarget::Prompt;
  if (rules_.words == ConnectionRules::Words::kOne)
    command->add_option("address", word_, "A node's SQL address, as for --at");
  if (rules_.words == ConnectionRules::Words::kSeveral)
    command->add_option("addresses", words_, "The SQL addresses of nodes, as for --at");
  command->set_help_flag("--help", "Print this help message and exit; so does -h without a host");
  const auto set_host = [this](const std::string& host) {
    if (host.empty()) throw CLI::CallForHelp();
    flags_.host = host;
  };
  // CLI11 calls these in the order of the options, so -W wins.
  const auto never_ask = [this] { flags_.prompt = Prompt::kNever; };
  const auto always_ask = [this, command] {
    WarnOfIdleFlags(*command, {"-w"}, "with -W");
    flags_.prompt = Prompt::kAlways;
  };
  std::vector<CLI::Option*> options = {
      command
          ->add_option("--at", at_,
                       "host:port or postgresql://..., comma-separated (default: 127.0.0.1:5433)")
          ->allow_extra_args(false),
      command->add_option_function<std::string>("-h,--host", set_host, "The node's host")
          ->expected(0, 1),
      command->add_option("-p,--port", flags_.port, "The node's SQL port")
          ->check(CLI::Range(1, 65535).description("")),
      command->add_option("-U,--username", flags_.user, "The role (default: isochron)")};
  if (!rules_.own_database) {
    options.push_back(command->add_option("-d,--database,--dbname", flags_.database,
                                          "The database (default: isochron), or a URL"));
  }
  options.push_back(
      command->add_flag_callback("-w,--no-password", never_ask, "Never ask for a password"));
  options.push_back(command->add_flag_callback("-W,--password", always_ask,
                                               "Ask for the password before connecting"));
  for (CLI::Option* const option : options) option->group(kConnectionGroup);
}

void ConnectionFlags::TakeAddresses(std::vector<std::string>* words) {
  std::vector<std::string> others;
  for (std::string& word : *words) {
    const bool is_address = !word.empty() && (HasPortOrKeyword(word) || LacksHost(word));
    (is_address ? words_ : others).push_back(std::move(word));
  }
  *words = std::move(others);
}

bool ConnectionFlags::given() const {
  return !words_.empty() || !at_.empty() || flags_.prompt != SqlTarget::Prompt::kIfNeeded ||
         !absl::StrCat(word_, flags_.host, flags_.port, flags_.user, flags_.database).empty();
}

absl::StatusOr<std::vector<std::string>> ConnectionFlags::SplitAddresses(
    const std::vector<std::string>& lists) const {
  std::vector<std::string> addresses;
  for (const std::string& list : lists) {
    // A URL may list several hosts itself.
    if (list.empty() || (IsConnectionString(list) && !rules_.workload)) {
      addresses.push_back(list);
      continue;
    }
    ASSIGN_OR_RETURN(const std::vector<std::string> names, ParseNames(list));
    addresses.insert(addresses.end(), names.begin(), names.end());
  }
  return addresses;
}

// A script's address must mean the same in every environment. Only for a URL or a connection string
// does libpq itself apply the variables.
void ConnectionFlags::ApplyVariables(SqlTarget* target) const {
  if (!target->address.empty()) return;
  if (rules_.foreign_variables) {
    target->address = kDefaultSqlPort;
    return;
  }
  if (target->host.empty()) {
    std::string service;
    FillFromVariable("PGSERVICE", &service);
    target->address = TextOfOptions({{"service", service}});
    if (!service.empty()) return;
  }
  FillFromVariable("PGHOST", &target->host);
  FillFromVariable("PGUSER", &target->user);
  if (!rules_.own_database) FillFromVariable("PGDATABASE", &target->database);
}

absl::StatusOr<std::vector<SqlTarget>> ConnectionFlags::Targets() const {
  SqlTarget common = flags_;
  if (rules_.workload) common.default_database.clear();
  std::vector<std::string> lists = words_;
  if (!word_.empty()) lists.push_back(word_);
  // As in psql, a word after -h or -p names the database, and -d takes a URL too.
  if (lists.size() == 1 && !HasPortOrKeyword(lists[0]) && !rules_.own_database &&
      common.database.empty() && !(common.host.empty() && common.port.empty())) {
    common.database = std::exchange(lists, {})[0];
  }
  if (!lists.empty() && !at_.empty())
    return absl::InvalidArgumentError(absl::StrCat("give either --at or the address ", lists[0]));
  if (lists.empty()) lists = at_;
  ASSIGN_OR_RETURN(std::vector<std::string> addresses, SplitAddresses(lists));
  if (addresses.empty())
    addresses = {IsConnectionString(common.database) ? std::exchange(common.database, "") : ""};
  std::vector<SqlTarget> targets;
  for (const std::string& address : addresses) {
    WarnOfReplacedParts(address, common);
    SqlTarget& target = targets.emplace_back(common);
    target.address = address;
    ApplyVariables(&target);
  }
  const bool has_address = !absl::StrCat(addresses.front(), flags_.host, flags_.port).empty();
  if (!has_address && !rules_.foreign_variables && VariablesNameServer()) {
    ASSIGN_OR_RETURN(const std::unique_ptr<SqlClient> client, SqlClient::ConnectToAny(targets));
    RETURN_IF_ERROR(CheckServerIsMeant(client.get()));
    for (SqlTarget& target : targets) target.password = client->target().password;
  }
  return targets;
}

absl::StatusOr<std::unique_ptr<SqlClient>> ConnectionFlags::Connect() const {
  ASSIGN_OR_RETURN(const std::vector<SqlTarget> targets, Targets());
  return SqlClient::ConnectToAny(targets);
}

absl::StatusOr<std::vector<SqlTarget>> ConnectionFlags::Reach(ServerIdentity* reached) const {
  ASSIGN_OR_RETURN(std::vector<SqlTarget> targets, Targets());
  ASSIGN_OR_RETURN(const std::unique_ptr<SqlClient> client, SqlClient::ConnectToAny(targets));
  for (SqlTarget& target : targets) target.password = client->target().password;
  if (reached != nullptr) {
    ASSIGN_OR_RETURN(*reached, IdentifyServer(client.get()));
  }
  return targets;
}

}  // namespace cli

#include "cli/client/sql_target.h"

#include <libpq-fe.h>

#include <cstdlib>
#include <memory>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"

namespace cli {

bool IsConnectionString(absl::string_view address) {
  return absl::StrContains(address, '=') || absl::StrContains(address, "://");
}

bool LacksHost(absl::string_view address) {
  if (address.find(':') == 0) address.remove_prefix(1);
  return address.find_first_not_of("0123456789") == absl::string_view::npos;
}

HostAndPort SplitAddress(const std::string& address) {
  const bool only_port = LacksHost(address);
  const size_t colon = address.ends_with(']') ? std::string::npos : address.rfind(':');
  std::string host = only_port ? "" : address.substr(0, colon);
  std::erase_if(host, [](char c) { return c == '[' || c == ']'; });
  return {host, only_port || colon != std::string::npos ? address.substr(colon + 1) : ""};
}

std::string ConnectionInfo(const std::string& address) {
  if (IsConnectionString(address)) return address;
  auto [host, port] = SplitAddress(address);
  if (LacksHost(address)) host = "127.0.0.1";
  if (const char* const chosen = std::getenv("PGPORT"); port.empty())
    port = chosen != nullptr && *chosen != '\0' ? chosen : kDefaultSqlPort;
  return absl::StrCat("host=", host, " port=", port,
                      " user=isochron dbname=isochron connect_timeout=5");
}

absl::StatusOr<ConnectionOptions> OptionsOfTarget(const SqlTarget& target) {
  const std::unique_ptr<PQconninfoOption, decltype(&PQconninfoFree)> parsed(
      PQconninfoParse(ConnectionInfo(target.address).c_str(), nullptr), PQconninfoFree);
  // libpq's message may quote the password.
  if (parsed == nullptr) return absl::InvalidArgumentError("an address or URL is malformed");
  ConnectionOptions options;
  for (const auto* option = parsed.get(); option->keyword != nullptr; ++option) {
    if (option->val != nullptr) options[option->keyword] = option->val;
  }
  for (const auto& [keyword, value] : {std::pair("dbname", &target.database),
                                       {"user", &target.user},
                                       {"host", &target.host},
                                       {"port", &target.port},
                                       {"password", &target.password}}) {
    if (!value->empty()) options[keyword] = *value;
  }
  return options;
}

std::string TextOfOptions(const ConnectionOptions& options) {
  std::string text;
  for (const auto& [keyword, value] : options) {
    if (value.empty()) continue;
    absl::StrAppend(&text, text.empty() ? "" : " ", keyword, "='",
                    absl::StrReplaceAll(value, {{"\\", "\\\\"}, {"'", "\\'"}}), "'");
  }
  return text;
}

}  // namespace cli

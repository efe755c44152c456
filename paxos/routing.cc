#include "paxos/routing.h"

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "runtime/world/host_table.h"

namespace paxos {
namespace {

// Part of the protocol: only an error's code and message cross the network.
constexpr absl::string_view kRedirectText = "the replica is on shard loop ";

}  // namespace

std::string MethodAtHost(const char* path, int host) {
  return host == 0 ? path : absl::StrCat(path, host);
}

std::optional<int> OtherHostOf(runtime::Network* network, uint64_t group, int host) {
  const runtime::HostTable* const table = network->hosts();
  const auto* const entry = table == nullptr ? nullptr : table->Find(network->self(), group);
  const int found = entry == nullptr ? host : entry->host.load();
  return found == host ? std::nullopt : std::optional(found);
}

int HostToCall(runtime::Network* network, runtime::NodeId node, uint64_t group) {
  const runtime::HostTable* const table = network->hosts();
  return table == nullptr ? 0 : table->HostOf(node, group);
}

namespace internal {

absl::Status RedirectTo(int host) {
  return absl::UnavailableError(absl::StrCat(kRedirectText, host));
}

bool LearnRedirect(runtime::Network* network, runtime::NodeId node, uint64_t group,
                   const absl::Status& error) {
  const size_t at = error.message().find(kRedirectText);
  int host = 0;
  if (!absl::IsUnavailable(error) || at == absl::string_view::npos || network->hosts() == nullptr ||
      !absl::SimpleAtoi(error.message().substr(at + kRedirectText.size()), &host)) {
    return false;
  }
  if (node != network->self()) network->hosts()->FindOrAdd(node, group, host).host = host;
  return true;
}

}  // namespace internal
}  // namespace paxos

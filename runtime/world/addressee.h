// The check that a call or a message has reached the node it was meant for (SH-ADDRESSEE).
//
// A node that lost its disk rejoins under a new number, usually at its old address. Its peers still
// send the old number's traffic there. The real and the simulated network both refuse that traffic
// before any handler sees it, so the old node looks like any other node that is down.
#ifndef RUNTIME_WORLD_ADDRESSEE_H_
#define RUNTIME_WORLD_ADDRESSEE_H_

#include <cstddef>
#include <cstdint>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/strong_id.h"

namespace runtime {

// A peer number for an address whose node is unknown, such as the `index`th argument of --join.
// No node has such a number, and any node may answer for it.
constexpr NodeId PlaceholderNode(size_t index) {
  return NodeId(0xffff'0000U + static_cast<uint32_t>(index));
}

// UNAVAILABLE unless node `found` may answer for `meant`. `meant` is 0 if the caller named no node.
inline absl::Status CheckAddressee(NodeId meant, NodeId found) {
  if (meant == found || meant == NodeId() || meant >= PlaceholderNode(0)) return absl::OkStatus();
  return absl::UnavailableError(
      absl::StrCat("the address of node ", meant.value(), " now belongs to node ", found.value()));
}

}  // namespace runtime

#endif  // RUNTIME_WORLD_ADDRESSEE_H_

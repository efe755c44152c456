// Envelope: a call or message on its way through a relay. Its encoding is one line of text with the
// fields in the order below, followed by the payload.
#ifndef RUNTIME_RELAY_ENVELOPE_H_
#define RUNTIME_RELAY_ENVELOPE_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/world/network.h"

namespace runtime {

struct Envelope {
  NodeId origin;
  NodeId target;
  MessageKind kind = {};  // Used only for one-way messages.
  // The timeout, lane and method are used only for calls.
  Duration timeout = {};
  Lane lane = Lane::kOwn;
  std::string method = {};

  std::string payload = {};

  std::string Encode() const;
  // INVALID_ARGUMENT if the bytes are not an envelope.
  static absl::StatusOr<Envelope> Decode(absl::string_view bytes);
};

}  // namespace runtime

#endif  // RUNTIME_RELAY_ENVELOPE_H_

// Wire encodings of payloads, statuses, and the sender's identity and clock stamp.
#ifndef RUNTIME_REAL_NETWORK_WIRE_H_
#define RUNTIME_REAL_NETWORK_WIRE_H_

#include <grpcpp/support/byte_buffer.h>
#include <grpcpp/support/status.h>
#include <grpcpp/support/string_ref.h>

#include <map>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "runtime/world/network.h"

namespace isochron::runtime {
class Stamp;
}

namespace real {

// The single gRPC method of all own-lane calls. The metadata entry kMethodKey names the handler.
inline constexpr char kCallMethod[] = "/isochron.runtime.Peer/Call";
inline constexpr char kMethodKey[] = "isochron-method";
// The metadata entry with the number of the node that a call is meant for, in decimal.
inline constexpr char kAddresseeKey[] = "isochron-to";

// The maximum size of a message in either direction.
inline constexpr int kWireBytesMax = 64 << 20;

grpc::ByteBuffer ToByteBuffer(const std::string& bytes);
std::string ToString(const grpc::ByteBuffer& buffer);

// Returns the error for a call to a method that has no handler.
absl::Status NotServed(runtime::NodeId self, const std::string& method);

// Returns FAILED_PRECONDITION, worded for the caller, if the caller's cluster (`its`) differs from
// this node's (`own`). Cluster 0, for a node that has not joined one yet, matches any cluster.
absl::Status CheckCluster(runtime::NodeId self, uint64_t own, runtime::NodeId caller, uint64_t its);

// Convert between gRPC and Abseil statuses, which use the same codes.
absl::Status ToAbsl(const grpc::Status& status);
grpc::Status ToGrpc(const absl::Status& status);

// The sender of a request or reply, with its clock stamp (TT-CONTRADICTION). It is encoded in the
// metadata entry kSenderKey, little-endian: the node in 4 bytes, then earliest, latest and the
// cluster in 8 bytes each.
struct Sender {
  runtime::NodeId node;
  runtime::ClockStamp stamp;
  uint64_t cluster = 0;  // The id of the sender's cluster. Replies omit it.
};
inline constexpr char kSenderKey[] = "isochron-stamp-bin";

std::string EncodeSender(const Sender& sender);
// Returns nullopt if the kSenderKey entry is missing or malformed.
std::optional<Sender> FindSender(const std::multimap<grpc::string_ref, grpc::string_ref>& metadata);

// Returns an empty string if the kMethodKey entry is missing.
std::string FindMethod(const std::multimap<grpc::string_ref, grpc::string_ref>& metadata);

// Returns node 0 if the kAddresseeKey entry is missing.
runtime::NodeId FindAddressee(const std::multimap<grpc::string_ref, grpc::string_ref>& metadata);

// Convert a clock stamp to and from its protobuf form.
void Encode(runtime::ClockStamp stamp, isochron::runtime::Stamp* to);
runtime::ClockStamp Decode(const isochron::runtime::Stamp& stamp);

}  // namespace real

#endif  // RUNTIME_REAL_NETWORK_WIRE_H_

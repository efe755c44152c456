// Converts directory records to and from protobuf (cluster/records.proto).
#ifndef CLUSTER_DIRECTORY_RECORDS_H_
#define CLUSTER_DIRECTORY_RECORDS_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "cluster/directory/directory.h"
#include "cluster/records.pb.h"

namespace cluster {

namespace wire = ::isochron::server;

void Encode(const runtime::Release& release, wire::Release* out);
runtime::Release Decode(const wire::Release& in);
void Encode(const NodeRecord& node, wire::Node* out);
NodeRecord Decode(const wire::Node& in);
void Encode(const ShardRecord& shard, wire::Shard* out);
// Fails with DATA_LOSS if the configuration is invalid.
absl::StatusOr<ShardRecord> Decode(const wire::Shard& in);
void Encode(const Directory& directory, wire::Directory* out);
absl::StatusOr<Directory> Decode(const wire::Directory& in);

// Serializes deterministically: equal directories yield equal bytes.
std::string ToBytes(const Directory& directory);
absl::StatusOr<Directory> DirectoryFromBytes(absl::string_view bytes);

}  // namespace cluster

#endif  // CLUSTER_DIRECTORY_RECORDS_H_

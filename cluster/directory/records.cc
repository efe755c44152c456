#include "cluster/directory/records.h"

#include <utility>

#include "paxos/codec.h"
#include "runtime/base/status_macros.h"

namespace cluster {

void Encode(const runtime::Release& release, wire::Release* out) {
  out->set_number(release.number);
  out->set_oldest_level(runtime::NumberOf(release.oldest));
  out->set_newest_level(runtime::NumberOf(release.newest));
}

runtime::Release Decode(const wire::Release& in) {
  if (in.number().empty()) return {};
  return {in.number(), runtime::LevelOf(in.oldest_level()), runtime::LevelOf(in.newest_level())};
}

void Encode(const NodeRecord& node, wire::Node* out) {
  out->set_node(node.node.value());
  out->set_address(node.address);
  out->set_sql_address(node.sql_address);
  out->set_http_address(node.http_address);
  out->set_zone(node.zone);
  out->set_region(node.region);
  out->set_started(node.started.nanoseconds());
  Encode(node.release, out->mutable_release());
}

NodeRecord Decode(const wire::Node& in) {
  return {.node = runtime::NodeId(in.node()),
          .address = in.address(),
          .sql_address = in.sql_address(),
          .http_address = in.http_address(),
          .zone = in.zone(),
          .started = runtime::Timestamp(in.started()),
          .release = Decode(in.release()),
          .region = in.region()};
}

void Encode(const ShardRecord& shard, wire::Shard* out) {
  out->set_group(shard.group.value());
  out->set_start(shard.descriptor.keys.span().start);
  out->set_end(shard.descriptor.keys.span().end);
  out->set_inner(shard.descriptor.keys.EncodeInner());
  out->set_generation(shard.descriptor.generation);
  paxos::EncodeConfiguration(shard.configuration, out->mutable_configuration());
  out->set_configured_at(shard.configured_at.value());
}

absl::StatusOr<ShardRecord> Decode(const wire::Shard& in) {
  ShardRecord shard;
  shard.group = storage::GroupId(in.group());
  ASSIGN_OR_RETURN(shard.descriptor.keys,
                   storage::KeySet::Decode({in.start(), in.end()}, in.inner()));
  shard.descriptor.generation = in.generation();
  ASSIGN_OR_RETURN(shard.configuration, paxos::DecodeConfiguration(in.configuration()));
  ASSIGN_OR_RETURN(shard.configured_at, paxos::DecodeSlot(in.configured_at()));
  return shard;
}

void Encode(const Directory& directory, wire::Directory* out) {
  for (const auto& [node, record] : directory.nodes()) Encode(record, out->add_nodes());
  for (const runtime::NodeId node : directory.removed()) out->add_removed(node.value());
  for (const auto& [group, record] : directory.shards()) Encode(record, out->add_shards());
}

absl::StatusOr<Directory> Decode(const wire::Directory& in) {
  Directory directory;
  for (const uint32_t node : in.removed()) directory.Remove(runtime::NodeId(node));
  for (const wire::Node& node : in.nodes()) directory.Merge(Decode(node));
  for (const wire::Shard& one : in.shards()) {
    ASSIGN_OR_RETURN(const ShardRecord shard, Decode(one));
    directory.Merge(shard);
  }
  return directory;
}

std::string ToBytes(const Directory& directory) {
  wire::Directory out;
  Encode(directory, &out);
  return out.SerializeAsString();
}

absl::StatusOr<Directory> DirectoryFromBytes(absl::string_view bytes) {
  wire::Directory in;
  if (bytes.size() > (size_t{1} << 30) ||
      !in.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
    return absl::DataLossError("the list of nodes and shards cannot be parsed");
  }
  return Decode(in);
}

}  // namespace cluster

#include "cluster/time_record.h"

#include "cluster/service.pb.h"

namespace cluster {

void EncodeMasters(const truetime::Masters& masters, isochron::server::TimeMasters* out) {
  out->set_version(masters.version);
  for (const runtime::NodeId node : masters.from) out->add_from(node.value());
  for (const runtime::NodeId node : masters.to) out->add_to(node.value());
  for (const runtime::NodeId node : masters.fenced) out->add_fenced(node.value());
}

truetime::Masters DecodeMasters(const isochron::server::TimeMasters& in) {
  truetime::Masters masters{.version = in.version()};
  for (const uint32_t node : in.from()) masters.from.emplace(node);
  for (const uint32_t node : in.to()) masters.to.emplace(node);
  for (const uint32_t node : in.fenced()) masters.fenced.emplace(node);
  return masters;
}

std::string EncodeTimeRecord(const TimeRecord& record) {
  isochron::server::TimeFile out;
  EncodeMasters(record.masters, out.mutable_masters());
  out.set_ceiling(record.ceiling.nanoseconds());
  return out.SerializeAsString();
}

std::optional<TimeRecord> DecodeTimeRecord(const std::string& bytes) {
  isochron::server::TimeFile in;
  if (!in.ParseFromString(bytes) || !in.has_masters()) return std::nullopt;
  return TimeRecord{DecodeMasters(in.masters()), runtime::Timestamp(in.ceiling())};
}

}  // namespace cluster

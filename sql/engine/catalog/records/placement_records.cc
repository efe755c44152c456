#include "sql/engine/catalog/records/placement_records.h"

#include <algorithm>

namespace sql {
namespace {

using StoredCounts = google::protobuf::RepeatedPtrField<isochron::sql::Placement::InRegion>;

void EncodeCounts(const NamedPlacement::Counts& counts, StoredCounts* out) {
  for (const NamedPlacement::InRegion& some : counts) {
    auto* const stored = out->Add();
    stored->set_region(some.region);
    stored->set_count(some.count);
  }
}

NamedPlacement::Counts DecodeCounts(const StoredCounts& in) {
  NamedPlacement::Counts counts;
  for (const auto& stored : in) counts.push_back({stored.region(), stored.count()});
  return counts;
}

}  // namespace

void EncodePlacement(const NamedPlacement& placement, isochron::sql::Placement* out) {
  out->set_name(placement.name);
  out->set_survive(static_cast<uint32_t>(placement.survive));
  EncodeCounts(placement.voters, out->mutable_voters());
  EncodeCounts(placement.witnesses, out->mutable_witnesses());
  EncodeCounts(placement.read_only, out->mutable_read_only());
  for (const std::string& region : placement.leaders) out->add_leaders(region);
}

NamedPlacement DecodePlacement(const isochron::sql::Placement& in) {
  constexpr auto kLast = static_cast<uint32_t>(NamedPlacement::Survive::kRegion);
  return {.name = in.name(),
          .survive = static_cast<NamedPlacement::Survive>(std::min(in.survive(), kLast)),
          .voters = DecodeCounts(in.voters()),
          .witnesses = DecodeCounts(in.witnesses()),
          .read_only = DecodeCounts(in.read_only()),
          .leaders = {in.leaders().begin(), in.leaders().end()}};
}

}  // namespace sql

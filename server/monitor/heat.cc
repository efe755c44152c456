#include "server/monitor/heat.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "server/monitor/monitor.pb.h"

namespace server {

namespace {

// Joins at least half of the pairs of cells, namely the colder ones.
Heat Coarsened(Heat heat) {
  std::vector<float> pairs;
  for (size_t i = 1; i < heat.size(); i += 2)
    pairs.push_back(heat[i - 1].requests + heat[i].requests);
  std::ranges::sort(pairs);
  const float median = pairs[pairs.size() / 2];
  Heat fewer;
  for (size_t i = 0; i < heat.size(); ++i) {
    if (i % 2 == 0 || fewer.back().requests + heat[i].requests > median) {
      fewer.push_back(std::move(heat[i]));
    } else {
      fewer.back().requests += heat[i].requests;
      fewer.back().writes += heat[i].writes;
    }
  }
  return fewer;
}

}  // namespace

void AddHeat(const Heat& from, float weight, Heat* onto) {
  Heat& cells = *onto;
  if (cells.empty()) return;
  for (size_t i = 0, first = 0; i < from.size(); ++i) {
    while (first + 1 < cells.size() && cells[first + 1].start <= from[i].start) ++first;
    size_t end = first + 1;
    while (end < cells.size() && (i + 1 == from.size() || cells[end].start < from[i + 1].start))
      ++end;
    const float share = weight / static_cast<float>(end - first);
    for (size_t k = first; k < end; ++k) {
      cells[k].requests += share * from[i].requests;
      cells[k].writes += share * from[i].writes;
    }
  }
}

std::string EncodeHeat(Heat heat) {
  while (heat.size() > kHeatCellsMax) heat = Coarsened(std::move(heat));
  isochron::server::Heat message;
  for (HeatCell& cell : heat) {
    message.add_starts(std::move(cell.start));
    message.add_requests(cell.requests);
    message.add_writes(cell.writes);
  }
  return message.SerializeAsString();
}

Heat DecodeHeat(const std::string& bytes) {
  isochron::server::Heat message;
  Heat heat;
  if (!message.ParseFromString(bytes)) return heat;
  const int cells =
      std::min({message.starts_size(), message.requests_size(), message.writes_size()});
  for (int i = 0; i < cells; ++i)
    heat.push_back({message.starts(i), message.requests(i), message.writes(i)});
  return heat;
}

}  // namespace server

// Heat: the rates of requests over the key space.
//
// It is kept by key and not by shard, so the past keeps its place when shards split or merge. All
// functions here preserve the total rate.
#ifndef SERVER_MONITOR_HEAT_H_
#define SERVER_MONITOR_HEAT_H_

#include <cstddef>
#include <string>
#include <vector>

#include "storage/key_range.h"

namespace server {

// A cell reaches from its start to that of the next.
struct HeatCell {
  storage::Key start;
  float requests = 0;
  float writes = 0;
};
using Heat = std::vector<HeatCell>;  // Sorted by start.

// Adds `weight` times the rates of `from` to `onto`, which keeps its bounds. A cell that overlaps
// several is divided evenly among them.
void AddHeat(const Heat& from, float weight, Heat* onto);

inline constexpr size_t kHeatCellsMax = 512;
// Above kHeatCellsMax cells, joins the coldest neighbours.
std::string EncodeHeat(Heat heat);
// Returns no cells if the bytes are damaged.
Heat DecodeHeat(const std::string& bytes);

}  // namespace server

#endif  // SERVER_MONITOR_HEAT_H_

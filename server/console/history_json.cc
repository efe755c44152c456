#include "server/console/history_json.h"

#include <algorithm>
#include <cmath>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>

namespace server {

using nlohmann::json;

namespace {

json TimesOfFrame(const History::Frame& frame) {
  return {{"time", 1000 * frame.time()}, {"step", 1000 * frame.step()}};
}

std::string Shades(const Heat& heat, float HeatCell::* rate) {
  std::string shades;
  for (const HeatCell& cell : heat) {
    const int64_t level = std::lround(4 * std::log2(1 + 4 * (cell.*rate)));
    shades += static_cast<char>(40 + std::clamp<int64_t>(level, 0, 86));
  }
  return shades;
}

}  // namespace

json FiguresToJson(const std::vector<History::FramePtr>& frames) {
  json all = json::array();
  for (const History::FramePtr& frame : frames) {
    json& nodes = all.emplace_back(TimesOfFrame(*frame))["nodes"] = json::object();
    for (const auto& node : frame->nodes())
      nodes[std::to_string(node.node())] =
          std::vector<float>(node.values().begin(), node.values().end());
  }
  return all;
}

json HeatToJson(const std::vector<History::FramePtr>& frames, const Heat& rows) {
  json all = json::array();
  for (const History::FramePtr& frame : frames) {
    Heat heat = rows;
    AddHeat(DecodeHeat(frame->heat()), 1, &heat);
    json& column = all.emplace_back(TimesOfFrame(*frame));
    column["requests"] = Shades(heat, &HeatCell::requests);
    column["writes"] = Shades(heat, &HeatCell::writes);
  }
  return all;
}

}  // namespace server

// Measures what a node sends and keeps, and how long a repair takes, in simulated clusters of
// several sizes. Each size is an argument NODESxSHARDS_PER_NODE, and is compared with the first.
#include <cstdio>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "bench/bench_main.h"
#include "bench/report.h"
#include "bench/scale/large_cluster.h"

namespace {

using bench::ClusterSize;
using bench::Report;
using bench::ScaleFigures;

struct Figure {
  const char* name;
  const char* unit;
  double value;
  std::optional<double> growth_max = std::nullopt;  // Against the first size.
};

std::vector<Figure> ListFigures(const ScaleFigures& of) {
  std::vector<Figure> figures = {
      {"partners", "nodes", of.partners},
      {"Paxos messages", "/s", of.paxos.messages},
      {"Paxos messages for each partner", "/s", of.paxos.messages / of.partners, 1.15},
      {"Paxos payload", "B/s", of.paxos.bytes},
      {"other messages", "/s", of.other.messages, 1.15},
      {"other payload", "B/s", of.other.bytes},
      {"other messages of the busiest node", "/s", of.busiest_other.messages},
      {"other payload of the busiest node", "B/s", of.busiest_other.bytes},
      {"heap", "MB", of.heap_bytes / 1e6, 1.5}};
  if (of.repaired_replicas == 0) return figures;
  figures.insert(figures.end(),
                 {{"replicas of the lost node", "", of.repaired_replicas},
                  {"repair", "s", of.repair_seconds, 1},
                  {"gossip for each repaired replica", "B", of.gossip_bytes_per_replica}});
  return figures;
}

int Measure(const std::vector<ClusterSize>& sizes, bool only_idle, Report* report) {
  std::vector<Figure> first;
  for (const ClusterSize& size : sizes) {
    const std::string name = absl::StrCat(size.nodes, "x", size.shards_per_node);
    const absl::StatusOr<ScaleFigures> measured = bench::MeasureCluster(size, only_idle);
    if (!measured.ok()) {
      std::fprintf(stderr, "%s: %s\n", name.c_str(), measured.status().ToString().c_str());
      return 2;
    }
    const std::vector<Figure> figures = ListFigures(*measured);
    for (size_t i = 0; i < figures.size(); ++i) {
      const Figure& figure = figures[i];
      const bool compared = !first.empty() && figure.growth_max;
      report->Record({.figure = absl::StrCat(name, ": ", figure.name),
                      .unit = figure.unit,
                      .value = figure.value,
                      .reference = compared ? "the first size" : "",
                      .reference_value = compared ? first[i].value : 0,
                      .target = compared ? Report::Target::kAtMost : Report::Target::kNone,
                      .bound = figure.growth_max.value_or(0)});
    }
    for (const auto& [method, sent] : measured->by_method) {
      std::printf("  %-44s %8.1f /s %10.0f B/s\n", method.empty() ? "one-way" : method.c_str(),
                  sent.messages, sent.bytes);
    }
    std::fflush(stdout);
    if (first.empty()) first = figures;
  }
  return 0;
}

std::optional<ClusterSize> ParseSize(const char* text) {
  const std::pair<std::string, std::string> parts = absl::StrSplit(text, absl::MaxSplits('x', 1));
  ClusterSize size{};
  if (!absl::SimpleAtoi(parts.first, &size.nodes) ||
      !absl::SimpleAtoi(parts.second, &size.shards_per_node) || size.nodes < 6 ||
      size.shards_per_node < 1) {
    return std::nullopt;
  }
  return size;
}

}  // namespace

int main(int argc, char** argv) {
  std::vector<ClusterSize> sizes;
  std::vector<char*> flags;
  bool only_idle = false;
  for (int i = 0; i < argc; ++i) {
    if (const std::optional<ClusterSize> size = ParseSize(argv[i])) {
      sizes.push_back(*size);
    } else if (std::string(argv[i]) == "--idle") {
      only_idle = true;
    } else {
      flags.push_back(argv[i]);
    }
  }
  if (sizes.empty()) sizes = {{10, 100}, {30, 100}, {100, 100}};
  return bench::Main(static_cast<int>(flags.size()), flags.data(),
                     "What a node costs in simulated clusters. Name their sizes like 30x1000: at "
                     "least 6 nodes, and the shards for each node. --idle leaves out the repair.",
                     [&](Report* report) { return Measure(sizes, only_idle, report); });
}

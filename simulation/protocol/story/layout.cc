#include "simulation/protocol/story/layout.h"

#include <algorithm>
#include <iterator>
#include <set>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace simulation {
namespace {

constexpr size_t kSentenceColumns = 90;
constexpr int kSlotsShown = 4;

}  // namespace

StoryLanes LanesOf(const Story& story) {
  StoryLanes lanes;
  for (const StoryEvent& event : story.events) lanes[event.from] = lanes[event.to] = 0;
  for (int next = 0; auto& [name, index] : lanes) index = next++;
  return lanes;
}

std::vector<std::string> WrapSentence(const std::string& sentence) {
  std::vector<std::string> lines;
  for (absl::string_view rest : absl::StrSplit(sentence, '\n', absl::SkipEmpty())) {
    while (rest.size() > kSentenceColumns) {
      const size_t blank = rest.rfind(' ', kSentenceColumns);
      if (blank == absl::string_view::npos) break;
      lines.emplace_back(rest.substr(0, blank));
      rest.remove_prefix(blank + 1);
    }
    lines.emplace_back(rest);
  }
  return lines;
}

std::string DetailOf(const Story& story, const StoryEvent& event) {
  const auto other = [&event](const auto& seen) { return seen.shard != event.shard; };
  if (event.shard == 0 || absl::StrContains(event.label, "shard ") ||
      std::ranges::none_of(story.film.replicas, other)) {
    return event.detail;
  }
  return absl::StrCat("shard ", event.shard, event.detail.empty() ? "" : "; ", event.detail);
}

std::vector<LogTable> LogsOf(const Story& story) {
  std::set<uint64_t> shards;
  double end = 0;
  for (const StoryEvent& event : story.events) {
    shards.insert(event.shard);
    end = std::max(end, event.arrives.value_or(event.seconds));
  }
  std::vector<LogTable> tables;
  for (const uint64_t shard : shards) {
    LogTable table{shard};
    std::set<uint64_t> slots;
    for (const Seen<ReplicaSight>& seen : story.film.replicas) {
      if (seen.shard == shard && seen.seconds <= end) table.nodes.try_emplace(seen.node);
    }
    for (const Seen<SlotSight>& seen : story.film.slots) {
      if (seen.shard != shard || seen.seconds > end) continue;
      table.nodes[seen.node][seen.sight.slot] = seen.sight;
      if (seen.sight.value.empty()) table.nodes[seen.node].erase(seen.sight.slot);
      slots.insert(seen.sight.slot);
    }
    table.slots.assign(std::ranges::prev(slots.end(), kSlotsShown, slots.begin()), slots.end());
    if (!slots.empty()) tables.push_back(std::move(table));
  }
  return tables;
}

}  // namespace simulation

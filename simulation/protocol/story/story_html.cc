// Writes stories as JSON into the page of page/, which plays them.
#include <nlohmann/json.hpp>

#include "absl/strings/str_replace.h"
#include "simulation/protocol/story/embedded.h"
#include "simulation/protocol/story/story.h"

namespace simulation {
namespace {

using nlohmann::json;

json SightJson(const NodeSight& node) {
  return {{"condition", node.condition}, {"cannotReach", node.cannot_reach}};
}

json SightJson(const ClockSight& clock) {
  return {{"earliest", clock.earliest}, {"latest", clock.latest}};
}

json SightJson(const ReplicaSight& replica) {
  return {{"role", replica.role},          {"promised", replica.promised},
          {"votesFor", replica.votes_for}, {"voteEnd", replica.vote_end},
          {"leaseEnd", replica.lease_end}, {"safeTime", replica.safe_time},
          {"applied", replica.applied}};
}

json SightJson(const SlotSight& slot) {
  return {{"slot", slot.slot},
          {"value", slot.value},
          {"ballot", slot.ballot},
          {"timestamp", slot.timestamp},
          {"chosen", slot.chosen}};
}

template <typename Sight>
json SightsJson(const std::vector<Seen<Sight>>& sights) {
  json list = json::array();
  for (const Seen<Sight>& seen : sights) {
    json& one = list.emplace_back(SightJson(seen.sight));
    one["time"] = seen.seconds;
    one["node"] = seen.node;
    one["shard"] = seen.shard;
  }
  return list;
}

json EventsJson(const std::vector<StoryEvent>& events) {
  static constexpr const char* kKinds[] = {"call", "client", "note", "fault", "paxos", "sentence"};
  json list = json::array();
  for (const StoryEvent& event : events) {
    list.push_back({{"kind", kKinds[static_cast<size_t>(event.kind)]},
                    {"time", event.seconds},
                    {"from", event.from},
                    {"to", event.to},
                    {"label", event.label},
                    {"detail", event.detail},
                    {"meaning", event.meaning},
                    {"shard", event.shard},
                    {"lost", event.lost},
                    {"routine", event.routine}});
    if (event.arrives) list.back()["arrives"] = *event.arrives;
  }
  return list;
}

}  // namespace

std::string DrawStoriesAsHtml(const std::vector<Story>& stories) {
  json list = json::array();
  for (const Story& story : stories) {
    list.push_back(
        {{"title", story.title},
         {"rule", story.rule},
         {"sentences", story.sentences},
         {"violated", story.violated},
         {"events", EventsJson(story.film.events.empty() ? story.events : story.film.events)},
         {"nodes", SightsJson(story.film.nodes)},
         {"clocks", SightsJson(story.film.clocks)},
         {"replicas", SightsJson(story.film.replicas)},
         {"slots", SightsJson(story.film.slots)}});
  }
  // A "<" in a key or a statement could end the script element.
  const std::string data = absl::StrReplaceAll(
      list.dump(-1, ' ', false, json::error_handler_t::replace), {{"<", "\\u003c"}});
  return absl::StrReplaceAll(
      embedded::kPage,
      {{"@STYLE@", embedded::kStyle}, {"@PLAYER@", embedded::kPlayer}, {"@STORIES@", data}});
}

}  // namespace simulation

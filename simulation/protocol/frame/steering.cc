#include "simulation/protocol/frame/steering.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/check.h"

namespace simulation {

std::vector<Harm> Only(const std::vector<std::string>& names, const std::vector<Harm>& harms) {
  std::vector<Harm> chosen;
  for (const std::string& name : names) {
    const auto harm =
        std::ranges::find_if(harms, [&](const Harm& one) { return name == one.name; });
    CHECK(harm != harms.end()) << "there is no harm " << name;
    chosen.push_back(*harm);
  }
  return chosen;
}

Steering::Steering(simulated::Universe* universe, std::vector<Aim> aims)
    : universe_(*universe), aims_(std::move(aims)), random_(universe->random().Fork()) {
  for (const Aim& aim : aims_) {
    for (const char* const probe : aim.probes) {
      triggers_.push_back({probe, &aim, universe_.now()});
      Rest(&triggers_.back());
    }
  }
  universe_.experiments().SetProbeListener([this](absl::string_view probe) { Reached(probe); });
}

Steering::~Steering() { universe_.experiments().SetProbeListener(nullptr); }

void Steering::Stop() {
  universe_.experiments().SetProbeListener(nullptr);
  universe_.experiments().SetBuggify(false);
  faults_.HealAll();
}

void Steering::Reached(absl::string_view probe) {
  for (Trigger& trigger : triggers_) {
    if (trigger.probe != probe || universe_.now() < trigger.rests_until) continue;
    simulated::NodeWorld* const node = universe_.FindNode(universe_.scheduler().active_node());
    if (node == nullptr) return;
    universe_.AfterThisEvent([this, &trigger, node] { Strike(&trigger, node); });
  }
}

void Steering::Strike(Trigger* trigger, simulated::NodeWorld* node) {
  if (universe_.now() < trigger->rests_until) return;  // One event reached the probe twice.
  const std::vector<Harm>& harms = trigger->aim->harms;
  const auto drawn = static_cast<size_t>(random_.Uniform(0, std::ssize(harms) - 1));
  if (!faults_.Inflict(harms[drawn], node, trigger->aim->lasts)) return;
  Rest(trigger);
  const std::string steered = absl::StrCat("steered.", trigger->probe);
  if (universe_.tracing()) universe_.Trace(steered);
  universe_.experiments().Probe(steered);
}

void Steering::Rest(Trigger* trigger) {
  trigger->rests_until = universe_.now() + random_.Exponential(trigger->aim->every);
}

}  // namespace simulation

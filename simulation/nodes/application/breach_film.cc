#include "simulation/nodes/application/breach_film.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "runtime/base/status_macros.h"
#include "simulation/protocol/story/camera.h"
#include "simulation/protocol/story/captions.h"

namespace simulation {
namespace {

// Runs a camera between two moments, given in seconds.
class TimedCamera final : public simulated::TraceSink {
 public:
  TimedCamera(double begin, double end) : begin_(begin), end_(end) {}

  void Attached(simulated::Universe* universe) override {
    universe->AddWatcher([this, universe] {
      const double now = SecondsOf(universe->true_time());
      running_ = begin_ <= now && now <= end_;
      if (running_ && !camera_) camera_.emplace(universe);
      if (running_) camera_->Look();
    });
  }
  void Line(absl::string_view /*line*/) override {}
  void Departed(const simulated::Traffic& traffic) override {
    if (running_ && traffic.from != traffic.to) camera_->Departed(traffic);
  }
  void Arrived(const simulated::Traffic& traffic) override {
    if (camera_) camera_->Arrived(traffic);
  }

  Film TakeFilm() { return camera_ ? std::move(*camera_).Finish() : Film(); }

 private:
  const double begin_;
  const double end_;
  bool running_ = false;
  std::optional<Camera> camera_;
};

}  // namespace

absl::Status FilmBreach(const Application& application, ApplicationSeed seed, Story* story) {
  if (story->events.empty()) return absl::OkStatus();
  const double begin = story->events.front().seconds;
  TimedCamera camera(begin - 1e-6, story->events.back().seconds);
  seed.trace = &camera;
  ApplicationFigures unused;
  ASSIGN_OR_RETURN(const ApplicationResult result, RunApplication(application, seed, &unused));
  story->hash = result.hash;
  story->film = camera.TakeFilm();
  std::vector<StoryEvent>& events = story->film.events;
  for (const StoryEvent& event : story->events)
    events.insert(std::ranges::upper_bound(events, event.seconds, {}, &StoryEvent::seconds), event);
  return absl::OkStatus();
}

}  // namespace simulation

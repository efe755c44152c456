// Voice: writes a play's sentences and marks into the trace, where narrator.h finds them.
#ifndef SIMULATION_PROTOCOL_STORY_VOICE_H_
#define SIMULATION_PROTOCOL_STORY_VOICE_H_

#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"
#include "runtime/simulated/universe.h"

namespace simulation {

class Voice {
 public:
  explicit Voice(simulated::Universe* universe) : traced_(*universe) {}

  // Adds a sentence to the story. The first one starts the film.
  void Say(const std::string& sentence) { traced_.Trace("stage says|" + sentence); }
  // Does nothing if a lane has no name.
  void ShowArrow(const std::string& from, const std::string& to, const std::string& label) {
    if (from.empty() || to.empty()) return;
    traced_.Trace(absl::StrCat("stage arrow|", from, "|", to, "|", label));
  }
  void ShowFault(uint32_t node, const std::string& label) {
    traced_.Trace(absl::StrCat("stage fault|node ", node, "|", label));
  }
  // Keeps the messages of "paxos", or all events of a "shard N", out of the whole diagram.
  void Hide(const std::string& subject) { traced_.Trace("stage hides|" + subject); }
  void Show(const std::string& subject) { traced_.Trace("stage shows|" + subject); }

 private:
  simulated::Universe& traced_;
};

}  // namespace simulation

#endif  // SIMULATION_PROTOCOL_STORY_VOICE_H_

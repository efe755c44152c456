#include "server/monitor/history.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "server/monitor/figures.h"

namespace server {

namespace wire = ::isochron::server;

namespace {

void AddFigures(const wire::NodeFigures& sample, History::Frame* frame) {
  auto& nodes = *frame->mutable_nodes();
  const auto found = std::find_if(nodes.begin(), nodes.end(), [&sample](const auto& one) {
    return one.node() == sample.node();
  });
  wire::NodeFigures& sum = found != nodes.end() ? *found : *nodes.Add();
  sum.set_node(sample.node());
  sum.set_samples(sum.samples() + 1);
  sum.mutable_values()->Resize(static_cast<int>(Figures().size()), 0);
  for (int i = 0; i < std::min(sum.values_size(), sample.values_size()); ++i) {
    const float old = sum.values(i);
    sum.set_values(i, Figures()[static_cast<size_t>(i)].keeps_maximum()
                          ? std::max(old, sample.values(i))
                          : old + (sample.values(i) - old) / static_cast<float>(sum.samples()));
  }
}

// The frame takes the bounds of its newest sample.
void AverageHeat(Heat sample, History::Frame* frame) {
  frame->set_samples(frame->samples() + 1);
  const float weight = 1 / static_cast<float>(frame->samples());
  for (HeatCell& cell : sample) {
    cell.requests *= weight;
    cell.writes *= weight;
  }
  AddHeat(DecodeHeat(frame->heat()), 1 - weight, &sample);
  frame->set_heat(EncodeHeat(std::move(sample)));
}

}  // namespace

void History::Add(int64_t now, const std::vector<wire::NodeFigures>& nodes, const Heat& heat) {
  for (size_t i = 0; i < kResolutions.size(); ++i) {
    const auto [step, reach] = kResolutions[i];
    const int64_t time = now - now % step;
    auto& frames = frames_[i];
    frames.erase(frames.begin(), frames.lower_bound(time - reach));
    frames.erase(frames.upper_bound(time), frames.end());  // The clock was set back.
    Frame frame = frames.contains(time) ? *frames[time] : Frame();
    frame.set_time(time);
    frame.set_step(step);
    for (const wire::NodeFigures& node : nodes) AddFigures(node, &frame);
    AverageHeat(heat, &frame);
    frames[time] = std::make_shared<const Frame>(std::move(frame));
  }
}

std::vector<History::FramePtr> History::Last(int64_t span, int64_t now) const {
  size_t i = 0;
  while (i + 1 < kResolutions.size() && kResolutions[i].reach < span) ++i;
  std::vector<FramePtr> frames;
  for (const auto& [time, frame] : frames_[i]) {
    if (time >= now - span) frames.push_back(frame);
  }
  return frames;
}

std::vector<History::FramePtr> History::All() const {
  std::vector<FramePtr> all;
  for (const auto& frames : frames_) {
    for (const auto& [time, frame] : frames) all.push_back(frame);
  }
  return all;
}

std::string History::Encode() const {
  wire::HistoryFile file;
  for (const FramePtr& frame : All()) *file.add_frames() = *frame;
  return file.SerializeAsString();
}

History History::Decode(const std::string& bytes) {
  History history;
  wire::HistoryFile file;
  if (!file.ParseFromString(bytes)) return history;
  for (Frame& frame : *file.mutable_frames()) {
    for (wire::NodeFigures& node : *frame.mutable_nodes())
      node.mutable_values()->Resize(static_cast<int>(Figures().size()), 0);
    for (size_t i = 0; i < kResolutions.size(); ++i) {
      if (kResolutions[i].step == frame.step())
        history.frames_[i][frame.time()] = std::make_shared<const Frame>(frame);
    }
  }
  return history;
}

}  // namespace server

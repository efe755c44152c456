// History: the last day of a cluster's figures and heat, in steps that grow with age.
//
// Bounds:      about 650 frames, each with the figures of every node and up to kHeatCellsMax cells.
// Concurrency: a value. Copies share their frames, which never change, so another thread can read
//              or extend a copy.
#ifndef SERVER_MONITOR_HISTORY_H_
#define SERVER_MONITOR_HISTORY_H_

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "server/monitor/heat.h"
#include "server/monitor/monitor.pb.h"

namespace server {

class History {
 public:
  using Frame = isochron::server::HistoryFrame;
  using FramePtr = std::shared_ptr<const Frame>;
  // All times are in seconds.
  struct Resolution {
    int64_t step;
    int64_t reach;
  };
  static constexpr std::array<Resolution, 3> kResolutions = {
      {{5, 900}, {60, 3 * 3600}, {300, 24 * 3600}}};

  void Add(int64_t now, const std::vector<isochron::server::NodeFigures>& nodes, const Heat& heat);
  // Returns the frames of the last `span` seconds, oldest first, in the finest resolution that
  // reaches so far.
  std::vector<FramePtr> Last(int64_t span, int64_t now) const;
  std::vector<FramePtr> All() const;

  std::string Encode() const;
  // Returns an empty history if the bytes cannot be parsed.
  static History Decode(const std::string& bytes);

 private:
  std::array<std::map<int64_t, FramePtr>, kResolutions.size()> frames_;  // By time.
};

}  // namespace server

#endif  // SERVER_MONITOR_HISTORY_H_

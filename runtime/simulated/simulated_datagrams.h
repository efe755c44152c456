// Datagrams for the simulated world: requests from a node's program to scripted local daemons.
//
// DatagramHost belongs to the machine. Its responders model other processes, which keep running
// when the program pauses or crashes. SimulatedDatagrams belongs to one incarnation.
#ifndef RUNTIME_SIMULATED_SIMULATED_DATAGRAMS_H_
#define RUNTIME_SIMULATED_SIMULATED_DATAGRAMS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "absl/status/statusor.h"
#include "runtime/base/random.h"
#include "runtime/simulated/completion.h"
#include "runtime/simulated/scheduler.h"
#include "runtime/world/datagrams.h"

namespace simulated {

// A scripted daemon, called when a request arrives. Returns the reply or an error for the caller.
// To simulate a missing reply, use DatagramFaults::loss.
using DatagramResponder = std::function<absl::StatusOr<std::string>(std::string request)>;

struct DatagramFaults {
  // The delay in each direction is delay_min plus an exponential draw with mean delay_mean.
  Duration delay_min = 5us;
  Duration delay_mean = 20us;
  // The loss probability in each direction.
  double loss = 0;
};

class DatagramHost {
 public:
  DatagramHost(Scheduler* scheduler, NodeId node, uint64_t seed);
  DatagramHost(const DatagramHost&) = delete;
  DatagramHost& operator=(const DatagramHost&) = delete;

  // Sets the responder at `address`. Null removes it.
  void SetResponder(std::string address, DatagramResponder responder);
  DatagramFaults& faults() { return faults_; }

  void Ask(std::string address, std::string request,
           Completion<absl::StatusOr<std::string>> answer);

 private:
  Duration DrawDelay();

  Scheduler& scheduler_;
  const NodeId node_;
  runtime::Random random_;
  DatagramFaults faults_;
  std::map<std::string, DatagramResponder> responders_;
};

class SimulatedDatagrams final : public runtime::Datagrams {
 public:
  explicit SimulatedDatagrams(DatagramHost* host) : host_(*host) {}

  runtime::Task<absl::StatusOr<std::string>> Exchange(std::string address, std::string request,
                                                      Duration timeout) override;

 private:
  DatagramHost& host_;
};

}  // namespace simulated

#endif  // RUNTIME_SIMULATED_SIMULATED_DATAGRAMS_H_

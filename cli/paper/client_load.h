// ClientLoad: SQL clients that send numbered requests, and record how long each took.
#ifndef CLI_PAPER_CLIENT_LOAD_H_
#define CLI_PAPER_CLIENT_LOAD_H_

#include <cstddef>
#include <functional>
#include <limits>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/base/time.h"

namespace cli {

struct ClientLoad {
  struct Request {
    std::string statement;
    std::vector<std::string> parameters = {};
    size_t rows = 1;  // The load fails unless the statement reads or writes this many.
  };
  struct Answer {
    size_t number;
    double at_seconds;  // Since the end of the warm-up.
    double milliseconds;
  };

  // Each address gets at least one connection. A lone client uses them in turn.
  std::vector<std::string> addresses;
  size_t clients = 1;
  std::string setup = {};  // Runs once on each connection.
  std::function<Request(size_t number)> request;
  size_t warm_up = 0;  // The number of unmeasured requests. The numbers then start again.
  // The load ends at the first of these limits.
  size_t count = std::numeric_limits<size_t>::max();
  runtime::Duration length = runtime::Duration::max();
  // Request n is due after n intervals, and queues until a client is free.
  runtime::Duration interval = {};
  // Is called just before the measured request with the number `event_at`.
  std::function<void()> event = {};
  size_t event_at = 0;
};

// Returns the answers in the order of their arrival. Any error or Ctrl-C ends the load.
absl::StatusOr<std::vector<ClientLoad::Answer>> RunClientLoad(const ClientLoad& load);

}  // namespace cli

#endif  // CLI_PAPER_CLIENT_LOAD_H_

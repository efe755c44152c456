// Application: a user's schema, transactions and invariants, and how to run them in the simulator
// (docs/develop/your_application.md). Also the figures that runs add up. All are plain values.
#ifndef SIMULATION_NODES_APPLICATION_APPLICATION_H_
#define SIMULATION_NODES_APPLICATION_APPLICATION_H_

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/base/time.h"
#include "workload/sql/script/script.h"

namespace simulation {

// A statement of the schema, or an invariant.
struct UserStatement {
  std::string place;  // Such as "schema.sql:3".
  std::string text;
  std::string comment = {};                   // The comment lines right above it.
  std::optional<std::string> copy_data = {};  // For COPY FROM STDIN.
};

struct Application {
  std::vector<UserStatement> schema;
  std::vector<workload::script::Script> scripts;
  std::vector<UserStatement> invariants;
  workload::script::Variables variables;

  int clients = 6;
  double rate = 30;  // The scripts that all clients together start in a second, at most.
  // No fault begins after the clients have worked for this time.
  runtime::Duration duration = std::chrono::seconds(10);
  std::vector<std::string> faults;
  std::string isolation;  // If empty, sessions start at the database's default level.
  int tries_max = 10;
  bool retry_unknown = false;
  // A client gives up its connection after this time without an answer.
  runtime::Duration timeout = std::chrono::seconds(10);

  // Runs the command line of \shell or \setshell, and returns its output.
  std::function<absl::StatusOr<std::string>(const std::string&)> shell;
  std::function<void(const std::string&)> debug;
};

// What the clients saw of one fault, from its start until they had recovered.
struct Outage {
  uint64_t seed = 0;
  std::string fault;
  std::string victim;
  runtime::Duration lasted{};
  runtime::Duration of_all{};  // The longest time in which all clients waited at once.
  runtime::Duration of_one{};  // The longest time that one client needed to end a script.
  uint64_t abandoned = 0;      // Scripts that ended with a lost connection or an unavailable shard.
};

struct ApplicationFigures {
  struct Timings {
    std::vector<runtime::Duration> calm;
    std::vector<runtime::Duration> under_faults;
    std::vector<double> round_trips;
    uint64_t errors = 0;
  };
  struct OfScript {
    Timings whole;  // With retries. An error here is a run that did not reach the end.
    uint64_t retries = 0;
    std::map<size_t, Timings> commands;  // By index.
  };
  struct Error {
    uint64_t count = 0;
    std::string example;
  };

  std::map<size_t, OfScript> scripts;   // By index.
  std::map<std::string, Error> errors;  // By SQLSTATE.
  std::vector<Outage> outages;
  uint64_t states_checked = 0;
};

}  // namespace simulation

#endif  // SIMULATION_NODES_APPLICATION_APPLICATION_H_

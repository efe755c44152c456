// The flags of `isochron sim` that describe a user's application.
#ifndef CLI_APPLICATION_APPLICATION_FLAGS_H_
#define CLI_APPLICATION_APPLICATION_FLAGS_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/common/command.h"
#include "simulation/nodes/application/application.h"
#include "simulation/protocol/scenario.h"

namespace cli {

class ApplicationFlags {
 public:
  // Call it after the command's other flags are described.
  void Describe(CLI::App* sim);
  bool given() const { return !workloads_.empty() || wants_scripts(); }
  bool wants_scripts() const { return !logs_.empty(); }
  bool wants_film() const;

  // Does the work of --scripts-from, and returns its report.
  absl::StatusOr<std::string> WriteScripts() const;
  // Reads the files.
  absl::StatusOr<simulation::Application> Parse(const simulation::ClusterShape& shape) const;
  // Returns the given flags for a command line, each after a space.
  std::string ToText() const;

 private:
  absl::Status ReadFiles(simulation::Application* application) const;

  const CLI::App* sim_ = nullptr;
  simulation::Application numbers_;  // Holds the flags that need no parsing.
  std::vector<std::string> schemas_;
  std::vector<std::string> workloads_;
  std::vector<std::string> invariants_;
  std::vector<std::string> definitions_;
  std::vector<std::string> logs_;
  std::string scripts_folder_;
  std::string isolation_;
  std::string faults_;
  std::string duration_ = "10s";
  std::string timeout_ = "10s";
};

}  // namespace cli

#endif  // CLI_APPLICATION_APPLICATION_FLAGS_H_

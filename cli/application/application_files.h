// Reads the files of an application for the simulator. Errors name the file and the line.
#ifndef CLI_APPLICATION_APPLICATION_FILES_H_
#define CLI_APPLICATION_APPLICATION_FILES_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/shell/variables.h"
#include "simulation/nodes/application/application.h"

namespace cli {

// Reads a schema or invariants: SQL as psql splits it, with `variables` and the data of COPY.
absl::StatusOr<std::vector<simulation::UserStatement>> ReadStatements(const std::string& path,
                                                                      const Variables& variables);

// Reads a script in pgbench's format. `argument` is FILE or FILE@WEIGHT.
absl::StatusOr<workload::script::Script> ReadScript(const std::string& argument);

}  // namespace cli

#endif  // CLI_APPLICATION_APPLICATION_FILES_H_

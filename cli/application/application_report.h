// Formats the figures of an application's simulated runs, for people and for programs.
#ifndef CLI_APPLICATION_APPLICATION_REPORT_H_
#define CLI_APPLICATION_APPLICATION_REPORT_H_

#include <nlohmann/json.hpp>
#include <string>

#include "simulation/nodes/application/application.h"

namespace cli {

// Tables of the statements, the outages and the errors. With `each_fault`, outages are not grouped
// by their kind of fault.
std::string DrawApplicationFigures(const simulation::Application& application,
                                   const simulation::ApplicationFigures& figures, bool each_fault);

nlohmann::json ApplicationFiguresAsJson(const simulation::Application& application,
                                        const simulation::ApplicationFigures& figures);

}  // namespace cli

#endif  // CLI_APPLICATION_APPLICATION_REPORT_H_

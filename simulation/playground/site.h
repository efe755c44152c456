// The playground's page, and the runs as the JSON that it draws.
#ifndef SIMULATION_PLAYGROUND_SITE_H_
#define SIMULATION_PLAYGROUND_SITE_H_

#include <string>

#include "server/http/http_server.h"

namespace simulation::playground {

// Adds the page at "/", and "/run?chapter=...&without=...&seed=...&actions=...". The server keeps
// no state and changes nothing.
void AddPlayground(server::HttpServer* http);

// Returns the same page with a recording of each solution, without and with its rule. It needs no
// server, and can only step through these runs.
std::string RecordTour();

}  // namespace simulation::playground

#endif  // SIMULATION_PLAYGROUND_SITE_H_

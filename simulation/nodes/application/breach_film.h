// Films the transactions of a broken invariant with the nodes' messages, for `isochron sim --html`.
#ifndef SIMULATION_NODES_APPLICATION_BREACH_FILM_H_
#define SIMULATION_NODES_APPLICATION_BREACH_FILM_H_

#include "absl/status/status.h"
#include "simulation/nodes/application/application_run.h"

namespace simulation {

// Runs the seed again, and adds the film to `story`, which that seed has told.
absl::Status FilmBreach(const Application& application, ApplicationSeed seed, Story* story);

}  // namespace simulation

#endif  // SIMULATION_NODES_APPLICATION_BREACH_FILM_H_

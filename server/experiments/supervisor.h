// The client of the supervisor in `isochron demo --processes --experiments`, which owns the nodes'
// processes (cli/demo/supervisor.h).
//
// The supervisor listens on the loopback UDP ports that have the numbers of the nodes' SQL ports. A
// client therefore finds it from any SQL address, even while every node is dead. A request is one
// datagram: "ls", "kill 2", "restart eu" or "add". The reply is '+' or '-' and a text for the user.
#ifndef SERVER_EXPERIMENTS_SUPERVISOR_H_
#define SERVER_EXPERIMENTS_SUPERVISOR_H_

#include <string>

#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "runtime/world/world.h"

namespace server {

// Returns the supervisor's reply. Errors are worded for the user.
runtime::Task<absl::StatusOr<std::string>> AskSupervisor(runtime::World* world,
                                                         std::string sql_address,
                                                         std::string request);

std::string EncodeSupervisorReply(const absl::StatusOr<std::string>& reply);

}  // namespace server

#endif  // SERVER_EXPERIMENTS_SUPERVISOR_H_

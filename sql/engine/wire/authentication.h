// Authenticate(): accepts or refuses a client's login.
//
// AccessRules choose the method. Passwords are checked only by SCRAM, so they never cross the
// network.
#ifndef SQL_ENGINE_WIRE_AUTHENTICATION_H_
#define SQL_ENGINE_WIRE_AUTHENTICATION_H_

#include <string>

#include "absl/status/status.h"
#include "runtime/tasks/task.h"
#include "sql/engine/session/database.h"
#include "sql/engine/wire/access_rules.h"
#include "sql/engine/wire/client_channel.h"
#include "sql/engine/wire/secrets.h"

namespace sql::wire {

// On success the caller sends AuthenticationOk. The errors are meant for the client: 28000, 28P01,
// 08P01, and those of looking up the role.
runtime::Task<absl::Status> Authenticate(ClientChannel* channel, std::string user,
                                         const AccessRules* rules, Database* database,
                                         Secrets* secrets);

}  // namespace sql::wire

#endif  // SQL_ENGINE_WIRE_AUTHENTICATION_H_

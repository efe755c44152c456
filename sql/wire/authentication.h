// Authenticate(): accepts or refuses a client's login.
//
// AccessRules choose the method. Passwords are checked only by SCRAM, so they never cross the
// network.
#ifndef SQL_WIRE_AUTHENTICATION_H_
#define SQL_WIRE_AUTHENTICATION_H_

#include <string>

#include "absl/status/status.h"
#include "runtime/task.h"
#include "sql/session/database.h"
#include "sql/wire/access_rules.h"
#include "sql/wire/client_channel.h"
#include "sql/wire/secrets.h"

namespace sql::wire {

// On success the caller sends AuthenticationOk. The errors are meant for the client: 28000, 28P01,
// 08P01, and those of looking up the role.
runtime::Task<absl::Status> Authenticate(ClientChannel* channel, std::string user,
                                         const AccessRules* rules, Database* database,
                                         Secrets* secrets);

}  // namespace sql::wire

#endif  // SQL_WIRE_AUTHENTICATION_H_

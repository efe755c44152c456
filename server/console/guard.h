// Decides whether a request may use the console, and whether its user must give a password.
//
// The access rules of SQL apply. A browser also acts for every site that its user visits, so three
// checks are added: the request is JSON, which a foreign form cannot send; its Origin is this
// server; and a request that relies on a `trust` rule names this node in its Host header, which
// defeats DNS rebinding.
#ifndef SERVER_CONSOLE_GUARD_H_
#define SERVER_CONSOLE_GUARD_H_

#include <cstdint>

#include "absl/status/statusor.h"
#include "cluster/directory/directory.h"
#include "server/http/http_messages.h"
#include "sql/engine/wire/access_rules.h"

namespace server {

enum class ConsoleAccess : uint8_t { kTrusted, kWithPassword };

// Fails with PERMISSION_DENIED and a sentence for the user.
absl::StatusOr<ConsoleAccess> CheckConsoleAccess(const HttpRequest& request,
                                                 const sql::wire::AccessRules& rules,
                                                 const cluster::NodeRecord& self);

}  // namespace server

#endif  // SERVER_CONSOLE_GUARD_H_

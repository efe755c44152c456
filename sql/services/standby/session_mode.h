// Keeps a session read-only while its cluster is a standby (SB-READ-ONLY), and lets it write from
// its first request after the promotion. It does so through SessionState::on_standby.
//
// Owner:       the session, on its loop.
#ifndef SQL_SERVICES_STANDBY_SESSION_MODE_H_
#define SQL_SERVICES_STANDBY_SESSION_MODE_H_

#include <memory>

#include "sql/engine/frame/session_hooks.h"
#include "sql/engine/frame/session_state.h"

namespace sql::standby {

std::unique_ptr<SessionHooks> MakeSessionMode(SessionState* session);

}  // namespace sql::standby

#endif  // SQL_SERVICES_STANDBY_SESSION_MODE_H_

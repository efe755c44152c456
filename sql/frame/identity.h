// A session's identity: the role that logged in, the session user and the current user.
//
// The last two are settings, so a rollback restores them, and there are many ways to set them. Each
// statement therefore checks anew that the role that logged in may be what they say.
#ifndef SQL_FRAME_IDENTITY_H_
#define SQL_FRAME_IDENTITY_H_

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "runtime/task.h"
#include "sql/frame/frame.h"

namespace sql {

// Notes what the catalog of the login says about the session's role. Fails with 42501 if the client
// has asked for a setting that the role may not change.
absl::Status NoteLogin(const std::shared_ptr<const Catalog>& catalog, SessionState* session);

// Call it once the frame has its catalog, and before a check of rights. If that catalog is a
// snapshot's, it gets the rights of the present (SC-RIGHTS). Then it calls CheckIdentity().
runtime::Task<absl::Status> UseRightsInForce(Frame* frame);
// Ends the session if its role is gone. Fails with 42501 if it may no longer be its current user.
absl::Status CheckIdentity(const Frame& frame);

// Whether SetAsUser() needs the frame to have the newest catalog, with its roles.
bool SettingNeedsRoles(const Frame& frame, const std::string& name,
                       const std::optional<std::vector<std::string>>& values);
// Settings::Set() for SET and set_config(), with a check of the user's right to it.
absl::Status SetAsUser(const Frame& frame, const std::string& name,
                       const std::optional<std::vector<std::string>>& values, bool local);

}  // namespace sql

#endif  // SQL_FRAME_IDENTITY_H_
